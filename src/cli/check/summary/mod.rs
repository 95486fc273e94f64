//! The summary of a valid configuration, as text and as JSON.
pub(crate) mod features;
mod fence;
mod guards;
mod links;
mod times;
mod watchdog;

use latido_config::lease::KERNEL_LIFETIME;
use latido_config::{Failback, NodeConfig, Rule, describe, format_duration};
use latido_inspect::check::{Tried, node_names, preferred_order};
use std::fmt::Write as _;

/// Shown if the dead time is shorter than the kernel's address lifetime.
const SHORT_DEAD: &str =
    "          without the lease gate (docs/gate.md) a frozen or killed owner keeps the address for
          up to about 1.3 s (its kernel lifetime), although the peer takes over after `dead`
";

pub(super) fn text(config: &NodeConfig, tried: &Tried) -> String {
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
        let _ = writeln!(text, "{head} {}", links::describe_link(config, link));
    }
    for (index, group) in config.groups.iter().enumerate() {
        let head = if index == 0 { "groups   " } else { "         " };
        let failback = match group.failback {
            Failback::Auto => format!(
                "fails back to {} once it has been stable for {}",
                node_names(config, &group.prefer).first().unwrap_or(&""),
                show(timing.failback_delay)
            ),
            Failback::Manual => "no automatic failback".to_string(),
        };
        let nodes = node_names(config, &group.prefer).join(", then ");
        let _ = writeln!(text, "{head} {}: {nodes}; {failback}", group.name);
        let resources: Vec<String> = group.resources.iter().map(describe).collect();
        let _ = writeln!(text, "            {}", resources.join(" → "));
        for track in &group.tracks {
            let how = if track.required { "runs only" } else { "prefers a node" };
            let result = if track.invert { "fails" } else { "passes" };
            let _ = writeln!(
                text,
                "            {how} where this {result}: {}",
                track.check.kind.text()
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
    text.push_str(&features::files(config));
    text.push_str(&features::uplinks(config));
    text.push_str(&features::balance(config));
    text.push_str(&features::watches(config));
    text.push_str(&features::web(config));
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

pub(super) fn json(config: &NodeConfig, tried: &Tried) -> serde_json::Value {
    let groups: Vec<_> = config
        .groups
        .iter()
        .map(|group| {
            let mut json = times::json(config, group, tried);
            json["name"] = group.name.clone().into();
            json["prefer"] = node_names(config, &group.prefer).into();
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
