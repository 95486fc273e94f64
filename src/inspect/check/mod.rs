//! The findings of `latido check`: a configuration's errors and warnings, and its summary.
mod address_readers;
mod balance;
mod containers;
mod direct_links;
mod drbd;
mod duplicate_addresses;
mod fence;
mod guards;
mod hardening;
mod interfaces;
mod local_machine;
pub mod mon;
mod notify;
pub mod now;
mod ocf;
mod page;
mod programs;
mod serial;
mod sync;
mod takeover;
mod times;
mod uplink;
mod watchdog;

pub use interfaces::LocalNetwork;
pub use local_machine::{DuplicateSearch, advice as machine_advice, look as machine_findings};
pub use page::page_obstacles;
pub use serial::ports as serial_ports;

pub use times::Tried;

use latido_config::lease::KERNEL_LIFETIME;
use latido_config::{
    ConfigSource, Diagnostic, Failback, Link, LinkMismatch, Loaded, Medium, NodeConfig, Rule,
    Severity, about, deaf_links, describe, disagreements, format_duration,
};
use latido_import::load_as;
use rustix::fs::{Access, access};
use rustix::io::Errno;
use std::fmt::Write as _;
use std::path::Path;

/// Shown if the dead time is shorter than the kernel's address lifetime.
const SHORT_DEAD: &str =
    "          without the lease gate (docs/gate.md) a frozen or killed owner keeps the address for
          up to about 1.3 s (its kernel lifetime), although the peer takes over after `dead`
";

/// The result of `latido check`.
#[derive(Debug)]
pub struct CheckedConfigs {
    /// Each configuration and its diagnostics.
    pub checked: Vec<(ConfigSource, Loaded)>,
    /// The differences between them.
    pub differences: Vec<String>,
    /// The fix for each difference.
    pub cures: Vec<String>,
    /// Whether the lease gate is available here.
    pub gate: Tried,
    /// Informational notes about this machine.
    pub notes: Vec<String>,
}

impl CheckedConfigs {
    /// Whether a node would fail to start or to find its peer. Errors that stop only one group do
    /// not count: the service manager runs this before each start, and the other groups must be
    /// served.
    pub fn failed(&self) -> bool {
        let stops = |found: &Diagnostic| found.is_error() && !found.stops_group;
        !self.differences.is_empty()
            || self
                .checked
                .iter()
                .any(|(_, loaded)| loaded.config.is_none() || loaded.diagnostics.iter().any(stops))
    }

    /// Checks that this machine is a node. An unknown explicit `name` is an error; an unknown host
    /// name is only a warning, since the files may have been copied from another machine.
    pub fn find_node(&mut self, name: Option<&str>) {
        let severity = if name.is_some() { Severity::Error } else { Severity::Warning };
        for (source, loaded) in &mut self.checked {
            let Some(config) = &loaded.config else { continue };
            let Err(who) = config.find_node(name) else { continue };
            let message = match name {
                Some(name) => format!("unknown node {name}"),
                None => format!("this machine is called {who} and is not in the list of nodes"),
            };
            let nodes = preferred_order(config).join(", ");
            let fix = match name {
                Some(_) => format!("the nodes are {nodes}"),
                None => format!(
                    "the nodes are {nodes}: if this is one of them, correct the list or use --node"
                ),
            };
            let found = Diagnostic::whole(severity, source.path(), &message, &fix);
            let place = if found.is_error() { 0 } else { loaded.diagnostics.len() };
            loaded.diagnostics.insert(place, found);
        }
    }

    /// Warns about slow takeovers and, if this machine is a node, checks its prerequisites.
    pub fn look_here(&mut self, name: Option<&str>) {
        for (_, loaded) in &mut self.checked {
            let Some(config) = &loaded.config else { continue };
            let slow = takeover::slow(config).into_iter().map(|one| one.into_diagnostic(config));
            loaded.diagnostics.extend(slow);
            if let Ok(node) = config.find_node(name) {
                let (found, notes) =
                    local_machine::look(config, node, DuplicateSearch::UnlessRunning);
                loaded.diagnostics.extend(found);
                loaded.diagnostics.extend(machine_advice(config));
                loaded.diagnostics.extend(mon::look_here(config));
                self.notes.extend(notes);
                loaded.diagnostics.sort_by_key(|found| !found.is_error());
            }
        }
    }

    /// The JSON output.
    pub fn json(&self) -> serde_json::Value {
        let checked =
            self.checked.iter().map(|(source, loaded)| json_of(source, loaded, &self.gate));
        serde_json::json!({
            "schema": 1,
            "ok": !self.failed(),
            "configurations": checked.collect::<Vec<_>>(),
            "differences": self.differences,
            "notes": self.notes,
        })
    }

    /// The text output, in colour if `styled`.
    pub fn text(&self, styled: bool) -> String {
        let mut text = String::new();
        for (source, loaded) in &self.checked {
            for diagnostic in &loaded.diagnostics {
                let _ = writeln!(text, "{}\n", diagnostic.render(styled));
            }
            if let Some(config) = &loaded.config {
                text.push_str(&summary(config, &self.gate));
            }
            for note in &self.notes {
                let _ = writeln!(text, "here      {note}");
            }
            let _ = writeln!(text, "{}", verdict(source.path(), &loaded.diagnostics));
        }
        let place = self.checked.first().map(|(source, _)| source.path().to_path_buf());
        let place = place.unwrap_or_default();
        for (what, fix) in self.differences.iter().zip(&self.cures) {
            let message = format!("the nodes differ in {what}");
            let found = Diagnostic::whole(Severity::Error, &place, &message, fix);
            let _ = writeln!(text, "{}\n", found.render(styled));
        }
        text
    }
}

/// Reads a configuration. A group that no node can serve does not stop the daemon, but is reported
/// as an error here.
fn read(source: &ConfigSource, node: Option<&str>) -> Loaded {
    let mut loaded = load_as(source, node);
    for found in loaded.diagnostics.iter_mut().filter(|found| found.stops_group) {
        found.severity = Severity::Error;
    }
    loaded.diagnostics.sort_by_key(|found| !found.is_error());
    loaded
}

/// Validates each configuration, and compares it with the first valid one.
pub fn check_as(sources: Vec<ConfigSource>, node: Option<&str>) -> CheckedConfigs {
    let mut checked: Vec<(ConfigSource, Loaded)> =
        sources.into_iter().map(|source| (source.clone(), read(&source, node))).collect();
    let mut differing = Vec::new();
    let mut readable = checked.iter_mut().filter(|(_, loaded)| loaded.config.is_some());
    if let Some((_, Loaded { config: Some(first), .. })) = readable.next() {
        for (source, loaded) in readable {
            let Loaded { config: Some(other), diagnostics } = loaded else { continue };
            differing.extend(disagreements(first, other));
            for LinkMismatch { difference, alone, word } in deaf_links(first, other) {
                if alone {
                    differing.push(difference);
                    continue;
                }
                // The nodes can communicate, but not over every configured link.
                let message = format!("the nodes differ in {}", difference.what);
                let found = about(source, &word, Severity::Warning, &message, &difference.cure);
                diagnostics.push(found);
            }
        }
    }
    let (differences, fixes) = differing.into_iter().map(|one| (one.what, one.cure)).unzip();
    CheckedConfigs { checked, differences, cures: fixes, gate: Tried::default(), notes: Vec::new() }
}

/// The last line of the output for one configuration.
pub fn verdict(path: &Path, found: &[Diagnostic]) -> String {
    let errors = || found.iter().filter(|found| found.is_error());
    let is_denied = |found: &Diagnostic| access(&found.file, Access::READ_OK) == Err(Errno::ACCESS);
    let count = errors().count();
    let verdict = match count {
        0 => "works",
        _ if errors().all(is_denied) => "cannot be checked without root: use sudo",
        _ if errors().all(|found| found.stops_group) => "does not work for every group",
        _ => "does not work",
    };
    let (errors, warnings) = (plural(count, "error"), plural(found.len() - count, "warning"));
    format!("{}: {verdict}; {errors} and {warnings}\n", path.display())
}

/// A count with its noun: `1 error`, `2 errors`.
pub fn plural(count: usize, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

fn json_of(source: &ConfigSource, loaded: &Loaded, tried: &Tried) -> serde_json::Value {
    let diagnostics: Vec<_> = loaded.diagnostics.iter().map(Diagnostic::json).collect();
    serde_json::json!({
        "source": source.path().to_string_lossy(),
        "kind": if source.is_heartbeat() { "heartbeat" } else { "latido" },
        "ok": loaded.config.is_some() && !loaded.diagnostics.iter().any(Diagnostic::is_error),
        "diagnostics": diagnostics,
        "summary": loaded.config.as_ref().map(|config| json_summary(config, tried)),
    })
}

fn json_summary(config: &NodeConfig, tried: &Tried) -> serde_json::Value {
    let groups: Vec<_> = config
        .groups
        .iter()
        .map(|group| {
            let mut json = times::json(config, group, tried);
            json["name"] = group.name.clone().into();
            json["prefer"] = names(config, &group.prefer).into();
            json["failback"] = (group.failback == Failback::Auto).into();
            let resources = group.resources.iter().map(|one| one.name.clone());
            json["resources"] = resources.collect::<Vec<_>>().into();
            json
        })
        .collect();
    let worst = times::longest(config, tried).as_micros();
    let direct = config.links.iter().filter(|link| link.direct);
    serde_json::json!({
        "cluster": config.cluster,
        "nodes": config.nodes,
        "witnesses": config.witnesses,
        "links": config.links.iter().map(|link| &link.name).collect::<Vec<_>>(),
        "direct": direct.map(|link| &link.name).collect::<Vec<_>>(),
        "groups": groups,
        "quorum": times::json_quorum(config, tried),
        "authenticated": config.keys.authenticated,
        "fencing": fence::json(config),
        "guards": guards::json(config),
        "takeover_us_max": u64::try_from(worst).unwrap_or(u64::MAX),
        "digest": config.digest(),
        "voters_digest": config.voters_digest(),
    })
}

/// Names of the nodes with these indices.
fn names<'a>(config: &'a NodeConfig, indices: &[usize]) -> Vec<&'a str> {
    indices.iter().filter_map(|index| config.nodes.get(*index)).map(String::as_str).collect()
}

/// The nodes in display order: the first group's preference, then the others.
fn preferred_order(config: &NodeConfig) -> Vec<&str> {
    let prefer = config.groups.first().map_or(&[][..], |group| &group.prefer);
    let mut order = names(config, prefer);
    for node in &config.nodes {
        if !order.contains(&node.as_str()) {
            order.push(node);
        }
    }
    order
}

/// A summary of the configuration.
fn summary(config: &NodeConfig, tried: &Tried) -> String {
    let timing = &config.timing;
    let show = format_duration;
    let mut text = format!("cluster   {}\n", config.cluster);
    let _ = writeln!(text, "nodes     {}", preferred_order(config).join(", "));
    if !config.witnesses.is_empty() {
        let _ = writeln!(text, "witnesses {}", config.witnesses.join(", "));
    }
    let _ = writeln!(
        text,
        "timing    a heartbeat every {}; late after {}, dead after {}; a starting node waits {} \
         for its peer",
        show(timing.interval),
        show(timing.warn),
        show(timing.dead),
        show(timing.initial_dead)
    );
    for (index, link) in config.links.iter().enumerate() {
        let head = if index == 0 { "links    " } else { "         " };
        let _ = writeln!(text, "{head} {}", describe_link(config, link));
    }
    for (index, group) in config.groups.iter().enumerate() {
        let head = if index == 0 { "groups   " } else { "         " };
        let failback = match group.failback {
            Failback::Auto => format!(
                "fails back to {} once it has been stable for {}",
                names(config, &group.prefer).first().unwrap_or(&""),
                show(timing.failback_delay)
            ),
            Failback::Manual => "no automatic failback".to_string(),
        };
        let nodes = names(config, &group.prefer).join(", then ");
        let _ = writeln!(text, "{head} {}: {nodes}; {failback}", group.name);
        let resources: Vec<String> = group.resources.iter().map(describe).collect();
        let _ = writeln!(text, "            {}", resources.join(" → "));
        for track in &group.tracks {
            let how = if track.required { "runs only" } else { "prefers a node" };
            let result = if track.invert { "fails" } else { "passes" };
            let _ = writeln!(
                text,
                "            {how} where this {result}: {}",
                track.check.question.text()
            );
        }
    }
    text.push_str(&times::text(config, tried));
    if config.rule == Rule::AssumeDead && timing.dead < KERNEL_LIFETIME {
        text.push_str(SHORT_DEAD);
    }
    text.push_str(&fence::summary(config));
    text.push_str(&watchdog::summary(config, *tried == Tried::Elsewhere));
    text.push_str(&guards::summary(config));
    text.push_str(&sync::summary(config));
    text.push_str(&uplink::summary(config));
    text.push_str(&balance::summary(config));
    text.push_str(&mon::summary(config));
    text.push_str(&page::summary(config));
    text.push_str(rule_cost(config.rule));
    text.push_str(fence::stop_failure(config));
    if config.keys.authenticated {
        let ids: Vec<String> = config.keys.keys.iter().map(|key| key.0.to_string()).collect();
        let _ = writeln!(
            text,
            "frames    encrypted with key {}; accepted: {}",
            config.keys.active,
            ids.join(", ")
        );
    } else {
        text.push_str(
            "frames    unauthenticated: anyone who can send to a link can take over the cluster\n",
        );
    }
    if config.rule != Rule::AssumeDead {
        text.push_str(&times::verdict(config, tried));
    }
    text
}

fn rule_cost(rule: Rule) -> &'static str {
    match rule {
        Rule::AssumeDead => {
            "rule      assume-dead: NOT SAFE in a partition. If all links fail, both nodes own \
             every group\n          until a link is restored; then one node releases them\n"
        }
        Rule::Fencing => {
            "rule      fencing: one owner even in a partition; a takeover waits until the silent \
             node is confirmed\n          powered off. If no fence device responds there is no \
             takeover, as `latido status` reports\n"
        }
        Rule::Majority => {
            "rule      majority: one owner even in a partition; a node outside the majority \
             releases its groups\n"
        }
    }
}

fn describe_link(config: &NodeConfig, link: &Link) -> String {
    let cable = if link.direct { "; direct cable" } else { "" };
    let key = link.witness.as_ref().map(|name| format!("; vote-only key of {name}"));
    format!("{}{cable}{}", describe_medium(config, link), key.unwrap_or_default())
}

fn describe_medium(config: &NodeConfig, link: &Link) -> String {
    match &link.medium {
        Medium::Broadcast { port, .. } => format!("{} (UDP port {port})", link.name),
        Medium::Multicast { port, group, ttl, .. } => {
            format!("{} ({group}, UDP port {port}, ttl {ttl})", link.name)
        }
        Medium::Unicast { port, peers, .. } => {
            format!("{} (to {}, UDP port {port})", link.name, peers.join(", "))
        }
        Medium::Ethernet { peers, ethertype, .. } if peers.is_empty() => {
            format!("{} (EtherType {ethertype:#06x}, broadcast)", link.name)
        }
        Medium::Ethernet { peers, ethertype, .. } => {
            let peers: Vec<String> = peers.iter().map(ToString::to_string).collect();
            format!("{} (EtherType {ethertype:#06x}, to {})", link.name, peers.join(", "))
        }
        Medium::Serial { baud, line, .. } => serial::describe(config, link, *baud, line),
    }
}
