//! The released names of `latido::desk`.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use latido::{config, control, desk};

use latido::desk as _;

constant!(desk::ASKED_AGAIN: &'static str);
signature!(desk::names_told: fn(&control::DeskReport) -> Vec<desk::NameReport>);
signature!(desk::open_notices: fn(&Path, &control::report::Report) -> Vec<desk::Open>);
signature!(desk::run: fn() -> u8);
signature!(desk::way_labels: fn(&[config::Notify]) -> Vec<String>);

fields!(desk::NameReport {
    name: String,
    addresses: Vec<IpAddr>,
    told: Option<Duration>,
    wanted: Vec<IpAddr>,
    waits: Option<Duration>,
    trouble: Option<String>,
});
default!(desk::NameReport);

fields!(desk::Open { subject: String, text: String, since: String, by: Option<String> });
default!(desk::Open);
