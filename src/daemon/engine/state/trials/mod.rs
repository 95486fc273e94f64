//! The trials of each group on each node. `sensors::trials` keeps it current.
pub(crate) mod board;
pub(crate) mod bulletin;
pub(crate) mod ports;
pub(crate) mod report;
