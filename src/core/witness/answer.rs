//! The frames with which a witness answers nodes.
use super::body::Writer;
use super::health::Health;
use super::power::{Relays, SwitchAnswer};
use super::table::{Address, Due, Table, Voter, WitnessGroup};
use super::{Witness, WitnessOutput};
use crate::id::{Incarnation, LinkSet, NodeId};
use crate::io::Phase;
use crate::seal;
use crate::time::Instant;
use crate::wire::{
    BODY_MAX, FrameBuf, GrantPart, GroupFlags, GroupPart, HEADER_LEN, Header, Heard, NameHash,
    NodeFlags,
};
use heapless::Vec;

/// The maximum number of unproven incarnations that one frame answers.
const UNPROVEN_MAX: usize = 2;

/// The recipients of one answer frame.
struct Recipients {
    address: Address,
    /// `None` addresses every node with this address.
    only: Option<Incarnation>,
    /// The number of frames sent to these nodes.
    count: u16,
}

impl Recipients {
    fn include(&self, address: Address, incarnation: Incarnation) -> bool {
        self.address == address && self.only.is_none_or(|only| only == incarnation)
    }
}

impl<const CLUSTERS: usize> Witness<CLUSTERS> {
    /// Builds the next frame that is due for the cluster at `index`. Returns `None` if none is due,
    /// and `Some(None)` if one was due but cannot be sent.
    pub(super) fn answer(
        &mut self,
        index: usize,
        frame: &mut FrameBuf,
        alone: impl FnOnce(Incarnation) -> Option<u16>,
    ) -> Option<Option<WitnessOutput>> {
        let table = self.tables.get_mut(index)?;
        let (to, node, unproven) = table.next_recipient(self.now)?;
        if unproven {
            table.unproven_answered_at = Some(self.now);
        }
        // Sequence numbers are timestamps, but must differ even within one microsecond.
        let sequence = self.now.micros().max(self.sent + 1);
        let header = Header {
            key: to.key,
            tag: table.tag,
            node: to.me,
            incarnation: self.incarnation,
            sequence,
        };
        table.sent = table.sent.wrapping_add(1);
        let recipients = match alone(node) {
            Some(count) => Recipients { address: to, only: Some(node), count },
            None => Recipients { address: to, only: None, count: table.sent },
        };
        let board = self.has_health.then_some((&self.health, &self.relays));
        let body = frame.get_mut(HEADER_LEN..)?.get_mut(..BODY_MAX)?;
        let blind = self.now < table.blind_until(self.started);
        let len = table.write(&recipients, self.now, blind, board, body);
        let cipher = table.ciphers.iter().find(|known| known.0 == to.key);
        let sealed = len.zip(cipher).and_then(|(len, known)| {
            seal::close(&known.1, &header, len, frame).and_then(|len| u16::try_from(len).ok())
        });
        self.sent = sequence;
        let links = self.links_up;
        let sent = sealed.filter(|_| !links.is_empty());
        self.counters.sent += u64::from(sent.is_some());
        Some(sent.map(|len| WitnessOutput::Transmit { links, len }))
    }
}

impl Table {
    /// Writes the body of a frame for `recipients`, and returns its length.
    fn write(
        &mut self,
        recipients: &Recipients,
        now: Instant,
        blind: bool,
        board: Option<(&Health, &Relays)>,
        out: &mut [u8],
    ) -> Option<usize> {
        let to = &recipients.address;
        let mut unproven = Vec::<Heard, UNPROVEN_MAX>::new();
        let timeout = self.timeout();
        self.candidates.retain(|known| now.since(known.at) <= timeout);
        for known in &mut self.candidates {
            if known.due
                && recipients.include(known.address, known.incarnation)
                && !unproven.is_full()
            {
                known.due = false;
                let age = now.since(known.at).micros();
                let heard = heard(known.node, known.incarnation, known.sequence, age);
                // Cannot fail: there is room.
                let _ = unproven.push(heard);
            }
        }
        for voter in &mut self.voters {
            if recipients.include(voter.address, voter.incarnation) {
                voter.due = Due::Nothing;
            }
        }
        let listed = self.voters.iter().filter(|voter| voter.address.voters == to.voters);
        let mut writer = Writer::new(out);
        writer.put(&recipients.count)?;
        writer.put(&NodeFlags::default().with_witness(true).with_ready(true))?;
        writer.put(&NameHash(0))?;
        writer.put(&NameHash(to.voters))?;
        writer.put(&None::<Incarnation>)?;
        writer.put(&0u8)?;
        writer.put(&0u32)?;
        writer.count(0)?;
        writer.count(listed.clone().count() + unproven.len())?;
        for voter in listed {
            let age = now.since(voter.heard_at).micros();
            writer.put(&heard(voter.node, voter.incarnation, voter.sequence, age))?;
        }
        for heard in &unproven {
            writer.put(heard)?;
        }
        writer.count(self.groups.len())?;
        for group in &self.groups {
            let (name, term) = (group.name, group.term);
            let (phase, flags) = (Phase::Stopped, GroupFlags::default().with_blind(blind));
            writer.put(&GroupPart { name, phase, flags, term, ..GroupPart::default() })?;
        }
        writer.count(self.groups.len())?;
        for group in &self.groups {
            writer.put(&self.grant_part(group, to.voters, now))?;
        }
        if let Some((health, relays)) = board {
            // The board's report is optional. If it does not fit, the votes are sent without it.
            let _ = writer
                .put(health)
                .and_then(|()| self.write_switch_answers(to, relays, &mut writer));
        }
        let len = writer.len();
        Some(len + self.write_promises(to.voters, out.get_mut(len..)?))
    }

    /// Writes the outcomes of the relay requests from the nodes at `to`.
    fn write_switch_answers(
        &self,
        to: &Address,
        relays: &Relays,
        writer: &mut Writer<'_>,
    ) -> Option<()> {
        for (incarnation, answer) in relays.answers() {
            let asked = |voter: &Voter| voter.incarnation == incarnation && voter.address == *to;
            if self.voters.iter().any(asked) {
                writer.put::<SwitchAnswer>(&answer)?;
            }
        }
        Some(())
    }

    fn grant_part(&self, group: &WitnessGroup, voters: u32, now: Instant) -> GrantPart {
        let Some(grant) = group.active_grant(now) else { return GrantPart::None };
        let mut listed = self.voters.iter().filter(|voter| voter.address.voters == voters);
        let Some(voter) = listed.find(|voter| voter.node == grant.node) else {
            // The holder uses another voter list, or was evicted after a long silence.
            return GrantPart::None;
        };
        match voter.sequence.checked_sub(grant.sequence) {
            Some(behind) if voter.incarnation == grant.incarnation => {
                GrantPart::Heard { node: grant.node, behind }
            }
            _ => GrantPart::Other {
                node: grant.node,
                incarnation: grant.incarnation,
                sequence: grant.sequence,
            },
        }
    }
}

/// An entry of [`Body::heard`](crate::wire::Body::heard). It names no links, because the node
/// numbers them differently. The node applies the entry to the link on which it arrives.
fn heard(node: NodeId, incarnation: Incarnation, sequence: u64, age: u64) -> Heard {
    Heard { node, incarnation, sequence, age, links: LinkSet::EMPTY }
}
