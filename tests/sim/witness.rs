//! Simulated witnesses: voters that run no groups and keep no state across restarts.
use super::machine::SOCKET_BUFFER;
use super::trace::TraceLine;
use super::world::{SimEvent, World};
use latido_core::id::{Incarnation, LinkId};
use latido_core::limits::FRAME_MAX;
use latido_core::time::Instant;
use latido_core::wire::NameHash;
use latido_core::witness::{Key, Witness, WitnessInput, WitnessOutput};
use std::collections::VecDeque;
use std::rc::Rc;

/// The process on a witness.
#[derive(Clone)]
pub(super) struct SimWitness {
    witness: Witness<1>,
    inbox: VecDeque<(LinkId, Rc<[u8]>)>,
    /// The true time of its next wake-up.
    wakes_at: Option<u64>,
}

impl World {
    /// Whether this machine is a witness.
    pub(super) fn is_witness(&self, node: usize) -> bool {
        node >= self.setup.nodes + self.setup.clones
    }

    /// The name of the witness with this index.
    pub(super) fn witness_name(index: usize) -> NameHash {
        NameHash(1_000 + u32::try_from(index).expect("witnesses are few"))
    }

    /// Starts the process on a witness machine.
    pub(super) fn revive_witness(&mut self, node: usize) {
        let incarnation = Incarnation(self.random.bits());
        let name = World::witness_name(node - self.setup.nodes - self.setup.clones);
        let machine = &mut self.machines[node];
        if machine.voter.is_some() || !machine.on {
            return;
        }
        let now = machine.clock.local(self.now);
        let key = Key { tag: super::setup::TAG, number: 1, key: super::setup::KEY };
        let mut witness = Witness::new(name, &[key], incarnation, now).expect("one key");
        // The daemon does not watch its carrier.
        for index in 0..machine.carrier.len() {
            let link = LinkId::new(index).expect("few links");
            witness.handle(now, WitnessInput::Link { link, up: true });
        }
        machine.voter = Some(SimWitness { witness, inbox: VecDeque::new(), wakes_at: None });
        self.wake_witness_at(node, self.now + 1);
    }

    pub(super) fn deliver_to_witness(&mut self, node: usize, link: LinkId, bytes: Rc<[u8]>) {
        let latency = self.random.between(1, self.setup.latency.max(1));
        let Some(voter) = &mut self.machines[node].voter else { return };
        if voter.inbox.len() < SOCKET_BUFFER {
            voter.inbox.push_back((link, bytes));
            self.wake_witness_at(node, self.now + latency);
        }
    }

    pub(super) fn wake_witness_at(&mut self, node: usize, at: u64) {
        let Some(voter) = &mut self.machines[node].voter else { return };
        if voter.wakes_at.is_none_or(|due| at < due) {
            voter.wakes_at = Some(at);
            self.schedule(at, SimEvent::WakeWitness { node });
        }
    }

    /// Runs one iteration of a witness's event loop.
    pub(super) fn wake_witness(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        let Some(voter) = &mut machine.voter else { return };
        if voter.wakes_at != Some(self.now) {
            return;
        }
        voter.wakes_at = None;
        if machine.frozen {
            return;
        }
        let now = machine.clock.local(self.now);
        let inbox = std::mem::take(&mut voter.inbox);
        for (link, bytes) in inbox {
            self.handled += 1;
            self.drive_witness(node, now, WitnessInput::Frame { link, bytes: &bytes });
        }
        let due = |machine: &super::machine::SimMachine| {
            machine.voter.as_ref().map(|voter| voter.witness.deadline())
        };
        if due(&self.machines[node]).is_some_and(|due| due <= now) {
            self.drive_witness(node, now, WitnessInput::Tick);
        }
        if let Some(due) = due(&self.machines[node]).filter(|due| *due < Instant::NEVER) {
            let at = self.machines[node].clock.when(due).max(self.now + 1);
            self.wake_witness_at(node, at);
        }
    }

    fn drive_witness(&mut self, node: usize, now: Instant, input: WitnessInput<'_>) {
        let mut frame = [0; FRAME_MAX];
        if let Some(voter) = &mut self.machines[node].voter {
            voter.witness.handle(now, input);
        }
        while let Some(voter) = &mut self.machines[node].voter
            && let Some(output) = voter.witness.poll(&mut frame)
        {
            match output {
                WitnessOutput::Transmit { links, len } => {
                    self.send(node, links, &frame[..usize::from(len)]);
                }
                WitnessOutput::Event(note) => {
                    self.trace.push(self.now, node, TraceLine::Noted(note.event))
                }
                WitnessOutput::Restart => {
                    self.machines[node].voter = None;
                    self.revive_witness(node);
                }
            }
        }
    }
}
