//! Tests that open the logouts as a release has stored them.
use super::*;
use latido_testing::dir_with;

const SAMPLE: &[u8] = include_bytes!("../../../../tests/stored/desk-1/0.4.0/logouts.json");

#[test]
fn a_stored_logout_is_known() {
    let logouts = Logouts::load(&dir_with(&[("logouts.json", SAMPLE)]));
    let each = BTreeSet::from([(1_799_460_794, "b34ab2dc783e2885c2c9527b32ad6226".to_owned())]);
    assert_eq!(*lock(&logouts.ended), EndedSessions { each, all_until: 0 });
}
