//! The web companion of real daemons: the page and the metrics that it serves, the exchange between
//! the nodes, and what untrusted clients can do to it.
mod balance;
mod certificate;
mod history;
pub(crate) mod metrics;
mod page;
pub(crate) mod scene;
mod secrets;
mod sessions;
mod strangers;
