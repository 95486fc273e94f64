//! LAN probes for a group's addresses while its owner's heartbeats are overdue.
//!
//! Sockets and kernel filters are prepared at startup and whenever an interface changes, because
//! opening and closing a packet socket would delay the first probe after the core's request.
//!
//! During normal operation, a periodic survey learns the peer's MAC addresses and detects proxies:
//! machines that reply for addresses that are not their own. A proxy's reply does not hold back a
//! takeover.
use super::peer_identity::{AddressRole, Neighbourhood, PeerAddresses, SeenClaim};
use super::probe_sockets::{AddressProbe, Planner, ProbeSettings, ProbeSocket};
use super::{GuardFinding, GuardsShared, ReferenceStatus, peer_identity};
use latido_core::id::GroupId;
use latido_messages::{Message, msg};
use latido_platform::neighbour::{AddressHolder, show};
use latido_platform::netlink::{NetlinkMonitor, NetlinkSocket};
use latido_platform::process::wait_readable;
use latido_platform::{clock, local_addresses, packet};
use log::{debug, warn};
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The maximum number of frames read between two rounds of probes.
const FRAMES_PER_TURN: usize = 256;
const FRAME_MAX: usize = 128;
/// The interval between surveys, and the delay before a survey after startup or after new
/// information about the peer, in microseconds.
const SURVEY_EVERY: u64 = 60_000_000;
const SURVEY_SOON: u64 = 1_000_000;
/// How long a survey collects replies, and the interval between its probes.
const SURVEY_LASTS: u64 = 400_000;
const SURVEY_AGAIN: u64 = 150_000;
/// How many rounds at the start of probing include the control probes that detect proxies.
const CONTROLS: u32 = 4;

pub(super) struct Prober<T> {
    shared: Arc<GuardsShared>,
    peer_addresses: PeerAddresses,
    planner: Planner,
    monitor: NetlinkMonitor,
    places: Vec<ProbeSocket>,
    /// Bit mask of the groups being probed.
    asked: u32,
    /// Rounds sent since probing was requested.
    round: u32,
    survey: SurveyState,
    /// The version of the peer information from which the probes were built.
    version: u64,
    /// The time without heartbeats after which the peer is overdue, in microseconds.
    warn: u64,
    notify: T,
}

/// The state of the periodic survey during normal operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SurveyState {
    /// Idle, with the start time of the next survey.
    At(u64),
    /// Running, with its start time and the time at which the next probes are due.
    Since(u64, u64),
}

impl<T: Fn(GuardFinding)> Prober<T> {
    /// # Errors
    /// A netlink or packet socket cannot be opened.
    pub(super) fn new(
        settings: ProbeSettings,
        shared: Arc<GuardsShared>,
        board: ReferenceStatus,
        notify: T,
    ) -> io::Result<Self> {
        let mut prober = Prober {
            shared,
            peer_addresses: board.peer_addresses.clone(),
            warn: settings.warn,
            planner: Planner::new(settings, board)?,
            // Monitor only links, and look addresses up on demand. They can affect which interface
            // is probed, but ours change several times a second.
            monitor: NetlinkMonitor::links_only()?,
            places: Vec::new(),
            asked: 0,
            round: 0,
            survey: SurveyState::At(clock::now().micros() + SURVEY_SOON),
            version: 0,
            notify,
        };
        // Fail early: a packet socket that is denied at startup will always be denied.
        drop(packet::PacketSocket::sender()?);
        prober.plan();
        Ok(prober)
    }

    pub(super) fn run(&mut self) {
        let mut next = 0;
        while !self.shared.quits() {
            self.shared.prober.clear();
            let now = clock::now().micros();
            if self.apply_requests() {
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
                self.run_survey(now);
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

    /// Reads which groups to probe. Returns true if a group was added.
    fn apply_requests(&mut self) -> bool {
        let asked = self.shared.asked();
        let asked = if asked.on { asked.groups } else { 0 };
        let before = std::mem::replace(&mut self.asked, asked);
        if before == 0 && asked != 0 {
            self.round = 0;
            // Postpone the survey: an overdue node may not reply as it does when healthy.
            self.survey = SurveyState::At(clock::now().micros() + SURVEY_SOON);
            // The interface of an address that was ours until now must be looked up again.
            if self.planner.lacks() || self.version != self.peer_addresses.version() {
                self.plan();
            }
            self.forget();
        }
        asked & !before != 0
    }

    fn asks_for(&self, question: &AddressProbe) -> bool {
        match question.group {
            Some(group) => self.asked >> group.index() & 1 != 0,
            // Probe for proxies first, so that they are known when the other replies arrive.
            None => match question.role {
                AddressRole::Own | AddressRole::Free => self.round < CONTROLS,
                AddressRole::Peer => true,
                AddressRole::Group | AddressRole::Reference => false,
            },
        }
    }

    /// Sends a probe for each requested address. Returns false if an interface has changed.
    fn send(&mut self) -> bool {
        let (mut good, own) = (true, self.planner.own_addresses());
        for place in &self.places {
            // An error on one interface does not hold up the others.
            good &= place.send(&own, |question| self.asks_for(question));
        }
        self.round = self.round.saturating_add(1);
        good
    }

    /// Discards replies received before probing began: they may be minutes old.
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
        let (mut answered, mut has_peer_answered) = (0, false);
        for at in 0..self.places.len() {
            for (holder, group) in self.hear(at) {
                let place = &self.places[at];
                if !self.peer_addresses.is_from_peer(place.index, &holder) {
                    continue;
                }
                let is_its_own = |it: &AddressProbe| {
                    it.role == AddressRole::Peer && it.address == holder.address
                };
                has_peer_answered |= place.questions.iter().any(is_its_own);
                let Some(group) = group.filter(|group| self.asked >> group.index() & 1 != 0) else {
                    continue;
                };
                let bit = 1 << group.index();
                answered |= bit;
                if self.shared.held_back.fetch_and(!bit, Ordering::AcqRel) & bit != 0 {
                    report_holder(holder);
                }
            }
        }
        for group in GroupId::all().filter(|group| answered >> group.index() & 1 != 0) {
            (self.notify)(GuardFinding::Answered(group));
        }
        if has_peer_answered {
            (self.notify)(GuardFinding::PeerAnswered);
        }
    }

    /// Reads the replies on a socket and returns which machine claims which group's address. First
    /// records any proxies and peer MAC addresses that they reveal.
    fn hear(&mut self, at: usize) -> Vec<(AddressHolder, Option<GroupId>)> {
        let place = &mut self.places[at];
        let newly_heard = place.hear(&self.planner.macs);
        if newly_heard.is_empty() {
            return newly_heard;
        }
        let mut known = self.peer_addresses.neighbourhood(place.index);
        let before = known.clone();
        for mac in peer_identity::proxies(&place.claims) {
            if !known.proxies.contains(&mac) {
                known.proxies.push(mac);
            }
        }
        // The peer's network card may have changed.
        for mac in peer_identity::claimants(&place.claims, AddressRole::Peer, &known.proxies) {
            if !known.peer.contains(&mac) {
                known.peer.push(mac);
            }
        }
        known.peer.retain(|mac| !known.proxies.contains(mac));
        if known != before {
            self.peer_addresses.note_neighbourhood(known);
        }
        newly_heard
    }

    /// Runs the survey that identifies the peer and proxies while no node is overdue.
    fn run_survey(&mut self, now: u64) {
        match self.survey {
            SurveyState::At(at) if now < at => {
                if self.version != self.peer_addresses.version() {
                    self.survey = SurveyState::At(at.min(now + SURVEY_SOON));
                }
            }
            SurveyState::At(_) => {
                if self.planner.lacks() || self.version != self.peer_addresses.version() {
                    self.plan();
                }
                self.forget();
                self.survey = SurveyState::Since(now, now);
                self.run_survey(now);
            }
            SurveyState::Since(began, next) if now < began + SURVEY_LASTS => {
                if now >= next {
                    let own = self.planner.own_addresses();
                    for place in &self.places {
                        place.send(&own, |_| true);
                    }
                    self.survey = SurveyState::Since(began, now + SURVEY_AGAIN);
                }
            }
            SurveyState::Since(began, _) => {
                for place in &mut self.places {
                    place.hear(&self.planner.macs);
                }
                self.conclude(began);
                let has_changed = self.version != self.peer_addresses.version();
                self.survey =
                    SurveyState::At(now + if has_changed { SURVEY_SOON } else { SURVEY_EVERY });
            }
        }
    }

    /// Evaluates the replies to a survey.
    fn conclude(&mut self, began: u64) {
        let own = local_addresses::addresses().unwrap_or_default();
        // The replies identify the peer only if it was alive during the survey.
        let there = self.peer_addresses.heard_at() + self.warn > began;
        let (mut warnings, mut found) = (Vec::new(), Vec::new());
        for place in &mut self.places {
            // Drop claims to our own addresses: the code that holds them reports such conflicts.
            place
                .claims
                .retain(|one| one.role != AddressRole::Group || !own.contains(&one.address));
            let heard = self.planner.heard_on(&place.name);
            let mut proxies = peer_identity::proxies(&place.claims);
            proxies.retain(|mac| !heard.contains(mac));
            warnings.extend(proxies.iter().map(|mac| answers_for_everybody(&place.name, *mac)));
            let (peer, others) = peer_identity::peer(&place.claims, &proxies, &heard);
            let mut known = self.peer_addresses.neighbourhood(place.index);
            if there && !peer.is_empty() {
                warnings.extend(others.iter().map(|mac| second_holder(place, *mac)));
                known.peer = peer;
            }
            known.peer.retain(|mac| !proxies.contains(mac));
            known.proxies = proxies;
            found.extend(references_of(&place.claims, &known));
            self.peer_addresses.note_neighbourhood(known);
        }
        if there {
            found.sort();
            found.dedup();
            self.peer_addresses.note_found(found);
            // Wake the pinger, so that it uses the peer addresses just found.
            self.shared.pinger.set();
        }
        warnings.sort_by(|one, other| one.as_str().cmp(other));
        warnings.dedup();
        for warning in self.peer_addresses.warn(warnings) {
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
        self.version = self.peer_addresses.version();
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

/// Reference host addresses for which the peer replies.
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

fn report_holder(holder: AddressHolder) {
    let AddressHolder { address, mac, .. } = holder;
    warn!(
        target: "reference",
        "heartbeats lost, but the peer still answers for {address} ({})", show(mac)
    );
}
