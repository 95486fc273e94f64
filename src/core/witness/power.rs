//! Fencing through relays that the witness controls, one in each node's power line.
//!
//! A node appends a request to its frames for as long as it wants the outcome. The witness appends
//! the answer to its health report. Without a request, frames do not grow.
//!
//! Only a node that holds the witness's vote, both before and after the frame, may cut power, and
//! never its own. While one node is off, and for [`HOLD`] afterwards, the other cannot be cut. At
//! start-up both nodes get power, and neither can be cut for [`HOLD`], because earlier cuts are not
//! stored.
//!
//! Relay 1 belongs to the first node in alphabetical order, and relay 2 to the second.
use crate::id::{Incarnation, NodeId};
use crate::time::{Duration, Instant};
use crate::wire::Header;
use serde::{Deserialize, Serialize};

/// The maximum number of relays.
pub const RELAYS: usize = 2;
/// The longest time that a node keeps running on stored charge after a cut.
pub const SETTLE: Duration = Duration::from_millis(1_000);
/// How long a node's power stays off after a cut.
pub const DARK: Duration = Duration::from_millis(5_000);
/// How long a node cannot be cut after power returns to the other one (`fence_hold`).
pub const HOLD: Duration = Duration::from_millis(30_000);
/// If power is still sensed this long after switching, the relay does not control that node.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(4_000);

/// A node's request to power-cycle another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct SwitchRequest {
    /// The voter number of the witness.
    pub witness: NodeId,
    /// The node to power-cycle.
    pub node: NodeId,
    /// Distinguishes this request from the previous one.
    pub number: u32,
    /// Only check that the relay exists, without switching it.
    pub test: bool,
}

impl SwitchRequest {
    /// Decodes a request from `rest`, the bytes after a body.
    pub fn behind(rest: &[u8]) -> Option<SwitchRequest> {
        postcard::from_bytes(rest).ok()
    }
}

/// A witness's answer to a [`SwitchRequest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct SwitchAnswer {
    /// The requesting node.
    pub to: NodeId,
    /// The request's number.
    pub number: u32,
    /// The outcome so far.
    pub outcome: SwitchOutcome,
}

impl SwitchAnswer {
    /// Finds the answer for `node` in `rest`, the bytes after a health report.
    pub fn to(node: NodeId, mut rest: &[u8]) -> Option<SwitchAnswer> {
        // There is at most one answer per relay.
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

/// The current outcome of a request. The refusals `NotHolder`, `Lately` and `Young` are temporary:
/// each frame that repeats the request is evaluated again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum SwitchOutcome {
    /// The test succeeded: there is a relay for this node.
    Ready,
    /// The relay has been switched, but the node may still be running.
    Cutting,
    /// The node is off.
    Off,
    /// The node was off and has power again.
    On,
    /// The relay was switched, but the loss of power was not confirmed.
    StillOn,
    /// Refused: there is no relay for this node.
    NoRelay,
    /// Refused: a node may not cut its own power.
    Yourself,
    /// Refused: the requester does not hold the vote.
    NotHolder,
    /// Refused: another cut is in progress or was too recent.
    Lately,
    /// Refused: the witness started recently and does not know its earlier cuts.
    Young,
}

impl SwitchOutcome {
    /// All outcomes, indexed by their numeric value.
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

    /// Whether repetitions of the request are ignored.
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

/// The state of the relays and of the requests. [`NONE`](Self::NONE) must be all zeros to take no
/// space in a microcontroller's flash, so avoid an `Option` whose `None` is not zero.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Relays {
    /// Whether the board has relays.
    fitted: bool,
    /// Whether power is sensed at each node.
    powered: [bool; RELAYS],
    /// When the latest power cut began.
    since: Option<Instant>,
    /// The index of the node that was cut last.
    cut: usize,
    /// Power was sensed before the cut, so the sensor must confirm the cut.
    was_powered: bool,
    /// Indexed by the requesting node.
    requests: [RequestSlot; RELAYS],
}

/// A node's latest request and its outcome.
#[derive(Clone, Copy, Debug, Hash)]
struct RequestSlot {
    /// Whether the slot holds a request.
    active: bool,
    incarnation: Incarnation,
    number: u32,
    outcome: SwitchOutcome,
}

impl RequestSlot {
    const EMPTY: RequestSlot = RequestSlot {
        active: false,
        incarnation: Incarnation(0),
        number: 0,
        outcome: SwitchOutcome::Ready,
    };
}

impl Relays {
    pub(super) const NONE: Relays = Relays {
        fitted: false,
        powered: [false; RELAYS],
        since: None,
        cut: 0,
        was_powered: false,
        requests: [RequestSlot::EMPTY; RELAYS],
    };

    /// Records the readings of the power sensors, and enables the relays.
    pub(super) fn set_powered(&mut self, powered: [bool; RELAYS]) {
        self.fitted = true;
        self.powered = powered;
    }

    /// Which nodes must be without power now.
    pub(super) fn switched_off(&self, now: Instant) -> [bool; RELAYS] {
        let mut switched_off = [false; RELAYS];
        if self.since.is_some_and(|since| now < since + DARK)
            && let Some(slot) = switched_off.get_mut(self.cut)
        {
            *slot = true;
        }
        switched_off
    }

    /// Handles the request, if any, in a fresh frame. `holds` is whether the sender holds the vote.
    pub(super) fn receive(
        &mut self,
        now: Instant,
        started: Instant,
        header: &Header,
        request: Option<SwitchRequest>,
        holds: bool,
    ) {
        let requester = header.node.index();
        let Some(request) = request else {
            if let Some(slot) = self.requests.get_mut(requester) {
                *slot = RequestSlot::EMPTY;
            }
            return;
        };
        let Some(known) = self.requests.get(requester) else { return };
        let (incarnation, number) = (header.incarnation, request.number);
        let same = known.active && (known.incarnation, known.number) == (incarnation, number);
        if same && known.outcome.is_final() {
            return;
        }
        let outcome = self.evaluate(now, started, header.node, request, holds);
        if outcome == SwitchOutcome::Cutting {
            (self.since, self.cut) = (Some(now), request.node.index());
            self.was_powered = self.is_powered(self.cut);
        }
        if let Some(slot) = self.requests.get_mut(requester) {
            *slot = RequestSlot { active: true, incarnation, number, outcome };
        }
    }

    fn is_powered(&self, index: usize) -> bool {
        self.powered.get(index).copied().unwrap_or(false)
    }

    fn evaluate(
        &self,
        now: Instant,
        started: Instant,
        requester: NodeId,
        request: SwitchRequest,
        holds: bool,
    ) -> SwitchOutcome {
        if !self.fitted || request.node.index() >= RELAYS {
            return SwitchOutcome::NoRelay;
        }
        if request.node == requester {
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

    /// Updates the outcome of the latest cut.
    pub(super) fn advance(&mut self, now: Instant) {
        let Some(since) = self.since else { return };
        let powered = self.was_powered && self.is_powered(self.cut);
        let elapsed = now.since(since);
        for slot in &mut self.requests {
            slot.outcome = match slot.outcome {
                SwitchOutcome::Cutting if elapsed >= CONFIRM_TIMEOUT && powered => {
                    SwitchOutcome::StillOn
                }
                SwitchOutcome::Cutting if elapsed >= SETTLE && elapsed < DARK && !powered => {
                    SwitchOutcome::Off
                }
                // Power has returned before the cut could be confirmed.
                SwitchOutcome::Cutting if elapsed >= DARK => SwitchOutcome::StillOn,
                SwitchOutcome::Off if elapsed >= DARK => SwitchOutcome::On,
                outcome => outcome,
            };
        }
    }

    /// When [`advance`](Self::advance) is due.
    pub(super) fn deadline(&self, now: Instant) -> Instant {
        let Some(since) = self.since else { return Instant::NEVER };
        let due = [SETTLE, CONFIRM_TIMEOUT, DARK].map(|after| since + after);
        due.into_iter().find(|at| now < *at).unwrap_or(Instant::NEVER)
    }

    /// The current answers, each with the incarnation of its recipient.
    pub(super) fn answers(&self) -> impl Iterator<Item = (Incarnation, SwitchAnswer)> {
        let nodes = NodeId::all().zip(&self.requests);
        nodes.filter(|(_, slot)| slot.active).map(|(to, slot)| {
            let RequestSlot { incarnation, number, outcome, .. } = *slot;
            (incarnation, SwitchAnswer { to, number, outcome })
        })
    }
}
