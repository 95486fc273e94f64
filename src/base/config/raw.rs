//! The unchecked configuration, with source locations; every parser produces it, and `check`
//! turns it into a `NodeConfig`.
#![expect(missing_docs, reason = "the fields mirror those of `NodeConfig`, which documents them")]
use super::check::shown_name;
use super::diagnostic::{At, Located};
use super::fence::RawFencing;
use super::references::RawReferences;
use super::watchdog::RawWatchdog;
use super::{
    Check, ClusterKeys, ConfigSource, Failback, FileSync, HealthLimits, Hooks, Log, Medium,
    Monitoring, Panel, Program, ResourceSpec, Rule, StopFailure, Uplink, WebConfig, Wire,
};
use std::time::Duration;

/// A parsed configuration whose values have not yet been validated against each other.
pub struct Raw {
    pub source: ConfigSource,
    /// The location for diagnostics about missing settings.
    pub whole: At,
    pub cluster: String,
    /// In file order, lower-case, without duplicates.
    pub nodes: Vec<Located<String>>,
    pub witnesses: Vec<Located<String>>,
    pub timing: RawTiming,
    pub rule: Rule,
    pub stop_failure: StopFailure,
    pub is_stop_failure_set: bool,
    pub allow_shared_disks: bool,
    /// The upper limit for the takeover time.
    pub takeover_max: Option<Located<Duration>>,
    pub probe: bool,
    pub references: RawReferences,
    pub fencing: RawFencing,
    pub watchdog: Option<RawWatchdog>,
    pub wires: Vec<Located<Wire>>,
    pub panel: Panel,
    pub drill: Option<super::DrillSchedule>,
    pub service_files: super::ServiceFilesConfig,
    pub health: Option<HealthLimits>,
    pub hooks: Option<Hooks>,
    pub programs: Vec<Program>,
    pub environment: Vec<(String, String)>,
    pub web: WebConfig,
    pub syncs: Vec<FileSync>,
    pub volumes: Vec<super::VolumeConfig>,
    pub uplinks: Vec<Uplink>,
    pub balance: super::balance::validate::RawBalance,
    pub monitor: super::monitor::MonPlan,
    /// The cluster keys; `None`: they could not be read, which has been reported.
    pub keys: Option<ClusterKeys>,
    pub links: Vec<Located<Medium>>,
    /// The source locations of the links that are direct cables.
    pub direct: Vec<At>,
    /// The source location of each link that is dedicated to a witness, with the witness's name.
    pub to_witnesses: Vec<(At, Located<String>)>,
    /// The location of each link that joins only some nodes, with their names.
    pub link_nodes: Vec<(At, Vec<Located<String>>)>,
    /// Some links were invalid; their errors have been reported.
    pub links_unread: bool,
    pub groups: Vec<RawGroup>,
    pub log: Log,
    pub realtime: Option<u8>,
}

/// The timing settings with their source locations, and with defaults filled in.
pub struct RawTiming {
    /// All configured durations were parsed, so they can be checked against each other.
    pub readable: bool,
    pub interval: Located<Duration>,
    pub warn: Located<Duration>,
    pub dead: Located<Duration>,
    pub initial_dead: Located<Duration>,
    pub failback_delay: Located<Duration>,
}

/// A group as parsed, before validation.
pub struct RawGroup {
    pub name: Located<String>,
    pub prefer: Vec<Located<String>>,
    pub failback: Failback,
    pub resources: Vec<RawResource>,
    pub needs: Vec<Located<String>>,
    pub tracks: Vec<super::Track>,
    pub notify: Vec<super::NotifyProgram>,
    pub objective: Option<f64>,
    pub ignore_ports: Vec<u16>,
    pub tickle: Option<bool>,
}

/// A resource as parsed, before validation.
pub struct RawResource {
    pub at: At,
    /// The resource's source text.
    pub written: String,
    pub kind: ResourceSpec,
    pub start_timeout: Option<Duration>,
    pub stop_timeout: Option<Duration>,
    pub monitoring: Monitoring,
    pub checks: Vec<Check>,
    /// The Heartbeat script that it replaces.
    pub replaces: Option<String>,
}

impl RawResource {
    /// The display name.
    pub fn name(&self) -> String {
        shown_name(&self.kind, self.replaces.as_deref())
    }
}
