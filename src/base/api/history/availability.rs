//! Availability of a group, computed from the nodes' records.
use super::{OutageArchive, Record, RecordedHistory, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A period during which a group's clients were not served.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Outage {
    /// Its start and end.
    pub span: Span,
    /// Whether it is ongoing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lasts: bool,
    /// Whether it was intended, as in a switchover or a manual stop.
    pub planned: bool,
    /// The cause, as a single word.
    pub cause: String,
}

/// What a [`DayTally`] counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TallyKind {
    /// Completed takeovers.
    Takeover,
    /// Completed switchovers.
    Switchover,
    /// Planned outages that are not listed.
    Planned,
    /// Unplanned outages that are not listed.
    Unplanned,
}

/// A number of moves or outages of one day.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct DayTally {
    /// The time of one of them.
    pub at: f64,
    /// What they are.
    pub kind: TallyKind,
    /// Their number.
    pub count: u32,
    /// For outages: their total length.
    pub seconds: f64,
}

/// A group's availability on one day.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Day {
    /// The start and end of the day.
    pub span: Span,
    /// The seconds of the day that the records cover.
    pub known: f64,
    /// Seconds of unplanned outage.
    pub unplanned: f64,
    /// Seconds of planned outage.
    pub planned: f64,
}

/// A group's availability over a period.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Availability {
    /// The part of the requested period from the first record on.
    pub known: Span,
    /// The parts of that of which nothing is known, oldest first.
    pub unknown: Vec<Span>,
    /// The outages that overlap the period, oldest first.
    pub outages: Vec<Outage>,
    /// The moves, and the outages that the archive has reduced to totals.
    pub tallies: Vec<DayTally>,
}

/// The availability target as a fraction, such as 0.999.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Objective(pub f64);

impl Outage {
    /// Its parts outside of these times.
    pub(super) fn without(&self, unknown: &[Span]) -> Vec<Outage> {
        let part = |span: Span| Outage {
            span,
            lasts: self.lasts && span.to == self.span.to,
            ..self.clone()
        };
        match self.span.seconds() > 0.0 {
            true => self.span.without(unknown.iter().copied()).into_iter().map(part).collect(),
            false => vec![self.clone()],
        }
    }
}

impl DayTally {
    /// The move that this record completes. A claim whose start fails does not count.
    pub(super) fn of_move(record: &Record) -> Option<DayTally> {
        let kind = match (record.event.as_str(), record.cause.as_deref()?) {
            ("group-running", "owner-dead") => TallyKind::Takeover,
            ("group-running", "handed-over") => TallyKind::Switchover,
            _ => return None,
        };
        Some(DayTally { at: record.time, kind, count: 1, seconds: 0.0 })
    }
}

impl Availability {
    /// The part that is about the time `wanted`. An outage across its bounds stays whole.
    #[must_use]
    pub fn within(&self, wanted: Span) -> Availability {
        let known = self.known.within(wanted);
        let unknown = self.unknown.iter().map(|it| it.within(known));
        let overlaps = |it: &&Outage| it.span.within(known).seconds() > 0.0;
        Availability {
            known,
            unknown: unknown.filter(|it| it.seconds() > 0.0).collect(),
            outages: self.outages.iter().filter(overlaps).cloned().collect(),
            tallies: self.tallies.iter().filter(|it| wanted.contains(it.at)).copied().collect(),
        }
    }

    /// The same, if nothing is known of these further times.
    #[must_use]
    pub fn not_knowing(mut self, gaps: impl IntoIterator<Item = Span>) -> Availability {
        // The complement of the complement, so that no two overlap.
        let left = Span::ALWAYS.without(self.unknown.iter().copied().chain(gaps));
        self.unknown = Span::ALWAYS.without(left);
        self.outages = self.outages.iter().flat_map(|it| it.without(&self.unknown)).collect();
        self
    }

    fn unlisted(&self, planned: bool) -> impl Iterator<Item = &DayTally> {
        let kind = if planned { TallyKind::Planned } else { TallyKind::Unplanned };
        self.tallies.iter().filter(move |it| it.kind == kind)
    }

    /// The number of planned, or of unplanned, outages.
    pub fn count(&self, planned: bool) -> u32 {
        let listed = self.outages.iter().filter(|it| it.planned == planned).map(|_| 1);
        listed.chain(self.unlisted(planned).map(|it| it.count)).sum()
    }

    /// The total seconds of planned, or of unplanned, outage.
    pub fn down(&self, planned: bool) -> f64 {
        let listed = self.outages.iter().filter(|outage| outage.planned == planned);
        let listed = listed.map(|outage| outage.span.within(self.known).seconds());
        // Adding 0.0 turns the -0.0 of an empty sum into 0.0.
        0.0 + listed.chain(self.unlisted(planned).map(|it| it.seconds)).sum::<f64>()
    }

    /// The number of completed moves to another node, by cause.
    pub fn moves(&self) -> BTreeMap<&'static str, u32> {
        let mut moves = BTreeMap::new();
        for tally in &self.tallies {
            let word = match tally.kind {
                TallyKind::Takeover => "takeover",
                TallyKind::Switchover => "switchover",
                TallyKind::Planned | TallyKind::Unplanned => continue,
            };
            *moves.entry(word).or_default() += tally.count;
        }
        moves
    }

    /// The seconds after the first record of which nothing is known.
    pub fn unknown_seconds(&self) -> f64 {
        0.0 + self.unknown.iter().map(|it| it.within(self.known).seconds()).sum::<f64>()
    }

    /// The seconds that the records cover.
    pub fn known_seconds(&self) -> f64 {
        self.known.seconds() - self.unknown_seconds()
    }

    /// The fraction of the known time in which the group was served, from 0 to 1, or `None` if
    /// there is no data.
    pub fn ratio(&self) -> Option<f64> {
        let known = self.known_seconds();
        let down = self.down(true) + self.down(false);
        (known > 0.0).then(|| (1.0 - down / known).clamp(0.0, 1.0))
    }

    /// The availability in nines, such as 3.0 for 99.9 %; `None` without an outage or without data.
    pub fn nines(&self) -> Option<f64> {
        let ratio = self.ratio().filter(|ratio| *ratio < 1.0)?;
        Some(0.0 - (1.0 - ratio).log10())
    }

    /// Adjusts for a group that was removed from the configuration: its final stop is not an
    /// outage.
    #[must_use]
    pub fn until_removed(mut self) -> Availability {
        if let Some(last) = self.outages.pop_if(|last| last.lasts) {
            self.known.to = last.span.from.max(self.known.from);
        }
        self
    }

    /// The longest outage.
    pub fn longest(&self) -> Option<&Outage> {
        let length = |outage: &&Outage| (outage.span.within(self.known).seconds() * 1e6) as u64;
        self.outages.iter().max_by_key(length)
    }

    /// The figures for one day.
    pub fn day(&self, span: Span) -> Day {
        let day = self.within(span);
        Day {
            span,
            known: day.known_seconds(),
            unplanned: day.down(false),
            planned: day.down(true),
        }
    }

    /// Whether the objective is met so far, counting planned outages too.
    pub fn reaches(&self, objective: Objective) -> Option<bool> {
        self.ratio().map(|ratio| ratio >= objective.0)
    }
}

/// Computes a group's availability within `wanted` from the nodes' [merged](super::merge())
/// records alone.
pub fn availability(records: &[Record], group: &str, wanted: Span) -> Availability {
    let history = RecordedHistory::new(records);
    history.availability(&OutageArchive::default(), group, wanted.to).within(wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    const T: f64 = 1_793_000_000.0;

    fn at(time: f64, node: &str, event: &str, cause: &str) -> Record {
        let (group, cause) = (Some("web".to_owned()), Some(cause.to_owned()));
        let (node, event) = (node.to_owned(), event.to_owned());
        Record { time: T + time, node, event, group, cause, ..Record::default() }
    }

    fn of(records: &[Record], to: f64) -> Availability {
        availability(records, "web", Span { from: T - 1e6, to: T + to })
    }

    #[test]
    fn a_power_cut_costs_the_silence_and_the_start() {
        let mut taken = at(501.2, "b", "group-running", "owner-dead");
        taken.lost_ms = Some(1200.0);
        let records = [
            at(0.0, "a", "group-running", "free"),
            at(501.0, "b", "takeover", "owner-dead"),
            taken,
        ];
        let found = of(&records, 1000.0);
        assert!((found.down(false) - 1.2).abs() < 1e-3 && found.down(true) == 0.0, "{found:?}");
        assert_eq!(found.moves().get("takeover"), Some(&1));
        assert!((found.ratio().expect("known") - 0.9988).abs() < 1e-6);
        assert!((found.nines().expect("an outage") - 2.92).abs() < 0.01);
        assert_eq!(found.reaches(Objective(0.999)), Some(false));
        assert_eq!(found.longest().expect("one").cause, "node-dead");
    }

    #[test]
    fn a_start_that_fails_is_no_move() {
        let mut records = vec![at(0.0, "a", "group-running", "free")];
        for (time, node) in [(100.0, "b"), (110.0, "a"), (120.0, "b")] {
            records.push(at(time, node, "switchover", "handed-over"));
            records.push(at(time + 1.0, node, "group-failed", "start"));
        }
        assert_eq!(of(&records, 200.0).moves(), BTreeMap::new());
        records.push(at(130.0, "a", "switchover", "handed-over"));
        records.push(at(131.0, "a", "group-running", "handed-over"));
        assert_eq!(of(&records, 200.0).moves(), [("switchover", 1)].into());
    }

    #[test]
    fn a_switchover_takes_what_both_nodes_took_whatever_their_clocks_say() {
        let mut stopped = at(100.4, "a", "group-stopped", "hand-over");
        stopped.took_ms = Some(400.0);
        // The clock of b is two seconds ahead.
        let mut runs = at(102.6, "b", "group-running", "handed-over");
        runs.lost_ms = Some(200.0);
        let records = [
            at(0.0, "a", "group-running", "free"),
            at(100.0, "a", "group-stopping", "hand-over"),
            stopped,
            at(102.4, "b", "switchover", "handed-over"),
            runs,
        ];
        let found = of(&records, 200.0);
        assert!((found.down(true) - 0.6).abs() < 1e-3 && found.down(false) == 0.0, "{found:?}");
        // Both nodes lost their network, so the group started only when it returned.
        let mut late = records.clone();
        late[4].time = T + 190.0;
        let found = of(&late, 200.0);
        assert!((found.down(false) - 90.0).abs() < 1e-3 && found.down(true) == 0.0, "{found:?}");
        // One node's records alone still show how long its own part took.
        let alone = of(&records[..3], 200.0);
        assert!((alone.down(true) - 0.4).abs() < 1e-3, "{alone:?}");
    }

    #[test]
    fn an_outage_lasts_until_the_next_start_or_until_now() {
        let mut started = at(900.0, "a", "started", "boot");
        (started.group, started.lost_ms) = (None, Some(300_000.0));
        let records = [
            at(0.0, "a", "group-running", "free"),
            at(100.0, "a", "group-stopping", "by-hand"),
            at(101.0, "a", "group-stopped", "by-hand"),
            at(150.0, "a", "group-running", "free"),
            started,
            at(930.0, "a", "group-running", "free"),
            at(1000.0, "a", "group-stopping", "failing"),
            at(1001.0, "a", "group-nowhere", ""),
        ];
        let found = of(&records, 1100.0);
        assert!((found.down(true) - 50.0).abs() < 1e-3, "{found:?}");
        // The node was off from 600 to 930, and the group has run nowhere since 1000.
        assert!((found.down(false) - 430.0).abs() < 1e-3, "{found:?}");
        assert!(found.outages.last().expect("the last").lasts);
        let day = found.day(Span { from: T + 500.0, to: T + 700.0 });
        assert!((day.unplanned - 100.0).abs() < 1e-3 && day.known == 200.0, "{day:?}");
        assert_eq!(of(&records, -5.0).ratio(), None, "before the first record");
    }

    #[test]
    fn a_period_without_records_has_no_availability() {
        let found = of(&[at(10.0, "a", "group-running", "free")], 20.0);
        assert_eq!((found.known.seconds(), found.ratio()), (10.0, Some(1.0)));
        assert_eq!(availability(&[], "web", Span { from: T, to: T + 1.0 }).ratio(), None);
        assert_eq!(of(&[at(10.0, "a", "link-up", "")], 20.0).ratio(), None);
    }

    /// Builds a `health` record, written at `time`, for a state that began `ago` seconds earlier.
    fn health(time: f64, node: &str, cause: &str, owner: &str, ago: f64) -> Record {
        let (peer, took_ms) = (Some(owner.to_owned()), Some(ago * 1e3));
        Record { peer, took_ms, ..at(time, node, "health", cause) }
    }

    fn ends(time: f64, node: &str, owner: &str, lasted: f64) -> Record {
        Record { lost_ms: Some(lasted * 1e3), ..health(time, node, "serving", owner, 0.0) }
    }

    fn booted(time: f64, node: &str, away: f64) -> Record {
        Record { group: None, lost_ms: Some(away * 1e3), ..at(time, node, "started", "boot") }
    }

    /// The outages of records without periods. They must be the same if the records have periods,
    /// each of which is named here by its beginning.
    fn lengths(records: &[Record]) -> Vec<(String, bool, i64)> {
        let lengths = |records: &[Record]| {
            let outages = of(records, 1000.0).outages.into_iter();
            Vec::from_iter(
                outages.map(|it| (it.cause, it.planned, it.span.seconds().round() as i64)),
            )
        };
        let named = records.iter().zip(1..).map(|(record, number)| {
            let began = record.time - T - record.took_ms.unwrap_or(0.0) / 1e3;
            Record { number, period: Some(began.round() as u32 + 1), ..record.clone() }
        });
        assert_eq!(lengths(&Vec::from_iter(named)), lengths(records), "with periods");
        lengths(records)
    }

    #[test]
    fn an_owner_that_is_back_before_a_takeover_is_the_cause() {
        for (start, cause) in [("boot", "node-dead"), ("daemon", "daemon")] {
            let records = [
                (1, health(0.0, "a", "serving", "a", 0.0)),
                (1, health(0.0, "b", "serving", "a", 0.0)),
                (1, Record { cause: Some(start.into()), ..booted(120.0, "a", 20.0) }),
                (1, health(120.0, "b", "boot", "a", 0.0)),
                (2, ends(122.0, "b", "a", 2.0)),
            ];
            let named = |((id, it), number)| Record { period: Some(id), number, ..it };
            let records = Vec::from_iter(records.into_iter().zip(1..).map(named));
            let [only] = &of(&records, 1000.0).outages[..] else { panic!("one outage") };
            assert_eq!((&*only.cause, only.planned, only.span.seconds()), (cause, false, 22.0));
        }
    }

    #[test]
    fn an_upgrade_keeps_the_outages_from_before_and_after_it() {
        let new = |period, number, record| Record { period: Some(period), number, ..record };
        let records = [
            health(0.0, "a", "serving", "a", 0.0),
            health(100.0, "a", "check", "a", 0.0),
            ends(110.0, "a", "a", 10.0),
            new(7, 1, health(200.0, "a", "serving", "a", 0.0)),
            new(7, 2, health(300.0, "a", "resource", "a", 0.0)),
            new(9, 3, ends(320.0, "a", "a", 20.0)),
        ];
        let (known, outages) = crate::history::outages(&records, "web", T + 1000.0);
        let outages =
            Vec::from_iter(outages.iter().map(|it| (it.outage.span.seconds(), it.names.join(" "))));
        assert_eq!(
            (known.from, outages),
            (T, vec![(10.0, String::new()), (20.0, "a/2 00000007 -00000009".into())])
        );
    }

    #[test]
    fn an_end_without_a_beginning_gets_no_cause() {
        let records = [health(0.0, "a", "serving", "a", 0.0), ends(100.0, "a", "a", 3.0)];
        assert_eq!(lengths(&records), [("unrecorded".into(), false, 3)]);
    }

    #[test]
    fn an_outage_counts_once_from_the_first_bad_answer_to_the_first_good_one() {
        let records = [
            health(0.0, "a", "serving", "a", 0.0),
            health(0.1, "b", "serving", "a", 0.0),
            health(120.0, "a", "check", "a", 20.0),
            health(120.1, "b", "check", "a", 20.0),
            at(130.0, "a", "group-stopping", "failing"),
            at(131.0, "b", "group-running", "handed-over"),
            ends(140.0, "b", "b", 40.0),
            ends(140.1, "a", "b", 40.0),
            health(900.0, "b", "hand-over", "b", 0.0),
            health(901.0, "b", "start-failed", "a", 1.0),
        ];
        let expected = [("check".into(), false, 40), ("start-failed".into(), false, 100)];
        assert_eq!(lengths(&records), expected);
        let one = |node: &str| Vec::from_iter(records.iter().filter(|it| it.node == node).cloned());
        assert_eq!(lengths(&one("b")), expected);
    }

    #[test]
    fn a_shutdown_counts_once_if_the_clock_of_that_node_is_ahead() {
        let records = [
            health(0.0, "a", "serving", "a", 0.0),
            health(100.0, "b", "shutdown", "a", 0.0),
            ends(101.0, "b", "b", 1.0),
            health(101.5, "a", "shutdown", "a", 0.0),
        ];
        assert_eq!(lengths(&records), [("shutdown".into(), true, 1)]);
    }

    #[test]
    fn a_blackout_lasts_from_the_end_of_the_last_owner() {
        let mut records = vec![
            health(0.0, "a", "serving", "a", 0.0),
            // Node b has been off since 100, and boots alone.
            booted(500.0, "b", 400.0),
            health(510.0, "b", "boot", "b", 0.0),
            ends(512.0, "b", "b", 2.0),
        ];
        assert_eq!(lengths(&records), [("power".into(), false, 412)]);
        let reinstalled = [records.clone(), vec![booted(600.0, "a", 0.0)]].concat();
        assert_eq!(lengths(&reinstalled), lengths(&records), "it does not know when it went off");
        records.extend([booted(600.0, "a", 300.0), health(601.0, "a", "serving", "b", 89.0)]);
        assert_eq!(lengths(&records), [("power".into(), false, 212)], "a served until 300");
    }

    #[test]
    fn an_outage_after_a_reload_is_no_blackout() {
        let records = [
            health(0.0, "b", "serving", "a", 0.0),
            health(510.0, "b", "boot", "b", 0.0),
            ends(512.0, "b", "b", 2.0),
        ];
        assert_eq!(lengths(&records), [("boot".into(), true, 2)]);
    }

    /// The standby `b` goes off at 100, boots at 500, and cannot run the group at 530.
    fn standby_boots_unable(then: &[Record]) -> Vec<(String, bool, i64)> {
        let before = [
            health(0.0, "b", "serving", "a", 0.0),
            booted(500.0, "b", 400.0),
            at(530.0, "b", "group-nowhere", ""),
        ];
        lengths(&[&before, then].concat())
    }

    #[test]
    fn a_blackout_counts_in_full_if_the_standby_returns_alone_and_cannot_serve_at_once() {
        let late_switch = [
            at(530.0, "b", "health", "unknown"),
            health(540.0, "b", "boot", "b", 0.0),
            ends(541.0, "b", "b", 1.0),
        ];
        assert_eq!(standby_boots_unable(&late_switch), [("power".into(), false, 441)]);
        let failing_check = [at(530.0, "b", "health", "nowhere"), ends(541.0, "b", "b", 11.0)];
        assert_eq!(standby_boots_unable(&failing_check), [("power".into(), false, 441)]);
    }

    #[test]
    fn a_standby_that_boots_without_a_network_invents_no_outage() {
        let isolated = at(530.0, "b", "health", "unknown");
        let served = health(600.0, "b", "serving", "a", 0.0);
        assert_eq!(standby_boots_unable(&[isolated, served.clone()]), []);
        let later = at(900.0, "b", "health", "nowhere");
        assert_eq!(standby_boots_unable(&[served, later]), [("nowhere".into(), false, 100)]);
        let from_peer = health(530.0, "b", "nowhere", "a", 130.0);
        assert_eq!(standby_boots_unable(&[from_peer]), [("nowhere".into(), false, 600)]);
    }

    #[test]
    fn the_record_that_ends_a_blackout_gets_its_whole_length() {
        let mut records = [
            health(0.0, "a", "serving", "a", 0.0),
            booted(116.0, "a", 16.0),
            health(116.0, "a", "boot", "a", 0.0),
            ends(116.044, "a", "a", 0.044),
        ];
        crate::history::complete_lengths(&mut records);
        assert_eq!(records[3].text, "group web: served by a, after an outage of 16 s");
    }

    #[test]
    fn an_outage_whose_end_was_not_saved_ends_when_the_service_began() {
        let mut records =
            vec![health(0.0, "a", "serving", "a", 0.0), health(70.0, "a", "check", "a", 0.0)];
        let mut group = crate::report::GroupReport { name: "web".into(), ..Default::default() };
        (group.health.state, group.health.since_s) = ("serving".into(), 925);
        let status = crate::report::Report { groups: vec![group], ..Default::default() };
        records.extend(crate::history::present_state(&status, T + 1000.0));
        assert_eq!(lengths(&records), [("check".into(), false, 5)]);
    }

    #[test]
    fn a_node_that_was_away_claims_no_outage() {
        let served = health(0.0, "a", "serving", "a", 0.0);
        let joins = health(600.0, "a", "serving", "b", 200.0);
        assert_eq!(lengths(&[served.clone(), booted(599.0, "a", 300.0), joins.clone()]), []);
        assert_eq!(lengths(&[served, health(100.0, "a", "node-dead", "b", 1.0), joins]), []);
    }
}
