//! Tests that open the incidents as releases have stored them.
use latido_testing::{assert_keeps, dir_with};

const SAMPLES: [&[u8]; 2] = [
    include_bytes!("../../../../tests/stored/desk-1/0.1.0/notices.json"),
    include_bytes!("../../../../tests/stored/desk-1/0.4.0/notices.json"),
];

#[test]
fn stored_incidents_keep_what_was_sent() {
    for sample in SAMPLES {
        let dir = dir_with(&[("notices.json", sample)]);
        assert_keeps(sample, &super::store(&dir).load().expect("readable"));
    }
}
