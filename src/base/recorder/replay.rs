//! Replay of recorded inputs into a new core, whose outputs are compared with the recorded outputs.
use super::delta::DeltaCodec;
use super::entry::{RecordedFrame, TapeEntry};
use super::record::{Dump, Unreadable};
use latido_core::io::{Input, Output};
use latido_core::limits::FRAME_MAX;
use latido_core::seal::Keys;
use latido_core::time::{Duration, Instant};
use latido_core::wire::{FrameBuf, HEADER_LEN, Header, SEAL_LEN};
use latido_core::{Cluster, seal_for_replay};
use std::sync::OnceLock;

/// The stack size of the thread that deserialises a node.
const STACK: usize = 32 << 20;

/// One step of a replay.
#[derive(Clone, Copy, Debug)]
pub struct ReplayStep<'a> {
    /// The node's time.
    pub at: Instant,
    /// The input or output.
    pub what: StepKind<'a>,
}

/// What happened in a step.
#[derive(Clone, Copy, Debug)]
pub enum StepKind<'a> {
    /// The core received this input.
    Input(Input<'a>),
    /// The core produced this output.
    Output(Output),
}

/// The result of a replay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Replayed {
    /// The number of inputs replayed.
    pub inputs: u64,
    /// The number of outputs that matched the record.
    pub outputs: u64,
    /// The first mismatch, at which the replay stopped.
    pub difference: Option<ReplayMismatch>,
}

/// A difference between the replay and the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplayMismatch {
    /// The outputs differ. `None` means that there was no output.
    Output {
        /// The node's time.
        at: Instant,
        /// The recorded output.
        recorded: Option<Output>,
        /// The replay's output.
        replayed: Option<Output>,
    },
    /// The outputs match, but the state differs from the next snapshot.
    State {
        /// The node's time.
        at: Instant,
    },
}

impl Dump {
    /// Replays the record, and calls `on_step` after each input and output.
    ///
    /// # Errors
    /// [`Unreadable`] if the record is damaged or from an incompatible version.
    pub fn replay(
        &self,
        mut on_step: impl FnMut(&ReplayStep<'_>, &mut Cluster),
    ) -> Result<Replayed, Unreadable> {
        if !self.is_ours() {
            return Err(Unreadable::Version(self.head.version.clone()));
        }
        let mut done = Replayed::default();
        let mut node: Option<Box<Cluster>> = None;
        for part in &self.parts {
            let cluster = match &mut node {
                None => node.insert(restore(&part.state, self.text_len).ok_or_else(|| {
                    // The checksum was valid, so the snapshot format must differ.
                    Unreadable::Version(self.head.version.clone())
                })?),
                Some(cluster) => {
                    if !matches_snapshot(cluster, &part.state) {
                        done.difference = Some(ReplayMismatch::State { at: cluster.time() });
                        return Ok(done);
                    }
                    cluster
                }
            };
            play(&part.steps, cluster, &mut done, &mut on_step)?;
            if done.difference.is_some() {
                break;
            }
        }
        Ok(done)
    }
}

/// Restores a snapshot, provided that this version saves the result as the same bytes.
fn restore(state: &[u8], text_len: u16) -> Option<Box<Cluster>> {
    static BLANKS: OnceLock<String> = OnceLock::new();
    let blanks = BLANKS.get_or_init(|| " ".repeat(usize::from(u16::MAX)));
    let blanks = blanks.get(..usize::from(text_len))?;
    // Use a thread with a big stack: deserialisation makes many copies of the large `Cluster`.
    std::thread::scope(|scope| {
        let read = || Cluster::restore(state, blanks).map(Box::new);
        let reader = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, read);
        reader.ok()?.join().ok()?
    })
    .filter(|cluster| matches_snapshot(cluster, state))
}

fn matches_snapshot(cluster: &Cluster, state: &[u8]) -> bool {
    let mut now = vec![0; state.len()];
    cluster.save(&mut now) == Some(state.len()) && now == state
}

/// Replays the steps of one tape segment.
fn play(
    mut steps: &[u8],
    cluster: &mut Cluster,
    done: &mut Replayed,
    on_step: &mut impl FnMut(&ReplayStep<'_>, &mut Cluster),
) -> Result<(), Unreadable> {
    let (mut changes, mut frame) = (DeltaCodec::new(), [0; FRAME_MAX]);
    while !steps.is_empty() {
        let read = postcard::take_from_bytes::<TapeEntry<'_>>(steps);
        let (entry, after) = read.map_err(|_| Unreadable::Damaged)?;
        steps = after;
        let recorded = match entry {
            TapeEntry::NoOutput => None,
            TapeEntry::Output(output) => Some(output),
            input => {
                replay_input(input, cluster, &mut changes, on_step).ok_or(Unreadable::Damaged)?;
                done.inputs += 1;
                continue;
            }
        };
        let replayed = cluster.poll(&mut frame);
        let at = cluster.time();
        if recorded != replayed {
            done.difference = Some(ReplayMismatch::Output { at, recorded, replayed });
            return Ok(());
        }
        if let Some(output) = replayed {
            done.outputs += 1;
            on_step(&ReplayStep { at, what: StepKind::Output(output) }, cluster);
        }
    }
    Ok(())
}

/// Passes a recorded input to the core. Returns `None` if it cannot be decoded.
fn replay_input(
    entry: TapeEntry<'_>,
    cluster: &mut Cluster,
    changes: &mut DeltaCodec,
    on_step: &mut impl FnMut(&ReplayStep<'_>, &mut Cluster),
) -> Option<()> {
    let mut give = |after: Duration, input: Input<'_>| {
        let at = cluster.time() + after;
        cluster.handle(at, input);
        on_step(&ReplayStep { at, what: StepKind::Input(input) }, cluster);
    };
    match entry {
        TapeEntry::Input(after, input) => give(after, input),
        TapeEntry::Keys(after, numbers) => {
            let keys: Keys = postcard::from_bytes(numbers).ok()?;
            give(after, Input::Keys { keys: &keys });
        }
        TapeEntry::Frame(after, recorded) => {
            let bytes = frame(changes, recorded)?;
            give(after, Input::Frame { link: recorded.link, bytes: &bytes });
        }
        TapeEntry::NoOutput | TapeEntry::Output(_) => {}
    }
    Some(())
}

/// Rebuilds a received frame. An authentic one is sealed with a well-known key, and any other fails
/// authentication again.
fn frame(changes: &mut DeltaCodec, recorded: RecordedFrame<'_>) -> Option<Vec<u8>> {
    let mut kept = changes.read(recorded.slot, recorded.change)?.to_vec();
    if let Some(len) = recorded.rejected_len {
        kept.resize(usize::from(len), 0);
        return Some(kept);
    }
    let (head, text) = kept.split_at_checked(HEADER_LEN)?;
    // `Header::decode` requires room for a seal.
    let whole = [head, text, &[0; SEAL_LEN]].concat();
    let mut sealed: FrameBuf = [0; FRAME_MAX];
    let len = seal_for_replay(&Header::decode(&whole).ok()?, text, &mut sealed)?;
    sealed.get(..len).map(<[u8]>::to_vec)
}
