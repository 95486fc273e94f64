//! Replay: a new core gets the recorded inputs of an old one, and their outputs are compared.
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

/// Bytes of the stack on which a node is read.
const STACK: usize = 32 << 20;

/// One step, as the replay comes to it.
#[derive(Clone, Copy, Debug)]
pub struct ReplayStep<'a> {
    /// When.
    pub at: Instant,
    /// What.
    pub what: StepKind<'a>,
}

/// What happened in a step.
#[derive(Clone, Copy, Debug)]
pub enum StepKind<'a> {
    /// The core was told this.
    Told(Input<'a>),
    /// The core said this.
    Said(Output),
}

/// What a replay came to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Inputs that the core was given.
    pub inputs: u64,
    /// What it said, and had said before.
    pub outputs: u64,
    /// Where the two part; nothing after that was replayed.
    pub difference: Option<ReplayMismatch>,
}

/// Where a replay parts from what was recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplayMismatch {
    /// The core says something else (`None`: nothing).
    Said {
        /// When.
        at: Instant,
        /// What was recorded.
        recorded: Option<Output>,
        /// What the replay says.
        replayed: Option<Output>,
    },
    /// It says the same, but would go on from another state.
    State {
        /// When.
        at: Instant,
    },
}

impl Dump {
    /// Replays it. `look` is shown each step when the core has taken it or said it.
    ///
    /// # Errors
    /// [`Unreadable`]: another version has written it, or not all of it can be read.
    pub fn replay(
        &self,
        mut look: impl FnMut(&ReplayStep<'_>, &mut Cluster),
    ) -> Result<Replayed, Unreadable> {
        if !self.is_ours() {
            return Err(Unreadable::Version(self.head.version.clone()));
        }
        let mut done = Replayed::default();
        let mut node: Option<Box<Cluster>> = None;
        for part in &self.parts {
            let cluster = match &mut node {
                None => node.insert(restore(&part.state, self.text_len).ok_or_else(|| {
                    // Its checksum is right.
                    Unreadable::Version(self.head.version.clone())
                })?),
                Some(cluster) => {
                    if !is_at(cluster, &part.state) {
                        done.difference = Some(ReplayMismatch::State { at: cluster.time() });
                        return Ok(done);
                    }
                    cluster
                }
            };
            play(&part.steps, cluster, &mut done, &mut look)?;
            if done.difference.is_some() {
                break;
            }
        }
        Ok(done)
    }
}

/// The node whose state was saved, if this version would save it so, too.
fn restore(state: &[u8], text_len: u16) -> Option<Box<Cluster>> {
    static BLANKS: OnceLock<String> = OnceLock::new();
    let blanks = BLANKS.get_or_init(|| " ".repeat(usize::from(u16::MAX)));
    let blanks = blanks.get(..usize::from(text_len))?;
    // A node that is read field by field stands on the stack many times over.
    std::thread::scope(|scope| {
        let read = || Cluster::restore(state, blanks).map(Box::new);
        let reader = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, read);
        reader.ok()?.join().ok()?
    })
    .filter(|cluster| is_at(cluster, state))
}

fn is_at(cluster: &Cluster, state: &[u8]) -> bool {
    let mut now = vec![0; state.len()];
    cluster.save(&mut now) == Some(state.len()) && now == state
}

/// Replays the steps of one part.
fn play(
    mut steps: &[u8],
    cluster: &mut Cluster,
    done: &mut Replayed,
    look: &mut impl FnMut(&ReplayStep<'_>, &mut Cluster),
) -> Result<(), Unreadable> {
    let (mut changes, mut frame) = (DeltaCodec::new(), [0; FRAME_MAX]);
    while !steps.is_empty() {
        let read = postcard::take_from_bytes::<TapeEntry<'_>>(steps);
        let (entry, after) = read.map_err(|_| Unreadable::Damaged)?;
        steps = after;
        let recorded = match entry {
            TapeEntry::Quiet => None,
            TapeEntry::Said(output) => Some(output),
            input => {
                tell(input, cluster, &mut changes, look).ok_or(Unreadable::Damaged)?;
                done.inputs += 1;
                continue;
            }
        };
        let replayed = cluster.poll(&mut frame);
        let at = cluster.time();
        if recorded != replayed {
            done.difference = Some(ReplayMismatch::Said { at, recorded, replayed });
            return Ok(());
        }
        if let Some(output) = replayed {
            done.outputs += 1;
            look(&ReplayStep { at, what: StepKind::Said(output) }, cluster);
        }
    }
    Ok(())
}

/// Gives the core an input; `None`: it cannot be read.
fn tell(
    entry: TapeEntry<'_>,
    cluster: &mut Cluster,
    changes: &mut DeltaCodec,
    look: &mut impl FnMut(&ReplayStep<'_>, &mut Cluster),
) -> Option<()> {
    let mut give = |after: Duration, input: Input<'_>| {
        let at = cluster.time() + after;
        cluster.handle(at, input);
        look(&ReplayStep { at, what: StepKind::Told(input) }, cluster);
    };
    match entry {
        TapeEntry::Told(after, input) => give(after, input),
        TapeEntry::Keys(after, numbers) => {
            let keys: Keys = postcard::from_bytes(numbers).ok()?;
            give(after, Input::Keys { keys: &keys });
        }
        TapeEntry::Frame(after, came) => {
            let bytes = frame(changes, came)?;
            give(after, Input::Frame { link: came.link, bytes: &bytes });
        }
        TapeEntry::Observed(after, group, what, holds) => {
            let at = cluster.time() + after;
            cluster.observe(at, group, what, holds);
            look(&ReplayStep { at, what: StepKind::Told(Input::Tick) }, cluster);
        }
        TapeEntry::Quiet | TapeEntry::Said(_) => {}
    }
    Some(())
}

/// A frame as it came, but sealed with a key that everybody knows. What no key had opened no key
/// opens now, either.
fn frame(changes: &mut DeltaCodec, came: RecordedFrame<'_>) -> Option<Vec<u8>> {
    let mut kept = changes.read(came.slot, came.change)?.to_vec();
    if let Some(len) = came.closed {
        kept.resize(usize::from(len), 0);
        return Some(kept);
    }
    let (head, text) = kept.split_at_checked(HEADER_LEN)?;
    // A header is read only where a seal follows.
    let whole = [head, text, &[0; SEAL_LEN]].concat();
    let mut sealed: FrameBuf = [0; FRAME_MAX];
    let len = seal_for_replay(&Header::decode(&whole).ok()?, text, &mut sealed)?;
    sealed.get(..len).map(<[u8]>::to_vec)
}
