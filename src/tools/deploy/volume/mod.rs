//! `latido volume create`, `grow`, `resolve` and `remove`, and the volumes of a replaced node.
//!
//! The commands run `node`'s steps on both nodes. Unlike `apply` they do not roll back: each node
//! records its stage, every step can be repeated, and so can a command after a power cut.
mod create;
mod creation;
mod grow;
mod node;
mod plan;
mod remove;
mod resolve;
mod site;

pub use create::create;
pub(crate) use create::fill_replaced_node;
pub use grow::grow;
pub use node::run_step;
pub use remove::{cancel_removal, remove};
pub use resolve::resolve;
