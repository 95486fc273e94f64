//! The metrics of a witness. Their list in docs/fleet.md is generated.
use super::MetricKind::{Counter, Gauge};
use super::{MetricsWriter, flag};
use latido_api::witness::{SiteReport, SiteState, WitnessReport};

/// All metrics, in the Prometheus format.
pub(crate) fn text(report: &WitnessReport) -> String {
    let mut out = MetricsWriter::default();
    of_process(&mut out, report);
    let witness = ("witness", report.name.as_str());
    // A standby witness omits its clusters, so that each series appears once in a fleet.
    let sites = || report.clusters.iter().filter(|_| report.active);
    let name = "latido_witness_cluster_state";
    out.family(name, Gauge, "1 for the current state of a cluster.");
    for site in sites() {
        out.put(name, &[witness, ("cluster", &site.name), ("state", &site.state.word())], 1.0);
    }
    let name = "latido_witness_node_heard";
    out.family(name, Gauge, "Whether frames pass between the witness and a node.");
    for site in sites() {
        for node in &site.nodes {
            let labels = [witness, ("cluster", &site.name), ("node", &node.name)];
            out.put(name, &labels, flag(node.heard));
        }
    }
    let name = "latido_witness_vote_held_seconds";
    out.family(name, Gauge, "For how long a node has held the witness's vote for a group.");
    for site in sites() {
        for vote in &site.votes {
            let Some((node, held)) = vote.node.as_ref().zip(vote.held_seconds) else { continue };
            let labels = [witness, ("cluster", &site.name), ("group", &vote.group), ("node", node)];
            out.put(name, &labels, held as f64);
        }
    }
    out.text
}

fn of_process(out: &mut MetricsWriter, report: &WitnessReport) {
    let mut labels = vec![("witness", report.name.as_str())];
    labels.extend(report.seat.iter().map(|seat| ("seat", seat.name.as_str())));
    let mut put = |name: &str, value: f64, help: &str| {
        let name = format!("latido_witness_{name}");
        out.family(&name, if name.ends_with("_total") { Counter } else { Gauge }, help);
        out.put(&name, &labels, value);
    };
    let served = report.clusters.iter().filter(|site| site.state != SiteState::Refused);
    // An active witness reports a wrong key in the cluster's state.
    let is_bad = |site: &&SiteReport| {
        site.error.is_some() || !report.active && site.state == SiteState::WrongKey
    };
    let settings = report.seat.iter().flat_map(|seat| &seat.settings_error);
    let errors = report.clusters.iter().filter(is_bad).count()
        + settings.chain(&report.reload_error).count();
    put("active", flag(report.active), "Whether this process answers nodes.");
    put("clusters", served.count() as f64, "Clusters whose keys are loaded.");
    put("clusters_heard", report.clusters_heard as f64, "Clusters whose frames arrive.");
    put("config_errors", errors as f64, "Unusable key files or settings, and a refused reload.");
    put("frames_received_total", report.received as f64, "Frames received.");
    put("frames_sent_total", report.sent as f64, "Frames sent.");
    put("throttled_senders", report.throttled.len() as f64, "Senders that flood the witness.");
    put("unknown_senders", report.unknown_senders.len() as f64, "Senders of unknown clusters.");
    if let Some(seat) = &report.seat {
        put("etcd_up", flag(seat.error.is_none()), "Whether this candidate can use etcd.");
    }
}
