//! Errors in `[[balance]]` and `[ipvs]`, and the round trip of these tables through a saved
//! configuration.
use super::written::is_written_whole;
use super::*;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};

const LISTEN: &str = "listen = '192.168.0.20:80'";
const SERVERS: &str = "servers = ['192.168.0.31']";

fn with(table: &str) -> (Dir, Loaded) {
    Dir::toml(&format!("{TOML}[[balance]]\n{table}\n"))
}

/// Each case is `lines | message | remedy`, and has its mistake in the last line.
#[track_caller]
fn refuses(before: &str, cases: &[&str]) {
    for case in cases {
        let parts = Vec::from_iter(case.split(" | "));
        let table = format!("{before}\n{}", parts[0]);
        let line = TOML.lines().count() + 1 + table.lines().count();
        only_error(&with(&table).1, line, parts[1], parts[2]);
    }
}

#[test]
fn connections_are_synced_on_the_lan_only_on_request() {
    let cable = "[[link]]\nudp = 'broadcast'\ninterface = 'eth7'\ndirect = true";
    for (more, interface, warns) in [
        ("", None, true),
        ("[ipvs]\nsync = false", None, false),
        ("[ipvs]\nsync = true", Some("eth0"), false),
        (cable, Some("eth7"), false),
    ] {
        let (_dir, loaded) = with(&format!("{LISTEN}\n{SERVERS}\n{more}"));
        assert_eq!(good(&loaded).balance.sync.as_ref().map(|it| &*it.interface), interface);
        assert_eq!(said(&loaded).contains("no direct cable for connection sync"), warns);
    }
}

#[test]
fn two_keys_are_enough() {
    let (_dir, loaded) = with(&format!("{LISTEN}\n{SERVERS}"));
    let config = good(&loaded);
    let rules = "-A -t 192.168.0.20:80 -s wlc\n-a -t 192.168.0.20:80 -r 192.168.0.31:80 -g -w 1\n";
    assert_eq!(config.balance.rules(), rules);
    assert_eq!(config.groups[0].resources[2].name, "balance");
}

#[test]
fn mistakes_in_a_service() {
    let addresses = [
        "listen = '192.168.0.20' | not an IP address with a port | 192.168.0.20:80",
        "listen = '192.168.0.21:80' | no group has the address | `resources`",
        "listen = '192.168.0.20:0' | requires persistence | name a port",
        "fwmark = 7\nprotocol = 'tcp' | does not apply to a mark | remove",
        "group = 'ftpp'\nfwmark = 7 | unknown group | `ftp`",
        "one_packet = true\nlisten = '192.168.0.20:80' | only for UDP | remove",
    ];
    refuses(SERVERS, &addresses);
    let settings = [
        "sheduler = 'rr' | sheduler | `scheduler`",
        "scheduler = 'random' | unknown scheduler | wlc",
        "method = 'masq' | cannot be | nat",
        "scheduler_flags = ['sh-port'] | has no flag | flag-1",
        "persistence = '0s' | out of range | 1s",
        "netmask = 24 | only to persistence | persistence =",
        "fallback = { address = '127.0.0.1', check = false } | not checked | remove",
        "[[balance]]\nservers = []\nlisten = '192.168.0.20:80' | already defined | merge",
        "[ipvs]\ntcp_timeout = '500ms' | out of range | 1s",
        "[ipvs]\nmaintenance_dir = 'down' | not an absolute path | `/`",
    ];
    refuses(&format!("{LISTEN}\n{SERVERS}"), &settings);
}

#[test]
fn mistakes_in_a_server() {
    let servers = [
        "servers = ['web1'] | not an IP address | names are not resolved",
        "servers = ['10.0.0.1', '10.0.0.1:80'] | appears twice | once",
        "servers = ['10.0.0.1:8080'] | only NAT | omit",
        "servers = ['fd00::1'] | IP version | one service for each",
        "servers = ['0.0.0.0'] | not the address of a server | own address",
        "servers = [{ address = '10.0.0.1', resume_connections = 5 }] | lower | limits",
    ];
    refuses(LISTEN, &servers);
    for check in ["tcp = '{host}'", "dns = '{host}:{port}', name = 'a'"] {
        let case = "servers = ['10.0.0.1'] | no port for its check | name the port";
        refuses(&format!("fwmark = 7\ncheck = {{ {check} }}"), &[case]);
    }
}

const HEADS: &[&str] =
    &[LISTEN, "listen = '192.168.0.20:53'\nprotocol = 'udp'\none_packet = true", "fwmark = 7"];
const SERVER_FORMS: &[&str] = &[
    "'127.0.0.1'",
    "{ address = '127.0.0.2', method = 'tunnel' }",
    "{ address = '10.0.0.2:8080', method = 'nat', weight = 0, check = { tcp = '{host}' } }",
    "'10.0.0.1'",
    "{ address = '10.0.0.3', max_connections = 9, resume_connections = 3, check = false }",
    "{ address = '10.0.0.4', check = [{ icmp = '{host}' }, { smtp = '{host}', fall = 5 }] }",
];
const SETTINGS: &[&str] = &[
    "method = 'nat'",
    "scheduler = 'sh'",
    "scheduler_flags = []",
    "persistence = '90.5s'\nnetmask = 0",
    "quiescent = true",
    "max_connections = 100",
    "fallback = '127.0.0.1'",
    r#"check = { https = '{host}/a', matches = '"\d', host = 'a.example', every = '10s' }"#,
];
const IPVS: &[&str] =
    &["sync = false", "sync_id = 0", "maintenance_dir = '/down'", "tcp_timeout = '8h'"];

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 100, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn a_saved_configuration_is_equal(
        head in select(HEADS),
        servers in subsequence(SERVER_FORMS, 0..=SERVER_FORMS.len()),
        settings in subsequence(SETTINGS, 0..=SETTINGS.len()),
        ipvs in subsequence(IPVS, 0..=IPVS.len()),
    ) {
        let (servers, settings, ipvs) = (servers.join(","), settings.join("\n"), ipvs.join("\n"));
        let (dir, loaded) = with(&format!("{head}\nservers = [{servers}]\n{settings}\n[ipvs]\n{ipvs}"));
        is_written_whole(&dir, &loaded);
    }
}

#[test]
fn a_table_is_neither_shared_between_groups_nor_a_reason_for_a_reset() {
    let plain = "cluster = { name = 'c', nodes = ['a', 'b', 'c'] }
        quorum = { rule = 'majority', stop_failure = 'reset' }
        keys.authenticated = false
        watchdog = {}
        link = [{ udp = 'broadcast', interface = 'eth0' }]
        group = [{ name = 'web', resources = [{ address = '10.0.0.9/24' }] }]\n";
    let table = "balance = [{ listen = '10.0.0.9:80', servers = ['10.0.0.1'] }]";
    let [without, with] = ["", table].map(|table| {
        let (_, loaded) = crate::Dir::toml(&format!("{plain}{table}"));
        let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
        (config.outline().groups[0].parts.clone(), config.reset_budget(&config.groups[0]))
    });
    assert_eq!(with, without);
}
