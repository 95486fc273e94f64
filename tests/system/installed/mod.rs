//! Tests of the installed package and its unit under the real systemd.
//!
//! Requires root, systemd, dpkg, and the package that `./test` builds. Each machine runs the host's
//! system in its own namespaces ([`machine`]); the host is not modified.
mod adopt;
mod apply;
mod automation;
mod cables;
mod cards;
mod containers;
mod disk;
mod hardening;
mod init_systems;
mod lan;
mod lease;
mod machine;
mod manual;
mod network;
mod ordinary;
mod pair;
mod read_only;
mod restart;
mod router;
mod services;
mod users;

use crate::world::key_file;
use machine::{Machine, Ran};
use serde_json::Value;

const ADDRESS: &str = "10.88.0.100";
const CONFIG: &str = r#"
[cluster]
name  = "site"
nodes = ["pi", "laptop"]

[timing]
interval     = "100ms"
warn         = "300ms"
dead         = "2s"
initial_dead = "2s"

[quorum]
rule = "assume-dead"

[keys]
file = "/etc/latido/keys"

[[link]]
udp = "broadcast"
interface = "eth0"

[[group]]
name = "data"
prefer = ["pi", "laptop"]
failback = "manual"
resources = [
  { script = "/etc/site/disk" },
  { service = "database" },
  { script = "/etc/site/web" },
  { address = "10.88.0.100/24", interface = "eth0" },
]
"#;
/// Mounts a substitute for the shared disk.
const DISK: &str = "#!/bin/sh
case $1 in
start) mkdir -p /srv/data && mount -t tmpfs disk /srv/data && touch /srv/data/table;;
stop) ! mountpoint -q /srv/data || umount /srv/data;;
status) mountpoint -q /srv/data && echo running || echo stopped;;
esac
";
/// A service that needs the disk. systemd runs it outside Latido's unit.
const DATABASE: &str = "[Service]
ExecStartPre=/usr/bin/test -e /srv/data/table
ExecStart=/usr/bin/sleep infinity
";
/// A daemon that a script starts directly. It notifies the service manager as Apache and MariaDB
/// do: it declares itself the main process, and reports on exit that the service is stopping.
const WEB: &str = "#!/bin/sh
speak() { systemd-notify \"$@\" || true; }
case $1 in
start)
    setsid sleep infinity </dev/null >/dev/null 2>&1 &
    echo $! >/run/web.pid
    env >/run/web.environment
    speak --ready MAINPID=$!;;
stop)
    speak STOPPING=1
    kill $(cat /run/web.pid) 2>/dev/null
    rm -f /run/web.pid;;
status) kill -0 $(cat /run/web.pid) 2>/dev/null && echo running || echo stopped;;
esac
";

fn pair() -> [Machine; 2] {
    let keys = key_file();
    Machine::pair(
        ["pi", "laptop"],
        &[
            ("/etc/site/latido.toml", CONFIG),
            ("/etc/site/keys", &keys),
            ("/etc/site/disk", DISK),
            ("/etc/site/web", WEB),
            ("/usr/lib/systemd/system/database.service", DATABASE),
        ],
    )
}

fn install(machine: &Machine) -> String {
    machine.does("dpkg --install /opt/latido.deb")
}

/// Installs a Debian package that `./test` has downloaded.
fn install_package(machine: &Machine, name: &str) {
    let from = latido_testing::repository("target/tools/packages");
    machine.does("mkdir -p /opt/packages");
    for entry in std::fs::read_dir(from).expect("the packages: run ./test --set-up").flatten() {
        let to = format!("/proc/{}/root/opt/packages/{}", machine.pid, entry.file_name().display());
        std::fs::copy(entry.path(), to).expect("copied");
    }
    machine.does(&format!(
        "dpkg -i --force-depends $(find /opt/packages -name 'lib*') /opt/packages/{name}_*"
    ));
}

/// The status of the resource at this index in a node's only group.
fn resource(machine: &Machine, place: usize) -> Value {
    let status = machine.run("latido status --json").text;
    let status: Value = serde_json::from_str(&status).unwrap_or_default();
    status["groups"][0]["resources"][place].clone()
}

#[test]
fn a_package_is_installed_serves_is_upgraded_and_removed() {
    let [pi, laptop] = pair();
    for node in [&pi, &laptop] {
        install(node);
        let state = node.run("systemctl is-enabled latido; systemctl is-active latido").text;
        assert_eq!(state, "disabled\ninactive\n", "nothing is started or enabled");
        let doc = "/usr/share/doc/latido";
        let broken = node.does(&format!("cd {doc}; {LINKS}"));
        assert_eq!(broken, "", "the pages lead where they say");
    }

    // Without a configuration, the daemon is started once and reports what is missing.
    assert_ne!(pi.run("systemctl start latido").code, Some(0));
    let said = pi.does("systemctl status latido --no-pager -l || true");
    assert!(said.contains("no configuration") && said.contains("latido init"), "{said}");
    assert_eq!((pi.unit("ActiveState"), pi.unit("NRestarts")), ("failed".into(), "0".into()));

    for node in [&pi, &laptop] {
        node.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/ && latido check");
        node.does("systemctl enable --now latido");
    }
    pi.until("serving", || pi.has(ADDRESS));
    // The mount is visible to the whole machine, not only to Latido.
    pi.does("mountpoint /srv/data && systemctl is-active database");
    let environment = pi.does("cat /run/web.environment");
    assert!(environment.contains("LATIDO_GROUP=data"), "{environment}");
    assert!(!environment.contains("NOTIFY_SOCKET"), "{environment}");
    let status = || pi.unit("StatusText");
    pi.until("telling", || status().contains("runs data") && status().contains("laptop alive"));

    // The service manager accepts notifications only from Latido, not from the group's daemons.
    let main = pi.unit("MainPID");
    pi.does("latido standby");
    laptop.until("serving", || laptop.has(ADDRESS));
    assert!(!pi.has(ADDRESS) && pi.run("mountpoint -q /srv/data").code != Some(0));
    assert_eq!((pi.unit("MainPID"), pi.unit("SubState")), (main.clone(), "running".into()));
    pi.does("latido failback && latido takeover");
    pi.until("serving again", || pi.has(ADDRESS));

    // The whole unit is killed while the file is being edited. The next start adopts what is still
    // running, and uses the last active configuration.
    pi.does("echo 'half a li' >> /etc/latido/latido.toml");
    pi.does("systemctl kill --signal=KILL latido");
    pi.until("started again", || pi.unit("MainPID") != main && pi.unit("SubState") == "running");
    pi.until("serving again", || {
        pi.has(ADDRESS) && pi.run("/etc/site/web status").text == "running\n"
    });
    assert!(!laptop.has(ADDRESS), "a crash of the daemon is no failover");

    pi.does("cp /etc/site/latido.toml /etc/latido/");

    // After an upgrade the old version keeps running until it is restarted.
    let main = pi.unit("MainPID");
    let said = install(&pi);
    assert!(said.contains("keeps running until you run: latido upgrade"), "{said}");
    assert!(pi.has(ADDRESS) && pi.unit("MainPID") == main);
    pi.does("systemctl reload latido");
    pi.does("systemctl restart latido");
    laptop.until("serving", || laptop.has(ADDRESS));

    a_real_server_is_prepared_at_each_boot(&laptop);

    laptop.does("dpkg --remove latido");
    pi.until("serving", || pi.has(ADDRESS));
    assert!(!laptop.has(ADDRESS) && laptop.run("mountpoint -q /srv/data").code != Some(0));
    laptop.does("dpkg --purge latido");
    let left =
        laptop.does("ls -d /etc/latido/* /usr/bin/latido* /run/latido* /var/lib/latido* || true");
    let kept = left.lines().filter(|line| !line.contains("No such file")).collect::<Vec<_>>();
    assert_eq!(kept, ["/etc/latido/keys", "/etc/latido/latido.toml"], "the keys are yours");
}

#[test]
fn a_real_server_starts_no_temporary_or_foreign_program_at_boot() {
    let lan = lan::Lan::new();
    let server = lan.install(lan::Model { cables: None, ..lan::LAPTOP });
    for (dir, owner) in [("/tmp", "root"), ("/opt", "ana")] {
        server.does(&format!(
            "set -e; mv /usr/bin/latido {dir}; chown {owner} {dir}/latido
             {dir}/latido balance real-server 192.168.0.20; rm {dir}/latido
             ip address delete 192.168.0.20/32 dev lo
             systemctl restart latido-real-server-192.168.0.20
             ip address show lo | grep 192.168.0.20"
        ));
        assert_eq!(server.does("stat -c '%U %a' /usr/bin/latido").trim(), "root 755");
    }
    server.does("mv /usr/bin/latido /tmp; cp /bin/false /usr/bin/latido");
    server.fails("sudo /tmp/latido balance real-server 192.168.0.21", "is too old");
    server.does("! ip address show lo | grep 192.168.0.21");
}

fn a_real_server_is_prepared_at_each_boot(server: &Machine) {
    let is_ready = || server.does("ip address show lo").contains("2001:db8::20/128");
    server.does("latido balance real-server 2001:db8::20");
    server.does("ip address delete 2001:db8::20/128 dev lo && systemctl start multi-user.target");
    server.until("prepared again", is_ready);
    server.does("latido balance real-server 2001:db8::20 --remove");
    assert!(!is_ready());
    assert_eq!(server.does("find /etc/systemd -name '*real-server*'"), "");
}

#[test]
fn addresses_are_reachable_after_a_kill_and_a_hardened_restart() {
    let [pi, laptop] = pair();
    install(&pi);
    pi.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/");
    // Groups with only addresses and units.
    pi.does("sed -i '/script =/d; /service =/d' /etc/latido/latido.toml");
    pi.does("systemctl start latido");
    let answers = || laptop.run("ping -c 1 -W 1 10.88.0.100").code == Some(0);
    laptop.until("answered", answers);
    let drop_in = "/etc/systemd/system/latido.service.d";
    let example = "/usr/share/doc/latido/examples/hardening.conf";
    pi.does(&format!("mkdir {drop_in} && cp {example} {drop_in} && systemctl daemon-reload"));
    // A fully privileged run leaves its gate behind, and the next run is not permitted to inspect
    // BPF programs.
    let main = pi.unit("MainPID");
    pi.does("systemctl kill --signal=KILL latido");
    pi.until("started again", || pi.unit("MainPID") != main && pi.unit("SubState") == "running");
    laptop.until("answered again", answers);
}

#[test]
fn systemd_reboots_for_a_hung_engine_but_not_for_an_invalid_file() {
    let [mut pi, _laptop] = pair();
    install(&pi);
    pi.does("cp /etc/site/keys /etc/latido/ && echo nonsense > /etc/latido/latido.toml");
    pi.does("latido watchdog setup --manager --write && systemctl daemon-reload");
    pi.run("systemctl start latido");
    pi.until("refused", || pi.unit("ActiveState") == "inactive");
    let journal = pi.does("journalctl --no-pager -u latido");
    assert!(journal.contains("nonsense"), "{journal}");
    pi.does("cp /etc/site/latido.toml /etc/latido/");
    let watchdog = "\n[watchdog]\ndevice = \"/dev/watchdog0\"\n";
    pi.does(&format!("printf '{watchdog}' >> /etc/latido/latido.toml"));
    pi.does("systemctl start latido");
    pi.until("serving", || pi.has(ADDRESS));
    assert!(!pi.is_off());
    // The engine hangs: the machine must go down, along with its namespaces.
    pi.does("kill -STOP $(pgrep -f '^latido engine')");
    pi.until_off();
}

/// The settings that the router assigns; both sides use systemd-networkd.
const ROUTER: &str = "[Match]
Name=eth0
[Network]
Address=10.88.0.2/24
DHCPServer=yes
IPv6SendRA=yes
# Otherwise its neighbour advertisements deny that it is a router, and clients delete their route.
IPForward=ipv6
[DHCPServer]
PoolOffset=50
PoolSize=1
EmitRouter=yes
Router=10.88.0.2
[IPv6Prefix]
Prefix=fd00:88::/64
";
const CLIENT: &str = "[Match]
Name=eth0
[Network]
DHCP=ipv4
IPv6AcceptRA=yes
";

#[test]
fn dhcp_and_slaac_addresses_are_left_alone() {
    let [pi, laptop] = pair();
    let network = |node: &Machine, text: &str| {
        node.does("ip address flush dev eth0 scope global; mkdir -p /etc/systemd/network");
        node.does(&format!("echo '{text}' > /etc/systemd/network/10-eth0.network"));
        node.does("systemctl start systemd-networkd");
    };
    network(&laptop, ROUTER);
    network(&pi, CLIENT);
    let given = |family: &str| {
        let line = format!("ip -o {family} address show dev eth0 scope global");
        let text = pi.does(&line);
        text.split_whitespace().nth(3).map(|it| it.split('/').next().unwrap_or(it).to_owned())
    };
    pi.until("given addresses", || {
        given("-4").is_some() && given("-6").is_some() && pi.does("ip route").contains("default")
    });
    pi.until("an IPv6 router", || pi.does("ip -6 route").contains("default via fe80:"));
    let lifetimes = pi.does("ip -o address show dev eth0 scope global");
    assert!(!lifetimes.contains("forever"), "they end some day: {lifetimes}");
    pi.until("sure that nobody else has them", || !pi.does("ip address").contains("tentative"));

    install(&pi);
    let own = [given("-4"), given("-6")].map(|own| own.expect("given"));
    let before = network_of(&pi);
    for own in &own {
        pi.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/");
        let bits = if own.contains(':') { 64 } else { 24 };
        pi.does(&format!(
            "sed -i 's|10.88.0.100/24|{own}/{bits}|; /script =/d; /service =/d' \
             /etc/latido/latido.toml"
        ));
        let refused = [pi.run("latido check"), pi.run("latido run")];
        for Ran { code, text } in refused {
            assert_eq!(code, Some(1), "{text}");
            assert!(text.contains(&format!("{own} is this machine's own address")), "{text}");
            assert!(text.contains("DHCP"), "{text}");
        }
    }
    // A floating address is added and removed alongside the DHCP and SLAAC addresses.
    install(&laptop);
    for node in [&pi, &laptop] {
        node.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/");
        node.does("sed -i '/script =/d; /service =/d' /etc/latido/latido.toml");
        node.does("systemctl start latido");
    }
    pi.until("serving", || pi.has(ADDRESS));
    pi.until("with its peer", || pi.does("latido status").contains("laptop           alive"));
    for _ in 0..100 {
        pi.does("latido stop --group data && latido start --group data");
    }
    pi.until("serving", || pi.has(ADDRESS));
    pi.does("systemctl kill --signal=KILL latido; systemctl stop latido");
    pi.until("gone", || !pi.has(ADDRESS));
    assert_eq!(network_of(&pi), before, "the addresses and their routes stay");
}

/// Addresses and routes, without their remaining lifetimes.
fn network_of(machine: &Machine) -> String {
    let address = "ip -o address show dev eth0 | sed 's/\\\\.*//'";
    machine.does(&format!("{address}; ip route; ip -6 route | sed 's/ expires [0-9]*sec//'"))
}

/// Prints each broken relative link in the pages under the current directory.
const LINKS: &str = r#"find . -name '*.md' | while read -r page; do
    grep -oE '\]\([^)#:]+' "$page" | cut -c3- | while read -r target; do
        [ "$target" = https ] || [ -e "$(dirname "$page")/$target" ] || echo "$page: $target"
    done
done"#;

#[test]
fn unprivileged_companions_keep_their_state_under_the_hardened_unit() {
    let [pi, laptop] = pair();
    let tables =
        "[page]\n[[watch]]\nname = \"nobody\"\ncheck = { tcp = \"127.0.0.1:9\", fall = 1 }\n";
    let config = CONFIG.lines().filter(|line| !line.contains("/etc/site/"));
    let config = config.collect::<Vec<_>>().join("\n").replace("{ service = \"database\" },", "");
    laptop.does("mkdir -p /etc/systemd/system/latido.service.d");
    for node in [&pi, &laptop] {
        install(node);
        node.does(&format!("cat > /etc/latido/latido.toml <<'END'\n{config}\n{tables}END"));
        node.does("cp /etc/site/keys /etc/latido/");
        node.run(
            "cp /usr/share/doc/latido/examples/hardening.conf \
             /etc/systemd/system/latido.service.d/",
        );
        node.does("systemctl daemon-reload && systemctl start latido");
    }
    assert_eq!([&pi, &laptop].map(|node| node.unit("ProtectSystem")), ["no", "strict"]);
    for node in [&pi, &laptop] {
        let kept = "grep -q notify.alert /var/lib/latido/monitor-site-*/ledger \
                    && ls /var/lib/latido/desk-site-*/*/*";
        node.until("both have written", || node.run(kept).code == Some(0));
        let page = "curl -s --noproxy '*' http://127.0.0.1:7694/watches";
        node.until("the page shows it", || {
            node.run(page).text.contains("nobody/nobody is failing.")
        });
    }
}
