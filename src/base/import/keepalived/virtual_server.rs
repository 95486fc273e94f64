//! The conversion of `virtual_server` to `[[balance]]`.
use super::groups::ConvertedGroup;
use super::host::KeepalivedHost;
use super::server_checks;
use super::syntax::ConfStatement;
use super::tables::{AllowedDifferences, NodeTable, merge};
use latido_config::balance::{SERVICES_MAX, TIMEOUT_KEYS, TIMEOUT_MAX_S};
use latido_config::files::FILE_MAX;
use latido_config::multiline_array;
use latido_platform::ipvs::ServiceKey;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

pub(super) fn tables(hosts: &[KeepalivedHost], groups: &[ConvertedGroup]) -> String {
    let (mut services, mut text) = (Vec::new(), String::new());
    for host in hosts {
        let (before, mut bytes) = (services.len(), 0);
        for block in host.root.all("virtual_server") {
            for key in service_keys(host, block) {
                let table = service(host, block, key, groups);
                bytes += table.inline().len();
                services.push(table);
                if services.len() - before > SERVICES_MAX || bytes as u64 > FILE_MAX {
                    let problem = "more than 256 virtual services, or too many servers";
                    host.notes.error(block.at, problem, "remove some");
                    return text;
                }
            }
        }
    }
    if services.is_empty() {
        return text;
    }
    let settings = Vec::from_iter(hosts.iter().map(ipvs_table));
    for service in merge(hosts, &services, hosts.len(), AllowedDifferences::Keys(&[])) {
        text += &service.under("[[balance]]");
    }
    text + &merge(hosts, &settings, 0, AllowedDifferences::Keys(&["sync"]))[0].under("[ipvs]")
}

fn ipvs_table<'a>(host: &'a KeepalivedHost) -> NodeTable<'a> {
    let mut table = NodeTable::new(host, "lvs_sync_daemon or lvs_timeouts", host.root.at);
    table.raw("sync", "false");
    for block in host.root.body.iter().chain([&host.globals]) {
        let Some(line) = block.last(["lvs_sync_daemon", "lvs_sync_daemon_interface"]) else {
            continue;
        };
        table.text("sync", line.word(1));
        // Latido chooses the other settings itself. The instance's name may come without `inst`.
        let mut options = line.words.iter().skip(2 + line.words.len() % 2).step_by(2);
        if let Some(word) = options.find(|it| !matches!(it.as_str(), "inst" | "id" | "maxlen")) {
            host.unknown_word(line, word);
        }
    }
    for line in host.globals.all("lvs_timeouts") {
        for index in (1..line.words.len()).step_by(2) {
            let kind = ["tcp", "tcpfin", "udp"].iter().position(|it| *it == line.word(index));
            match (kind, line.word(index + 1).parse()) {
                (Some(kind), Ok(seconds @ 0..=TIMEOUT_MAX_S)) => {
                    table.millis(TIMEOUT_KEYS[kind], seconds * 1000, 0)
                }
                _ => host.unknown_word(line, line.word(index)),
            }
        }
    }
    table
}

fn socket(address: &str, port: &str) -> Option<SocketAddr> {
    let address = address.split('/').next()?.parse().ok()?;
    Some(SocketAddr::new(address, if port.is_empty() { 0 } else { port.parse().ok()? }))
}

/// Returns the keys of the services that a `virtual_server` block defines.
fn service_keys(host: &KeepalivedHost, block: &ConfStatement) -> Vec<ServiceKey> {
    let mut keys = Vec::new();
    let complete = if block.word(1) == "group" {
        host.root.named("virtual_server_group", block.word(2)).and_then(|group| {
            group.mark_read();
            let mut lines =
                group.body.iter().take(SERVICES_MAX + 1).inspect(|line| host.expect_end(line, 2));
            lines.try_for_each(|line| add_keys(block, line, 0, &mut keys))
        })
    } else {
        add_keys(block, block, 1, &mut keys)
    };
    if complete.is_none() || keys.is_empty() {
        block.mark_read();
        keys.clear();
        let problem = format!("`{}` is not converted", block.text);
        let fix =
            "it needs TCP or UDP, and a valid address and port, `fwmark` or `virtual_server_group`";
        host.notes.loss(block.at, problem, fix);
    }
    keys
}

/// Reads `fwmark N` or `ADDRESS[-LAST] PORT` from the word at `index` on.
fn add_keys(
    block: &ConfStatement,
    line: &ConfStatement,
    index: usize,
    keys: &mut Vec<ServiceKey>,
) -> Option<()> {
    let (what, number) = (line.word(index), line.word(index + 1));
    let protocol = block.value("protocol").unwrap_or("TCP").to_ascii_uppercase();
    let is_ipv6 = block.value("ip_family") == Some("inet6")
        || block.value("real_server").is_some_and(|address| address.contains(':'));
    if what == "fwmark" {
        let mark = number.parse().ok()?;
        keys.push(if is_ipv6 { ServiceKey::Mark6(mark) } else { ServiceKey::Mark(mark) });
        return Some(());
    }
    let (first, last) = what.split_once('-').unwrap_or((what, what));
    let mut listen = socket(first, number).filter(|_| index > 0 || !what.contains('/'))?;
    // The end of a range is a whole address, or only its last part.
    let stem = &first[..=first.rfind(['.', ':'])?];
    let last = socket(last, number).or(socket(&format!("{stem}{last}"), number))?;
    while listen.ip() <= last.ip() && keys.len() <= SERVICES_MAX {
        keys.push(match &*protocol {
            "TCP" => ServiceKey::Tcp(listen),
            "UDP" => ServiceKey::Udp(listen),
            _ => return None,
        });
        listen.set_ip(match listen.ip() {
            IpAddr::V4(it) => IpAddr::V4(it.to_bits().checked_add(1)?.into()),
            IpAddr::V6(it) => Ipv6Addr::from(it.to_bits().checked_add(1)?).into(),
        });
    }
    Some(())
}

fn service<'a>(
    host: &'a KeepalivedHost,
    block: &ConfStatement,
    key: ServiceKey,
    groups: &[ConvertedGroup],
) -> NodeTable<'a> {
    let mut table = NodeTable::new(host, &format!("virtual_server {key}"), block.at);
    match key {
        ServiceKey::Tcp(it) | ServiceKey::Udp(it) => table.text("listen", &it.to_string()),
        ServiceKey::Mark(mark) => table.number("fwmark", mark, 0),
        ServiceKey::Mark6(mark) => table.number("fwmark6", mark, 0),
    }
    table.text("protocol", if matches!(key, ServiceKey::Udp(_)) { "udp" } else { "" });
    let has_group = key.listen().map_or(groups.len() == 1, |listen| {
        groups.iter().any(|group| group.addresses.contains(&listen.ip()))
    });
    if let Some(group) = groups.first().filter(|_| !has_group) {
        table.text("group", &group.name);
        let problem = format!(
            "{} has no address of an instance; it will exist only on the owner of {}",
            table.subject, group.name
        );
        host.notes.loss(block.at, problem, "check `group` in its [[balance]]");
    }
    let scheduler = block.value(["lb_algo", "lvs_sched"]).unwrap_or("wlc");
    table.text("scheduler", scheduler);
    // Latido always needs the fallback flag, because it keeps failed servers in the table.
    if matches!(scheduler, "sh" | "mh") && block.has(["sh-port", "mh-port", "flag-2"]) {
        table.raw("scheduler_flags", &format!("[\"{scheduler}-fallback\", \"{scheduler}-port\"]"));
    }
    let netmask = block.value("persistence_granularity");
    if block.has("persistence_timeout") || netmask.is_some() {
        let seconds = block
            .value("persistence_timeout")
            .map_or(Some(360), |_| host.number(block, "persistence_timeout", (1, 31 * 86_400)));
        table.millis("persistence", seconds.unwrap_or(0) * 1000, 0);
        table.text("netmask", seconds.and(netmask).unwrap_or_default());
    }
    table.flag("one_packet", block.has("ops") && !matches!(key, ServiceKey::Tcp(_)));
    servers(host, block, key, &mut table);
    table
}

fn method(
    host: &KeepalivedHost,
    line: Option<&ConfStatement>,
    usual: &'static str,
) -> &'static str {
    let Some(line) = line else { return usual };
    if !matches!(line.word(3), "" | "ipip") {
        let problem = format!("`{}` becomes an IP-in-IP tunnel", line.text);
        host.notes.loss(line.at, problem, "configure the real servers for that");
    }
    match line.word(1) {
        "NAT" => "nat",
        "DR" => "direct",
        "TUN" => "tunnel",
        _ => {
            host.invalid(line);
            usual
        }
    }
}

/// Sets the keys that depend on the real servers and the sorry server.
fn servers(host: &KeepalivedHost, block: &ConfStatement, key: ServiceKey, table: &mut NodeTable) {
    let usual = method(host, block.last(["lb_kind", "lvs_method"]), "nat");
    table.text("method", usual);
    let (mut servers, mut checks, mut inhibited) = (Vec::<NodeTable>::new(), Vec::new(), 0);
    let weight = host.number(block, "weight", (0, u32::MAX)).unwrap_or(1);
    let inhibits = block.switch("inhibit_on_failure").unwrap_or(false);
    let defaults = server_checks::CheckerSettings::default().with(host, block);
    for line in block.all(["real_server", "sorry_server"]) {
        let is_sorry = line.is("sorry_server");
        let written = socket(line.word(1), line.word(2));
        let is_repeated = servers.iter().any(|known| known.subject == line.text);
        let Some(mut address) = written.filter(|_| !is_repeated) else {
            line.mark_read();
            host.invalid(line);
            continue;
        };
        let own =
            if is_sorry { block.last("sorry_server_lvs_method") } else { line.last("lvs_method") };
        let (own, checked) = (method(host, own, usual), address);
        // Only NAT can change the port.
        if address.port() == 0 || (own != "nat" && key.port() != 0) {
            address.set_port(key.port());
        }
        let mut server = NodeTable::new(host, &line.text, line.at);
        let is_usual = address.port() == key.port();
        server.text(
            "address",
            &if is_usual { address.ip().to_string() } else { address.to_string() },
        );
        server.text("method", if own == usual { "" } else { own });
        if is_sorry {
            table.raw("fallback", &server.shortest());
            continue;
        }
        let number = |keyword: &str| host.number(line, keyword, (0, u32::MAX));
        server.number("weight", number("weight").unwrap_or(weight), 1);
        server.number("max_connections", number("uthreshold").unwrap_or(0), 0);
        server.number("resume_connections", number("lthreshold").unwrap_or(0), 0);
        inhibited += usize::from(line.switch("inhibit_on_failure").unwrap_or(inhibits));
        checks.push(server_checks::convert(host, line, defaults, checked, address.port()));
        servers.push(server);
    }
    if inhibited > 0 && inhibited < servers.len() {
        let problem =
            format!("`inhibit_on_failure` will apply to all servers of {}", table.subject);
        host.notes.warn(block.at, problem, "review `quiescent`");
    }
    table.flag("quiescent", inhibited > 0);
    match checks.first().filter(|first| checks.iter().all(|check| check == *first)) {
        Some(common) => table.raw("check", common),
        None => servers.iter_mut().zip(&checks).for_each(|(it, check)| it.raw("check", check)),
    }
    table.set("servers", multiline_array(&Vec::from_iter(servers.iter().map(NodeTable::shortest))));
}
