//! Tests that open the leases and the voter list as a release has stored them.
use super::*;
use crate::store::voters::{VoterListFile, VoterListState};
use latido_config::load_draft;
use latido_testing::{dir_with, repository};

const LEASES: &[u8] = include_bytes!("../../../../../tests/stored/quorum-1/0.4.0/leases-shop-alfa");
const VOTERS: &[u8] = include_bytes!("../../../../../tests/stored/quorum-1/0.4.0/voters-shop-alfa");

#[test]
fn stored_leases_and_voters_are_known() {
    let config =
        load_draft(&repository("tests/stored/majority.toml"), "alfa").config.expect("valid");
    let dir = dir_with(&[("leases-shop-alfa", LEASES), ("voters-shop-alfa", VOTERS)]);
    let leases = BTreeMap::from([("web".to_owned(), 22_662_500)]);
    let note = LeaseNote::read(&config, &dir, 0).expect("readable");
    assert_eq!(note.known, NotedLeases { digest: 0x4405_b505, leases });
    assert_eq!(VoterListFile::new(&config, &dir, 0).check(), Ok(VoterListState::InForce));
}
