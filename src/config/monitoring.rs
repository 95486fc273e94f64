//! Settings for monitoring a running resource, and for the reaction when it fails.
use super::write::{OrFalse, TomlEntries};
use std::time::Duration;

/// How a resource is watched, and what follows when it fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Monitoring {
    /// Between two questions whether it still runs. `None`: it is not watched.
    pub every: Option<Duration>,
    /// How long the answer may take.
    pub timeout: Duration,
    /// So often it is started again where it is, before its group goes to another node.
    pub restarts: u32,
    /// Restarts count for so long.
    pub window: Duration,
    /// A node that has given the group away for it does not take it back sooner.
    pub failure_timeout: Duration,
    /// What is done when it fails.
    pub on_failure: OnFailure,
    /// What is done when it runs where its group does not.
    pub stray: Stray,
    /// How long it may take to end it when the group's lease is over. `None`: what its kind needs.
    pub kill_timeout: Option<Duration>,
}

/// What is done with a resource that fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnFailure {
    /// It is restarted; if that does not help, its group moves.
    Restart,
    /// Its group is failing, and people are notified.
    Report,
}

impl OnFailure {
    /// How it is written.
    pub(super) fn word(self) -> &'static str {
        match self {
            OnFailure::Restart => "restart",
            OnFailure::Report => "report",
        }
    }
}

/// What is done with a resource that runs on a node that does not own its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stray {
    /// `latido status` names it.
    Report,
    /// It is stopped.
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
    /// The keys that say something else than `usual`, as `latido.toml` has them.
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
    /// How it is written.
    pub(super) fn word(self) -> &'static str {
        match self {
            Stray::Report => "report",
            Stray::Stop => "stop",
        }
    }
}
