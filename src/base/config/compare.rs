//! Human-readable differences between two nodes' configurations.
//!
//! Nodes must agree on the cluster-wide settings: nodes, timing, rule and groups. Links, devices,
//! paths and logging may differ, as long as the nodes can communicate.
mod links;

pub use links::{LinkMismatch, deaf_links};

use super::digest::{Setting, SettingValue, tag_of};
use super::{
    Failback, Medium, NodeConfig, Resource, ResourceSpec, Rule, StopFailure, format_duration,
};

impl NodeConfig {
    /// The tag that identifies this cluster's frames, derived from its name only.
    pub fn cluster_tag(&self) -> u32 {
        tag_of(&self.cluster)
    }

    /// The names of all voters.
    pub fn voters(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().chain(&self.witnesses).map(String::as_str)
    }

    /// The number of voters that appear in only one of two configurations.
    pub fn voters_apart(&self, other: &NodeConfig) -> usize {
        let alone = |one: &NodeConfig, other: &NodeConfig| {
            one.voters().filter(|name| !other.voters().any(|known| known == *name)).count()
        };
        alone(self, other) + alone(other, self)
    }
}

/// The spelling variant of `name` that has this tag, if any. A tag is a hash, so unrelated names
/// cannot be recovered from it.
pub fn other_spelling(name: &str, tag: u32) -> Option<String> {
    let lower = name.to_lowercase();
    let mut letters = lower.chars();
    let capital = letters.next().map(|first| first.to_uppercase().chain(letters).collect());
    let capital: String = capital.unwrap_or_default();
    let bare = name.trim().to_owned();
    let spellings = [lower, capital, name.to_uppercase(), bare, format!("{name} ")];
    let others = [
        name.replace('-', "_"),
        name.replace('_', "-"),
        name.replace(['-', '_', ' '], ""),
        name.replace(' ', "-"),
    ];
    let mut all = spellings.into_iter().chain(others);
    all.find(|other| other != name && tag_of(other) == tag)
}

/// The rule's name in the configuration file.
pub fn rule_name(rule: Rule) -> &'static str {
    match rule {
        Rule::AssumeDead => "assume-dead",
        Rule::Fencing => "fencing",
        Rule::Majority => "majority",
    }
}

/// The value's name in the configuration file.
pub(crate) fn stop_failure_name(stop_failure: StopFailure) -> &'static str {
    match stop_failure {
        StopFailure::Release => "release",
        StopFailure::Block => "block",
        StopFailure::Reset => "reset",
        StopFailure::Fence => "fence",
    }
}

/// The value's name in the configuration file.
pub(crate) fn failback_name(failback: Failback) -> &'static str {
    match failback {
        Failback::Auto => "auto",
        Failback::Manual => "manual",
    }
}

/// Describes a resource without its secrets, and without script directories, which vary by node.
pub fn describe(resource: &Resource) -> String {
    let text = match &resource.kind {
        // The name also tells scripts apart that differ only in what is hidden.
        ResourceSpec::Script { .. } => format!("script {}", resource.name),
        kind => kind.facts().description,
    };
    with_limits(resource, text)
}

/// Describes a resource for comparison. A built-in resource that replaces a script is named after
/// that script, because the other file may still use the script.
fn compared(resource: &Resource) -> String {
    match &resource.replaces {
        Some(_) => {
            let kind = super::digest::replaced_kind(resource);
            with_limits(resource, format!("{kind} {}", resource.name))
        }
        None => describe(resource),
    }
}

fn with_limits(resource: &Resource, mut text: String) -> String {
    let default = super::check::default_timeout(&resource.kind, resource.replaces.as_deref());
    if resource.start_timeout != default {
        text.push_str(&format!(" (start within {})", format_duration(resource.start_timeout)));
    }
    if resource.stop_timeout != default {
        text.push_str(&format!(" (stop within {})", format_duration(resource.stop_timeout)));
    }
    text
}

/// The display name of a setting.
fn label(setting: Setting<'_>) -> String {
    let label = match setting {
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
        Setting::ReferencesInterval => "reference interval",
        Setting::ReferencesDead => "reference dead time (deadping)",
        Setting::ReferencesSettle => "reference settle time",
        Setting::FenceDelay => "fence delay",
        Setting::Groups => "groups, in this order",
        Setting::Prefer(group) => return format!("preferred nodes of group {group}"),
        Setting::Failback(group) => return format!("failback of group {group}"),
        Setting::Resources(group) => return format!("resources of group {group}"),
    };
    label.to_owned()
}

/// The display form of a setting's value.
fn show(value: &SettingValue<'_>) -> String {
    match value {
        SettingValue::Word(word) => (*word).to_owned(),
        SettingValue::Names(names) => names.join(", "),
        SettingValue::Prefer(nodes) => nodes.join(", then "),
        SettingValue::Is(yes) => if *yes { "yes" } else { "no" }.to_owned(),
        SettingValue::Time(span) => format_duration(*span),
        SettingValue::Settle(None) => "never (no ipfail)".to_owned(),
        SettingValue::Settle(Some(span)) => format_duration(*span),
        SettingValue::References(references) if references.hosts.is_empty() => "none".to_owned(),
        SettingValue::References(references) => {
            let names = (0..references.hosts.len()).map(|index| references.name(index));
            names.collect::<Vec<_>>().join(", ")
        }
        SettingValue::Resources(resources) => {
            resources.iter().map(compared).collect::<Vec<_>>().join(" → ")
        }
    }
}

/// A difference between two nodes' configurations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disagreement {
    /// The setting, with both values and their files.
    pub what: String,
    /// How to fix it.
    pub fix: String,
}

/// Lists the differences between two nodes' configurations, one per line. Empty if they are
/// compatible.
pub fn differences(a: &NodeConfig, b: &NodeConfig) -> Vec<String> {
    disagreements(a, b).into_iter().map(|found| found.what).collect()
}

/// Like [`differences`], with a fix for each.
pub fn disagreements(a: &NodeConfig, b: &NodeConfig) -> Vec<Disagreement> {
    let (here, there) = (a.source.path().display(), b.source.path().display());
    let theirs = b.agreed();
    let heartbeat = a.source.is_heartbeat() && b.source.is_heartbeat();
    let mut found = Vec::new();
    let mut say = |what: String, fix: &str| {
        let fix = if heartbeat { fix } else { "use the same latido.toml on both nodes" };
        found.push(Disagreement { what, fix: fix.to_owned() });
    };
    for (setting, value) in a.agreed() {
        // A Heartbeat cluster is named after its nodes, which are compared separately.
        if heartbeat && setting == Setting::Cluster {
            continue;
        }
        // A group that is missing on one side shows up in the list of groups.
        let other = theirs.iter().find(|(other, _)| *other == setting);
        if let Some((_, other)) = other.filter(|(_, other)| other.hashed() != value.hashed()) {
            let (what, value, other) = (label(setting), show(&value), show(other));
            let line = match value == other {
                true => {
                    format!("{what}: the hidden parts of `{value}` differ in {here} and {there}")
                }
                false => format!("{what}: `{value}` in {here}, but `{other}` in {there}"),
            };
            say(line, heartbeats_fix(setting));
        }
    }
    if another_order(a, b) {
        let names = |config: &NodeConfig| {
            let names: Vec<&str> = config.links.iter().map(|link| link.name.as_str()).collect();
            names.join(", ")
        };
        let line = format!(
            "the order of the links: `{}` in {here}, but `{}` in {there}; links are identified \
             by position",
            names(a),
            names(b)
        );
        say(line, "list the links in the same order in ha.cf of both nodes");
    }
    found.extend(other_keys(a, b));
    found
}

/// The fix for a setting that differs between two Heartbeat configurations.
fn heartbeats_fix(setting: Setting<'_>) -> &'static str {
    match setting {
        Setting::Nodes => {
            "write the same `node` lines in ha.cf of both nodes: each name as `uname -n` prints \
             it on that machine. Until then the nodes cannot communicate, because their keys are \
             derived from these names"
        }
        Setting::Failback(_) => "write the same `auto_failback` line in ha.cf of both nodes",
        Setting::Groups | Setting::Prefer(_) | Setting::Resources(_) => {
            "use the same haresources on both nodes"
        }
        _ => "use the same setting in ha.cf of both nodes",
    }
}

/// Reports each node whose active key the other does not accept.
fn other_keys(a: &NodeConfig, b: &NodeConfig) -> Vec<Disagreement> {
    // With Heartbeat's files, keys also depend on the node names. If those differ, the secrets
    // cannot be compared.
    let heartbeat = a.source.is_heartbeat() && b.source.is_heartbeat();
    if heartbeat && a.cluster != b.cluster {
        return Vec::new();
    }
    let mut found = Vec::new();
    for (one, two) in [(a, b), (b, a)] {
        let accepted =
            two.keys.keys.iter().any(|key| one.keys.keys.contains(key) && key.0 == one.keys.active);
        if !accepted {
            let (one, two) = (one.source.path().display(), two.source.path().display());
            let what = format!("keys: {two} does not accept the active key of {one}");
            let file = if heartbeat { "authkeys" } else { "the key file" };
            let fix = format!("copy {file} from one node to the other, keeping mode 0600");
            found.push(Disagreement { what, fix });
        }
    }
    found
}

/// Whether `a` and `b` list the same links in a different order, so that each node would attribute
/// its peer's reports to the wrong link. Links that only one node has are allowed.
fn another_order(a: &NodeConfig, b: &NodeConfig) -> bool {
    let differ = |mut ours: Vec<String>, mut theirs: Vec<String>| {
        let differ = ours != theirs;
        ours.sort();
        theirs.sort();
        differ && ours == theirs
    };
    let names = |config: &NodeConfig| config.links.iter().map(|link| link.name.clone()).collect();
    // Ignore the names of interfaces and devices, which may differ on the peer.
    let ends =
        |config: &NodeConfig| config.links.iter().map(|link| both_ends(&link.medium)).collect();
    differ(names(a), names(b)) || differ(ends(a), ends(b))
}

/// Formats the settings that must match at both ends of a link.
fn both_ends(medium: &Medium) -> String {
    match medium {
        Medium::Broadcast { port, .. } => format!("broadcast {port}"),
        Medium::Multicast { port, group, .. } => format!("multicast {group} {port}"),
        Medium::Unicast { port, .. } => format!("unicast {port}"),
        Medium::Ethernet { vlan, ethertype, .. } => format!("ethernet {vlan:?} {ethertype}"),
        Medium::Serial { baud, .. } => format!("serial {baud}"),
    }
}
