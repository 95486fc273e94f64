//! The section of `latido check` on reference hosts and the LAN probe.
use latido_config::{NodeConfig, Rule, format_duration};
use latido_platform::local_addresses;
use std::fmt::Write as _;
use std::net::IpAddr;
use std::time::Duration;

/// Describes the checks before a takeover, and when reference hosts move groups.
pub(super) fn summary(config: &NodeConfig) -> String {
    let (show, mut text) = (format_duration, String::new());
    let references = &config.references;
    for index in 0..references.hosts.len() {
        let head = if index == 0 { "reference" } else { "         " };
        let _ = writeln!(text, "{head} {}{}", references.name(index), node(config, index));
    }
    if !references.hosts.is_empty() {
        let settle = match references.settle {
            Some(settle) => {
                format!("groups move to a node that reaches more of them for {}", show(settle))
            }
            None => "they never cause a move".to_string(),
        };
        let _ = writeln!(
            text,
            "          checked every {}, unreachable after {} without a reply; {settle}",
            show(references.interval),
            show(references.dead)
        );
    }
    if config.rule != Rule::AssumeDead {
        return text;
    }
    if !config.probe {
        text.push_str(
            "guards    none on the LAN (probe = false): if the heartbeat links fail, both nodes \
             own every group even if the LAN works\n",
        );
        return text;
    }
    text.push_str(
        "guards    a silent node's addresses are probed on the LAN: no takeover while they \
         respond\n",
    );
    let late = later(config);
    if !late.is_zero() {
        let _ = writeln!(
            text,
            "          probing takes {} from `warn`, so takeovers begin {} after `dead`; shorten \
             `warn` to avoid this",
            show(window(config)),
            show(late)
        );
    }
    text
}

/// A remark if the reference host is itself a node, as far as this machine knows.
fn node(config: &NodeConfig, index: usize) -> String {
    let hosts = config.references.hosts.get(index).into_iter().flatten();
    let hosts: Vec<IpAddr> = hosts.filter_map(|host| host.parse().ok()).collect();
    let is = |known: &[IpAddr]| hosts.iter().any(|host| known.contains(host));
    let who = if is(&local_addresses::addresses().unwrap_or_default()) {
        "this machine itself".to_owned()
    } else if let Some(node) = config.nodes.iter().find(|node| is(&local_addresses::listed(node))) {
        format!("node {node}, according to /etc/hosts")
    } else {
        return String::new();
    };
    format!(": {who}. It is ignored when a node is silent; use a router or a switch")
}

/// How long probes must go unanswered; equal to the core's `ask_window`.
fn window(config: &NodeConfig) -> Duration {
    (config.timing.dead / 4).clamp(Duration::from_millis(5), Duration::from_secs(1))
}

/// The delay that the address probe adds to a takeover after a power cut.
fn later(config: &NodeConfig) -> Duration {
    (config.timing.warn + window(config)).saturating_sub(config.timing.dead)
}

/// The JSON output.
pub(super) fn json(config: &NodeConfig) -> serde_json::Value {
    let micros = |span: Duration| u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
    let references = &config.references;
    serde_json::json!({
        "probe": config.probe,
        "references": references.hosts,
        "settle_us": references.settle.map(micros),
    })
}
