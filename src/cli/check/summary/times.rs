//! The section of `latido check` on leases, takeover times and safety.
use crate::cli::check::output::plural;
use latido_config::lease::{Account, Silencer};
use latido_config::{GroupConfig, NodeConfig, Resource, Rule, format_duration};
use latido_engine::control::safety::{Basis, GateCoverage, Judgement};
use latido_inspect::check::Tried;
use latido_platform::watchdog::expected;
use std::borrow::Cow;
use std::fmt::Write as _;
use std::time::Duration;

fn silencer(tried: &Tried) -> Silencer {
    match tried {
        Tried::Missing(_) => Silencer::Lifetime,
        Tried::Not(_) | Tried::Works | Tried::Elsewhere => Silencer::Gate,
    }
}

fn coverage(tried: &Tried) -> GateCoverage {
    match tried {
        Tried::Missing(why) => GateCoverage::Missing(why.clone()),
        Tried::Not(_) | Tried::Works | Tried::Elsewhere => GateCoverage::Everywhere,
    }
}

fn gate_state(tried: &Tried) -> &'static str {
    match tried {
        Tried::Missing(_) => "missing",
        Tried::Works => "works",
        Tried::Not(_) | Tried::Elsewhere => "assumed",
    }
}

/// The configuration with the local watchdog's effective timeout, as far as it is known without
/// opening the device.
fn counted<'a>(config: &'a NodeConfig, tried: &Tried) -> Cow<'a, NodeConfig> {
    let watchdog = config.watchdog.as_ref().filter(|one| one.gpio.is_none());
    let (Some(watchdog), false) = (watchdog, *tried == Tried::Elsewhere) else {
        return Cow::Borrowed(config);
    };
    let bound = expected(&watchdog.device, watchdog.timeout);
    let mut counted = config.clone();
    counted.watchdog = Some(latido_config::WatchdogConfig { timeout: bound, ..watchdog.clone() });
    Cow::Owned(counted)
}

/// A breakdown of each group's lease and worst-case takeover time.
pub(super) fn text(config: &NodeConfig, tried: &Tried) -> String {
    let config = &*counted(config, tried);
    let mut text = String::new();
    let silencer = silencer(tried);
    for group in &config.groups {
        if config.rule == Rule::Majority {
            let lease = config.lease(group, silencer);
            let _ = writeln!(text, "lease     {}: {}", group.name, show(lease.total));
            text.push_str(&parts(&lease));
        }
        let takeover = config.takeover(group, silencer);
        let services = group.resources.iter().any(|one| one.outlasts_daemon());
        let _ = writeln!(
            text,
            "takeover  {}: at most {} after a power cut{}",
            group.name,
            show(takeover.total),
            if services { ", plus service start-up time" } else { "" }
        );
        text.push_str(&parts(&takeover));
        text.push_str(&with_opposite_gate(config, group, silencer));
    }
    if config.rule == Rule::Majority && has_address(config) {
        text.push_str(&assumed(tried));
    }
    text
}

fn parts(account: &Account) -> String {
    let mut text = String::new();
    for part in &account.parts {
        let _ =
            writeln!(text, "            {:<11} {:>9}  {}", part.name, show(part.span), part.source);
    }
    text
}

/// Describes the lease and takeover times for a node whose lease gate support is the opposite of
/// `silencer`. Empty if the takeover time is the same.
fn with_opposite_gate(config: &NodeConfig, group: &GroupConfig, silencer: Silencer) -> String {
    let (other, how) = match silencer {
        Silencer::Gate => (Silencer::Lifetime, "on a node without the lease gate"),
        Silencer::Lifetime => (Silencer::Gate, "on a node with the lease gate"),
    };
    let total = |silencer| config.takeover(group, silencer).total;
    if total(silencer) == total(other) {
        return String::new();
    }
    format!(
        "            {how}: lease {}, takeover at most {}\n",
        show(config.lease(group, other).total),
        show(total(other))
    )
}

fn assumed(tried: &Tried) -> String {
    match tried {
        Tried::Works => "gate      supported by this kernel (tested)\n".into(),
        Tried::Elsewhere => "gate      assumed available; not tested here\n".into(),
        Tried::Not(why) => format!("gate      assumed available; not tested: {why}\n"),
        Tried::Missing(why) => format!("gate      unavailable here: {why}\n"),
    }
}

/// Whether the quorum rule is safe with this configuration, assuming that everything works.
fn evaluate(config: &NodeConfig, tried: &Tried) -> Judgement {
    Basis::of(config, silencer(tried)).as_configured(config, coverage(tried))
}

/// The safety verdict as text.
pub(super) fn verdict(config: &NodeConfig, tried: &Tried) -> String {
    let judged = evaluate(config, tried);
    if judged.safe {
        return
            "safety    safe as configured, while all voters reach each other and clock drift is \
             within 1 %;\n          `latido status` shows whether this holds\n"
            .into();
    }
    let mut text = format!("safety    NOT SAFE: {}\n", plural(judged.warnings.len(), "reason"));
    for warning in &judged.warnings {
        let _ = writeln!(text, "          * {warning}");
    }
    text
}

/// A group's lease and worst-case takeover time with their breakdowns, as JSON.
pub(super) fn json(config: &NodeConfig, group: &GroupConfig, tried: &Tried) -> serde_json::Value {
    let config = &*counted(config, tried);
    let silencer = silencer(tried);
    let times = |silencer| {
        let lease = (config.rule == Rule::Majority).then(|| config.lease(group, silencer));
        (lease, config.takeover(group, silencer))
    };
    let parts = |account: &Account| -> Vec<serde_json::Value> {
        let part = |part: &latido_config::lease::TimePart| {
            serde_json::json!({
                "name": part.name, "us": micros(part.span), "source": part.source,
            })
        };
        account.parts.iter().map(part).collect()
    };
    let (lease, takeover) = times(silencer);
    let (without, takeover_without) = times(Silencer::Lifetime);
    serde_json::json!({
        "lease_us": lease.as_ref().map(|lease| micros(lease.total)),
        "lease_ms": lease.as_ref().map(|lease| millis(lease.total)),
        "takeover_us_max": micros(takeover.total),
        "takeover_ms": millis(takeover.total),
        "parts": {
            "lease": lease.as_ref().map(parts),
            "takeover": parts(&takeover),
        },
        "without_gate": {
            "lease_ms": without.map(|lease| millis(lease.total)),
            "takeover_ms": millis(takeover_without.total),
        },
    })
}

/// The safety verdict as JSON.
pub(super) fn json_quorum(config: &NodeConfig, tried: &Tried) -> serde_json::Value {
    let judged = evaluate(config, tried);
    serde_json::json!({
        "rule": latido_config::rule_name(config.rule),
        "safe": judged.safe,
        "why": judged.why,
        "warnings": judged.warnings,
        "gate": gate_state(tried),
    })
}

/// The longest takeover time of any group.
pub(super) fn longest(config: &NodeConfig, tried: &Tried) -> Duration {
    let config = &*counted(config, tried);
    let takeover = |group| config.takeover(group, silencer(tried)).total;
    let longest = config.groups.iter().map(takeover).max();
    longest.unwrap_or(config.timing.dead + config.timing.interval)
}

fn has_address(config: &NodeConfig) -> bool {
    config.groups.iter().flat_map(|group| &group.resources).any(Resource::is_address)
}

/// Rounds up to microseconds below one second, otherwise to milliseconds.
fn show(span: Duration) -> String {
    let unit = if span < Duration::from_secs(1) { 1_000 } else { 1_000_000 };
    let units = u64::try_from(span.as_nanos().div_ceil(unit)).unwrap_or(u64::MAX);
    format_duration(match unit {
        1_000 => Duration::from_micros(units),
        _ => Duration::from_millis(units),
    })
}

fn micros(span: Duration) -> u64 {
    u64::try_from(span.as_micros()).unwrap_or(u64::MAX)
}

/// Converts to milliseconds, rounding up.
fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}
