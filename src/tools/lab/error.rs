//! The laboratory's errors and their messages.
use std::fmt;

/// An error that describes what failed, where, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabError(String);

/// The result type of laboratory operations.
pub type LabResult<T> = std::result::Result<T, LabError>;

impl LabError {
    /// Creates an error with this message.
    pub fn new(message: impl Into<String>) -> LabError {
        LabError(message.into())
    }
}

impl fmt::Display for LabError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for LabError {}

/// Prefixes an error with the operation that failed.
pub trait ErrorContext<T> {
    /// Adds context to an error. `doing` is a phrase such as `creating the bridge lan`.
    fn doing(self, doing: impl fmt::Display) -> LabResult<T>;
}

impl<T, E: fmt::Display> ErrorContext<T> for std::result::Result<T, E> {
    fn doing(self, doing: impl fmt::Display) -> LabResult<T> {
        self.map_err(|why| LabError(format!("{doing}: {why}")))
    }
}
