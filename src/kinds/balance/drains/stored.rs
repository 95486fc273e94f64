//! Tests that open the drains as a release has stored them.
use super::*;
use latido_testing::dir_with;

const SAMPLE: &[u8] = include_bytes!("../../../../tests/stored/drains-1/0.4.0/drains-home-alfa");

#[test]
fn stored_drains_name_the_same_servers() {
    let dir = dir_with(&[("drains", SAMPLE)]);
    let read = DrainCounters::file(dir.path("drains")).load().expect("readable");
    let [drained, enabled, drained_alone] =
        ["192.168.0.31", "192.168.0.32:8080", "192.168.0.33"].map(|it| hash_of(it).expect(it));
    let counters = vec![(drained_alone, 1), (enabled, 2), (drained, 1)];
    assert_eq!(read, DrainCounters { counters, unshared: vec![drained_alone] });
    assert_eq!(read.drained(), [drained_alone, drained]);
}
