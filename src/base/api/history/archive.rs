//! The archive of outages, which outlives the records that they were derived from.
//!
//! The journal has one from this node's records, and the web companion one from those of all nodes.
//! Each update derives anew whatever the records still cover, because a node that returns, or a
//! clock that is set, corrects the past. What is older is final, and is reduced to the worst
//! outages of each day and totals for the rest.
use super::coverage::{GAP_MIN, HistoryCoverage};
use super::periods::began;
use super::{Availability, DayTally, HEALTH_EVENT, Outage, Record, Span, TallyKind, outages};
use latido_config::{Durability, StateFile};
use latido_messages::{Message, msg};
use latido_platform::calendar::midnight;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// An update is due after this many records. A ring holds more than that.
const RECORDS_PER_UPDATE: u64 = 250;
/// How many days with outages, moves or gaps are kept for each group. Counting them, instead of
/// their age, keeps a wrong clock from erasing the archive.
const DAYS_KEPT: usize = 1100;
/// How many of a day's outages are kept one by one.
const LISTED_PER_DAY: usize = 5;
/// An outage of this many seconds is always kept.
const LONG: f64 = 3600.0;

/// The availability of all groups, up to the last update.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OutageArchive {
    /// The time of the last update.
    until: f64,
    /// What is before this time is final.
    settled: f64,
    /// The sum of the numbers of the nodes' last records at the last update.
    mark: u64,
    groups: BTreeMap<String, ArchivedGroup>,
    /// When no node recorded, oldest first.
    gaps: Vec<Span>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct ArchivedGroup {
    past: Availability,
    /// Each node's last record of a period of service. The next outage is derived from it, however
    /// long that period lasts.
    serving: Vec<Record>,
}

/// The nodes' [merged](super::merge()) records, for questions about several groups.
pub struct RecordedHistory<'a> {
    records: &'a [Record],
    coverage: HistoryCoverage,
}

impl OutageArchive {
    fn file(directory: &Path) -> StateFile<OutageArchive> {
        StateFile::json(directory.join("outages"), 0o640, Durability::PowerCut).at_most(64 << 20)
    }

    /// Reads the archive of a directory, if it has one.
    ///
    /// # Errors
    /// The file is damaged or cannot be read.
    pub fn read(directory: &Path) -> Result<Option<OutageArchive>, Message> {
        let file = OutageArchive::file(directory);
        file.read().map_err(|error| msg!(outages_unreadable, path = file.path().display(), error))
    }

    /// [Updates](Self::update) the archive of a directory, and returns it.
    ///
    /// # Errors
    /// The file cannot be read or written. It then stays as it is.
    pub fn update_in(
        directory: &Path,
        records: &[Record],
        mark: u64,
        now: f64,
    ) -> Result<OutageArchive, Message> {
        let mut archive = OutageArchive::read(directory)?.unwrap_or_default();
        archive.update(records, mark, now);
        let written = OutageArchive::file(directory).write(&archive);
        written.map_err(|error| msg!(history_unwritable, place = directory.display(), error))?;
        Ok(archive)
    }

    /// The time of the last update; 0 if there was none.
    pub fn until(&self) -> f64 {
        self.until
    }

    /// The groups that it knows.
    pub fn groups(&self) -> impl Iterator<Item = &String> {
        self.groups.keys()
    }

    /// The sum of the numbers of the nodes' last records at the last update.
    pub fn mark(&self) -> u64 {
        self.mark
    }

    /// Whether that sum has changed so much that records may soon be rotated away.
    pub fn is_due(mark: u64, present: u64) -> bool {
        mark.abs_diff(present) >= RECORDS_PER_UPDATE
    }

    /// Brings it up to the time `now`. `mark` is as in [`Self::mark`].
    pub fn update(&mut self, records: &[Record], mark: u64, now: f64) {
        let history = RecordedHistory::new(records);
        let named = records.iter().filter(|it| it.event == HEALTH_EVENT);
        let named = named.filter_map(|it| it.group.as_ref());
        let settled = self.cut(&history);
        if now < settled {
            return;
        }
        let groups = BTreeSet::from_iter(named.chain(self.groups())).into_iter().map(|group| {
            let past = reduce(history.availability(self, group, now), settled);
            let serving = history.rotated(self, group).chain(history.serving(group));
            let last = BTreeMap::from_iter(serving.map(|it| (&it.node, it))).into_values();
            let bare = |it: &Record| Record { text: String::new(), message: None, ..it.clone() };
            (group.clone(), ArchivedGroup { past, serving: last.map(bare).collect() })
        });
        let mut gaps = history.gaps(self);
        gaps.drain(..gaps.len().saturating_sub(DAYS_KEPT * LISTED_PER_DAY));
        *self = OutageArchive { until: now, settled, mark, groups: groups.collect(), gaps };
    }

    /// The time from which the records count instead of the archive.
    fn cut(&self, history: &RecordedHistory) -> f64 {
        history.coverage.horizon.min(self.until).max(self.settled)
    }
}

impl<'a> RecordedHistory<'a> {
    /// Finds out what the records cover.
    pub fn new(records: &'a [Record]) -> RecordedHistory<'a> {
        RecordedHistory { records, coverage: HistoryCoverage::of(records) }
    }

    /// When no node recorded, continuing an archive. Nothing was watched then, or its results are
    /// lost too.
    pub fn gaps(&self, archive: &OutageArchive) -> Vec<Span> {
        let cut = self.coverage.horizon.max(archive.settled);
        let earlier = archive.gaps.iter().map(|it| it.within(Span { from: 0.0, to: cut }));
        let later =
            self.coverage.blind.iter().map(|it| it.within(Span { from: cut, to: f64::MAX }));
        earlier.chain(later).filter(|it| it.seconds() >= GAP_MIN).collect()
    }

    /// A group's availability up to the time `to`, continuing an archive.
    pub fn availability(&self, archive: &OutageArchive, group: &str, to: f64) -> Availability {
        let mut cut = archive.cut(self);
        let (known, outages) = outages(self.rotated(archive, group).chain(self.records), group, to);
        let mut outages = Vec::from_iter(outages.into_iter().map(|named| named.outage));
        // A manual stop and the start that ends it are one interruption.
        outages.dedup_by(|next, last| {
            let goes_on = last.planned && next.planned && next.span.from <= last.span.to;
            if goes_on {
                (last.span.to, last.lasts) = (next.span.to, next.lasts);
            }
            goes_on
        });
        let about = self.records.iter().filter(|it| it.group.as_deref() == Some(group));
        let moves = about.filter(|it| it.time > 0.0).filter_map(DayTally::of_move).collect();
        let mut found = Availability { known, outages, tallies: moves, unknown: Vec::new() };
        let earlier = archive.groups.get(group).map(|it| &it.past);
        if let Some(earlier) = earlier.filter(|it| it.known.from <= cut && it.known.seconds() > 0.0)
        {
            cut = self.seam(group, Span { from: cut, to: archive.until });
            found = self.continued(earlier, (group, found), Span { from: cut, to });
        }
        let unknown = self.coverage.unknown(self.records, group, &found.outages);
        let recorded = Span { from: cut.max(found.known.from), to };
        found.not_knowing(unknown.iter().map(|it| it.within(recorded)))
    }

    /// A time within `both`, which the archive and the records cover, to change from one to the
    /// other. An outage is derived from the period before it, so that is after the first period's
    /// record. And it is not near any record, whose time may be corrected by milliseconds.
    fn seam(&self, group: &str, both: Span) -> f64 {
        let first = self.serving(group).next().filter(|it| it.time <= both.to);
        let from = first.map_or(both.from, |it| it.time.max(both.from));
        let times = self.records.iter().filter(|it| it.group.as_deref() == Some(group));
        let times = times.map(|it| it.time).filter(|at| (from..both.to).contains(at));
        let times = Vec::from_iter([from].into_iter().chain(times).chain([both.to]));
        let pauses = times.windows(2).map(|two| (two[0], (two[1] - two[0]).clamp(0.0, GAP_MIN)));
        let widest = pauses.rev().max_by(|a, b| a.1.total_cmp(&b.1));
        widest.map_or(from, |(at, pause)| at + pause / 2.0)
    }

    /// What is `earlier` than the span `rest`, followed by what was `found` within that.
    fn continued(
        &self,
        earlier: &Availability,
        (group, found): (&str, Availability),
        rest: Span,
    ) -> Availability {
        let mut all = earlier.within(Span { from: 0.0, to: rest.from });
        let mut edge = None;
        // The records of an outage's beginning may be gone, or those of its end were not there yet.
        if let Some(open) = all.outages.last_mut().filter(|it| it.lasts || it.span.to > rest.from) {
            if open.lasts {
                let since = rest.from.max(open.span.from + GAP_MIN);
                let next = found.outages.iter().map(|it| it.span.from).filter(|at| *at > since);
                let served = self.serving(group).map(began).filter(|at| *at > open.span.from);
                let end = served.chain(next).min_by(f64::total_cmp);
                (open.span.to, open.lasts) = (end.unwrap_or(rest.to), end.is_none());
            }
            edge = Some(open.span.to.max(rest.from));
        }
        let later = found.outages.into_iter().filter(|it| match edge {
            Some(edge) => it.span.from >= edge,
            None => it.span.from >= rest.from || it.span.to > rest.from + GAP_MIN || it.lasts,
        });
        all.outages.extend(later.map(|it| Outage { span: it.span.within(rest), ..it }));
        all.tallies.extend(found.tallies.into_iter().filter(|it| it.at >= rest.from));
        all.known.to = rest.to;
        all
    }

    /// The records of a group's periods of service.
    fn serving(&self, group: &str) -> impl Iterator<Item = &'a Record> {
        self.records.iter().filter(move |it| {
            (it.group.as_deref(), it.event.as_str(), it.cause.as_deref())
                == (Some(group), HEALTH_EVENT, Some("serving"))
                && it.time > 0.0
        })
    }

    /// The last such records that only the archive still has.
    fn rotated<'b>(
        &'b self,
        archive: &'b OutageArchive,
        group: &str,
    ) -> impl Iterator<Item = &'b Record> + Clone + use<'a, 'b> {
        let serving = archive.groups.get(group).into_iter().flat_map(|it| &it.serving);
        serving
            .filter(|it| self.coverage.first.get(&it.node).is_none_or(|first| it.number < *first))
    }
}

/// Reduces each day before `settled` to its worst outages and its totals, and drops the oldest.
fn reduce(mut all: Availability, settled: f64) -> Availability {
    let mut days = BTreeMap::<u64, (Vec<Outage>, Vec<DayTally>)>::new();
    let day = |at: f64| midnight(at) as u64;
    for outage in all.outages.extract_if(.., |it| !it.lasts && it.span.to <= settled) {
        days.entry(day(outage.span.from)).or_default().0.push(outage);
    }
    for tally in all.tallies.extract_if(.., |it| it.at < settled) {
        days.entry(day(tally.at)).or_default().1.push(tally);
    }
    all.unknown.iter().for_each(|gap| _ = days.entry(day(gap.from)).or_default());
    let first_kept = days.keys().nth_back(DAYS_KEPT - 1).filter(|_| days.len() > DAYS_KEPT);
    let kept = Span { from: first_kept.map_or(0.0, |day| *day as f64), to: f64::MAX };
    for (mut outages, mut tallies) in days.into_values() {
        let is_long = |it: &Outage| it.span.seconds() >= LONG;
        let rank = |it: &Outage| (is_long(it), !it.planned, (it.span.seconds() * 1e6) as u64);
        outages.sort_by_key(|it| std::cmp::Reverse(rank(it)));
        let listed = outages.iter().filter(|it| is_long(it)).count().max(LISTED_PER_DAY);
        tallies.extend(outages.drain(listed.min(outages.len())..).map(|it| DayTally {
            at: it.span.from,
            kind: if it.planned { TallyKind::Planned } else { TallyKind::Unplanned },
            count: 1,
            seconds: it.span.seconds(),
        }));
        all.outages.extend(outages);
        tallies.sort_by_key(|it| it.kind);
        all.tallies.extend(tallies.chunk_by(|a, b| a.kind == b.kind).map(|alike| DayTally {
            count: alike.iter().map(|it| it.count).sum(),
            seconds: alike.iter().map(|it| it.seconds).sum(),
            ..alike[0]
        }));
    }
    all.outages.sort_by(|a, b| a.span.from.total_cmp(&b.span.from));
    if kept.from > 0.0 { all.within(kept) } else { all }
}

#[cfg(test)]
mod tests;
