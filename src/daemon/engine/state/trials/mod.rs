//! The trials of each group on each node. `sensors::trials` keeps it current.
pub(crate) mod board;
pub(crate) mod bulletin;
pub(crate) mod files;
pub(crate) mod needs;
pub(crate) mod ports;
pub(crate) mod report;

/// How long a group must serve until its move has passed. Some services fail just after their
/// start, and an init script's daemon is missed after three seconds.
pub(crate) const DWELL: std::time::Duration = std::time::Duration::from_secs(4);
