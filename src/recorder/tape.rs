//! A node whose steps are recorded, and the buffer that holds them.
//!
//! The engine's thread writes them, and never waits: a step goes to a small buffer of its own, and
//! from there to the [`Tape`] as soon as nobody reads that. Nothing is allocated after the start.
use super::delta::{CHANGE_MAX, DeltaCodec, FrameDelta, SLOTS};
use super::entry::{RecordedFrame, TapeEntry};
use heapless::Vec as Bounded;
use latido_core::Cluster;
use latido_core::id::GroupId;
use latido_core::id::LinkId;
use latido_core::io::{Input, Output};
use latido_core::limits::FRAME_MAX;
use latido_core::observations::Observation;
use latido_core::quality::Reception;
use latido_core::time::{Duration, Instant};
use latido_core::wire::{FrameBuf, HEADER_LEN, Header};
use serde::{Deserialize, Serialize};
use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};

/// Bytes of each half.
const HALF: usize = 120 << 10;
/// Bytes that wait while somebody reads.
const WAITING: usize = 8 << 10;
/// Bytes of the largest step.
const STEP_MAX: usize = CHANGE_MAX + 64;

/// A node, and the recorder that notes all that it is told and says.
///
/// It is driven as a [`Cluster`] is; whatever only looks at a node looks through it. At the end of
/// each turn [`keep`](Self::keep) is called.
pub struct RecordedCluster {
    cluster: Cluster,
    recorder: TapeWriter,
}

impl Deref for RecordedCluster {
    type Target = Cluster;
    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl RecordedCluster {
    /// Records `cluster` from now on.
    pub fn new(cluster: Cluster) -> RecordedCluster {
        let mut recorder = TapeWriter::new();
        recorder.keep(&cluster);
        RecordedCluster { cluster, recorder }
    }

    /// What is recorded, for another thread.
    pub fn tape(&self) -> Tape {
        self.recorder.tape.clone()
    }

    /// As [`Cluster::handle`].
    pub fn handle(&mut self, now: Instant, input: Input<'_>) {
        let RecordedCluster { cluster, recorder } = self;
        recorder.make_room(cluster);
        let after = now.since(cluster.time());
        match input {
            Input::Frame { link, bytes } => {
                let text = &mut recorder.text;
                let mut opened = false;
                cluster.handle_showing(now, input, |shown| {
                    text.clear();
                    let head = bytes.get(..HEADER_LEN).unwrap_or_default();
                    // Cannot fail: a frame that was opened is no longer than a buffer.
                    opened = [head, shown].iter().all(|part| text.extend_from_slice(part).is_ok());
                });
                recorder.frame(after, link, bytes, opened);
                return;
            }
            Input::Keys { keys } => {
                let mut numbers = [0; 64];
                let numbers = postcard::to_slice(keys, &mut numbers).map(|written| &*written);
                recorder.waiting.note(&TapeEntry::Keys(after, numbers.unwrap_or_default()));
            }
            input => recorder.waiting.note(&TapeEntry::Told(after, input)),
        }
        cluster.handle(now, input);
    }

    /// As [`Cluster::observe`].
    pub fn observe(&mut self, now: Instant, group: GroupId, what: Observation, holds: bool) {
        self.recorder.make_room(&self.cluster);
        let after = now.since(self.cluster.time());
        self.recorder.waiting.note(&TapeEntry::Observed(after, group, what, holds));
        self.cluster.observe(now, group, what, holds);
    }

    /// As [`Cluster::poll`].
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        self.recorder.make_room(&self.cluster);
        let output = self.cluster.poll(frame);
        self.recorder.waiting.note(&output.map_or(TapeEntry::Quiet, TapeEntry::Said));
        output
    }

    /// As [`Cluster::received`], which changes nothing that a replay would need.
    pub fn received(&mut self) -> Option<Reception> {
        self.cluster.received()
    }

    /// Brings what was noted to the tape, unless somebody reads that just now.
    pub fn keep(&mut self) {
        self.recorder.keep(&self.cluster);
    }
}

/// Writes the steps.
struct TapeWriter {
    tape: Tape,
    waiting: PendingSteps,
    changes: DeltaCodec,
    /// What stands in the present frame, and how it differs from its sender's last one.
    text: Box<Bounded<u8, FRAME_MAX>>,
    change: Box<FrameDelta>,
}

/// Steps that are not on the tape yet.
struct PendingSteps {
    bytes: Box<[u8]>,
    len: usize,
    /// A step found no place: what was noted before it leads nowhere.
    lost: bool,
}

impl PendingSteps {
    fn note(&mut self, entry: &TapeEntry<'_>) {
        match self.bytes.get_mut(self.len..).map(|place| postcard::to_slice(entry, place)) {
            Some(Ok(written)) => self.len += written.len(),
            _ => self.lost = true,
        }
    }
}

impl TapeWriter {
    fn new() -> TapeWriter {
        TapeWriter {
            tape: Tape::default(),
            // The first step begins the tape.
            waiting: PendingSteps { bytes: filled(WAITING), len: 0, lost: true },
            changes: DeltaCodec::new(),
            text: Box::default(),
            change: Box::default(),
        }
    }

    fn frame(&mut self, after: Duration, link: LinkId, bytes: &[u8], opened: bool) {
        let header = Header::decode(bytes).ok().filter(|_| opened);
        let slot = header.map_or(SLOTS as u8 - 1, |header| header.node.into());
        let short = &bytes[..bytes.len().min(HEADER_LEN)];
        self.changes.write(slot, if opened { &self.text } else { short }, &mut self.change);
        // Whatever is longer than a frame is as good as one byte longer.
        let len = bytes.len().min(FRAME_MAX + 1) as u16;
        let came =
            RecordedFrame { link, slot, closed: (!opened).then_some(len), change: &self.change };
        self.waiting.note(&TapeEntry::Frame(after, came));
    }

    /// To be called while all that `cluster` has done is noted.
    fn make_room(&mut self, cluster: &Cluster) {
        if self.waiting.bytes.len() - self.waiting.len < STEP_MAX {
            self.keep(cluster);
        }
    }

    fn keep(&mut self, cluster: &Cluster) {
        let Some(mut tape) = self.tape.try_lock() else { return };
        let PendingSteps { bytes, len, lost } = &mut self.waiting;
        if *lost {
            tape.halves.iter_mut().for_each(|half| half.len = 0);
        } else {
            tape.append(&bytes[..*len]);
        }
        *len = 0;
        if *lost || !tape.is_roomy() {
            *lost = !tape.begin(cluster);
            self.changes.forget();
        }
    }
}

/// Memory that is there, not only promised: the engine's thread is not to wait for it.
fn filled(len: usize) -> Box<[u8]> {
    vec![0xff; len].into_boxed_slice()
}

/// The last minutes of a node.
#[derive(Clone)]
pub struct Tape(Arc<Mutex<TapeHalves>>);

struct TapeHalves {
    halves: [TapeHalf; 2],
    /// Which of them is written; the other one is older.
    present: usize,
}

/// A state, and what followed.
struct TapeHalf {
    began: Instant,
    /// Bytes of the state; the steps follow.
    state: usize,
    len: usize,
    bytes: Box<[u8]>,
}

/// A state, and what followed: what a replay needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TapeSegment {
    /// When it began.
    pub began: Instant,
    /// The node's state then: [`Cluster::save`].
    #[serde(with = "super::record::bytes")]
    pub state: Vec<u8>,
    /// What followed.
    #[serde(with = "super::record::bytes")]
    pub steps: Vec<u8>,
}

impl Default for Tape {
    /// An empty one.
    fn default() -> Tape {
        let half = || TapeHalf { began: Instant::default(), state: 0, len: 0, bytes: filled(HALF) };
        Tape(Arc::new(Mutex::new(TapeHalves { halves: [half(), half()], present: 0 })))
    }
}

impl Tape {
    fn try_lock(&self) -> Option<MutexGuard<'_, TapeHalves>> {
        match self.0.try_lock() {
            Ok(halves) => Some(halves),
            Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
            Err(TryLockError::WouldBlock) => None,
        }
    }

    /// Does this while somebody reads.
    #[cfg(test)]
    pub(super) fn while_read(&self, work: impl FnOnce()) {
        let _reads = self.0.lock();
        work();
    }

    /// A copy of what is recorded, the older part first. Not for the engine's thread.
    pub fn copy(&self) -> Vec<TapeSegment> {
        // The engine's thread cannot write meanwhile: memory is looked for before.
        let mut copies = [(); 2].map(|()| (Vec::with_capacity(HALF), 0, Instant::default()));
        let halves = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let order = [1 - halves.present, halves.present];
        for (copy, index) in copies.iter_mut().zip(order) {
            let half = &halves.halves[index];
            copy.0.extend_from_slice(&half.bytes[..half.len]);
            (copy.1, copy.2) = (half.state, half.began);
        }
        drop(halves);
        let part = |(mut state, len, began): (Vec<u8>, usize, Instant)| {
            let steps = state.split_off(len.min(state.len()));
            TapeSegment { began, state, steps }
        };
        copies.into_iter().filter(|copy| !copy.0.is_empty()).map(part).collect()
    }
}

impl TapeHalves {
    fn append(&mut self, steps: &[u8]) {
        let half = &mut self.halves[self.present];
        // There is room: see `is_roomy`.
        if let Some(place) = half.bytes.get_mut(half.len..).and_then(|it| it.get_mut(..steps.len()))
        {
            place.copy_from_slice(steps);
            half.len += steps.len();
        }
    }

    /// Whether all that may wait finds a place.
    fn is_roomy(&self) -> bool {
        let half = &self.halves[self.present];
        half.bytes.len() - half.len >= WAITING
    }

    /// Whether the other half has begun with the state of `cluster`.
    fn begin(&mut self, cluster: &Cluster) -> bool {
        self.present = 1 - self.present;
        let half = &mut self.halves[self.present];
        let room = half.bytes.len() - WAITING;
        let state = cluster.save(&mut half.bytes[..room]).unwrap_or_default();
        (half.began, half.state, half.len) = (cluster.time(), state, state);
        state > 0
    }
}
