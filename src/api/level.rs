//! The severity of a log line.

/// How much a line matters; the numbers are those of syslog (RFC 3164).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Needs an administrator's attention.
    Error = 3,
    /// Not as it should be, but the service goes on.
    Warning = 4,
    /// A significant change.
    Notice = 5,
    /// Routine operation.
    Info = 6,
    /// For the developer.
    Debug = 7,
}
