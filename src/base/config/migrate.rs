//! Serialisation of a validated configuration as `latido.toml`.
mod fence;

use super::check::default_timeout;
use super::compare::{failback_name, rule_name, stop_failure_name};
use super::write::{OrFalse, RawToml, ToToml, TomlEntries, entry, quoted_keys};
use super::{
    Bus, Check, ConfigSource, Direction, ETHERTYPE, FileSync, Flow, GroupConfig, Hooks, Link, Log,
    Medium, Modem, Monitoring, NodeConfig, Program, Resource, ResourceSpec, Rule, SerialLine,
    Uplink, Wire,
};
use std::path::Path;

/// The path of the key file in a migrated configuration.
pub const KEYS_FILE: &str = "/etc/latido/keys";

/// The text of an equivalent `latido.toml`.
///
/// The output names `/etc/latido/keys` as the key file (see [`super::key_file`]), because a
/// [`NodeConfig`] holds the keys but not the path that they were read from.
pub fn migrate(config: &NodeConfig) -> String {
    migrate_with_keys(config, Path::new(KEYS_FILE))
}

/// Like `migrate`, with `keys` as the key file.
pub fn migrate_with_keys(config: &NodeConfig, keys: &Path) -> String {
    let mut text = entry("realtime", OrFalse(config.realtime)).lines();
    // Spaces after a key align the values.
    text += &entry("name ", &config.cluster).put("nodes", &config.nodes).under("[cluster]");
    text.extend(config.witnesses.iter().map(|name| entry("name", name).under("[[witness]]")));
    let timing = &config.timing;
    text += &entry("interval      ", timing.interval)
        .put("warn          ", timing.warn)
        .put("dead          ", timing.dead)
        .put("initial_dead  ", timing.initial_dead)
        .put("failback_delay", timing.failback_delay)
        .under("[timing]");
    let meaning = match config.rule {
        Rule::AssumeDead => "if all links fail, both nodes run every group",
        Rule::Fencing => "no takeover until the peer is confirmed to be powered off",
        Rule::Majority => "at most one owner, even in a network partition",
    };
    let risk = |disk| format!("true   # both nodes may then write to {disk:?}, and corrupt it");
    let shared_disks = config.unprotected_disk().map(risk);
    let shared_disks =
        shared_disks.or(config.allow_shared_disks.then(|| "true".into())).map(RawToml);
    text += &entry("rule", RawToml(format!("{}   # {meaning}", rule_name(config.rule).toml())))
        .put_if(config.is_stop_failure_set, "stop_failure", stop_failure_name(config.stop_failure))
        .optional("allow_shared_disks", shared_disks)
        .changed("probe", config.probe, super::references::probe_by_default(config.rule))
        .put_if(config.rule == Rule::Fencing, "fence_delay", config.fencing.delay)
        .under("[quorum]");
    text += &config.references_table();
    if config.keys.authenticated {
        text += &entry("file", keys).under("[keys]");
    } else {
        text += "\n[keys]\nauthenticated = false   # anyone can take control of the cluster\n";
    }
    for link in &config.links {
        let nodes = Vec::from_iter(link.nodes.iter().map(|node| config.nodes[*node].clone()));
        text += &link_entries(link).list("nodes", &nodes).under("[[link]]");
    }
    text.extend(config.groups.iter().map(|group| group_table(config, group)));
    fence::write(&mut text, config);
    text += &config.watchdog_table();
    for Wire { drive, watch } in &config.wires {
        text += &entry("gpio", drive).put("watch", watch).under("[[link]]");
    }
    text += &config.panel.table();
    text.extend(config.drill.as_ref().map(super::DrillSchedule::table));
    text.extend(config.service_files.table());
    text.extend(config.health.as_ref().map(|health| health.table()));
    text.extend(config.hooks.as_ref().map(Hooks::table));
    text.extend(config.programs.iter().map(Program::table));
    text += &quoted_keys(&config.environment).under_if_any("[environment]");
    text += &config.web.tables();
    text.extend(config.syncs.iter().map(FileSync::table));
    text.extend(config.uplinks.iter().map(Uplink::table));
    text += &config.balance.tables();
    text += &config.monitor.tables();
    text + &log_table(&config.log)
}

/// A link as a `[[link]]` table.
pub fn link_table(link: &Link) -> String {
    link_entries(link).under("[[link]]")
}

fn link_entries(link: &Link) -> TomlEntries {
    let udp = |kind: &str, interface: &str, port: &u16| {
        entry("udp", kind).put("interface", interface).put("port", port)
    };
    let medium = match &link.medium {
        Medium::Broadcast { interface, port } => udp("broadcast", interface, port),
        Medium::Multicast { interface, port, group, ttl } => {
            udp("multicast", interface, port).put("group", group).put("ttl", ttl)
        }
        Medium::Unicast { interface, port, peers } => {
            udp("unicast", interface, port).put("peers", peers)
        }
        Medium::Ethernet { interface, vlan, peers, ethertype } => entry("ethernet", interface)
            .optional("vlan", *vlan)
            .list("peers", peers)
            .put_if(*ethertype != ETHERTYPE, "ethertype", RawToml(format!("{ethertype:#06x}"))),
        Medium::Serial { device, baud, line } => {
            entry("serial", device).put("baud", baud).and(line_fields(line))
        }
    };
    medium.changed("direct", link.direct, false).optional("witness", link.witness.as_ref())
}

/// The non-default settings of a serial line.
fn line_fields(line: &SerialLine) -> TomlEntries {
    if let Some(Bus { direction, slot, .. }) = &line.bus {
        // The other settings do not apply to a bus.
        return entry("mode", "rs485")
            .put_if(*direction == Direction::Rts, "direction", "rts")
            .optional("slot", *slot);
    }
    let flow = TomlEntries::default().put_if(line.flow == Flow::RtsCts, "flow", "rtscts");
    match &line.modem {
        Modem::Device => flow,
        Modem::Off => flow.put("modem_lines", "off"),
        Modem::File(path) => flow.put("modem_lines", path),
    }
}

impl NodeConfig {
    /// A hash of all that the configuration says about how a group starts and is checked here.
    pub fn fingerprint(&self, group: &GroupConfig) -> u32 {
        let failback = super::Failback::Manual;
        let group = GroupConfig { prefer: Vec::new(), failback, objective: None, ..group.clone() };
        super::name_hash(&group_table(self, &group))
    }
}

fn group_table(config: &NodeConfig, group: &GroupConfig) -> String {
    let prefer = group.prefer.iter().filter_map(|node| config.nodes.get(*node));
    let objective = group.objective.map(|objective| {
        // Four decimals exceed any practical precision.
        let percent = format!("{:.4}", objective * 100.0);
        format!("{}%", percent.trim_end_matches('0').trim_end_matches('.'))
    });
    let names = (&*config.cluster, &*group.name);
    let line = |resource: &Resource| {
        let kind = match config.volumes.iter().find(|it| it.disk() == resource.kind) {
            Some(volume) => volume.fields(),
            None => kind_fields(&resource.kind, names),
        };
        format!("  {},\n", resource_fields(resource, kind).toml())
    };
    let implied: Vec<_> = config.volumes.iter().flat_map(super::VolumeConfig::mounts).collect();
    let written = group.resources.iter().filter(|resource| !implied.contains(&resource.kind));
    let resources: String = written.map(line).collect();
    entry("name", &group.name)
        .put("prefer", Vec::from_iter(prefer))
        .put("failback", failback_name(group.failback))
        .list("needs", &group.needs)
        .list("track", &Vec::from_iter(group.tracks.iter().map(super::Track::fields)))
        .list("notify", &Vec::from_iter(group.notify.iter().map(super::NotifyProgram::fields)))
        .optional("objective", objective)
        .list("ignore_ports", &group.ignore_ports)
        .optional("tickle", group.tickle)
        .put("resources", RawToml(format!("[\n{resources}]")))
        .under("[[group]]")
}

/// The TOML entries specific to a resource type. `names`: the cluster's and the group's name.
fn kind_fields(kind: &ResourceSpec, names: (&str, &str)) -> TomlEntries {
    let mut fields = kind.facts().toml;
    if let ResourceSpec::Address(it) = kind
        && it.virtual_mac == Some(super::announcing::virtual_mac(names.0, names.1, it.address))
    {
        fields.set("virtual_mac", true);
    }
    fields
}

fn resource_fields(resource: &Resource, kind: TomlEntries) -> TomlEntries {
    let default = default_timeout(&resource.kind, resource.replaces.as_deref());
    let fields = kind
        .changed("start_timeout", resource.start_timeout, default)
        .changed("stop_timeout", resource.stop_timeout, default)
        .and(resource.monitoring.fields(&Monitoring::default()));
    let fields = match &resource.checks[..] {
        [check] => fields.put("check", check.table()),
        checks => fields.list("check", &Vec::from_iter(checks.iter().map(Check::table))),
    };
    fields.optional("replaces", resource.replaces.as_ref())
}

fn log_table(log: &Log) -> String {
    if *log == Log::default() {
        return String::new();
    }
    TomlEntries::default()
        .optional("file", log.file.as_ref())
        .optional("debug_file", log.debug_file.as_ref())
        .optional("syslog", log.syslog.as_ref())
        .changed("debug", log.debug, 0)
        .put_if(log.heartbeat, "format", "heartbeat")
        .under("[log]")
}

impl ConfigSource {
    /// Whether the source is a Heartbeat directory.
    pub fn is_heartbeat(&self) -> bool {
        !matches!(self, ConfigSource::Latido(_))
    }
}
