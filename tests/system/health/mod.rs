//! What Latido says of a group is what its clients see: status, page, metrics, report and
//! notifications, and how it recovers. `sync/days` plays random days with the same parts.
pub(crate) mod observer;
mod outages;
mod recovery;
pub(crate) mod site;
