//! The unchecked configuration, with source locations; both readers fill it, `check` makes a
//! `Config` of it.
use super::check::resource_name;
use super::diagnostic::{At, Located};
use super::fence::RawFencing;
use super::references::RawReferences;
use super::watchdog::RawWatchdog;
use super::{
    Check, ClusterKeys, ConfigSource, Failback, FileSync, HealthLimits, Hooks, Log, Medium,
    Monitoring, Panel, Program, ResourceSpec, Rule, StopFailure, Uplink, WebConfig, Wire,
};
use std::time::Duration;

/// A configuration whose values are well-formed but not yet compared with each other.
pub(super) struct Raw {
    pub(super) source: ConfigSource,
    /// Where to point at when something is missing.
    pub(super) whole: At,
    pub(super) cluster: String,
    /// As written, lower-case, without repetitions.
    pub(super) nodes: Vec<Located<String>>,
    pub(super) witnesses: Vec<Located<String>>,
    pub(super) timing: RawTiming,
    pub(super) rule: Rule,
    pub(super) stop_failure: StopFailure,
    /// A takeover must not take longer.
    pub(super) takeover_max: Option<Located<Duration>>,
    pub(super) probe: bool,
    pub(super) references: RawReferences,
    pub(super) fencing: RawFencing,
    pub(super) watchdog: Option<RawWatchdog>,
    pub(super) wires: Vec<Located<Wire>>,
    pub(super) panel: Panel,
    pub(super) health: Option<HealthLimits>,
    pub(super) hooks: Option<Hooks>,
    pub(super) programs: Vec<Program>,
    pub(super) environment: Vec<(String, String)>,
    pub(super) desk: WebConfig,
    pub(super) syncs: Vec<FileSync>,
    pub(super) uplinks: Vec<Uplink>,
    pub(super) balance: super::balance::validate::RawBalance,
    pub(super) monitor: super::monitor::MonPlan,
    /// `None`: they could not be read, which has been reported.
    pub(super) keys: Option<ClusterKeys>,
    pub(super) links: Vec<Located<Medium>>,
    /// The places of those that are a cable from machine to machine.
    pub(super) direct: Vec<At>,
    /// The source locations of the links that lead to one witness, each with its name.
    pub(super) to_witnesses: Vec<(At, Located<String>)>,
    /// There are more that could not be read, which has been reported.
    pub(super) links_unread: bool,
    pub(super) groups: Vec<RawGroup>,
    pub(super) log: Log,
    pub(super) realtime: Option<u8>,
}

/// Times, each with the place to point at; defaults are filled in.
pub(super) struct RawTiming {
    /// No default stands for a time that could not be read: they can be compared.
    pub(super) readable: bool,
    pub(super) interval: Located<Duration>,
    pub(super) warn: Located<Duration>,
    pub(super) dead: Located<Duration>,
    pub(super) initial_dead: Located<Duration>,
    pub(super) failback_delay: Located<Duration>,
}

/// A group as written.
pub(super) struct RawGroup {
    pub(super) name: Located<String>,
    pub(super) prefer: Vec<Located<String>>,
    pub(super) failback: Failback,
    pub(super) resources: Vec<RawResource>,
    pub(super) needs: Vec<Located<String>>,
    pub(super) tracks: Vec<super::Track>,
    pub(super) notify: Vec<super::NotifyProgram>,
    pub(super) objective: Option<f64>,
}

/// A resource as written.
pub(super) struct RawResource {
    pub(super) at: At,
    /// The text itself.
    pub(super) written: String,
    pub(super) kind: ResourceSpec,
    pub(super) start_timeout: Option<Duration>,
    pub(super) stop_timeout: Option<Duration>,
    pub(super) monitoring: Monitoring,
    pub(super) checks: Vec<Check>,
    /// The Heartbeat script whose place it takes.
    pub(super) replaces: Option<String>,
}

impl RawResource {
    /// How people call it.
    pub(super) fn name(&self) -> String {
        self.replaces.clone().unwrap_or_else(|| resource_name(&self.kind))
    }
}
