//! Metrics in the Prometheus format. docs/metrics.md is generated from their help texts.
mod balance;
#[cfg(test)]
mod reference;
mod services;
mod trials;
mod volumes;
pub(super) mod witness;

use super::state::WebState;
use latido_api::health::HealthState;
use latido_api::history::{EVENTS, HEALTH_EVENT};
use latido_api::problems::{ProblemKind, ProblemState};
use latido_api::report::{GroupReport, NodeReport, Report};
use latido_api::states::{SelfTest, StateWord, WatchdogKind, Worded};
use latido_api::{Quality, SyncPeerReport, SyncRole, UplinkReport, UplinkState};
use latido_core::io::{LinkState, NodeState, Phase};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

/// The status age at which the engine counts as unresponsive. Each scrape refreshes it first.
const UNRESPONSIVE_AFTER: Duration = Duration::from_secs(2);
/// Events that always have a group (besides `group-…`), and events that may have one.
const OF_GROUPS: [&str; 4] = ["takeover", "switchover", "split-brain", HEALTH_EVENT];
const OF_EITHER: [&str; 4] = ["held-back", "resource", "data", "command"];

/// Writes metric families, each with one TYPE and one HELP line.
#[derive(Default)]
struct MetricsWriter {
    text: String,
    /// How often each series of the present family has been written.
    written: BTreeMap<String, u32>,
    /// OpenMetrics format: a counter's family name omits `_total`.
    open: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum MetricKind {
    Gauge,
    Counter,
}

type Labels<'a> = [(&'a str, &'a str)];

impl MetricsWriter {
    /// Starts a metric family.
    fn family(&mut self, name: &str, kind: MetricKind, help: &str) {
        self.written.clear();
        let word = if kind == MetricKind::Gauge { "gauge" } else { "counter" };
        let name = if self.open { name.strip_suffix("_total").unwrap_or(name) } else { name };
        let _ = write!(self.text, "# HELP {name} {help}\n# TYPE {name} {word}\n");
    }

    fn put(&mut self, name: &str, labels: &Labels<'_>, value: f64) {
        let start = self.text.len();
        self.text.push_str(name);
        for (place, (label, text)) in labels.iter().enumerate() {
            let before = if place == 0 { '{' } else { ',' };
            let _ = write!(self.text, "{before}{label}=\"{}\"", escape(text));
        }
        // Two links or devices may share a name, but series must be unique.
        let count = self.written.entry(self.text[start..].to_owned()).or_default();
        *count += 1;
        if *count > 1 && !labels.is_empty() {
            let _ = write!(self.text, ",namesake=\"{count}\"");
        }
        let end = if labels.is_empty() { "" } else { "}" };
        let _ = writeln!(self.text, "{end} {value}");
    }

    /// Writes one series per state, with the value 1 for the current state.
    fn states<T: Worded>(&mut self, name: &str, labels: &Labels<'_>, state: &StateWord<T>) {
        for one in T::ALL {
            let labels = [labels, &[("state", one.word())]].concat();
            self.put(name, &labels, flag(state.known() == Some(*one)));
        }
    }
}

fn flag(yes: bool) -> f64 {
    f64::from(u8::from(yes))
}

/// Escapes a label value, since names may contain any character.
fn escape(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// All metrics, in the requested format.
pub(super) async fn text(web: &WebState, open: bool) -> String {
    let mut out = MetricsWriter { open, ..MetricsWriter::default() };
    out.family("latido_build_info", MetricKind::Gauge, "The version of Latido on this node.");
    let build = [("version", env!("CARGO_PKG_VERSION")), ("node", web.node())];
    out.put("latido_build_info", &build, 1.0);
    let status = web.status().filter(|(_, age)| *age < UNRESPONSIVE_AFTER);
    out.family("latido_engine_up", MetricKind::Gauge, "Whether this node's engine responds.");
    out.put("latido_engine_up", &[], flag(status.is_some()));
    if let Some((report, _)) = &status {
        own(&mut out, report);
        problems(&mut out, report);
        nodes(&mut out, report);
        groups(&mut out, report);
        trials::trials(&mut out, report);
        services::resources(&mut out, report);
        services::checks(&mut out, report);
        environment(&mut out, report);
        files(&mut out, report);
        uplinks(&mut out, report);
        volumes::write(&mut out, report);
        served(&mut out, &web.history_stats().ratios, report);
        let balance = super::balance::report(web).await;
        balance::write(&mut out, balance.as_ref().map_or(&[], |it| &it.services));
    }
    out.family("latido_desk_up", MetricKind::Gauge, "Whether a peer's web companion is reachable.");
    web.each_peer(|name, other| {
        out.put("latido_desk_up", &[("node", name)], flag(other.is_reachable()));
    });
    event_counts(&mut out, web);
    services::watches(&mut out, web).await;
    if open {
        out.text.push_str("# EOF\n");
    }
    out.text
}

fn problems(out: &mut MetricsWriter, report: &Report) {
    out.family("latido_problem", MetricKind::Gauge, "Number of problems with this code.");
    let all = latido_api::problems::of_node(report);
    for kind in ProblemKind::ALL {
        let count = |state| all.iter().filter(|it| (it.kind, it.state) == (*kind, state)).count();
        // An unknown count is left out.
        if count(ProblemState::Bad) > 0 || count(ProblemState::Unknown) == 0 {
            let labels =
                [("code", kind.policy().code), ("severity", kind.policy().severity.word())];
            out.put("latido_problem", &labels, count(ProblemState::Bad) as f64);
        }
    }
}

fn own(out: &mut MetricsWriter, report: &Report) {
    let mut gauge = |name: &str, help: &str, value: f64| {
        out.family(name, MetricKind::Gauge, help);
        out.put(name, &[], value);
    };
    let problems = report.problems.len() as f64;
    gauge("latido_problems", "Number of problems listed by `latido status`.", problems);
    gauge("latido_ready", "Whether this node may claim groups.", flag(report.ready));
    let cut_off = flag(report.cut_off);
    gauge("latido_cut_off", "Whether a local fault isolates this node.", cut_off);
    let uptime = report.uptime_s as f64;
    gauge("latido_engine_uptime_seconds", "Time since the engine was started.", uptime);
    let safe = flag(report.quorum.safe);
    gauge("latido_quorum_safe", "Whether the quorum rule prevents split brain.", safe);
    let maintenance = flag(report.maintenance.is_some());
    gauge("latido_maintenance", "Whether this node is in maintenance mode.", maintenance);
    let unfit = flag(!report.unfit.is_empty());
    gauge("latido_unfit", "Whether this machine is unhealthy: heat, voltage, disk.", unfit);
    let gate = flag(report.gate.active);
    gauge("latido_lease_gate_active", "Whether the kernel blocks addresses without a lease.", gate);
    let armed = report.watchdog.kind.known().is_some_and(|kind| kind != WatchdogKind::None);
    gauge(
        "latido_watchdog_armed",
        "Whether a watchdog resets this machine if it hangs.",
        flag(armed),
    );
    let counters = &report.counters;
    out.family("latido_frames_sent_total", MetricKind::Counter, "Heartbeats sent.");
    out.put("latido_frames_sent_total", &[], counters.sent as f64);
    out.family("latido_frames_received_total", MetricKind::Counter, "Frames received, by result.");
    for (result, count) in [
        ("fresh", counters.fresh),
        ("doubled", counters.doubled),
        ("stale", counters.stale),
        ("malformed", counters.malformed),
        ("foreign", counters.foreign),
        ("unsealed", counters.unsealed),
    ] {
        out.put("latido_frames_received_total", &[("result", result)], count as f64);
    }
}

fn nodes(out: &mut MetricsWriter, report: &Report) {
    let voters = || {
        let kind = |kind| move |node| (node, kind);
        let nodes = report.nodes.iter().map(kind("node"));
        nodes.chain(report.witnesses.iter().map(kind("witness")))
    };
    out.family("latido_node_state", MetricKind::Gauge, "The state of each node and witness.");
    for (node, kind) in voters() {
        // The reporting node is alive.
        let state = if node.me { StateWord::Known(NodeState::Alive) } else { node.state.clone() };
        out.states("latido_node_state", &[("node", &node.name), ("type", kind)], &state);
    }
    out.family("latido_node_standby", MetricKind::Gauge, "Whether a node is in standby.");
    for node in &report.nodes {
        out.put("latido_node_standby", &[("node", &node.name)], flag(node.standby));
    }
    out.family(
        "latido_node_silence_seconds",
        MetricKind::Gauge,
        "Time since a node's last heartbeat.",
    );
    for node in voters().map(|(node, _)| node) {
        if let Some(ms) = node.silence_ms {
            let labels = [("node", node.name.as_str())];
            out.put("latido_node_silence_seconds", &labels, ms as f64 / 1e3);
        }
    }
    out.family(
        "latido_link_up",
        MetricKind::Gauge,
        "Whether a link of this node can carry frames.",
    );
    for link in &report.links {
        out.put("latido_link_up", &[("link", &link.name)], flag(link.up));
    }
    paths(out, &report.nodes);
}

/// Writes the metrics of the links to other nodes.
fn paths(out: &mut MetricsWriter, nodes: &[NodeReport]) {
    type Value = fn(&latido_api::report::PeerLinkReport) -> Option<f64>;
    let families: [(&str, MetricKind, &str, Value); 6] = [
        (
            "latido_path_up",
            MetricKind::Gauge,
            "Whether a link to a node works both ways.",
            |link| Some(flag(link.state == LinkState::Up)),
        ),
        ("latido_path_rtt_seconds", MetricKind::Gauge, "Smoothed round-trip time.", |link| {
            link.rtt_mean_us.map(|us| us as f64 / 1e6)
        }),
        (
            "latido_path_jitter_seconds",
            MetricKind::Gauge,
            "Variation of the transit time.",
            |link| link.jitter_us.map(|us| us as f64 / 1e6),
        ),
        (
            "latido_path_loss_ratio",
            MetricKind::Gauge,
            "Fraction of frames lost in the last minute.",
            |link| link.loss_ppm.map(|ppm| f64::from(ppm) / 1e6),
        ),
        ("latido_path_frames_total", MetricKind::Counter, "Frames sent by the peer.", |link| {
            Some(link.sent as f64)
        }),
        (
            "latido_path_frames_lost_total",
            MetricKind::Counter,
            "Frames from the peer that were lost.",
            |link| Some(link.lost as f64),
        ),
    ];
    for (name, kind, help, value) in families {
        out.family(name, kind, help);
        for node in nodes {
            for link in &node.links {
                if let Some(value) = value(link) {
                    out.put(name, &[("node", &node.name), ("link", &link.name)], value);
                }
            }
        }
    }
}

fn groups(out: &mut MetricsWriter, report: &Report) {
    out.family("latido_group_owner", MetricKind::Gauge, "1 for the node that owns a group.");
    for group in &report.groups {
        for node in &report.nodes {
            let owns = group.owner.as_ref() == Some(&node.name);
            let labels = [("group", group.name.as_str()), ("node", &node.name)];
            out.put("latido_group_owner", &labels, flag(owns));
        }
    }
    out.family("latido_group_state", MetricKind::Gauge, "The state of a group on its owner.");
    for group in &report.groups {
        out.states::<Phase>("latido_group_state", &[("group", &group.name)], &group.state);
    }
    out.family("latido_group_health", MetricKind::Gauge, "The health of a group.");
    for group in &report.groups {
        out.states("latido_group_health", &[("group", &group.name)], &group.health.state);
    }
    group_values(out, report);
}

/// `None` if this node cannot know the group's health.
fn known_health(group: &GroupReport) -> Option<HealthState> {
    group.health.state.known().filter(|state| *state != HealthState::Unknown)
}

fn group_values(out: &mut MetricsWriter, report: &Report) {
    type Value = fn(&GroupReport) -> Option<f64>;
    let families: [(&str, &str, Value); 7] = [
        ("latido_group_serving", "Whether a group is running and its checks pass.", |group| {
            Some(flag(known_health(group)? == HealthState::Serving))
        }),
        ("latido_group_outage_seconds", "Duration of the current outage, or 0.", |group| {
            known_health(group)?;
            Some(if group.health.is_outage() { group.health.since_s as f64 } else { 0.0 })
        }),
        ("latido_group_able", "Whether this node could run a group.", |group| {
            Some(flag(group.able && !group.failed_here))
        }),
        ("latido_group_candidates", "How many nodes could own a group now.", |group| {
            Some(group.candidates.len() as f64)
        }),
        ("latido_group_stopped_by_hand", "Whether a group was stopped manually.", |group| {
            Some(flag(group.stopped_by_hand))
        }),
        ("latido_group_term", "Number of ownership changes of a group.", |group| {
            Some(f64::from(group.term.count))
        }),
        ("latido_lease_remaining_seconds", "Time left on this node's lease.", |group| {
            group.lease_left_ms.map(|ms| ms as f64 / 1e3)
        }),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        for group in &report.groups {
            if let Some(value) = value(group) {
                out.put(name, &[("group", &group.name)], value);
            }
        }
    }
}

fn environment(out: &mut MetricsWriter, report: &Report) {
    out.family("latido_condition", MetricKind::Gauge, "The state of each condition of this node.");
    for condition in &report.conditions {
        let labels = [("condition", condition.name.as_str())];
        out.states::<Quality>("latido_condition", &labels, &condition.state);
    }
    out.family("latido_reference_reached", MetricKind::Gauge, "Whether a reference host responds.");
    for reference in &report.references {
        let labels = [("reference", reference.name.as_str())];
        out.put("latido_reference_reached", &labels, flag(reference.reached == Some(true)));
    }
    out.family(
        "latido_fence_ready",
        MetricKind::Gauge,
        "Whether a fence device has passed its test.",
    );
    for node in &report.nodes {
        for device in &node.fence.devices {
            let labels = [("node", node.name.as_str()), ("device", &device.name)];
            let ready = device.test == SelfTest::Passed;
            out.put("latido_fence_ready", &labels, flag(ready));
        }
    }
}

/// The sync lag of each group. The owner reports it for all peers, and each receiver for itself.
fn files(out: &mut MetricsWriter, report: &Report) {
    type Value = fn(&SyncPeerReport) -> u64;
    let families: [(&str, &str, Value); 2] = [
        ("latido_files_lag_seconds", "Sync lag of a node's files.", |peer| peer.lag_s),
        ("latido_files_missing", "Files not yet replicated to a node.", |peer| peer.files),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        for sync in &report.syncs {
            for peer in &sync.peers {
                let ours = sync.role == SyncRole::Receives;
                let node = if ours { &report.node } else { &peer.node };
                let labels = [("group", sync.group.as_str()), ("node", node.as_str())];
                out.put(name, &labels, value(peer) as f64);
            }
        }
    }
    let name = "latido_files_put_aside";
    out.family(name, MetricKind::Gauge, "Conflict copies on this node.");
    for sync in &report.syncs {
        out.put(name, &[("group", &sync.group)], sync.kept as f64);
    }
}

fn uplinks(out: &mut MetricsWriter, report: &Report) {
    type Value = fn(&UplinkReport) -> bool;
    let families: [(&str, &str, Value); 2] = [
        ("latido_uplink_up", "Whether an uplink reaches the Internet.", |uplink| {
            uplink.state == UplinkState::Up
        }),
        ("latido_uplink_used", "Whether an uplink is in use.", |uplink| uplink.used),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        for uplink in report.uplinks.iter().flat_map(|uplinks| &uplinks.ways) {
            out.put(name, &[("uplink", &uplink.name)], flag(value(uplink)));
        }
    }
}

/// Writes each group's availability, computed from the history of all nodes.
fn served(out: &mut MetricsWriter, ratios: &[(String, &str, f64)], report: &Report) {
    let name = "latido_availability_ratio";
    out.family(name, MetricKind::Gauge, "Fraction of the last 1d, 30d or 90d that a group served.");
    for (group, window, ratio) in ratios {
        out.put(name, &[("group", group), ("window", window)], *ratio);
    }
    let name = "latido_availability_objective";
    out.family(name, MetricKind::Gauge, "A group's availability objective.");
    for group in &report.groups {
        if let Some(objective) = group.objective {
            out.put(name, &[("group", &group.name)], objective);
        }
    }
}

/// Event counters since this process started. Each begins at 0, or Prometheus' `increase` would
/// miss its first step.
fn event_counts(out: &mut MetricsWriter, web: &WebState) {
    let (mut events, mut lost) = (web.event_counts(), web.lost());
    let status = web.status();
    let groups = || status.iter().flat_map(|(report, _)| &report.groups).map(|it| it.name.clone());
    for (event, _) in EVENTS {
        let of_groups = event.starts_with("group-") || OF_GROUPS.contains(&event);
        let groups = groups().filter(|_| of_groups || OF_EITHER.contains(&event));
        for group in groups.chain((!of_groups).then(String::new)) {
            events.entry((event.to_owned(), group)).or_default();
        }
    }
    groups().for_each(|group| _ = lost.entry(group).or_default());
    let name = "latido_events_total";
    out.family(name, MetricKind::Counter, "Events on this node, by type and group.");
    for ((event, group), count) in events {
        out.put(name, &[("event", &event), ("group", &group)], count as f64);
    }
    let name = "latido_outage_seconds_total";
    out.family(name, MetricKind::Counter, "Total duration of outages that ended on this node.");
    for (group, seconds) in lost {
        out.put(name, &[("group", &group)], seconds);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_names_get_distinct_series() {
        let mut out = MetricsWriter::default();
        [1.0, 0.0].into_iter().for_each(|up| out.put("up", &[("link", "udp eth0")], up));
        assert_eq!(out.text, "up{link=\"udp eth0\"} 1\nup{link=\"udp eth0\",namesake=\"2\"} 0\n");
    }
}
