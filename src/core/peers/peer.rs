//! One other voter: its incarnations, its last frame, and the checks against replayed frames.
//!
//! A frame is *fresh* if it echoes a sequence number of ours that is at most `dead` old: both
//! directions work. It is *timely* if that number plus the age that the peer gives for it is at
//! most `dead` ago: it was sent just now, but the peer no longer hears us. Any other frame may be a
//! replay, and changes nothing.
//!
//! A frame that is not the newest of its incarnation only shows that its link works.
use crate::id::{GroupId, Incarnation, LinkId, LinkSet, NodeId};
use crate::io::{LinkState, NodeState};
use crate::limits::LINKS_MAX;
use crate::mutation::{Mutation, on};
use crate::peers::hangup::Unanswered;
use crate::peers::identify_body;
use crate::peers::one_way::UnprovenSenders;
use crate::time::{Duration, Instant};
use crate::wire::freshness::Freshness;
use crate::wire::{Body, GroupPart, Header, Heard};
use crate::witness::health::Health;
use core::hash::{Hash, Hasher};
use heapless::Deque;

/// How many replaced incarnations are remembered, so that their frames are ignored.
const REPLACED_MAX: usize = 8;

/// An incarnation that has not proven that it hears us. Two are kept, so that a replay cannot keep
/// the real one from being answered.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Candidate {
    incarnation: Incarnation,
    sequence: u64,
    at: Instant,
    link: LinkId,
}

/// The measurements of one link to the peer.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Path {
    pub(super) heard: Option<Instant>,
    rtt: Option<Duration>,
}

/// An incarnation that was replaced.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Replaced {
    incarnation: Incarnation,
    since: Instant,
    /// The latest sequence number accepted from the peer.
    sequence: u64,
}

/// The state of a peer that echoes another incarnation under our name.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Namesake {
    since: Instant,
    at: Instant,
    sequence: u64,
    /// The peer has not heard the other incarnation for `dead` either.
    gone: bool,
}

/// The echo of one of our frames, taken from the frame being processed.
#[derive(Clone, Copy, Debug)]
struct Echo {
    sequence: u64,
    age: Duration,
    links: LinkSet,
}

impl Echo {
    /// Whether its frame was sent less than `dead` ago.
    fn is_timely(&self, check: &FreshnessCheck) -> bool {
        // The age was measured by the peer's clock, which may differ from ours by 2 %.
        let slack = check.dead + self.age.ratio(2, 98);
        check.now.since(Instant::from_micros(self.sequence) + self.age) <= slack
    }
}

/// The state of another voter, as known to this node.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Peer {
    /// The most recent incarnation that was verified by a fresh echo.
    incarnation: Option<Incarnation>,
    /// The body of its last accepted frame.
    body: Body,
    /// The latest sequence number accepted from the peer.
    sequence: u64,
    /// When the peer's heartbeat wire last toggled.
    beat: Option<Instant>,
    /// The peer announced its shutdown with a goodbye frame.
    left: bool,
    /// The last reported state.
    reported: NodeState,
    /// When its last accepted frame arrived.
    heard_at: Instant,
    /// When the last fresh frame arrived. Such a frame shows that the peer is running and receives
    /// our frames.
    pub(super) fresh_at: Option<Instant>,
    /// When the last timely frame arrived. Such a frame shows that the peer is running, but not
    /// that it still receives our frames.
    pub(super) timely_at: Option<Instant>,
    /// Our highest sequence number that the peer has echoed.
    echoed: u64,
    pub(super) paths: [Path; LINKS_MAX],
    pub(super) hears_us_on: LinkSet,
    pub(super) candidates: [Option<Candidate>; 2],
    pub(super) turn: usize,
    /// Incarnations that send, but have not proven that they hear us.
    pub(super) unproven: UnprovenSenders,
    /// It was reported as not hearing us.
    pub(super) reported_deaf: bool,
    pub(super) replaced: Deque<Replaced, REPLACED_MAX>,
    /// When the peer's current incarnation was verified.
    renewed_at: Option<Instant>,
    /// When a second machine of its name last sent a timely frame.
    pub(super) twin_at: Option<Instant>,
    /// The last incarnation that had to wait for the known one to fall silent, and the first frame
    /// of ours that it echoed.
    latecomer: Option<(Incarnation, u64)>,
    /// Set if it last echoed another incarnation under our name.
    pub(super) namesake: Option<Namesake>,
    /// The number of its active key. A change needs two consecutive frames, because a single one
    /// may be a key trial.
    key: Option<u8>,
    /// The key of its last frame.
    pub(super) latest_key: u8,
    /// Set if the peer has hung up and has not answered since.
    pub(super) unanswered: Option<Unanswered>,
    /// The status of a witness's board.
    pub(super) board: Option<Health>,
}

/// The facts about this node that a frame is checked against.
#[derive(Clone, Copy, Debug)]
pub(super) struct FreshnessCheck {
    pub(super) me: NodeId,
    pub(super) now: Instant,
    pub(super) dead: Duration,
    pub(super) interval: Duration,
    pub(super) incarnation: Incarnation,
    /// The newest sequence number that we sent.
    pub(super) sent: u64,
    /// Unproven frames count as signs of life (`assume-dead`).
    pub(super) listens: bool,
}

impl Peer {
    pub(crate) fn incarnation(&self) -> Option<Incarnation> {
        self.incarnation
    }

    pub(crate) fn body(&self) -> &Body {
        &self.body
    }

    pub(crate) fn sequence(&self) -> u64 {
        self.sequence
    }

    pub(crate) fn wire_beat_at(&self) -> Option<Instant> {
        self.beat
    }

    pub(crate) fn has_left(&self) -> bool {
        self.left
    }

    pub(crate) fn reported_state(&self) -> NodeState {
        self.reported
    }

    pub(crate) fn heard_at(&self) -> Instant {
        self.heard_at
    }

    /// When a frame of an unproven incarnation last arrived.
    pub(crate) fn unproven_at(&self) -> Option<Instant> {
        self.unproven.heard_at()
    }

    pub(crate) fn echoed(&self) -> u64 {
        self.echoed
    }

    pub(crate) fn renewed_at(&self) -> Option<Instant> {
        self.renewed_at
    }

    pub(crate) fn key(&self) -> Option<u8> {
        self.key
    }

    /// Records the state that is being reported, and returns the previous one.
    pub(super) fn note_reported(&mut self, state: NodeState) -> NodeState {
        core::mem::replace(&mut self.reported, state)
    }

    pub(super) fn note_wire_beat(&mut self, now: Instant) {
        self.beat = Some(now);
    }

    /// Classifies an authentic frame, and stores it if it counts. `me` is its echo of this node.
    pub(super) fn take(
        &mut self,
        check: &FreshnessCheck,
        header: &Header,
        body: &Body,
        me: Option<Heard>,
        link: LinkId,
    ) -> Freshness {
        let ours = me.filter(|heard| heard.incarnation == check.incarnation);
        let echo = ours.map(|heard| Echo {
            sequence: heard.sequence,
            age: Duration::from_micros(heard.age),
            links: heard.links,
        });
        let timely = echo.is_some_and(|echo| echo.is_timely(check));
        let old = self.replaced.iter_mut().find(|old| old.incarnation == header.incarnation);
        if let Some(old) = old {
            // After `dead`, all frames that the old incarnation sent before it ended have arrived.
            let over = check.now > old.since + check.dead;
            if !timely || !over || header.sequence <= old.sequence {
                return Freshness::Replaced;
            }
            old.sequence = header.sequence;
            self.twin_at = Some(check.now);
            return Freshness::Twin;
        }
        if echo.is_some_and(|echo| echo.sequence > check.sent) {
            return Freshness::FromTheFuture;
        }
        if body.flags.testing() {
            // A link test is answered, but never counts as the node.
            return self.consider(check, header, link);
        }
        let known = self.incarnation == Some(header.incarnation);
        let fresh = echo.is_some_and(|_| on(Mutation::StaleEcho))
            || echo.is_some_and(|echo| {
                check.now.since(Instant::from_micros(echo.sequence)) <= check.dead
            });
        if !known {
            let echoed = echo.filter(|_| fresh).map(|echo| echo.sequence);
            if let Some(refusal) = self.keep_name(check, header, body, echoed) {
                return refusal;
            }
            return match echo {
                Some(echo) if fresh && echo.sequence > self.echoed => {
                    self.replace(header.incarnation, check.now);
                    self.accept(check, header, body, echo, link);
                    Freshness::Fresh(true)
                }
                _ => {
                    if check.listens {
                        self.listen(check, header, body.predecessor);
                    }
                    self.consider(check, header, link)
                }
            };
        }
        let Some(echo) = echo.filter(|_| fresh || timely) else {
            let other = body.heard.iter().find(|heard| heard.node == check.me);
            return other
                .map_or(Freshness::Stale, |other| self.note_namesake(check, header, other));
        };
        if header.sequence <= self.sequence && !on(Mutation::NewestOnly) {
            self.path(check, echo, link, fresh);
            return Freshness::Doubled;
        }
        if fresh {
            self.accept(check, header, body, echo, link);
            return Freshness::Fresh(false);
        }
        self.path(check, echo, link, false);
        self.sealed_by(header.key);
        self.sequence = header.sequence;
        self.heard_at = check.now;
        self.timely_at = Some(check.now);
        self.left |= body.flags.goodbye();
        self.body.clone_from(body);
        Freshness::Deaf
    }

    /// Rule 7 under `assume-dead`: refuses an unknown incarnation while the known one still runs.
    /// That may own a group, and nothing would stop it once it is ignored. The latecomer is not
    /// echoed, so it sees that its name is taken. `echoed` is the fresh echo in its frame.
    fn keep_name(
        &mut self,
        check: &FreshnessCheck,
        header: &Header,
        body: &Body,
        echoed: Option<u64>,
    ) -> Option<Freshness> {
        let FreshnessCheck { now, dead, .. } = *check;
        if !check.listens || body.predecessor == self.incarnation || !self.alive(now, dead) {
            return None;
        }
        let first = self.latecomer.filter(|it| it.0 == header.incarnation).map(|it| it.1);
        // The known one has answered a later frame, so this is not the same machine after a boot.
        if first.is_some_and(|first| self.echoed > first) {
            self.twin_at = echoed.map(|_| now).or(self.twin_at);
            return Some(Freshness::Twin);
        } else if now.since(self.heard_at) > check.interval.times(2) {
            return None;
        } else if let Some(echoed) = echoed.filter(|_| first.is_none()) {
            self.latecomer = Some((header.incarnation, echoed));
        }
        Some(Freshness::Stale)
    }

    /// Notes a frame of an unproven incarnation. It is the *heir* of the known one if that is still
    /// sending, and is deaf or named as the predecessor. It is also the heir after a silence of
    /// four times `dead`, when any takeover has already happened.
    fn listen(
        &mut self,
        check: &FreshnessCheck,
        header: &Header,
        predecessor: Option<Incarnation>,
    ) {
        let (now, dead) = (check.now, check.dead);
        let named = predecessor.is_some() && predecessor == self.incarnation;
        // A peer that cannot hear us may still echo our incarnation from before the reboot.
        let is_sending = self.is_sending(now, dead) || self.hears_namesake(now, dead);
        let there = is_sending && (named || !self.alive(now, dead));
        let settled = self.incarnation.is_some() && now.since(self.heard_at) > dead.times(4);
        self.unproven.hear(header, there || settled, now, dead);
    }

    /// Checks whether a frame has no echo of ours because the peer hears another machine of our
    /// name.
    fn note_namesake(
        &mut self,
        check: &FreshnessCheck,
        header: &Header,
        other: &Heard,
    ) -> Freshness {
        let newest = self.namesake.map_or(0, |known| known.sequence).max(self.sequence);
        if other.incarnation == check.incarnation || header.sequence <= newest {
            return Freshness::Stale;
        }
        self.namesake = Some(Namesake {
            since: self.namesake.map_or(check.now, |known| known.since),
            at: check.now,
            sequence: header.sequence,
            gone: Duration::from_micros(other.age) >= check.dead,
        });
        Freshness::HearsNamesake
    }

    /// Whether it is sending, but hears another machine in our place.
    pub(super) fn hears_namesake(&self, now: Instant, dead: Duration) -> bool {
        self.namesake.is_some_and(|known| now.since(known.at) < dead)
    }

    /// Whether it has echoed another machine under our name for at least `span`. A single frame may
    /// only echo a link test.
    pub(super) fn has_long_heard_namesake(
        &self,
        now: Instant,
        dead: Duration,
        span: Duration,
    ) -> bool {
        let long = |known: &Namesake| now.since(known.since) >= span;
        self.hears_namesake(now, dead) && self.namesake.as_ref().is_some_and(long)
    }

    /// Whether it is sending, and the machine that it heard in our place is gone.
    pub(super) fn misses_us(&self, now: Instant, dead: Duration) -> bool {
        self.namesake.is_some_and(|known| known.gone && now.since(known.at) < dead)
    }

    /// Whether two machines have sent frames under the peer's name within the last `span`.
    pub(super) fn has_twin(&self, now: Instant, span: Duration) -> bool {
        self.twin_at.is_some_and(|at| now.since(at) < span)
    }

    /// Whether its name or ours is used by two machines.
    pub(super) fn is_disputed(&self, now: Instant, dead: Duration) -> bool {
        self.hears_namesake(now, dead) || self.has_twin(now, dead)
    }

    fn accept(
        &mut self,
        check: &FreshnessCheck,
        header: &Header,
        body: &Body,
        echo: Echo,
        link: LinkId,
    ) {
        self.path(check, echo, link, true);
        self.namesake = None;
        self.sealed_by(header.key);
        self.sequence = header.sequence;
        self.echoed = self.echoed.max(echo.sequence);
        self.answers(echo.sequence);
        self.heard_at = check.now;
        self.fresh_at = Some(check.now);
        self.timely_at = Some(check.now);
        self.hears_us_on = echo.links;
        self.left = body.flags.goodbye();
        self.body.clone_from(body);
    }

    fn sealed_by(&mut self, key: u8) {
        if self.key.is_none() || self.latest_key == key {
            self.key = Some(key);
        }
        self.latest_key = key;
    }

    /// Whether `header` is that of its last accepted frame.
    pub(crate) fn is_newest(&self, header: &Header) -> bool {
        self.incarnation == Some(header.incarnation) && self.sequence == header.sequence
    }

    /// What its last accepted frame says about a group.
    pub(crate) fn group(&self, id: GroupId) -> &GroupPart {
        self.body.groups.get(id.index()).unwrap_or(&GroupPart::NONE)
    }

    fn path(&mut self, check: &FreshnessCheck, echo: Echo, link: LinkId, fresh: bool) {
        let path = &mut self.paths[link.index()];
        path.heard = Some(check.now);
        if fresh {
            let sent = Instant::from_micros(echo.sequence);
            path.rtt = Some(check.now.since(sent) - echo.age);
        }
    }

    fn replace(&mut self, incarnation: Incarnation, now: Instant) {
        self.renewed_at = Some(now);
        if let Some(old) = self.incarnation.replace(incarnation) {
            let old = Replaced { incarnation: old, since: now, sequence: self.sequence };
            if self.replaced.is_full() {
                self.replaced.pop_front();
            }
            // Cannot fail: there is room now.
            let _ = self.replaced.push_back(old);
        }
        // The links' measurements stay: a restart is no link failure.
        (self.candidates, self.latecomer) = ([None; 2], None);
        self.unproven = UnprovenSenders::default();
    }

    /// Records an unproven incarnation, so that our frames echo it and it can be verified.
    fn consider(&mut self, check: &FreshnessCheck, header: &Header, link: LinkId) -> Freshness {
        let candidate = Candidate {
            incarnation: header.incarnation,
            sequence: header.sequence,
            at: check.now,
            link,
        };
        let same = |slot: &&mut Option<Candidate>| {
            slot.is_some_and(|known| known.incarnation == candidate.incarnation)
        };
        if let Some(slot) = self.candidates.iter_mut().find(same) {
            if slot.is_some_and(|known| header.sequence > known.sequence) {
                *slot = Some(candidate);
            }
            return Freshness::Unproven;
        }
        // Replace the candidate that has been silent for longer.
        let age = |slot: &Option<Candidate>| slot.map_or(Instant::default(), |known| known.at);
        let [first, second] = &mut self.candidates;
        *(if age(first) <= age(second) { first } else { second }) = Some(candidate);
        Freshness::Unproven
    }

    /// Its echoes for our next frame: the proven incarnation first, then an unproven one.
    pub(super) fn heard(
        &mut self,
        node: NodeId,
        now: Instant,
        dead: Duration,
    ) -> [Option<Heard>; 2] {
        let proven = self.incarnation.map(|incarnation| Heard {
            node,
            incarnation,
            sequence: self.sequence,
            age: now.since(self.heard_at).micros(),
            links: self.heard_on(now, dead),
        });
        self.turn ^= 1;
        let recent = |slot: &Option<Candidate>| slot.filter(|known| now.since(known.at) <= dead);
        let [first, second] = &self.candidates;
        let (first, second) = (recent(first), recent(second));
        let candidate = if self.turn == 0 { first.or(second) } else { second.or(first) };
        let unproven = candidate.map(|known| Heard {
            node,
            incarnation: known.incarnation,
            sequence: known.sequence,
            age: now.since(known.at).micros(),
            links: LinkSet::EMPTY.with(known.link),
        });
        [proven, unproven]
    }

    /// The links on which a frame from the peer arrived less than `dead` ago.
    pub(super) fn heard_on(&self, now: Instant, dead: Duration) -> LinkSet {
        let recent = |link: &LinkId| {
            self.paths[link.index()].heard.is_some_and(|heard| now.since(heard) < dead)
        };
        LinkId::all().filter(recent).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// Whether its frames are fresh: both directions work.
    pub(super) fn alive(&self, now: Instant, dead: Duration) -> bool {
        let fresh = self.fresh_at.is_some_and(|fresh| now.since(fresh) < dead);
        fresh && !self.left && !self.is_given_up(now)
    }

    /// Whether its frames are timely. It may not hear us.
    pub(super) fn is_sending(&self, now: Instant, dead: Duration) -> bool {
        let timely = self.timely_at.is_some_and(|timely| now.since(timely) < dead);
        timely && !self.left && !self.is_given_up(now)
    }

    /// Whether it has sent frames for `dead`, and has never heard this daemon.
    pub(crate) fn is_deaf_newcomer(&self) -> bool {
        self.reported_deaf
    }

    /// Whether a frame from an unproven incarnation arrived less than `dead` ago.
    pub(super) fn is_candidate(&self, now: Instant, dead: Duration) -> bool {
        self.candidates.iter().flatten().any(|known| now.since(known.at) < dead)
    }

    /// Whether the peer, according to its last frame, has heard from `node` less than `dead` ago.
    pub(super) fn hears(&self, node: NodeId, now: Instant, dead: Duration) -> bool {
        let since = now.since(self.heard_at);
        let recent = |heard: &Heard| Duration::from_micros(heard.age) + since < dead;
        self.body.heard.iter().any(|heard| heard.node == node && recent(heard))
    }

    /// The time since the peer's last fresh frame.
    pub(super) fn silence(&self, now: Instant) -> Option<Duration> {
        self.fresh_at.map(|fresh| now.since(fresh))
    }

    /// Its state. `waiting`: a peer that was never heard is not dead yet, because this node is
    /// starting or was stalled.
    pub(super) fn state(
        &self,
        now: Instant,
        warn: Duration,
        dead: Duration,
        waiting: bool,
    ) -> NodeState {
        if self.left {
            let heir = self.unproven.has_heir(now, dead);
            return if heir { NodeState::Seen } else { NodeState::Left };
        }
        if self.is_given_up(now) {
            return NodeState::Dead;
        }
        match self.silence(now) {
            Some(silence) if silence < warn => NodeState::Alive,
            Some(silence) if silence < dead => NodeState::Late,
            _ if self.is_sending(now, dead) || self.unproven.has_heir(now, dead) => NodeState::Seen,
            Some(_) => NodeState::Dead,
            None if self.unproven.is_sending(now, dead) => NodeState::Seen,
            None if !waiting => NodeState::Dead,
            None if self.candidates.iter().any(Option::is_some) => NodeState::Seen,
            None => NodeState::Unknown,
        }
    }

    /// The times at which the peer's state may change if no more frames arrive: it becomes late or
    /// dead, its last timely frame expires, the wait after a hang-up ends, or its unproven
    /// incarnations time out.
    pub(super) fn deadlines(&self, warn: Duration, dead: Duration) -> [Option<Instant>; 6] {
        let fresh = self.fresh_at;
        let untimely = self.timely_at.map(|at| at + dead);
        let (unproven, heir) = (self.unproven.until(dead), self.unproven.heir_until(dead));
        let fresh = [warn, dead].map(|span| fresh.map(|at| at + span));
        [fresh[0], fresh[1], untimely, self.given_up_at(), unproven, heir]
    }

    /// Subtracts a stall of this process from the peer's silence.
    pub(super) fn discount_stall(&mut self, pause: Duration, now: Instant) {
        let later = |at: Instant| (at + pause).min(now);
        self.fresh_at = self.fresh_at.map(later);
        self.timely_at = self.timely_at.map(later);
        self.unproven.discount_stall(pause, now);
    }

    /// The two-way state of a link. `slack` is how long the link may be silent.
    pub(super) fn link(&self, link: LinkId, now: Instant, slack: Duration) -> LinkState {
        let path = self.paths[link.index()];
        let heard = path.heard.is_some_and(|heard| now.since(heard) < slack);
        // A witness has its own link numbers, so assume that it hears us wherever we hear it.
        let named = self.hears_us_on.contains(link) || self.body.flags.witness() && heard;
        let hears = named && self.alive(now, slack);
        match (heard, hears) {
            (true, true) => LinkState::Up,
            (false, false) => LinkState::Down,
            _ => LinkState::OneWay,
        }
    }

    /// The last round-trip time measured on `link`.
    pub(super) fn rtt(&self, link: LinkId) -> Option<Duration> {
        self.paths[link.index()].rtt
    }

    pub(super) fn identify(&self, links: LinkSet, hasher: &mut impl Hasher) {
        let Peer {
            incarnation,
            body,
            sequence,
            beat,
            left,
            reported,
            heard_at,
            fresh_at,
            timely_at,
            echoed,
            paths,
            hears_us_on,
            candidates,
            turn,
            unproven,
            reported_deaf: _,
            key: _,
            latest_key: _,
            replaced,
            renewed_at,
            twin_at,
            latecomer,
            namesake,
            unanswered,
            board: _,
        } = self;
        (incarnation, sequence, beat, left, reported, heard_at, fresh_at, timely_at, echoed)
            .hash(hasher);
        (hears_us_on, candidates, turn, unproven, unanswered).hash(hasher);
        (renewed_at, twin_at, latecomer, namesake).hash(hasher);
        identify_body(body, hasher);
        replaced.iter().for_each(|old| old.hash(hasher));
        for link in links.iter() {
            // Leave out the round trip, which is only displayed.
            paths[link.index()].heard.hash(hasher);
        }
    }
}
