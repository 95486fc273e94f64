//! An office with two routers, and a simulated Internet.
//!
//! ```text
//!  pi, laptop ── eth0 [office]  router-a ── [line-a] ──┐
//!      │  └───── eth1 [mobile]  router-b ── [line-b] ──┴─ world: name server, web server
//!      └──────── eth2 [crossover]
//! ```
use crate::world::{Config, Link, Scene, SceneBuilder, machine, port, run};
use latido_lab::Node;
use rustix::process::Signal;
use serde_json::Value;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

/// The common start of every node's configuration.
pub(crate) const PAIR: Config = Config {
    name: "office",
    timing: "interval=50ms warn=300ms dead=1s initial_dead=2s",
    links: &[Link::Udp("eth2")],
    ..Config::PAIR
};
/// The probe settings of both uplinks.
pub(crate) const PROBES: &str = r#"targets = ["198.51.100.53", "198.51.100.80"]
dns = ["198.51.100.53"]
dns_name = "www.example.com"
every = "200ms"
timeout = "300ms"
rise = 2
fall = 2
"#;
/// Two uplinks. The first takes its gateway from the machine's default route.
pub(crate) const TWO_UPLINKS: &str = r#"[[uplink]]
name = "fibre"
interface = "eth0"
targets = ["198.51.100.53", "198.51.100.80"]
dns = []
every = "200ms"
timeout = "1s"
hold = "1s"
[[uplink]]
name = "lte"
interface = "eth1"
gateway = "192.168.8.1"
targets = ["198.51.100.53", "198.51.100.80"]
dns = []
every = "200ms"
timeout = "1s"
"#;
/// The web server on the simulated Internet.
const WEB: &str = "198.51.100.80:80";
/// The public address of each uplink.
const SEEN: [(&str, &str); 2] = [("fibre", "100.64.1.2"), ("lte", "100.64.2.2")];

/// The nftables rules of a router.
const NAT: &str = "table ip nat {
  chain out { type nat hook postrouting priority srcnat; oifname eth1 masquerade; }
  chain in { type nat hook prerouting priority dstnat;
    iifname eth1 tcp dport 8080 dnat to 192.168.8.100; }
}
table ip line {
  chain pass { type filter hook forward priority filter; }
}";

pub(crate) type Cluster = crate::world::Cluster<TwoRouters>;

/// Each router has a line to the machine `world`.
pub(crate) struct TwoRouters;

/// Builds the network. `mobile` is the network and address of the second router.
fn machines(mobile: (&str, [u8; 4])) -> Scene {
    let node = |name: &str, number: u8| {
        let ports = [("office", [192, 168, 1, number]), ("mobile", [192, 168, 8, number])];
        let ports = ports.into_iter().chain([("crossover", [10, 78, 0, number])]);
        let ports = ports.enumerate().map(|(at, (net, it))| port(net, &format!("eth{at}"), it));
        machine(name, ports.collect())
    };
    let router = |name: &str, (network, address): (&str, [u8; 4]), line, number| {
        let inside = port(network, "eth0", address);
        machine(name, vec![inside, port(line, "eth1", [100, 64, number, 2])])
    };
    let world =
        vec![port("line-a", "eth0", [100, 64, 1, 1]), port("line-b", "eth1", [100, 64, 2, 1])];
    SceneBuilder::networks(&["office", "mobile", "crossover", "line-a", "line-b"])
        .nodes([
            node("pi", 10),
            node("laptop", 11),
            router("router-a", ("office", [192, 168, 1, 1]), "line-a", 1),
            router("router-b", mobile, "line-b", 2),
            machine("world", world),
        ])
        .build()
}

impl Cluster {
    /// An office without running daemons. Each node has a default route via the first router,
    /// without a metric.
    pub(crate) fn new(uplinks: &str) -> Cluster {
        Self::routed(machines(("mobile", [192, 168, 8, 1])), uplinks)
    }

    /// Like [`Cluster::new`], with both routers in one network.
    pub(crate) fn with_one_network(uplinks: &str) -> Cluster {
        Self::routed(machines(("office", [192, 168, 1, 2])), uplinks)
    }

    fn routed(scene: Scene, uplinks: &str) -> Cluster {
        let office = Cluster::of(scene, TwoRouters);
        for router in ["router-a", "router-b"] {
            office.write(router, "nat", NAT);
            let path = office.node(router).dir().join("nat");
            office.sh(router, &format!("nft -f {}", path.display()));
            office.sh(router, "echo 1 > /proc/sys/net/ipv4/ip_forward");
        }
        office.sh("router-a", "ip route add default via 100.64.1.1");
        office.sh("router-b", "ip route add default via 100.64.2.1");
        office.world();
        for node in ["pi", "laptop"] {
            office.own_routes(node);
        }
        office.toml(&format!("{PAIR}{uplinks}"));
        office
    }

    /// Sets a node's default route after a boot, and enables strict reverse path filtering.
    pub(crate) fn own_routes(&self, node: &str) {
        self.sh(node, "for it in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 1 > $it; done");
        self.sh(node, "ip route add default via 192.168.1.1");
    }

    fn world(&self) {
        let world = self.node("world");
        self.sh("world", "ip address add 198.51.100.53/32 dev lo");
        self.sh("world", "ip address add 198.51.100.80/32 dev lo");
        let dir = world.dir().display().to_string();
        self.write(
            "world",
            "named.conf",
            "options { directory \"{dir}\"; pid-file \"{dir}/named.pid\"; session-keyfile none; \
             listen-on { 198.51.100.53; }; listen-on-v6 { none; }; recursion no; };\n\
             controls { };\n\
             zone \"example.com\" { type primary; file \"{dir}/zone\"; };\n\
             key \"pair\" { algorithm hmac-sha256; secret \"b3RoZXI=\"; };\n\
             zone \"example.net\" { type primary; file \"{dir}/names\"; \
             allow-update { key \"pair\"; }; };\n",
        );
        let names = "$TTL 60\n@ SOA ns root 1 60 60 60 60\n  NS ns\nns A 198.51.100.53\n";
        self.write("world", "names", names);
        let zone = "$TTL 60\n@ SOA ns root 1 60 60 60 60\n  NS ns\nns A 198.51.100.53\n\
                    www A 198.51.100.80\n";
        self.write("world", "zone", zone);
        let command = ["/usr/sbin/named", "-f", "-c", &format!("{dir}/named.conf")];
        world.spawn("named", command).expect("a name server");
        // named refuses queries until it has loaded its zones.
        let ask = "dig +short +tries=1 +time=1 @198.51.100.53 www.example.com || true";
        self.wait("the name server", || {
            self.sh("world", ask).starts_with("198.51.100.80").then_some(())
        });
        serve_at(world, WEB);
    }

    /// Makes a router drop the forwarded packets that match this nftables expression.
    pub(crate) fn drop_at(&self, router: &str, what: &str) {
        self.sh(router, &format!("nft add rule ip line pass {what} drop"));
    }

    /// Removes a router's drop rules.
    pub(crate) fn restore(&self, router: &str) {
        self.sh(router, "nft flush chain ip line pass");
    }

    /// A connection from a node to the web server.
    pub(crate) fn connect(&self, node: &str) -> std::io::Result<TcpStream> {
        self.connect_from(node, WEB)
    }

    /// A connection from a node to any server.
    pub(crate) fn connect_from(&self, node: &str, to: &str) -> std::io::Result<TcpStream> {
        let to: SocketAddr = to.parse().expect("an address");
        let node = self.node(node);
        let limit = Duration::from_secs(1);
        let stream = node.inside(move || TcpStream::connect_timeout(&to, limit));
        let stream = stream.expect("it is on")?;
        stream.set_read_timeout(Some(limit))?;
        Ok(stream)
    }

    /// Sends a request from the Internet to a router's forwarded port, and returns the node that
    /// answers.
    pub(crate) fn visited(&self, router: &str) -> Option<String> {
        let to: SocketAddr = router.parse().expect("an address");
        let limit = Duration::from_secs(1);
        let world = self.node("world");
        let stream = world.inside(move || TcpStream::connect_timeout(&to, limit));
        let mut stream = stream.expect("it is on").ok()?;
        stream.set_read_timeout(Some(limit)).ok()?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n").ok()?;
        let mut answer = [0; 1024];
        let length = stream.read(&mut answer).ok()?;
        let answer = String::from_utf8_lossy(&answer[..length]);
        Some(answer.lines().last()?.to_owned())
    }

    /// The uplink that a node's connections use, as seen by the web server.
    pub(crate) fn active_uplink(&self, node: &str) -> Option<&'static str> {
        let seen = source_address(&mut self.connect(node).ok()?).ok()?;
        SEEN.iter().find(|(_, address)| *address == seen).map(|(name, _)| *name)
    }

    pub(crate) fn leaves_by(&self, node: &str, way: &str) {
        let what = format!("{node}'s packets to leave by {way}");
        self.wait(what, || (self.active_uplink(node) == Some(way)).then_some(()));
    }

    /// Waits until the web server sees a node's connections come from this address.
    pub(crate) fn is_seen_as(&self, node: &str, address: &str) {
        self.wait(format!("{node} to be seen as {address}"), || {
            (source_address(&mut self.connect(node).ok()?).ok()? == address).then_some(())
        });
    }

    /// Waits for a second without routing changes, to show that Latido does not react to its own.
    pub(crate) fn wait_routes_stable(&self) {
        self.wait("a second without changes of rules and routes", || {
            let heard = self.sh("pi", "timeout 1 ip monitor rule route; :");
            (!heard.contains("proto 7")).then_some(())
        });
    }

    /// The processes of a machine whose program has this name.
    fn running(&self, machine: &str, program: &str) -> Vec<i32> {
        let mut all = self.node(machine).processes();
        all.retain(|it| it.command.first().is_some_and(|name| name == program));
        all.iter().map(|it| it.pid).collect()
    }

    /// Kills a program's processes, and waits for their exit.
    pub(crate) fn end(&self, machine: &str, program: &str) {
        self.wait(format!("the end of {program}"), || {
            let all = self.running(machine, program);
            all.iter().for_each(|pid| _ = self.node(machine).signal(*pid, Signal::KILL));
            all.is_empty().then_some(())
        });
    }

    /// Sends a signal to all processes of `pi`'s daemon.
    pub(crate) fn signal_all(&self, signal: Signal) {
        let node = self.node("pi");
        node.signal_family(node.daemon().expect("it runs").pid, signal);
    }

    /// Kills all processes of `pi`'s daemon. They are stopped first, so that none can clean up or
    /// restart another.
    pub(crate) fn kill_all(&self) {
        self.signal_all(Signal::STOP);
        self.signal_all(Signal::KILL);
        self.has_ended();
    }

    /// Shuts `pi`'s daemon down cleanly.
    pub(crate) fn stop(&self) {
        self.signal("pi", Signal::TERM);
        self.has_ended();
    }

    fn has_ended(&self) {
        let node = self.node("pi");
        self.wait("the daemon's end", || node.daemon().is_none().then_some(()));
    }

    /// Starts dnsmasq on a router's LAN interface, with DNS disabled.
    pub(crate) fn dnsmasq(&self, router: &str, options: &str) {
        let always = "dnsmasq --no-daemon --conf-file=/dev/null --port=0 --leasefile-ro \
                      --interface=eth0";
        let command = always.split_whitespace().chain(options.split_whitespace());
        self.node(router).spawn("dnsmasq", command).expect("it is on");
    }

    pub(crate) fn both_work(&self, node: &str) {
        self.wait_uplinks(node, "both ways work", |it| {
            let ways = it["ways"].as_array()?;
            (ways.len() == 2 && ways.iter().all(|way| way["state"] == "up")).then_some(())
        });
    }

    /// A node's IPv4 rules and routes.
    pub(crate) fn routing(&self, node: &str) -> String {
        self.sh(node, "ip -4 rule; ip -4 route show table all | sort")
    }

    /// A node's uplink events, oldest first.
    pub(crate) fn history(&self, node: &str) -> Vec<String> {
        let state = self.path(node, "state");
        let (code, text, why) = run(&["events", "--json", "--since", "1h", "--state-dir", &state]);
        assert_eq!(code, 0, "{why}");
        let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let ours = events.filter(|event| event["event"] == "uplink");
        ours.filter_map(|event| Some(event["text"].as_str()?.to_owned())).collect()
    }

    /// Waits until `look` accepts the uplinks in a node's status.
    pub(crate) fn wait_uplinks<T>(
        &self,
        node: &str,
        what: &str,
        look: impl Fn(&Value) -> Option<T>,
    ) -> T {
        self.wait_status(node, what, |status| look(status.get("uplinks")?))
    }
}

/// Asks the server for the connection's source address.
pub(crate) fn source_address(stream: &mut TcpStream) -> std::io::Result<String> {
    stream.write_all(b"?")?;
    let mut answer = [0; 64];
    let length = stream.read(&mut answer)?;
    Ok(String::from_utf8_lossy(&answer[..length]).into_owned())
}

/// Starts a server that replies with the client's address. It runs until the test ends.
pub(crate) fn serve_at(machine: &Node, address: &'static str) {
    let listener = machine.inside(move || TcpListener::bind(address));
    let listener = listener.expect("it is on").expect("a port");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || serve(stream));
        }
    });
}

fn serve(mut stream: TcpStream) {
    let Ok(from) = stream.peer_addr() else { return };
    let mut asked = [0; 1024];
    while let Ok(length @ 1..) = stream.read(&mut asked) {
        let answer = match asked[..length].starts_with(b"GET ") {
            true => "HTTP/1.1 204 No Content\r\n\r\n".to_owned(),
            false => from.ip().to_string(),
        };
        if stream.write_all(answer.as_bytes()).is_err() {
            return;
        }
    }
}
