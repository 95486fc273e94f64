//! Fence requests and proofs. This part decides when a wanted fence is requested, and whether a
//! peer is certain to run nothing. Whether a fence is wanted depends on the rule:
//! `quorum/fences.rs`.
//!
//! A *proof* is a confirmed fence, a goodbye, or `latido confirm-dead`. It names the incarnation
//! that was known when the fence was requested, and ends when another one is heard. It is never
//! passed to other nodes. It also ends if this node's engine was down while no group ran here,
//! because the peer may have come up meanwhile.
//!
//! Two goodbyes that cross prove nothing. Otherwise both nodes could come back unheard, and each
//! take the groups because of the other's goodbye.
mod power;

use crate::config::Config;
use crate::context::Context;
use crate::effects::Effects;
use crate::effects::watched::Saved;
use crate::fencing::power::PowerRequest;
use crate::id::{Incarnation, JobId, NodeId};
use crate::io::{Event, Fenced, Output, Proof, Refusal, Reply};
use crate::limits::VOTERS_MAX;
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use crate::wire::Header;
use crate::wire::freshness::Freshness;
use core::hash::{Hash, Hasher};
use serde::{Deserialize, Serialize};

/// The fencing state of all peers.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct FenceTable {
    fences: [Fence; VOTERS_MAX],
    power_request: PowerRequest,
}

/// The fencing state of one peer.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct Fence {
    /// Its last proven incarnation since this machine booted.
    seen: Saved<Option<Incarnation>>,
    /// The proof that it runs nothing, and for which incarnation (`None`: all earlier ones).
    proof: Saved<Option<(Proof, Option<Incarnation>)>>,
    /// Since when a fence is wanted.
    wanted: Option<Instant>,
    request: Option<FenceRequest>,
    retry_at: Option<Instant>,
    reported_unseen: bool,
    /// The last proof with its incarnation and time, to detect a wrong one.
    last_proof: Option<(Incarnation, Instant, Proof)>,
    /// The device has confirmed a fence that did not happen. It is not trusted until a manual fence
    /// succeeds.
    distrusted: bool,
    /// The peer was off and is booting: it is not fenced again before this time.
    spared_until: Option<Instant>,
    /// The peer was off, and has not yet shown that it hears us.
    rebooted: bool,
}

/// A fence that is under way.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct FenceRequest {
    id: JobId,
    /// The incarnation to be fenced, if it is known.
    target: Option<Incarnation>,
    /// Another incarnation was heard since, which may not have been switched off.
    outlived: bool,
    issued: bool,
    by_hand: bool,
}

/// What the memory keeps of a [`Fence`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredFence {
    incarnation: Option<Incarnation>,
    proof: Option<(u8, Option<Incarnation>)>,
}

/// A new proof. The votes of the node, and those for it, must be voided.
#[must_use]
pub(crate) struct ProvenOff {
    pub(crate) node: NodeId,
    pub(crate) incarnation: Option<Incarnation>,
}

/// Which of the two nodes have sent a goodbye when a frame arrives.
#[derive(Clone, Copy)]
pub(crate) enum GoodbyeState {
    NotPeer,
    OnlyPeer,
    Both,
}

impl FenceTable {
    pub(crate) fn proof(&self, node: NodeId) -> Option<Proof> {
        self.fences[node.index()].proof.map(|(proof, _)| proof)
    }

    pub(crate) fn is_fencing(&self, node: NodeId) -> bool {
        self.fences[node.index()].request.is_some()
    }

    /// Whether the node's device has confirmed a fence that did not happen.
    pub(crate) fn is_distrusted(&self, node: NodeId) -> bool {
        self.fences[node.index()].distrusted
    }

    /// Whether the node was seen since this machine booted.
    pub(crate) fn was_seen(&self, node: NodeId) -> bool {
        self.fences[node.index()].seen.is_some()
    }

    /// Whether the node was off, is heard again, and has not yet shown that it hears us.
    pub(crate) fn has_rebooted(&self, node: NodeId) -> bool {
        self.fences[node.index()].rebooted
    }

    /// The end of the time that a fenced node gets to come up, while that lasts.
    pub(crate) fn spared_until(&self, node: NodeId, now: Instant) -> Option<Instant> {
        self.fences[node.index()].spared_until.filter(|until| now < *until)
    }

    /// Updates the proof and the request for the sender of an authentic frame. Must be called
    /// before any vote is taken from the frame.
    pub(crate) fn check_proof(
        &mut self,
        cx: &Context<'_>,
        header: &Header,
        freshness: Freshness,
        echo: Option<u64>,
        goodbyes: GoodbyeState,
        fx: &mut Effects,
    ) {
        self.refute(header, freshness, echo, fx);
        let fence = &mut self.fences[header.node.index()];
        let goodbye = !matches!(goodbyes, GoodbyeState::NotPeer);
        match freshness {
            // Replays, and frames that were in transit when their incarnation ended.
            Freshness::Stale | Freshness::Replaced | Freshness::Doubled => return,
            Freshness::Fresh(_)
            | Freshness::Deaf
            | Freshness::Unproven
            | Freshness::Twin
            | Freshness::HearsNamesake
            | Freshness::FromTheFuture => {}
        }
        let proven = matches!(freshness, Freshness::Fresh(_));
        let this = Some(header.incarnation);
        let proves =
            !matches!(freshness, Freshness::Unproven | Freshness::Twin | Freshness::HearsNamesake);
        let is_leaving = goodbye && proves;
        if let Some(request) = &mut fence.request {
            request.outlived |= request.target != this;
        }
        let ends = fence.proof.is_some_and(|(_, target)| target != this || !is_leaving);
        if ends && !on(Mutation::KeepsProof) {
            // A new incarnation only seems silent, because its first frames echo none of ours. If
            // the incarnation is unchanged, the node was never off and gets no grace period for
            // booting.
            if fence.proof.is_some_and(|(_, target)| target != this) {
                fence.spared_until = Some(cx.now + cx.config.dead);
                fence.rebooted = true;
            } else {
                // Still give it time to prove that it is alive and that the fence device was wrong.
                fence.retry_at = Some(cx.now + cx.config.dead);
            }
            fence.proof.set(None, fx);
        }
        if proven {
            fence.spared_until = None;
            fence.rebooted = false;
            fence.seen.set(this, fx);
            if matches!(goodbyes, GoodbyeState::OnlyPeer) {
                fence.proof.set(Some((Proof::Goodbye, this)), fx);
            }
        }
    }

    /// Detects a wrong proof: the incarnation that should be off echoes a frame that we sent later.
    fn refute(
        &mut self,
        header: &Header,
        freshness: Freshness,
        echo: Option<u64>,
        fx: &mut Effects,
    ) {
        let fence = &mut self.fences[header.node.index()];
        let Some((incarnation, since, proof)) = fence.last_proof else { return };
        let proven = matches!(freshness, Freshness::Fresh(_) | Freshness::Deaf);
        let since_then = echo.is_some_and(|echo| echo > since.micros());
        if proven && since_then && header.incarnation == incarnation {
            fence.last_proof = None;
            fence.distrusted |= proof == Proof::Fence;
            fx.emit(Event::Refuted(header.node, proof));
        }
    }

    /// Drops the node's goodbye if it crosses the one that this node is about to send.
    pub(crate) fn forget_goodbye(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        heard_at: Instant,
        fx: &mut Effects,
    ) {
        // After this time our frames are stale to the node, even with clock drift.
        let hears = cx.config.dead + cx.config.dead.ratio(3, 98);
        if cx.now.since(heard_at) <= hears && self.proof(node) == Some(Proof::Goodbye) {
            let fence = &mut self.fences[node.index()];
            fence.proof.set(None, fx);
            // Forget the node, so that the next engine does not fence it: only an operator knows
            // whether it is off.
            fence.seen.set(None, fx);
        }
    }

    pub(crate) fn want_no_fence(&mut self, node: NodeId) {
        self.fences[node.index()].wanted = None;
    }

    /// Requests a fence once it has been wanted for `delay`. `known` is the node's present
    /// incarnation.
    pub(crate) fn want_fence(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        known: Option<Incarnation>,
        delay: Option<Duration>,
        fx: &mut Effects,
    ) {
        let fence = &mut self.fences[node.index()];
        if fence.seen.is_none() && !cx.config.rule.fences_unseen() {
            if !core::mem::replace(&mut fence.reported_unseen, true) {
                fx.emit(Event::FenceUnseen(node));
            }
            return;
        }
        if fence.wanted.is_none() {
            fence.wanted = Some(cx.now);
            if let Some(delay) = delay {
                fx.emit(Event::FenceWaits(node, delay));
            }
        }
        if self.fence_at(node, || delay).is_some_and(|at| cx.now >= at) {
            self.request_fence(node, known, false, fx);
        }
    }

    /// When a wanted fence is due.
    pub(crate) fn fence_at(
        &self,
        node: NodeId,
        delay: impl FnOnce() -> Option<Duration>,
    ) -> Option<Instant> {
        let fence = &self.fences[node.index()];
        // Never fence automatically with a distrusted device: it may switch the wrong machine.
        let wanted = fence.wanted.filter(|_| fence.request.is_none() && !fence.distrusted)?;
        let at = wanted + delay().unwrap_or_default();
        Some(at.max(fence.retry_at.unwrap_or(at)))
    }

    fn request_fence(
        &mut self,
        node: NodeId,
        known: Option<Incarnation>,
        by_hand: bool,
        fx: &mut Effects,
    ) {
        let fence = &mut self.fences[node.index()];
        // After a restart the incarnation may be known only from the memory.
        let (id, target) = (fx.next_job(), known.or(*fence.seen));
        fence.request = Some(FenceRequest { id, target, outlived: false, issued: false, by_hand });
        fence.retry_at = None;
        fx.emit(Event::Fencing(node));
    }

    /// The next request that was not output yet.
    pub(crate) fn poll_fence(&mut self, cx: &Context<'_>) -> Option<Output> {
        for node in cx.config.others() {
            if let Some(request) = &mut self.fences[node.index()].request
                && !request.issued
            {
                request.issued = true;
                return Some(Output::Fence { node, request: request.id });
            }
        }
        None
    }

    /// Takes the result of a fence.
    pub(crate) fn fenced(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        id: JobId,
        outcome: Fenced,
        fx: &mut Effects,
    ) -> Option<ProvenOff> {
        let retry = cx.now + cx.config.fence_retry;
        let fence = &mut self.fences[node.index()];
        let Some(request) = fence.request.filter(|request| request.id == id) else {
            fx.counters_mut().outdated_reports += 1;
            return None;
        };
        fence.request = None;
        match outcome {
            Fenced::Failed => {
                fence.retry_at = Some(retry);
                fx.emit(Event::FenceFailed(node));
            }
            Fenced::Confirmed if request.outlived && !on(Mutation::LateFence) => {
                fx.emit(Event::FenceLate(node));
            }
            // Ignore the confirmation: the device was found to be wrong during this request.
            Fenced::Confirmed if fence.distrusted && !request.by_hand => {}
            Fenced::Confirmed => {
                fence.distrusted = false;
                fence.wanted = None;
                return Some(self.prove(cx, node, Proof::Fence, request.target, fx));
            }
        }
        None
    }

    fn prove(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        proof: Proof,
        incarnation: Option<Incarnation>,
        fx: &mut Effects,
    ) -> ProvenOff {
        let fence = &mut self.fences[node.index()];
        *fence.proof.edit(fx) = Some((proof, incarnation));
        fence.last_proof = incarnation.map(|it| (it, cx.now, proof));
        fx.emit(Event::Proven(node, proof));
        ProvenOff { node, incarnation }
    }

    /// `latido fence`: requests a fence regardless of the rule and the node's state.
    pub(crate) fn fence_by_hand(
        &mut self,
        node: NodeId,
        known: Option<Incarnation>,
        fx: &mut Effects,
    ) -> Reply {
        if self.is_fencing(node) {
            return Err(Refusal::Fencing(node));
        }
        self.request_fence(node, known, true, fx);
        Ok(())
    }

    /// `latido confirm-dead`: the operator guarantees that the node runs nothing.
    pub(crate) fn prove_by_hand(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        known: Option<Incarnation>,
        fx: &mut Effects,
    ) -> ProvenOff {
        self.prove(cx, node, Proof::Word, known.or(*self.fences[node.index()].seen), fx)
    }

    pub(crate) fn stored_fences(&self) -> [Option<StoredFence>; VOTERS_MAX] {
        let number = |proof| match proof {
            Proof::Fence => 0,
            Proof::Goodbye => 1,
            Proof::Word => 2,
        };
        self.fences.each_ref().map(|fence| {
            let proof = fence.proof.map(|(proof, target)| (number(proof), target));
            let stored = StoredFence { incarnation: *fence.seen, proof };
            (fence.seen.is_some() || proof.is_some()).then_some(stored)
        })
    }

    pub(crate) fn restore_fences(&mut self, stored: [Option<StoredFence>; VOTERS_MAX]) {
        for (fence, stored) in self.fences.iter_mut().zip(stored) {
            let Some(stored) = stored else { continue };
            fence.seen = Saved::new(stored.incarnation);
            fence.proof = Saved::new(stored.proof.map(|(number, target)| match number {
                0 => (Proof::Fence, target),
                1 => (Proof::Goodbye, target),
                _ => (Proof::Word, target),
            }));
        }
    }

    /// Drops the restored proofs. A node that had said goodbye is not fenced for its silence: only
    /// an operator knows whether it is still off.
    pub(crate) fn drop_proofs(&mut self) {
        for fence in &mut self.fences {
            if matches!(fence.proof.quietly().take(), Some((Proof::Goodbye, _))) {
                *fence.seen.quietly() = None;
            }
        }
    }

    pub(crate) fn identify(&self, config: &Config, hasher: &mut impl Hasher) {
        let FenceTable { fences, power_request } = self;
        power_request.hash(hasher);
        for fence in config.voters().map(|node| fences[node.index()]) {
            let request = fence.request.map(|it| FenceRequest { id: JobId(0), ..it });
            Fence { request, ..fence }.hash(hasher);
        }
    }
}

#[cfg(test)]
mod tests;
