//! A witness's state for one cluster, and the rules by which it gives its vote.
use super::body::BodyReader;
use super::{Ciphers, Note, WitnessEvent, WitnessEvents};
use crate::config::Config;
use crate::id::{GroupSet, Incarnation, NodeId, Term};
use crate::io::Phase;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use crate::wire::{ClaimPart, GroupPart, Header, NameHash};
use heapless::Vec;

/// The lower limit for the blackout, for silence, and for the allowed echo age without a claim.
pub(super) const MIN_TIMEOUT: Duration = Duration::from_millis(10_000);
/// The minimum interval between answers to unproven frames.
const UNPROVEN_INTERVAL: Duration = Duration::from_millis(50);
/// How many replaced incarnations are remembered for each node, to reject their frames.
const REPLACED_MAX: usize = 4;
/// The maximum number of unproven incarnations in a cluster.
const CANDIDATES_MAX: usize = VOTERS_MAX;

/// The state for one cluster.
#[derive(Clone)]
pub(super) struct Table {
    pub(super) tag: u32,
    pub(super) ciphers: Ciphers,
    pub(super) voters: Vec<Voter, VOTERS_MAX>,
    pub(super) candidates: Vec<VoterCandidate, CANDIDATES_MAX>,
    pub(super) groups: Vec<WitnessGroup, GROUPS_MAX>,
    /// The longest lease that any node has claimed or reported.
    pub(super) longest: Duration,
    /// When an unproven frame was last answered.
    pub(super) unproven_answered_at: Option<Instant>,
    /// Frames sent.
    pub(super) sent: u16,
    /// Whether the predecessor handed over its votes.
    pub(super) has_inherited: bool,
    /// A node has sent the section with promises, so the answers have it too.
    pub(super) uses_promises: bool,
}

/// The parameters that the recipients of one answer must share. Voter numbers depend on the voter
/// list, and keys can differ during a key rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Address {
    /// The digest of their voter list.
    pub(super) voters: u32,
    /// This witness's number in that list.
    pub(super) me: NodeId,
    /// The number of the key that they use.
    pub(super) key: u8,
}

/// Whether a node is owed an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Due {
    Nothing,
    Now,
    /// Its frame was unproven, so the answer is rate-limited.
    Later,
}

/// A node whose current incarnation has proven that it receives our frames.
#[derive(Clone, Debug)]
pub(super) struct Voter {
    pub(super) node: NodeId,
    pub(super) address: Address,
    pub(super) incarnation: Incarnation,
    /// The latest sequence number received from the node.
    pub(super) sequence: u64,
    /// When that frame arrived.
    pub(super) heard_at: Instant,
    /// Our highest sequence number echoed by any incarnation of the node.
    pub(super) echoed: u64,
    pub(super) left: bool,
    pub(super) reported_alive: bool,
    pub(super) due: Due,
    /// The groups for which its last frame had a promise, by their place in the table.
    pub(super) promises: GroupSet,
    pub(super) replaced: [Option<Incarnation>; REPLACED_MAX],
}

/// An incarnation that has not yet echoed one of our recent frames.
#[derive(Clone, Copy, Debug)]
pub(super) struct VoterCandidate {
    pub(super) node: NodeId,
    pub(super) address: Address,
    pub(super) incarnation: Incarnation,
    pub(super) sequence: u64,
    pub(super) at: Instant,
    pub(super) due: bool,
}

/// The vote for one group.
#[derive(Clone, Copy, Debug)]
pub(super) struct WitnessGroup {
    pub(super) name: NameHash,
    /// The highest known term.
    pub(super) term: Term,
    pub(super) grant: Option<WitnessGrant>,
    /// The claim that gets the vote when it becomes free.
    pub(super) rival: Option<WitnessGrant>,
    /// When a node last listed this group.
    pub(super) listed: Instant,
}

/// A grant, or a waiting claim that may become one.
#[derive(Clone, Copy, Debug)]
pub(super) struct WitnessGrant {
    pub(super) node: NodeId,
    pub(super) incarnation: Incarnation,
    /// The sequence number of the claim frame that set the expiry.
    pub(super) sequence: u64,
    pub(super) until: Instant,
    /// Whether the node already owned the group when it sent the claim.
    pub(super) owns: bool,
}

/// The classification of an authentic frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FrameVerdict {
    Fresh,
    /// A duplicate or out-of-order frame.
    Duplicate,
    /// It has no recent echo. It is answered, but otherwise ignored.
    Unproven,
    Replaced,
    /// There is no room for one more node.
    Full,
    /// It echoes a sequence number that we have not sent, so a clone exists.
    FromTheFuture,
    /// The sender has replaced us with another witness of the same name, which is now silent. It
    /// will only accept a new incarnation.
    Superseded,
}

/// The witness's state that is needed to classify a frame.
#[derive(Clone, Copy, Debug)]
pub(super) struct FrameContext {
    pub(super) now: Instant,
    pub(super) started: Instant,
    pub(super) incarnation: Incarnation,
    pub(super) sent: u64,
}

/// A node's echo of one of our frames.
#[derive(Clone, Copy, Debug)]
struct WitnessEcho {
    sequence: u64,
    age: Duration,
}

impl WitnessGroup {
    /// The grant, unless it has expired.
    pub(super) fn active_grant(&self, now: Instant) -> Option<WitnessGrant> {
        self.grant.filter(|grant| now < grant.until)
    }

    fn waiting_claim(&self, now: Instant) -> Option<WitnessGrant> {
        self.rival.filter(|rival| now < rival.until)
    }

    /// Grants the vote to the waiting claim, if any.
    fn grant_to_rival(&mut self, now: Instant) -> Option<WitnessGrant> {
        self.grant = self.waiting_claim(now);
        self.rival = None;
        self.grant
    }
}

impl WitnessGrant {
    fn holds(&self, node: NodeId, incarnation: Incarnation) -> bool {
        self.node == node && self.incarnation == incarnation
    }
}

impl Table {
    /// An empty table. A constant, so that it is initialised in place rather than on the stack.
    pub(super) const EMPTY: Table = Table {
        tag: 0,
        ciphers: Ciphers::new(),
        voters: Vec::new(),
        candidates: Vec::new(),
        groups: Vec::new(),
        longest: Duration::ZERO,
        unproven_answered_at: None,
        sent: 0,
        has_inherited: false,
        uses_promises: false,
    };

    /// Classifies an authentic frame, and applies it if it is fresh.
    pub(super) fn receive(
        &mut self,
        context: &FrameContext,
        header: &Header,
        body: &BodyReader<'_>,
        me: NodeId,
        events: &mut WitnessEvents,
    ) -> FrameVerdict {
        let address = Address { voters: body.voters, me, key: header.key };
        let same =
            |voter: &Voter| voter.node == header.node && voter.address.voters == address.voters;
        let index = self.voters.iter().position(same);
        let voter = index.and_then(|index| self.voters.get_mut(index));
        let replaced = |voter: &Voter| voter.replaced.contains(&Some(header.incarnation));
        if voter.as_deref().is_some_and(replaced) {
            return FrameVerdict::Replaced;
        }
        let ours = |heard: &crate::wire::Heard| {
            heard.node == me && heard.incarnation == context.incarnation
        };
        let echo = body.heard.iter().find(ours);
        let echo = echo.map(|echo| WitnessEcho {
            sequence: echo.sequence,
            age: Duration::from_micros(echo.age),
        });
        if echo.is_some_and(|echo| echo.sequence > context.sent) {
            return FrameVerdict::FromTheFuture;
        }
        let limit = max_echo_age(body, self.longest);
        let old = |sequence: u64| context.now.since(Instant::from_micros(sequence));
        let fresh = echo.filter(|echo| old(echo.sequence) <= limit || on(Mutation::StaleEcho));
        let Some(voter) = voter else {
            return match fresh {
                Some(echo) => self.admit(context, header, body, address, echo, events),
                None => self.add_candidate(context, header, address),
            };
        };
        if voter.incarnation != header.incarnation {
            let Some(echo) = fresh.filter(|echo| echo.sequence > voter.echoed) else {
                return self.add_candidate(context, header, address);
            };
            let before = voter.replace(header.incarnation);
            voter.accept(context, header, body, address, echo.sequence);
            self.handle_restart(context.now, header, body, before, events);
            self.vote(context, header, body, events);
            return FrameVerdict::Fresh;
        }
        // The age was measured by the node's clock, which may differ from ours by 2 %.
        let timely = echo.filter(|echo| {
            let sent = Instant::from_micros(echo.sequence) + echo.age;
            context.now.since(sent) <= limit + echo.age.ratio(2, 98)
        });
        if header.sequence <= voter.sequence && !on(Mutation::NewestOnly) {
            return FrameVerdict::Duplicate;
        }
        let Some(echo) = fresh.or(timely) else {
            let other = body.heard.iter().find(|heard| heard.node == me);
            let gone = other.is_some_and(|other| {
                let age = Duration::from_micros(other.age);
                other.incarnation != context.incarnation && age > MIN_TIMEOUT
            });
            // The minimum uptime prevents a restart loop.
            if gone && context.now.since(context.started) > MIN_TIMEOUT.times(2) {
                return FrameVerdict::Superseded;
            }
            if voter.due == Due::Nothing {
                voter.due = Due::Later;
            }
            return FrameVerdict::Unproven;
        };
        voter.accept(context, header, body, address, echo.sequence);
        self.vote(context, header, body, events);
        FrameVerdict::Fresh
    }

    /// Adds a new node. A full table evicts the least recently heard node, if that has timed out.
    fn admit(
        &mut self,
        context: &FrameContext,
        header: &Header,
        body: &BodyReader<'_>,
        address: Address,
        echo: WitnessEcho,
        events: &mut WitnessEvents,
    ) -> FrameVerdict {
        let timeout = MIN_TIMEOUT.max(self.longest);
        let mut voter = Voter {
            node: header.node,
            address,
            incarnation: header.incarnation,
            sequence: header.sequence,
            heard_at: context.now,
            echoed: 0,
            left: false,
            reported_alive: false,
            due: Due::Now,
            promises: GroupSet::EMPTY,
            replaced: [None; REPLACED_MAX],
        };
        voter.accept(context, header, body, address, echo.sequence);
        if let Err(voter) = self.voters.push(voter) {
            let silent = self.voters.iter_mut().min_by_key(|voter| voter.heard_at);
            let Some(silent) = silent.filter(|old| context.now.since(old.heard_at) > timeout)
            else {
                events.push(Note::new(self.tag, WitnessEvent::Full(header.node)));
                return FrameVerdict::Full;
            };
            *silent = voter;
        }
        self.forget_candidates(header.node, address.voters);
        self.vote(context, header, body, events);
        FrameVerdict::Fresh
    }

    /// Records an unproven incarnation, so that our frames echo it and it can be verified.
    fn add_candidate(
        &mut self,
        context: &FrameContext,
        header: &Header,
        address: Address,
    ) -> FrameVerdict {
        let new = VoterCandidate {
            node: header.node,
            address,
            incarnation: header.incarnation,
            sequence: header.sequence,
            at: context.now,
            due: true,
        };
        let same = |known: &&mut VoterCandidate| {
            known.incarnation == new.incarnation && known.address.voters == address.voters
        };
        if let Some(known) = self.candidates.iter_mut().find(same) {
            if new.sequence > known.sequence {
                *known = new;
            }
            return FrameVerdict::Unproven;
        }
        if self.candidates.push(new).is_err()
            && let Some(oldest) = self.candidates.iter_mut().min_by_key(|known| known.at)
        {
            *oldest = new;
        }
        FrameVerdict::Unproven
    }

    fn forget_candidates(&mut self, node: NodeId, voters: u32) {
        self.candidates.retain(|known| known.node != node || known.address.voters != voters);
    }

    /// Handles a node's new incarnation, which inherits the grants if it succeeds the old one.
    fn handle_restart(
        &mut self,
        now: Instant,
        header: &Header,
        body: &BodyReader<'_>,
        before: Incarnation,
        events: &mut WitnessEvents,
    ) {
        self.forget_candidates(header.node, body.voters);
        let successor = body.predecessor == Some(before) || on(Mutation::AnySuccessor);
        for group in &mut self.groups {
            // Waiting claims are not inherited.
            group.rival = group.rival.filter(|rival| !rival.holds(header.node, before));
            if let Some(grant) = &mut group.grant
                && grant.holds(header.node, before)
                && successor
                && now < grant.until
            {
                grant.incarnation = header.incarnation;
            }
        }
        events.push(Note::new(self.tag, WitnessEvent::Restarted(header.node)));
    }

    /// Grants, renews or releases votes according to a node's newest frame.
    fn vote(
        &mut self,
        context: &FrameContext,
        header: &Header,
        body: &BodyReader<'_>,
        events: &mut WitnessEvents,
    ) {
        self.longest = self.longest.max(Duration::from_millis(u64::from(body.longest)));
        for part in body.groups.iter() {
            if let Some(claim) = part.claim {
                self.longest = self.longest.max(Duration::from_micros(claim.lease));
            }
        }
        for part in body.groups.iter() {
            let Some(index) = self.group_index(context.now, part.name) else {
                events.push(Note::new(self.tag, WitnessEvent::Full(header.node)));
                continue;
            };
            let blind = context.now < self.blind_until(context.started);
            let Some(group) = self.groups.get_mut(index) else { continue };
            group.listed = context.now;
            group.term = group.term.max(part.term);
            let claimed = match part.claim {
                Some(claim) => group.claim(context.now, header, &part, claim, blind),
                None => group.release(context.now, header, &part, blind),
            };
            self.announce_grant(claimed, part.name, events);
        }
        if body.flags.goodbye() {
            self.handle_goodbye(context, header, events);
        }
    }

    /// Releases all votes of a node that has shut down, even for groups that it no longer lists.
    fn handle_goodbye(
        &mut self,
        context: &FrameContext,
        header: &Header,
        events: &mut WitnessEvents,
    ) {
        let blind = context.now < self.blind_until(context.started);
        for index in 0..self.groups.len() {
            let Some(group) = self.groups.get_mut(index) else { continue };
            let bound = group.grant.is_some_and(|grant| {
                let any = on(Mutation::AnyGoodbye) && grant.node == header.node;
                any || grant.holds(header.node, header.incarnation)
            });
            group.rival = group.rival.filter(|rival| !rival.holds(header.node, header.incarnation));
            if bound {
                let (name, passed) = (group.name, group.free(context.now, blind));
                self.announce_grant(passed, name, events);
            }
        }
    }

    /// Logs a new grant, and schedules an immediate answer to its holder.
    fn announce_grant(
        &mut self,
        granted: Option<WitnessGrant>,
        group: NameHash,
        events: &mut WitnessEvents,
    ) {
        let Some(grant) = granted else { return };
        let holder = |voter: &&mut Voter| grant.holds(voter.node, voter.incarnation);
        if let Some(voter) = self.voters.iter_mut().find(holder) {
            voter.due = Due::Now;
        }
        events.push(Note::new(self.tag, WitnessEvent::Granted(grant.node, group, grant.until)));
    }

    /// Whether the frame's sender holds an active grant from this witness for any group.
    pub(super) fn is_bound_to(&self, now: Instant, header: &Header) -> bool {
        let to = |grant: WitnessGrant| grant.holds(header.node, header.incarnation);
        self.groups.iter().any(|group| group.active_grant(now).is_some_and(to))
    }

    /// Finds or adds a group. A full table reuses the slot of a group that has no grant and has not
    /// been listed recently. Returns `None` if there is no such slot.
    fn group_index(&mut self, now: Instant, name: NameHash) -> Option<usize> {
        if let Some(index) = self.groups.iter().position(|group| group.name == name) {
            return Some(index);
        }
        let new =
            WitnessGroup { name, term: Term::default(), grant: None, rival: None, listed: now };
        if self.groups.push(new).is_ok() {
            return self.groups.len().checked_sub(1);
        }
        let timeout = MIN_TIMEOUT.max(self.longest);
        let unused = |group: &WitnessGroup| {
            group.active_grant(now).is_none() && now.since(group.listed) > timeout
        };
        let index = self.groups.iter().position(unused)?;
        *self.groups.get_mut(index)? = new;
        self.forget_promises(index);
        Some(index)
    }

    /// The end of the blackout, when all grants from before the start have expired (rule 4).
    pub(super) fn blind_until(&self, started: Instant) -> Instant {
        let knows = self.has_inherited || on(Mutation::GrantsBlindly);
        if knows { started } else { started + MIN_TIMEOUT.max(self.longest) }
    }

    /// Passes free votes to waiting claims, and logs the nodes that have appeared or gone.
    pub(super) fn advance(&mut self, now: Instant, started: Instant, events: &mut WitnessEvents) {
        let blind = now < self.blind_until(started);
        for index in 0..self.groups.len() {
            let Some(group) = self.groups.get_mut(index) else { continue };
            if !blind && group.rival.is_some() && group.active_grant(now).is_none() {
                let (name, passed) = (group.name, group.grant_to_rival(now));
                self.announce_grant(passed, name, events);
            }
        }
        let timeout = MIN_TIMEOUT.max(self.longest);
        for voter in &mut self.voters {
            let alive = !voter.left && now.since(voter.heard_at) <= timeout;
            if core::mem::replace(&mut voter.reported_alive, alive) != alive {
                let event = match (alive, voter.left) {
                    (true, _) => WitnessEvent::Alive(voter.node),
                    (false, true) => WitnessEvent::Left(voter.node),
                    (false, false) => WitnessEvent::Silent(voter.node),
                };
                events.push(Note::new(self.tag, event));
            }
        }
    }

    /// When the next timer expires.
    pub(super) fn deadline(&self, started: Instant) -> Instant {
        let blind = self.blind_until(started);
        let timeout = MIN_TIMEOUT.max(self.longest) + Duration::from_micros(1);
        let passes = self
            .groups
            .iter()
            .filter(|group| group.rival.is_some())
            .map(|group| group.grant.map_or(blind, |grant| grant.until.max(blind)));
        let timeouts = self.voters.iter().filter(|voter| voter.reported_alive && !voter.left);
        let timeouts = timeouts.map(|voter| voter.heard_at + timeout);
        let answer = self.has_delayed_answers().then(|| self.next_delayed_answer());
        passes.chain(timeouts).chain(answer).min().unwrap_or(Instant::NEVER)
    }

    fn has_delayed_answers(&self) -> bool {
        self.voters.iter().any(|voter| voter.due == Due::Later)
            || self.candidates.iter().any(|known| known.due)
    }

    fn next_delayed_answer(&self) -> Instant {
        self.unproven_answered_at.map_or(Instant::default(), |last| last + UNPROVEN_INTERVAL)
    }

    /// The node to answer now, and whether its frame was unproven.
    pub(super) fn next_recipient(&self, now: Instant) -> Option<(Address, Incarnation, bool)> {
        let urgent = self.voters.iter().find(|voter| voter.due == Due::Now);
        if let Some(voter) = urgent {
            return Some((voter.address, voter.incarnation, false));
        }
        if now < self.next_delayed_answer() {
            return None;
        }
        let late = self.voters.iter().find(|voter| voter.due == Due::Later);
        let late = late.map(|voter| (voter.address, voter.incarnation, true));
        let unproven = || {
            let due = self.candidates.iter().filter(|known| known.due);
            due.min_by_key(|known| known.at).map(|known| (known.address, known.incarnation, true))
        };
        late.or_else(unproven)
    }

    /// Whether another witness's frame uses our voter number, and thus our name. Always false
    /// shortly after a start, when frames from our predecessor may still arrive.
    pub(super) fn is_namesake(
        &self,
        header: &Header,
        body: &BodyReader<'_>,
        now: Instant,
        started: Instant,
    ) -> bool {
        let same =
            |voter: &Voter| voter.address.voters == body.voters && voter.address.me == header.node;
        now.since(started) > MIN_TIMEOUT && self.voters.iter().any(same)
    }

    /// How long a node, a candidate or a group stays current after the last frame about it.
    pub(super) fn timeout(&self) -> Duration {
        MIN_TIMEOUT.max(self.longest)
    }
}

impl WitnessGroup {
    /// Grants, renews or queues a claim, with a lease that starts at `now`. Returns a new grant.
    fn claim(
        &mut self,
        now: Instant,
        header: &Header,
        part: &GroupPart,
        claim: ClaimPart,
        blind: bool,
    ) -> Option<WitnessGrant> {
        let (node, incarnation) = (header.node, header.incarnation);
        let until = now + Duration::from_micros(claim.lease);
        let owns = part.phase != Phase::Stopped;
        let new = WitnessGrant { node, incarnation, sequence: header.sequence, until, owns };
        match self.active_grant(now) {
            Some(old) if old.holds(node, incarnation) => {
                self.grant = Some(WitnessGrant { until: until.max(old.until), ..new });
                None
            }
            None if !blind => {
                self.grant = Some(new);
                self.rival = self.rival.filter(|rival| !rival.holds(node, incarnation));
                Some(new)
            }
            _ => {
                let takes = self
                    .waiting_claim(now)
                    .is_none_or(|rival| rival.holds(node, incarnation) || new.owns && !rival.owns);
                if takes {
                    self.rival = Some(new);
                }
                None
            }
        }
    }

    /// Handles a frame without a claim. Returns the new grant if the vote passes to another node.
    fn release(
        &mut self,
        now: Instant,
        header: &Header,
        part: &GroupPart,
        blind: bool,
    ) -> Option<WitnessGrant> {
        let theirs = |grant: &WitnessGrant| grant.holds(header.node, header.incarnation);
        self.rival = self.rival.filter(|rival| !theirs(rival));
        let held = self.grant.as_ref().is_some_and(theirs);
        if held && part.phase == Phase::Stopped { self.free(now, blind) } else { None }
    }

    fn free(&mut self, now: Instant, blind: bool) -> Option<WitnessGrant> {
        self.grant = None;
        if blind { None } else { self.grant_to_rival(now) }
    }
}

impl Voter {
    fn accept(
        &mut self,
        context: &FrameContext,
        header: &Header,
        body: &BodyReader<'_>,
        address: Address,
        echoed: u64,
    ) {
        self.address = address;
        self.sequence = header.sequence;
        self.heard_at = context.now;
        self.echoed = self.echoed.max(echoed);
        self.left = body.flags.goodbye();
        self.due = Due::Now;
    }

    fn replace(&mut self, incarnation: Incarnation) -> Incarnation {
        let before = core::mem::replace(&mut self.incarnation, incarnation);
        // Forget the oldest.
        self.replaced.rotate_right(1);
        if let Some(slot) = self.replaced.first_mut() {
            *slot = Some(before);
        }
        before
    }
}

/// The maximum age of a frame's echo. It is the longest lease that the frame claims. Without a
/// claim it is the longest known lease, but at least [`MIN_TIMEOUT`].
fn max_echo_age(body: &BodyReader<'_>, longest: Duration) -> Duration {
    let lease = |part: GroupPart| part.claim.map(|claim| Duration::from_micros(claim.lease));
    body.groups.iter().filter_map(lease).max().unwrap_or(MIN_TIMEOUT.max(longest))
}

/// The voter number of the witness `name` in the sender's list.
pub(super) fn voter_number(name: NameHash, body: &BodyReader<'_>) -> Option<NodeId> {
    Config::witness(body.witnesses.iter().position(|listed| listed == name)?)
}
