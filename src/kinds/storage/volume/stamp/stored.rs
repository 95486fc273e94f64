//! Tests that read and advance a stamp that a release has stored.
use super::*;
use latido_testing::dir_with;

const SAMPLE: &[u8] = include_bytes!("../../../../../tests/stored/volume-1/0.4.0/latido-stamp");
const COUNT: u64 = 1_799_417_956;

#[test]
fn a_stored_stamp_is_read_and_continued() {
    let dir = dir_with(&[(".latido-stamp", SAMPLE)]);
    let text = || std::fs::read_to_string(dir.path(FILE)).expect("found");
    assert_eq!(count_in(&text(), ""), Ok(COUNT));
    raise(&File::open(&*dir).expect("opened"), 1).expect("raised");
    assert_eq!(count_in(&text(), ""), Ok(COUNT + 1));
}
