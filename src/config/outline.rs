//! The configuration outline that this node sends to a node whose configuration differs: the
//! settings that decide who may own a group. The core there gets digests of them; people who read
//! `latido status` there get words.
//!
//! Interfaces, labels, prefixes, paths and time limits are each node's own affair: two machines
//! that call their cards otherwise have the same group.
use super::compare::{failback_name, rule_name, stop_failure_name};
use super::digest::{digest, name_hash};
use super::{GroupConfig, NodeConfig, Resource, ResourceSpec, format_duration};
use latido_core::limits::{GROUPS_MAX, VOTERS_MAX};
use latido_core::outline::{GroupOutline, Outline, Parts};
use latido_core::wire::NameHash;

/// Longer texts are cut: no frame could name a place behind that.
const TEXT_MAX: usize = 16 * 1024;
/// Between the parts of a line.
const SEPARATOR: char = '\t';
/// What a line is called that lists a group's resources, before the group's name.
const RESOURCES_OF: &str = "resources of group ";
/// Between a group's setting and the group's name, in what a line is called.
const OF_GROUP: &str = " of group ";
/// Between two resources.
const THEN: &str = ", then ";

impl NodeConfig {
    /// What nodes with another file are told. Its text is kept for as long as the program runs: an
    /// engine reads one file.
    pub fn outline(&self) -> Outline {
        let hash = |name: &String| NameHash(name_hash(name));
        Outline {
            nodes: self.nodes.iter().take(VOTERS_MAX).map(hash).collect(),
            references: digest(self.reference_list().iter().map(String::as_str)),
            groups: self.groups.iter().take(GROUPS_MAX).map(|it| self.group_outline(it)).collect(),
            text: Box::leak(self.outline_text().into_boxed_str()),
        }
    }

    /// The references in an order that does not depend on the file's.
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

    /// Everything cluster-wide, a line each: what it costs, what it is, its value.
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

/// The group and its resources, if a line called `what` lists them; none where it has no `value`.
pub fn resources_told(what: &str, value: Option<&str>) -> Option<(String, Vec<String>)> {
    let group = what.strip_prefix(RESOURCES_OF)?;
    let resources = value.into_iter().flat_map(|value| value.split(THEN)).map(str::to_owned);
    Some((group.to_owned(), resources.collect()))
}

/// The setting and the group, if a line called `what` is about a group. Nodes exchange these names:
/// they never change.
pub fn group_setting(what: &str) -> Option<(&str, &str)> {
    what.split_once(OF_GROUP)
}

/// What a resource is, wherever it runs. Nodes compare hashes of this text, also nodes of different
/// releases: it never changes.
pub fn identity(resource: &Resource) -> String {
    if let Some(script) = &resource.replaces {
        return format!("{} {}", super::digest::replaced_kind(resource), script.replace("::", " "));
    }
    match &resource.kind {
        ResourceSpec::Address(address) => address.address.to_string(),
        ResourceSpec::Service { name, .. } => format!("service {name}"),
        ResourceSpec::Script { script, args, .. } => {
            let name = script.file_name().unwrap_or(script.as_os_str()).to_string_lossy();
            format!("script {}", [&[name.into_owned()], &args[..]].concat().join(" "))
        }
        ResourceSpec::Run(run) => format!("run {}", run.command.join(" ")),
        ResourceSpec::Ocf(ocf) => format!("ocf {}", ocf.identity()),
        // The device may have another name there.
        ResourceSpec::Mount(mount) => format!("mount {}", mount.directory.display()),
        ResourceSpec::Drbd(name) => format!("drbd {name}"),
        ResourceSpec::Route(route) => format!("route {}", route.text()),
        ResourceSpec::Source(address) => format!("source {address}"),
        ResourceSpec::Ipvs(part) => format!("ipvs {}", part.word()),
    }
}

/// What it costs that two files differ in a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cost {
    /// Each node goes by its own list; where a majority decides, nothing can be moved.
    Nodes,
    /// Each node takes over by its own rule.
    Rule,
    /// The longer times count.
    Times,
    /// Who reaches more of them does not count.
    References,
    /// The first node in the list is preferred, and the group does not return on its own.
    Group,
    /// The owner's value counts.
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
    /// In one word, for programs.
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

/// Something that two files say differently.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigDifference {
    /// What follows from it.
    pub cost: Cost,
    /// What: `dead`, `resources of group web`.
    pub what: String,
    /// Its value here; `None`: it does not stand in this file.
    pub ours: Option<String>,
    /// The same there.
    pub theirs: Option<String>,
}

/// What two outlines in words disagree on. The other one is text from outside: a line that is none
/// is left out.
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
            found.push(ConfigDifference { cost, what, ours: here, theirs: there });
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
