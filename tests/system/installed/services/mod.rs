//! The simplest pair: an address and a service under systemd, without a check.
mod debian;
mod drills;
mod units;

use super::machine::Machine;
use super::{ADDRESS, CONFIG, install};
use crate::world::key_file;

/// How a configuration names its services.
#[derive(Clone, Copy, Debug)]
enum Naming {
    /// Finds the init script, if there is one.
    Haresources,
    /// `service =`
    Toml,
}

/// Two machines with the package.
fn machines() -> [Machine; 2] {
    let nodes = Machine::pair(["pi", "laptop"], &[("/etc/latido/keys", &key_file())]);
    for node in &nodes {
        install(node);
        node.write("/etc/hosts", "127.0.0.1 localhost\n10.88.0.1 pi\n10.88.0.2 laptop\n");
    }
    nodes
}

/// Starts Latido, and waits until `pi` serves the address and these services.
fn start(nodes: &[Machine; 2], naming: Naming, services: &[&str]) {
    for node in nodes {
        match naming {
            Naming::Haresources => {
                let times = "keepalive 200ms\ndeadtime 5\ninitdead 20\nauto_failback off\n";
                node.write("/etc/ha.d/ha.cf", &format!("{times}bcast eth0\nnode pi laptop\n"));
                node.write(
                    "/etc/ha.d/haresources",
                    &format!("pi {ADDRESS} {}\n", services.join(" ")),
                );
                node.write("/etc/ha.d/authkeys", "auth 1\n1 sha1 a-secret-of-this-pair\n");
                node.does("chmod 600 /etc/ha.d/authkeys");
            }
            Naming::Toml => {
                let (head, _) = CONFIG.split_once("resources =").expect("a group");
                let list = services.iter().map(|name| format!(", {{ service = {name:?} }}"));
                let list = list.collect::<Vec<_>>().concat();
                let text = format!("{head}resources = [{{ address = {ADDRESS:?} }}{list}]\n");
                node.write("/etc/latido/latido.toml", &text);
            }
        }
        node.does("systemctl daemon-reload && systemctl start latido");
    }
    until_served_by(nodes, "pi");
}

/// Waits until both nodes report that `owner` serves.
fn until_served_by(nodes: &[Machine; 2], owner: &str) {
    for node in nodes {
        node.until(&format!("served by {owner}"), || {
            let status = node.run("latido status --json").text;
            let status: serde_json::Value = serde_json::from_str(&status).unwrap_or_default();
            let group = &status["groups"][0];
            group["owner"] == owner && group["health"]["state"] == "serving"
        });
    }
}

fn log(node: &Machine) -> String {
    node.does("journalctl --unit latido --output cat")
}

/// Fails if Latido restarts anything before its next regular status query is over.
fn assert_left_alone(owner: &Machine) {
    latido_lab::wait::pass(std::time::Duration::from_secs(12)).expect("no signal");
    let log = log(owner);
    assert!(!log.contains(": stopped") && !log.contains("restarting"), "{log}");
    assert!(owner.has(ADDRESS), "{log}");
}
