//! The gaps between a group's periods of service, as the nodes have recorded them.
//!
//! Each node's records are read in its own order, so no clock decides what belongs together. They
//! give a chain of periods, with that node's testimony about the time between each two. Of several
//! testimonies about one gap, the most trusted one counts. Wall clocks are compared only to order
//! periods that no node has seen both of, and across a blackout.
mod gap;

use super::outages::NamedOutage;
use super::{HEALTH_EVENT, Outage, Record, Span};
use crate::health::is_planned;
use latido_core::mutation::{Mutation, on};
use std::collections::BTreeMap;

/// Seconds by which the nodes' times may differ after they have exchanged their records.
const SKEW: f64 = 1.0;

/// A period of service.
#[derive(Debug, Default)]
struct RecordedPeriod<'a> {
    /// 0 if its owner runs a release that names none.
    id: u32,
    owner: Option<&'a str>,
    /// Its beginning, and how well the node that recorded it could know.
    began: (f64, u8),
    /// Its place in the order of the periods.
    rank: f64,
    /// When any node last recorded that it serves.
    seen: f64,
    /// The same for its owner. A peer that returns may name a period that is over.
    seen_by_owner: f64,
    /// When it turned out to lie within another period: its owner was the one that was cut off.
    refuted: Option<f64>,
    /// When its owner went down, by that node's estimate, and whether by `power` or `daemon`.
    owner_down: Option<(f64, &'static str)>,
    /// The last frame that a peer has had from its owner, before that fell silent.
    heard: f64,
    /// When it ended, if its owner has recorded that.
    owner_ended: Option<f64>,
}

/// How a node knows of an outage, in ascending trust.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum EndSource {
    /// It has started during the outage, and a peer has told it.
    Hearsay,
    /// It has started, and found the group served by nobody.
    Estimate,
    /// It was running when the outage began.
    #[default]
    Witness,
}

/// A reason why a running node has not seen what happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Absence {
    /// It heard no peer, and dates the outage from the owner's last frame: perhaps too early.
    Isolated,
    /// It stood still, and dates the outage from its return: perhaps too late.
    Stalled,
}

/// A part of a gap. There are several if a person has stopped the group in between.
#[derive(Clone, Copy, Debug)]
struct GapPart<'a> {
    from: f64,
    first: &'a Record,
    last: &'a Record,
    /// The record with its cause: the first unplanned one, or else the first.
    cause: &'a Record,
}

/// One node's records between two periods.
#[derive(Clone, Debug, Default)]
struct Testimony<'a> {
    /// The period before, as an index.
    after: Option<usize>,
    parts: Vec<GapPart<'a>>,
    source: EndSource,
    /// The node's first start in this time.
    restart: Option<&'a Record>,
    /// Why the node could not see the outage begin or end.
    absence: Option<Absence>,
    /// The next period that it has seen, and its record of that.
    until: Option<(usize, &'a Record)>,
}

#[derive(Debug, Default)]
struct ServiceTimeline<'a> {
    periods: Vec<RecordedPeriod<'a>>,
    by_id: BTreeMap<u32, usize>,
    testimonies: Vec<Testimony<'a>>,
}

/// The time that one group's records and the nodes' starts cover up to `to`, and its outages.
pub(super) fn gaps<'a>(
    records: impl Iterator<Item = &'a Record>,
    to: f64,
) -> (Span, Vec<NamedOutage>) {
    let mut by_node: BTreeMap<&str, Vec<&Record>> = BTreeMap::new();
    let counts = |it: &&Record| [HEALTH_EVENT, "started"].contains(&&*it.event) || is_absence(it);
    for record in records.filter(counts) {
        by_node.entry(&record.node).or_default().push(record);
    }
    let mut timeline = ServiceTimeline::default();
    for mut records in by_node.into_values() {
        // The record of the present state has no number.
        records.sort_by_key(|record| record.number.wrapping_sub(1));
        timeline.read_node(&records);
    }
    timeline.drop_inner_periods();
    let order = timeline.order();
    let mut by_period: BTreeMap<Option<usize>, Vec<&Testimony>> = BTreeMap::new();
    for testimony in timeline.testimonies.iter().filter(|it| timeline.stands(it)) {
        by_period.entry(testimony.after).or_default().push(testimony);
    }
    let mut outages: Vec<NamedOutage> = Vec::new();
    let bounds = || order.iter().copied().map(Some);
    for (before, next) in [None].into_iter().chain(bounds()).zip(bounds().chain([None])) {
        let own = by_period.get(&before).map_or(&[][..], Vec::as_slice);
        for mut new in timeline.gap((before, next), own, to) {
            let span = &mut new.outage.span;
            span.from = outages.last().map_or(span.from, |last| last.outage.span.to.max(span.from));
            if span.seconds() > 0.0 || new.outage.lasts {
                outages.push(new);
            }
        }
    }
    let served = timeline.testimonies.iter().filter_map(|it| Some(it.until?.1.time));
    let failed = outages.first().map(|it| &it.outage).filter(|it| !it.planned);
    let from = served.chain(failed.map(|it| it.span.from)).fold(to, f64::min);
    (Span { from, to }, outages)
}

/// Whether a record says that a node has stood still or fallen silent.
pub fn is_absence(record: &Record) -> bool {
    ["stalled", "node-dead"].contains(&&*record.event)
}

/// When the state began that a `health` record reports.
pub(super) fn began(record: &Record) -> f64 {
    record.time - record.took_ms.unwrap_or(0.0) / 1e3
}

/// When an outage after `period` began. A node may repeat the date of a peer that has missed it.
fn began_after(record: &Record, period: &RecordedPeriod) -> f64 {
    Some(began(record)).filter(|at| period.may_end_at(*at)).unwrap_or(record.time)
}

fn cause(record: &Record) -> &str {
    record.cause.as_deref().unwrap_or_default()
}

/// When a node went down before this start, and the cause of the outage if nobody took over.
fn went_down(start: &Record) -> Option<(f64, &'static str)> {
    let cause = if cause(start) == "daemon" { "daemon" } else { "power" };
    // A reinstalled node does not know.
    let lost = start.lost_ms.filter(|lost| *lost > 0.0 || cause == "daemon");
    let lost = lost.filter(|_| !on(Mutation::ForgetsBlackouts));
    lost.map(|lost| (start.time - lost / 1e3, cause))
}

impl RecordedPeriod<'_> {
    /// When its owner went down: no earlier than its estimate, or than its last frame.
    fn went_down(&self) -> Option<(f64, &'static str)> {
        self.owner_down.map(|(at, cause)| (at.max(self.heard), cause))
    }

    /// False for a time that is clearly before its beginning.
    fn may_end_at(&self, at: f64) -> bool {
        at > self.began.0 - SKEW / 10.0
    }

    fn end_by_owner(&mut self, at: f64) {
        self.owner_ended = Some(self.owner_ended.map_or(at, |known| known.min(at)));
    }
}

impl<'a> Testimony<'a> {
    fn note_outage(&mut self, record: &'a Record) {
        let (from, is_stop) = (began(record), cause(record) == "by-hand");
        let new = GapPart { from, first: record, last: record, cause: record };
        let previous = self.parts.iter().rev().nth(1).map_or(f64::MIN, |it| it.from);
        let Some(last) = self.parts.last_mut() else {
            self.source = match (self.restart, cause(record)) {
                (None, _) => EndSource::Witness,
                (Some(_), "boot") => EndSource::Estimate,
                (Some(start), _) if from >= start.time && !is_stop => EndSource::Estimate,
                (Some(_), _) => EndSource::Hearsay,
            };
            return self.parts.push(new);
        };
        if (cause(last.cause) == "by-hand") != is_stop && from > last.from {
            return self.parts.push(new);
        }
        // A peer that has missed a stop by hand dates the outage from before that.
        let from = if from > previous { from.min(last.from) } else { last.from };
        (last.from, last.last) = (from, record);
        if is_planned(cause(last.cause)) && !is_planned(cause(record)) || is_stop {
            last.cause = record;
        }
    }

    /// When this node saw the stop by hand begin or end with which `outage` begins. A node that was
    /// away learns of such an order late.
    fn date_of(&self, outage: &Outage) -> Option<f64> {
        let part = self.parts.iter().rfind(|it| it.from < outage.span.from + SKEW / 10.0)?;
        ((cause(part.cause) == "by-hand") == (outage.cause == "by-hand")).then_some(part.from)
    }

    /// The length of the outage that this node has measured at its end.
    fn measured(&self) -> Option<f64> {
        self.until?.1.lost_ms.map(|lost| lost / 1e3)
    }

    fn node(&self) -> Option<&'a str> {
        self.parts.first().map(|it| it.first).or(self.until.map(|it| it.1)).map(|it| &*it.node)
    }
}

impl<'a> ServiceTimeline<'a> {
    fn read_node(&mut self, records: &[&'a Record]) {
        let (mut chain, mut open) = (Vec::<Testimony>::new(), Testimony::default());
        let mut stalled: Option<&Record> = None;
        for &record in records {
            // The stall from which this node has just returned.
            let stall = |record| stalled.filter(|it| began(record) < it.time + SKEW);
            let own = open.after.map(|it| &mut self.periods[it]);
            let own = own.filter(|it| it.owner == Some(&record.node) && open.restart.is_none());
            match (record.event.as_str(), cause(record)) {
                ("started", _) => {
                    open.restart.get_or_insert(record);
                    if let Some(own) = own {
                        own.owner_down = went_down(record);
                    }
                }
                ("node-dead", _) => {
                    let is_awake = open.restart.is_none() && stall(record).is_none();
                    let is_first = open.absence.is_none() && open.parts.is_empty();
                    let period = open.after.filter(|_| is_awake && is_first);
                    if let Some(period) = period.map(|it| &mut self.periods[it])
                        && period.owner == record.peer.as_deref()
                    {
                        period.heard = period.heard.max(began(record));
                    }
                }
                ("stalled", _) if open.parts.is_empty() => stalled = Some(record),
                ("stalled", _) => open.absence = Some(Absence::Stalled),
                (_, "unknown") if open.parts.is_empty() => {
                    open.absence = Some(Absence::Isolated);
                    if let Some(own) = own {
                        own.end_by_owner(record.time);
                    }
                }
                // A node that is cut off loses its peers one by one, and first presumes an outage.
                (_, "unknown") => {
                    if record.time < open.parts[0].first.time + SKEW / 2.0 {
                        open.absence.get_or_insert(Absence::Isolated);
                    }
                }
                // The status may be older than the last record.
                (_, "serving")
                    if open
                        .parts
                        .last()
                        .is_some_and(|it| record.number == 0 && record.time < it.cause.time) => {}
                (_, "serving") => {
                    let period = self.sight(record, &open);
                    stalled.take_if(|_| !open.parts.is_empty());
                    let next = Testimony { after: Some(period), ..Testimony::default() };
                    let ended = std::mem::replace(&mut open, next);
                    match chain.iter().rposition(|it| it.until.is_some_and(|it| it.0 == period)) {
                        // Its owner has served throughout, whatever this node made of it.
                        Some(at) => {
                            for (other, _) in chain.drain(at + 1..).filter_map(|it| it.until) {
                                self.periods[other].refuted = Some(record.time);
                            }
                        }
                        None => chain.push(Testimony { until: Some((period, record)), ..ended }),
                    }
                }
                _ => {
                    if open.parts.is_empty() {
                        if let Some(own) = own {
                            // After its isolation, it may repeat a peer's guess.
                            own.owner_ended = own.owner_ended.or(Some(began_after(record, own)));
                            stall(record).inspect(|it| own.end_by_owner(began_after(it, own)));
                        }
                        open.absence = stall(record).map(|_| Absence::Stalled).or(open.absence);
                    }
                    open.note_outage(record);
                }
            }
        }
        self.testimonies.extend(chain.into_iter().chain([open]));
    }

    /// The index of the period that a `serving` record reports, after the records in `before`.
    fn sight(&mut self, record: &'a Record, before: &Testimony) -> usize {
        let (id, owner) = (record.period.unwrap_or(0), record.peer.as_deref());
        let is_unbroken =
            before.parts.is_empty() && before.restart.is_none() && record.lost_ms.is_none();
        let known = match id {
            0 => before.after.filter(|it| is_unbroken && self.periods[*it].owner == owner),
            id => self.by_id.get(&id).copied(),
        };
        let index = known.unwrap_or_else(|| {
            self.periods.push(RecordedPeriod { id, owner, ..RecordedPeriod::default() });
            self.by_id.insert(id, self.periods.len() - 1);
            self.periods.len() - 1
        });
        let period = &mut self.periods[index];
        let trust =
            if owner == Some(&record.node) { 3 } else { 1 + u8::from(record.lost_ms.is_some()) };
        if trust > period.began.1 {
            period.began = (began(record), trust);
        }
        period.seen = period.seen.max(record.time);
        if owner == Some(&record.node) {
            (period.owner_down, period.owner_ended) = (None, None);
            period.seen_by_owner = record.time;
        }
        index
    }

    fn is_refuted(&self, period: usize) -> bool {
        let RecordedPeriod { refuted, seen, .. } = self.periods[period];
        refuted.is_some_and(|at| seen < at)
    }

    /// Drops the periods that a node has begun before it learned that a peer was serving already.
    /// What that node says about the time before is then about the gap before the peer's period.
    fn drop_inner_periods(&mut self) {
        for index in 1..self.testimonies.len() {
            let Testimony { after, until, ref parts, restart, .. } = self.testimonies[index];
            let Some((inner, (outer, record))) = after.zip(until) else { continue };
            let is_unbroken = parts.is_empty() && restart.is_none() && record.lost_ms.is_none();
            let (began, trust) = self.periods[outer].began;
            if is_unbroken && trust == 3 && !self.periods[inner].may_end_at(began + SKEW) {
                self.periods[inner].refuted = Some(f64::MAX);
                let before = &mut self.testimonies[index - 1];
                (before.until, before.absence) = (until, Some(Absence::Stalled));
            }
        }
    }

    /// The periods by their beginnings, but never against the order in which a node has seen them.
    fn order(&mut self) -> Vec<usize> {
        self.periods.iter_mut().for_each(|period| period.rank = period.began.0);
        for Testimony { after, until, .. } in [&self.testimonies; 2].into_iter().flatten() {
            if let Some((before, (next, _))) = after.zip(*until) {
                self.periods[next].rank =
                    self.periods[next].rank.max(self.periods[before].rank + 1e-4);
            }
        }
        let mut order = Vec::from_iter((0..self.periods.len()).filter(|it| !self.is_refuted(*it)));
        order.sort_by(|a, b| self.periods[*a].rank.total_cmp(&self.periods[*b].rank));
        order
    }

    /// Whether a testimony says that there was an outage, and nothing speaks against it.
    fn stands(&self, testimony: &Testimony) -> bool {
        let Some(first) = testimony.parts.first() else { return testimony.measured().is_some() };
        let goes_on = |it: usize| {
            let RecordedPeriod { owner, seen, seen_by_owner, .. } = self.periods[it];
            let seen = if owner == testimony.node() { seen_by_owner } else { seen };
            seen > first.first.time + SKEW
        };
        // The node has not seen the end, so it may have been the one that was cut off.
        let is_presumed = testimony.until.is_some()
            && testimony.measured().is_none()
            && cause(first.cause) == "node-dead";
        !is_presumed
            && !testimony.after.is_some_and(goes_on)
            && !testimony.until.is_some_and(|(next, _)| self.is_refuted(next))
    }
}
