//! The times of which no node has records: all were off, or their records were lost.
use super::{HEALTH_EVENT, Outage, Record, Span};
use std::collections::BTreeMap;

/// A gap of fewer seconds is only a difference between two clocks, or the start of a daemon.
pub(super) const GAP_MIN: f64 = 2.0;

/// What the records of all nodes cover.
#[derive(Debug, Default)]
pub(super) struct HistoryCoverage {
    /// Since when no node's records have been rotated away.
    pub(super) horizon: f64,
    /// The number of each node's first record for the groups' ring.
    pub(super) first: BTreeMap<String, u64>,
    /// When no node recorded.
    pub(super) blind: Vec<Span>,
    /// Between which of its records a node has lost some.
    lost: Vec<Span>,
}

/// One node's records so far.
struct NodeCoverage {
    /// Since when it has recorded without a gap.
    recorded: Span,
    /// The number and time of its last record for the groups' ring.
    last: (u64, f64),
}

impl HistoryCoverage {
    /// Reads [merged](super::merge()) records.
    pub(super) fn of(records: &[Record]) -> HistoryCoverage {
        let (mut nodes, mut recorded) = (BTreeMap::<&str, NodeCoverage>::new(), Vec::new());
        let mut coverage = HistoryCoverage::default();
        // A record of the present state has no number.
        let mut stored = Vec::from_iter(records.iter().filter(|it| it.time > 0.0 && it.number > 0));
        stored.sort_by_key(|record| record.number);
        for record in stored {
            let (now, last) = (record.time, (record.number, record.time));
            let Some(node) = nodes.get_mut(&*record.node) else {
                if record.is_of_group() {
                    coverage.horizon = coverage.horizon.max(now);
                    coverage.first.insert(record.node.clone(), record.number);
                    let recorded = Span { from: now, to: now };
                    nodes.insert(&record.node, NodeCoverage { recorded, last });
                }
                continue;
            };
            let has_lost = record.follows.is_some_and(|number| number > node.last.0);
            if has_lost || record.event == "started" {
                let went_off = record.lost_ms.map_or(0.0, |lost| now - lost / 1e3);
                let to = if has_lost { node.last.1 } else { went_off.max(node.recorded.to) };
                coverage.lost.extend(has_lost.then_some(Span { from: to, to: now }));
                recorded.push(Span { to, ..node.recorded });
                node.recorded.from = now;
            }
            node.recorded.to = now;
            if record.is_of_group() {
                node.last = last;
            }
        }
        // The node with the newest record has had nothing to record since.
        let newest = nodes.values().map(|it| it.recorded.to).fold(0.0, f64::max);
        recorded.extend(nodes.values().map(|it| it.recorded));
        recorded.push(Span { from: newest, to: f64::MAX });
        HistoryCoverage { blind: Span::ALWAYS.without(recorded), ..coverage }
    }

    /// When nothing is known of a group with these `outages`.
    pub(super) fn unknown(&self, records: &[Record], group: &str, outages: &[Outage]) -> Vec<Span> {
        let states = records.iter().filter(|it| {
            it.group.as_deref() == Some(group)
                && it.event == HEALTH_EVENT
                && it.cause.as_deref() != Some("unknown")
        });
        // A record says since when its state has lasted, and how long the one before it did.
        let mut known = Vec::from_iter(states.map(|it| {
            let lasted = it.took_ms.unwrap_or(0.0) + it.lost_ms.unwrap_or(0.0);
            Span { from: it.time - lasted / 1e3, to: it.time }
        }));
        // Lost records may have ended an outage, and begun the next.
        known.extend(outages.iter().flat_map(|it| it.span.without(self.lost.iter().copied())));
        let unknown = self.blind.iter().flat_map(|it| it.without(known.iter().copied()));
        unknown.filter(|it| it.seconds() >= GAP_MIN).collect()
    }
}
