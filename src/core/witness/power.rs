//! Fencing through the witness: a relay in each node's power line, and whom it obeys.
//!
//! A node asks behind the body of its frames, as long as it wants to know what comes of it; the
//! answer stands behind what the witness says of its board. Nobody's frames grow while nobody asks.
//!
//! **Only the lease holder is obeyed**: a node to which this witness's vote was bound before the
//! frame came, and still is; never about itself. **Never both**: while one node is dark, and for
//! [`HOLD`] after that, the other one keeps its power; so it does for as long after a start, for
//! what was cut before is forgotten then. A start finds both relays released: both have power.
//!
//! Relay 1 is in the power line of the first node of the list (by the alphabet), relay 2 in that of
//! the second.
use crate::id::{Incarnation, NodeId};
use crate::time::{Duration, Instant};
use crate::wire::Header;
use serde::{Deserialize, Serialize};

/// Relays that a witness may have.
pub const RELAYS: usize = 2;
/// What is stored in a node keeps it running for so long at most.
pub const SETTLE: Duration = Duration::from_millis(1_000);
/// How long a node is without power.
pub const DARK: Duration = Duration::from_millis(5_000);
/// After one node had its power back, the other one keeps its own for so long: `fence_hold`.
pub const HOLD: Duration = Duration::from_millis(30_000);
/// Where power is still seen so long after the relay was switched, it is not this node's.
const PROOF: Duration = Duration::from_millis(4_000);

/// What a node asks of a witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct SwitchRequest {
    /// Which witness, by its number among the voters.
    pub witness: NodeId,
    /// Whose power is to be cut for a moment.
    pub node: NodeId,
    /// Tells this request from the one before.
    pub number: u32,
    /// Nothing is to be done: could it be?
    pub test: bool,
}

impl SwitchRequest {
    /// What follows a node's body, if it is this.
    pub fn behind(rest: &[u8]) -> Option<SwitchRequest> {
        postcard::from_bytes(rest).ok()
    }
}

/// What a witness answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct SwitchAnswer {
    /// To whom.
    pub to: NodeId,
    /// To which request.
    pub number: u32,
    /// What came of it.
    pub outcome: SwitchOutcome,
}

impl SwitchAnswer {
    /// The answer to `node` among those that follow what a witness says of its board.
    pub fn to(node: NodeId, mut rest: &[u8]) -> Option<SwitchAnswer> {
        // Two nodes at most have asked.
        for _ in 0..RELAYS {
            let (answer, after) = postcard::take_from_bytes::<SwitchAnswer>(rest).ok()?;
            if answer.to == node {
                return Some(answer);
            }
            rest = after;
        }
        None
    }
}

/// What came of a request, so far. A refusal may end by itself: the request is judged anew with
/// every frame that repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum SwitchOutcome {
    /// To a test: there is a relay for this node.
    Ready,
    /// The relay is switched; the node may still run.
    Cutting,
    /// It is off.
    Off,
    /// It was off, and has its power back.
    On,
    /// The relay was switched, but power was seen all the same.
    StillOn,
    /// Refused: there is no relay for this node.
    NoRelay,
    /// Refused: nobody has itself switched off.
    Yourself,
    /// Refused: the vote is not bound to who asks.
    NotHolder,
    /// Refused: a node was cut lately, or is now.
    Lately,
    /// Refused: the witness has started lately, and does not know what it cut before.
    Young,
}

impl SwitchOutcome {
    /// All of them; the place of each is its number.
    pub const ALL: [SwitchOutcome; 10] = [
        SwitchOutcome::Ready,
        SwitchOutcome::Cutting,
        SwitchOutcome::Off,
        SwitchOutcome::On,
        SwitchOutcome::StillOn,
        SwitchOutcome::NoRelay,
        SwitchOutcome::Yourself,
        SwitchOutcome::NotHolder,
        SwitchOutcome::Lately,
        SwitchOutcome::Young,
    ];

    /// Whether the same request is never judged again.
    const fn is_final(self) -> bool {
        match self {
            SwitchOutcome::Ready
            | SwitchOutcome::Cutting
            | SwitchOutcome::Off
            | SwitchOutcome::On
            | SwitchOutcome::StillOn
            | SwitchOutcome::NoRelay
            | SwitchOutcome::Yourself => true,
            SwitchOutcome::NotHolder | SwitchOutcome::Lately | SwitchOutcome::Young => false,
        }
    }
}

/// The relays, and who has asked for what. (No `Option` but of numbers: [`NONE`](Self::NONE) must
/// be all zeros, or a microcontroller keeps a picture of its whole memory in its flash.)
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Relays {
    /// There are some.
    fitted: bool,
    /// Nodes whose power is seen.
    lit: [bool; RELAYS],
    /// When the latest cut began.
    since: Option<Instant>,
    /// The place of the node that was cut.
    cut: usize,
    /// Its power was seen before: its end must be seen, too.
    seen: bool,
    /// By the number of who asked.
    asked: [Asked; RELAYS],
}

/// The newest request of a node, and what came of it.
#[derive(Clone, Copy, Debug, Hash)]
struct Asked {
    /// There is one.
    stands: bool,
    incarnation: Incarnation,
    number: u32,
    outcome: SwitchOutcome,
}

impl Asked {
    const NOTHING: Asked = Asked {
        stands: false,
        incarnation: Incarnation(0),
        number: 0,
        outcome: SwitchOutcome::Ready,
    };
}

impl Relays {
    pub(super) const NONE: Relays = Relays {
        fitted: false,
        lit: [false; RELAYS],
        since: None,
        cut: 0,
        seen: false,
        asked: [Asked::NOTHING; RELAYS],
    };

    /// There are relays, and this is seen of the nodes' power.
    pub(super) fn see(&mut self, lit: [bool; RELAYS]) {
        self.fitted = true;
        self.lit = lit;
    }

    /// Which nodes are to be without power now.
    pub(super) fn dark(&self, now: Instant) -> [bool; RELAYS] {
        let mut dark = [false; RELAYS];
        if self.since.is_some_and(|since| now < since + DARK)
            && let Some(place) = dark.get_mut(self.cut)
        {
            *place = true;
        }
        dark
    }

    /// A fresh frame of a node, newer than every one before, with or without a request. `holds`:
    /// our vote is bound to it.
    pub(super) fn hear(
        &mut self,
        now: Instant,
        started: Instant,
        header: &Header,
        request: Option<SwitchRequest>,
        holds: bool,
    ) {
        let asker = header.node.index();
        let Some(request) = request else {
            if let Some(place) = self.asked.get_mut(asker) {
                *place = Asked::NOTHING;
            }
            return;
        };
        let Some(known) = self.asked.get(asker) else { return };
        let (incarnation, number) = (header.incarnation, request.number);
        let same = known.stands && (known.incarnation, known.number) == (incarnation, number);
        if same && known.outcome.is_final() {
            return;
        }
        let outcome = self.judge(now, started, header.node, request, holds);
        if outcome == SwitchOutcome::Cutting {
            (self.since, self.cut) = (Some(now), request.node.index());
            self.seen = self.sees(self.cut);
        }
        if let Some(place) = self.asked.get_mut(asker) {
            *place = Asked { stands: true, incarnation, number, outcome };
        }
    }

    fn sees(&self, place: usize) -> bool {
        self.lit.get(place).copied().unwrap_or(false)
    }

    fn judge(
        &self,
        now: Instant,
        started: Instant,
        asker: NodeId,
        request: SwitchRequest,
        holds: bool,
    ) -> SwitchOutcome {
        if !self.fitted || request.node.index() >= RELAYS {
            return SwitchOutcome::NoRelay;
        }
        if request.node == asker {
            return SwitchOutcome::Yourself;
        }
        if request.test {
            return SwitchOutcome::Ready;
        }
        if !holds {
            return SwitchOutcome::NotHolder;
        }
        if now < started + HOLD {
            return SwitchOutcome::Young;
        }
        let hold = if self.cut == request.node.index() { Duration::ZERO } else { HOLD };
        let held = self.since.is_some_and(|since| now < since + DARK + hold);
        if held { SwitchOutcome::Lately } else { SwitchOutcome::Cutting }
    }

    /// What has become of the latest cut by `now`.
    pub(super) fn turn(&mut self, now: Instant) {
        let Some(since) = self.since else { return };
        let lit = self.seen && self.sees(self.cut);
        let gone = now.since(since);
        for asked in &mut self.asked {
            asked.outcome = match asked.outcome {
                SwitchOutcome::Cutting if gone >= PROOF && lit => SwitchOutcome::StillOn,
                SwitchOutcome::Cutting if gone >= SETTLE && gone < DARK && !lit => {
                    SwitchOutcome::Off
                }
                // Nobody has looked in time: nothing is proven.
                SwitchOutcome::Cutting if gone >= DARK => SwitchOutcome::StillOn,
                SwitchOutcome::Off if gone >= DARK => SwitchOutcome::On,
                outcome => outcome,
            };
        }
    }

    /// When [`turn`](Self::turn) is due.
    pub(super) fn deadline(&self, now: Instant) -> Instant {
        let Some(since) = self.since else { return Instant::NEVER };
        let due = [SETTLE, PROOF, DARK].map(|after| since + after);
        due.into_iter().find(|at| now < *at).unwrap_or(Instant::NEVER)
    }

    /// What is to be said to whom, by its incarnation.
    pub(super) fn answers(&self) -> impl Iterator<Item = (Incarnation, SwitchAnswer)> {
        let nodes = NodeId::all().zip(&self.asked);
        nodes.filter(|(_, asked)| asked.stands).map(|(to, asked)| {
            let Asked { incarnation, number, outcome, .. } = *asked;
            (incarnation, SwitchAnswer { to, number, outcome })
        })
    }
}
