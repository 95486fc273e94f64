//! Tests that open the trials as a release has stored them.
use super::*;
use latido_config::name_hash;
use latido_testing::{assert_keeps, dir_with};

const SAMPLE: &[u8] =
    include_bytes!("../../../../../../tests/stored/trials-1/0.4.0/trials-shop-beta");

#[test]
fn stored_trials_say_what_has_served_here() {
    let file = TrialsFile::open(&dir_with(&[("trials-shop-beta", SAMPLE)]), "shop", "beta");
    assert_keeps(SAMPLE, file.saved());
    let facts = ["web", "mail"].map(|name| {
        let group = &file.saved().groups[name];
        (group.served_at, group.learnt.owner)
    });
    assert_eq!(facts, [(Some(1_799_417_599), name_hash("beta")), (None, name_hash("alfa"))]);
}
