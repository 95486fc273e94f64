//! Fresh contact with the other nodes. A frame counts from the moment that it echoes, not from its
//! arrival, because it may have waited in a queue.
use crate::evidence::EvidenceContext;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::Phase;
use crate::limits::VOTERS_MAX;
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};

/// The shortest [`gap`](EvidenceContext::gap). Routers answer too slowly for less.
const GAP_MIN: Duration = Duration::from_millis(1_000);

impl GroupContext<'_> {
    /// Our frame that the voter's last frame echoes, and how long before its own it had heard it.
    pub(crate) fn echo(&self, node: NodeId) -> Option<(Instant, Duration)> {
        let (me, incarnation) = (self.config.me, self.local.incarnation());
        let mut all = self.peers.get(node).body().heard.iter();
        let echo = all.find(|it| it.node == me && it.incarnation == incarnation)?;
        if on(Mutation::TrustsQueuedFrames) {
            return Some((self.peers.get(node).heard_at(), Duration::ZERO));
        }
        Some((Instant::from_micros(echo.sequence), Duration::from_micros(echo.age)))
    }

    /// Whether both directions work. A goodbye is the last such contact.
    pub(crate) fn is_in_contact(&self, node: NodeId) -> bool {
        let (peer, dead) = (self.peers.get(node), self.peers.dead(node));
        let is_there = peer.has_left() || self.peers.is_alive(node) && !self.peers.was_off(node);
        let is_fresh = |(sent, age)| peer.heard_at().since(sent) <= dead && age <= dead;
        is_there && self.echo(node).is_some_and(is_fresh) && self.now.since(peer.heard_at()) < dead
    }
}

impl EvidenceContext<'_> {
    /// A node that has not run or has had no network for this long loses its evidence.
    pub(super) fn gap(&self) -> Duration {
        self.peers.longest_dead().max(GAP_MIN)
    }

    /// The silence after which this node must check its own network.
    pub(super) fn quiet_time(&self, node: NodeId) -> Duration {
        self.peers.warn(node).min(self.gap().ratio(1, 3)).max(self.config.interval.ratio(5, 4))
    }

    /// When both directions last worked; the start of time if they never have.
    pub(super) fn contact_at(&self, node: NodeId) -> Instant {
        let heard_at = self.peers.get(node).heard_at();
        let at =
            |(sent, age): (Instant, Duration)| heard_at.min(sent + age.min(self.quiet_time(node)));
        self.echo(node).map(at).unwrap_or_default()
    }

    /// Whether a node that has not said goodbye has missed a heartbeat, in either direction.
    pub(super) fn is_quiet(&self, node: NodeId) -> bool {
        !self.is_in_contact(node) || self.now >= self.contact_at(node) + self.quiet_time(node)
    }

    /// Whether a frame that arrived after `since` shows that our clock has stood still, as in a
    /// paused virtual machine: its sender has waited for longer than our clock allows.
    pub(super) fn has_stood_still(&self, since: Instant) -> bool {
        let shows_it = |node: NodeId| {
            let heard_at = self.peers.get(node).heard_at();
            let is_ahead = |(sent, age): (Instant, Duration)| {
                (sent + age.ratio(96, 98)).since(heard_at) >= self.gap() - self.quiet_time(node)
            };
            heard_at > since && self.echo(node).is_some_and(is_ahead)
        };
        self.config.voters().any(shows_it)
    }

    /// Under `majority`: until when this node has had contact with enough voters.
    pub(super) fn majority_at(&self) -> Instant {
        let mut all = [Instant::default(); VOTERS_MAX];
        self.config.voters().for_each(|node| all[node.index()] = self.contact_at(node));
        all.sort_unstable();
        all.into_iter().nth_back(self.config.others_needed().saturating_sub(1)).unwrap_or_default()
    }

    /// The last sign that a node may be running the group.
    pub(super) fn life_at(&self, id: GroupId, node: NodeId) -> Instant {
        let peer = self.peers.get(node);
        // A new engine has no evidence, unless it adopts the group.
        let heir = peer.unproven_at().filter(|_| peer.group(id).claim.is_some());
        // A blocked group has lost its addresses, so only its machine answers.
        let answer = self.guard.answered_at(id).filter(|_| !self.was_blocked_on_peer(id));
        let signs = [heir, answer, Some(self.local.started())];
        signs.into_iter().flatten().fold(peer.heard_at(), Instant::max)
    }

    /// Whether a node has gone on for a long time without any frame reaching this one.
    pub(super) fn runs_unheard(&self, id: GroupId, node: NodeId) -> bool {
        let (heard_at, dead) = (self.peers.get(node).heard_at(), self.peers.dead(node));
        let hears_it = |voter: NodeId| {
            let peer = self.peers.get(voter);
            let mut all = peer.body().heard.iter().filter(|heard| heard.node == node);
            self.peers.is_alive(voter)
                && all.any(|it| peer.heard_at() - Duration::from_micros(it.age) > heard_at + dead)
        };
        // The addresses of a killed daemon answer until their lifetime ends.
        let lifetime = dead.times(2) + GAP_MIN;
        !self.is_gone(node)
            && (self.life_at(id, node) >= heard_at + lifetime + self.gap()
                || self.config.voters().any(hears_it))
    }

    /// Whether a node is known to run nothing.
    pub(super) fn is_gone(&self, node: NodeId) -> bool {
        self.peers.get(node).has_left() || self.peers.is_proven_off(node)
    }

    /// Whether a present node claims the group, or has not finished with it.
    pub(super) fn is_using(&self, id: GroupId, node: NodeId) -> bool {
        let part = self.peers.get(node).group(id);
        self.peers.is_present(node) && (part.claim.is_some() || part.phase != Phase::Stopped)
    }

    /// The other nodes that may serve a copy of the group's data.
    pub(super) fn members(&self, id: GroupId) -> NodeSet {
        let all = self.config.prefer(id).iter().copied().fold(NodeSet::EMPTY, NodeSet::with);
        all.without(self.config.me)
    }
}
