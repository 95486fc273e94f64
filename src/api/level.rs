//! The severity of a log line.

/// How much a line matters; the numbers are those of syslog (RFC 3164).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Somebody has to look.
    Error = 3,
    /// Not as it should be, but the service goes on.
    Warning = 4,
    /// A change that one wants to read about afterwards.
    Notice = 5,
    /// The usual course of things.
    Info = 6,
    /// For the developer.
    Debug = 7,
}
