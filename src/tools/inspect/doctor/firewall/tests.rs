//! Tests of the firewall checks.
use super::*;
use latido_testing::TempDir;

const BROADCAST: &str = "udp = \"broadcast\"\ninterface = \"eth0\"";
const UNICAST: &str = "udp = \"unicast\"\ninterface = \"eth0\"\npeers = [\"10.0.0.2\"]";

/// The chain that drops a link's incoming packets under these rules.
fn dropped(tables: &[FirewallTable], link: &str) -> Option<String> {
    let link = latido_config::link_of(&format!("[[link]]\n{link}")).expect("a link");
    let mut packets = packets(&link).into_iter();
    packets.find_map(|packet| {
        tables.iter().find_map(|table| Some(table.dropped(&packet)?.name.clone()))
    })
}

/// A rule of `inet filter input` as nft prints it.
fn rule(expressions: &str) -> String {
    format!(
        r#",{{"rule":{{"family":"inet","table":"filter","chain":"input","expr":[{expressions}]}}}}"#
    )
}

fn ruleset(policy: &str, rules: &[&str]) -> Vec<FirewallTable> {
    let base = r#"{"family":"inet","table":"filter","name":"input","type":"filter","hook":"input""#;
    let rules: String = rules.iter().map(|expressions| rule(expressions)).collect();
    let text = format!(
        r#"{{"nftables":[{{"metainfo":{{}}}},{{"chain":{base},"prio":0,
    "policy":"{policy}"}}}}{rules}]}}"#
    );
    let tables = nft::read(&text);
    assert_eq!(tables.len(), 1, "{text}");
    tables
}

const LO: &str =
    r#"{"match":{"op":"==","left":{"meta":{"key":"iifname"}},"right":"lo"}},{"accept":null}"#;
const KNOWN: &str = r#"{"match":{"op":"in","left":{"ct":{"key":"state"}},"right":["established",
    "related"]}},{"accept":null}"#;
const STATES: &str = r#"{"vmap":{"key":{"ct":{"key":"state"}},"data":{"set":[["established",{
    "accept":null}],["invalid",{"drop":null}]]}}}"#;
const PING: &str = r#"{"match":{"op":"==","left":{"payload":{"protocol":"icmp","field":"type"}},
    "right":"echo-request"}},{"accept":null}"#;
const SSH: &str = r#"{"match":{"op":"==","left":{"payload":{"protocol":"tcp","field":"dport"}},
    "right":22}},{"accept":null}"#;

fn udp(right: &str) -> String {
    format!(
        r#"{{"match":{{"op":"==","left":{{"payload":{{"protocol":"udp","field":"dport"}}}},
    "right":{right}}}}},{{"counter":{{}}}},{{"accept":null}}"#
    )
}

#[test]
fn a_rule_for_ssh_opens_no_other_port_to_clients() {
    let tables = ruleset("drop", &[LO, KNOWN, PING, SSH]);
    let is_dropped = |transport, number| {
        let place = (IpAddr::from([192, 168, 0, 20]), Some("eth0"));
        dropping_chain(&tables, &client_packet(ServicePort { transport, number }, place)).is_some()
    };
    use latido_config::Transport::{Tcp, Udp};
    assert!(is_dropped(Tcp, 80) && is_dropped(Udp, 53) && !is_dropped(Tcp, 22));
}

#[test]
fn a_policy_that_drops_and_no_rule_for_the_port() {
    for states in [KNOWN, STATES] {
        let shut = ruleset("drop", &[LO, states, PING, SSH]);
        assert_eq!(dropped(&shut, BROADCAST).as_deref(), Some("input"));
        // Outgoing heartbeats make the firewall treat the peer's heartbeats as replies.
        assert_eq!(dropped(&shut, UNICAST), None);
    }
    assert_eq!(dropped(&ruleset("accept", &[LO, SSH]), BROADCAST), None);
    for port in ["694", r#"{"set":[53,694]}"#, r#"{"range":[600,700]}"#, r#""@ports""#] {
        assert_eq!(dropped(&ruleset("drop", &[LO, &udp(port)]), BROADCAST), None, "{port}");
    }
    assert!(dropped(&ruleset("drop", &[&udp("695")]), BROADCAST).is_some());
    // A final rule that drops everything, and one whose condition cannot be evaluated.
    assert!(dropped(&ruleset("accept", &[SSH, r#"{"reject":null}"#]), BROADCAST).is_some());
    let some = r#"{"match":{"op":"==","left":{"payload":{"protocol":"ip","field":"saddr"}},
    "right":"10.0.0.1"}}"#;
    let from = |verdict: &str| format!(r#"{some},{{"{verdict}":null}}"#);
    assert_eq!(dropped(&ruleset("drop", &[&from("accept")]), BROADCAST), None);
    assert_eq!(dropped(&ruleset("accept", &[&from("drop")]), BROADCAST), None);
    assert_eq!(dropped(&ruleset("drop", &[]), "ethernet = \"eth0\""), None);
}

/// The relevant parts of the rules that Debian's ufw generates.
const UFW: &str = r#"*nat
:INPUT ACCEPT [0:0]
COMMIT
*filter
:INPUT DROP [0:0]
:FORWARD DROP [0:0]
:OUTPUT ACCEPT [0:0]
:ufw-before-input - [0:0]
:ufw-not-local - [0:0]
:ufw-logging-deny - [0:0]
:ufw-user-input - [0:0]
-A INPUT -j ufw-before-input
-A ufw-before-input -i lo -j ACCEPT
-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A ufw-before-input -m conntrack --ctstate INVALID -j DROP
-A ufw-before-input -p icmp -m icmp --icmp-type 8 -j ACCEPT
-A ufw-before-input -p udp -m udp --sport 67 --dport 68 -j ACCEPT
-A ufw-before-input -j ufw-not-local
-A ufw-before-input -d 224.0.0.251/32 -p udp -m udp --dport 5353 -j ACCEPT
-A ufw-before-input -j ufw-user-input
-A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
-A ufw-not-local -m addrtype --dst-type MULTICAST -j RETURN
-A ufw-not-local -m addrtype --dst-type BROADCAST -j RETURN
-A ufw-not-local -m limit --limit 3/min --limit-burst 10 -j ufw-logging-deny
-A ufw-not-local -j DROP
-A ufw-logging-deny -m limit --limit 3/min -j LOG --log-prefix "[UFW BLOCK] "
-A ufw-user-input -p tcp -m tcp --dport 22 -m comment --comment "for the -j DROP people" -j ACCEPT
COMMIT
"#;

#[test]
fn ufw() {
    let shut = iptables::read(UFW, false);
    assert_eq!(manager(&shut), Some(FirewallManager::Ufw));
    assert_eq!(dropped(&shut, BROADCAST).as_deref(), Some("INPUT"));
    assert_eq!(dropped(&shut, UNICAST), None);
    for allowed in
        ["-p udp -m udp --dport 694", "-i eth+ -p udp -m multiport --dports 53,600:700", "-i eth0"]
    {
        let rule = format!("-A ufw-user-input {allowed} -j ACCEPT\nCOMMIT\n");
        let (start, _) = UFW.rsplit_once("COMMIT\n").expect("its end");
        let open = iptables::read(&format!("{start}{rule}"), false);
        assert_eq!(dropped(&open, BROADCAST), None, "{allowed}");
    }
    let group = "udp = \"multicast\"\ninterface = \"eth0\"\ngroup = \"ff02::694\"";
    assert_eq!(dropped(&shut, group), None, "these rules are for IPv4");
    assert_eq!(iptables::read("", false), []);
    let packet =
        packets(&latido_config::link_of(&format!("[[link]]\n{BROADCAST}")).expect("a link"));
    assert_eq!(
        fix_command(manager(&shut), &shut[0].name, "INPUT", &packet[0]),
        "ufw allow in on eth0 to any port 694 proto udp"
    );
}

#[test]
fn what_the_pages_tell_each_other() {
    let config = |page: &str| {
        let text = format!(
            "[cluster]\nname = \"c\"\nnodes = [\"a\", \"b\"]\n[quorum]\nrule = \"assume-dead\"\n\
             [keys]\nauthenticated = false\n[[link]]\n{UNICAST}\n{page}"
        );
        let temp = TempDir::new();
        let file = temp.path("latido.toml");
        std::fs::write(&file, text).expect("written");
        let loaded = latido_import::load(&latido_config::ConfigSource::Latido(file.clone()));
        loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics))
    };
    let fixes = |config: &NodeConfig, tables: &[FirewallTable]| -> Vec<String> {
        complaints(config, tables, manager(tables)).into_iter().map(|(_, fix)| fix).collect()
    };
    let shut = iptables::read(UFW, false);
    assert_eq!(fixes(&config(""), &shut), [""; 0]);
    let allow = "ufw allow in on eth0 to any port 7694 proto tcp";
    assert_eq!(fixes(&config("[page]"), &shut), [allow]);
    let sync = "[[group]]\nname = \"g\"\nresources = [{ service = \"x\" }]\n[[sync]]\npaths = \
                [\"/srv/x\"]";
    assert_eq!(fixes(&config(sync), &shut), [allow.replace("7694", "7695")]);
    let ipvs = fixes(&config("[ipvs]\nsync = 'eth1'"), &shut);
    assert_eq!(ipvs, ["ufw allow in on eth1 to any port 8848 proto udp"]);
    let (start, _) = UFW.rsplit_once("COMMIT\n").expect("its end");
    let rule = "-A ufw-user-input -i eth0 -p tcp -m tcp --dport 7694 -j ACCEPT\nCOMMIT\n";
    let open = iptables::read(&format!("{start}{rule}"), false);
    assert_eq!(fixes(&config("[page]"), &open), [""; 0]);
}

#[test]
fn a_zone_that_is_left_by_goto() {
    let chain = |name: &str, hook: &str| {
        format!(r#"{{"chain":{{"family":"inet","table":"firewalld","name":"{name}"{hook}}}}}"#)
    };
    let rule = |chain: &str, expressions: &str| {
        format!(
            r#"{{"rule":{{"family":"inet","table":"firewalld","chain":"{chain}",
    "expr":[{expressions}]}}}}"#
        )
    };
    let read = |open: &str| {
        let hook = r#","type":"filter","hook":"input","prio":10,"policy":"accept""#;
        let translated = r#"{"match":{"op":"in","left":{"ct":{"key":"status"}},
    "right":"dnat"}},{"accept":null}"#;
        let zone = r#"{"match":{"op":"==","left":{"meta":{"key":"iifname"}},"right":"eth0"}},{
    "goto":{"target":"filter_IN_public"}}"#;
        let items = [
            chain("filter_INPUT", hook),
            chain("filter_INPUT_ZONES", ""),
            chain("filter_IN_public", ""),
            rule("filter_INPUT", KNOWN),
            rule("filter_INPUT", translated),
            rule("filter_INPUT", LO),
            rule("filter_INPUT", r#"{"jump":{"target":"filter_INPUT_ZONES"}}"#),
            rule("filter_INPUT", r#"{"reject":{"type":"icmpx","expr":"admin-prohibited"}}"#),
            rule("filter_INPUT_ZONES", zone),
            rule("filter_INPUT_ZONES", r#"{"accept":null}"#),
            rule("filter_IN_public", open),
        ];
        nft::read(&format!(r#"{{"nftables":[{}]}}"#, items.join(",")))
    };
    let shut = read(SSH);
    assert_eq!(manager(&shut), Some(FirewallManager::Firewalld));
    assert_eq!(dropped(&shut, BROADCAST).as_deref(), Some("filter_INPUT"));
    assert_eq!(dropped(&read(&udp("694")), BROADCAST), None);
}

#[test]
fn every_chain_that_a_packet_meets_can_drop_it() {
    let only_drop = |family: &str, at: &str| {
        let drop = r#"{"match":{"op":"==","left":{"payload":{"protocol":"udp","field":"dport"}},
    "right":694}},{"drop":null}"#;
        let place = format!(r#""family":"{family}","table":"t""#);
        nft::read(&format!(
            r#"{{"nftables":[{{"chain":{{{place},"name":"c","type":"filter",{at},
    "policy":"accept"}}}},{{"rule":{{{place},"chain":"c","expr":[{drop}]}}}}]}}"#
        ))
    };
    for (family, at, drops) in [
        ("ip", r#""hook":"prerouting""#, true),
        ("inet", r#""hook":"postrouting""#, true),
        ("inet", r#""hook":"forward""#, false),
        ("netdev", r#""hook":"ingress","dev":"eth0""#, true),
        ("netdev", r#""hook":"ingress","dev":["eth1","eth0"]"#, true),
        ("netdev", r#""hook":"ingress","dev":"eth1""#, false),
    ] {
        assert_eq!(dropped(&only_drop(family, at), BROADCAST).is_some(), drops, "{family} {at}");
    }
    let raw = "*raw\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -p udp --dport 694 -j DROP\nCOMMIT\n";
    let raw = iptables::read(raw, false);
    assert_eq!(dropped(&raw, BROADCAST).as_deref(), Some("PREROUTING"));
    let link = latido_config::link_of(&format!("[[link]]\n{BROADCAST}")).expect("a link");
    let fix =
        fix_command(Some(FirewallManager::Ufw), &raw[0].name, "PREROUTING", &packets(&link)[0]);
    assert!(fix.starts_with("iptables -t raw -I PREROUTING -p udp"), "{fix}");
}

#[test]
fn the_line_for_the_file_is_no_command() {
    let link = latido_config::link_of(&format!("[[link]]\n{BROADCAST}")).expect("a link");
    let fix = fix_command(None, "inet filter", "input", &packets(&link)[0]);
    assert!(fix.starts_with("`nft insert rule inet filter input udp dport 694 accept`; "), "{fix}");
    let line = "add `udp dport 694 accept` to /etc/nftables.conf on its own line in `table inet \
         filter`, `chain input`";
    assert!(fix.contains(line), "{fix}");
}

/// Docker's published ports do not pass through INPUT, so ufw does not close them.
#[test]
fn a_redirected_port_is_not_reported_as_closed() {
    let is_closed = |tables: &[FirewallTable], number| {
        let port = ServicePort { transport: latido_config::Transport::Tcp, number };
        let packet = client_packet(port, (IpAddr::from([10, 0, 0, 9]), Some("eth0")));
        dropping_chain(tables, &packet).is_some()
    };
    let docker = "*nat
:PREROUTING ACCEPT [0:0]
:DOCKER - [0:0]
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A DOCKER ! -i docker0 -p tcp -m tcp --dport 80 -j DNAT --to-destination 172.17.0.2:80
";
    let to_8080 = r#"{"match":{"op":"==","left":{"payload":{"protocol":"tcp","field":"dport"}},
    "right":80}},{"redirect":{"port":8080}}"#;
    let mut nftables = ruleset("drop", &[]);
    nftables.extend(ruleset("accept", &[to_8080]));
    for tables in [iptables::read(&UFW.replace("*nat\n", docker), false), nftables] {
        assert_eq!([80, 443].map(|port| is_closed(&tables, port)), [false, true]);
    }
}

#[test]
fn a_volume_needs_tcp_and_without_replies_also_udp_and_esp() {
    let fixes = |tables: &[FirewallTable], is_encrypted| {
        let volume = ("app", ([10, 0, 0, 1], 7800).into(), is_encrypted);
        Vec::from_iter(replication(volume, tables, manager(tables)).into_iter().map(|it| it.1))
    };
    let ufw = fixes(&iptables::read(UFW, false), true);
    assert_eq!(ufw, ["ufw allow in to any port 7800 proto tcp"]);
    let stateless = ruleset("drop", &[LO]);
    let [_, udp, esp] = &fixes(&stateless, true)[..] else { panic!("three rules") };
    assert!(udp.contains("udp dport 7800 accept") && esp.contains("meta l4proto esp accept"));
    assert_eq!(fixes(&stateless, false).len(), 1);
    let esp =
        r#"{"match":{"op":"==","left":{"meta":{"key":"l4proto"}},"right":"esp"}},{"accept":null}"#;
    assert_eq!(fixes(&ruleset("drop", &[esp]), true).len(), 2);
}
