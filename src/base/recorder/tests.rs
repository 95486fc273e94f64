//! Tests that record and replay a pair of nodes.
use super::{Dump, DumpHeader, RecordedCluster, StepKind, TapeSegment};
use latido_core::id::{Incarnation, LinkId, NodeId};
use latido_core::io::{Event, Input, Outcome, Output, Reason};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::seal::Keys;
use latido_core::time::{Duration, Instant};
use latido_core::{Cluster, Config, Identity, Outline};
use latido_sim::Setup;

const LINKS: usize = 2;

/// Two nodes connected by two links without delay.
struct Pair {
    nodes: [Option<RecordedCluster>; 2],
    now: Instant,
    /// Counts frames. Every 97th is lost on the first link.
    frames: u64,
}

fn links() -> impl Iterator<Item = LinkId> {
    LinkId::all().take(LINKS)
}

impl Pair {
    fn new() -> Pair {
        Pair::with(|_, config| config)
    }

    /// Creates a pair, applying `change` to each node's configuration.
    fn with(change: impl Fn(usize, Config) -> Config) -> Pair {
        let now = Instant::from_micros(5_000_000);
        let (interval, warn, dead) = (100_000, 300_000, 1_000_000);
        let times = Setup { interval, warn, dead, ..Setup::default() };
        let setup = Setup { nodes: 2, links: LINKS, groups: 2, ..times };
        let node = |me: usize| {
            let identity = Identity {
                incarnation: Incarnation(0x1234_5678_9abc_def0 + me as u64),
                memory: None,
                held_until: [Instant::default(); GROUPS_MAX],
                periods: &[],
                seed: 7,
            };
            let mut node =
                RecordedCluster::new(Cluster::new(change(me, setup.config(me)), &identity, now));
            links().for_each(|link| node.handle(now, Input::Link { link, up: true }));
            Some(node)
        };
        Pair { nodes: [node(0), node(1)], now, frames: 0 }
    }

    /// Runs one iteration of a node's event loop.
    fn turn(&mut self, me: usize, input: Input<'_>) {
        let Some(mut node) = self.nodes[me].take() else { return };
        node.handle(self.now, input);
        let (mut frame, mut sent) = ([0; FRAME_MAX], Vec::new());
        while let Some(output) = node.poll(&mut frame) {
            let done = |group, job, outcome| Input::Report { group, job, outcome };
            match output {
                Output::Transmit { len, .. } => sent.push(frame[..usize::from(len)].to_vec()),
                Output::Start { group, job } => {
                    node.handle(self.now, done(group, job, Outcome::Running));
                }
                Output::Stop { group, job } | Output::Probe { group, job } => {
                    node.handle(self.now, done(group, job, Outcome::Stopped));
                }
                _ => {}
            }
        }
        node.keep();
        self.nodes[me] = Some(node);
        for bytes in &sent {
            self.frames += 1;
            for link in links().skip(usize::from(self.frames.is_multiple_of(97))) {
                self.turn(1 - me, Input::Frame { link, bytes });
            }
        }
    }

    /// Runs both nodes for `span`.
    fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while self.now < end {
            let due = self.nodes.iter().flatten().map(|node| node.deadline().at).min();
            // Add jitter, as real timers and links have.
            self.now = due.unwrap_or(end) + Duration::from_micros(40 + self.frames % 300);
            for me in 0..2 {
                self.turn(me, Input::Tick);
            }
        }
    }

    fn copy(&self, me: usize) -> (usize, Vec<TapeSegment>) {
        let node = self.nodes[me].as_ref().expect("it lives");
        (node.text_len(), node.tape().copy())
    }

    fn record(&self, me: usize) -> Dump {
        let (text_len, parts) = self.copy(me);
        let record =
            Dump::new(DumpHeader { at: self.now, ..DumpHeader::default() }, text_len, parts);
        let read = Dump::decode(&record.encode());
        assert_eq!(read.as_ref(), Ok(&record));
        record
    }
}

#[test]
fn many_minutes_are_kept_and_replayed_up_to_the_takeover() {
    let mut pair = Pair::new();
    pair.run(Duration::from_millis(12 * 60_000));
    pair.nodes[0] = None;
    pair.run(Duration::from_millis(5_000));
    let record = pair.record(1);
    let size = record.encode().len();
    println!("{} s in {size} bytes, {:?}", record.span().millis() / 1000, sizes(&record));
    assert!(size <= 256 << 10, "{size} bytes");
    assert!(record.span() >= Duration::from_millis(4 * 60_000), "{:?}", record.span());
    assert_eq!(record.parts.len(), 2, "and the second one begins where the first one ends");
    let (mut heard, mut taken) = (0, false);
    let replayed = record.replay(|step, node| match step.what {
        StepKind::Input(Input::Frame { .. }) => heard += u64::from(node.received().is_some()),
        StepKind::Output(Output::Event(Event::Claim(_, _, Reason::OwnerDead(node)))) => {
            taken |= node == NodeId::default();
        }
        _ => {}
    });
    let replayed = replayed.expect("of this version");
    assert_eq!(replayed.difference, None, "{replayed:?}");
    assert!(taken, "why it took the group is in it");
    let seconds = record.span().millis() / 1000 - 5;
    assert!(heard > seconds * 5, "{heard} frames in {seconds} s");
}

#[test]
fn an_observation_reaches_the_peer_and_is_replayed() {
    let (mut pair, group) = (Pair::new(), latido_core::id::GroupId::default());
    pair.run(Duration::from_millis(5_000));
    let standby = pair.nodes[1].as_mut().expect("it runs");
    let what = latido_core::observations::Observation::NotReady;
    standby.handle(pair.now, Input::Observed { group, what, holds: true });
    pair.run(Duration::from_millis(5_000));
    for me in 0..2 {
        let mut not_ready = 0;
        let replayed = pair.record(me).replay(|_, node| {
            not_ready = node.status().groups[group.index()].health.not_ready.len();
        });
        assert_eq!((replayed.expect("of this version").difference, not_ready), (None, 1));
    }
}

#[test]
fn each_shared_piece_reaches_the_peer_and_is_replayed() {
    use latido_core::shared::{PiecePlace, SharedTopic::Images};
    let (mut pair, pieces) = (Pair::new(), [&b"one"[..], b"other"]);
    for (index, bytes) in (0..).zip(pieces) {
        let place = PiecePlace { topic: Images, index, count: 2 };
        pair.nodes[0].as_mut().expect("it runs").handle(pair.now, Input::Share { place, bytes });
    }
    pair.run(Duration::from_millis(10_000));
    for (me, expected) in [(0, &pieces[..0]), (1, &pieces[..])] {
        let mut heard = std::collections::BTreeSet::new();
        let replayed = pair.record(me).replay(|_, node| {
            heard.extend(node.shared_by(Default::default(), Images).map(<[u8]>::to_vec))
        });
        assert_eq!(replayed.expect("of this version").difference, None);
        assert_eq!(Vec::from_iter(heard), expected);
    }
}

fn sizes(record: &Dump) -> Vec<(usize, usize)> {
    record.parts.iter().map(|part| (part.state.len(), part.steps.len())).collect()
}

#[test]
fn a_changed_step_or_another_version_is_detected() {
    let mut pair = Pair::new();
    pair.run(Duration::from_millis(3_000));
    let mut record = pair.record(1);
    assert_eq!(record.replay(|_, _| {}).map(|done| done.difference), Ok(None));
    // Corrupt the last recorded step.
    let steps = &mut record.parts[0].steps;
    let last = steps.iter().rposition(|byte| *byte != 0).expect("there are some");
    steps[last] ^= 1;
    let replayed = record.replay(|_, _| {});
    assert!(replayed.is_err() || replayed.is_ok_and(|done| done.difference.is_some()));
    let other = Dump { head: DumpHeader { version: "0.0.1".into(), ..record.head }, ..record };
    let refused = other.replay(|_, _| {}).expect_err("of another version");
    assert!(refused.to_string().contains("latido 0.0.1"), "{refused}");
}

#[test]
fn recording_survives_a_key_change_and_a_slow_reader() {
    let mut pair = Pair::new();
    pair.run(Duration::from_millis(2_000));
    let keys = Keys::new(1, &[(1, [42; 32]), (9, [99; 32])]).expect("two keys");
    for me in 0..2 {
        pair.turn(me, Input::Keys { keys: &keys });
    }
    let tape = pair.nodes[1].as_ref().expect("it lives").tape();
    tape.while_read(|| pair.run(Duration::from_millis(1_000)));
    pair.run(Duration::from_millis(1_000));
    let record = pair.record(1);
    assert_eq!(record.parts.len(), 1);
    assert!(record.span() >= Duration::from_millis(4_000), "{:?}", record.span());
    assert_eq!(record.replay(|_, _| {}).map(|done| done.difference), Ok(None));
    // The pending buffer overflows, so the recording restarts from a new snapshot.
    let begun = pair.now;
    tape.while_read(|| pair.run(Duration::from_millis(60_000)));
    pair.run(Duration::from_millis(1_000));
    let record = pair.record(1);
    assert!(record.began() > begun, "{:?}", record.began());
    let replayed = record.replay(|_, _| {}).expect("of this version");
    assert_eq!(replayed.difference, None);
    assert!(replayed.inputs > 10, "{replayed:?}");
}

#[test]
fn a_damaged_snapshot_causes_no_panic() {
    let mut pair = Pair::new();
    pair.run(Duration::from_millis(1_000));
    let record = pair.record(1);
    let (mut read, mut refused) = (0, 0);
    for at in (0..record.parts[0].state.len()).step_by(23) {
        let mut other = record.clone();
        other.parts[0].state[at] ^= 0x81;
        *(if other.replay(|_, _| {}).is_ok() { &mut read } else { &mut refused }) += 1;
    }
    assert!(read > 0 && refused > 0, "{read} were read, {refused} refused");
}

#[test]
fn configuration_text_is_redacted() {
    const SECRET: &[u8] = b"swordfish";
    let text = "script backup --password=swordfish swordfish swordfish swordfish swordfish\n";
    let mut pair = Pair::with(|me, config| {
        let mut settings = (*config).clone();
        settings.digest += me as u32;
        let outline = Outline { text, ..config.outline().clone() };
        Config::new(settings).expect("as good as before").with_outline(outline)
    });
    pair.run(Duration::from_millis(3_000));
    let has = |bytes: &[u8]| bytes.windows(SECRET.len()).any(|part| part == SECRET);
    let (_, parts) = pair.copy(1);
    assert!(parts.iter().any(|part| has(&part.steps)), "the other node has told it");
    let record = pair.record(1);
    assert!(!has(&record.encode()));
    assert_eq!(record.replay(|_, _| {}).map(|done| done.difference), Ok(None));
}
