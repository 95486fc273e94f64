//! A dial-up line: the real pppd at both ends, in user-mode Linux.
use super::scene::PAIR;
use crate::world::{SOON, Scene, machine, port, uml};
use latido_lab::plan::Network;
use latido_lab::{Exit, LabPlan, Switch};
use rustix::process::Signal;

const WAYS: &str = r#"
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

fn sh(scene: &Scene, machine: &str, command: &str) -> String {
    match scene.node(machine).run(["/bin/sh", "-c", command], SOON) {
        Ok((Exit::Code(0), text)) => text,
        other => panic!("{command} on {machine}: {other:?}"),
    }
}

/// A call, over a Unix socket; the provider gives out both addresses.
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
fn a_point_to_point_line_needs_no_gateway_and_is_used_after_each_call() {
    uml::inside(&["ppp_async"], || {
        // The hooks of Debian's packages would restart their servers.
        for hook in ["/etc/ppp/ip-up", "/etc/ppp/ip-down"] {
            std::fs::remove_file(hook).expect("it is there, in this kernel's memory");
        }
        let network = |name: &str| Network { name: name.to_owned(), switch: Switch::Bridge };
        let ports =
            vec![port("office", "eth0", [192, 168, 1, 10]), port("lan", "eth2", [10, 78, 0, 10])];
        let scene = Scene::new(&LabPlan {
            program: crate::world::PROGRAM.into(),
            networks: ["office", "lan"].map(network).to_vec(),
            trunks: Vec::new(),
            nodes: vec![
                machine("pi", ports),
                machine("provider", vec![port("office", "eth0", [192, 168, 1, 1])]),
            ],
            clients: Vec::new(),
            cables: Vec::new(),
        });
        sh(&scene, "provider", "ip address add 198.51.100.53/32 dev lo");
        sh(&scene, "pi", "ip route add default via 192.168.1.1");
        let routing = || sh(&scene, "pi", "ip rule; ip route show table all default");
        let before = routing();
        let slow = PAIR.replace("\"50ms\"", "\"500ms\"").replace("\"300ms\"", "\"3s\"");
        let slow = slow.replace("\"1s\"", "\"10s\"").replace("\"2s\"", "\"20s\"");
        scene.toml(&(slow.clone() + WAYS));
        let leaves_from = |address: &str| {
            scene.wait(format!("packets to leave from {address}"), || {
                std::thread::sleep(std::time::Duration::from_millis(200));
                let asked = "ip route get 198.51.100.53; ping -c 1 -w 1 198.51.100.53; :";
                let text = sh(&scene, "pi", asked);
                (text.contains(&format!("src {address} ")) && text.contains(" 1 received"))
                    .then_some(())
            });
        };
        dial(&scene, 1);
        scene.start("pi");
        leaves_from("192.168.1.10");
        sh(&scene, "provider", "ip route add blackhole 192.168.1.10/32");
        leaves_from("100.70.0.1");

        // An earlier release asked for a `gateway`, which the next call makes wrong.
        for (number, gateway) in [(2, ""), (3, "gateway = \"10.64.0.1\"\n")] {
            scene.toml(&(slow.clone() + WAYS + gateway));
            let (code, text) = scene.latido("pi", &["reload"]);
            assert_eq!(code, 0, "{text}");
            for node in scene.lab.nodes() {
                let mut all = node.processes();
                all.retain(|it| it.command.first().is_some_and(|name| name == "pppd"));
                all.iter().for_each(|it| _ = node.signal(it.pid, Signal::TERM));
            }
            scene.wait("the line to hang up", || {
                let has_line = |machine| sh(&scene, machine, "ip link").contains("ppp0");
                (!has_line("pi") && !has_line("provider")).then_some(())
            });
            dial(&scene, number);
            leaves_from(&format!("100.70.0.{number}"));
        }
        let (code, text) = scene.latido("pi", &["stop"]);
        assert_eq!(code, 0, "{text}");
        scene.wait("the routes as they were", || (routing() == before).then_some(()));
    });
}
