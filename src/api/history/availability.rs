//! Availability of a group, computed from the nodes' records.
use super::Record;
use std::collections::{BTreeMap, BTreeSet};

/// A stretch of time, in seconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Span {
    /// Its beginning.
    pub from: f64,
    /// Its end.
    pub to: f64,
}

impl Span {
    /// How long it is, in seconds.
    pub fn seconds(&self) -> f64 {
        (self.to - self.from).max(0.0)
    }

    /// What of it lies within another.
    pub fn within(&self, other: Span) -> Span {
        let from = self.from.max(other.from);
        Span { from, to: self.to.min(other.to).max(from) }
    }
}

/// A time in which nobody served a group.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outage {
    /// From when until when.
    pub span: Span,
    /// It still lasts.
    pub lasts: bool,
    /// Somebody wanted it so: a switchover, a stop.
    pub planned: bool,
    /// Why, in one word.
    pub cause: String,
}

/// One day of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Day {
    /// The day.
    pub span: Span,
    /// So many seconds of it are known.
    pub known: f64,
    /// For so long nobody served the group, and nobody had wanted that.
    pub unplanned: f64,
    /// The same where somebody had.
    pub planned: f64,
}

/// How much of a time a group was served.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Availability {
    /// The time that is known of the one that was asked for.
    pub known: Span,
    /// Every outage that touches it, oldest first.
    pub outages: Vec<Outage>,
    /// How often another node took the group, by cause.
    pub moves: BTreeMap<String, u32>,
}

/// What a group is to reach, in parts of the time: 0.999.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Objective(pub f64);

impl Availability {
    /// Seconds in which nobody served it, planned ones or the others.
    pub fn down(&self, planned: bool) -> f64 {
        let counted = self.outages.iter().filter(|outage| outage.planned == planned);
        // The sum of nothing is -0.
        0.0 + counted.map(|outage| outage.span.within(self.known).seconds()).sum::<f64>()
    }

    /// The part of the time in which it was served, from 0 to 1. `None`: nothing is known.
    pub fn ratio(&self) -> Option<f64> {
        let known = self.known.seconds();
        let down = self.down(true) + self.down(false);
        (known > 0.0).then(|| (1.0 - down / known).clamp(0.0, 1.0))
    }

    /// The same in nines: 3.0 for 99.9 %. `None`: there was no outage, or nothing is known.
    pub fn nines(&self) -> Option<f64> {
        let ratio = self.ratio().filter(|ratio| *ratio < 1.0)?;
        Some(-(1.0 - ratio).log10())
    }

    /// The longest outage.
    pub fn longest(&self) -> Option<&Outage> {
        let length = |outage: &&Outage| (outage.span.within(self.known).seconds() * 1e6) as u64;
        self.outages.iter().max_by_key(length)
    }

    /// What of it lies in one day.
    pub fn day(&self, span: Span) -> Day {
        let known = self.known.within(span);
        let down = |planned: bool| {
            let counted = self.outages.iter().filter(|outage| outage.planned == planned);
            counted.map(|outage| outage.span.within(known).seconds()).sum()
        };
        Day { span, known: known.seconds(), unplanned: down(false), planned: down(true) }
    }

    /// Whether the objective is reached, so far. Planned outages count: clients do not ask why.
    pub fn reaches(&self, objective: Objective) -> Option<bool> {
        self.ratio().map(|ratio| ratio >= objective.0)
    }
}

/// Who serves the group at a moment, as far as the records tell.
#[derive(Clone, Debug, PartialEq)]
enum ServedBy {
    Unknown,
    /// This node does, or one whose records are not here.
    By(Option<String>),
    /// Nobody, since then.
    Nobody {
        since: f64,
        planned: bool,
        cause: String,
    },
}

/// By so much the clocks of two nodes may differ, in seconds.
const CLOCKS: f64 = 10.0;

/// Follows the records of one group.
struct OutageTracker<'a> {
    nodes: BTreeSet<&'a str>,
    service: ServedBy,
    /// How long the last stop took, in seconds.
    stop: f64,
    outages: Vec<Outage>,
    moves: Vec<(f64, String)>,
}

/// The availability of a group within `wanted`, by the [merged](super::merge()) records of the
/// nodes.
pub fn availability(records: &[Record], group: &str, wanted: Span) -> Availability {
    let timed = || records.iter().filter(|record| record.time > 0.0);
    if timed().next().is_none() {
        return Availability::default();
    }
    let mut story = OutageTracker {
        nodes: records.iter().map(|record| record.node.as_str()).collect(),
        service: ServedBy::Unknown,
        stop: 0.0,
        outages: Vec::new(),
        moves: Vec::new(),
    };
    let mut begun = None;
    for record in timed().take_while(|record| record.time <= wanted.to) {
        let about = record.group.as_deref() == Some(group);
        if about || record.event == "started" {
            story.take(record);
        }
        if about && begun.is_none() && story.service != ServedBy::Unknown {
            // Whoever was taken over from had served it until then.
            begun = story.outages.first().map(|outage| outage.span.from).or(Some(record.time));
        }
    }
    if let ServedBy::Nobody { since, planned, cause } = story.service {
        let span = Span { from: since, to: wanted.to };
        story.outages.push(Outage { span, lasts: true, planned, cause });
    }
    let known = Span { from: begun.unwrap_or(wanted.to), to: wanted.to }.within(wanted);
    story.outages.retain(|outage| outage.span.within(known).seconds() > 0.0);
    let mut moves = BTreeMap::new();
    for (_, cause) in story.moves.into_iter().filter(|(at, _)| *at >= wanted.from) {
        *moves.entry(cause).or_default() += 1;
    }
    Availability { known, outages: story.outages, moves }
}

impl OutageTracker<'_> {
    fn take(&mut self, record: &Record) {
        let cause = record.cause.clone().unwrap_or_default();
        let lost = record.lost_ms.unwrap_or(0.0) / 1e3;
        match record.event.as_str() {
            "takeover" | "switchover" => self.moves.push((record.time, record.event.clone())),
            "group-running" => self.runs(record, &cause, lost),
            "group-stopping" => {
                let here = match &self.service {
                    ServedBy::By(Some(node)) => *node == record.node,
                    ServedBy::By(None) | ServedBy::Unknown => true,
                    ServedBy::Nobody { .. } => false,
                };
                if here {
                    let planned = is_planned(&cause);
                    self.service = ServedBy::Nobody { since: record.time, planned, cause };
                }
            }
            "group-stopped" => {
                self.stop = record.took_ms.unwrap_or(0.0) / 1e3;
                // Where the other node's records are missing, it has most likely taken the group.
                let away = ["hand-over", "connected", "failing", "unsuited"].contains(&&*cause);
                if let ServedBy::Nobody { since, planned, cause } = self.service.clone()
                    && away
                    && self.nodes.len() == 1
                {
                    self.end(Span { from: since, to: record.time }, planned, cause);
                    self.service = ServedBy::By(None);
                }
            }
            "group-nowhere" if !matches!(self.service, ServedBy::Nobody { .. }) => {
                let (since, cause) = (record.time, "nowhere".to_owned());
                self.service = ServedBy::Nobody { since, planned: false, cause };
            }
            // It was off, or its daemon was, and nobody has taken the group meanwhile.
            "started" if self.service == ServedBy::By(Some(record.node.clone())) => {
                let (since, cause) = (record.time - lost, "power".to_owned());
                self.service = ServedBy::Nobody { since, planned: false, cause };
            }
            _ => {}
        }
    }

    fn runs(&mut self, record: &Record, why: &str, lost: f64) {
        let node = Some(record.node.clone());
        match self.service.clone() {
            _ if why == "owner-dead" => {
                let span = Span { from: record.time - lost, to: record.time };
                self.end(span, false, "node-dead".to_owned());
            }
            ServedBy::Nobody { since, planned, cause } if why == "handed-over" => {
                // By two clocks that need not agree: how long each of the two nodes took.
                let took = lost + self.stop;
                if record.time - since < took + CLOCKS {
                    let span = Span { from: record.time - took, to: record.time };
                    self.end(span, planned, cause);
                } else {
                    // It was to go to another node, and none could take it.
                    self.end(Span { from: since, to: record.time }, false, "nowhere".to_owned());
                }
            }
            ServedBy::Nobody { since, planned, cause } => {
                self.end(Span { from: since, to: record.time }, planned, cause);
            }
            ServedBy::By(known) if known != node && lost > 0.0 => {
                let span = Span { from: record.time - lost, to: record.time };
                self.end(span, why == "handed-over", why.to_owned());
            }
            ServedBy::By(_) | ServedBy::Unknown => {}
        }
        self.service = ServedBy::By(node);
    }

    fn end(&mut self, span: Span, planned: bool, cause: String) {
        self.outages.push(Outage { span, lasts: false, planned, cause });
    }
}

/// Whether somebody wanted the group to stop for this reason.
fn is_planned(cause: &str) -> bool {
    ["hand-over", "by-hand", "shutdown", "connected"].contains(&cause)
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
        assert_eq!(found.moves.get("takeover"), Some(&1));
        assert!((found.ratio().expect("known") - 0.9988).abs() < 1e-6);
        assert!((found.nines().expect("an outage") - 2.92).abs() < 0.01);
        assert_eq!(found.reaches(Objective(0.999)), Some(false));
        assert_eq!(found.longest().expect("one").cause, "node-dead");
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
        // Both had lost their network: nobody took it before it was back.
        let mut late = records.clone();
        late[4].time = T + 190.0;
        let found = of(&late, 200.0);
        assert!((found.down(false) - 90.0).abs() < 1e-3 && found.down(true) == 0.0, "{found:?}");
        // With the records of one node alone, it knows how long its own part took.
        let alone = of(&records[..3], 200.0);
        assert!((alone.down(true) - 0.4).abs() < 1e-3, "{alone:?}");
    }

    #[test]
    fn what_nobody_serves_counts_until_somebody_does_or_until_now() {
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
        // Off from 600 to 930, and nowhere since 1000.
        assert!((found.down(false) - 430.0).abs() < 1e-3, "{found:?}");
        assert!(found.outages.last().expect("the last").lasts);
        let day = found.day(Span { from: T + 500.0, to: T + 700.0 });
        assert!((day.unplanned - 100.0).abs() < 1e-3 && day.known == 200.0, "{day:?}");
        assert_eq!(of(&records, -5.0).ratio(), None, "before the first record");
    }

    #[test]
    fn nothing_is_said_of_a_time_without_records() {
        let found = of(&[at(10.0, "a", "group-running", "free")], 20.0);
        assert_eq!((found.known.seconds(), found.ratio()), (10.0, Some(1.0)));
        assert_eq!(availability(&[], "web", Span { from: T, to: T + 1.0 }).ratio(), None);
        assert_eq!(of(&[at(10.0, "a", "link-up", "")], 20.0).ratio(), None);
    }
}
