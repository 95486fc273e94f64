//! The unchecked configuration, with source locations; every parser produces it, and `check`
//! turns it into a `NodeConfig`.
#![expect(missing_docs, reason = "the fields mirror those of `NodeConfig`, which documents them")]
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
pub struct Raw {
    pub source: ConfigSource,
    /// Where to point at when something is missing.
    pub whole: At,
    pub cluster: String,
    /// As written, lower-case, without repetitions.
    pub nodes: Vec<Located<String>>,
    pub witnesses: Vec<Located<String>>,
    pub timing: RawTiming,
    pub rule: Rule,
    pub stop_failure: StopFailure,
    /// A takeover must not take longer.
    pub takeover_max: Option<Located<Duration>>,
    pub probe: bool,
    pub references: RawReferences,
    pub fencing: RawFencing,
    pub watchdog: Option<RawWatchdog>,
    pub wires: Vec<Located<Wire>>,
    pub panel: Panel,
    pub health: Option<HealthLimits>,
    pub hooks: Option<Hooks>,
    pub programs: Vec<Program>,
    pub environment: Vec<(String, String)>,
    pub desk: WebConfig,
    pub syncs: Vec<FileSync>,
    pub uplinks: Vec<Uplink>,
    pub balance: super::balance::validate::RawBalance,
    pub monitor: super::monitor::MonPlan,
    /// `None`: they could not be read, which has been reported.
    pub keys: Option<ClusterKeys>,
    pub links: Vec<Located<Medium>>,
    /// The places of those that are a cable from machine to machine.
    pub direct: Vec<At>,
    /// The source locations of the links that lead to one witness, each with its name.
    pub to_witnesses: Vec<(At, Located<String>)>,
    /// There are more that could not be read, which has been reported.
    pub links_unread: bool,
    pub groups: Vec<RawGroup>,
    pub log: Log,
    pub realtime: Option<u8>,
}

/// Times, each with the place to point at; defaults are filled in.
pub struct RawTiming {
    /// No default stands for a time that could not be read: they can be compared.
    pub readable: bool,
    pub interval: Located<Duration>,
    pub warn: Located<Duration>,
    pub dead: Located<Duration>,
    pub initial_dead: Located<Duration>,
    pub failback_delay: Located<Duration>,
}

/// A group as written.
pub struct RawGroup {
    pub name: Located<String>,
    pub prefer: Vec<Located<String>>,
    pub failback: Failback,
    pub resources: Vec<RawResource>,
    pub needs: Vec<Located<String>>,
    pub tracks: Vec<super::Track>,
    pub notify: Vec<super::NotifyProgram>,
    pub objective: Option<f64>,
}

/// A resource as written.
pub struct RawResource {
    pub at: At,
    /// The text itself.
    pub written: String,
    pub kind: ResourceSpec,
    pub start_timeout: Option<Duration>,
    pub stop_timeout: Option<Duration>,
    pub monitoring: Monitoring,
    pub checks: Vec<Check>,
    /// The Heartbeat script whose place it takes.
    pub replaces: Option<String>,
}

impl RawResource {
    /// How people call it.
    pub fn name(&self) -> String {
        self.replaces.clone().unwrap_or_else(|| resource_name(&self.kind))
    }
}
