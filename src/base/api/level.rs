//! The severity of a log line.

/// The severity of a log message, numbered as in syslog (RFC 3164).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Needs an administrator's attention.
    Error = 3,
    /// A problem that does not interrupt the service.
    Warning = 4,
    /// A significant change.
    Notice = 5,
    /// Routine operation.
    Info = 6,
    /// Details for developers.
    Debug = 7,
}
