//! Orders that move, stop or start groups: the forecast before one, and its progress afterwards.
//! Both are functions of the status report, so the daemon and its clients come to the same result.
pub mod forecast;
mod outcome;
mod pending;
#[cfg(test)]
mod tests;

pub use outcome::{describe_state, is_copying, is_under_way};
pub use pending::{DEFAULT_WAIT, OrderState, PendingOrder};
