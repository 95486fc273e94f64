//! Tests that open a node's notes on its own network as a release has stored them.
use super::*;
use crate::sensors::home_networks::HomeNetworks;
use latido_config::load_draft;
use latido_testing::{dir_with, repository};

const PARTS: &[u8] =
    include_bytes!("../../../../../../tests/stored/network-1/0.4.0/network-shop-alfa");
const HOMES: &[u8] = include_bytes!("../../../../../../tests/stored/network-1/0.4.0/home-networks");

#[test]
fn stored_addresses_and_routes_are_expected() {
    let dir = dir_with(&[("network", PARTS)]);
    let parts = [NetworkPart::Ipv4Address, NetworkPart::Ipv4Route].map(|it| ("eth0".into(), it));
    assert_eq!(Expectations::load(dir.path("network")).parts, BTreeSet::from(parts));
}

#[test]
fn stored_home_networks_are_known() {
    let config = load_draft(&repository("tests/stored/pair.toml"), "alfa").config.expect("valid");
    let homes = HomeNetworks::load(&config, &dir_with(&[("home-networks", HOMES)]));
    assert_eq!([20, 21].map(|last| homes.contains([192, 168, 50, last].into())), [true, false]);
}
