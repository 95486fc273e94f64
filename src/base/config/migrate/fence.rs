//! Serialisation of the fencing settings for `latido.toml`.
use crate::fence::{TAKES, TEST_EVERY};
use crate::write::{TomlEntries, entry};
use crate::{
    DeviceKind, DeviceOptions, FenceDevice, Method, NodeConfig, Parameters, SelfFence, TIMEOUT,
    TRIES,
};

/// Appends the `[[fence]]` and `[self_fence]` tables to `text`.
pub(super) fn write(text: &mut String, config: &NodeConfig) {
    text.extend(config.fencing.devices.iter().map(|device| device_table(config, device)));
    if let Some(SelfFence { command, takes }) = &config.fencing.own {
        text.push_str(
            &entry("command", command).changed("takes", *takes, TAKES).under("[self_fence]"),
        );
    }
}

fn device_table(config: &NodeConfig, device: &FenceDevice) -> String {
    let nodes = device.nodes.iter().filter_map(|node| config.nodes.get(*node));
    let kind = match &device.kind {
        DeviceKind::Command(command) => entry("command", command),
        DeviceKind::Agent { agent, options } => with_options(entry("agent", agent), options),
        DeviceKind::Gpio(relay) => entry("gpio", &relay.pin)
            .optional("sense", relay.sense.as_ref())
            .optional("pulse", relay.pulse)
            .put("settle", relay.settle),
        DeviceKind::Witness(name) => entry("witness", name),
        DeviceKind::Stonith { plugin, parameters } => {
            let plugin = entry("stonith", plugin);
            match parameters {
                Parameters::Options(options) => with_options(plugin, options),
                Parameters::Line(line) => plugin.put("params", line),
                Parameters::File(path) => plugin.put("params_file", path),
            }
        }
    };
    let has_method = !matches!(device.kind, DeviceKind::Gpio(_) | DeviceKind::Witness(_));
    entry("nodes", Vec::from_iter(nodes))
        .and(kind)
        .put_if(has_method && device.method == Method::Reset, "method", "reset")
        .changed("on", device.on, true)
        .changed("timeout", device.timeout, TIMEOUT)
        .changed("test_every", device.test_every, TEST_EVERY)
        .changed("tries", device.tries, TRIES)
        .under("[[fence]]")
}

fn with_options(table: TomlEntries, options: &DeviceOptions) -> TomlEntries {
    table.put_if(!options.0.is_empty(), "options", TomlEntries::of(options.0.iter().cloned()))
}
