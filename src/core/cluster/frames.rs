//! The routing of a received frame to the parts, and the assembly of an outgoing frame from them.
use crate::cluster::Cluster;
use crate::context::base_context;
use crate::fencing::GoodbyeState;
use crate::groups::Group;
use crate::groups::context::group_context;
use crate::id::{Incarnation, LinkId, LinkSet, NodeId};
use crate::io::shared::SharedTopic;
use crate::io::{Output, Phase};
use crate::limits::FRAME_MAX;
use crate::peers::peer_context;
use crate::peers::receive::{DiscardedFrame, PeerFrame};
use crate::placement::placement_context;
use crate::wire::appendix::Mark;
use crate::wire::freshness::Freshness;
use crate::wire::places::{Places, claims_of, places_of};
use crate::wire::promises::PromiseSection;
use crate::wire::{Body, ClaimPart, FrameBuf, GroupPart, Header, NodeFlags, appendix};
use crate::witness::health::Health;

impl Cluster {
    /// Returns whether the frame has changed anything but counters.
    pub(super) fn receive(&mut self, link: LinkId, bytes: &[u8], show: impl FnOnce(&[u8])) -> bool {
        match self.route_frame(link, bytes, show) {
            Ok(has_changed) => return has_changed,
            Err(DiscardedFrame::Ignored) => {}
            Err(DiscardedFrame::FirstAfterSilence) => self.groups.announce_all(),
            Err(DiscardedFrame::FromClone) => self.local.note_clone(self.config.me, &mut self.fx),
        }
        false
    }

    fn route_frame(
        &mut self,
        link: LinkId,
        bytes: &[u8],
        show: impl FnOnce(&[u8]),
    ) -> Result<bool, DiscardedFrame> {
        let (sent, mut clear) = (self.schedule.last_sequence(), [0; FRAME_MAX]);
        let (header, text) = self.peers.decrypt(
            &peer_context!(self),
            (link, bytes),
            sent,
            &mut clear,
            show,
            &mut self.fx,
        )?;
        let mut body = Body::default();
        let rest =
            self.peers.parse(&peer_context!(self), link, &header, text, &mut body, &mut self.fx)?;
        let (node, is_witness) = (header.node, body.flags.witness());
        let health = appendix::read(Mark::Health, rest).filter(|_| self.health.is_used());
        let marks = [Mark::Observations, Mark::Placement, Mark::Lans, Mark::Drills, Mark::Periods];
        let sections = marks.map(|mark| appendix::read(mark, rest));
        let [observations, placement, lans, drills, periods] = sections;
        let evidence = appendix::read(Mark::Evidence, rest);
        let has_sections = health.or(evidence).is_some() || sections.iter().any(Option::is_some);
        let needs_places = has_sections || !self.replicas.replicated().is_empty();
        let places = (needs_places && !is_witness).then(|| places_of(&self.config, &body));
        let places = places.as_ref();
        let promises = match is_witness {
            true => PromiseSection::of_witness(rest),
            false => PromiseSection::of_node(rest),
        };
        if promises.is_some() && !is_witness {
            self.disks.enable_promises(sent);
        }

        let claims = places.filter(|_| evidence.is_some()).map(|places| claims_of(places, &body));
        let cx = peer_context!(self);
        let frame = self.peers.accept(&cx, link, header, (&mut body, rest), sent, &mut self.fx);
        if frame.freshness == Freshness::Unproven && !is_witness {
            self.evidence.read_unproven(claims.unwrap_or_default(), places.zip(evidence), self.now);
        }
        self.route_body(&frame, places.zip(placement));
        let has_changed =
            !matches!(frame.freshness, Freshness::Stale | Freshness::Replaced | Freshness::Doubled);
        if !self.cx().peers.get(node).is_newest(&header) {
            return Ok(has_changed);
        }
        let has_restarted = frame.before != Some(header.incarnation);
        if let Some(places) = places {
            self.route_replicas(&frame, body.predecessor, (places, rest));
        }
        self.evidence.read_section(node, places.zip(evidence));
        if has_changed && !is_witness {
            if self.health.is_used() {
                let has_booted = has_restarted && body.predecessor.is_none();
                let repaired = self.health.read_section(
                    &group_context!(self),
                    node,
                    places.zip(health),
                    has_booted,
                    &mut self.fx,
                );
                self.ownership().clear_failures(repaired);
            }
            self.route_shared(node, rest, has_restarted);
            self.health.read_lans(node, places.zip(lans));
            self.health.read_drills(node, places.zip(drills));
            self.health.read_periods(&group_context!(self), node, places.zip(periods));
            self.health.read_observations(node, places.zip(observations));
        }
        self.disks.read_promises(&group_context!(self), node, promises, has_restarted);
        self.disks.read_section(&group_context!(self), &header, rest, has_restarted, &mut self.fx);
        let (board, answers) = Health::behind(rest).filter(|_| is_witness).unzip();
        self.peers.set_board(node, board);
        self.fences.read_power_answer(&base_context!(self), node, answers.unwrap_or_default());
        Ok(has_changed)
    }

    fn route_replicas(
        &mut self,
        PeerFrame { header, before, .. }: &PeerFrame,
        predecessor: Option<Incarnation>,
        rest: (&Places, &[u8]),
    ) {
        let has_restarted = *before != Some(header.incarnation);
        if has_restarted && before.is_some() && predecessor != *before {
            self.replicas.note_boot();
        }
        let refused = self.replicas.read_section(header.node, rest, has_restarted);
        refused.iter().for_each(|id| self.placement.drop_refused_order(id));
    }

    fn route_shared(&mut self, node: NodeId, rest: &[u8], has_restarted: bool) {
        self.shared.read_sections(node, rest, has_restarted);
        if has_restarted || self.cx().peers.get(node).renewed_at() == Some(self.now) {
            self.shared.repeat(self.fx.counters().sent);
        }
    }

    /// Routes the body, and the placement section, because a vote depends on the ranking.
    fn route_body(&mut self, frame: &PeerFrame, placement: Option<(&Places, &[u8])>) {
        let (header, node) = (&frame.header, frame.header.node);
        let goodbyes = match (self.cx().peers.get(node).has_left(), self.local.is_saying_goodbye())
        {
            (false, _) => GoodbyeState::NotPeer,
            (true, false) => GoodbyeState::OnlyPeer,
            (true, true) => GoodbyeState::Both,
        };
        self.fences.check_proof(
            &base_context!(self),
            header,
            frame.freshness,
            frame.echo,
            goodbyes,
            &mut self.fx,
        );
        self.peers.count_frame(frame, &mut self.fx);
        if frame.needs_answer {
            self.schedule.answer(&base_context!(self), &mut self.fx);
        }
        match frame.freshness {
            Freshness::Fresh(is_new) => {
                let cx = &group_context!(self);
                self.quorum.check_list(cx, node, &mut self.fx);
                self.quorum.watch_agreement(cx, header);
                if is_new {
                    self.quorum.note_restart(cx, node, frame.before, &mut self.fx);
                }
                self.quorum.count_votes(cx, header);
                self.schedule.trial_echo(&base_context!(self), node, frame.echo);
                if !self.local.is_saying_goodbye() {
                    let is_key_trial = cx.peers.get(node).key() != Some(header.key);
                    self.schedule.keep_step(&base_context!(self), is_key_trial);
                }
            }
            Freshness::Deaf => {}
            Freshness::FromTheFuture => return self.local.note_clone(node, &mut self.fx),
            _ => return,
        }
        self.placement.read_section(&placement_context!(self), node, placement, &mut self.fx);
        self.ownership().vote(header);
        let peers = self.peers.presence(&peer_context!(self));
        self.groups.read_stops(&base_context!(self), &peers, node, &mut self.fx);
    }

    /// The frame that is due, if any.
    pub(super) fn transmit(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        // Send nothing if a sequence number could repeat: in a clone, or within one microsecond.
        if self.local.is_cloned() || self.now.micros() <= self.schedule.last_sequence() {
            return None;
        }
        let Some(links) = self.schedule.take_due_frame(
            &base_context!(self),
            self.peers.links_out(),
            &mut self.fx,
        ) else {
            if self.local.is_saying_goodbye() {
                self.schedule.end_trial();
            }
            let (key, links) =
                self.schedule.take_due_trial(&base_context!(self), self.peers.links_up())?;
            return self.seal_frame(frame, key, links);
        };
        if self.local.is_saying_goodbye() {
            self.local.count_goodbye();
            self.schedule.set_next_beat(self.now + self.config.interval.ratio(1, 4));
        }
        if links.is_empty() {
            // There is no link to send on, but the watchdog must still be petted.
            return self.poll_watchdog();
        }
        self.seal_frame(frame, self.config.keys.sealing(), links)
    }

    /// Builds a frame from the current state.
    fn seal_frame(&mut self, frame: &mut FrameBuf, key: u8, links: LinkSet) -> Option<Output> {
        let (sequence, incarnation) = (self.now.micros(), self.local.incarnation());
        let header =
            Header { key, tag: self.config.tag, node: self.config.me, incarnation, sequence };
        self.groups.number_claims(sequence);
        let mut body = Body::default();
        self.write_body(&mut body, sequence);
        let left = self.groups.select(&self.config, Group::is_left_running);
        let tail = self.cx().peers.frame_tail(sequence, left);
        let parts = (&body, self.fences.power_request(), tail.as_ref());
        let sections = |out: &mut _| self.write_sections(out);
        let len = self.config.keys.seal_sections(&header, parts, sections, frame)?;
        self.schedule.note_sent(sequence, &mut self.fx);
        Some(Output::Transmit { links, len: u16::try_from(len).ok()? })
    }

    fn write_body(&mut self, body: &mut Body, sequence: u64) {
        body.predecessor = self.local.predecessor_to_name(self.cx().peers.has_heard());
        self.peers.write_echoes(&peer_context!(self), body);
        let cx = &self.cx();
        // Peers treat a goodbye as proof that nothing runs here. So no group may be blocked, and a
        // peer's simultaneous goodbye must already be removed from the saved state.
        let is_goodbye = self.local.is_saying_goodbye()
            && !self.fx.needs_save()
            && self.config.group_ids().all(|id| self.groups.get(id).phase() == Phase::Stopped);
        body.count = (self.fx.counters().sent & 0xffff) as u16; // cast: masked
        body.flags = NodeFlags::default()
            .with_standby(self.local.is_standby())
            .with_leaving(self.local.is_shutting_down())
            .with_goodbye(is_goodbye)
            .with_ready(self.local.is_ready())
            .with_asks(cx.peers.awaits_answer())
            .with_heeds(true);
        body.digest = self.config.digest;
        body.voters = self.config.voters_digest;
        body.references = self.guard.references();
        body.longest = self.quorum.longest_lease_millis(cx);
        body.witnesses.clone_from(&self.config.witnesses);
        for (id, name) in self.config.group_ids().zip(self.config.names()) {
            let group = self.groups.get(id);
            let is_blind = self.quorum.is_blind(cx, id) || self.health.awaits_tracking(id);
            let flags =
                self.placement.flags(cx, id).with_blind(is_blind).with_word(group.stops().count());
            let claim = group.claim().map(|claim| ClaimPart {
                behind: sequence.saturating_sub(claim.number.unwrap_or(sequence)),
                lease: self.config.lease(id).micros(),
            });
            let term = group.claim().map_or(group.term(), |claim| claim.term);
            let score = self.placement.score(cx, id);
            // Cannot fail: there is room for every group.
            let _ = body.groups.push(GroupPart {
                name,
                phase: group.phase(),
                flags,
                claim,
                term,
                score,
            });
            let _ = body.grants.push(self.quorum.grant_part(cx, id, &body.heard));
        }
    }

    /// Writes the sections that end a frame into `out`, and returns their length.
    fn write_sections(&self, out: &mut [u8]) -> usize {
        let cx = &self.cx();
        let (sent, is_stuck) = (self.fx.counters().sent, |id| self.placement.is_stuck(cx, id));
        let mut len = self.disks.write_promises(&self.config, out);
        len += self.evidence.write_section(self.config.me, out.get_mut(len..).unwrap_or_default());
        len += self.disks.write_sections(out.get_mut(len..).unwrap_or_default());
        len += self.placement.write_section(cx, out.get_mut(len..).unwrap_or_default());
        len +=
            self.health.write_section(cx, out.get_mut(len..).unwrap_or_default(), sent, is_stuck);
        len += self.replicas.write_section(cx, out.get_mut(len..).unwrap_or_default(), sent);
        len += self.shared.write_section(
            SharedTopic::Balance,
            out.get_mut(len..).unwrap_or_default(),
            sent,
        );
        len += self.health.write_observations(cx, out.get_mut(len..).unwrap_or_default());
        len += self.health.write_lans(cx, out.get_mut(len..).unwrap_or_default());
        len += self.health.write_drills(cx, out.get_mut(len..).unwrap_or_default());
        len += self.health.write_periods(cx, out.get_mut(len..).unwrap_or_default(), sent);
        for topic in [SharedTopic::Images, SharedTopic::Bulletin, SharedTopic::Version] {
            len += self.shared.write_section(topic, out.get_mut(len..).unwrap_or_default(), sent);
        }
        len
    }
}
