//! The released names of `latido::probe`.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::OwnedFd;
use std::time::Duration;

use latido::{config, platform, probe};

use latido::probe as _;
use latido::probe::Answer as _;

signature!(probe::ask: fn(&config::Check, Option<&platform::user::User>) -> probe::Answer);
signature!(probe::ask_echo: fn(Ipv4Addr, probe::Limit) -> probe::Answer);
signature!(probe::ask_names: fn(Ipv4Addr, &str, probe::Limit) -> probe::Answer);
signature!(probe::ask_page: fn(&str, Option<&str>, probe::Limit) -> probe::Answer);
signature!(probe::converse: fn(
    (&str, u16),
    &[u8],
    probe::Limit,
    &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
) -> Result<Vec<u8>, probe::Trouble>);
signature!(probe::exchange: fn(
    (&str, u16),
    &[u8],
    probe::Limit,
    &mut dyn FnMut(&[u8]) -> bool,
) -> Result<Vec<u8>, probe::Trouble>);
signature!(probe::look_up: fn(Ipv4Addr, &str, probe::Limit) -> Result<Vec<IpAddr>, probe::Trouble>);
signature!(probe::plain: fn(&str) -> String);
signature!(probe::records:
    fn(&str, &str, u16, probe::Limit) -> Result<probe::Records, probe::Trouble>);

alias!(probe::Answer = Result<String, probe::Trouble>);

open_fields!(probe::Limit {});
signature!(probe::Limit::within: fn(Duration) -> probe::Limit);
signature!(probe::Limit::by: fn(probe::Limit, probe::Way) -> probe::Limit);
signature!(probe::Limit::hurry: fn(probe::Limit, Duration) -> probe::Limit);

fields!(probe::Records {
    refusal: Option<probe::Trouble>,
    authoritative: bool,
    is_empty: bool,
    addresses: Vec<IpAddr>,
    others: Vec<(u16, Vec<u8>)>,
});

variants!(probe::Trouble { Bad(String), NotAsked(String) });
signature!(probe::Trouble::text: fn(&probe::Trouble) -> &str);

fields!(probe::Way { index: u32, mark: u32, names: Option<Ipv4Addr> });
signature!(probe::Way::lead: fn(&probe::Way, &OwnedFd) -> io::Result<()>);
