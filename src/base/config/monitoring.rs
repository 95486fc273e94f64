//! Settings for monitoring a running resource, and for the reaction when it fails.
use super::write::{OrFalse, TomlEntries};
use std::time::Duration;

/// The monitoring and recovery settings of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Monitoring {
    /// The interval of status queries; `None` disables monitoring.
    pub every: Option<Duration>,
    /// The timeout of a status query.
    pub timeout: Duration,
    /// The number of local restarts before the group moves to another node.
    pub restarts: u32,
    /// The period in which restarts are counted.
    pub window: Duration,
    /// The minimum time before the group returns to a node that it left because of this resource.
    pub failure_timeout: Duration,
    /// The action when the resource fails.
    pub on_failure: OnFailure,
    /// The action when a resource runs on a node that does not own its group.
    pub stray: Stray,
    /// The time allowed for killing it when the lease expires. The default depends on its kind.
    pub kill_timeout: Option<Duration>,
}

/// What is done with a resource that fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnFailure {
    /// The resource is restarted. If that does not help, the group moves to another node.
    Restart,
    /// Its group is reported as failing, without recovery.
    Report,
}

impl OnFailure {
    /// The value in `latido.toml`.
    pub(super) fn word(self) -> &'static str {
        match self {
            OnFailure::Restart => "restart",
            OnFailure::Report => "report",
        }
    }
}

/// The action when a resource runs on a node that does not own its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stray {
    /// It is reported in `latido status`.
    Report,
    /// The resource is stopped.
    Stop,
}

impl Default for Monitoring {
    fn default() -> Monitoring {
        Monitoring {
            every: Some(Duration::from_secs(10)),
            timeout: Duration::from_secs(20),
            restarts: 3,
            window: Duration::from_secs(3600),
            failure_timeout: Duration::from_secs(300),
            on_failure: OnFailure::Restart,
            stray: Stray::Report,
            kill_timeout: None,
        }
    }
}

impl Monitoring {
    /// The TOML entries that differ from `usual`.
    pub(super) fn fields(&self, usual: &Monitoring) -> TomlEntries {
        let kill_timeout = self.kill_timeout.filter(|span| Some(*span) != usual.kill_timeout);
        TomlEntries::default()
            .changed("monitor", OrFalse(self.every), OrFalse(usual.every))
            .changed("restarts", self.restarts, usual.restarts)
            .changed("on_failure", self.on_failure.word(), usual.on_failure.word())
            .changed("stray", self.stray.word(), usual.stray.word())
            .changed("monitor_timeout", self.timeout, usual.timeout)
            .changed("restart_window", self.window, usual.window)
            .changed("failure_timeout", self.failure_timeout, usual.failure_timeout)
            .optional("kill_timeout", kill_timeout)
    }
}

impl Stray {
    /// The value in `latido.toml`.
    pub(super) fn word(self) -> &'static str {
        match self {
            Stray::Report => "report",
            Stray::Stop => "stop",
        }
    }
}
