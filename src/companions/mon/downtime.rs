//! The downtime of each service, for `latido report`.
use super::ledger::{Ledger, LedgerItem, PRUNED_UNTIL, STOPPED, UNWATCHED};
use latido_api::history::{Availability, Outage, Span};
use std::path::Path;

/// The cause reported for every outage of a watched service.
const CAUSE: &str = "watched";

/// The availability of each watched service, named `WATCH/SERVICE`, from the ledger in `directory`.
/// An ongoing outage counts until the end of `wanted`, which must not be in the future.
pub fn downtimes(directory: &Path, wanted: Span) -> Vec<(String, Availability)> {
    count(&Ledger::read("", directory), wanted)
}

pub(super) fn count(ledger: &Ledger, wanted: Span) -> Vec<(String, Availability)> {
    let pruned_until = ledger.flag(PRUNED_UNTIL).map_or(0, |flag| flag.time);
    let mut all = Vec::new();
    for (name, item) in ledger.all("course") {
        let LedgerItem::Record(record) = item else { continue };
        let to = if record.until == 0 { wanted.to } else { record.until as f64 };
        let known = Span { from: pruned_until.max(record.since) as f64, to }.within(wanted);
        if record.since == 0 || known.seconds() == 0.0 {
            continue;
        }
        let ours =
            ledger.outages().filter(|it| name.split_once(' ') == Some((&it.watch, &it.service)));
        let over = ours.map(|outage| (outage.from, Some(outage.to as f64)));
        let open = (record.first_failure != 0).then_some((record.first_failure, None));
        let (mut outages, mut counted) = (Vec::new(), known.from);
        for (from, to) in over.chain(open) {
            // Trim overlaps: during a partition, two nodes may have recorded the same outage.
            let from = counted.max(from as f64);
            let span = Span { from, to: to.unwrap_or(known.to).min(known.to) };
            if span.to >= span.from {
                counted = span.to;
                outages.push(Outage {
                    span,
                    lasts: to.is_none() && record.until == 0,
                    planned: false,
                    cause: CAUSE.into(),
                });
            }
        }
        let watch = format!("watch {}", name.split_once(' ').unwrap_or_default().0);
        let gaps = [&watch, STOPPED].into_iter().flat_map(|key| unwatched(ledger, key));
        let found = Availability { known, outages, ..Availability::default() };
        all.push((name.replace(' ', "/"), found.not_knowing(gaps.map(|it| it.within(known)))));
    }
    all
}

/// The times in which the flag `key` has stopped checks.
fn unwatched(ledger: &Ledger, key: &str) -> Vec<Span> {
    let over = ledger.all(UNWATCHED).filter_map(|(name, item)| {
        let (LedgerItem::Flag(flag), Some((since, of))) = (item, name.split_once(' ')) else {
            return None;
        };
        (of == key).then_some(Span { from: since.parse().ok()?, to: flag.time as f64 })
    });
    over.chain(ledger.flag(key).map(|flag| Span { from: flag.time as f64, to: f64::MAX })).collect()
}
