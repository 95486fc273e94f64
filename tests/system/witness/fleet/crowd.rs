//! Simulated pairs that exchange real frames with `w1` once a second, and floods.
use super::{Cluster, wan_address};
use latido_config::{name_hash, tag_of};
use latido_core::Config;
use latido_core::id::{GroupId, Incarnation, LinkSet, NodeId};
use latido_core::io::Phase;
use latido_core::limits::FRAME_MAX;
use latido_core::seal::Keys;
use latido_core::wire::{Body, ClaimPart, GrantPart, GroupPart, Header, Heard, NameHash};
use latido_platform::clock;
use latido_platform::process::wait_readable;
use std::collections::BTreeMap;
use std::net::UdpSocket;
use std::os::fd::AsFd;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The statistics collected by the simulated nodes.
#[derive(Default)]
pub(super) struct CrowdTally {
    pub(super) sent: usize,
    /// The latency of each answer, in µs.
    pub(super) answer_times: Vec<u64>,
    /// Answers that did not give the vote to the owner.
    pub(super) without_vote: usize,
}

/// A sending thread, which ends when this is dropped.
pub(super) struct Crowd(Arc<Mutex<CrowdTally>>);

/// A simulated pair in which node 0 owns the only group.
struct CrowdPair {
    tag: u32,
    witness: NameHash,
    keys: Keys,
    /// For each node, the witness's last frame and its arrival time.
    echoes: [Option<(Header, u64)>; 2],
}

fn key_of(cluster: &str) -> [u8; 32] {
    latido_config::derive(b"crowd", cluster)
}

pub(super) fn key_file(cluster: &str) -> String {
    format!("use 1\n1 {}\n", key_of(cluster).map(|byte| format!("{byte:02x}")).concat())
}

/// Installs the keys of `count` clusters, and returns their names.
pub(super) fn install(chain: &Cluster, count: usize) -> Vec<String> {
    let names: Vec<String> = (0..count).map(|number| format!("site-{number}")).collect();
    names.iter().for_each(|name| chain.install(name, &key_file(name)));
    names
}

fn socket(chain: &Cluster, machine: &str) -> UdpSocket {
    let socket = chain.node(machine).inside(|| UdpSocket::bind("0.0.0.0:0")).unwrap().unwrap();
    socket.connect((wan_address("w1"), 694)).unwrap();
    socket.set_nonblocking(true).unwrap();
    rustix::net::sockopt::set_socket_recv_buffer_size_force(&socket, 8 << 20).unwrap();
    socket
}

impl CrowdPair {
    fn new(name: &str) -> CrowdPair {
        let keys = Keys::new(1, &[(1, key_of(name))]).unwrap();
        CrowdPair { tag: tag_of(name), witness: NameHash(name_hash("dc")), keys, echoes: [None; 2] }
    }

    fn frame(&self, node: usize) -> Vec<u8> {
        let now = clock::now().micros();
        let header = |index: usize| {
            let (node, incarnation) = (NodeId::new(index).unwrap(), Incarnation(1 + index as u64));
            Header { key: 1, tag: self.tag, node, incarnation, sequence: now }
        };
        let mut body = Body { longest: 7_000, ..Body::default() };
        body.witnesses.extend([self.witness]);
        for (of, at) in [(header(1 - node), now)].into_iter().chain(self.echoes[node]) {
            let Header { node, incarnation, sequence, .. } = of;
            let heard = Heard { node, incarnation, sequence, age: now - at, links: LinkSet(1) };
            body.heard.extend([heard]);
        }
        let claim = (node == 0).then_some(ClaimPart { behind: 1 << 24, lease: 7_000_000 });
        let phase = [Phase::Running, Phase::Stopped][node];
        body.groups.extend([GroupPart { name: NameHash(7), phase, claim, ..GroupPart::default() }]);
        body.grants.extend([GrantPart::None]);
        let mut frame = [0; FRAME_MAX];
        let len = self.keys.seal(&header(node), &body, &mut frame).unwrap();
        frame[..len].to_vec()
    }

    fn take(&mut self, node: usize, frame: &[u8], tally: &mut CrowdTally) -> Option<()> {
        let (now, header) = (clock::now().micros(), Header::decode(frame).ok()?);
        let body = Body::decode(self.keys.open(&header, frame, &mut [0; FRAME_MAX]).ok()?).ok()?;
        assert_eq!(Some(header.node), Config::witness(0));
        self.echoes[node] = Some((header, now));
        let echo = body.heard.iter().find(|heard| heard.node.index() == node)?;
        tally.answer_times.push(now - echo.sequence);
        let holder = body.grant(GroupId::new(0)?).map(|grant| grant.0.index());
        tally.without_vote += usize::from(holder != Some(0));
        Some(())
    }
}

impl Crowd {
    fn repeat(mut turn: impl FnMut(&Mutex<CrowdTally>) + Send + 'static) -> Crowd {
        let tally = Arc::default();
        let weak = Arc::downgrade(&tally);
        std::thread::spawn(move || {
            std::iter::from_fn(|| weak.upgrade()).for_each(|it: Arc<_>| turn(&it))
        });
        Crowd(tally)
    }

    /// Starts one pair for each name. Their frames are spread evenly over each second.
    pub(super) fn start(chain: &Cluster, names: &[String]) -> Crowd {
        let sockets = [(); 2].map(|()| socket(chain, "crowd"));
        let mut pairs: Vec<CrowdPair> = names.iter().map(|name| CrowdPair::new(name)).collect();
        let mut by_tag = BTreeMap::<u32, Vec<usize>>::new();
        (0..pairs.len()).for_each(|place| by_tag.entry(pairs[place].tag).or_default().push(place));
        let (begun, mut turns, mut buffer) = (clock::now(), 0, [0; FRAME_MAX]);
        Crowd::repeat(move |tally| {
            let elapsed = clock::now().since(begun).micros() as usize;
            let due = turns..(elapsed * pairs.len() / 1_000_000).min(turns + 16);
            if due.is_empty() {
                let early = ((turns + 1) * 1_000_000).div_ceil(pairs.len()) - elapsed;
                let fds = sockets.each_ref().map(|socket| Some(socket.as_fd()));
                wait_readable(&fds, Some(Duration::from_micros(early as u64)));
            }
            let mut tally = tally.lock().unwrap();
            for (node, socket) in sockets.iter().enumerate() {
                for turn in due.clone() {
                    // Sending fails while the witness is not running.
                    let _ = socket.send(&pairs[turn % pairs.len()].frame(node));
                    tally.sent += 1;
                }
                while let Ok(len) = socket.recv(&mut buffer) {
                    for place in &by_tag[&Header::decode(&buffer[..len]).unwrap().tag] {
                        pairs[*place].take(node, &buffer[..len], &mut tally);
                    }
                }
            }
            turns = due.end;
        })
    }

    /// Sends forged frames of `cluster`, as fast as one thread can, from the real pairs' address.
    pub(super) fn flood(chain: &Cluster, cluster: &str) -> Crowd {
        let (socket, mut frame) = (socket(chain, "router"), CrowdPair::new(cluster).frame(0));
        frame.resize(FRAME_MAX, 0);
        Crowd::repeat(move |tally| {
            let sent = (0..100).filter(|_| socket.send(&frame).is_ok()).count();
            tally.lock().unwrap().sent += sent;
        })
    }

    /// Returns the tally, and starts a new one.
    pub(super) fn tally(&self) -> CrowdTally {
        std::mem::take(&mut self.0.lock().unwrap())
    }

    /// Like `tally`, but first waits for at least `answers` answers.
    pub(super) fn tally_of(&self, chain: &Cluster, answers: usize) -> CrowdTally {
        let is_full = || self.0.lock().unwrap().answer_times.len() >= answers;
        chain.eventually("answers to the crowd", || is_full().then(|| self.tally()))
    }

    /// Waits until all `pairs` have the vote.
    pub(super) fn settle(&self, chain: &Cluster, pairs: usize) {
        let has_votes = || self.tally_of(chain, 2 * pairs).without_vote == 0;
        chain.eventually("votes for the crowd", || has_votes().then_some(()));
    }
}
