//! Two nodes without any IP address between them.
use crate::world::{Config, GROUP, Link, SceneBuilder, VIRTUAL, node_of};
use latido_lab::Node;
use latido_lab::client::{LabClient, Probe};
use std::fs;
use std::net::IpAddr;
use std::time::Duration;

pub(crate) const DEAD: Duration = Duration::from_secs(1);

/// A pair whose only IP address is the floating one. `pi` is preferred.
pub(crate) type Cluster = crate::world::Cluster<Unaddressed>;

/// The machines have no addresses of their own.
pub(crate) struct Unaddressed;

/// The configuration with these links.
pub(crate) fn toml(links: &str) -> String {
    let timing = &format!("interval=50ms dead={}ms initial_dead=10s", DEAD.as_millis());
    let head = Config { name: "bare", timing, links: &[], ..Config::PAIR };
    format!(
        "{head}{links}\n[[group]]\nname = \"{GROUP}\"\nfailback = \"manual\"\n\
         resources = [ {{ address = \"{VIRTUAL}/24\", interface = \"eth0\" }} ]\n"
    )
}

/// `[[link]]` with these lines.
pub(crate) fn link(lines: &str) -> String {
    Link::Other(lines).to_string()
}

impl Cluster {
    /// Powers on a pair with these links, without starting the daemons.
    pub(crate) fn new(links: &str) -> Cluster {
        let plan = SceneBuilder::pair().plan.without_addresses();
        let bare = Cluster::of(SceneBuilder { plan }.build(), Unaddressed);
        bare.toml(&toml(links));
        bare.serve(VIRTUAL);
        for node in bare.lab.nodes() {
            disable_ipv6(node);
        }
        bare
    }

    /// A running pair with these links, in which `pi` serves.
    pub(crate) fn running(links: &str) -> Cluster {
        let bare = Cluster::new(links);
        bare.start_and_settle();
        bare
    }

    pub(crate) fn start_client(&self) -> LabClient {
        self.scene.client(Probe::Udp, VIRTUAL)
    }

    /// The state of the link with this index in a node's status: `up`, `one-way` or `down`.
    pub(crate) fn link_state(&self, node: &str, peer: &str, link: usize) -> String {
        let status = self.status(node);
        let links = node_of(&status, peer).and_then(|peer| peer["links"].as_array());
        let found = links.and_then(|links| links.get(link));
        found.and_then(|one| one["state"].as_str()).unwrap_or("none").to_owned()
    }

    pub(crate) fn wait_link(&self, node: &str, peer: &str, link: usize, state: &str) {
        self.wait(format!("{node} to see {peer} {state} on link {link}"), || {
            let seen = self.link_state(node, peer, link);
            std::thread::sleep(Duration::from_millis(5));
            (seen == state).then_some(())
        });
    }
}

/// Disables IPv6 to remove link-local addresses, and asserts that only loopback addresses remain.
pub(crate) fn disable_ipv6(node: &Node) {
    let left = node.inside(|| {
        for interface in ["all", "default", "eth0", "eth1"] {
            let file = format!("/proc/sys/net/ipv6/conf/{interface}/disable_ipv6");
            // A kernel without IPv6 has no such file.
            if fs::exists(&file).unwrap_or(false) {
                fs::write(&file, "1").expect("IPv6 can be disabled");
            }
        }
        latido_platform::local_addresses::addresses()
    });
    let left = left.expect("it is on").expect("its addresses");
    assert!(left.iter().all(IpAddr::is_loopback), "{}: {left:?}", node.name());
}
