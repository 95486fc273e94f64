//! A pair whose LAN has a client, and a gateway that serves as the reference host.
use crate::world::{Config, GROUP, Link, SceneBuilder, VIRTUAL, lan_machine, ms};
use latido_lab::impostor::Impostor;
use latido_lab::relay::{Impairment, RelaySwitch};
use latido_lab::{CLIENT, CROSSOVER, LAN, Switch};
use serde_json::Value;
use std::time::Duration;

pub(crate) const GATEWAY: &str = "gateway";

/// The settings of a pair.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup {
    pub(crate) interval: Duration,
    pub(crate) dead: Duration,
    pub(crate) initial_dead: Duration,
    /// Whether heartbeats use the LAN in addition to the crossover and serial cables.
    pub(crate) lan: bool,
    pub(crate) probe: bool,
    /// The `settle` time of the reference hosts. `None` configures no references.
    pub(crate) settle: Option<Duration>,
    /// The contents of the TOML array `hosts`.
    pub(crate) hosts: &'static str,
}

impl Default for Setup {
    fn default() -> Setup {
        Setup {
            interval: ms(50),
            dead: ms(800),
            initial_dead: ms(10_000),
            lan: true,
            probe: true,
            settle: Some(ms(1_500)),
            hosts: "\"10.77.0.254\"",
        }
    }
}

impl Setup {
    /// The number of references. A nested list counts as one.
    fn references(&self) -> usize {
        if self.hosts.starts_with('[') { 1 } else { self.hosts.split(',').count() }
    }
}

/// A pair in which `pi` owns the group, with a client.
pub(crate) type Cluster = crate::world::Cluster<Setup>;

impl Cluster {
    pub(crate) fn running(setup: Setup) -> Cluster {
        let pair = Cluster::off(setup);
        pair.start_and_settle();
        pair.answered_by("pi");
        for node in ["pi", "laptop"] {
            pair.wait_references(node, setup.settle.map_or(0, |_| setup.references()));
        }
        pair
    }

    /// Creates a pair without starting its daemons.
    pub(crate) fn off(setup: Setup) -> Cluster {
        let scene =
            SceneBuilder::pair().switch(Switch::Relay).client(lan_machine(GATEWAY, 254)).build();
        scene.serve(VIRTUAL);
        scene.toml(&text(&setup));
        let mut pair = Cluster::of(scene, setup);
        pair.add_client(CLIENT, pair.slow_client());
        pair
    }

    /// Makes the gateway answer ARP for every address.
    pub(crate) fn start_proxy_arp(&self) -> Impostor {
        Impostor::start(self.lab.client(GATEWAY), "eth0").unwrap_or_else(|why| panic!("{why}"))
    }

    /// Runs `confirm-dead pi` on `laptop` once its status suggests that, and waits for the
    /// takeover.
    pub(crate) fn confirm_dead(&self) {
        self.wait_problem("laptop", &["web is not taken over", "latido confirm-dead pi"]);
        self.latido_ok("laptop", &["confirm-dead", "pi", "--yes-really"]);
        self.wait("laptop to take the group", || {
            self.holders().contains(&"laptop".to_owned()).then_some(())
        });
    }

    pub(crate) fn lan(&self) -> &RelaySwitch {
        self.lab.relay(LAN).expect("a relay")
    }

    /// Cuts or restores the LAN between two machines in both directions. The carrier stays up.
    pub(crate) fn cut(&self, one: &str, other: &str, cut: bool) {
        let fate = if cut { Impairment::LOST } else { Impairment::default() };
        self.lan().set(one, other, fate);
        self.lan().set(other, one, fate);
    }

    /// Cuts or restores the crossover and null-modem cables, without a loss of carrier.
    pub(crate) fn cut_crossover_and_serial(&self, cut: bool) {
        self.lab.split(CROSSOVER, cut).expect("a network");
        self.cut_serial(cut);
    }

    /// Cuts or restores every path between the nodes.
    pub(crate) fn cut_nodes(&self, cut: bool) {
        self.cut_crossover_and_serial(cut);
        self.cut("pi", "laptop", cut);
    }

    /// Cuts a node off from all other machines, or reconnects it.
    pub(crate) fn isolate(&self, node: &str, cut: bool) {
        self.cut_nodes(cut);
        for other in [CLIENT, GATEWAY] {
            self.cut(node, other, cut);
        }
    }

    /// Waits until a node reaches exactly `count` references.
    pub(crate) fn wait_references(&self, node: &str, count: usize) {
        self.wait_status(node, format!("{count} references answer"), |status| {
            let all = status["references"].as_array()?;
            let reached = all.iter().filter(|one| one["reached"] == true).count();
            (reached == count && all.iter().all(|one| one["reached"] != Value::Null)).then_some(())
        });
    }
}

fn text(setup: &Setup) -> String {
    let references = setup.settle.map_or(String::new(), |settle| {
        format!(
            "[references]\nhosts = [{}]\ninterval = \"100ms\"\ndead = \"500ms\"\n\
             settle = \"{}ms\"\n\n",
            setup.hosts,
            settle.as_millis()
        )
    });
    let [interval, dead, initial] =
        [setup.interval, setup.dead, setup.initial_dead].map(|time| time.as_millis());
    let links = [Link::Udp("eth0"), Link::Udp("eth1"), Link::Serial(115_200)];
    let head = Config {
        timing: &format!("interval={interval}ms dead={dead}ms initial_dead={initial}ms"),
        quorum: &format!("rule = \"assume-dead\"\nprobe = {}", setup.probe),
        key_file: "keys",
        links: if setup.lan { &links } else { &links[1..] },
        ..Config::PAIR
    };
    format!(
        "{head}{references}[[group]]\nname = \"{GROUP}\"\nfailback = \"manual\"\nresources = \
         [{{ address = \"{VIRTUAL}/24\", interface = \"eth0\" }}]\n"
    )
}
