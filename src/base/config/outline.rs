//! The outline of the settings that decide ownership. It is sent to a node whose configuration
//! differs: as digests for its core, and as text for `latido status`.
//!
//! Interfaces, labels, prefixes, paths and timeouts may differ between nodes and are left out.
use super::compare::{failback_name, rule_name, stop_failure_name};
use super::digest::{digest, name_hash};
use super::{GroupConfig, NodeConfig, Redacted, Resource, format_duration};
use latido_core::limits::{GROUPS_MAX, VOTERS_MAX};
use latido_core::outline::{GroupOutline, Outline, Parts};
use latido_core::wire::NameHash;

/// Longer texts are truncated, because frames cannot address a larger offset.
const TEXT_MAX: usize = 16 * 1024;
/// Separates the fields of a line.
const SEPARATOR: char = '\t';
/// The prefix of the name of a line that lists a group's resources.
const RESOURCES_OF: &str = "resources of group ";
/// Separates a setting from its group in a line's name.
const OF_GROUP: &str = " of group ";
/// Separates the items of an ordered list.
const THEN: &str = ", then ";

impl NodeConfig {
    /// The outline of this configuration. Its text is never freed; an engine loads only one
    /// configuration.
    pub fn outline(&self) -> Outline {
        let hash = |name: &String| NameHash(name_hash(name));
        Outline {
            nodes: self.nodes.iter().take(VOTERS_MAX).map(hash).collect(),
            references: digest(self.reference_list().iter().map(String::as_str)),
            groups: self.groups.iter().take(GROUPS_MAX).map(|it| self.group_outline(it)).collect(),
            text: Box::leak(self.outline_text().into_boxed_str()),
        }
    }

    /// The references in canonical order, independent of their order in the file.
    fn reference_list(&self) -> Vec<String> {
        let sorted = |hosts: &Vec<String>| {
            let mut hosts = hosts.clone();
            hosts.sort();
            hosts.join(" or ")
        };
        let mut all: Vec<String> = self.references.hosts.iter().map(sorted).collect();
        all.sort();
        all
    }

    fn group_outline(&self, group: &GroupConfig) -> GroupOutline {
        let nodes = group.prefer.iter().filter_map(|node| self.nodes.get(*node)).cloned();
        let resources = group.resources.iter().map(identity);
        let contents: Vec<String> = nodes.chain([String::from("own")]).chain(resources).collect();
        let parts: Vec<u16> = group
            .resources
            .iter()
            .filter(|resource| !resource.is_ipvs() || resource.replaces.is_some())
            .map(|resource| (name_hash(&identity(resource)) & 0xffff) as u16) // masked
            .collect();
        GroupOutline {
            contents: digest(contents.iter().map(String::as_str)),
            parts: Parts::of(parts.into_iter()),
        }
    }

    /// One line for each cluster-wide setting: its [`Cost`], name and value.
    pub fn outline_text(&self) -> String {
        let mut text = String::new();
        for OutlineLine { cost, what, value } in self.outline_lines() {
            let line = format!("{}{SEPARATOR}{what}{SEPARATOR}{value}\n", cost.letter());
            if text.len() + line.len() > TEXT_MAX {
                break;
            }
            text.push_str(&line);
        }
        text
    }

    fn outline_lines(&self) -> Vec<OutlineLine> {
        let timing = &self.timing;
        let line =
            |cost: Cost, what: &str, value: String| OutlineLine { cost, what: what.into(), value };
        let mut lines = vec![
            line(Cost::Nodes, "nodes", self.nodes.join(", ")),
            line(Cost::Nodes, "witnesses", self.witnesses.join(", ")),
            line(Cost::Rule, "rule", rule_name(self.rule).into()),
            line(Cost::Times, "interval (keepalive)", format_duration(timing.interval)),
            line(Cost::Times, "dead (deadtime)", format_duration(timing.dead)),
            line(Cost::References, "references (ping)", self.reference_list().join(", ")),
            line(Cost::Nothing, "warn", format_duration(timing.warn)),
            line(Cost::Nothing, "initial_dead", format_duration(timing.initial_dead)),
            line(Cost::Nothing, "failback_delay", format_duration(timing.failback_delay)),
            line(Cost::Nothing, "stop_failure", stop_failure_name(self.stop_failure).into()),
        ];
        for group in &self.groups {
            let nodes = group.prefer.iter().filter_map(|node| self.nodes.get(*node)).cloned();
            let nodes: Vec<String> = nodes.collect();
            let resources: Vec<String> = group.resources.iter().map(identity).collect();
            let about = |what: &str| format!("{what}{OF_GROUP}{}", group.name);
            let resources_of = format!("{RESOURCES_OF}{}", group.name);
            lines.extend([
                line(Cost::Group, &resources_of, resources.join(THEN)),
                line(Cost::Group, &about("prefer"), nodes.join(THEN)),
                line(Cost::Nothing, &about("failback"), failback_name(group.failback).into()),
            ]);
        }
        lines
    }
}

/// The group and its resources, if the line named `what` lists them. Without `value` the list is
/// empty.
pub fn reported_resources(what: &str, value: Option<&str>) -> Option<(String, Vec<String>)> {
    let group = what.strip_prefix(RESOURCES_OF)?;
    let resources = value.into_iter().flat_map(|value| value.split(THEN)).map(str::to_owned);
    Some((group.to_owned(), resources.collect()))
}

/// Splits the name of an outline line into setting and group, if it is a group setting. Nodes
/// exchange these names, so they must never change.
pub fn group_setting(what: &str) -> Option<(&str, &str)> {
    what.split_once(OF_GROUP)
}

/// A resource's [`identity`] without secrets, as [`differences`] reports it in this process.
pub fn shown_identity(resource: &Resource) -> String {
    without_secrets(&identity(resource))
}

fn without_secrets(resources: &str) -> String {
    let shown = |it| Redacted::identity(it, crate::kinds::is_public).to_string();
    Vec::from_iter(resources.split(THEN).map(shown)).join(THEN)
}

/// A resource's identity on all nodes, which may contain secrets. Different releases compare hashes
/// of this text, so it must never change.
pub fn identity(resource: &Resource) -> String {
    if let Some(script) = &resource.replaces {
        return format!("{} {}", super::digest::replaced_kind(resource), script.replace("::", " "));
    }
    resource.kind.facts().identity
}

/// The consequence of a difference between two nodes' configurations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cost {
    /// Each node uses its own list of nodes; under the majority rule, groups cannot move.
    Nodes,
    /// Each node applies its own quorum rule to takeovers.
    Rule,
    /// The longer times apply.
    Times,
    /// The nodes do not compare how many references they reach.
    References,
    /// The first node in the list is preferred, and there is no automatic failback.
    Group,
    /// The owner's value applies.
    Nothing,
}

impl Cost {
    const ALL: [Cost; 6] =
        [Cost::Nodes, Cost::Rule, Cost::Times, Cost::References, Cost::Group, Cost::Nothing];

    fn letter(self) -> char {
        match self {
            Cost::Nodes => 'n',
            Cost::Rule => 'r',
            Cost::Times => 't',
            Cost::References => 'p',
            Cost::Group => 'g',
            Cost::Nothing => '-',
        }
    }
}

impl Cost {
    /// The machine-readable name.
    pub fn word(self) -> &'static str {
        match self {
            Cost::Nodes => "nodes",
            Cost::Rule => "rule",
            Cost::Times => "times",
            Cost::References => "references",
            Cost::Group => "group",
            Cost::Nothing => "nothing",
        }
    }
}

struct OutlineLine {
    cost: Cost,
    what: String,
    value: String,
}

/// A setting that differs between two configurations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigDifference {
    /// The consequence.
    pub cost: Cost,
    /// The setting's name, such as `dead` or `resources of group web`.
    pub what: String,
    /// This node's value; `None` if it is absent.
    pub ours: Option<String>,
    /// The other node's value.
    pub theirs: Option<String>,
}

/// Compares two outline texts. `theirs` is untrusted, and malformed lines are skipped. The result
/// has no secrets.
pub fn differences(ours: &str, theirs: &str) -> Vec<ConfigDifference> {
    let (ours, theirs) = (read(ours), read(theirs));
    let value = |lines: &[OutlineLine], what: &str| {
        lines.iter().find(|line| line.what == what).map(|line| line.value.clone())
    };
    let mut found = Vec::new();
    for line in ours.iter().chain(theirs.iter().filter(|it| value(&ours, &it.what).is_none())) {
        let (here, there) = (value(&ours, &line.what), value(&theirs, &line.what));
        if here != there {
            let (cost, what) = (line.cost, line.what.clone());
            let shown = |value: String| match what.starts_with(RESOURCES_OF) {
                true => without_secrets(&value),
                false => value,
            };
            let (ours, theirs) = (here.map(shown), there.map(shown));
            found.push(ConfigDifference { cost, what, ours, theirs });
        }
    }
    found
}

fn read(text: &str) -> Vec<OutlineLine> {
    let line = |line: &str| {
        let mut parts = line.splitn(3, SEPARATOR);
        let letter = parts.next()?.chars().next()?;
        let cost = Cost::ALL.into_iter().find(|cost| cost.letter() == letter)?;
        let what = parts.next()?.to_owned();
        Some(OutlineLine { cost, what, value: parts.next()?.to_owned() })
    };
    text.lines().filter_map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_differs_is_named_with_both_values() {
        let ours = "t\tdead\t1s\ng\tresources of group web\t10.0.0.1\n-\twarn\t1s\n";
        let theirs = "t\tdead\t30s\n-\twarn\t1s\ng\tresources of group ftp\t10.0.0.2\nnonsense\n";
        let some = |text: &str| Some(text.to_owned());
        let found: Vec<_> = differences(ours, theirs)
            .into_iter()
            .map(|it| (it.cost, it.what, it.ours, it.theirs))
            .collect();
        assert_eq!(
            found,
            [
                (Cost::Times, "dead".into(), some("1s"), some("30s")),
                (Cost::Group, "resources of group web".into(), some("10.0.0.1"), None),
                (Cost::Group, "resources of group ftp".into(), None, some("10.0.0.2")),
            ]
        );
    }
}
