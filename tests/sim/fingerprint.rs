//! A hash of all outputs of a run, for checking that a change does not alter the core's behaviour.
//!
//! It covers each output with its time, all frames and saved states, and all deadlines. Events have
//! a separate hash, because their text can change without affecting behaviour.
use std::fmt::{self, Debug, Write};

/// The hashes of one run, or of a sequence of runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint {
    /// The hash of everything but events.
    pub outputs: u64,
    /// The hash of the events.
    pub events: u64,
}

impl Default for Fingerprint {
    fn default() -> Fingerprint {
        Fingerprint { outputs: BASIS, events: BASIS }
    }
}

impl Debug for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "done {:016x}, told {:016x}", self.outputs, self.events)
    }
}

/// FNV-1a on eight bytes at a time. Unlike `DefaultHasher`, it is the same for every compiler.
const BASIS: u64 = 0xcbf2_9ce4_8422_2325;
const PRIME: u64 = 0x0000_0100_0000_01b3;

struct HashWriter<'a>(&'a mut u64);

impl Write for HashWriter<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        bytes(self.0, text.as_bytes());
        Ok(())
    }
}

fn number(hash: &mut u64, number: u64) {
    // The shift mixes the high bits into the low bits, which multiplication alone never does.
    *hash = (*hash ^ number).wrapping_mul(PRIME);
    *hash ^= *hash >> 29;
}

fn bytes(hash: &mut u64, bytes: &[u8]) {
    number(hash, bytes.len() as u64);
    for piece in bytes.chunks(8) {
        let mut word = [0; 8];
        word[..piece.len()].copy_from_slice(piece);
        number(hash, u64::from_le_bytes(word));
    }
}

impl Fingerprint {
    /// Adds an output or a deadline.
    pub(super) fn act(&mut self, now: u64, node: usize, what: &impl Debug) {
        number(&mut self.outputs, now);
        number(&mut self.outputs, node as u64);
        let _ = write!(HashWriter(&mut self.outputs), "{what:?}");
    }

    /// Adds a frame or a saved state.
    pub(super) fn bytes(&mut self, written: &[u8]) {
        bytes(&mut self.outputs, written);
    }

    /// Adds an event.
    pub(super) fn add_event(&mut self, now: u64, node: usize, what: &impl Debug) {
        number(&mut self.events, now);
        number(&mut self.events, node as u64);
        let _ = write!(HashWriter(&mut self.events), "{what:?}");
    }

    /// Appends the fingerprint of another run.
    pub fn and(self, next: Fingerprint) -> Fingerprint {
        let mut both = self;
        number(&mut both.outputs, next.outputs);
        number(&mut both.events, next.events);
        both
    }
}
