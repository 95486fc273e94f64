//! Benchmarks of the core's cost per heartbeat: `cargo bench -p latido-sim`.
//!
//! Real peers exchange frames until they reach the steady state. Each benchmark then runs on a
//! clone of one node.
use divan::Bencher;
use divan::counter::BytesCount;
use latido_core::framing::{Deframer, ENCODED_MAX, encode};
use latido_core::id::{Incarnation, LinkId};
use latido_core::io::{Input, Outcome, Output, Phase};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::time::Instant;
use latido_core::{Cluster, Identity, Rule};
use latido_sim::Setup;
use std::hint::black_box;

/// The cluster sizes to benchmark, as (voters, groups).
const SIZES: [(usize, usize); 3] = [(2, 2), (3, 3), (8, 32)];

fn main() {
    for (nodes, groups) in SIZES {
        let state = SteadyState::new(nodes, groups);
        let (bytes, serial) = (state.frame.len(), line(&state.frame).len());
        println!("| a frame of {nodes} voters and {groups} groups | {bytes} | {serial} |");
    }
    divan::main();
}

/// Nodes in the steady state, and the frame that the last of them has just sent.
struct SteadyState {
    clusters: Vec<Cluster>,
    frame: Vec<u8>,
    now: u64,
    link: LinkId,
}

impl SteadyState {
    fn new(nodes: usize, groups: usize) -> SteadyState {
        let rule = if nodes == 2 { Rule::AssumeDead } else { Rule::Majority };
        // Use LAN timing, and machines with one day of uptime.
        let setup = Setup {
            nodes,
            groups,
            links: 2,
            rule,
            interval: 100_000,
            warn: 300_000,
            dead: 1_000_000,
            ..Setup::default()
        };
        let now = 86_400_000_000;
        let new_node = |node: usize| {
            let held_until = [Instant::default(); GROUPS_MAX];
            let incarnation = Incarnation(0x9abc_def0_1234_5678 + node as u64);
            let identity =
                Identity { incarnation, memory: None, held_until, periods: &[], seed: 5 };
            Cluster::new(setup.config(node), &identity, Instant::from_micros(now))
        };
        let link = LinkId::new(0).expect("the first link");
        let mut clusters: Vec<Cluster> = (0..nodes).map(new_node).collect();
        for cluster in &mut clusters {
            cluster.handle(Instant::from_micros(now), Input::Link { link, up: true });
        }
        let mut state = SteadyState { clusters, frame: Vec::new(), now, link };
        while state.now < now + 20_000_000 || state.frame.is_empty() {
            state.round();
        }
        let running = |cluster: &Cluster| {
            let groups = cluster.status().groups;
            groups.iter().filter(|group| group.local == Phase::Running).count()
        };
        assert_eq!(state.clusters.iter().map(running).sum::<usize>(), groups, "not settled");
        state
    }

    /// Advances by one millisecond. The last node's frame is held back until the next round.
    fn round(&mut self) {
        if !self.frame.is_empty() {
            let frame = std::mem::take(&mut self.frame);
            self.deliver(self.clusters.len() - 1, &frame);
        }
        self.now += 1_000;
        for node in 0..self.clusters.len() {
            let at = self.now + node as u64;
            self.clusters[node].handle(Instant::from_micros(at), Input::Tick);
            if let Some(frame) = drain_outputs(&mut self.clusters[node], at) {
                if node + 1 == self.clusters.len() {
                    self.frame = frame;
                } else {
                    self.deliver(node, &frame);
                }
            }
        }
    }

    fn deliver(&mut self, from: usize, bytes: &[u8]) {
        let at = Instant::from_micros(self.now + 200);
        for (node, cluster) in self.clusters.iter_mut().enumerate() {
            if node != from {
                cluster.handle(at, Input::Frame { link: self.link, bytes });
            }
        }
    }

    /// A clone of the first node, with its outputs drained.
    fn receiver(&self) -> Cluster {
        self.clusters[0].clone()
    }
}

/// Completes each of the core's jobs successfully. Returns the frame that it sends, if any.
fn drain_outputs(cluster: &mut Cluster, now: u64) -> Option<Vec<u8>> {
    let mut buffer = [0; FRAME_MAX];
    let mut frame = None;
    while let Some(output) = cluster.poll(&mut buffer) {
        let (group, job, outcome) = match output {
            Output::Start { group, job } => (group, job, Outcome::Running),
            Output::Stop { group, job } | Output::Probe { group, job } => {
                (group, job, Outcome::Stopped)
            }
            Output::Transmit { len, .. } => {
                frame = Some(buffer[..usize::from(len)].to_vec());
                continue;
            }
            _ => continue,
        };
        cluster.handle(Instant::from_micros(now), Input::Report { group, job, outcome });
    }
    frame
}

fn line(frame: &[u8]) -> Vec<u8> {
    let mut out = [0; ENCODED_MAX];
    let len = encode(frame, &mut out).expect("a frame fits");
    out[..len].to_vec()
}

/// Decrypting and processing a peer's heartbeat, and polling all outputs.
#[divan::bench(args = SIZES)]
fn handle_heartbeat(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let state = SteadyState::new(nodes, groups);
    let at = Instant::from_micros(state.now + 200);
    bencher.with_inputs(|| state.receiver()).bench_local_refs(|cluster| {
        cluster.handle(at, Input::Frame { link: state.link, bytes: black_box(&state.frame) });
        let mut buffer = [0; FRAME_MAX];
        while let Some(output) = cluster.poll(&mut buffer) {
            black_box(output);
        }
    });
}

/// Processing a duplicate of that heartbeat, as a second link delivers it.
#[divan::bench(args = SIZES)]
fn handle_second_copy(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let state = SteadyState::new(nodes, groups);
    let at = Instant::from_micros(state.now + 200);
    let mut receiver = state.receiver();
    receiver.handle(at, Input::Frame { link: state.link, bytes: &state.frame });
    drain_outputs(&mut receiver, state.now + 200);
    let at = Instant::from_micros(state.now + 210);
    bencher.with_inputs(|| receiver.clone()).bench_local_refs(|cluster| {
        cluster.handle(at, Input::Frame { link: state.link, bytes: black_box(&state.frame) });
        let mut buffer = [0; FRAME_MAX];
        while let Some(output) = cluster.poll(&mut buffer) {
            black_box(output);
        }
    });
}

/// Rejecting a frame that fails authentication.
#[divan::bench(args = SIZES)]
fn refuse_forgery(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let mut state = SteadyState::new(nodes, groups);
    let at = Instant::from_micros(state.now + 200);
    let last = state.frame.len() - 1;
    state.frame[last] ^= 1;
    let mut cluster = state.receiver();
    bencher.bench_local(|| {
        cluster.handle(at, Input::Frame { link: state.link, bytes: black_box(&state.frame) });
    });
}

/// Building and encrypting this node's heartbeat.
#[divan::bench(args = SIZES)]
fn send_heartbeat(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let state = SteadyState::new(nodes, groups);
    let idle = state.receiver();
    let due = idle.deadline().at;
    bencher.with_inputs(|| idle.clone()).bench_local_refs(|cluster| {
        cluster.handle(due, Input::Tick);
        let mut buffer = [0; FRAME_MAX];
        while let Some(output) = cluster.poll(&mut buffer) {
            black_box(output);
        }
        buffer
    });
}

/// A tick at which nothing is due.
#[divan::bench(args = SIZES)]
fn idle_tick(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let state = SteadyState::new(nodes, groups);
    let mut cluster = state.receiver();
    let mut now = state.now + 200;
    let due = cluster.deadline().at;
    bencher.bench_local(|| {
        // Advance the clock so that the tick does work, but stop before the next heartbeat is due.
        now += 1;
        let at = Instant::from_micros(now);
        if at < due {
            cluster.handle(at, Input::Tick);
        } else {
            now = state.now + 200;
            cluster = state.receiver();
        }
    });
}

/// Encoding a frame for a serial line.
#[divan::bench(args = SIZES)]
fn line_encode(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let frame = SteadyState::new(nodes, groups).frame;
    let mut out = [0; ENCODED_MAX];
    bencher
        .counter(BytesCount::of_slice(&frame))
        .bench_local(|| encode(black_box(&frame), black_box(&mut out)));
}

/// Decoding a frame from a serial line.
#[divan::bench(args = SIZES)]
fn line_decode(bencher: Bencher<'_, '_>, (nodes, groups): (usize, usize)) {
    let line = line(&SteadyState::new(nodes, groups).frame);
    let mut deframer = Deframer::new();
    bencher.counter(BytesCount::of_slice(&line)).bench_local(|| {
        let mut bytes = black_box(&line[..]);
        deframer.push(&mut bytes).map(<[u8]>::len)
    });
}
