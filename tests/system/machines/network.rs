//! An in-process switch between the emulators, with a client that keeps sending ARP requests for an
//! address.
use std::net::Ipv4Addr;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const FRAME_MAX: usize = 65_536;
/// The interval of the client's requests.
const EVERY: Duration = Duration::from_millis(100);
/// How often the switch checks whether to stop.
const PAUSE: Duration = Duration::from_millis(200);
const BROADCAST: [u8; 6] = [0xff; 6];
const CLIENT: [u8; 6] = [2, 0, 0, 0, 0, 0xfe];
/// The EtherType and header of an ARP request for IPv4 over Ethernet (RFC 826). In a reply, the
/// last byte is 2.
const ARP_REQUEST: [u8; 10] = [0x08, 0x06, 0, 1, 0x08, 0, 6, 4, 0, 1];

/// A network: one port for each machine.
pub(crate) struct Network {
    shared: Arc<Shared>,
}

struct Shared {
    ports: Vec<Port>,
    answers: Mutex<Vec<Answer>>,
    cut: AtomicBool,
    ended: AtomicBool,
}

struct Port {
    socket: UnixDatagram,
    own: PathBuf,
    machine: PathBuf,
}

/// An ARP reply for the address.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answer {
    pub(crate) port: usize,
    pub(crate) when: Instant,
}

impl Network {
    /// Creates a network with `ports` ports. If `address` is given, a client sends ARP requests for
    /// it.
    pub(crate) fn new(dir: &Path, name: &str, ports: usize, address: Option<Ipv4Addr>) -> Network {
        let port = |number: usize| {
            let own = dir.join(format!("{name}-{number}.switch"));
            let socket = UnixDatagram::bind(&own).expect("a socket");
            socket.set_read_timeout(Some(PAUSE)).expect("a time limit");
            let machine = dir.join(format!("{name}-{number}.machine"));
            Port { socket, own, machine }
        };
        let shared = Arc::new(Shared {
            ports: (0..ports).map(port).collect(),
            answers: Mutex::default(),
            cut: AtomicBool::new(false),
            ended: AtomicBool::new(false),
        });
        for number in 0..ports {
            let shared = shared.clone();
            std::thread::spawn(move || shared.carry(number));
        }
        if let Some(address) = address {
            let shared = shared.clone();
            std::thread::spawn(move || shared.ask(address));
        }
        Network { shared }
    }

    /// The socket paths for a network card: the machine's end and the switch's end.
    pub(crate) fn card(&self, port: usize) -> (PathBuf, PathBuf) {
        let port = &self.shared.ports[port];
        (port.machine.clone(), port.own.clone())
    }

    /// Cuts the machines off from each other, or reconnects them. The client still reaches all of
    /// them, which is the worst case.
    pub(crate) fn cut(&self, cut: bool) {
        self.shared.cut.store(cut, Ordering::Relaxed);
    }

    /// The ARP replies after `since`, in order.
    pub(crate) fn answers(&self, since: Instant) -> Vec<Answer> {
        let answers = self.shared.answers.lock().expect("answers");
        answers.iter().filter(|answer| answer.when >= since).copied().collect()
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        self.shared.ended.store(true, Ordering::Relaxed);
    }
}

impl Port {
    /// Sends a frame to the machine. The frame is dropped if the machine is off or cannot keep up.
    fn deliver(&self, frame: &[u8]) {
        let flags = rustix::net::SendFlags::DONTWAIT;
        if let Ok(to) = rustix::net::SocketAddrUnix::new(&self.machine) {
            let _ = rustix::net::sendto(&self.socket, frame, flags, &to);
        }
    }
}

impl Shared {
    fn ended(&self) -> bool {
        self.ended.load(Ordering::Relaxed)
    }

    /// Forwards a machine's frames to all others.
    fn carry(&self, number: usize) {
        let mut buffer = vec![0; FRAME_MAX];
        while !self.ended() {
            let Ok(length) = self.ports[number].socket.recv(&mut buffer) else { continue };
            let frame = &buffer[..length];
            if frame.starts_with(&CLIENT) {
                // Any frame for the client is a reply to its ARP request.
                let answer = Answer { port: number, when: Instant::now() };
                self.answers.lock().expect("answers").push(answer);
            } else if !self.cut.load(Ordering::Relaxed) {
                let others = self.ports.iter().enumerate().filter(|(other, _)| *other != number);
                others.for_each(|(_, port)| port.deliver(frame));
            }
        }
    }

    /// Runs the client, which sends a request to `address` at regular intervals.
    fn ask(&self, address: Ipv4Addr) {
        let question = question(address);
        while !self.ended() {
            self.ports.iter().for_each(|port| port.deliver(&question));
            std::thread::sleep(EVERY);
        }
    }
}

/// An ARP request for `address`, from host 254 of its network.
fn question(address: Ipv4Addr) -> Vec<u8> {
    let [a, b, c, _] = address.octets();
    let sender = [a, b, c, 254];
    let mut frame = [&BROADCAST[..], &CLIENT, &ARP_REQUEST, &CLIENT, &sender, &[0; 6]].concat();
    frame.extend(address.octets());
    frame.resize(60, 0);
    frame
}
