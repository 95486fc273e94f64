//! The state that the engine's parts share, with the rules for reading and changing it.
//!
//! [`facts::Facts`] holds the handles to all of it. What the kinds of resource need too is in the
//! crate `latido-driver`.
pub(crate) mod checks;
pub(crate) mod companion_reports;
pub(crate) mod config_differences;
pub(crate) mod doorbell;
pub(crate) mod duplicate_cluster;
pub(crate) mod engine_channel;
pub(crate) mod facts;
pub(crate) mod link_problems;
pub(crate) mod options;
pub(crate) mod outside;
pub(crate) mod own_links;
pub(crate) mod owner_checks;
pub(crate) mod paths;
pub(crate) mod port_users;
pub mod safety;
pub(crate) mod shared_threads;
pub(crate) mod tracking;
pub(crate) mod trials;
