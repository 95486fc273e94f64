//! HTTP and DNS clients that report which real server answered.
use super::site::{Cluster, LIMIT, eventually};
use crate::world::ms;
use latido_lab::CLIENT;
use socket2::{Domain, Socket, Type};
use std::io::{self, Read, Write};
use std::net::{IpAddr, SocketAddr, TcpStream, UdpSocket};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};

/// A query for the TXT record of www.example.org.
const QUERY: &[u8] = b"\0\x01\x01\0\0\x01\0\0\0\0\0\0\x03www\x07example\x03org\0\0\x10\0\x01";

/// The server's name at the end of a reply: `<web1>`.
fn name_in(reply: &[u8]) -> Option<String> {
    Some(String::from_utf8_lossy(reply).strip_suffix('>')?.rsplit_once('<')?.1.to_owned())
}

/// How often each name occurs: `web1=2 web2=4`.
pub(super) fn tally(names: impl IntoIterator<Item = String>) -> String {
    let mut names = Vec::from_iter(names);
    names.sort();
    let groups = names.chunk_by(|a, b| a == b).map(|same| format!("{}={}", same[0], same.len()));
    Vec::from_iter(groups).join(" ")
}

pub(super) fn spread(connections: &[Connection]) -> String {
    tally(connections.iter().map(|it| it.server.clone()))
}

/// Asserts that each connection still reaches its server.
#[track_caller]
pub(super) fn assert_alive(connections: &[Connection]) {
    for (index, it) in connections.iter().enumerate() {
        assert_eq!(it.ask(), it.server, "{index} of {}: {:?}", connections.len(), it.stream);
    }
}

/// A counter in /proc/net/snmp or /proc/net/netstat, for the calling thread's namespace.
pub(super) fn counter(file: &str, name: &str) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/thread-self/net/{file}")).unwrap();
    let lines = Vec::from_iter(text.lines());
    let mut all = lines.chunks(2).flat_map(|two| two[0].split(' ').zip(two[1].split(' ')));
    all.find(|(key, _)| *key == name).expect(name).1.parse().unwrap()
}

fn get(mut stream: &TcpStream, connection: &str) -> io::Result<String> {
    let request = format!("GET / HTTP/1.1\r\nHost: www\r\nConnection: {connection}\r\n\r\n");
    stream.write_all(request.as_bytes())?;
    let (mut reply, mut buffer) = (Vec::new(), [0; 512]);
    loop {
        let length = stream.read(&mut buffer)?;
        reply.extend(&buffer[..length]);
        match name_in(&reply) {
            Some(name) if length == 0 || connection != "close" => return Ok(name),
            None if length == 0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            _ => {}
        }
    }
}

fn connect(from: Option<SocketAddr>, to: SocketAddr) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::for_address(to), Type::STREAM, None)?;
    if let Some(from) = from {
        socket.set_reuse_address(true)?;
        socket.bind(&from.into())?;
    }
    // The write timeout also limits `connect`.
    socket.set_write_timeout(Some(LIMIT / 2))?;
    socket.set_read_timeout(Some(LIMIT / 2))?;
    socket.connect(&to.into())?;
    Ok(socket.into())
}

/// Returns a source address for a connection to `to`, with a port that has never been used. A
/// director skips the scheduler for a port that is still in its connection table.
fn unused_source(to: SocketAddr) -> SocketAddr {
    static NEXT: AtomicU16 = AtomicU16::new(2_000);
    let port = NEXT.fetch_add(1, Ordering::Relaxed);
    assert!(port < 20_000, "the ports from here on are used by other requests");
    let any: IpAddr = if to.is_ipv4() { [0_u8; 4].into() } else { [0_u8; 16].into() };
    SocketAddr::new(any, port)
}

/// An open HTTP connection.
pub(super) struct Connection {
    stream: TcpStream,
    /// The server that answered its first request.
    pub(super) server: String,
}

impl Connection {
    /// Sends another request, and returns the name of the responding server or the error.
    pub(super) fn ask(&self) -> String {
        get(&self.stream, "keep-alive").unwrap_or_else(|why| why.kind().to_string())
    }
}

/// DNS queries from one source port.
pub(super) struct Flow(UdpSocket);

impl Flow {
    /// Sends a query, and returns the name of the responding server or the error.
    pub(super) fn ask(&self) -> String {
        let mut reply = [0; 512];
        match self.0.send(QUERY).and_then(|_| self.0.recv(&mut reply)) {
            Ok(length) => name_in(&reply[..length]).expect("a TXT record"),
            Err(why) => why.kind().to_string(),
        }
    }
}

impl Cluster {
    /// Opens connections one after the other, with one request on each.
    #[track_caller]
    pub(super) fn open(&self, to: &str, count: usize) -> Vec<Connection> {
        let address = to.parse().unwrap();
        let open = move |_| {
            let stream = connect(Some(unused_source(address)), address)?;
            Ok(Connection { server: get(&stream, "keep-alive")?, stream })
        };
        let all: io::Result<_> =
            self.lab.client(CLIENT).run(move || (0..count).map(open).collect());
        all.expect(to)
    }

    /// Sends one request, and returns the name of the responding server or the error. The server
    /// closes the connection, so the client's port is free again immediately.
    pub(super) fn request(&self, from: Option<&str>, to: &str) -> String {
        let (from, to) = (from.map(|it| it.parse().unwrap()), to.parse().unwrap());
        let answer = self.lab.client(CLIENT).run(move || get(&connect(from, to)?, "close"));
        answer.unwrap_or_else(|why| why.kind().to_string())
    }

    /// The [`tally`] of requests on new connections, which must all succeed.
    #[track_caller]
    pub(super) fn requests(&self, to: &str, count: usize) -> String {
        spread(&self.open(to, count))
    }

    /// Sends requests while `action` runs, and returns the distinct answers and errors.
    pub(super) fn under_load(&self, to: &str, action: impl FnOnce()) -> Vec<String> {
        let (running, ended) = channel::<()>();
        std::thread::scope(|scope| {
            let load = scope.spawn(move || {
                let mut answers = vec![self.request(None, to), self.request(None, to)];
                while ended.recv_timeout(ms(25)) == Err(RecvTimeoutError::Timeout) {
                    answers.push(self.request(None, to));
                }
                answers.sort();
                answers.dedup();
                answers
            });
            action();
            drop(running);
            load.join().unwrap()
        })
    }

    pub(super) fn flow(&self, to: &str) -> Flow {
        let socket = self.lab.client(CLIENT).run(|| UdpSocket::bind("0.0.0.0:0")).unwrap();
        socket.connect(to).unwrap();
        socket.set_read_timeout(Some(ms(5000))).unwrap();
        Flow(socket)
    }

    /// Waits until these connections are in a node's connection table.
    #[track_caller]
    pub(super) fn synced(&self, node: &str, connections: &[Connection]) {
        let sources = connections.iter().map(|it| it.stream.local_addr().unwrap().to_string());
        let sources = Vec::from_iter(sources);
        eventually(&format!("connections unknown to {node}"), 0, || {
            let list = self.ipvsadm(node, "-Lnc");
            let open = list.lines().filter(|line| line.contains("ESTABLISHED"));
            let known = Vec::from_iter(open.filter_map(|line| line.split_whitespace().nth(3)));
            sources.iter().filter(|source| !known.contains(&source.as_str())).count()
        });
    }
}
