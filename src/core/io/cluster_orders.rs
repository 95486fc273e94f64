//! Orders that apply to all nodes.
use crate::id::GroupSet;
use crate::time::Duration;
use serde::{Deserialize, Serialize};

/// An order that applies to all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum ClusterOrder {
    /// Clear the recorded failures of these groups.
    ClearFailures(GroupSet),
    /// Enter maintenance for this time; `None` ends it.
    Maintenance(Option<Duration>),
}
