//! The ranking and the orders (docs/placement.md), with real daemons and a client for each group.
mod days;
mod orders;

use crate::world::{Config, Link, NODES, PORT, PROGRAM, SceneBuilder, group_of, lan_machine};
use latido_lab::{CLIENT, ClientPlan, Probe};
use rustix::process::Signal;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

const GROUPS: [&str; 2] = ["web", "dns"];
const WITNESS: &str = "nas";

fn address(group: &str) -> String {
    format!("10.77.0.{}", if group == "web" { 100 } else { 101 })
}

fn port_of(group: &str) -> u16 {
    PORT + u16::from(group == "dns")
}

/// Two nodes and a witness. Each group is an address, and tracks the server that answers there.
type Cluster = crate::world::Cluster<TwoGroups>;

/// Each of [`GROUPS`] has a client of its name.
struct TwoGroups;

impl Cluster {
    /// Both groups are served by `pi`.
    fn open() -> Cluster {
        let scene = SceneBuilder::networks(&["lan"])
            .nodes([lan_machine("pi", 1), lan_machine("laptop", 2), lan_machine(WITNESS, 3)])
            .client(lan_machine(CLIENT, 10))
            .build();
        let client = |group| {
            let target = SocketAddr::new(address(group).parse().unwrap(), port_of(group));
            let plan = ClientPlan::every_millisecond(Probe::Udp, target);
            let plan = ClientPlan { interval: Duration::from_millis(10), ..plan };
            scene.client_on(CLIENT, plan)
        };
        let clients = GROUPS.map(|group| (group, client(group)));
        let mut shop = Cluster::of(scene, TwoGroups);
        clients.into_iter().for_each(|(group, client)| shop.add_client(group, client));
        shop.configure(20, "");
        shop.set_witness(true);
        for node in NODES {
            GROUPS.iter().for_each(|group| shop.set_server(node, group, true));
            shop.start(node);
        }
        GROUPS.iter().for_each(|group| shop.served_by(group, "pi"));
        shop.until_ready("laptop");
        shop
    }

    /// Writes the configuration. Vary `initial_dead` for a harmless change. `more` is tracked by
    /// the group `dns`.
    fn configure(&self, initial_dead: usize, more: &str) {
        let head = Config {
            name: "shop",
            witness: Some(WITNESS),
            timing: &format!(
                "interval=100ms dead=2s failback_delay=1s initial_dead={initial_dead}s"
            ),
            links: &[Link::Udp("eth0")],
            ..Config::MAJORITY
        };
        let mut text = head.to_string();
        for (group, address) in GROUPS.map(|group| (group, address(group))) {
            let more = if group == "dns" { more } else { "" };
            text += &format!(
                "[[group]]\nname = '{group}'\nresources = [{{ address = '{address}/24' }}]\n\
                 track = [{{ process = 'latido', matches = '{address}$', label = '{group}', \
                 every = '100ms' }}, {more}]\n"
            );
        }
        self.toml(&text);
    }

    fn process(&self, node: &str, word: &str) -> Option<i32> {
        let mut all = self.node(node).processes().into_iter().filter(|it| it.state != 'Z');
        all.find(|process| process.command.iter().any(|it| it == word)).map(|it| it.pid)
    }

    /// Starts or ends the program whose command line has `word`.
    fn set_process(&self, node: &str, word: &str, command: Option<&[&str]>) {
        match (self.process(node, word), command) {
            (None, Some(command)) => {
                _ = self.node(node).spawn(word, command.iter().copied()).unwrap()
            }
            (Some(pid), None) => self.node(node).signal(pid, Signal::TERM).unwrap(),
            _ => {}
        }
        self.wait(word, || (self.process(node, word).is_some() == command.is_some()).then_some(()));
    }

    fn set_server(&self, node: &str, group: &str, on: bool) {
        let command = [PROGRAM, "lab-serve", node, &port_of(group).to_string(), &address(group)];
        self.set_process(node, &address(group), on.then_some(&command));
    }

    fn set_witness(&self, on: bool) {
        let keys = format!("shop={}/keys", self.node(WITNESS).dir().display());
        let runtime = self.runtime_dir(WITNESS);
        let place = ["--name", WITNESS, "--cluster", &keys, "--runtime-dir", &runtime];
        let command = [&[PROGRAM, "witness", "--udp", "eth0"], &place[..]].concat();
        self.set_process(WITNESS, "witness", on.then_some(&command));
    }

    fn served_by(&self, group: &str, node: &str) {
        self.scene.answered_by(self.client_named(group), node);
    }

    /// Waits for the next answer to the group's client, and returns the node that sent it.
    fn server(&self, group: &str) -> String {
        let since = Instant::now();
        let answer = || self.client_named(group).last_answer().filter(|(_, at)| *at > since);
        self.wait(format!("an answer from {group}"), answer).0
    }

    /// The handicaps of `node` for a group, as `seen_from` reports them.
    fn handicaps(&self, seen_from: &str, group: &str, node: &str) -> Option<String> {
        let status = self.status(seen_from);
        let ranking = group_of(&status, group)?["health"]["ranking"].as_array()?;
        Some(ranking.iter().find(|rank| rank["node"] == node)?["handicaps"].to_string())
    }

    /// Waits until both nodes take orders, and see that `node` could start a group.
    fn until_ready(&self, node: &str) {
        for (seen_from, group) in NODES.into_iter().flat_map(|it| GROUPS.map(|group| (it, group))) {
            self.wait_status(seen_from, format!("{node} is ready"), |status| {
                let handicaps = self.handicaps(seen_from, group, node)?;
                let waits =
                    ["starting", "absent", "no-quorum"].iter().any(|it| handicaps.contains(it));
                (status["ready"] == true && !waits).then_some(())
            });
        }
    }

    /// Runs a command that has to end with this code and to print these words.
    fn run(&self, node: &str, command: &str, code: i32, words: &str) {
        let said = self.latido(node, &Vec::from_iter(command.split(' ')));
        let text = Vec::from_iter(said.1.split_whitespace()).join(" ");
        assert!(said.0 == code && text.contains(words), "`{command}` on {node}: {said:?}");
    }
}
