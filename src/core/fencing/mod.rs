//! Fences and proofs: when a node is switched off, and when it is certain that it runs nothing.
//!
//! A *proof* names the incarnation that was known when the fence was asked for. It covers nothing
//! that was heard since, and ends, first in the memory, when another incarnation is heard: that one
//! has not been off. It is never passed on. A goodbye is a proof, and so is the operator's word. No
//! proof outlives a time in which this node's engine was away and nothing ran here: the other one
//! may have come up meanwhile.
//!
//! Two nodes that say goodbye at the same time prove nothing to each other. Either may come back,
//! take the groups because of the other's goodbye, and not be heard. If both did so, both would run
//! them.
use super::cluster::Cluster;
use super::config::StopFailure;
use super::group::part;
use super::id::{GroupId, Incarnation, JobId, NodeId};
use super::io::{Event, Fenced, Phase, Proof, Refusal, Reply, Timer};
use super::mutation::{Mutation, on};
use super::peer::Taken;
use super::time::Instant;
use super::wire::Header;
use serde::{Deserialize, Serialize};

/// What this node knows of another one's being off.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Fence {
    /// It was seen since this machine's start; its incarnation then.
    pub(super) seen: Option<Incarnation>,
    /// It runs nothing: how that is known, and of which incarnation (`None`: of every earlier one).
    pub(super) proof: Option<(Proof, Option<Incarnation>)>,
    /// Since when it is to be fenced.
    pub(super) wanted: Option<Instant>,
    /// The fence that is under way.
    pub(super) request: Option<FenceRequest>,
    /// After one that failed: not before then.
    pub(super) retry_at: Option<Instant>,
    pub(super) told_unseen: bool,
    /// Which incarnation was off, since when, and how that was known.
    pub(super) struck: Option<(Incarnation, Instant, Proof)>,
    /// The device said that the node was off, and it was not. Its answers do not count until an
    /// operator has switched the node with it.
    pub(super) lied: bool,
    /// The node was off and is heard again: it is not fenced before then, so that it can come up.
    pub(super) spared_until: Option<Instant>,
    /// It came up after it had been off, and has not yet shown that it hears us.
    pub(super) newborn: bool,
}

/// A fence that was asked for.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct FenceRequest {
    pub(super) id: JobId,
    /// The incarnation that is struck, as far as it is known.
    pub(super) names: Option<Incarnation>,
    /// Another incarnation was heard since: that one was perhaps not switched off.
    pub(super) outlived: bool,
    pub(super) issued: bool,
    /// The operator asked for it.
    pub(super) by_hand: bool,
}

/// What is remembered of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Seen {
    incarnation: Option<Incarnation>,
    proof: Option<(u8, Option<Incarnation>)>,
}

impl Fence {
    /// What the memory is to keep.
    pub(super) fn seen(&self) -> Option<Seen> {
        let number = |proof| match proof {
            Proof::Fence => 0,
            Proof::Goodbye => 1,
            Proof::Word => 2,
        };
        let proof = self.proof.map(|(proof, names)| (number(proof), names));
        let seen = Seen { incarnation: self.seen, proof };
        (self.seen.is_some() || proof.is_some()).then_some(seen)
    }

    /// Takes over what an earlier incarnation of this boot remembered.
    pub(super) fn recall(&mut self, seen: Option<Seen>) {
        let Some(seen) = seen else { return };
        self.seen = seen.incarnation;
        self.proof = seen.proof.map(|(number, names)| match number {
            0 => (Proof::Fence, names),
            1 => (Proof::Goodbye, names),
            _ => (Proof::Word, names),
        });
    }

    /// This node was away: what was proven before proves nothing now. A node that had said goodbye
    /// is not fenced for its silence: only an operator knows whether it is still off.
    pub(super) fn outdate(&mut self) {
        if matches!(self.proof.take(), Some((Proof::Goodbye, _))) {
            self.seen = None;
        }
    }

    /// What proves that the node runs nothing.
    pub(super) fn proof(&self) -> Option<Proof> {
        self.proof.map(|(proof, _)| proof)
    }

    /// A fence is under way.
    pub(super) fn is_under_way(&self) -> bool {
        self.request.is_some()
    }

    /// Its device has said that it was off when it was not.
    pub(super) fn has_lied(&self) -> bool {
        self.lied
    }

    /// The node was seen since this machine's start.
    pub(super) fn is_seen(&self) -> bool {
        self.seen.is_some()
    }
}

impl Cluster {
    /// An authentic frame of a node came: what it means for its proof and for a fence under way.
    /// Called before anything is taken from the frame, and long before it is answered.
    pub(super) fn heard_of(&mut self, header: &Header, taken: Taken, echo: Option<u64>) {
        self.refute(header, taken, echo);
        let parted = self.is_parting();
        let fence = &mut self.fences[header.node.index()];
        let goodbye = self.peers[header.node.index()].left;
        match taken {
            // Recordings, and what was under way when it was replaced.
            Taken::Stale | Taken::Replaced | Taken::Doubled => return,
            Taken::Fresh(_)
            | Taken::Deaf
            | Taken::Unproven
            | Taken::Twin
            | Taken::HearsNamesake
            | Taken::FromTheFuture => {}
        }
        let proven = matches!(taken, Taken::Fresh(_));
        let this = Some(header.incarnation);
        let proves = !matches!(taken, Taken::Unproven | Taken::Twin | Taken::HearsNamesake);
        let parting = goodbye && proves;
        if let Some(request) = &mut fence.request {
            request.outlived |= request.names != this;
        }
        let ends = fence.proof.is_some_and(|(_, names)| names != this || !parting);
        if ends && !on(Mutation::KeepsProof) {
            // The first frames of a new incarnation echo nothing of ours yet: it only looks silent.
            // The same incarnation was not off, and is not spared.
            if fence.proof.is_some_and(|(_, names)| names != this) {
                fence.spared_until = Some(self.now + self.config.dead);
                fence.newborn = true;
            } else {
                // But it gets time to show that it is there, and that its device was wrong.
                fence.retry_at = Some(self.now + self.config.dead);
            }
            fence.proof = None;
            self.saving.dirty = true;
        }
        if proven {
            // It is heard both ways: from now on it is judged by what it says.
            fence.spared_until = None;
            fence.newborn = false;
        }
        if proven && fence.seen != this {
            fence.seen = this;
            self.saving.dirty = true;
        }
        if proven && goodbye && !parted && fence.proof != Some((Proof::Goodbye, this)) {
            fence.proof = Some((Proof::Goodbye, this));
            self.saving.dirty = true;
        }
    }

    /// Finds wrong proofs: what was said to be off has heard a frame that we sent later.
    fn refute(&mut self, header: &Header, taken: Taken, echo: Option<u64>) {
        let fence = &mut self.fences[header.node.index()];
        let Some((incarnation, since, proof)) = fence.struck else { return };
        let proven = matches!(taken, Taken::Fresh(_) | Taken::Deaf);
        let since_then = echo.is_some_and(|echo| echo > since.micros());
        if proven && since_then && header.incarnation == incarnation {
            fence.struck = None;
            fence.lied |= proof == Proof::Fence;
            self.events.push(Event::Refuted(header.node, proof));
        }
    }

    /// This node is about to say goodbye. A node that has just said goodbye may still hear ours,
    /// and then its own proves nothing.
    pub(super) fn forget_goodbyes(&mut self) {
        // After that our frames are stale to it, whatever both clocks do.
        let hears = self.config.dead + self.config.dead.ratio(3, 98);
        for (fence, peer) in self.fences.iter_mut().zip(&self.peers) {
            let lately = self.now.since(peer.heard_at) <= hears;
            if lately && fence.proof() == Some(Proof::Goodbye) {
                fence.proof = None;
                // Nor does our next start shoot it: whether it is off, only an operator knows.
                fence.seen = None;
                self.saving.dirty = true;
            }
        }
    }

    /// Whether it is certain that `node` runs nothing.
    pub(super) fn is_proven(&self, node: NodeId) -> bool {
        let silence = on(Mutation::SilenceIsProof) && self.is_silent(node);
        silence || self.fences[node.index()].proof.is_some()
    }

    /// Decides whether a node must be fenced now.
    pub(super) fn watch_fence(&mut self, node: NodeId) {
        if !self.must_fence(node) {
            self.fences[node.index()].wanted = None;
            return;
        }
        if !self.fences[node.index()].is_seen() && !self.config.rule.fences_unseen() {
            let fence = &mut self.fences[node.index()];
            if !core::mem::replace(&mut fence.told_unseen, true) {
                self.events.push(Event::FenceUnseen(node));
            }
            return;
        }
        if self.fences[node.index()].wanted.is_none() {
            self.fences[node.index()].wanted = Some(self.now);
            if !self.shoots_first(node) {
                self.events.push(Event::FenceWaits(node, self.fence_delay()));
            }
        }
        if self.fence_at(node).is_some_and(|at| self.now >= at) {
            self.fence(node, false);
        }
    }

    /// Under `fencing`: whether a node is silent or deaf, or cannot stop what it owns.
    pub(super) fn is_to_be_fenced(&self, node: NodeId) -> bool {
        // Two machines of one name: the one that we do not listen to may be the one that owns.
        if self.is_disputed(node) {
            return false;
        }
        // It was off: nothing that it ran before still runs.
        if self.spared(node).is_some() {
            return false;
        }
        let peer = &self.peers[node.index()];
        if !peer.alive(self.now, self.dead(node)) {
            return self.is_silent(node) && !self.is_harmless(node);
        }
        let blocked = |id: GroupId| part(&peer.body, id).phase == Phase::Blocked;
        self.config.stop_failure == StopFailure::Fence && self.config.group_ids().any(blocked)
    }

    /// Whether a node that came up again is heard, but cannot hear us, and everything that could
    /// run here does: it knows of no owner to shoot, and to shoot it again would help nobody.
    fn is_harmless(&self, node: NodeId) -> bool {
        let ours = |id: GroupId| self.groups[id.index()].is_up() || !self.is_able(id);
        let heard = self.peers[node.index()].is_candidate(self.now, self.dead(node));
        self.fences[node.index()].newborn && heard && self.config.group_ids().all(ours)
    }

    /// Under `majority`: whether this node, by right of a lease, switches a silent one off and on.
    /// Either its lease cannot be used before that, or nobody hears that one any more.
    ///
    /// Two that only cannot hear each other may both have a lease that waits: one of them shoots
    /// first, see [`shoots_first`](Self::shoots_first).
    pub(super) fn cycles(&self, node: NodeId) -> bool {
        let gone = self.counts_as_gone(node) && !self.peers[node.index()].left;
        if !self.config.switched.contains(node) || !gone || self.spared(node).is_some() {
            return false;
        }
        let alive = |voter: &NodeId| self.peers[voter.index()].alive(self.now, self.dead(*voter));
        if self.config.voters().filter(alive).count() < self.config.others_needed() {
            return false;
        }
        let leased = |id: GroupId| self.keeps(id);
        let waits = |id: GroupId| {
            let state = &self.groups[id.index()];
            state.phase == Phase::Stopped && self.config.off_first.contains(id) && leased(id)
        };
        self.config.group_ids().any(waits)
            || self.config.group_ids().any(leased) && !self.is_heard_by_others(node)
    }

    /// Whether a living voter hears `node`, or may not have had the time to.
    pub(super) fn is_heard_by_others(&self, node: NodeId) -> bool {
        let (now, dead) = (self.now, self.dead(node));
        let hears = |voter: NodeId| {
            let peer = &self.peers[voter.index()];
            let new = peer.renewed_at.is_some_and(|at| now.since(at) <= dead.times(2));
            let blind = |id: GroupId| part(&peer.body, id).flags.blind();
            peer.hears(node, now, dead) || new || self.config.group_ids().any(blind)
        };
        let alive = |voter: &NodeId| self.peers[voter.index()].alive(now, self.dead(*voter));
        self.config.voters().filter(alive).any(hears)
    }

    /// Whether `id` may not be started yet, although it is ours: on a node that can be switched off
    /// something of it may still run.
    pub(super) fn waits_for_power(&self, id: GroupId) -> bool {
        let runs = |node: NodeId| {
            let peer = &self.peers[node.index()];
            // A pause of ours makes nobody silent, but nothing that was said before it still holds.
            let told = peer.alive(self.now, self.dead(node))
                && self.now.since(peer.heard_at) < self.dead(node)
                && part(&peer.body, id).phase == Phase::Stopped;
            !told && !peer.left && !self.was_off(node)
        };
        let mut nodes = self.config.prefer(id).iter().filter(|node| **node != self.config.me);
        !on(Mutation::StartsBesideWhatHangs)
            && self.config.off_first.contains(id)
            && nodes.any(|node| self.config.switched.contains(*node) && runs(*node))
    }

    /// Whether what a node said last is over: it was off since.
    pub(super) fn was_off(&self, node: NodeId) -> bool {
        self.is_proven(node) || self.spared(node).is_some()
    }

    /// Until when a node that was off and is heard again may come up in peace.
    fn spared(&self, node: NodeId) -> Option<Instant> {
        self.fences[node.index()].spared_until.filter(|until| self.now < *until)
    }

    /// Whether no frame of a node has been fresh for `dead`, counted only while we are awake and
    /// settled.
    pub(super) fn is_silent(&self, node: NodeId) -> bool {
        let settled = self.ready && self.now >= self.silence_counts_from;
        settled && !self.peers[node.index()].alive(self.now, self.dead(node))
    }

    /// When the fence of a node is due.
    pub(super) fn fence_at(&self, node: NodeId) -> Option<Instant> {
        let fence = &self.fences[node.index()];
        // A device that gave a wrong answer may switch another machine than it should.
        let wanted = fence.wanted.filter(|_| fence.request.is_none() && !fence.lied)?;
        let waits = !self.shoots_first(node);
        let at = if waits { wanted + self.fence_delay() } else { wanted };
        Some(at.max(fence.retry_at.unwrap_or(at)))
    }

    /// Whether this node is the owner of the first group that either of the two owns; where neither
    /// owns any, the first node is. The two must not shoot each other.
    pub(super) fn owns_first_group(&self, node: NodeId) -> bool {
        for id in self.config.group_ids() {
            let group = &self.groups[id.index()];
            if group.claim.is_some() && group.phase != Phase::Stopped {
                return true;
            }
            let part = part(&self.peers[node.index()].body, id);
            let owned = part.claim.is_some() && part.phase != Phase::Stopped;
            if owned || group.binding(self.now).is_some_and(|grant| grant.node == node) {
                return false;
            }
        }
        self.config.me < node
    }

    /// Asks for a fence.
    fn fence(&mut self, node: NodeId, by_hand: bool) {
        let peer = self.peers[node.index()].incarnation;
        let id = self.jobs.next();
        let fence = &mut self.fences[node.index()];
        // After a restart the peer may not have been heard yet: what the memory names is struck.
        let names = peer.or(fence.seen);
        fence.request = Some(FenceRequest { id, names, outlived: false, issued: false, by_hand });
        fence.retry_at = None;
        self.events.push(Event::Fencing(node));
    }

    /// The next fence that was not carried out yet.
    pub(super) fn unissued_fence(&mut self) -> Option<(NodeId, JobId)> {
        for node in self.config.others() {
            if let Some(request) = &mut self.fences[node.index()].request
                && !request.issued
            {
                request.issued = true;
                return Some((node, request.id));
            }
        }
        None
    }

    /// The answer to a fence.
    pub(super) fn fenced(&mut self, node: NodeId, id: JobId, outcome: Fenced) {
        let retry = self.now + self.config.fence_retry;
        let fence = &mut self.fences[node.index()];
        let Some(request) = fence.request.filter(|request| request.id == id) else {
            self.counters.outdated_reports += 1;
            return;
        };
        fence.request = None;
        match outcome {
            Fenced::Failed => {
                fence.retry_at = Some(retry);
                self.events.push(Event::FenceFailed(node));
            }
            Fenced::Confirmed if request.outlived && !on(Mutation::LateFence) => {
                self.events.push(Event::FenceLate(node));
            }
            // The device was found to be wrong while this request was under way.
            Fenced::Confirmed if fence.lied && !request.by_hand => {}
            Fenced::Confirmed => {
                fence.lied = false;
                fence.wanted = None;
                self.prove(node, Proof::Fence, request.names);
            }
        }
    }

    /// It is certain now that this incarnation of a node runs nothing: its votes are void.
    fn prove(&mut self, node: NodeId, proof: Proof, names: Option<Incarnation>) {
        self.fences[node.index()].proof = Some((proof, names));
        self.fences[node.index()].struck = names.map(|names| (names, self.now, proof));
        for group in &mut self.groups {
            group.votes[node.index()] = None;
            let struck = |grant: &super::group::Grant| {
                let exact = names == Some(grant.incarnation);
                grant.node == node && (exact || self.config.rule.proof_covers_all())
            };
            if group.grant.as_ref().is_some_and(struck) {
                group.grant = None;
            }
        }
        self.saving.dirty = true;
        self.outbox.urgent = true;
        self.events.push(Event::Proven(node, proof));
    }

    /// `latido fence`: now, whatever the rule and the node's state.
    pub(super) fn fence_by_hand(&mut self, node: NodeId) -> Reply {
        self.other_node(node)?;
        if self.fences[node.index()].is_under_way() {
            return Err(Refusal::Fencing(node));
        }
        self.fence(node, true);
        Ok(())
    }

    /// `latido confirm-dead`: the operator vouches that the node runs nothing.
    pub(super) fn confirm_dead(&mut self, node: NodeId) -> Reply {
        self.other_node(node)?;
        let takes_word = self.config.rule.takes_operators_word();
        if !takes_word && self.list.in_force {
            return Err(Refusal::WordDoesNotCount);
        }
        let peer = &self.peers[node.index()];
        let (now, dead) = (self.now, self.config.dead);
        if peer.speaks(now, dead) || peer.is_candidate(now, dead) {
            return Err(Refusal::NodeIsThere(node));
        }
        let names = peer.incarnation.or(self.fences[node.index()].seen);
        if takes_word {
            self.prove(node, Proof::Word, names);
        } else {
            // It frees no vote: it only says that the node does not run with other voters.
            self.accepts_list(node);
            if self.list.in_force {
                self.end_startup_wait();
            }
        }
        Ok(())
    }

    fn other_node(&self, node: NodeId) -> Reply {
        let known = self.config.others().any(|other| other == node);
        if known { Ok(()) } else { Err(Refusal::NoSuchNode(node)) }
    }

    /// What falls due for a node's fence.
    pub(super) fn fence_deadline(&self, node: NodeId) -> Option<(Instant, Timer)> {
        self.fence_at(node).or(self.spared(node)).map(|at| (at, Timer::Fence))
    }
}
