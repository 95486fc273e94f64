//! The companion `desk` of real daemons: the page and the figures that it serves, what the nodes
//! tell each other, and what strangers can do to it.
mod history;
mod metrics;
mod page;
pub(crate) mod scene;
mod strangers;
