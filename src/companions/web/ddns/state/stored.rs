//! Tests that open the state of DNS names as releases have stored it.
use super::*;
use latido_testing::{assert_keeps, dir_with};

const SAMPLES: [&[u8]; 2] = [
    include_bytes!("../../../../../tests/stored/desk-1/0.1.0/names.json"),
    include_bytes!("../../../../../tests/stored/desk-1/0.4.0/names.json"),
];

#[test]
fn stored_names_keep_their_last_update() {
    for sample in SAMPLES {
        let dir = dir_with(&[("names.json", sample)]);
        let ledger = file(&dir).load().expect("readable");
        assert_keeps(sample, &ledger);
        assert_eq!(ledger.names["32276c4a796296c3"].addresses, [IpAddr::from([203, 0, 113, 1])]);
    }
}
