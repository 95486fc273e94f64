//! The downtime of each service, for `latido report`.
use super::ledger::{FORGOTTEN, Ledger, LedgerItem};
use latido_api::history::{Availability, Outage, Span};
use std::path::Path;

/// The cause of each of these outages.
const CAUSE: &str = "watched";

/// Each service that the companion with this directory has watched in this time, as
/// `WATCH/SERVICE`. The time ends no later than now: an outage that is not over lasts until then.
pub fn downtimes(place: &Path, wanted: Span) -> Vec<(String, Availability)> {
    count(&Ledger::read("", place), wanted)
}

pub(super) fn count(ledger: &Ledger, wanted: Span) -> Vec<(String, Availability)> {
    let forgotten = ledger.switch(FORGOTTEN).map_or(0, |switch| switch.time);
    let mut all = Vec::new();
    for (name, item) in ledger.all("course") {
        let LedgerItem::Course(course) = item else { continue };
        let to = if course.until == 0 { wanted.to } else { course.until as f64 };
        let known = Span { from: forgotten.max(course.since) as f64, to }.within(wanted);
        if course.since == 0 || known.seconds() == 0.0 {
            continue;
        }
        let ours =
            ledger.outages().filter(|it| name.split_once(' ') == Some((&it.watch, &it.service)));
        let over = ours.map(|outage| (outage.from, Some(outage.to as f64)));
        let open = (course.first_failure != 0).then_some((course.first_failure, None));
        let (mut outages, mut counted) = (Vec::new(), known.from);
        for (from, to) in over.chain(open) {
            // Two nodes that did not hear each other may both have noted the same time.
            let from = counted.max(from as f64);
            let span = Span { from, to: to.unwrap_or(known.to).min(known.to) };
            if span.to >= span.from {
                counted = span.to;
                outages.push(Outage {
                    span,
                    lasts: to.is_none() && course.until == 0,
                    planned: false,
                    cause: CAUSE.into(),
                });
            }
        }
        all.push((
            name.replace(' ', "/"),
            Availability { known, outages, ..Availability::default() },
        ));
    }
    all
}
