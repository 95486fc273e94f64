//! The package's users, and the features under hardening.conf: each works, or `latido check` says
//! that it does not.
use super::machine::Machine;
use super::{ADDRESS, CONFIG, install, pair};

const DROP_INS: &str = "/etc/systemd/system/latido.service.d";
const BREAKS: &str = "the hardening of latido.service";
/// Features that work with the drop-in as shipped.
const WORKS: &str = r#"
[[group]]
name = "data"
prefer = ["pi", "laptop"]
[[group.resources]]
address = "10.88.0.100/24"
interface = "eth0"
virtual_mac = true
[[group.resources]]
route = "10.8.0.0/24 via 10.88.0.9"
[[group.resources]]
service = "database"
check = [
  { exec = ["/bin/sh", "-c", "ping -c 1 127.0.0.1 && id -un >/run/notes/check"], every = "1s" },
  { icmp = "127.0.0.1" },
]
[log]
file = "/var/log/latido.log"
[health]
writable = ["/srv"]
lasts = "1s"
[page]
[[notify]]
mail = "root@localhost"
[[watch]]
name = "ping"
interval = "1s"
monitor = "/bin/sh -c 'ping -c 1 127.0.0.1 && touch /run/notes/monitor' ;;"
[[uplink]]
name = "lan"
interface = "eth0"
gateway = "10.88.0.2"
targets = ["10.99.0.1"]
dns = []
"#;
const SYNC: &str = r#"
[[group]]
name = "data"
prefer = ["pi", "laptop"]
resources = [{ address = "10.88.0.100/24", interface = "eth0" }]
[[sync]]
paths = ["/srv/my files"]
"#;
/// Features that the drop-in breaks.
const BROKEN: &str = r#"
[[group]]
name = "data"
prefer = ["pi", "laptop"]
resources = [
  { mount = "/mnt", device = "none", type = "tmpfs" },
  { script = "/etc/site/web" },
  { address = "10.88.0.100/24", interface = "eth0" },
]
[[balance]]
listen = "10.88.0.100:80"
servers = ["10.88.0.9"]
[[link]]
serial = "/dev/ttymxc0"
baud = 115200
[log]
file = "/srv/latido.log"
[[notify]]
mail = "root@localhost"
[[notify]]
exec = ["/home/notify"]
"#;

/// Installs the package with the drop-in, and a configuration with these tables.
fn harden(node: &Machine, tables: &str) {
    install(node);
    let (head, _) = CONFIG.split_once("[[group]]").expect("a group");
    node.does(&format!("cat > /etc/latido/latido.toml <<'END'\n{head}{tables}END"));
    node.does(&format!(
        "cp /etc/site/keys /etc/latido/ && mkdir -p {DROP_INS} && \
         cp /usr/share/doc/latido/examples/hardening.conf {DROP_INS} && systemctl daemon-reload"
    ));
}

/// Adds the lines that `latido check` suggests, and returns its output afterwards.
fn follow_advice(node: &Machine) -> String {
    let said = node.does("latido check");
    let advice =
        said.lines().filter_map(|line| line.split_once(" under [Service]")?.0.split_once(", add "));
    let lines: Vec<&str> =
        advice.flat_map(|(_, rest)| rest.split('`').skip(1).step_by(2)).collect();
    assert!(!lines.is_empty(), "{said}");
    let lines = lines.join("\n");
    node.does(&format!("cat > {DROP_INS}/override.conf <<'END'\n[Service]\n{lines}\nEND"));
    node.does("systemctl daemon-reload && latido check")
}

#[test]
fn mail_ping_checks_watches_and_uplinks_work_with_the_packages_users() {
    let [pi, laptop] = pair();
    // The router, and a machine beyond it.
    laptop.does("ip address add 10.99.0.1/32 dev lo");
    pi.does("mkdir -m 777 /run/notes; mkdir /srv/data; touch /srv/data/table");
    // Without a running Postfix a mail stays in its queue, which only `postdrop` can write to.
    pi.does("postfix check");
    harden(&pi, WORKS);
    let said = pi.does("latido check");
    assert!(!said.contains(BREAKS), "{said}");
    pi.does("systemctl start latido");
    pi.until("serving", || pi.has(ADDRESS) && pi.does("ip route").contains("10.8.0.0/24"));
    pi.until("checked", || pi.run("cat /run/notes/check").text == "latido-exec\n");
    pi.until("watched", || pi.run("ls /run/notes/monitor").code == Some(0));
    pi.until("routed", || pi.run("ip route get 10.99.0.1").text.contains("via 10.88.0.2"));
    pi.until("mailed", || pi.run("latido notify test").code == Some(0));
    pi.does("grep -l 'test from pi' /var/spool/postfix/maildrop/* && test -s /var/log/latido.log");
    let processes = pi.does("ps -eo comm,user:20 | tr -s ' '");
    for line in [
        "latido-desk latido-web",
        "latido-watch latido-check",
        "latido-watcher latido-mon",
        "latido-uplink latido-uplink",
        "latido-tickle latido-tickle",
        "latido-programs latido-exec",
    ] {
        assert!(processes.contains(line), "{line}: {processes}");
    }
    let status = pi.run("latido status").text;
    assert!(!status.contains("read-only"), "{status}");
    // A reload runs `latido check` with the unit's capabilities.
    let said = pi.does("setpriv --bounding-set -sys_ptrace latido check");
    assert!(!said.contains("in use by another program"), "{said}");
}

#[test]
fn a_program_of_another_user_is_adopted_by_a_new_engine_and_stopped() {
    let [pi, _laptop] = pair();
    let run = "{ run = [\"/bin/sleep\", \"2d\"], user = \"daemon\" }";
    harden(&pi, &format!("[[group]]\nname = \"data\"\nprefer = [\"pi\"]\nresources = [{run}]\n"));
    pi.does("systemctl start latido");
    let copies = || pi.run("pgrep -u daemon -x sleep").text;
    let serves = || pi.run("latido status").text.contains("serving");
    pi.until("serving", || serves() && !copies().is_empty());
    let first = copies();
    let engine = "pgrep -P $(systemctl show -p MainPID --value latido) -x latido";
    let old = pi.does(engine);
    pi.does(&format!("kill -KILL {}", old.trim()));
    pi.until("a new engine serves", || pi.run(engine).text != old && serves());
    assert_eq!(copies(), first);
    pi.does("latido stop --group data");
    pi.until("stopped", || copies().is_empty());
}

#[test]
fn sync_works_with_the_settings_that_check_suggests_even_after_sshd_stops() {
    let [pi, laptop] = pair();
    for node in [&pi, &laptop] {
        node.does("mkdir '/srv/my files'");
        harden(node, SYNC);
        assert!(node.does("latido check").contains("breaks [[sync]]"));
        let said = follow_advice(node);
        assert!(!said.contains(BREAKS), "{said}");
        node.does("systemctl start latido");
    }
    pi.until("serving", || pi.has(ADDRESS));
    laptop
        .until("with its peer", || pi.run("latido status").text.contains("laptop           alive"));
    // Run both commands concurrently, because each waits for the other.
    std::thread::scope(|scope| {
        for node in [&pi, &laptop] {
            scope.spawn(|| node.does("timeout 60 latido sync setup"));
        }
    });
    pi.does("cd '/srv/my files'; install -d -o daemon -g mail -m 2700 a; install -o bin -m 600 /etc/hostname a");
    let list = "cd '/srv/my files' && stat -c '%n %U %G %a %s' a a/hostname";
    laptop.until("copied", || laptop.run(list).text == pi.does(list));

    // Stopping the unit removes /run/sshd, which every sshd needs to serve a connection.
    pi.does("systemctl start ssh && systemctl stop ssh && ! test -e /run/sshd");
    laptop.does("systemctl restart latido");
    pi.does("touch '/srv/my files/later'");
    laptop.until("copied again", || laptop.run("ls '/srv/my files/later'").code == Some(0));
}

#[test]
fn check_names_what_the_hardening_breaks() {
    let [pi, _laptop] = pair();
    pi.does("mknod /dev/ttymxc0 c 207 16; install /bin/true /home/notify");
    harden(&pi, BROKEN);
    // An earlier version's drop-in has this line.
    pi.does(&format!("echo NoNewPrivileges=yes >> {DROP_INS}/hardening.conf"));
    let said = pi.does("systemctl daemon-reload && latido check");
    let lasting = ["breaks mount /mnt", "may break /etc/site/web"];
    let fixable = [
        "breaks the device /dev/ttymxc0",
        "breaks load balancing",
        "breaks writing to /srv",
        "breaks mail via `sendmail`",
        "breaks reading /home/notify",
        "breaks /home/notify, if it calls ping",
    ];
    assert!(lasting.iter().chain(&fixable).all(|words| said.contains(words)), "{said}");
    let said = follow_advice(&pi);
    assert_eq!(said.matches(BREAKS).count(), lasting.len(), "{said}");
    let said = pi.does(&format!("rm -r {DROP_INS} && systemctl daemon-reload && latido check"));
    assert!(!said.contains(BREAKS), "{said}");
}
