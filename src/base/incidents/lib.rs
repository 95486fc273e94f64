//! The account that users get of what happened: the [`texts`] of events, the history's records, and
//! the decisions to [`notify`].
//!
//! Nothing here reads a clock or does I/O, so the simulator runs it as the daemon does.
pub mod notify;
mod records;
pub mod texts;

pub use records::{EventNames, RecordBuilder, level_word, record_of_line};
