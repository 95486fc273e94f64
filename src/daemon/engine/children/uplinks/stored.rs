//! Tests that open the selected uplink as a release has stored it.
use latido_config::load_draft;
use latido_testing::{dir_with, repository};

const SAMPLE: &[u8] =
    include_bytes!("../../../../../tests/stored/network-1/0.4.0/uplink-shop-alfa");

#[test]
fn a_stored_uplink_is_still_selected() {
    let config = load_draft(&repository("tests/stored/pair.toml"), "alfa").config.expect("valid");
    let dir = dir_with(&[("uplink-shop-alfa", SAMPLE)]);
    assert_eq!(super::place(&config, &dir, "alfa").load().expect("readable").trim(), "lte");
}
