//! A dial-up line: the real pppd at both ends, in user-mode Linux.
use super::scene::PAIR;
use crate::world::{Scene, SceneBuilder, machine, port, uml};
use rustix::process::Signal;

const UPLINKS: &str = r#"
[[uplink]]
name = "fibre"
interface = "eth0"
targets = ["198.51.100.53", "198.51.100.80"]
dns = []
every = "1s"
fall = 2
[[uplink]]
name = "dsl"
interface = "ppp0"
targets = ["198.51.100.53", "198.51.100.80"]
dns = []
every = "1s"
rise = 1
"#;

/// Dials over a Unix socket. The provider assigns both addresses.
fn dial(scene: &Scene, number: u8) {
    let line = scene.lab.dir().join(format!("line-{number}")).display().to_string();
    let addresses = format!("10.64.0.{number}:100.70.0.{number}");
    let ends = [
        ("provider", format!("UNIX-LISTEN:{line}"), &*addresses),
        ("pi", format!("UNIX-CONNECT:{line},retry=300,interval=0.1"), "noipdefault"),
    ];
    for (machine, socket, own) in ends {
        let socat = format!("socat - {socket}");
        let command = ["pppd", "nodetach", "noauth", "noipv6", "lcp-restart", "1", own];
        let command = command.into_iter().chain(["pty", &socat]);
        scene.node(machine).spawn("pppd", command).expect("it is on");
    }
}

#[test]
fn a_ppp_uplink_needs_no_gateway_and_is_used_after_each_redial() {
    uml::inside(&["ppp_async"], || {
        // The hooks of Debian's packages would restart their servers.
        for hook in ["/etc/ppp/ip-up", "/etc/ppp/ip-down"] {
            std::fs::remove_file(hook).expect("it is there, in this kernel's memory");
        }
        let ports =
            vec![port("office", "eth0", [192, 168, 1, 10]), port("lan", "eth2", [10, 78, 0, 10])];
        let scene = SceneBuilder::networks(&["office", "lan"])
            .nodes([
                machine("pi", ports),
                machine("provider", vec![port("office", "eth0", [192, 168, 1, 1])]),
            ])
            .build();
        scene.sh("provider", "ip address add 198.51.100.53/32 dev lo");
        scene.sh("pi", "ip route add default via 192.168.1.1");
        let routing = || scene.sh("pi", "ip rule; ip route show table all default");
        let before = routing();
        let slow = PAIR.replace("\"50ms\"", "\"500ms\"").replace("\"300ms\"", "\"3s\"");
        let slow = slow.replace("\"1s\"", "\"10s\"").replace("\"2s\"", "\"20s\"");
        scene.toml(&(slow.clone() + UPLINKS));
        let leaves_from = |address: &str| {
            scene.wait(format!("packets to leave from {address}"), || {
                std::thread::sleep(std::time::Duration::from_millis(200));
                let asked = "ip route get 198.51.100.53; ping -c 1 -w 1 198.51.100.53; :";
                let text = scene.sh("pi", asked);
                (text.contains(&format!("src {address} ")) && text.contains(" 1 received"))
                    .then_some(())
            });
        };
        dial(&scene, 1);
        scene.start("pi");
        leaves_from("192.168.1.10");
        scene.sh("provider", "ip route add blackhole 192.168.1.10/32");
        leaves_from("100.70.0.1");

        // An earlier release required a `gateway`, which is outdated after the next dial.
        for (number, gateway) in [(2, ""), (3, "gateway = \"10.64.0.1\"\n")] {
            scene.toml(&(slow.clone() + UPLINKS + gateway));
            scene.latido_ok("pi", &["reload"]);
            for node in scene.lab.nodes() {
                let mut all = node.processes();
                all.retain(|it| it.command.first().is_some_and(|name| name == "pppd"));
                all.iter().for_each(|it| _ = node.signal(it.pid, Signal::TERM));
            }
            scene.wait("the line to hang up", || {
                let has_line = |machine| scene.sh(machine, "ip link").contains("ppp0");
                (!has_line("pi") && !has_line("provider")).then_some(())
            });
            dial(&scene, number);
            leaves_from(&format!("100.70.0.{number}"));
        }
        scene.latido_ok("pi", &["stop"]);
        scene.wait("the routes as they were", || (routing() == before).then_some(()));
    });
}
