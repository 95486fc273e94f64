//! Orders that apply to all nodes.
use crate::id::GroupSet;
use crate::time::Duration;
use serde::{Deserialize, Serialize};

/// What all nodes are to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum ClusterOrder {
    /// Forget that these groups have failed.
    ClearFailures(GroupSet),
    /// Enter maintenance for this time; `None` ends it.
    Maintenance(Option<Duration>),
}
