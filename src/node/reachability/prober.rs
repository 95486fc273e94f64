//! Probing of the LAN for a group's addresses while its owner is late.
//!
//! Sockets, frames and kernel filters are made at the start and whenever an interface changes, so
//! that between the core's wish and the first probe on the wire lie a wake-up and a `sendto`.
//!
//! While all is well it also asks now and then. It learns which Ethernet addresses the other node
//! has, and which machines answer for addresses that are not their own: an answer of such a machine
//! does not hold back a takeover.
use super::peer_identity::{AddressRole, Neighbourhood, PeerAddresses, SeenClaim};
use super::probe_sockets::{AddressProbe, Planner, ProbeSettings, ProbeSocket};
use super::{GuardFinding, GuardsShared, ReferenceStatus, peer_identity};
use latido_core::id::GroupId;
use latido_messages::{Message, msg};
use latido_platform::neighbour::{AddressHolder, show};
use latido_platform::netlink::{NetlinkMonitor, NetlinkSocket};
use latido_platform::process::wait_readable;
use latido_platform::sort::SharedSort;
use latido_platform::{clock, local_addresses, packet};
use log::{debug, warn};
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Frames taken before the next probes are due.
const FRAMES_PER_TURN: usize = 256;
const FRAME_MAX: usize = 128;
/// Between two such surveys while all is well, in microseconds; and the time after which one begins
/// at the start, or when something new was heard of the other node.
const SURVEY_EVERY: u64 = 60_000_000;
const SURVEY_SOON: u64 = 1_000_000;
/// How long answers are collected, and between two questions meanwhile.
const SURVEY_LASTS: u64 = 400_000;
const SURVEY_AGAIN: u64 = 150_000;
/// So many times in each asking it is found out who answers for everybody.
const CONTROLS: u32 = 4;

pub(super) struct Prober<T> {
    shared: Arc<GuardsShared>,
    whereabouts: PeerAddresses,
    planner: Planner,
    monitor: NetlinkMonitor,
    places: Vec<ProbeSocket>,
    /// Groups that are asked for now: one bit each.
    asked: u32,
    /// How often since somebody wants to know.
    round: u32,
    survey: SurveyState,
    /// What was known of the other node when the questions were made.
    version: u64,
    /// The silence after which the other node is late, in microseconds.
    warn: u64,
    tell: T,
}

/// Looking round while all is well.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SurveyState {
    /// The next one begins then.
    At(u64),
    /// Began then; the next questions are due then.
    Since(u64, u64),
}

impl<T: Fn(GuardFinding)> Prober<T> {
    /// # Errors
    /// No netlink or packet socket is to be had.
    pub(super) fn new(
        settings: ProbeSettings,
        shared: Arc<GuardsShared>,
        board: ReferenceStatus,
        tell: T,
    ) -> io::Result<Self> {
        let mut prober = Prober {
            shared,
            whereabouts: board.whereabouts.clone(),
            warn: settings.warn,
            planner: Planner::new(settings, board)?,
            // What an address without an interface goes by may change with any other address, but
            // our own addresses change several times a second: those are looked up when needed.
            monitor: NetlinkMonitor::links_only()?,
            places: Vec::new(),
            asked: 0,
            round: 0,
            survey: SurveyState::At(clock::now().micros() + SURVEY_SOON),
            version: 0,
            tell,
        };
        // What is refused at the start will always be refused.
        drop(packet::PacketSocket::sender()?);
        prober.plan();
        Ok(prober)
    }

    pub(super) fn run(&mut self) {
        let mut next = 0;
        while !self.shared.quits() {
            self.shared.prober.clear();
            let now = clock::now().micros();
            if self.heed() {
                next = now;
            }
            let asking = self.asked != 0;
            if asking && now >= next {
                if !self.send() {
                    self.plan();
                }
                next = now + self.shared.every();
            }
            if asking {
                self.receive();
            } else {
                self.look_round(now);
            }
            if self.changed() {
                self.plan();
            }
            let until = if asking { next } else { self.survey.due() };
            let left = until.saturating_sub(clock::now().micros());
            let mut fds = vec![Some(self.shared.prober.as_fd()), Some(self.monitor.fd())];
            if asking {
                fds.extend(self.places.iter().map(|place| Some(place.socket.as_fd())));
            }
            wait_readable(&fds, Some(Duration::from_micros(left)));
        }
    }

    /// Takes over what is asked for; true: something new is.
    fn heed(&mut self) -> bool {
        let asked = self.shared.asked();
        let asked = if asked.on { asked.groups } else { 0 };
        let before = std::mem::replace(&mut self.asked, asked);
        if before == 0 && asked != 0 {
            self.round = 0;
            // A node that is late may not answer as it does when it is well.
            self.survey = SurveyState::At(clock::now().micros() + SURVEY_SOON);
            // An address that was ours until now is found by another way.
            if self.planner.lacks() || self.version != self.whereabouts.version() {
                self.plan();
            }
            self.forget();
        }
        asked & !before != 0
    }

    fn asks_for(&self, question: &AddressProbe) -> bool {
        match question.group {
            Some(group) => self.asked >> group.index() & 1 != 0,
            // Who answers for everybody is asked first: then it is known when the others answer.
            None => match question.role {
                AddressRole::Own | AddressRole::Free => self.round < CONTROLS,
                AddressRole::Peer => true,
                AddressRole::Group | AddressRole::Reference => false,
            },
        }
    }

    /// Sends a probe for each address that is asked for; false: an interface has changed.
    fn send(&mut self) -> bool {
        let mut good = true;
        for place in &self.places {
            // An error on one interface does not hold up the others.
            good &= place.send(|question| self.asks_for(question));
        }
        self.round = self.round.saturating_add(1);
        good
    }

    /// Throws away what was heard before anybody asked: it may be minutes old.
    fn forget(&mut self) {
        let mut buffer = [0; FRAME_MAX];
        for place in &mut self.places {
            place.claims.clear();
            for _ in 0..FRAMES_PER_TURN {
                if !matches!(place.socket.receive(&mut buffer), Ok(Some(_))) {
                    break;
                }
            }
        }
    }

    fn receive(&mut self) {
        let mut answered = 0;
        for at in 0..self.places.len() {
            for (holder, group) in self.hear(at) {
                let Some(group) = group.filter(|group| self.asked >> group.index() & 1 != 0) else {
                    continue;
                };
                if !self.whereabouts.speaks_for_the_peer(self.places[at].index, &holder) {
                    continue;
                }
                let bit = 1 << group.index();
                answered |= bit;
                if self.shared.held_back.fetch_and(!bit, Ordering::AcqRel) & bit != 0 {
                    tell_of(holder);
                }
            }
        }
        for group in GroupId::all().filter(|group| answered >> group.index() & 1 != 0) {
            (self.tell)(GuardFinding::Answered(group));
        }
    }

    /// What has come in at a place: who says to have which group's address. What is learned by it
    /// of the other machines there is noted first.
    fn hear(&mut self, at: usize) -> Vec<(AddressHolder, Option<GroupId>)> {
        let place = &mut self.places[at];
        let news = place.hear(&self.planner.macs);
        if news.is_empty() {
            return news;
        }
        let mut known = self.whereabouts.neighbourhood(place.index);
        let before = known.clone();
        for mac in peer_identity::proxies(&place.claims) {
            if !known.proxies.contains(&mac) {
                known.proxies.push(mac);
            }
        }
        // It may have another card than it had.
        for mac in peer_identity::claimants(&place.claims, AddressRole::Peer, &known.proxies) {
            if !known.peer.contains(&mac) {
                known.peer.push(mac);
            }
        }
        known.peer.retain(|mac| !known.proxies.contains(mac));
        if known != before {
            self.whereabouts.note_neighbourhood(known);
        }
        news
    }

    /// Asks who is who while nobody is late.
    fn look_round(&mut self, now: u64) {
        match self.survey {
            SurveyState::At(at) if now < at => {
                if self.version != self.whereabouts.version() {
                    self.survey = SurveyState::At(at.min(now + SURVEY_SOON));
                }
            }
            SurveyState::At(_) => {
                if self.planner.lacks() || self.version != self.whereabouts.version() {
                    self.plan();
                }
                self.forget();
                self.survey = SurveyState::Since(now, now);
                self.look_round(now);
            }
            SurveyState::Since(began, next) if now < began + SURVEY_LASTS => {
                if now >= next {
                    for place in &self.places {
                        place.send(|_| true);
                    }
                    self.survey = SurveyState::Since(began, now + SURVEY_AGAIN);
                }
            }
            SurveyState::Since(began, _) => {
                for place in &mut self.places {
                    place.hear(&self.planner.macs);
                }
                self.conclude(began);
                let news = self.version != self.whereabouts.version();
                self.survey = SurveyState::At(now + if news { SURVEY_SOON } else { SURVEY_EVERY });
            }
        }
    }

    /// Learns from the answers that came while all was well.
    fn conclude(&mut self, began: u64) {
        let own = local_addresses::addresses().unwrap_or_default();
        // What the other node answers says how it looks, if it was there.
        let there = self.whereabouts.heard_at() + self.warn > began;
        let (mut warnings, mut found) = (Vec::new(), Vec::new());
        for place in &mut self.places {
            // A rival for an address of ours is told of by whoever holds it.
            place
                .claims
                .retain(|one| one.role != AddressRole::Group || !own.contains(&one.address));
            let heard = self.planner.heard_on(&place.name);
            let mut proxies = peer_identity::proxies(&place.claims);
            proxies.retain(|mac| !heard.contains(mac));
            warnings.extend(proxies.iter().map(|mac| answers_for_everybody(&place.name, *mac)));
            let (peer, others) = peer_identity::peer(&place.claims, &proxies, &heard);
            let mut known = self.whereabouts.neighbourhood(place.index);
            if there && !peer.is_empty() {
                warnings.extend(others.iter().map(|mac| second_holder(place, *mac)));
                known.peer = peer;
            }
            known.peer.retain(|mac| !proxies.contains(mac));
            known.proxies = proxies;
            found.extend(references_of(&place.claims, &known));
            self.whereabouts.note_neighbourhood(known);
        }
        if there {
            found.sort_unstable();
            found.dedup();
            self.whereabouts.note_found(found);
            // What was just found out needs no questions of its own.
            self.shared.pinger.set();
        }
        warnings.shared_sort_by(|one, other| one.as_str().cmp(other));
        warnings.dedup();
        for warning in self.whereabouts.warn(warnings) {
            warn!(target: "reference", "{warning}");
        }
    }

    /// Whether an interface has changed.
    fn changed(&mut self) -> bool {
        let mut changed = false;
        while self.monitor.next().is_some() {
            changed = true;
        }
        changed
    }

    fn plan(&mut self) {
        self.version = self.whereabouts.version();
        self.places.clear();
        self.places = self.planner.places();
        debug!(target: "reference", "addresses are probed on {} interfaces", self.places.len());
    }
}

impl SurveyState {
    fn due(self) -> u64 {
        match self {
            SurveyState::At(at) => at,
            SurveyState::Since(began, next) => next.min(began + SURVEY_LASTS),
        }
    }
}

/// References for which the other node's machine answers.
fn references_of(claims: &[SeenClaim], known: &Neighbourhood) -> Vec<IpAddr> {
    let all = claims.iter().filter(|one| one.role == AddressRole::Reference);
    all.filter(|one| known.peer.contains(&one.mac)).map(|one| one.address).collect()
}

fn answers_for_everybody(interface: &str, mac: [u8; 6]) -> Message {
    msg!(rival_proxy_arp, interface, mac = show(mac))
}

fn second_holder(place: &ProbeSocket, mac: [u8; 6]) -> Message {
    let claimed =
        place.claims.iter().filter(|one| one.role == AddressRole::Group && one.mac == mac);
    let addresses: Vec<IpAddr> = claimed.map(|one| one.address).collect();
    let routers = NetlinkSocket::open().map(|mut socket| socket.gateways()).unwrap_or_default();
    let (interface, mac) = (&place.name, show(mac));
    match addresses.iter().find(|address| routers.contains(address)) {
        Some(address) => {
            msg!(rival_probed_router, interface, mac, address, fix = msg!(rival_router_fix))
        }
        None => msg!(rival_probed, interface, mac, addresses),
    }
}

fn tell_of(holder: AddressHolder) {
    let AddressHolder { address, mac, .. } = holder;
    warn!(
        target: "reference",
        "heartbeats lost, but the peer still answers for {address} ({})", show(mac)
    );
}
