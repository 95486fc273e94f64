//! The fencing section of `latido check`.
use latido_config::{
    DeviceKind, FenceDevice, Method, NodeConfig, Redacted, Rule, StopFailure, format_duration,
};
use std::fmt::Write as _;
use std::time::Duration;

/// Each node's fence devices in order, and their time limit.
pub(super) fn summary(config: &NodeConfig) -> String {
    let (show, mut text) = (format_duration, String::new());
    for (index, node) in config.nodes.iter().enumerate() {
        let devices: Vec<String> =
            config.devices_of(index).map(|device| describe(device, index)).collect();
        if devices.is_empty() {
            continue;
        }
        let head = if text.is_empty() { "fencing  " } else { "         " };
        let time = show(config.fence_time(index));
        let _ = writeln!(text, "{head} {node}: {}; at most {time}", devices.join(", then "));
    }
    if config.rule == Rule::Fencing {
        let _ = writeln!(
            text,
            "          the owner of the first group fences immediately, the other node {} later",
            show(config.fencing.delay)
        );
    }
    if let Some(own) = &config.fencing.own {
        let head = if text.is_empty() { "fencing  " } else { "         " };
        let command = Redacted::command(&own.command);
        let _ = writeln!(text, "{head} itself: {command}; within {}", show(own.takes));
    }
    text
}

fn describe(device: &FenceDevice, node: usize) -> String {
    let how = match (device.method, device.on) {
        (Method::Reset, _) => "reset",
        (Method::Off, true) => "off and on",
        (Method::Off, false) => "off, stays off",
    };
    let (tries, timeout) = (device.tries, format_duration(device.timeout));
    let test = format_duration(device.test_every);
    // Relays are assigned to the nodes in alphabetical order.
    let relay = match device.kind {
        DeviceKind::Witness(_) => format!(", relay {}", node + 1),
        _ => String::new(),
    };
    let trust =
        if device.is_taken_on_trust() { "; unknown program: its result is trusted" } else { "" };
    format!("{}{relay} ({how}, {tries} x {timeout}, tested every {test}{trust})", device.name())
}

/// Describes what happens when a resource cannot be stopped.
pub(super) fn stop_failure(config: &NodeConfig) -> &'static str {
    match config.stop_failure {
        StopFailure::Release => {
            "          a resource that cannot be stopped is released anyway: it may run twice\n"
        }
        StopFailure::Block => {
            "          a resource that cannot be stopped blocks its group until an administrator \
             acts\n"
        }
        StopFailure::Reset => "          a node that cannot stop a resource resets itself\n",
        StopFailure::Fence => {
            "          a node that cannot stop a resource is fenced by its peer\n"
        }
    }
}

/// The JSON output.
pub(super) fn json(config: &NodeConfig) -> serde_json::Value {
    let micros = |span: Duration| u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
    let device = |device: &FenceDevice| {
        serde_json::json!({
            "name": device.name(),
            "nodes": device.nodes.iter().filter_map(|node| config.nodes.get(*node))
                .collect::<Vec<_>>(),
            "timeout_us": micros(device.timeout),
            "tries": device.tries,
            "test_every_us": micros(device.test_every),
            "known": !device.is_taken_on_trust(),
        })
    };
    serde_json::json!({
        "devices": config.fencing.devices.iter().map(device).collect::<Vec<_>>(),
        "delay_us": (config.rule == Rule::Fencing).then(|| micros(config.fencing.delay)),
        "self_fence": config.fencing.own.as_ref().map(|own| Redacted::words(&own.command)),
    })
}
