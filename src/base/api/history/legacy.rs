//! The outages of a group from records without periods, which are matched by their times. They are
//! in stored histories, and come from the peer during an upgrade.
//!
//! Most are `health` events. The first releases recorded only starts and stops.
use super::outages::{NamedOutage, UNRECORDED};
use super::{HEALTH_EVENT, Outage, Record, Span};
use crate::health::is_planned;
use std::collections::{BTreeMap, BTreeSet};

/// The tolerated difference between two nodes' clocks, in seconds.
const CLOCK_SKEW: f64 = 10.0;
/// The tolerance for nodes that correct the times when they exchange records.
const CORRECTED_SKEW: f64 = 1.0;

/// The node that serves the group at a given time, according to the records.
#[derive(Clone, Debug, PartialEq)]
enum ServedBy {
    Unknown,
    /// The named node or, for `None`, a node whose records are missing.
    By(Option<String>),
    /// An outage is in progress.
    Nobody {
        since: f64,
        planned: bool,
        cause: String,
    },
}

/// The time that one group's records and the nodes' starts cover up to `to`, and its outages. `all`
/// is the whole history.
pub(super) fn outages(all: &[&Record], records: &[&Record], to: f64) -> (Span, Vec<NamedOutage>) {
    let mut tracker = OutageTracker::new(all);
    records.iter().for_each(|record| tracker.take(record));
    let (known, outages) = tracker.finish(to);
    let named = |outage: Outage| {
        let Span { from, to } = outage.span;
        let during =
            records[records.partition_point(|it| it.time < from - CORRECTED_SKEW)..].iter();
        let during = during.take_while(|it| it.time < to + CORRECTED_SKEW || outage.lasts);
        let during: Vec<_> = during.filter(|it| it.event != "group-stopped").collect();
        let health = || during.iter().filter(|it| it.event == HEALTH_EVENT);
        let mut named = NamedOutage::default();
        health()
            .find(|it| it.cause.as_ref() == Some(&outage.cause))
            .inspect(|it| named.set_cause(it));
        let start = during.iter().find(|it| it.event == "started").map(|it| it.time);
        named.is_unattended =
            start.is_some() && health().any(|it| it.cause.as_deref() == Some("boot"));
        let is_estimate = ["power", "daemon"].contains(&&*outage.cause);
        let noticed = start.filter(|_| is_estimate).unwrap_or(from);
        let observers = health().map(|it| it.node.clone()).collect();
        let first = health().find(|it| it.time >= from && it.cause.as_deref() != Some("serving"));
        NamedOutage {
            outage,
            noticed,
            recorded: first.map_or(noticed, |it| it.time),
            observers,
            ..named
        }
    };
    (known, outages.into_iter().map(named).collect())
}

/// Derives the outages of one group from its records.
struct OutageTracker<'a> {
    nodes: BTreeSet<&'a str>,
    /// Nodes that have recorded the group's health since their last start.
    recording_health: BTreeSet<&'a str>,
    /// When each node first recorded the health of a group.
    first_health: BTreeMap<&'a str, f64>,
    /// The start times of nodes that have not seen the group served since they started.
    started_at: BTreeMap<&'a str, f64>,
    /// Nodes whose last `health` event says that they are cut off.
    cut_off: BTreeSet<&'a str>,
    service: ServedBy,
    /// The start of the period that the records cover.
    known: Option<f64>,
    /// When the most recently started node had gone down.
    went_off: Option<f64>,
    /// The owner before a blackout and the outage's index, until that node reports when it went
    /// down.
    blackout: Option<(String, usize)>,
    /// The node that recorded the end of the last outage.
    ended_by: &'a str,
    /// How long the last stop took, in seconds.
    stop: f64,
    outages: Vec<Outage>,
}

impl<'a> OutageTracker<'a> {
    fn new(records: &[&'a Record]) -> OutageTracker<'a> {
        let mut first_health = BTreeMap::new();
        for record in records.iter().filter(|it| it.event == HEALTH_EVENT && it.time > 0.0) {
            first_health.entry(record.node.as_str()).or_insert(record.time);
        }
        OutageTracker {
            nodes: records.iter().map(|record| record.node.as_str()).collect(),
            recording_health: BTreeSet::new(),
            first_health,
            started_at: BTreeMap::new(),
            cut_off: BTreeSet::new(),
            service: ServedBy::Unknown,
            known: None,
            went_off: None,
            blackout: None,
            ended_by: "",
            stop: 0.0,
            outages: Vec::new(),
        }
    }

    /// Returns the covered period up to `to`, and its outages.
    fn finish(mut self, to: f64) -> (Span, Vec<Outage>) {
        if let ServedBy::Nobody { since, planned, cause } = self.service {
            self.outages.push(Outage {
                span: Span { from: since, to },
                lasts: true,
                planned,
                cause,
            });
        }
        (Span { from: self.known.unwrap_or(to), to }, self.outages)
    }

    /// Processes a record about the group or about a node's start.
    fn take(&mut self, record: &'a Record) {
        let cause = record.cause.as_deref().unwrap_or_default();
        match record.event.as_str() {
            "started" => self.started(record),
            HEALTH_EVENT => {
                self.recording_health.insert(&record.node);
                match cause {
                    "serving" => self.serving(record),
                    "unknown" => _ = self.cut_off.insert(&record.node),
                    _ => self.not_serving(record, cause),
                }
            }
            // Ignore it: a node that boots without a network records this even if its peer serves.
            "group-nowhere" if self.records_health(record) => {}
            _ if self.recording_health.contains(record.node.as_str()) => {}
            _ => self.take_legacy(record, cause),
        }
        if self.known.is_none() && matches!(self.service, ServedBy::By(_)) {
            // If the first record is a takeover, coverage begins with the outage before it.
            let first = self.outages.first().filter(|outage| outage.cause != "boot");
            self.known = Some(first.map_or(record.time, |outage| outage.span.from));
        } else if let ServedBy::Nobody { since, planned: false, .. } = self.service {
            self.known.get_or_insert(since);
        }
    }

    /// Whether the release that wrote this record also records health.
    fn records_health(&self, record: &Record) -> bool {
        let first = self.first_health.get(record.node.as_str());
        first.is_some_and(|first| *first < record.time + CORRECTED_SKEW)
    }

    /// Handles a daemon's start, which implies downtime before it.
    fn started(&mut self, record: &'a Record) {
        self.started_at.insert(&record.node, record.time);
        self.recording_health.remove(record.node.as_str());
        let since = record.time - seconds(record.lost_ms);
        self.went_off = Some(since);
        if self.service == ServedBy::By(Some(record.node.clone())) {
            let cause = if record.cause.as_deref() == Some("daemon") { "daemon" } else { "power" };
            self.service = ServedBy::Nobody { since, planned: false, cause: cause.to_owned() };
        } else if let Some((_, index)) = self.blackout.take_if(|(node, _)| *node == record.node)
            // A reinstalled node has no record of when it went down.
            && since < record.time
        {
            match (self.outages.get_mut(index), &mut self.service) {
                (Some(outage), _) => outage.span.from = since.min(outage.span.to),
                (None, ServedBy::Nobody { since: open, .. }) => *open = since,
                (None, _) => {}
            }
        }
    }

    fn not_serving(&mut self, record: &Record, cause: &str) {
        let (began, planned) = (record.time - seconds(record.took_ms), is_planned(cause));
        if self.is_from_last_owner(record, began) {
            return;
        }
        let new = ServedBy::Nobody { since: began, planned, cause: cause.to_owned() };
        // An outage that began before the node's start is one that a running peer has reported.
        let started = self.started_at.get(record.node.as_str());
        let is_since_start = started.is_some_and(|at| began >= *at);
        // A reloaded engine reports `boot` too, but has no start record.
        let found_no_owner =
            cause == "boot" && started.is_some() || cause == "nowhere" && is_since_start;
        self.service = match self.service.clone() {
            // The owner has not returned, so assume that it went down together with this node.
            ServedBy::By(Some(owner)) if found_no_owner && owner != record.node => {
                self.blackout = Some((owner, self.outages.len()));
                let after = self.outages.last().map_or(f64::MIN, |last| last.span.to);
                let since = self.went_off.unwrap_or(began).max(after).min(began);
                ServedBy::Nobody { since, planned: false, cause: "power".to_owned() }
            }
            ServedBy::Unknown | ServedBy::By(_) => new,
            ServedBy::Nobody { since, planned: was, cause: before } => {
                if (before == "by-hand") != (cause == "by-hand") && began > since + CORRECTED_SKEW {
                    self.end(Span { from: since, to: began }, was, before);
                    new
                } else if was && !planned {
                    ServedBy::Nobody { since: since.min(began), planned, cause: cause.to_owned() }
                } else {
                    ServedBy::Nobody { since: since.min(began), planned: was, cause: before }
                }
            }
        };
    }

    /// Whether this is the previous owner's record of the outage that its successor has ended. Its
    /// clock may be ahead, and after a shutdown it records no end.
    fn is_from_last_owner(&self, record: &Record, began: f64) -> bool {
        let ServedBy::By(Some(owner)) = &self.service else { return false };
        *owner != record.node
            && record.peer.as_ref() == Some(&record.node)
            && owner == self.ended_by
            && self.outages.last().is_some_and(|last| began < last.span.to + CLOCK_SKEW)
    }

    fn serving(&mut self, record: &'a Record) {
        self.started_at.remove(record.node.as_str());
        let to = record.time - seconds(record.took_ms);
        let from = to - seconds(record.lost_ms);
        let is_seen = record.lost_ms.is_some();
        let unseen = if self.cut_off.remove(record.node.as_str()) { "cut-off" } else { UNRECORDED };
        let (since, planned, cause) =
            match std::mem::replace(&mut self.service, ServedBy::By(record.peer.clone())) {
                // Discard the outage: it was only presumed, not observed.
                ServedBy::Nobody { cause, .. }
                    if !is_seen && ["power", "daemon", "node-dead"].contains(&cause.as_str()) =>
                {
                    return self.blackout = None;
                }
                ServedBy::Nobody { since, planned, cause } => (since.min(from), planned, cause),
                // The recording node was cut off, or another node has recorded the same outage.
                ServedBy::Unknown | ServedBy::By(_) if is_seen => (from, false, unseen.into()),
                ServedBy::Unknown | ServedBy::By(_) => return,
            };
        let other = std::mem::replace(&mut self.ended_by, &record.node) != record.node;
        let is_known = |last: &Outage| other && (to - last.span.to).abs() < CORRECTED_SKEW;
        if !self.outages.last().is_some_and(is_known) {
            self.end(Span { from: since, to }, planned, cause);
        }
    }

    /// Handles a record from a node that has not recorded health since its start, such as an old
    /// release.
    fn take_legacy(&mut self, record: &Record, cause: &str) {
        match record.event.as_str() {
            "group-running" => self.runs(record, cause),
            "group-stopping" => {
                let here = match &self.service {
                    ServedBy::By(Some(node)) => *node == record.node,
                    ServedBy::By(None) | ServedBy::Unknown => true,
                    ServedBy::Nobody { .. } => false,
                };
                if here {
                    let (planned, cause) = (is_planned(cause), cause.to_owned());
                    self.service = ServedBy::Nobody { since: record.time, planned, cause };
                }
            }
            "group-stopped" => {
                self.stop = seconds(record.took_ms);
                // For these causes, assume that the peer took the group, even without its records.
                let away =
                    ["hand-over", "connected", "failing", "unsuited", "tracking"].contains(&cause);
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
            _ => {}
        }
    }

    fn runs(&mut self, record: &Record, why: &str) {
        let (node, lost) = (Some(record.node.clone()), seconds(record.lost_ms));
        let until_now = |from: f64| Span { from, to: record.time };
        match self.service.clone() {
            // The checks have no result yet. A later `health` record will end the outage.
            ServedBy::Nobody { .. } if why == "adopted" && !self.recording_health.is_empty() => {
                return;
            }
            _ if why == "owner-dead" => {
                self.end(until_now(record.time - lost), false, "node-dead".to_owned());
            }
            ServedBy::Nobody { since, planned, cause } if why == "handed-over" => {
                // The clocks may differ, so add up the durations that the two nodes measured.
                let took = lost + self.stop;
                if record.time - since < took + CLOCK_SKEW {
                    self.end(until_now(record.time - took), planned, cause);
                } else {
                    // The group was meant to move, but no other node could take it.
                    self.end(until_now(since), false, "nowhere".to_owned());
                }
            }
            ServedBy::Nobody { since, planned, cause } => {
                self.end(until_now(since), planned, cause)
            }
            ServedBy::By(known) if known != node && lost > 0.0 => {
                self.end(until_now(record.time - lost), why == "handed-over", why.to_owned());
            }
            ServedBy::By(_) | ServedBy::Unknown => {}
        }
        self.service = ServedBy::By(node);
    }

    /// Adds a finished outage, trimmed so that it does not overlap the previous one.
    fn end(&mut self, mut span: Span, planned: bool, cause: String) {
        span.from = self.outages.last().map_or(span.from, |last| last.span.to.max(span.from));
        if span.seconds() > 0.0 {
            self.outages.push(Outage { span, lasts: false, planned, cause });
        }
    }
}

fn seconds(millis: Option<f64>) -> f64 {
    millis.unwrap_or(0.0) / 1e3
}
