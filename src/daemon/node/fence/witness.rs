//! Fencing through a relay on a witness. Heartbeats carry both the request and the reply.
use super::program::FenceAction;
use super::relay::ActionResult;
use latido_core::id::NodeId;
use latido_core::witness::power::{SwitchOutcome, SwitchRequest};
use latido_messages::{Message, msg};
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Polling interval for the reply.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Marks a request as pending.
const ASKED: u64 = 1 << 63;
/// Marks a request as a test.
const TEST: u64 = 1 << 62;

/// State shared by the engine's thread and the fencing threads. Lock-free for the engine.
#[derive(Debug, Default)]
pub struct PowerMailbox {
    /// Pending flag, test flag, witness, node and request number.
    request: AtomicU64,
    /// The request number and the outcome's one-based index.
    answer: AtomicU64,
    numbers: AtomicU32,
    /// Allows one request at a time.
    turn: Mutex<()>,
}

impl PowerMailbox {
    /// The pending request. Called by the engine: never blocks or allocates.
    pub fn wanted(&self) -> Option<SwitchRequest> {
        let word = self.request.load(Ordering::Acquire);
        let node = |shift: u32| NodeId::new(usize::from((word >> shift).to_le_bytes()[0]));
        (word & ASKED != 0).then_some(())?;
        Some(SwitchRequest {
            witness: node(40)?,
            node: node(32)?,
            number: word as u32, // cast: higher bits hold the rest
            test: word & TEST != 0,
        })
    }

    /// Stores the witness's reply. Called by the engine.
    pub fn answered(&self, number: u32, outcome: SwitchOutcome) {
        let place =
            SwitchOutcome::ALL.iter().position(|known| *known == outcome).unwrap_or_default();
        let place = u64::try_from(place + 1).unwrap_or_default();
        self.answer.store(u64::from(number) << 8 | place, Ordering::Release);
    }

    fn ask(&self, witness: NodeId, node: NodeId, test: bool) -> u32 {
        let number = self.numbers.fetch_add(1, Ordering::Relaxed);
        let [witness, node] = [witness, node].map(|node| u64::from(u8::from(node)));
        let test = if test { TEST } else { 0 };
        let word = ASKED | test | witness << 40 | node << 32 | u64::from(number);
        self.request.store(word, Ordering::Release);
        number
    }

    fn answer(&self, number: u32) -> Option<SwitchOutcome> {
        let word = self.answer.load(Ordering::Acquire);
        let [place, ..] = word.to_le_bytes();
        let ours = word >> 8 == u64::from(number);
        SwitchOutcome::ALL.get(usize::from(place).checked_sub(1)?).copied().filter(|_| ours)
    }
}

/// A relay on a witness that switches one node's power.
pub(super) struct WitnessRelay {
    pub(super) witness: NodeId,
    pub(super) node: NodeId,
    pub(super) post: Arc<PowerMailbox>,
}

impl WitnessRelay {
    /// Sends the request until `deadline` or until `aborts` returns true. The witness restores the
    /// power by itself.
    pub(super) fn act(
        &self,
        action: FenceAction,
        deadline: Instant,
        aborts: &dyn Fn() -> bool,
    ) -> ActionResult {
        let test = matches!(action, FenceAction::Monitor | FenceAction::Status);
        let turn = self.post.turn.lock().unwrap_or_else(PoisonError::into_inner);
        let number = self.post.ask(self.witness, self.node, test);
        let mut latest = None;
        let operation = loop {
            latest = self.post.answer(number).or(latest);
            match latest {
                Some(SwitchOutcome::Ready | SwitchOutcome::Off | SwitchOutcome::On) => {
                    break ActionResult::Done(None);
                }
                Some(SwitchOutcome::StillOn | SwitchOutcome::NoRelay | SwitchOutcome::Yourself) => {
                    break ActionResult::Failed(why(latest));
                }
                // Keep waiting after any other outcome, which may be temporary.
                _ if aborts() => break ActionResult::Aborted,
                _ if Instant::now() >= deadline => break ActionResult::Failed(why(latest)),
                _ => std::thread::sleep(POLL_INTERVAL),
            }
        };
        self.post.request.store(0, Ordering::Release);
        drop(turn);
        operation
    }
}

/// The error message shown after the witness's name.
fn why(outcome: Option<SwitchOutcome>) -> Message {
    match outcome {
        None => msg!(fence_witness_silent),
        Some(SwitchOutcome::StillOn) => {
            msg!(fence_witness_still_on)
        }
        Some(SwitchOutcome::NoRelay) => msg!(fence_witness_no_relay),
        Some(SwitchOutcome::NotHolder) => msg!(fence_witness_not_holder),
        Some(SwitchOutcome::Lately) => msg!(fence_witness_recently_cut),
        Some(SwitchOutcome::Young) => msg!(fence_witness_just_started),
        Some(
            SwitchOutcome::Yourself
            | SwitchOutcome::Cutting
            | SwitchOutcome::Ready
            | SwitchOutcome::Off
            | SwitchOutcome::On,
        ) => msg!(fence_witness_late),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(index: usize) -> NodeId {
        NodeId::new(index).expect("in range")
    }

    fn remote() -> WitnessRelay {
        WitnessRelay { witness: node(7), node: node(1), post: Arc::default() }
    }

    /// Simulates the engine, replying to the request with `answers` in order.
    fn played(
        action: FenceAction,
        limit: u64,
        answers: &'static [SwitchOutcome],
    ) -> (ActionResult, Option<SwitchRequest>) {
        let remote = remote();
        let post = remote.post.clone();
        let engine = std::thread::spawn(move || {
            let request = loop {
                match post.wanted() {
                    Some(request) => break request,
                    None => std::thread::yield_now(),
                }
            };
            // A reply to another request is ignored.
            post.answered(request.number.wrapping_sub(1), SwitchOutcome::Off);
            for outcome in answers {
                std::thread::sleep(POLL_INTERVAL * 3);
                post.answered(request.number, *outcome);
            }
            request
        });
        let deadline = Instant::now() + Duration::from_millis(limit);
        let operation = remote.act(action, deadline, &|| false);
        let request = engine.join().expect("joined");
        assert_eq!(remote.post.wanted(), None, "nothing is asked any more");
        (operation, Some(request))
    }

    #[test]
    fn it_waits_until_the_witness_says_off() {
        let answers = &[SwitchOutcome::NotHolder, SwitchOutcome::Cutting, SwitchOutcome::Off];
        let (action, request) = played(FenceAction::Reset, 20_000, answers);
        assert!(matches!(action, ActionResult::Done(None)));
        let asked = request.map(|request| (request.witness, request.node, request.test));
        assert_eq!(asked, Some((node(7), node(1), false)));
        let (action, request) = played(FenceAction::Monitor, 20_000, &[SwitchOutcome::Ready]);
        assert!(matches!(action, ActionResult::Done(None)));
        assert_eq!(request.map(|request| request.test), Some(true));
    }

    #[test]
    fn a_lasting_refusal_gives_its_reason() {
        for (answers, why) in [
            (&[][..], "no response"),
            (&[SwitchOutcome::NotHolder], "from a node whose lease it voted for"),
            (&[SwitchOutcome::Cutting, SwitchOutcome::StillOn], "still detects power"),
            (&[SwitchOutcome::NoRelay], "no relay for this node"),
        ] {
            let (action, _) = played(FenceAction::Reset, 300, answers);
            let ActionResult::Failed(input) = action else { panic!("{why}: not failed") };
            assert!(input.contains(why), "{input}");
        }
    }
}
