//! The settings that must be the same on all nodes, and the digest by which the nodes compare them.
//!
//! Nodes that run different releases compare their digests, so the strings hashed here must never
//! change, not even by a space (`tests/config/released.rs` holds the values). The user-facing
//! descriptions of the same settings are in `compare` and may change at any time.
use super::compare::{failback_name, rule_name, stop_failure_name};
use super::{Footprint, NodeConfig, References, Resource, ResourceSpec, Rule};
use sha2::{Digest, Sha256};
use std::time::Duration;

/// A cluster-wide setting. Group settings carry the group's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Setting<'a> {
    Cluster,
    Nodes,
    Witnesses,
    Interval,
    Warn,
    Dead,
    InitialDead,
    FailbackDelay,
    Rule,
    StopFailure,
    Probe,
    References,
    ReferencesInterval,
    ReferencesDead,
    ReferencesSettle,
    FenceDelay,
    Groups,
    Prefer(&'a str),
    Failback(&'a str),
    Resources(&'a str),
}

/// The value of a setting. Two values are equal if their [hashed](SettingValue::hashed) forms are.
#[derive(Clone, Debug)]
pub(super) enum SettingValue<'a> {
    /// A name, or a keyword of the configuration file.
    Word(&'a str),
    /// A list of names, in file order.
    Names(Vec<&'a str>),
    /// Most preferred node first.
    Prefer(Vec<&'a str>),
    Is(bool),
    Time(Duration),
    /// `None`: groups do not move to a node that reaches more reference hosts.
    Settle(Option<Duration>),
    /// The references. Each is reachable if any of its hosts responds.
    References(&'a References),
    Resources(&'a [Resource]),
}

impl NodeConfig {
    /// The digest of all cluster-wide settings. Equal on nodes with equal configuration files.
    pub fn digest(&self) -> u32 {
        if let Some(shared) = self.shared_digest {
            return shared;
        }
        let words = self.agreed().into_iter().map(|(what, value)| match what {
            // A default that changes must not change the digest of an unchanged file.
            Setting::StopFailure if self.rule == Rule::AssumeDead && !self.is_stop_failure_set => {
                [what.hashed(), "release".to_owned()]
            }
            _ => [what.hashed(), value.hashed()],
        });
        let words: Vec<String> = words.flatten().collect();
        digest(words.iter().map(String::as_str))
    }

    /// The digest of the list of voters.
    pub fn voters_digest(&self) -> u32 {
        digest(["voters"].into_iter().chain(self.voters()))
    }

    /// All cluster-wide settings, in a fixed order.
    pub(super) fn agreed(&self) -> Vec<(Setting<'_>, SettingValue<'_>)> {
        let (timing, references) = (&self.timing, &self.references);
        fn names(names: &[String]) -> Vec<&str> {
            names.iter().map(String::as_str).collect()
        }
        let mut settings = vec![
            (Setting::Cluster, SettingValue::Word(&self.cluster)),
            (Setting::Nodes, SettingValue::Names(names(&self.nodes))),
            (Setting::Witnesses, SettingValue::Names(names(&self.witnesses))),
            (Setting::Interval, SettingValue::Time(timing.interval)),
            (Setting::Warn, SettingValue::Time(timing.warn)),
            (Setting::Dead, SettingValue::Time(timing.dead)),
            (Setting::InitialDead, SettingValue::Time(timing.initial_dead)),
            (Setting::FailbackDelay, SettingValue::Time(timing.failback_delay)),
            (Setting::Rule, SettingValue::Word(rule_name(self.rule))),
            (Setting::StopFailure, SettingValue::Word(stop_failure_name(self.stop_failure))),
            (Setting::Probe, SettingValue::Is(self.probe)),
            (Setting::References, SettingValue::References(references)),
        ];
        if !references.hosts.is_empty() {
            settings.extend([
                (Setting::ReferencesInterval, SettingValue::Time(references.interval)),
                (Setting::ReferencesDead, SettingValue::Time(references.dead)),
                (Setting::ReferencesSettle, SettingValue::Settle(references.settle)),
            ]);
        }
        if self.rule == Rule::Fencing {
            settings.push((Setting::FenceDelay, SettingValue::Time(self.fencing.delay)));
        }
        let groups = self.groups.iter().map(|group| group.name.as_str()).collect();
        settings.push((Setting::Groups, SettingValue::Names(groups)));
        for group in &self.groups {
            let nodes = group.prefer.iter().filter_map(|node| self.nodes.get(*node));
            let nodes = nodes.map(String::as_str).collect();
            settings.extend([
                (Setting::Prefer(&group.name), SettingValue::Prefer(nodes)),
                (Setting::Failback(&group.name), SettingValue::Word(failback_name(group.failback))),
                (Setting::Resources(&group.name), SettingValue::Resources(&group.resources)),
            ]);
        }
        settings
    }
}

/// A common digest for all nodes, if per-node values make their individual digests differ. Without
/// it, the nodes would permanently assume that a reload is in progress.
pub(super) fn shared(digests: &[u32]) -> Option<u32> {
    let words: Vec<String> = digests.iter().map(u32::to_string).collect();
    let differ = digests.windows(2).any(|two| two[0] != two[1]);
    differ.then(|| digest(words.iter().map(String::as_str)))
}

/// The first 32 bits of SHA-256 over the parts, each preceded by its length.
pub(super) fn digest<'a>(parts: impl Iterator<Item = &'a str>) -> u32 {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part.as_bytes());
    }
    let sum = hash.finalize();
    u32::from_le_bytes([sum[0], sum[1], sum[2], sum[3]])
}

/// The ID of a group or witness in frames and in the saved state: the CRC-32C of its name.
pub fn name_hash(name: &str) -> u32 {
    const CRC: &crc::Crc<u32> = &crc::Crc::<u32>::new(&crc::CRC_32_ISCSI);
    CRC.checksum(name.as_bytes())
}

/// The tag for a cluster name.
pub fn tag_of(cluster: &str) -> u32 {
    digest(["cluster", cluster].into_iter())
}

impl Setting<'_> {
    /// The string hashed for the setting's name.
    fn hashed(self) -> String {
        let name = match self {
            Setting::Cluster => "cluster",
            Setting::Nodes => "nodes",
            Setting::Witnesses => "witnesses, in this order",
            Setting::Interval => "interval (keepalive)",
            Setting::Warn => "warn (warntime)",
            Setting::Dead => "dead (deadtime)",
            Setting::InitialDead => "initial dead (initdead)",
            Setting::FailbackDelay => "failback delay",
            Setting::Rule => "rule",
            Setting::StopFailure => "stop failure",
            Setting::Probe => "probe before a takeover",
            Setting::References => "references",
            Setting::ReferencesInterval => "interval of references",
            Setting::ReferencesDead => "dead of references (deadping)",
            Setting::ReferencesSettle => "settle of references",
            Setting::FenceDelay => "fence delay",
            Setting::Groups => "groups, in this order",
            Setting::Prefer(group) => return format!("preferred nodes of group {group}"),
            Setting::Failback(group) => return format!("failback of group {group}"),
            Setting::Resources(group) => return format!("resources of group {group}"),
        };
        name.to_owned()
    }
}

impl SettingValue<'_> {
    /// The string hashed for the value.
    pub(super) fn hashed(&self) -> String {
        match self {
            SettingValue::Word(word) => (*word).to_owned(),
            SettingValue::Names(names) => names.join(", "),
            SettingValue::Prefer(nodes) => nodes.join(", then "),
            SettingValue::Is(yes) => if *yes { "yes" } else { "no" }.to_owned(),
            SettingValue::Time(span) => time(*span),
            SettingValue::Settle(settle) => {
                settle.map_or_else(|| "never (no ipfail)".to_owned(), time)
            }
            SettingValue::References(references) if references.hosts.is_empty() => {
                "none".to_owned()
            }
            SettingValue::References(references) => {
                let names: Vec<String> =
                    references.hosts.iter().map(|hosts| hosts.join(" or ")).collect();
                names.join(", ")
            }
            SettingValue::Resources(resources) => {
                resources.iter().map(resource).collect::<Vec<_>>().join(" → ")
            }
        }
    }
}

/// Formats a duration in the largest unit that is exact.
fn time(span: Duration) -> String {
    let micros = span.as_micros();
    let whole = |factor: u128| micros >= factor && micros.is_multiple_of(factor);
    let decimal = |scale: u128, places: usize| {
        let text = format!("{}.{:0places$}", micros / scale, micros % scale);
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    };
    match micros {
        0 => "0s".to_owned(),
        _ if whole(3_600_000_000) => format!("{}h", micros / 3_600_000_000),
        _ if whole(60_000_000) => format!("{}m", micros / 60_000_000),
        1_000_000.. => format!("{}s", decimal(1_000_000, 6)),
        1_000.. => format!("{}ms", decimal(1_000, 3)),
        _ => format!("{micros}us"),
    }
}

/// The identity of a resource, regardless of its timeouts and monitoring. It must never change,
/// because running resources are recognised by it.
pub fn subject(resource: &Resource) -> String {
    what(resource).0
}

/// The identity of a resource and its default timeout in seconds.
fn what(resource: &Resource) -> (String, u64) {
    let facts = resource.kind.facts();
    match resource.replaces {
        Some(_) => (format!("{} {}", replaced_kind(resource), resource.full_name()), 60),
        None => (facts.digest, if facts.footprint == Footprint::Network { 5 } else { 60 }),
    }
}

/// The resource type that a node sees if it still runs the replaced script. In haresources, a name
/// without arguments is a service.
pub(super) fn replaced_kind(resource: &Resource) -> &'static str {
    let is_bare = matches!(resource.kind, ResourceSpec::Ipvs(_)) && !resource.name.contains("::");
    if is_bare { "service" } else { "script" }
}

fn resource(resource: &Resource) -> String {
    let (mut text, usual) = what(resource);
    let limits = [("start", resource.start_timeout), ("stop", resource.stop_timeout)];
    for (what, limit) in limits {
        if limit != Duration::from_secs(usual) {
            text.push_str(&format!(" ({what} within {})", time(limit)));
        }
    }
    text
}
