//! The gaps between a group's periods of service, as the nodes have recorded them.
//!
//! Each node's records are read in its own order, so no clock decides what belongs together. They
//! give a chain of periods, with that node's testimony about the time between each two. Of several
//! testimonies about one gap, the most trusted one counts. Wall clocks are compared only to order
//! periods that no node has seen both of, and across a blackout.
use super::outages::{NamedOutage, UNRECORDED, name_after, name_before};
use super::{HEALTH_EVENT, Outage, Record, Span};
use crate::health::is_planned;
use latido_core::mutation::{AccountMutation, on};
use latido_messages::msg;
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
fn began(record: &Record) -> f64 {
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
    lost.map(|lost| (start.time - lost / 1e3, cause))
}

fn name_of(record: &Record) -> String {
    format!("{}/{}", record.node, record.number)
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
        (last.from, last.last) = (last.from.min(from), record);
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
                // A node that is cut off loses its peers one by one, and blames the first.
                (_, "unknown") => {
                    let first = open.parts[0].first;
                    if cause(first) == "node-dead" && record.time < first.time + SKEW / 2.0 {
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
                            own.end_by_owner(began_after(record, own));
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

    /// The testimonies about a gap from nodes that have missed the period before it, because it was
    /// short or they were off.
    fn latecomers(&self, before: Option<usize>, next: Option<usize>) -> Vec<&Testimony<'a>> {
        let earlier = before.map(|it| &self.periods[it]);
        // An outage that still lasts began after anyone saw the group serve.
        let since =
            earlier.map_or(0.0, |it| if next.is_none() { it.seen + SKEW } else { it.began.0 });
        let is_within = |it: &&Testimony| {
            let Some(last) = it.parts.last().filter(|it| cause(it.cause) != "stalled") else {
                return false;
            };
            let has_run = it.restart.is_none() && it.measured().is_some();
            it.after != before
                && it.until.map(|it| it.0) == next
                && (last.last.time > since || has_run)
        };
        let is_older = |it: &&Testimony| {
            it.after.is_none_or(|it| self.periods[it].rank < earlier.map_or(0.0, |it| it.rank))
        };
        let within = self.testimonies.iter().filter(is_within).filter(is_older);
        within.filter(|it| self.stands(it)).collect()
    }

    /// The outages between two neighbouring periods. `all` are the testimonies after the first.
    fn gap(
        &self,
        (before, next): (Option<usize>, Option<usize>),
        all: &[&Testimony<'a>],
        now: f64,
    ) -> Vec<NamedOutage> {
        let (earlier, later) =
            (before.map(|it| &self.periods[it]), next.map(|it| &self.periods[it]));
        let (begin, end) =
            (earlier.map_or(0.0, |it| it.began.0), later.map_or(now, |it| it.began.0));
        let ends_here = |it: &Testimony| it.until.map(|it| it.0) == next;
        let mut all = all.to_vec();
        all.retain(|it| ends_here(it) || it.parts.first().is_some_and(|it| it.from < end));
        all.extend(self.latecomers(before, next));
        let trust = |it: &&&Testimony| {
            let is_owner = later.is_some_and(|period| period.owner == it.node());
            let is_whole = ends_here(it) && (it.measured().is_some() || next.is_none());
            let source =
                if it.after == before { it.source } else { it.source.min(EndSource::Estimate) };
            let has_seen =
                it.absence.is_none() || earlier.is_some_and(|period| period.owner == it.node());
            let nearness = (it.after == before, has_seen, is_whole);
            (!it.parts.is_empty(), source, nearness, it.parts.len(), is_owner)
        };
        let Some(best) = all.iter().rev().max_by_key(trust) else { return Vec::new() };
        // A node that was away learns of the end only when it returns.
        let measured = best.measured().filter(|_| ends_here(best) && best.absence.is_none());
        let end = best.until.filter(|_| measured.is_some()).map_or(end, |it| began(it.1));
        // A node that has missed periods has records of several gaps.
        let is_here = |it: &&GapPart| {
            it.from < end + SKEW
                && (best.after == before || it.last.time > begin || best.parts.len() == 1)
        };
        let mut outages = Vec::from_iter(
            best.parts.iter().filter(is_here).map(|part| part.outage(end, next.is_none())),
        );
        if outages.is_empty() {
            outages.push(unrecorded(end));
        }
        for index in 1..outages.len() {
            let (since, outage) = (outages[index - 1].outage.span.from, &mut outages[index].outage);
            let seen = all.iter().filter_map(|it| it.date_of(outage)).filter(|at| *at > since);
            outage.span.from = seen.fold(outage.span.from, f64::min);
            let from = outage.span.from.min(end);
            (outages[index - 1].outage.span.to, outages[index - 1].outage.lasts) = (from, false);
        }
        if let ([only], Some(measured)) = (&mut outages[..], measured) {
            only.outage.span.from = only.outage.span.from.min(end - measured);
        }
        explain(&mut outages[0], earlier, best, &all);
        if let Some(period) = before.zip(earlier) {
            correct_guess(&mut outages, period, &all);
        }
        outages[0].outage.span.from = outages[0].outage.span.from.max(begin);
        name(&mut outages, &all, Span { from: begin, to: end + f64::from(next.is_none()) });
        let is_sure = |it: &&Testimony| {
            it.after == before
                && (it.source == EndSource::Witness
                    || earlier.is_some_and(|period| period.owner == it.node()))
        };
        let id = earlier.map(|it| it.id).filter(|id| *id != 0 && all.iter().any(is_sure));
        outages[0].names.extend(id.map(name_after));
        // A node that has missed periods misplaces the beginning, but not the end.
        if let Some((last, period)) = outages.last_mut().zip(later.filter(|it| it.id != 0)) {
            last.names.push(name_before(period.id));
            last.is_end_guessed = best.absence == Some(Absence::Stalled) && period.began.1 < 3;
        }
        outages
    }
}

/// An outage of which only the end is known.
fn unrecorded(end: f64) -> NamedOutage {
    let span = Span { from: end, to: end };
    let outage = Outage { span, cause: UNRECORDED.into(), ..Outage::default() };
    NamedOutage { outage, noticed: end, recorded: end, ..NamedOutage::default() }
}

impl GapPart<'_> {
    fn outage(&self, to: f64, lasts: bool) -> NamedOutage {
        let mut outage = NamedOutage {
            outage: Outage { span: Span { from: self.from, to }, lasts, ..Outage::default() },
            noticed: self.from,
            recorded: self.first.time,
            ..NamedOutage::default()
        };
        // A node that has missed a period adds the next outage's records to this one.
        outage.set_cause(if began(self.cause) < to { self.cause } else { self.first });
        outage
    }
}

impl NamedOutage {
    /// Takes the cause from a `health` record.
    pub(super) fn set_cause(&mut self, record: &Record) {
        (self.outage.cause, self.outage.planned) = (
            cause(record).into(),
            is_planned(cause(record)) && !on(AccountMutation::BlamesSwitchovers),
        );
        (self.why, self.owner) = (record.says().part("why"), record.peer.clone());
    }

    /// Sets the cause for a period whose owner went down.
    fn blame_owner(&mut self, period: &RecordedPeriod) {
        let node = period.owner.unwrap_or_default();
        let (cause, why) = match period.owner_down {
            Some((_, "daemon")) => ("daemon", None),
            _ => ("node-dead", Some(msg!(health_owner_dead, node))),
        };
        (self.outage.cause, self.outage.planned, self.why) = (cause.into(), false, why);
    }
}

/// Completes the cause and the beginning of a gap's first outage by what other nodes know.
fn explain(
    first: &mut NamedOutage,
    earlier: Option<&RecordedPeriod>,
    best: &Testimony,
    all: &[&Testimony],
) {
    let is_owner = |it: &Testimony| earlier.is_some_and(|period| period.owner == it.node());
    let has_seen = |it: &&&Testimony| it.absence.is_none() || is_owner(it);
    let witnesses = || {
        let all = all.iter().filter(has_seen);
        all.filter(|it| it.source == EndSource::Witness && it.after == best.after)
    };
    let causes = || witnesses().filter_map(|it| it.parts.first()).map(|part| part.cause);
    let end = first.outage.span.to;
    let faults = || causes().filter(|it| !is_planned(cause(it)) && began(it) < end);
    // The owner knows why it fell silent.
    let own = faults().find(|it| earlier.is_some_and(|period| period.owner == Some(&it.node)));
    let better = match first.outage.cause.as_str() {
        "node-dead" => own,
        // The owner knows the names of its resources, also during a reload.
        same if own.is_some_and(|it| cause(it) == same) => own,
        "by-hand" | "drill" | "maintenance" => None,
        _ => faults().next().filter(|_| first.outage.planned),
    };
    better.inspect(|record| first.set_cause(record));
    first.is_unattended =
        best.restart.is_some() && all.iter().all(|it| it.restart.is_some() || it.until.is_none());
    let Some(earlier) = earlier else { return };
    if best.source != EndSource::Estimate {
        // The owner was back before anyone missed it.
        if let Some((at, _)) = earlier.went_down().filter(|_| first.outage.cause == "boot") {
            first.outage.span.from = first.outage.span.from.min(at);
            first.blame_owner(earlier);
        }
        return;
    }
    // Until the owner is back, assume that it went down together with the last other node.
    let estimates = all.iter().filter_map(|it| it.restart).filter_map(went_down);
    let estimate = estimates.map(|(at, _)| at).max_by(f64::total_cmp).map(|at| (at, "power"));
    if let Some((at, cause)) =
        earlier.went_down().or(estimate).filter(|_| !on(AccountMutation::ForgetsBlackouts))
    {
        first.outage.span.from = first.outage.span.from.min(at);
        (first.outage.cause, first.outage.planned) = (cause.to_owned(), false);
        (first.why, first.owner) = (None, None);
    }
}

/// A node that was cut off or stood still guesses when an outage began, and its peers repeat that.
/// So ask those who saw it begin, or else take the owner's estimate.
fn correct_guess(
    outages: &mut Vec<NamedOutage>,
    (index, earlier): (usize, &RecordedPeriod),
    all: &[&Testimony],
) {
    let Span { from, to } = outages[0].outage.span;
    let has_seen = |it: &&&Testimony| it.after == Some(index) && it.absence.is_none();
    let witnesses = all.iter().filter(has_seen).filter(|it| it.source == EndSource::Witness);
    let only_owner_knows = witnesses.clone().next().is_none();
    if earlier.may_end_at(from) && all.iter().all(|it| has_seen(&it)) && !only_owner_knows {
        return;
    }
    let seen = witnesses.filter_map(|it| Some(began_after(it.parts.first()?.first, earlier)));
    let seen = seen.chain(earlier.owner_ended).min_by(f64::total_cmp);
    let estimate = earlier.went_down().map(|(at, _)| at).filter(|at| *at < to);
    let ended = seen.map(|at| at.min(to)).or(estimate);
    if let Some(ended) = ended.filter(|at| (at - from).abs() > SKEW) {
        if outages[0].outage.cause == "by-hand" && ended < from {
            outages.insert(0, unrecorded(from));
        }
        let first = &mut outages[0];
        (first.outage.span.from, first.noticed) = (ended, first.noticed.max(ended));
        if seen.is_none() {
            first.blame_owner(earlier);
        }
    }
}

/// Names a gap's outages by each node's first record of them.
fn name(outages: &mut [NamedOutage], all: &[&Testimony], gap: Span) {
    let parts = all.iter().flat_map(|testimony| &testimony.parts);
    for part in parts.filter(|it| it.first.time > gap.from - SKEW && it.from < gap.to) {
        let is_it = |it: &&mut NamedOutage| {
            (it.outage.cause == "by-hand") == (cause(part.cause) == "by-hand")
                && it.outage.span.from < part.first.time + SKEW
        };
        if let Some(outage) = outages.iter_mut().rfind(is_it) {
            // A later record may span other outages too.
            outage.names.extend((part.first.time < gap.to + SKEW).then(|| name_of(part.first)));
            outage.observers.push(part.first.node.clone());
        }
    }
}
