//! Tests that open the file that a release has left for the next start.
use super::*;
use latido_testing::{assert_keeps, dir_with};

const SAMPLE: &[u8] =
    include_bytes!("../../../../tests/stored/seat-1/0.4.0/witness-5e530aed.votes");

#[test]
fn a_stored_note_names_the_holder_of_the_seat() {
    let dir = dir_with(&[("note", SAMPLE)]);
    let file = StateFile::<RestartNote>::json(dir.path("note"), 0o600, Durability::Process);
    let note = file.load().expect("readable");
    assert_keeps(SAMPLE, &note);
    assert!(matches!(note.legacy, WitnessLegacy::Seat(Incarnation(0xe670_d79b_25fd_b7b2))));
}
