//! Inspection of the core for the simulator and the exhaustive search; not used in production.
use super::cluster::Cluster;
use super::fence::{Fence, FenceRequest};
use super::group::{Group, Job};
use super::id::{GroupId, Incarnation, LinkSet, NodeId, Term};
use super::io::Phase;
use super::limits::VOTERS_MAX;
use super::outbox::Outbox;
use super::peer::Peer;
use super::peer_configs::PeerConfigs;
use super::time::Instant;
use super::wire::Body;
use core::hash::{Hash, Hasher};

/// One group as the node's tables have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Inspected {
    /// What it does with it.
    pub phase: Phase,
    /// The ownership that it claims.
    pub claim: Option<Term>,
    /// To whom its vote is bound.
    pub grant: Option<(NodeId, Incarnation)>,
    /// Until when it counts the vote of each other voter for its present claim.
    pub votes: [Option<Instant>; VOTERS_MAX],
}

impl Cluster {
    /// One group as it stands.
    pub fn inspect(&self, group: GroupId) -> Inspected {
        let state = &self.groups[group.index()];
        Inspected {
            phase: state.phase,
            claim: state.claim.map(|claim| claim.term),
            grant: state.binding(self.now).map(|grant| (grant.node, grant.incarnation)),
            votes: state.votes,
        }
    }

    /// This node.
    pub fn me(&self) -> NodeId {
        self.config.me
    }

    /// This start's number.
    pub fn incarnation(&self) -> Incarnation {
        self.own.incarnation
    }

    /// The start before, if it is remembered.
    pub fn predecessor(&self) -> Option<Incarnation> {
        self.own.predecessor
    }

    /// Whether a claim of this node's counts on the vote of `voter` at `at`.
    pub fn counts(&self, group: GroupId, voter: NodeId, at: Instant) -> bool {
        let state = &self.groups[group.index()];
        state.claim.is_some() && state.votes[voter.index()].is_some_and(|until| at < until)
    }

    /// Whether at `at` this node gives its vote to nobody but `holder`.
    pub fn is_true_to(&self, group: GroupId, holder: (NodeId, Incarnation), at: Instant) -> bool {
        let blind = self.blind_until(group, self.config.lease(group));
        match self.groups[group.index()].binding(at) {
            Some(grant) => (grant.node, grant.incarnation) == holder,
            None => blind.is_some_and(|end| at < end),
        }
    }

    /// Whether `node` is alive to this one.
    pub fn hears(&self, node: NodeId) -> bool {
        self.peers[node.index()].alive(self.now, self.dead(node))
    }

    /// Whether this node is shutting down.
    pub fn is_leaving(&self) -> bool {
        self.parting.begun
    }

    /// Whether claims are made.
    pub fn is_ready(&self) -> bool {
        self.ready
    }

    /// Feeds everything that what this node does from now on depends on; not the settings, which
    /// whoever compares two nodes must know to be the same. Two nodes that feed the same answer the
    /// same inputs with the same outputs, but for the texts of events, the counters, and the
    /// numbers of jobs, which mean nothing but themselves.
    ///
    /// Every field is named, so that a new one cannot be forgotten.
    pub fn identify(&self, hasher: &mut impl Hasher) {
        let Cluster {
            config,
            own,
            now,
            due,
            peers,
            fences,
            // Neither the simulator nor the search has any.
            disks: _,
            // The search never tells how resources are.
            health: _,
            tracking: _,
            observations: _,
            // Which files differ follows from the peers' frames.
            peer_configs: PeerConfigs { another: _, theirs, letter: _, left: _, telling: _ },
            list,
            leases,
            guard,
            // For texts, and only without a peer.
            strangers: _,
            replicas,
            groups,
            standby,
            maintained,
            links_up,
            hung_up,
            started,
            patience,
            ready,
            silence_counts_from,
            outbox: Outbox { urgent, next_beat, moved_forward, beats, sent, pet },
            saving,
            parting,
            // Numbers that mean nothing but themselves.
            jobs: _,
            back_off,
            trying,
            power_request,
            reply,
            // Drained after every input.
            events: _,
            // For people, and for texts.
            told: _,
            counters: _,
            reception: _,
            balance: _,
        } = self;
        // What is past stays past.
        let silence_counts_from = (now < silence_counts_from).then_some(silence_counts_from);
        let started = (!ready).then_some(started);
        // Slow links are skipped by this number.
        let beats = config.every.iter().any(|every| *every > 1).then_some(beats);
        (own, now, due.at, started, ready, silence_counts_from, patience.left(*ready)).hash(hasher);
        (list, leases, guard, standby, maintained, links_up, hung_up).hash(hasher);
        (urgent, next_beat, moved_forward, beats, sent, pet, saving, parting).hash(hasher);
        (back_off, trying, power_request, reply.is_some()).hash(hasher);
        for node in config.voters() {
            peers[node.index()].identify(config.links(), hasher);
            theirs[node.index()].hash(hasher);
            fences[node.index()].identify(hasher);
        }
        for group in replicas.used.iter() {
            replicas.groups[group.index()].hash(hasher);
        }
        for group in config.group_ids() {
            groups[group.index()].identify(hasher);
        }
    }
}

impl Group {
    fn identify(&self, hasher: &mut impl Hasher) {
        let Group {
            phase,
            job,
            claim,
            grant,
            forgotten,
            inherited,
            votes,
            term,
            able,
            placement,
            // For people.
            left: _,
            abandoned: _,
            word,
            announce,
            rival,
            last_owner,
            free_since,
            back_off_until,
            retry_at,
            adoptable,
            half_started,
            told_nobody,
            asked_since,
            answered,
            held_back,
            reset_now,
            reset_told,
            reset_unissued,
        } = self;
        // A report is for the present job or for none: whoever keeps the report tells.
        let job = job.map(|Job { id: _, kind, issued }| (kind, issued));
        (phase, job, claim, grant, forgotten, inherited, votes, term).hash(hasher);
        (able, placement, word, announce).hash(hasher);
        (rival, last_owner, free_since, back_off_until, retry_at, adoptable).hash(hasher);
        (half_started, told_nobody, asked_since, answered).hash(hasher);
        (held_back, reset_now, reset_told, reset_unissued).hash(hasher);
    }
}

/// Feeds a frame's body but for the count of frames, which nobody decides by.
pub fn identify_body(body: &Body, hasher: &mut impl Hasher) {
    let Body {
        count: _,
        flags,
        digest,
        voters,
        predecessor,
        references,
        longest,
        witnesses,
        heard,
        groups,
        grants,
    } = body;
    (flags, digest, voters, predecessor, references, longest, witnesses.as_slice()).hash(hasher);
    (heard.as_slice(), groups.as_slice(), grants.as_slice()).hash(hasher);
}

impl Fence {
    fn identify(&self, hasher: &mut impl Hasher) {
        let Fence { seen, proof, wanted, request, retry_at, told_unseen, spared_until, .. } = self;
        let (struck, lied, newborn) = (self.struck, self.lied, self.newborn);
        // An answer is for this request or for none: whoever keeps the answer tells.
        let request = request.map(|request| {
            let FenceRequest { id: _, names, outlived, issued, by_hand } = request;
            (names, outlived, issued, by_hand)
        });
        (seen, proof, wanted, request, retry_at, told_unseen, spared_until, struck, lied)
            .hash(hasher);
        newborn.hash(hasher);
    }
}

impl Peer {
    fn identify(&self, links: LinkSet, hasher: &mut impl Hasher) {
        let Peer {
            incarnation,
            body,
            sequence,
            beat,
            left,
            told,
            heard_at,
            fresh_at,
            timely_at,
            echoed,
            paths,
            hears_us_on,
            candidates,
            turn,
            voices,
            // For texts.
            told_deaf: _,
            // For people.
            key: _,
            latest_key: _,
            replaced,
            renewed_at,
            twin_at,
            namesake,
            unanswered,
            // For people.
            board: _,
        } = self;
        (incarnation, sequence, beat, left, told, heard_at, fresh_at, timely_at, echoed)
            .hash(hasher);
        (hears_us_on, candidates, turn, voices, unanswered).hash(hasher);
        (renewed_at, twin_at, namesake).hash(hasher);
        identify_body(body, hasher);
        replaced.iter().for_each(|old| old.hash(hasher));
        for link in links.iter() {
            // The round trip is for people.
            paths[link.index()].heard.hash(hasher);
        }
    }
}
