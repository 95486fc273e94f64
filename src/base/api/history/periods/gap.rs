//! The outages in one gap, with their times, causes and names, from the testimonies about it.
use super::{
    Absence, EndSource, GapPart, RecordedPeriod, SKEW, ServiceTimeline, Testimony, began,
    began_after, cause, went_down,
};
use crate::health::is_planned;
use crate::history::outages::{NamedOutage, UNRECORDED, name_after, name_before};
use crate::history::{Outage, Record, Span};
use latido_core::mutation::{Mutation, on};
use latido_messages::msg;

impl<'a> ServiceTimeline<'a> {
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
    pub(super) fn gap(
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
    pub(in crate::history) fn set_cause(&mut self, record: &Record) {
        (self.outage.cause, self.outage.planned) =
            (cause(record).into(), is_planned(cause(record)) && !on(Mutation::BlamesSwitchovers));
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
    // All nodes may repeat an isolated peer's belief that the owner is dead, even the owner.
    let has_run =
        |it: &&&Testimony| it.absence.is_none() && it.restart.is_none() && it.until.is_some();
    let of_living_owner =
        witnesses().filter(has_run).find(|it| is_owner(it)).and_then(|it| it.parts.first());
    let is_possible = |it: &&Record| cause(it) != "node-dead" || of_living_owner.is_none();
    let faults =
        || causes().filter(is_possible).filter(|it| !is_planned(cause(it)) && began(it) < end);
    // The owner knows why it fell silent.
    let own = faults().find(|it| earlier.is_some_and(|period| period.owner == Some(&it.node)));
    let better = match first.outage.cause.as_str() {
        "node-dead" => own.or(of_living_owner.map(|it| it.first)),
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
        // The owner was back before anyone missed it, or before anyone could take over.
        let fell_silent = earlier.heard > 0.0 && earlier.owner_ended.is_none();
        let is_missed = match first.outage.cause.as_str() {
            "boot" => true,
            "by-hand" => false,
            _ => first.outage.planned && fell_silent,
        };
        if let Some((at, _)) = earlier.went_down().filter(|_| is_missed) {
            first.outage.span.from = first.outage.span.from.min(at);
            first.blame_owner(earlier);
        }
        return;
    }
    // Until the owner is back, assume that it went down together with the last other node.
    let estimates = all.iter().filter_map(|it| it.restart).filter_map(went_down);
    let estimate = estimates.map(|(at, _)| at).max_by(f64::total_cmp).map(|at| (at, "power"));
    if let Some((at, cause)) = earlier.went_down().or(estimate) {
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
    let is_possible = earlier.may_end_at(from) && earlier.owner_ended.is_none_or(|at| at >= from);
    if is_possible && all.iter().all(|it| has_seen(&it)) && !only_owner_knows {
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
                && part.from < it.outage.span.to + SKEW
        };
        if let Some(outage) = outages.iter_mut().rfind(is_it) {
            // A later record may span other outages too.
            outage.names.extend((part.first.time < gap.to + SKEW).then(|| name_of(part.first)));
            outage.observers.push(part.first.node.clone());
        }
    }
}

fn name_of(record: &Record) -> String {
    format!("{}/{}", record.node, record.number)
}
