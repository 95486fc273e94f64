//! Corrections to records, based on information that became available later.
use super::{HEALTH_EVENT, Record, outages};
use crate::health::HealthState;
use crate::report::{GroupReport, Report};
use crate::span_message;
use latido_core::time::Duration;
use latido_messages::msg;
use std::collections::BTreeSet;

/// Two times that are this close, in seconds, are the same moment.
const SAME: f64 = 1.0;

/// For each group that is served now, a record that says since when. It ends an outage whose own
/// end is missing, because the disk was full.
pub fn present_state(status: &Report, now: f64) -> impl Iterator<Item = Record> {
    let record = move |group: &GroupReport| Record {
        node: status.node.clone(),
        time: now,
        group: Some(group.name.clone()),
        peer: group.owner.clone(),
        cause: Some("serving".to_owned()),
        period: Some(0),
        took_ms: Some(group.health.since_s as f64 * 1e3),
        ..Record::new(HEALTH_EVENT, "info", String::new())
    };
    status.groups.iter().filter(|group| group.health.state == HealthState::Serving).map(record)
}

/// Gives each record that ends an outage the length that the report has. After a blackout, the node
/// that wrote it knew only the time since its boot.
pub fn complete_lengths(records: &mut [Record]) {
    let groups: BTreeSet<String> = records.iter().filter_map(|it| it.group.clone()).collect();
    let to = records.iter().map(|record| record.time).fold(0.0, f64::max);
    for group in groups {
        let (_, outages) = outages(&*records, &group, to);
        // Only these can be longer than a record says.
        for outage in outages.into_iter().map(|it| it.outage).filter(|it| it.span.seconds() > SAME)
        {
            let lost_ms = outage.span.seconds() * 1e3;
            let ends_it = |it: &&mut Record| {
                let ended = it.time - it.took_ms.unwrap_or(0.0) / 1e3;
                it.event == HEALTH_EVENT
                    && it.group.as_ref() == Some(&group)
                    && it.lost_ms.is_some_and(|known| known + SAME * 1e3 < lost_ms)
                    && (ended - outage.span.to).abs() < SAME
            };
            for record in records.iter_mut().filter(ends_it) {
                let lasted = span_message(Duration::from_micros((lost_ms * 1e3) as u64));
                let text = msg!(health_event_serving, group, node = record.peer, lasted);
                let Record { text, message, .. } = Record::saying(HEALTH_EVENT, "notice", &text);
                (record.text, record.message, record.lost_ms) = (text, message, Some(lost_ms));
            }
        }
    }
}
