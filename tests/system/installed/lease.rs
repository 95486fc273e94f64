//! Rule `majority` with systemd services that ignore a stop. They are killed before the other node
//! starts them.
use super::machine::Machine;
use super::{ADDRESS, install, resource};
use crate::world::key_file;
use crate::world::safety::{Overlap, TWO_OWNERS};

pub(super) const CONFIG: &str = r#"
[cluster]
name  = "site"
nodes = ["pi", "laptop"]

[[witness]]
name = "pico"

[quorum]
rule = "majority"

[keys]
file = "/etc/latido/keys"

[[link]]
udp = "broadcast"
interface = "eth0"

[[group]]
name = "data"
failback = "manual"
resources = [
  { service = "database", stop_timeout = "1m" },
  { run = ["/usr/bin/env", "--ignore-signal=TERM", "sleep", "infinity"], stop_timeout = "1m" },
  { address = "10.88.0.100/24", interface = "eth0" },
]
"#;
const DATABASE: &str = "[Service]
ExecStart=/usr/bin/env --ignore-signal=TERM sleep infinity
[Install]
WantedBy=multi-user.target
";
/// Like Debian's `postgresql`.
const UMBRELLA: &str = "[Unit]
Wants=database@main.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
[Install]
WantedBy=multi-user.target
";
/// A script that adds a third machine for the witness, bridged to the network through `laptop`.
pub(super) const WITNESS: &str = "
ip link set eth0 down; ip link set eth0 name cable; ip address flush dev cable
ip netns add third; ip link add plug type veth peer name eth0 netns third
ip link add eth0 type bridge
for port in cable plug; do ip link set $port master eth0 up; done
ip address add 10.88.0.2/24 dev eth0; ip link set eth0 up
ip -n third address add 10.88.0.3/24 dev eth0; ip -n third link set eth0 up
systemd-run --unit=witness ip netns exec third latido witness --name pico \
    --cluster site=/etc/latido/keys --udp eth0
";

/// The number of the group's processes on a node, without the zombies that a hung engine leaves.
pub(super) fn alive(node: &Machine) -> usize {
    node.run("ps -C sleep -o stat=").text.lines().filter(|state| !state.starts_with('Z')).count()
}

/// Waits until the group runs on `new`, and asserts that none of its processes is left on `old`.
pub(super) fn moved(new: &Machine, old: &Machine) {
    new.until("serving", || {
        // Look at the new owner first: anything still on the old one afterwards was on both.
        let (here, there) = (alive(new), alive(old));
        assert!(here == 0 || there == 0, "{TWO_OWNERS}: {here} processes here, {there} there");
        here == 2 && new.has(ADDRESS)
    });
}

pub(super) fn with_all_others(node: &Machine) {
    node.until("with all others", || {
        node.run("latido status").text.matches(" alive ").count() == 2
    });
}

#[test]
fn an_unstoppable_service_is_killed_before_its_lease_expires() {
    is_killed_in_time(DATABASE);
}

#[test]
fn the_instance_of_an_umbrella_unit_is_killed_before_its_lease_expires() {
    is_killed_in_time(UMBRELLA);
}

fn is_killed_in_time(database: &str) {
    let instance = format!("{DATABASE}[Unit]\nPartOf=database.service\nBefore=database.service\n");
    let keys = key_file();
    let files = [
        ("/etc/latido/latido.toml", CONFIG),
        ("/etc/latido/keys", &keys),
        ("/usr/lib/systemd/system/database.service", database),
        ("/usr/lib/systemd/system/database@.service", &instance),
    ];
    let [pi, laptop] = Machine::pair(["pi", "laptop"], &files);
    for node in [&laptop, &pi] {
        install(node);
    }
    laptop.does(WITNESS);
    laptop.does("systemctl start latido");

    // Simulate an enabled service that systemd starts shortly after Latido.
    laptop.until("asked", || resource(&laptop, 0)["state"] == "stopped");
    laptop.does("systemctl enable --now database");
    pi.does("systemctl start latido");
    laptop.until("told", || resource(&laptop, 0)["state"] == "stray");
    for command in ["latido status", "latido check"] {
        let said = laptop.does(command).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(said.contains("systemctl disable database"), "{said}");
    }
    laptop.does("systemctl disable database");
    laptop.does("systemctl kill --signal=KILL 'database*'; systemctl stop database");
    laptop.until("rid of it", || alive(&laptop) == 0);
    moved(&pi, &laptop);
    with_all_others(&pi);

    // The lease is about to expire while the stop hangs.
    pi.does("ip link set eth0 down");
    moved(&laptop, &pi);
    pi.does("ip link set eth0 up");
    with_all_others(&laptop);

    // Only the supervisor can kill the processes now. The frozen engine cannot remove the address;
    // `moved` checks the service.
    laptop.safety.set(Overlap::Allowed);
    laptop.does("kill -STOP $(pgrep --full '^latido engine')");
    moved(&pi, &laptop);
    laptop.does("kill -CONT $(pgrep --full '^latido engine')");
    with_all_others(&pi);
}
