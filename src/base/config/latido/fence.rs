//! The reader of `[[fence]]` and `[self_fence]`.
use super::panel;
use super::table::{TomlTable, keys_of};
use crate::diagnostic::{At, Diagnostics, Located};
use crate::fence::{
    self, DeviceKind, DeviceOptions, FenceDevice, Method, Parameters, RawDevice, Relay, SelfFence,
};
use crate::files;
use crate::suggest::did_you_mean;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml::de::DeValue;

/// Upper limit for the timeout of an attempt, and for the duration of a self-fence.
const TIMEOUT_MAX: Duration = Duration::from_secs(3600);
/// The maximum interval between self-tests.
const TEST_MAX: Duration = Duration::from_secs(7 * 86_400);
/// Limits on the number and total size of a device's options.
const OPTIONS_MAX: usize = 64;
const OPTION_BYTES_MAX: usize = 3500;

const KINDS: [&str; 5] = ["command", "agent", "stonith", "gpio", "witness"];
const HOW: &str = "add `command = [\"/path\"]`, `agent = \"fence_ipmilan\"`, `stonith = \
                   \"external/ipmi\"`, `gpio = \"gpiochip0:17\"` or `witness = \"pico\"`";

/// Reads all devices.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Vec<RawDevice> {
    let tables = document.tables("fence", "[[fence]]", report);
    tables.iter().filter_map(|table| read_device(table, report)).collect()
}

fn read_device(table: &TomlTable, report: &mut Diagnostics) -> Option<RawDevice> {
    table.only(keys_of("[[fence]]"), report);
    let nodes = read_nodes(table, report);
    let kinds: Vec<&str> = KINDS.into_iter().filter(|key| table.has(key)).collect();
    if !table.has("gpio") {
        refuse(table, &["pulse", "sense", "settle"], "a device without `gpio`", report);
    }
    let kind = match kinds[..] {
        ["command"] => read_command_device(table, report),
        ["agent"] => read_agent(table, report),
        ["stonith"] => read_stonith(table, report),
        ["gpio"] => read_relay(table, report),
        ["witness"] => read_witness(table, report),
        [] => {
            report.error(table.at, "this fence device has no type", HOW);
            None
        }
        _ => {
            let message =
                format!("a fence device can have only one type, found {}", kinds.join(" and "));
            report.error(
                table.at,
                message,
                "write one [[fence]] for each: they are tried in order",
            );
            None
        }
    };
    let timeout = limit(table, "timeout", TIMEOUT_MAX, fence::TIMEOUT, report);
    let test_every = limit(table, "test_every", TEST_MAX, fence::TEST_EVERY, report);
    let tries = table.integer("tries", 1..=100, report).unwrap_or(fence::TRIES);
    let mut method = read_method(table, report);
    let one = match &kind {
        Some(DeviceKind::Gpio(relay)) => relay.pulse.is_some(),
        Some(DeviceKind::Witness(_)) => true,
        _ => false,
    };
    if one {
        // These devices power off and on in a single action.
        method = Method::Reset;
    }
    let on = table.boolean("on", report);
    if on.is_some() && method == Method::Reset && !table.has("witness") {
        let message = "`on` does not apply to method = \"reset\", which is a single action";
        report.error(table.at("on"), message, "remove it");
    }
    let on = on.unwrap_or(true);
    let device =
        FenceDevice { nodes: Vec::new(), kind: kind?, method, timeout, tries, test_every, on };
    Some(RawDevice { at: table.at, nodes, device })
}

fn read_nodes(table: &TomlTable, report: &mut Diagnostics) -> Vec<Located<String>> {
    let lower = |node: Located<String>| Located::new(node.value.to_ascii_lowercase(), node.at);
    let fix = "add `node = \"b\"`, or `nodes = [\"a\", \"b\"]`";
    let nodes: Vec<_> = match (table.has("node"), table.has("nodes")) {
        (true, true) => {
            report.error(table.at("nodes"), "both `node` and `nodes` are set", "merge them");
            Vec::new()
        }
        (true, false) => table.string("node", report).into_iter().map(lower).collect(),
        (false, _) => {
            let nodes = table.strings("nodes", report).unwrap_or_default();
            nodes.into_iter().map(lower).collect()
        }
    };
    if nodes.is_empty() && !table.has("node") {
        report.error(table.at, "this fence device has no target node", fix);
    }
    nodes
}

fn read_method(table: &TomlTable, report: &mut Diagnostics) -> Method {
    let Some(text) = table.string("method", report) else { return Method::Off };
    match text.value.as_str() {
        "off" => Method::Off,
        "reset" => Method::Reset,
        other => {
            let fix = "\"off\" (power off, confirm, power on) or \"reset\" (for devices that can \
                        only reset)";
            let fix = did_you_mean(other, &["off", "reset"], fix);
            report.error(text.at, format!("method cannot be \"{other}\""), fix);
            Method::Off
        }
    }
}

fn limit(
    table: &TomlTable,
    key: &'static str,
    most: Duration,
    default: Duration,
    report: &mut Diagnostics,
) -> Duration {
    let Some(limit) = table.duration(key, report) else { return default };
    if limit.value < Duration::from_millis(10) || limit.value > most {
        let range = format!("from 10ms to {}", crate::format_duration(most));
        report.error(limit.at, format!("`{key}` is out of range"), range);
    }
    limit.value
}

/// Reports the keys that do not apply to this type of device.
fn refuse(table: &TomlTable, keys: &[&'static str], kind: &str, report: &mut Diagnostics) {
    for key in keys.iter().filter(|key| table.has(key)) {
        report.error(table.at(key), format!("`{key}` does not apply to {kind}"), "remove it");
    }
}

fn read_command_device(table: &TomlTable, report: &mut Diagnostics) -> Option<DeviceKind> {
    refuse(table, &["options", "params", "params_file"], "a command: use arguments", report);
    read_command(table, report).map(DeviceKind::Command)
}

fn read_relay(table: &TomlTable, report: &mut Diagnostics) -> Option<DeviceKind> {
    refuse(table, &["options", "params", "params_file", "method"], "a relay", report);
    let pin = panel::pin(table, "gpio", report)?;
    let sense = panel::pin(table, "sense", report);
    let mut span = |key| table.duration(key, report).map(|span| span.value);
    let (pulse, settle) = (span("pulse"), span("settle"));
    let settle = settle.unwrap_or(fence::SETTLE);
    if let Some(pulse) = pulse.filter(|pulse| *pulse < settle) {
        let show = crate::format_duration;
        let message = format!("a pulse of {} ends before the node loses power", show(pulse));
        report.error(
            table.at("pulse"),
            message,
            format!("use at least `settle` ({})", show(settle)),
        );
    }
    Some(DeviceKind::Gpio(Relay { pin, pulse, sense, settle }))
}

fn read_witness(table: &TomlTable, report: &mut Diagnostics) -> Option<DeviceKind> {
    let kind = "a witness's relay: it restores power automatically";
    refuse(table, &["options", "params", "params_file", "method", "on"], kind, report);
    Some(DeviceKind::Witness(table.string("witness", report)?.value.to_ascii_lowercase()))
}

fn read_command(table: &TomlTable, report: &mut Diagnostics) -> Option<Vec<String>> {
    let words = table.strings("command", report)?;
    let Some(program) = words.first() else {
        report.error(
            table.at("command"),
            "`command` is empty",
            "give the absolute path of a program",
        );
        return None;
    };
    if !program.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", program.value);
        report.error(program.at, message, "start it with `/`");
    }
    Some(words.into_iter().map(|word| word.value).collect())
}

fn read_agent(table: &TomlTable, report: &mut Diagnostics) -> Option<DeviceKind> {
    refuse(table, &["params", "params_file"], "an agent: use `options`", report);
    let agent = table.string("agent", report)?;
    let bare = !agent.value.contains('/');
    let odd = |c: char| c.is_whitespace() || c.is_control();
    if agent.value.contains(odd) || agent.value.is_empty() || agent.value.ends_with('/') {
        let message = format!("`{}` is not a valid fence agent", agent.value);
        report.error(
            agent.at,
            message,
            "for example \"fence_ipmilan\"; see `ls /usr/sbin/fence_*`",
        );
    } else if !bare && !agent.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", agent.value);
        report.error(agent.at, message, "start it with `/`, or write only the name");
    }
    let options = read_options(table, report);
    for reserved in ["action", "option"] {
        if options.0.iter().any(|(name, _)| name == reserved) {
            let message = format!("option `{reserved}` is reserved: Latido sets the action");
            report.error(table.at("options"), message, "remove it");
        }
    }
    Some(DeviceKind::Agent { agent: agent.value, options })
}

fn read_stonith(table: &TomlTable, report: &mut Diagnostics) -> Option<DeviceKind> {
    let plugin = table.string("stonith", report)?;
    let odd = |c: char| c.is_whitespace() || c.is_control();
    if plugin.value.is_empty() || plugin.value.starts_with('-') || plugin.value.contains(odd) {
        let message = format!("`{}` is not a valid stonith plug-in", plugin.value);
        report.error(plugin.at, message, "for example \"external/ipmi\"; `stonith -L` lists them");
    }
    let given: Vec<&str> =
        ["options", "params", "params_file"].into_iter().filter(|key| table.has(key)).collect();
    let parameters = match given[..] {
        ["params"] => {
            let line = table.string("params", report)?;
            report.hide(line.at);
            if line.value.contains(char::is_control) || line.value.len() > OPTION_BYTES_MAX {
                let fix = format!("at most {OPTION_BYTES_MAX} bytes, without control characters");
                report.error(line.at, "`params` must be one line of values", fix);
            }
            Parameters::Line(line.value)
        }
        ["params_file"] => {
            let path = table.string("params_file", report)?;
            if !path.value.starts_with('/') {
                let message = format!("`{}` is not an absolute path", path.value);
                report.error(path.at, message, "start it with `/`");
            }
            Parameters::File(PathBuf::from(path.value))
        }
        [] | ["options"] => Parameters::Options(read_options(table, report)),
        _ => {
            let message = format!("set only one of {}", given.join(" or "));
            report.error(table.at(given[1]), message, "use `options`, with names and values");
            return None;
        }
    };
    Some(DeviceKind::Stonith { plugin: plugin.value, parameters })
}

/// Reads the `options` table, whose values may be of any scalar type.
fn read_options(table: &TomlTable, report: &mut Diagnostics) -> DeviceOptions {
    let Some(table) = table.table("options", "options", report) else {
        return DeviceOptions::default();
    };
    let mut options = Vec::new();
    for (key, value) in table.table.iter() {
        let name = key.get_ref().to_string();
        let at = table.at(&name);
        if is_secret(&name) {
            report.hide(at);
        }
        let plain = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
        if name.is_empty() || !name.chars().all(plain) {
            let message = format!("`{name}` is not a valid option name");
            report.error(at, message, "use letters, digits, `_` and `-`");
        }
        let text = match value.get_ref() {
            DeValue::String(text) => text.to_string(),
            DeValue::Boolean(yes) => if *yes { "1" } else { "0" }.to_owned(),
            DeValue::Integer(number) => number.to_string(),
            DeValue::Float(number) => number.as_str().to_owned(),
            _ => {
                report.error(at, format!("`{name}` must be a string or a number"), "");
                continue;
            }
        };
        if text.contains(char::is_control) {
            report.error(at, format!("`{name}` contains a control character"), "remove it");
        }
        options.push((name, text));
    }
    let bytes: usize = options.iter().map(|(name, value)| name.len() + value.len() + 2).sum();
    if options.len() > OPTIONS_MAX || bytes > OPTION_BYTES_MAX {
        let message = format!("more than {OPTIONS_MAX} options, or {OPTION_BYTES_MAX} bytes");
        report.error(table.at, message, "remove some");
    }
    DeviceOptions(options)
}

/// Whether an option of this name holds a secret.
fn is_secret(name: &str) -> bool {
    const SECRETS: [&str; 5] = ["passw", "secret", "token", "community", "apikey"];
    let name = name.to_ascii_lowercase();
    !name.ends_with("_script") && SECRETS.iter().any(|word| name.contains(word))
}

/// Warns if the file contains passwords and other users can read it.
pub(super) fn check_private(path: &Path, devices: &[RawDevice], at: At, report: &mut Diagnostics) {
    let secret = |options: &DeviceOptions| options.0.iter().any(|(name, _)| is_secret(name));
    let holds = devices.iter().any(|device| match &device.device.kind {
        DeviceKind::Command(_) | DeviceKind::Gpio(_) | DeviceKind::Witness(_) => false,
        DeviceKind::Agent { options, .. } => secret(options),
        DeviceKind::Stonith { parameters: Parameters::Options(options), .. } => secret(options),
        DeviceKind::Stonith { parameters, .. } => matches!(parameters, Parameters::Line(_)),
    });
    let mode = path.metadata().map_or(0, |metadata| metadata.permissions().mode() & 0o7777);
    if holds && mode & 0o066 != 0 {
        let message = format!(
            "{} (mode {mode:04o}), and it contains a fence device's password",
            files::NOT_PRIVATE
        );
        report.warning(at, message, format!("chmod 600 {}", path.display()));
    }
}

/// Reads `[self_fence]`.
pub(super) fn read_own(document: &TomlTable, report: &mut Diagnostics) -> Option<SelfFence> {
    let table = document.table("self_fence", "[self_fence]", report)?;
    table.only(keys_of("[self_fence]"), report);
    if !table.has("command") {
        let fix = "add `command = [\"/sbin/reboot\", \"-f\", \"-n\"]`";
        report.error(table.at, "`command` is missing in [self_fence]", fix);
    }
    let takes = limit(&table, "takes", TIMEOUT_MAX, fence::TAKES, report);
    let command = read_command(&table, report)?;
    Some(SelfFence { command, takes })
}
