//! The fuzz target for the flight recorder: every run must replay to the same decisions, and
//! invalid records must not cause a panic.
use super::cluster::{Node, run_node};
use latido_core::id::Incarnation;
use latido_core::io::{Input, Output};
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use latido_core::wire::FrameBuf;
use latido_core::{Cluster, Identity};
use latido_recorder::{Dump, DumpHeader, RecordedCluster, TapeSegment};
use latido_sim::Setup;
use std::ops::Deref;

/// Uses `data` as a record file, as recorded steps, and as the inputs of a recorded run.
pub(crate) fn flight(data: &[u8]) {
    if let Ok(record) = Dump::decode(data) {
        let _ = record.replay(|_, _| {});
    }
    steps(data);
    run_node::<RecordingNode>(data);
}

/// A node with a recorder.
struct RecordingNode {
    node: RecordedCluster,
    /// The number of inputs handled.
    inputs: u64,
    turns: u64,
}

impl Deref for RecordingNode {
    type Target = Cluster;
    fn deref(&self) -> &Cluster {
        &self.node
    }
}

impl From<Cluster> for RecordingNode {
    fn from(cluster: Cluster) -> RecordingNode {
        RecordingNode { node: RecordedCluster::new(cluster), inputs: 0, turns: 0 }
    }
}

impl Node for RecordingNode {
    fn handle(&mut self, now: Instant, input: Input<'_>) {
        self.inputs += 1;
        self.node.handle(now, input);
    }

    fn poll(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        self.node.poll(frame)
    }

    fn end_turn(&mut self) {
        self.turns += 1;
        if self.turns.is_multiple_of(3) {
            self.node.keep();
        }
    }

    fn end(&mut self) {
        self.node.keep();
        let parts = self.node.tape().copy();
        let whole = parts.len() == 1;
        let record = Dump::new(DumpHeader::default(), self.node.text_len(), parts);
        assert_eq!(Dump::decode(&record.encode()).as_ref(), Ok(&record));
        let replayed = record.replay(|_, _| {}).expect("of this version");
        assert_eq!(replayed.difference, None, "after {} inputs", replayed.inputs);
        assert!(
            replayed.inputs == self.inputs || !whole,
            "of {} inputs: {replayed:?}",
            self.inputs
        );
    }
}

/// Replays `data` as the steps after a valid initial state.
fn steps(data: &[u8]) {
    let now = Instant::from_micros(1_000_000);
    let identity = Identity {
        incarnation: Incarnation(1),
        memory: None,
        held_until: [now; GROUPS_MAX],
        periods: &[],
        seed: 5,
    };
    let node = RecordedCluster::new(Cluster::new(Setup::default().config(0), &identity, now));
    let parts =
        node.tape().copy().into_iter().map(|part| TapeSegment { steps: data.to_vec(), ..part });
    let record = Dump::new(DumpHeader::default(), node.text_len(), parts.collect());
    let _ = record.replay(|_, _| {});
}
