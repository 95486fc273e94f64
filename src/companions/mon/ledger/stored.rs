//! Tests that open the ledger as releases have stored it.
use super::*;
use latido_testing::{assert_keeps, dir_with};

/// Each ledger, with the times of its finished outage.
const SAMPLES: [(&[u8], (u64, u64)); 2] = [
    (
        include_bytes!("../../../../tests/stored/monitor-1/0.1.0/ledger"),
        (1_799_417_733, 1_799_417_738),
    ),
    (
        include_bytes!("../../../../tests/stored/monitor-1/0.4.0/ledger"),
        (1_799_417_581, 1_799_417_586),
    ),
];

#[test]
fn a_stored_ledger_keeps_its_services_flags_alerts_and_outages() {
    for (sample, outage) in SAMPLES {
        let ledger = Ledger::read("alfa", &dir_with(&[("ledger", sample)]));
        assert_eq!(ledger.entries.len(), 7);
        for (line, key) in sample.split(|byte| *byte == b'\n').zip(ledger.order.values()) {
            assert_keeps(line, &(key, &ledger.entries[key]));
        }
        let service = ledger.record("printer printer").expect("a record");
        assert_eq!((service.failures, service.failure_id), (5, 2));
        let flags =
            ["ack printer printer", "watch printer"].map(|key| ledger.flag(key).expect(key));
        let flags = flags.map(|flag| (flag.text.as_str(), flag.failure_id));
        assert_eq!(flags, [("root: no paper", 2), ("root: sold", 0)]);
        assert_eq!((ledger.alerts().count(), ledger.pending().count()), (3, 0));
        assert_eq!(Vec::from_iter(ledger.outages().map(|it| (it.from, it.to))), [outage]);
    }
}
