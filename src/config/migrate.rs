//! A checked configuration as `latido.toml`.
mod fence;

use super::check::{default_timeout, format_prefixed};
use super::compare::{failback_name, rule_name, stop_failure_name};
use super::programs::environment_table;
use super::{
    AddressConfig, Announcing, Bus, Check, ConfigSource, Direction, ETHERTYPE, FileSync, Flow,
    GroupConfig, Hooks, Link, Log, Medium, Modem, Monitoring, NodeConfig, Program, Resource,
    ResourceSpec, Rule, SerialLine, Uplink, Wire, format_duration,
};
use std::path::Path;

/// Where the keys of a migrated configuration are expected.
pub const KEYS_FILE: &str = "/etc/latido/keys";

/// The configuration as the text of a `latido.toml` that means the same.
///
/// It names `/etc/latido/keys` as the key file (see [`super::key_file`]): a [`NodeConfig`] holds
/// the keys, but not the path that they were read from.
pub fn migrate(config: &NodeConfig) -> String {
    migrate_with_keys(config, Path::new(KEYS_FILE))
}

/// The same, with the keys in another file.
pub fn migrate_with_keys(config: &NodeConfig, keys: &Path) -> String {
    let mut text = String::new();
    match config.realtime {
        Some(priority) => text.push_str(&format!("realtime = {priority}\n")),
        None => text.push_str("realtime = false\n"),
    }
    let nodes: Vec<String> = config.nodes.iter().map(|node| quote(node)).collect();
    text.push_str(&format!(
        "\n[cluster]\nname  = {}\nnodes = [{}]\n",
        quote(&config.cluster),
        nodes.join(", ")
    ));
    for witness in &config.witnesses {
        text.push_str(&format!("\n[[witness]]\nname = {}\n", quote(witness)));
    }
    let timing = &config.timing;
    text.push_str("\n[timing]\n");
    for (key, span) in [
        ("interval      ", timing.interval),
        ("warn          ", timing.warn),
        ("dead          ", timing.dead),
        ("initial_dead  ", timing.initial_dead),
        ("failback_delay", timing.failback_delay),
    ] {
        text.push_str(&format!("{key} = \"{}\"\n", format_duration(span)));
    }
    text.push_str(&format!(
        "\n[quorum]\nrule = \"{}\"   # {}\nstop_failure = \"{}\"\n",
        rule_name(config.rule),
        match config.rule {
            Rule::AssumeDead => "with every path cut, both nodes will own every group",
            Rule::Fencing => "nobody takes over before the other's power is proven to be off",
            Rule::Majority => "one owner in every partition",
        },
        stop_failure_name(config.stop_failure)
    ));
    if config.probe != super::references::probe_by_default(config.rule) {
        text.push_str(&format!("probe = {}\n", config.probe));
    }
    if config.rule == Rule::Fencing {
        text.push_str(&format!("fence_delay = \"{}\"\n", format_duration(config.fencing.delay)));
    }
    text.push_str(&config.references_table(quote));
    if config.keys.authenticated {
        text.push_str(&format!("\n[keys]\nfile = {}\n", quote_path(keys)));
    } else {
        text.push_str("\n[keys]\nauthenticated = false   # anybody can take the cluster over\n");
    }
    config.links.iter().for_each(|link| write_link(&mut text, link));
    config.groups.iter().for_each(|group| write_group(&mut text, config, group));
    fence::write(&mut text, config);
    text.push_str(&config.watchdog_table(quote_path));
    for Wire { drive, watch } in &config.wires {
        let (drive, watch) = (quote(drive), quote(watch));
        text.push_str(&format!("\n[[link]]\ngpio = {drive}\nwatch = {watch}\n"));
    }
    text.push_str(&config.panel.table(quote));
    text.extend(config.health.as_ref().map(|health| health.table(quote)));
    text.extend(config.hooks.as_ref().map(Hooks::table));
    text.extend(config.programs.iter().map(Program::table));
    text.push_str(&environment_table(&config.environment));
    text.push_str(&config.desk.tables());
    text.extend(config.syncs.iter().map(FileSync::table));
    text.extend(config.uplinks.iter().map(Uplink::table));
    text.push_str(&config.monitor.tables());
    write_log(&mut text, &config.log);
    text
}

fn write_link(text: &mut String, link: &Link) {
    text.push_str("\n[[link]]\n");
    let udp = |kind: &str, interface: &str, port: &u16| {
        format!("udp = \"{kind}\"\ninterface = {}\nport = {port}\n", quote(interface))
    };
    match &link.medium {
        Medium::Broadcast { interface, port } => text.push_str(&udp("broadcast", interface, port)),
        Medium::Multicast { interface, port, group, ttl } => {
            text.push_str(&udp("multicast", interface, port));
            text.push_str(&format!("group = \"{group}\"\nttl = {ttl}\n"));
        }
        Medium::Unicast { interface, port, peers } => {
            let peers: Vec<String> = peers.iter().map(|peer| quote(peer)).collect();
            text.push_str(&udp("unicast", interface, port));
            text.push_str(&format!("peers = [{}]\n", peers.join(", ")));
        }
        Medium::Ethernet { interface, vlan, peers, ethertype } => {
            text.push_str(&format!("ethernet = {}\n", quote(interface)));
            if let Some(vlan) = vlan {
                text.push_str(&format!("vlan = {vlan}\n"));
            }
            if !peers.is_empty() {
                let peers: Vec<String> = peers.iter().map(|mac| format!("\"{mac}\"")).collect();
                text.push_str(&format!("peers = [{}]\n", peers.join(", ")));
            }
            if *ethertype != ETHERTYPE {
                text.push_str(&format!("ethertype = {ethertype:#06x}\n"));
            }
        }
        Medium::Serial { device, baud, line } => {
            text.push_str(&format!("serial = {}\nbaud = {baud}\n", quote_path(device)));
            write_line(text, line);
        }
    }
    if link.direct {
        text.push_str("direct = true\n");
    }
}

/// What is not as usual on a serial line.
fn write_line(text: &mut String, line: &SerialLine) {
    if let Some(Bus { direction, slot, .. }) = &line.bus {
        text.push_str("mode = \"rs485\"\n");
        if *direction == Direction::Rts {
            text.push_str("direction = \"rts\"\n");
        }
        if let Some(slot) = slot {
            text.push_str(&format!("slot = \"{}\"\n", format_duration(*slot)));
        }
        // The rest means nothing on a bus.
        return;
    }
    if line.flow == Flow::RtsCts {
        text.push_str("flow = \"rtscts\"\n");
    }
    match &line.modem {
        Modem::Device => {}
        Modem::Off => text.push_str("modem_lines = \"off\"\n"),
        Modem::File(path) => text.push_str(&format!("modem_lines = {}\n", quote_path(path))),
    }
}

fn write_group(text: &mut String, config: &NodeConfig, group: &GroupConfig) {
    let prefer: Vec<String> = group
        .prefer
        .iter()
        .filter_map(|node| config.nodes.get(*node))
        .map(|node| quote(node))
        .collect();
    text.push_str(&format!(
        "\n[[group]]\nname = {}\nprefer = [{}]\nfailback = \"{}\"\n",
        quote(&group.name),
        prefer.join(", "),
        failback_name(group.failback)
    ));
    if !group.needs.is_empty() {
        let needs: Vec<String> = group.needs.iter().map(|condition| quote(condition)).collect();
        text.push_str(&format!("needs = [{}]\n", needs.join(", ")));
    }
    if let Some(objective) = group.objective {
        // Four decimals are more than anybody measures.
        let percent = format!("{:.4}", objective * 100.0);
        let percent = percent.trim_end_matches('0').trim_end_matches('.');
        text.push_str(&format!("objective = \"{percent}%\"\n"));
    }
    text.push_str("resources = [\n");
    for resource in &group.resources {
        text.push_str(&format!("  {{ {} }},\n", resource_fields(resource).join(", ")));
    }
    text.push_str("]\n");
}

fn resource_fields(resource: &Resource) -> Vec<String> {
    let list = |items: Vec<String>| format!("[{}]", items.join(", "));
    let mut fields = Vec::new();
    let dirs = match &resource.kind {
        ResourceSpec::Address(address) => {
            let AddressConfig { interface, label, broadcast, .. } = address;
            let name = format_prefixed(address.address, address.prefix);
            fields.push(format!("address = {}", quote(&name)));
            fields.extend(interface.iter().map(|name| format!("interface = {}", quote(name))));
            fields.extend(label.iter().map(|name| format!("label = {}", quote(name))));
            fields.extend(broadcast.iter().map(|address| format!("broadcast = \"{address}\"")));
            fields.extend(announcing_fields(address));
            &[][..]
        }
        ResourceSpec::Service { name, script_dirs } => {
            fields.push(format!("service = {}", quote(name)));
            script_dirs
        }
        ResourceSpec::Script { script, args, script_dirs } => {
            fields.push(format!("script = {}", quote_path(script)));
            if !args.is_empty() {
                let args = args.iter().map(|arg| quote(arg)).collect();
                fields.push(format!("args = {}", list(args)));
            }
            script_dirs
        }
        ResourceSpec::Run(run) => {
            fields.extend(run.fields());
            &[][..]
        }
        ResourceSpec::Ocf(ocf) => {
            fields.extend(ocf.fields());
            &[][..]
        }
        ResourceSpec::Mount(mount) => {
            fields.extend(mount.fields());
            &[][..]
        }
        ResourceSpec::Drbd(name) => {
            fields.push(format!("drbd = {}", quote(name)));
            &[][..]
        }
        ResourceSpec::Route(route) => {
            fields.push(format!("route = {}", quote(&route.text())));
            &[][..]
        }
        ResourceSpec::Source(address) => {
            fields.push(format!("source = \"{address}\""));
            &[][..]
        }
    };
    if !dirs.is_empty() {
        let dirs = dirs.iter().map(|dir| quote_path(dir)).collect();
        fields.push(format!("script_dirs = {}", list(dirs)));
    }
    let default = default_timeout(&resource.kind, resource.replaces.as_deref());
    for (key, span) in
        [("start_timeout", resource.start_timeout), ("stop_timeout", resource.stop_timeout)]
    {
        if span != default {
            fields.push(format!("{key} = \"{}\"", format_duration(span)));
        }
    }
    fields.extend(resource.monitoring.fields(&Monitoring::default()));
    match &resource.checks[..] {
        [] => {}
        [check] => fields.push(format!("check = {}", check.table())),
        checks => {
            let checks = checks.iter().map(Check::table).collect();
            fields.push(format!("check = {}", list(checks)));
        }
    }
    fields.extend(resource.replaces.iter().map(|script| format!("replaces = {}", quote(script))));
    fields
}

/// How its neighbours are told of it, as far as that is not as usual.
fn announcing_fields(address: &AddressConfig) -> Vec<String> {
    let (usual, Announcing { every, check, neighbours }) =
        (Announcing::default(), &address.announcing);
    let mut fields = Vec::new();
    if *every != usual.every {
        fields.push(match every.is_zero() {
            true => "reannounce = false".to_owned(),
            false => format!("reannounce = \"{}\"", format_duration(*every)),
        });
    }
    if *check != usual.check {
        fields.push(format!("announce_check = {check}"));
    }
    if !neighbours.is_empty() {
        let names: Vec<String> = neighbours.iter().map(|host| format!("\"{host}\"")).collect();
        fields.push(format!("neighbours = [{}]", names.join(", ")));
    }
    if address.virtual_mac.is_some() {
        fields.push("virtual_mac = true".to_owned());
    }
    fields
}

fn write_log(text: &mut String, log: &Log) {
    if *log == Log::default() {
        return;
    }
    text.push_str("\n[log]\n");
    for (key, path) in [("file", &log.file), ("debug_file", &log.debug_file)] {
        if let Some(path) = path {
            text.push_str(&format!("{key} = {}\n", quote_path(path)));
        }
    }
    if let Some(facility) = &log.syslog {
        text.push_str(&format!("syslog = {}\n", quote(facility)));
    }
    if log.debug > 0 {
        text.push_str(&format!("debug = {}\n", log.debug));
    }
    if log.heartbeat {
        text.push_str("format = \"heartbeat\"\n");
    }
}

pub(super) fn quote_path(path: &Path) -> String {
    quote(&path.to_string_lossy())
}

/// A TOML basic string.
pub(super) fn quote(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if c.is_control() => quoted.push_str(&format!("\\u{:04X}", u32::from(c))),
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

impl ConfigSource {
    /// Whether it is a Heartbeat directory.
    pub fn is_heartbeat(&self) -> bool {
        !matches!(self, ConfigSource::Latido(_))
    }
}
