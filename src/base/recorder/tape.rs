//! A node whose steps are recorded, and the buffer that holds them.
//!
//! The engine's thread must never block. It writes steps to a small private buffer, and moves them
//! to the [`Tape`] when no reader holds the lock. Nothing is allocated after the start.
use super::delta::{CHANGE_MAX, DeltaCodec, FrameDelta, SLOTS};
use super::entry::{RecordedFrame, TapeEntry};
use heapless::Vec as Bounded;
use latido_core::Cluster;
use latido_core::Reception;
use latido_core::id::LinkId;
use latido_core::io::{Input, Output};
use latido_core::limits::FRAME_MAX;
use latido_core::time::{Duration, Instant};
use latido_core::wire::{FrameBuf, HEADER_LEN, Header};
use serde::{Deserialize, Serialize};
use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};

/// The size of each half of the tape, in bytes.
const HALF: usize = 120 << 10;
/// The size of the buffer for steps that are not on the tape yet.
const PENDING_MAX: usize = 8 << 10;
/// The maximum size of an encoded step.
const STEP_MAX: usize = CHANGE_MAX + 64;

/// A node whose inputs and outputs are recorded.
///
/// Drive it like a [`Cluster`], whose read-only methods are available through `Deref`. Call
/// [`keep`](Self::keep) at the end of each iteration of the event loop.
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

    /// A handle with which another thread can read the recording.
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
                    // Cannot fail: a decoded frame always fits in the buffer.
                    opened = [head, shown].iter().all(|part| text.extend_from_slice(part).is_ok());
                });
                recorder.frame(after, link, bytes, opened);
                return;
            }
            Input::Keys { keys } => {
                let mut numbers = [0; 64];
                let numbers = postcard::to_slice(keys, &mut numbers).map(|written| &*written);
                recorder.pending.push(&TapeEntry::Keys(after, numbers.unwrap_or_default()));
            }
            input => recorder.pending.push(&TapeEntry::Input(after, input)),
        }
        cluster.handle(now, input);
    }

    /// As [`Cluster::poll`].
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        self.recorder.make_room(&self.cluster);
        let output = self.cluster.poll(frame);
        self.recorder.pending.push(&output.map_or(TapeEntry::NoOutput, TapeEntry::Output));
        output
    }

    /// Calls [`Cluster::received`]. The call is not recorded, because it does not affect a replay.
    pub fn received(&mut self) -> Option<Reception> {
        self.cluster.received()
    }

    /// Flushes the pending steps to the tape, unless a reader holds the lock.
    pub fn keep(&mut self) {
        self.recorder.keep(&self.cluster);
    }
}

struct TapeWriter {
    tape: Tape,
    pending: PendingSteps,
    changes: DeltaCodec,
    /// Scratch space for the current frame's plaintext and its delta.
    text: Box<Bounded<u8, FRAME_MAX>>,
    change: Box<FrameDelta>,
}

/// Steps that are not on the tape yet.
struct PendingSteps {
    bytes: Box<[u8]>,
    len: usize,
    /// A step was dropped, so the tape must restart from a new snapshot.
    lost: bool,
}

impl PendingSteps {
    fn push(&mut self, entry: &TapeEntry<'_>) {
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
            // `lost` makes the first flush write a snapshot.
            pending: PendingSteps { bytes: prefaulted(PENDING_MAX), len: 0, lost: true },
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
        // Cap the length: the core treats all oversized frames alike.
        let len = bytes.len().min(FRAME_MAX + 1) as u16;
        let recorded = RecordedFrame {
            link,
            slot,
            rejected_len: (!opened).then_some(len),
            change: &self.change,
        };
        self.pending.push(&TapeEntry::Frame(after, recorded));
    }

    /// Flushes if the next step might not fit. Call it only between steps, as it may snapshot.
    fn make_room(&mut self, cluster: &Cluster) {
        if self.pending.bytes.len() - self.pending.len < STEP_MAX {
            self.keep(cluster);
        }
    }

    fn keep(&mut self, cluster: &Cluster) {
        let Some(mut tape) = self.tape.try_lock() else { return };
        let PendingSteps { bytes, len, lost } = &mut self.pending;
        if *lost {
            tape.halves.iter_mut().for_each(|half| half.len = 0);
        } else {
            tape.append(&bytes[..*len]);
        }
        *len = 0;
        if *lost || !tape.has_room() {
            *lost = !tape.switch_half(cluster);
            self.changes.forget();
        }
    }
}

/// Allocates a buffer and touches its pages, so that the engine's thread has no page faults later.
fn prefaulted(len: usize) -> Box<[u8]> {
    vec![0xff; len].into_boxed_slice()
}

/// A recording of the last few minutes of a node's activity.
#[derive(Clone)]
pub struct Tape(Arc<Mutex<TapeHalves>>);

struct TapeHalves {
    halves: [TapeHalf; 2],
    /// The index of the half being written.
    current: usize,
}

/// A snapshot and the steps after it.
struct TapeHalf {
    began: Instant,
    /// The length of the snapshot at the start of `bytes`.
    state: usize,
    len: usize,
    bytes: Box<[u8]>,
}

/// A snapshot and the steps after it, which can be replayed on their own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TapeSegment {
    /// The time of the snapshot.
    pub began: Instant,
    /// The snapshot, from [`Cluster::save`].
    #[serde(with = "super::record::bytes")]
    pub state: Vec<u8>,
    /// The encoded steps.
    #[serde(with = "super::record::bytes")]
    pub steps: Vec<u8>,
}

impl Default for Tape {
    fn default() -> Tape {
        let half =
            || TapeHalf { began: Instant::default(), state: 0, len: 0, bytes: prefaulted(HALF) };
        Tape(Arc::new(Mutex::new(TapeHalves { halves: [half(), half()], current: 0 })))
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

    /// Runs `work` while holding the lock, like a slow reader.
    #[cfg(test)]
    pub(super) fn while_read(&self, work: impl FnOnce()) {
        let _reads = self.0.lock();
        work();
    }

    /// Copies the recorded segments, oldest first. Do not call this on the engine's thread.
    pub fn copy(&self) -> Vec<TapeSegment> {
        // Allocate first, because the engine's thread cannot flush while the lock is held.
        let mut copies = [(); 2].map(|()| (Vec::with_capacity(HALF), 0, Instant::default()));
        let halves = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let order = [1 - halves.current, halves.current];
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
        let half = &mut self.halves[self.current];
        // There is room: see `has_room`.
        if let Some(place) = half.bytes.get_mut(half.len..).and_then(|it| it.get_mut(..steps.len()))
        {
            place.copy_from_slice(steps);
            half.len += steps.len();
        }
    }

    /// Whether a full buffer of pending steps still fits.
    fn has_room(&self) -> bool {
        let half = &self.halves[self.current];
        half.bytes.len() - half.len >= PENDING_MAX
    }

    /// Switches to the other half and writes a snapshot there. Returns false if that does not fit.
    fn switch_half(&mut self, cluster: &Cluster) -> bool {
        self.current = 1 - self.current;
        let half = &mut self.halves[self.current];
        let room = half.bytes.len() - PENDING_MAX;
        let state = cluster.save(&mut half.bytes[..room]).unwrap_or_default();
        (half.began, half.state, half.len) = (cluster.time(), state, state);
        state > 0
    }
}
