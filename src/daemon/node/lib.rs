//! The parts that the engine drives: links, fencing devices, reachability tests, hooks, the
//! log and the runtime directory.
//!
//! Nothing here decides who owns a group. The engine passes the core's outputs to these modules,
//! and their results back to the core.
pub mod fence;
pub mod hooks;
pub mod link;
pub mod link_stats;
pub mod logging;
pub mod reachability;
pub mod run_dir;
