//! The refusal of a setting that the released types cannot hold.
use std::fmt;

/// A key that is set, and has no field in the released type. Dropping it would lose it when the
/// configuration is written back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewKey {
    pub(super) table: &'static str,
    pub(super) key: &'static str,
}

impl NewKey {
    pub(crate) const CURE: &str =
        "only the `latido` program reads this key, not the library: remove it to use the library";
}

impl fmt::Display for NewKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "unknown key `{}` in {}", self.key, self.table)
    }
}

impl std::error::Error for NewKey {}
