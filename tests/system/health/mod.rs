//! Tests that status, page, metrics, report and notifications say what the clients see, and of
//! recovery. `sync/days` plays random days with the same parts.
pub(crate) mod observer;
mod outages;
mod recovery;
pub(crate) mod site;
