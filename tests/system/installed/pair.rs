//! `latido pair` over the real ssh, sudo and systemd.
use super::lan::{ADDRESS, LAPTOP, Lan, Model, NAS, PAIR, PI};
use super::machine::Machine;
use super::network::Card;
use latido_lab::cable::CableEnd;
use serde_json::Value;

/// Lists all traces of Latido on a machine: files, processes, addresses, and the interfaces that
/// are up.
fn traces(machine: &Machine) -> String {
    machine.does(
        "find /etc /usr/bin /var/lib/latido -path '*latido*' 2>/dev/null | sort; echo /var/tmp/tmp.*
         pgrep -a latido; ip -br -4 address | cut -c32-; ip -o link show up | cut -d: -f2",
    )
}

pub(super) fn status(machine: &Machine) -> Value {
    serde_json::from_str(&machine.does("latido status --json")).expect("JSON")
}

fn until_three_links_work(machine: &Machine) {
    machine.until("three links", || {
        let status = status(machine);
        let nodes = status["nodes"].as_array().expect("nodes");
        let links = nodes.iter().filter_map(|node| node["links"].as_array()).flatten();
        links.filter(|link| link["state"] == "up").count() == 3
    });
}

#[test]
fn different_machines_are_paired_survive_a_power_cut_and_get_a_new_node() {
    let lan = Lan::new();
    let (laptop, pi) = (lan.install(LAPTOP), lan.install(PI));
    let before = [&laptop, &pi].map(traces);
    let shown = laptop.succeeds(&format!("{PAIR} --dry-run"));
    assert_eq!([&laptop, &pi].map(traces), before);
    assert!(shown.contains("using a copy of this program"), "{shown}");
    let warnings = Vec::from_iter(shown.lines().filter_map(|line| line.split_once("warning: ")));
    let different = std::collections::BTreeSet::from_iter(warnings.iter().map(|it| it.1));
    assert_eq!(different.len(), warnings.len(), "{shown}");

    let build = format!("/opt/target/{}-unknown-linux-musl/release/latido", std::env::consts::ARCH);
    laptop.does(&format!("install -D /usr/bin/latido {build}"));
    let said = laptop.succeeds(&format!("{PAIR} --program /opt"));
    assert!(said.contains(&format!("using {build}")), "{said}");
    assert!(
        said.contains("web moved to pi") && said.contains("http://192.168.0.20:7694/"),
        "{said}"
    );
    assert!(shown.contains(&pi.config()) && pi.config() == laptop.config(), "{shown}");
    assert_eq!(pi.does("stat -c %a /etc/latido/keys"), "600\n");
    pi.fails("latido check", "latido.toml: cannot be checked without root");
    assert!(pi.succeeds("sudo latido check").contains("latido.toml: works"));
    assert_eq!(status(&pi)["config"]["digest"], status(&laptop)["config"]["digest"]);
    until_three_links_work(&pi);
    pi.does("curl -fsS http://192.168.0.20:7694/");

    let term = || status(&laptop)["groups"][0]["term"].clone();
    let (first, again) = (term(), laptop.succeeds(&format!("sudo {PAIR} </dev/null")));
    assert!(again.contains("already") && term() == first, "{again}");

    let disk = lan.cut_power(LAPTOP, laptop);
    pi.until("a takeover", || pi.has(ADDRESS) && pi.run("latido status --check").code == Some(1));
    let laptop = lan.power_on(LAPTOP, disk);
    until_three_links_work(&pi);
    laptop.until("a failback", || laptop.has(ADDRESS));

    // Replace the hardware, using device names that a shell or systemd would interpret as code.
    lan.cut_power(PI, pi);
    let cables = Some(("$x;'\\`>b`", "/dev/serial/by-id/a b$(>c)'", CableEnd::Second));
    let model = Model { lan: "$(>a)&x", cables, ..PI };
    let pi = lan.install(model);
    laptop.does("umask 077; echo token >'/etc/latido/a $(>d)'");
    laptop.does("mkdir -m 700 /etc/latido/private; install -m 644 /dev/null /etc/latido/private/x");
    laptop.succeeds(&format!("ssh-keygen -R pi; {PAIR} --yes </dev/null"));
    assert!(pi.config().contains("$(>a)&x") && pi.config() == laptop.config());
    assert_eq!(pi.does("stat -c %a '/etc/latido/a $(>d)'"), "600\n");
    assert_eq!(pi.does("stat -c %a /etc/latido/private/x"), "600\n");
    let pi = lan.power_on(model, lan.cut_power(model, pi));
    until_three_links_work(&laptop);
    assert_eq!(status(&pi)["config"]["digest"], status(&laptop)["config"]["digest"]);
    laptop.until_all_is_well();
    pi.does("latido switchover");
    assert!(pi.has(ADDRESS) && !laptop.has(ADDRESS));
    for machine in [&laptop, &pi] {
        assert_eq!(machine.does("find / ~ana -maxdepth 1 -name '[a-d]'"), "");
    }
}

#[test]
fn a_failed_or_interrupted_run_leaves_nothing_and_can_be_repeated() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(Model { cables: None, ..model }));
    let hook = |line: &str| {
        let text = format!("[Service]\nRestart=no\nExecStartPost=/bin/sh -c '{line}'\n");
        pi.write("/run/systemd/system/latido.service.d/test.conf", &text);
    };
    let before = [&laptop, &pi].map(traces);
    let unchanged = || {
        laptop.until("rolled back", || {
            let now = [&laptop, &pi].map(traces);
            println!("{now:?}");
            now == before
        })
    };
    laptop.fails("latido pair pi", "--address");
    laptop.fails("latido pair laptop --address 192.168.0.20", "called laptop");
    laptop.fails("latido pair pi --address 192.168.0.3/24", "in use");
    laptop.fails("latido pair pi --address 192.168.7.20/24", "subnet");
    laptop.fails(&format!("{PAIR} </dev/null"), "not confirmed");
    pi.does("systemd-run --unit other socat -u UDP-RECV:694 /dev/null");
    pi.until("the port is taken", || pi.does("ss -uln").contains(":694"));
    let refused = laptop.fails(PAIR, "pair: pi: ");
    assert!(refused.contains("in use") && !refused.contains("firewall"), "{refused}");
    pi.does("systemctl stop other");
    pi.block("udp dport 694");
    laptop.fails(PAIR, "Allow UDP port 694");
    pi.does("nft flush ruleset; printf '#!/bin/sh\\necho aarch64\\n' | install /dev/stdin /usr/local/bin/uname");
    laptop.fails(PAIR, "packaging/release aarch64-unknown-linux-musl");
    let build = "target/aarch64-unknown-linux-musl/release/latido";
    laptop.does(&format!("install -D -o nobody /etc/hosts /tmp/{build}"));
    laptop.fails(&format!("cd /tmp; {PAIR}"), "is skipped, because another user can change it");
    laptop.does(&format!("chown ana /tmp/{build}"));
    laptop.fails(&format!("cd /tmp; {PAIR}"), &format!("{build} is not a Linux program"));
    pi.does("rm /usr/local/bin/uname");
    laptop.fails(&format!("{PAIR} --program /etc/hosts"), "/etc/hosts is not a Linux program");
    unchanged();

    hook("exit 1");
    laptop.fails(PAIR, "pi: rolled back");
    unchanged();
    hook("kill -KILL $(pgrep -u ana sshd)");
    laptop.fails(PAIR, "lost the connection to pi");
    unchanged();

    // A power cut leaves no time for a rollback.
    hook("touch /run/started; sleep 100");
    let disk = std::thread::scope(|scope| {
        scope.spawn(|| laptop.fails(PAIR, "lost the connection to pi"));
        pi.until("started", || pi.run("test -e /run/started").code == Some(0));
        lan.cut_power(PI, pi)
    });
    let pi = lan.power_on(Model { cables: None, ..PI }, disk);
    assert_eq!(pi.unit("ActiveState"), "inactive");
    assert!(laptop.succeeds(PAIR).contains("web moved to pi"));
    pi.until_all_is_well();

    // A pair that was started manually is in service too.
    for node in [&pi, &laptop] {
        node.does("systemctl disable latido");
    }
    assert!(!laptop.succeeds(PAIR).contains("moved"));
    pi.does("systemctl stop latido");
    laptop.does("systemctl stop latido; rm /etc/latido/keys; latido keygen");
    laptop.fails(PAIR, "different keys");
}

fn has_only_a_vote(witness: &Machine, node: &Machine) {
    witness.does("systemctl is-enabled latido-witness && grep '^witness nas' /etc/latido/keys");
    let key = node.does("grep '^1 ' /etc/latido/keys");
    assert!(!witness.does("cat /etc/latido/*").contains(key.trim()));
    assert_eq!(node.does("find /etc/latido -type f -perm /077"), "");
}

#[test]
fn a_witness_is_set_up_with_a_sudo_password_and_without_broadcasts() {
    let lan = Lan::new();
    let [laptop, pi, nas] = [LAPTOP, PI, NAS].map(|it| lan.install(Model { cables: None, ..it }));
    laptop.fails("latido pair pi --address 192.168.0.4", "192.168.0.4 is");
    nas.block("meta pkttype broadcast");
    nas.write("/etc/sudoers.d/ana", "ana ALL=(ALL) ALL\n");
    let command = format!("{PAIR} --witness nas --yes");
    laptop.fails(&command, "sudo needs a password");
    // Linux answers ARP on every card, and the first reply counts.
    let wifi = PI.mac(Card::Wifi);
    nas.does(&format!("ip neigh replace 192.168.0.3 lladdr {wifi} dev {} nud reachable", NAS.lan));
    let wired = NAS.mac(Card::Lan);
    pi.does(&format!("ip neigh replace 192.168.0.4 lladdr {wired} dev {} nud reachable", PI.lan));
    // `script` provides the terminal. The first password is wrong.
    let said = laptop.succeeds(&format!(
        "asked() {{ until [ $(grep -c 'password on' /tmp/tty) = $1 ]; do sleep 0.1; done; }}
         touch /tmp/tty
         (asked 1; echo wrong; asked 2; echo 'it is $ecret') | script -qefc '{command}' /tmp/tty"
    ));
    assert!(!said.contains("ecret") && laptop.config().contains("unicast"), "{said}");
    has_only_a_vote(&nas, &laptop);
    // Without the witness's vote, `pi` would have no majority.
    assert!(laptop.config().contains("majority") && laptop.has(ADDRESS));
    lan.cut_power(LAPTOP, laptop);
    pi.until("a takeover", || pi.has(ADDRESS));
}

#[test]
fn a_running_pair_gets_a_witness_without_an_outage() {
    let lan = Lan::new();
    let [laptop, pi, nas] = [LAPTOP, PI, NAS].map(|it| lan.install(Model { cables: None, ..it }));
    laptop.succeeds(PAIR);
    // Each node owns a group, so the first one to reload depends on the witness alone.
    let group = "[[group]]\nname = \"dns\"\nprefer = [\"pi\", \"laptop\"]\n\
                 resources = [{ address = \"192.168.0.21/24\" }]\n";
    laptop.write("/etc/latido/latido.toml", &(laptop.config() + group));
    laptop.succeeds("latido apply --yes");
    pi.until("dns on pi", || pi.has("192.168.0.21"));
    let terms = |node: &Machine| [0, 1].map(|group| status(node)["groups"][group]["term"].clone());
    let stops = |node: &Machine| node.does("journalctl -u latido | grep -c 'stopping here' || :");
    let before = (terms(&laptop), stops(&laptop), stops(&pi));

    let said = laptop.succeeds("latido pair --witness nas --yes");
    assert!(said.contains("The witness nas prevents split brain"), "{said}");
    laptop.until_all_is_well();
    assert_eq!((terms(&laptop), stops(&laptop), stops(&pi)), before);
    assert!(pi.config() == laptop.config() && status(&pi)["quorum"]["rule"] == "majority");
    assert!(laptop.succeeds("latido pair --witness nas").contains("already"));
    laptop.write("/etc/latido/latido.toml", &(laptop.config() + "# edited\n"));
    laptop.does("chmod 644 /etc/latido/latido.toml");
    laptop.succeeds("latido apply --yes");
    has_only_a_vote(&nas, &laptop);
    lan.cut_power(LAPTOP, laptop);
    pi.until("a takeover", || pi.has(ADDRESS));
}

#[test]
fn a_hardened_machine_on_another_port_is_set_up_in_spanish() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(Model { cables: None, ..model }));
    pi.does(
        "set -e; mount -t tmpfs -o noexec tmpfs /var/tmp; mount -o remount,noexec /tmp
         rm /usr/bin/diff; sed -i '1i Port 2222' /etc/ssh/sshd_config; systemctl restart ssh",
    );
    let pair = format!("LANG=es_ES.UTF-8 {}", PAIR.replace("@pi", "@pi:2222"));
    let before = traces(&pi);
    // `script` provides the terminal, and 3 is Ctrl-C.
    let interrupted = laptop.ana(&format!(
        "shown() {{ until grep -q $1 /tmp/tty; do sleep 0.1; done; }}; touch /tmp/tty
         (shown Continuar; printf '\\3'; shown interrumpido) | script -qefc '{pair}' /tmp/tty"
    ));
    assert_eq!(interrupted.code, Some(130), "{}", interrupted.text);
    pi.until("unchanged", || traces(&pi) == before);

    let said = laptop.succeeds(&pair);
    println!("{said}");
    assert!(said.contains("Previsto en pi:") && said.contains("web está en servicio en laptop"));
    laptop.write("/etc/latido/latido.toml", &(laptop.config() + "# nota\n"));
    let said = laptop.succeeds("LANG=es_ES.UTF-8 latido apply");
    assert!(said.contains("Cambios en laptop, pi:") && said.contains("\n+# nota\n"), "{said}");
}
