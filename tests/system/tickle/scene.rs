//! A pair with an IPv4 and an IPv6 address, and clients that wait on open connections.
use crate::world::{Config, GROUP, SceneBuilder, VIRTUAL};
use latido_lab::CLIENT;
use std::io::{ErrorKind, Read};
use std::net::{IpAddr, Ipv6Addr, TcpStream};
use std::process::Command;

pub(super) const VIRTUAL_V6: IpAddr = IpAddr::V6(Ipv6Addr::new(0xfd00, 0x77, 0, 0, 0, 0, 0, 0x100));
pub(super) const BOTH: [IpAddr; 2] = [VIRTUAL, VIRTUAL_V6];
pub(super) const FEED: u16 = 1883;
/// A server that accepts connections and says nothing.
pub(super) const SERVER: &str =
    "/usr/bin/socat -u TCP6-LISTEN:1883,fork,reuseaddr,ipv6only=0 /dev/null";
/// Counts the datagrams that are too long for anything but a list of connections.
const COUNTER: &str = "table ip lists { chain input { type filter hook input priority 100;
    udp dport 7698 udp length > 80 counter; }; }";

pub(super) type Cluster = crate::world::Cluster<DualStack>;

/// The nodes and the client have both kinds of address.
pub(super) struct DualStack;

impl Cluster {
    /// Machines whose daemons do not run yet. The group has these keys, and begins with these
    /// resources.
    pub(super) fn new(keys: &str, resources: &str) -> Cluster {
        let mut builder = SceneBuilder::pair();
        let machines = builder.plan.nodes.iter_mut().chain(&mut builder.plan.clients);
        for (number, machine) in (1..).zip(machines) {
            let own = Ipv6Addr::new(0xfd00, 0x77, 0, 0, 0, 0, 0, number);
            machine.ports[0].addresses.push((own.into(), 64));
        }
        let scene = builder.build();
        scene.toml(&format!(
            "{}[[group]]\nname = '{GROUP}'\nfailback = 'manual'\n{keys}\nresources = [{resources}
             {{ address = '{VIRTUAL}/24', interface = 'eth0' }},
             {{ address = '{VIRTUAL_V6}/64', interface = 'eth0' }}]\n",
            Config { timing: "dead=2s", ..Config::PAIR }
        ));
        Cluster::of(scene, DualStack)
    }

    /// A running pair whose group starts [`SERVER`] before its addresses, and stops it after them.
    pub(super) fn with_server() -> Cluster {
        let site =
            Cluster::new("", &format!("{{ run = {:?} }},", Vec::from_iter(SERVER.split(' '))));
        site.start_and_settle();
        site
    }

    pub(super) fn on_client<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        self.lab.client(CLIENT).run(job)
    }

    pub(super) fn client_nft(&self, rules: &'static str) {
        assert!(
            self.on_client(move || Command::new("nft").arg(rules).status()).expect("nft").success()
        );
    }

    pub(super) fn connect(&self, address: IpAddr, port: u16) -> TcpStream {
        let connect = move || TcpStream::connect((address, port)).ok();
        let stream = self.wait(format!("a connection to {address}"), || self.on_client(connect));
        stream.set_nonblocking(true).expect("a socket");
        stream
    }

    /// Connects to [`FEED`], and waits until `standby` has been told.
    pub(super) fn connect_known(&self, address: IpAddr, standby: &str) -> TcpStream {
        self.nft(standby, COUNTER);
        let counted = || self.run_ok(standby, &["nft", "list table ip lists"]);
        let (before, stream) = (counted(), self.connect(address, FEED));
        self.wait(format!("a list at {standby}"), || (counted() != before).then_some(()));
        stream
    }

    pub(super) fn wait_reset(&self, streams: &[TcpStream]) {
        for stream in streams {
            let what = format!("the reset of {stream:?}");
            assert_eq!(self.wait(what, || end_of(stream)), ErrorKind::ConnectionReset);
        }
    }

    /// The process ID of a node's companion.
    pub(super) fn companion(&self, node: &str) -> Option<i32> {
        let mut all = self.node(node).processes().into_iter();
        all.find(|it| it.command.ends_with(&["tickle".into()])).map(|it| it.pid)
    }
}

/// How a connection has ended; `None` while its client waits.
pub(super) fn end_of(mut stream: &TcpStream) -> Option<ErrorKind> {
    let kind =
        stream.read(&mut [0]).map_or_else(|error| error.kind(), |_| ErrorKind::UnexpectedEof);
    Some(kind).filter(|kind| *kind != ErrorKind::WouldBlock)
}
