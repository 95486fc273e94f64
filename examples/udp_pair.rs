//! One node of a two-node cluster, built from Latido's core and a UDP socket.
//!
//! Run these in two terminals, then press Ctrl-C in the first. The second takes over.
//!
//! ```text
//! cargo run -p latido-core --example udp_pair -- 0 127.0.0.1:7000 127.0.0.1:7001
//! cargo run -p latido-core --example udp_pair -- 1 127.0.0.1:7001 127.0.0.1:7000
//! ```
//!
//! The documentation of `latido-core` explains the numbered steps.
use latido_core::id::{GroupId, GroupSet, Incarnation, LinkId, NodeId, NodeSet};
use latido_core::io::{Input, Outcome, Output};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::seal::Keys;
use latido_core::time::{Duration, Instant};
use latido_core::wire::NameHash;
use latido_core::{Cluster, Config, GroupSettings, Identity, Rule, Settings, StopFailure};
use std::error::Error;
use std::io::Read;
use std::net::UdpSocket;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};

const LINK: LinkId = LinkId::new(0).unwrap();
const GROUP: GroupId = GroupId::new(0).unwrap();
/// A real cluster needs 32 secret random bytes.
const KEY: [u8; 32] = *b"not a secret: for examples only!";

/// The time in µs until which the service may run; zero while it is stopped.
static SERVE_UNTIL: AtomicU64 = AtomicU64::new(0);

fn main() -> ExitCode {
    let Err(error) = run(&std::env::args().skip(1).collect::<Vec<_>>());
    eprintln!("{error}");
    ExitCode::FAILURE
}

/// Step 1: describe the cluster. Only `me` differs between the nodes.
fn settings(me: NodeId) -> Settings {
    let group = GroupSettings {
        name: NameHash(1),
        prefer: NodeId::all().take(2).collect(),
        failback: false,
        stop_budget: Duration::from_millis(100),
        ask: false,
        reset: false,
    };
    Settings {
        me,
        nodes: 2,
        rule: Rule::AssumeDead,
        interval: Duration::from_millis(100),
        warn: Duration::from_millis(300),
        dead: Duration::from_millis(1_000),
        initial_dead: Duration::from_millis(5_000),
        groups: [group].into_iter().collect(),
        // One link, which carries every heartbeat.
        every: [1].into_iter().collect(),
        keys: Keys::new(1, &[(1, KEY)]).expect("key 1 is in the list"),
        stop_failure: StopFailure::Block,
        // Hashes of the cluster's name, its configuration and its voter list.
        tag: 1,
        digest: 2,
        voters_digest: 3,
        // No witnesses, failback, fencing, watchdog or reference hosts.
        witnesses: Default::default(),
        in_force: false,
        failback_delay: Duration::ZERO,
        blackout: Duration::ZERO,
        fence_delay: Duration::ZERO,
        fence_retry: Duration::ZERO,
        switched: NodeSet::EMPTY,
        off_first: GroupSet::EMPTY,
        reset_takes: None,
        watchdog: None,
        references: 0,
        settle: None,
    }
}

/// Step 2: create the node. The service ends with this process, so each start is like a reboot
/// and has no state to restore.
fn start_node(me: NodeId, now: Instant) -> Result<Cluster, Box<dyn Error>> {
    let config = Config::new(settings(me)).map_err(|error| format!("bad settings: {error:?}"))?;
    let mut random = [0; 8];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut random)?;
    let random = u64::from_le_bytes(random);
    let identity = Identity {
        incarnation: Incarnation(random),
        memory: None,
        held_until: [Instant::default(); GROUPS_MAX],
        periods: &[],
        seed: random,
    };
    let mut node = Cluster::new(config, &identity, now);
    node.handle(now, Input::Link { link: LINK, up: true });
    Ok(node)
}

pub(crate) fn run(arguments: &[String]) -> Result<std::convert::Infallible, Box<dyn Error>> {
    const USAGE: &str = "usage: udp_pair 0|1 OWN_ADDRESS:PORT PEER_ADDRESS:PORT";
    let [me, own, peer] = arguments else { return Err(USAGE.into()) };
    let me = me.parse().ok().filter(|me| *me < 2).and_then(NodeId::new).ok_or(USAGE)?;
    let socket = UdpSocket::bind(own).map_err(|error| format!("{own}: {error}"))?;
    socket.connect(peer).map_err(|error| format!("{peer}: {error}"))?;

    // On Linux this clock stops during suspend. The daemon uses CLOCK_BOOTTIME, which does not.
    let started = std::time::Instant::now();
    let now = move || Instant::from_micros(started.elapsed().as_micros() as u64);
    std::thread::spawn(move || service(now));

    let mut node = start_node(me, now())?;
    let mut frame = [0; FRAME_MAX];
    let mut state = Outcome::Stopped;
    loop {
        // Step 3: perform the outputs, in order.
        while let Some(output) = node.poll(&mut frame) {
            match output {
                // A failed send is just a lost frame.
                Output::Transmit { len, .. } => _ = socket.send(&frame[..usize::from(len)]),
                Output::Start { group, job } => {
                    state = Outcome::Running;
                    node.handle(now(), Input::Report { group, job, outcome: state });
                }
                Output::Stop { group, job } => {
                    SERVE_UNTIL.store(0, Ordering::SeqCst);
                    state = Outcome::Stopped;
                    node.handle(now(), Input::Report { group, job, outcome: state });
                }
                Output::Probe { group, job } => {
                    node.handle(now(), Input::Report { group, job, outcome: state });
                }
                Output::Event(event) => println!("{event:?}"),
                Output::Restart | Output::Renew => {
                    return Err("another process has used this node number: start again".into());
                }
                // The rest is for saved state, commands, and features that the settings disable.
                _ => {}
            }
        }

        // Step 4: renew the service's deadline.
        let until = node.vouched_until(GROUP).filter(|_| state == Outcome::Running);
        SERVE_UNTIL.store(until.map_or(0, Instant::micros), Ordering::SeqCst);

        // Step 5: wait for a frame or the core's deadline. A socket rejects a zero timeout.
        let wait = node.deadline().at.since(now()).micros().max(1);
        socket.set_read_timeout(Some(std::time::Duration::from_micros(wait)))?;
        if let Ok(len) = socket.recv(&mut frame) {
            node.handle(now(), Input::Frame { link: LINK, bytes: &frame[..len] });
        }
        node.handle(now(), Input::Tick);
    }
}

/// The work that only one node may do. It checks its own deadline, so it stops if `run` hangs.
fn service(now: impl Fn() -> Instant) {
    loop {
        if now().micros() < SERVE_UNTIL.load(Ordering::SeqCst) {
            println!("serving");
        }
        std::thread::sleep(std::time::Duration::from_millis(500));
    }
}
