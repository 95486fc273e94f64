//! The answer to `checks`.
use super::checks::PlacedCheck;
use serde::{Deserialize, Serialize};

/// The checks that the companion `watch` has to ask.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChecksReport {
    /// True.
    pub ok: bool,
    /// Each with whether it is to be asked now.
    pub checks: Vec<PlacedCheck>,
}
