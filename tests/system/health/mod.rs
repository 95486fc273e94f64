//! Tests of recovery, and that status, page, metrics, report and notifications match what clients
//! see. `sync/days` uses the same helpers.
mod conditions;
pub(crate) mod observer;
mod outages;
mod recovery;
pub(crate) mod site;
