//! `latido check` on a machine whose network does not match the configuration.
use crate::world::{Config, SOON, Scene};
use latido_lab::Exit;

fn run(scene: &Scene, command: &str) -> (Exit, String) {
    let node = scene.node("pi");
    node.run(command.split(' '), SOON).unwrap_or_else(|why| panic!("{command}: {why}"))
}

/// The output of `check` on `pi`, as one line. Expects warnings but no errors.
fn check(scene: &Scene, of: &str) -> String {
    let program = crate::world::PROGRAM;
    let dir = scene.node("pi").dir().display().to_string();
    let (exit, said) = run(scene, &format!("{program} check {}", of.replace("{dir}", &dir)));
    assert_eq!(exit, Exit::Code(0), "{said}");
    said.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_contains(said: &str, parts: &[&str]) {
    for part in parts {
        assert!(said.contains(part), "`{part}` is missing:\n{said}");
    }
}

const HEAD: Config = Config { name: "web", links: &[], ..Config::PAIR };

fn toml(scene: &Scene, links: &[&str], resource: &str) -> String {
    let links: String = links.iter().map(|link| format!("[[link]]\n{link}\n")).collect();
    let group = format!("[[group]]\nname = \"web\"\nresources = [{{ {resource} }}]\n");
    scene.toml(&format!("{HEAD}{links}{group}"));
    check(scene, "--config {dir}/latido.toml")
}

#[test]
fn check_reports_settings_that_do_not_match_the_machine() {
    const UDP: &str = "udp = \"broadcast\"\ninterface = ";
    let scene = Scene::pair();
    let eth0 = format!("{UDP}\"eth0\"");
    let wrong = format!("{UDP}\"enp3s0\"");
    let address = "address = \"10.77.0.100/24\"";

    let said =
        toml(&scene, &[&eth0, "ethernet = \"eth1\""], &format!("{address}, interface = \"eth0\""));
    assert_contains(&said, &["0 errors and 0 warnings"]);
    let said = toml(
        &scene,
        &[&wrong, "ethernet = \"enp4s0\""],
        &format!("{address}, interface = \"ens18\""),
    );
    assert_contains(
        &said,
        &[
            "interface enp3s0 does not exist on this machine",
            "interface enp4s0 does not exist",
            "interface ens18 does not exist",
            "did you mean eth0, which has 10.77.0.1/24? Available: eth0, eth1",
            "0 errors and 3 warnings",
        ],
    );
    let said = toml(&scene, &[&eth0, "ethernet = \"eth1\""], "address = \"10.77.0.100/8\"");
    assert_contains(
        &said,
        &["10.77.0.100/8 does not match eth0, which has 10.77.0.1/24", "10.77.0.100/24"],
    );
    let said =
        toml(&scene, &[&eth0, "ethernet = \"eth1\""], &format!("{address}, interface = \"eth1\""));
    assert_contains(
        &said,
        &["10.77.0.100 is configured on eth1, but its network is on eth0", "did you mean eth0?"],
    );
    let said = toml(&scene, &[&eth0, "serial = \"/dev/ttyS99\""], address);
    assert_contains(
        &said,
        &["serial port /dev/ttyS99 does not exist on this machine", "latido.toml:", "1 warning"],
    );
    // The client uses this address.
    let said = toml(&scene, &[&eth0, "ethernet = \"eth1\""], "address = \"10.77.0.3/24\"");
    assert_contains(&said, &["10.77.0.3 is already in use by 02:00:4c:61:02:00", "1 warning"]);

    for command in [
        "ip route add default via 10.77.0.254",
        "ip addr add 10.77.0.100/32 dev lo",
        "ip link add br0 type bridge",
        "ip link set eth1 master br0",
    ] {
        assert_eq!(run(&scene, command).0, Exit::Code(0), "{command}");
    }
    let said = toml(&scene, &[&eth0, &format!("{UDP}\"eth1\"")], "address = \"10.77.0.254/24\"");
    assert_contains(
        &said,
        &[
            "eth1 is a port of the bridge br0",
            "write br0",
            "10.77.0.254 is this machine's default gateway",
        ],
    );

    scene.write("pi", "ha.d/ha.cf", "bcast eth0 enp0s8\nauto_failback on\nnode pi laptop\n");
    scene.write("pi", "ha.d/haresources", "pi 10.77.0.100/24/enp0s3\n");
    scene.write("pi", "ha.d/authkeys", "auth 1\n1 sha1 a-secret-of-some-length\n");
    let said = check(&scene, "--ha-dir {dir}/ha.d");
    assert_contains(
        &said,
        &[
            "interface enp0s8 does not exist",
            "ha.cf:1:12",
            "interface enp0s3 does not exist",
            "haresources:1:19",
            "10.77.0.100 is also on lo",
            "it is left there",
            "may answer ARP for it",
        ],
    );
}

#[test]
fn doctor_suggests_the_missing_firewall_rule() {
    let scene = Scene::pair();
    scene.toml(&format!(
        "{HEAD}[[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n[[link]]\nethernet = \"eth1\"\n"
    ));
    let dir = scene.node("pi").dir().display().to_string();
    let firewall = || {
        let command = format!("{} doctor --config {dir}/latido.toml", crate::world::PROGRAM);
        // Ignore the exit code: the test machine may have unrelated problems.
        let (_, said) = run(&scene, &command);
        let start = said.find(" firewall ").unwrap_or_else(|| panic!("no word of it:\n{said}"));
        said[start..].lines().take(2).collect::<Vec<_>>().join("\n")
    };
    let rules = "table inet filter { chain input { type filter hook input priority 0; policy drop; \
                 ct state established,related accept; iifname lo accept; tcp dport 22 accept; }; }";
    let nft = |rules: &str| scene.nft("pi", rules);
    nft(rules);
    let said = firewall();
    assert_contains(
        &said,
        &["incoming heartbeats on eth0 broadcast may be dropped", "UDP port 694"],
    );
    // The suggested fix works.
    let line = said.split("-> `nft ").nth(1).and_then(|fix| fix.split('`').next());
    nft(line.unwrap_or_else(|| panic!("no line to add:\n{said}")));
    assert_contains(&firewall(), &["no rule is known to drop heartbeats"]);
}
