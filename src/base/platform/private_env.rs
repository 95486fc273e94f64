//! Environment variables that child processes must not inherit.
//!
//! A service that inherited `NOTIFY_SOCKET` would send notifications in Latido's name: Apache would
//! declare itself the main process, and MariaDB would report that the service is stopping.

/// The variables that the service manager sets for a service (systemd.exec(5), "Environment
/// variables in spawned processes"), and that the supervisor sets for its engine.
pub(super) const VARIABLES: [&str; 23] = [
    "CONFIGURATION_DIRECTORY",
    "FDSTORE",
    "INVOCATION_ID",
    "JOURNAL_STREAM",
    "LISTEN_FDNAMES",
    "LISTEN_FDS",
    "LISTEN_PID",
    "MAINPID",
    "MANAGERPID",
    "MEMORY_PRESSURE_WATCH",
    "MEMORY_PRESSURE_WRITE",
    "NOTIFY_SOCKET",
    "RUNTIME_DIRECTORY",
    "STATE_DIRECTORY",
    "SYSTEMD_EXEC_PID",
    "WATCHDOG_PID",
    "WATCHDOG_USEC",
    "LATIDO_AGAIN",
    "LATIDO_CONFIG_CODE",
    "LATIDO_DRAWER",
    "LATIDO_ESTATE",
    "LATIDO_FAILURE_ACTION",
    "LATIDO_SUPERVISOR",
];
