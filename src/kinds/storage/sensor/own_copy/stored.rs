//! Tests that open the facts about a copy as a release has stored them.
use super::*;
use latido_config::load_draft;
use latido_testing::{dir_with, repository};

const WROTE_ALONE: &[u8] =
    include_bytes!("../../../../../tests/stored/volume-1/0.4.0/disk-home-alfa-app");
const STARTED_ALONE: &[u8] =
    include_bytes!("../../../../../tests/stored/volume-1/0.4.0/disk-home-beta-app");

#[test]
fn stored_facts_about_a_copy_are_known() {
    let config = load_draft(&repository("tests/stored/pair.toml"), "alfa").config.expect("valid");
    let config = NodeConfig { cluster: "home".into(), ..config };
    let read = |sample| {
        let dir = dir_with(&[("disk-home-alfa-app", sample)]);
        OwnCopy::load((&config, 0), "app", Vec::new(), &dir).saved
    };
    let written = SavedCopy { doubt: None, was_in_use: true, has_client_writes: true };
    assert_eq!(read(WROTE_ALONE), written);
    let doubted = SavedCopy { doubt: Some(CopyDoubt::CutOff), ..SavedCopy::default() };
    assert_eq!(read(STARTED_ALONE), doubted);
}
