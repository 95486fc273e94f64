//! Frame construction: each frame is built at the moment it is sent, from the tables as they are.
use super::cluster::Cluster;
use super::group::{Grant, Group};
use super::id::{GroupId, LinkId, LinkSet};
use super::io::Output;
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};
use super::wire::{Body, ClaimPart, FrameBuf, GrantPart, GroupPart, Header, Heard, NodeFlags};

/// The allowance for early heartbeats recovers by one interval over this many heartbeats.
const FORGOTTEN: u64 = 256;

impl Cluster {
    /// The frame that is due, if one is.
    pub(super) fn transmit(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        let beat = self.now >= self.outbox.next_beat;
        let sequence = self.now.micros();
        if self.own.cloned {
            // A clone with the same incarnation might use the same sequence number.
            return None;
        }
        if sequence <= self.outbox.sent {
            // Two frames in one microsecond: the second waits for the next one.
            return None;
        }
        if !beat && !self.outbox.urgent {
            let (key, links) = self.trial_due()?;
            return self.send(frame, key, links);
        }
        let links = if self.outbox.urgent { self.links_out() } else { self.beat_links() };
        if beat {
            self.outbox.beats += 1;
            self.outbox.pet = true;
            let next = self.outbox.next_beat + self.config.interval;
            self.outbox.next_beat =
                if next > self.now { next } else { self.now + self.config.interval };
            self.outbox.moved_forward =
                self.outbox.moved_forward - self.config.interval.ratio(1, FORGOTTEN);
            self.next_trial();
        }
        self.outbox.urgent = false;
        self.farewell();
        if links.is_empty() {
            // The watchdog must still be fed now.
            return self.watchdog().map(Output::Watchdog);
        }
        self.send(frame, self.config.keys.sealing(), links)
    }

    /// Aligns our heartbeats with a peer's. If ours is due within half an interval, it is sent now
    /// and the next one an interval later. Both nodes then send at the same moment, so one wake-up
    /// both receives and sends. This never lengthens the gap between heartbeats.
    ///
    /// One shift is normally enough. If the peer sends more often, or frames take half an interval
    /// to arrive, `moved_forward` limits the shifts to one extra heartbeat in [`FORGOTTEN`].
    pub(super) fn keep_step(&mut self, header: &Header) {
        let interval = self.config.interval;
        if self.is_parting() || self.is_trying() {
            return;
        }
        if self.peers[header.node.index()].key != Some(header.key) {
            // The peer is trying another key in a frame after each heartbeat. Our frame echoes only
            // the last one received, so it must be sent before the peer's next heartbeat arrives.
            self.outbox.next_beat = self.outbox.next_beat.min(self.now + interval.ratio(7, 8));
            return;
        }
        let early = self.outbox.next_beat.since(self.now);
        let moved = self.outbox.moved_forward + early;
        if early > Duration::ZERO && early <= interval.ratio(1, 2) && moved <= interval {
            self.outbox.moved_forward = moved;
            self.outbox.next_beat = self.now;
        }
    }

    /// Builds the current frame, with a sequence number larger than any before.
    fn send(&mut self, frame: &mut FrameBuf, key: u8, links: LinkSet) -> Option<Output> {
        let sequence = self.now.micros();
        debug_assert!(sequence > self.outbox.sent, "sequence number reused, and with it the nonce");
        for group in &mut self.groups {
            if let Some(claim) = &mut group.claim {
                claim.number.get_or_insert(sequence);
            }
        }
        let header = Header {
            key,
            tag: self.config.tag,
            node: self.config.me,
            incarnation: self.own.incarnation,
            sequence,
        };
        let mut body = Body::default();
        self.fill(&mut body, sequence);
        let tail = self.tell(sequence);
        let request = self.power_request.request;
        let (parts, sections) =
            ((&body, request, tail.as_ref()), |out: &mut _| self.sections(&body, out));
        let len = self.config.keys.seal_sections(&header, parts, sections, frame)?;
        self.outbox.sent = sequence;
        self.counters.sent += 1;
        Some(Output::Transmit { links, len: u16::try_from(len).ok()? })
    }

    /// Writes the sections that end a frame into `out`; their length.
    fn sections(&self, body: &Body, out: &mut [u8]) -> usize {
        let mut len = self.write_disks(out);
        len += self.write_placement(body, out.get_mut(len..).unwrap_or_default());
        len += self.write_health(out.get_mut(len..).unwrap_or_default());
        len += self.write_replicas(out.get_mut(len..).unwrap_or_default());
        len += self.write_balance(out.get_mut(len..).unwrap_or_default());
        len + self.write_observations(out.get_mut(len..).unwrap_or_default())
    }

    /// The links whose turn it is: a slow one carries every n-th heartbeat.
    fn beat_links(&self) -> LinkSet {
        let due = |link: &LinkId| {
            let every = self.config.every.get(link.index()).copied().unwrap_or(1);
            self.outbox.beats.is_multiple_of(u64::from(every.max(1)))
        };
        self.links_out().iter().filter(due).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// The links to send on, including those whose other end has hung up but may still receive.
    fn links_out(&self) -> LinkSet {
        self.hung_up.links().iter().fold(self.links_up, LinkSet::with)
    }

    /// Fills an empty body with this frame's contents.
    fn fill(&mut self, body: &mut Body, sequence: u64) {
        body.count = (self.counters.sent & 0xffff) as u16; // cast: masked
        body.flags = NodeFlags::default()
            .with_standby(self.standby)
            .with_leaving(self.parting.begun)
            .with_goodbye(self.says_goodbye())
            .with_ready(self.ready)
            .with_asks(self.asks_at_once())
            .with_heeds(true);
        body.digest = self.config.digest;
        body.voters = self.config.voters_digest;
        body.predecessor = self.predecessor_to_name();
        body.references = self.guard.references;
        body.longest = self.longest_told();
        body.witnesses.clone_from(&self.config.witnesses);
        // Proven incarnations first: `GrantPart::Heard` names the first entry of its node.
        let now = self.now;
        let mut unproven = heapless::Vec::<Heard, { super::limits::VOTERS_MAX }>::new();
        for node in self.config.voters() {
            let dead = self.dead(node);
            let [proven, candidate] = self.peers[node.index()].heard(node, now, dead);
            // Cannot fail: there is room for two of every voter.
            proven.map(|heard| body.heard.push(heard));
            candidate.map(|heard| unproven.push(heard));
        }
        for heard in unproven {
            let _ = body.heard.push(heard);
        }
        for id in self.config.group_ids() {
            let group = &self.groups[id.index()];
            let _ = body.groups.push(self.group_part(id, group, sequence));
            let grant = grant_part(group, &body.heard, now, self.config.me);
            let _ = body.grants.push(grant);
        }
    }

    fn group_part(&self, id: GroupId, group: &Group, sequence: u64) -> GroupPart {
        let lease = self.config.lease(id).micros();
        let claim = group.claim.map(|claim| ClaimPart {
            behind: sequence.saturating_sub(claim.number.unwrap_or(sequence)),
            lease,
        });
        let name = self.config.groups.get(id.index()).map(|group| group.name);
        GroupPart {
            name: name.unwrap_or_default(),
            phase: group.phase,
            flags: self
                .placement_flags(id)
                .with_blind(self.is_blind(id) || self.awaits_tracking(id))
                .with_word(group.word.count()),
            claim,
            term: group.claim.map_or(group.term, |claim| claim.term),
            score: self.score(id),
        }
    }
}

fn grant_part(group: &Group, heard: &[Heard], now: Instant, me: super::id::NodeId) -> GrantPart {
    // A grant is not announced until it is saved.
    let told = |grant: &Grant| grant.node != me && (grant.saved || on(Mutation::GrantsUnsaved));
    let Some(grant) = group.binding(now).filter(told) else {
        return GrantPart::None;
    };
    GrantPart::of(grant.node, grant.incarnation, grant.sequence, heard)
}
