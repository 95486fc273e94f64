//! Chronological merging of records from several boots and nodes.
use super::Record;
use std::collections::BTreeMap;

/// The tolerated clock difference in seconds. Closer records of one group are ordered by term.
const CLOSE: f64 = 3.0;

/// Recomputes each record's time from its uptime and the latest clock reading of the same boot.
/// This corrects records that were written before NTP set the clock.
pub fn settle_times(records: &mut [Record]) {
    settle(records, lengthen_downtime);
}

/// Corrects the downtime before a boot, if the clock was set `later` seconds ahead after it: a
/// Raspberry Pi boots with the time of its shutdown.
pub(super) fn lengthen_downtime(record: &mut Record, later: f64) {
    if record.event == "started" && record.cause.as_deref() == Some("boot") && record.time > 0.0 {
        record.lost_ms = record.lost_ms.map(|lost| (lost + later * 1e3).max(0.0));
    }
}

/// Like [`settle_times`], and calls `moved` with each record and the seconds by which it moves.
pub(super) fn settle(records: &mut [Record], moved: impl Fn(&mut Record, f64)) {
    let mut starts: BTreeMap<(String, String), (u64, f64)> = BTreeMap::new();
    for record in records.iter().filter(|record| record.time > 0.0) {
        let began = record.time - record.up_us as f64 / 1e6;
        let known = starts.entry((record.node.clone(), record.boot.clone())).or_default();
        if record.up_us >= known.0 {
            *known = (record.up_us, began);
        }
    }
    for record in records {
        let key = (record.node.clone(), record.boot.clone());
        if let Some((_, began)) = starts.get(&key) {
            let time = ((began + record.up_us as f64 / 1e6) * 1e3).round() / 1e3;
            moved(record, time - record.time);
            record.time = time;
        }
    }
}

/// Merges the records of several nodes, oldest first. Their times must refer to the same clock.
pub fn merge(nodes: impl IntoIterator<Item = Vec<Record>>) -> Vec<Record> {
    let mut all: Vec<Record> = nodes.into_iter().flatten().collect();
    // A node's records with equal times are ordered by their numbers.
    all.sort_by(|a, b| {
        match a.node == b.node {
            true => (a.time, a.number).partial_cmp(&(b.time, b.number)),
            false => a.time.partial_cmp(&b.time),
        }
        .unwrap_or(std::cmp::Ordering::Equal)
    });
    for at in 1..all.len() {
        let mut place = at;
        while place > 0 && is_before(&all[place], &all[place - 1]) {
            all.swap(place, place - 1);
            place -= 1;
        }
    }
    all
}

/// Whether `a` really happened before `b` despite a later timestamp, because its term is older.
fn is_before(a: &Record, b: &Record) -> bool {
    let (Some(mine), Some(theirs)) = (&a.term, &b.term) else { return false };
    a.group == b.group && a.node != b.node && mine.count < theirs.count && a.time - b.time < CLOSE
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::RecordTerm;

    fn of(node: &str, number: u64, time: f64, count: u32) -> Record {
        let term = Some(RecordTerm { count, node: node.to_owned() });
        let (node, group) = (node.to_owned(), Some("web".to_owned()));
        Record { node, number, time, group, term, ..Record::default() }
    }

    #[test]
    fn records_from_before_the_clock_was_set_are_corrected() {
        let at = |boot: &str, up_us, time| Record {
            boot: boot.into(),
            up_us,
            time,
            ..Record::default()
        };
        let mut records = [
            at("a", 5_000_000, 0.0),
            at("a", 9_000_000, 1_793_000_009.0),
            // A time server has since corrected the clock by a minute.
            at("a", 20_000_000, 1_793_000_080.0),
            at("b", 1_000_000, 0.0),
        ];
        settle_times(&mut records);
        let times = records.map(|record| record.time);
        assert_eq!(times, [1_793_000_065.0, 1_793_000_069.0, 1_793_000_080.0, 0.0]);

        // It was off for an hour, but recorded ten seconds.
        let cause = Some("boot".to_owned());
        let started = Record {
            event: "started".into(),
            cause,
            lost_ms: Some(10_000.0),
            ..at("c", 9_000_000, 1_793_000_000.0)
        };
        let mut records = [started, at("c", 12_000_000, 1_793_003_603.0)];
        settle_times(&mut records);
        settle_times(&mut records);
        assert_eq!((records[0].time, records[0].lost_ms), (1_793_003_600.0, Some(3_610_000.0)));
    }

    #[test]
    fn terms_order_records_when_clocks_differ() {
        // The clock of b is a second behind, so b seems to run the group before a has released it.
        let a = vec![of("a", 1, 100.0, 3), of("a", 2, 200.0, 3)];
        let b = vec![of("b", 1, 199.1, 4), of("b", 2, 300.0, 4)];
        let order: Vec<(String, u64)> =
            merge([a, b]).into_iter().map(|record| (record.node, record.number)).collect();
        let expected = [("a", 1), ("a", 2), ("b", 1), ("b", 2)];
        assert_eq!(order, expected.map(|(node, number)| (node.to_owned(), number)));
    }
}
