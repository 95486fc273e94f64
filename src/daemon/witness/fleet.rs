//! All clusters of a witness. The cost of a frame or a timer is logarithmic in their number.
use super::floods::FrameWorth;
use super::messages::WitnessLog;
use super::network::{FrameOrigin, WitnessNetwork};
use super::site::{Site, SiteContext};
use latido_api::witness::{FleetVotes, SiteReport, WitnessReport};
use latido_config::{ServedCluster, WitnessConfig, name_hash, tag_of};
use latido_core::time::{Duration, Instant};
use latido_core::wire::{Header, NameHash};
use latido_core::witness::seat::{SeatGate, SeatPermit, SeatValue};
use latido_node::logging::Logger;
use latido_platform::clock;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io;
use std::ops::Range;
use std::sync::Arc;

/// Maximum number of timers handled before frames are read again.
const TIMERS_PER_TURN: usize = 64;
/// How many senders from unknown clusters are remembered, and for how long.
const UNKNOWN_SENDERS_MAX: usize = 8;
const UNKNOWN_SENDERS_KEPT: Duration = Duration::from_millis(30_000);

pub(super) struct Fleet {
    name: NameHash,
    /// The gate of this witness's seat; `None` if it needs no seat.
    gate: Option<SeatGate>,
    /// The sites, sorted by cluster tag. Several sites may have the same tag.
    sites: Vec<(u32, Box<Site>)>,
    /// The timer deadlines, each with its cluster tag. May contain stale entries.
    timers: BinaryHeap<Reverse<(Instant, u32)>>,
    unknown_senders: Vec<(FrameOrigin, Instant)>,
    log: WitnessLog,
}

impl Fleet {
    /// Creates a fleet with no clusters.
    pub(super) fn new(config: &WitnessConfig, logger: Logger, verbose: bool) -> Fleet {
        Fleet {
            name: NameHash(name_hash(&config.name)),
            gate: config.etcd.as_ref().map(|_| SeatGate::default()),
            sites: Vec::new(),
            timers: BinaryHeap::new(),
            unknown_senders: Vec::new(),
            log: WitnessLog::new(config, logger, verbose),
        }
    }

    /// Adds a cluster, or updates the existing cluster with the same name.
    pub(super) fn put(&mut self, cluster: Arc<ServedCluster>) {
        let (tag, now) = (tag_of(&cluster.cluster), clock::now());
        match self.place_of(&cluster.cluster) {
            Some(place) => self.sites[place].1.change(cluster, now),
            None => {
                let site = Box::new(Site::new(cluster, now));
                self.sites.insert(self.with_tag(tag).end, (tag, site));
            }
        }
    }

    /// Calls [`Site::needed_key`] for the cluster that has the same name as `new`.
    pub(super) fn needed_key(&self, new: &ServedCluster) -> Option<u8> {
        self.sites[self.place_of(&new.cluster)?].1.needed_key(new)
    }

    pub(super) fn remove(&mut self, cluster: &str) {
        if let Some(place) = self.place_of(cluster) {
            self.sites.remove(place);
        }
    }

    /// Updates the seat's permit. The predecessor's `votes` come only with a tenure's first permit.
    pub(super) fn permit(&mut self, permit: Option<SeatPermit>, votes: FleetVotes) {
        let now = clock::now();
        if let Some(gate) = &mut self.gate {
            gate.update(now, permit);
            if gate.open_since(now) == Some(now) {
                self.inherit(votes, now);
            }
        }
    }

    /// Takes the predecessor's votes, before any frame is answered.
    pub(super) fn inherit(&mut self, votes: FleetVotes, now: Instant) {
        for (cluster, votes) in votes {
            if let Some(place) = self.place_of(&cluster) {
                self.sites[place].1.inherit(votes, now);
            }
        }
    }

    /// Its tenure if it has a seat, and its votes. `None`: it is not active.
    pub(super) fn hand_over(self, now: Instant) -> Option<(Option<SeatValue>, FleetVotes)> {
        let since = self.active_since(now)?;
        let tenure = self.gate.and_then(|gate| gate.permit(now)).map(|permit| permit.tenure);
        Some((tenure, self.sites.into_iter().filter_map(|it| it.1.hand_over(now, since)).collect()))
    }

    /// The number of clusters that this witness hears, excluding those that do not hear it.
    pub(super) fn reached(&mut self) -> usize {
        let now = clock::now();
        let active_since = self.active_since(now);
        self.sites.iter_mut().map(|(_, site)| usize::from(site.is_reached(now, active_since))).sum()
    }

    /// Returns the number of clusters from which an authentic frame has arrived recently.
    fn heard(&self) -> usize {
        let now = clock::now();
        self.sites.iter().filter(|(_, site)| site.is_heard(now)).count()
    }

    fn active_since(&self, now: Instant) -> Option<Instant> {
        self.gate.map_or(Some(Instant::default()), |gate| gate.open_since(now))
    }

    fn with_tag(&self, tag: u32) -> Range<usize> {
        let first = self.sites.partition_point(|site| site.0 < tag);
        first..first + self.sites[first..].iter().take_while(|site| site.0 == tag).count()
    }

    fn place_of(&self, cluster: &str) -> Option<usize> {
        self.with_tag(tag_of(cluster)).find(|place| self.sites[*place].1.name() == cluster)
    }

    /// Handles a frame that arrived before `now`.
    pub(super) fn take(
        &mut self,
        now: Instant,
        frame: &mut [u8],
        origin: &FrameOrigin,
        network: &mut WitnessNetwork,
    ) -> io::Result<FrameWorth> {
        let Ok(header) = Header::decode(frame) else { return Ok(FrameWorth::Wasted) };
        let places = self.with_tag(header.tag);
        if places.is_empty() {
            self.note_unknown_sender(now, origin, network);
        }
        let opens = |place: &usize| places.len() > 1 && self.sites[*place].1.opens(&header, frame);
        // If no key decrypts the frame, pass it to every cluster with this tag, because any of them
        // may have a wrong key.
        let places = places.clone().find(opens).map_or(places.clone(), |place| place..place + 1);
        let mut worth = FrameWorth::Wasted;
        for place in places {
            self.run(place, now, network, &mut |site, context| {
                worth = site.take(context, &header, frame, origin)?;
                if worth == FrameWorth::Useful {
                    site.heard_at = Some(now);
                }
                Ok(())
            })?;
        }
        Ok(worth)
    }

    /// When [`tick`](Self::tick) is due.
    pub(super) fn deadline(&self) -> Instant {
        self.timers.peek().map_or(Instant::NEVER, |timer| timer.0.0)
    }

    pub(super) fn tick(&mut self, network: &mut WitnessNetwork) -> io::Result<()> {
        for _ in 0..TIMERS_PER_TURN {
            let now = clock::now();
            let due = if self.deadline() <= now { self.timers.pop() } else { None };
            let Some(Reverse((_, tag))) = due else { break };
            for place in self.with_tag(tag) {
                self.run(place, now, network, &mut Site::tick)?;
            }
        }
        Ok(())
    }

    /// Calls `work` on the site at index `place`, then schedules the site's timer.
    fn run(
        &mut self,
        place: usize,
        now: Instant,
        network: &mut WitnessNetwork,
        work: &mut dyn FnMut(&mut Site, &mut SiteContext<'_>) -> io::Result<()>,
    ) -> io::Result<()> {
        let active_since = self.active_since(now);
        let (tag, site) = &mut self.sites[place];
        let log = &mut self.log;
        work(site, &mut SiteContext { now, name: self.name, active_since, network, log })?;
        if let Some(at) = site.new_timer(now) {
            self.timers.push(Reverse((at, *tag)));
        }
        Ok(())
    }

    /// Clears the unknown senders. Any that are still unknown are noted again at their next frame.
    pub(super) fn forget_unknown_senders(&mut self) {
        self.unknown_senders.clear();
    }

    fn note_unknown_sender(
        &mut self,
        now: Instant,
        origin: &FrameOrigin,
        network: &WitnessNetwork,
    ) {
        self.unknown_senders.retain(|(_, at)| now.since(*at) < UNKNOWN_SENDERS_KEPT);
        if let Some((_, at)) = self.unknown_senders.iter_mut().find(|known| known.0 == *origin) {
            *at = now;
        } else if self.unknown_senders.len() < UNKNOWN_SENDERS_MAX {
            self.unknown_senders.push((*origin, now));
            log::warn!(
                "{} sends frames from a cluster for which this witness has no keys; to serve it, \
                 add its key file and check the cluster name",
                network.name_of(origin)
            );
        }
    }

    /// The status without the clusters.
    pub(super) fn report(&self, network: &WitnessNetwork) -> WitnessReport {
        let now = clock::now();
        let recent =
            self.unknown_senders.iter().filter(|(_, at)| now.since(*at) < UNKNOWN_SENDERS_KEPT);
        WitnessReport {
            active: self.active_since(now).is_some(),
            clusters_heard: self.heard(),
            unknown_senders: recent.map(|(origin, _)| network.name_of(origin)).collect(),
            ..network.report()
        }
    }

    /// The status of the clusters in this index range.
    pub(super) fn site_reports(&self, places: Range<usize>) -> Vec<SiteReport> {
        let now = clock::now();
        let sites = self.sites.iter().skip(places.start).take(places.len());
        sites.map(|(_, site)| site.report(now, self.active_since(now))).collect()
    }
}
