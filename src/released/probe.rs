//! The released check API, which returns results as English strings.
use latido_checks::{CheckError, CheckLimit, CheckResult};
use latido_config::Check;
use latido_platform::user::User;
use std::net::{IpAddr, Ipv4Addr};

pub use latido_checks::plain;

renamed! {
    Limit = latido_checks::CheckLimit;
    Way = latido_checks::Egress;
}

pub type Answer = Result<String, Trouble>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trouble {
    Bad(String),
    NotAsked(String),
}

impl Trouble {
    pub fn text(&self) -> &str {
        match self {
            Trouble::Bad(text) | Trouble::NotAsked(text) => text,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Records {
    pub refusal: Option<Trouble>,
    pub authoritative: bool,
    pub is_empty: bool,
    pub addresses: Vec<IpAddr>,
    pub others: Vec<(u16, Vec<u8>)>,
}

fn trouble(error: CheckError) -> Trouble {
    match error {
        CheckError::Bad(why) => Trouble::Bad(why.into()),
        CheckError::NotAsked(why) => Trouble::NotAsked(why.into()),
    }
}

fn answer(result: CheckResult) -> Answer {
    result.map(String::from).map_err(trouble)
}

pub fn ask(check: &Check, user: Option<&User>) -> Answer {
    answer(latido_checks::ask(check, user))
}

pub fn ask_echo(machine: Ipv4Addr, limit: CheckLimit) -> Answer {
    answer(latido_checks::ask_echo(machine, limit))
}

pub fn ask_names(server: Ipv4Addr, name: &str, limit: CheckLimit) -> Answer {
    answer(latido_checks::ask_names(server, name, limit))
}

pub fn ask_page(url: &str, contains: Option<&str>, limit: CheckLimit) -> Answer {
    answer(latido_checks::ask_page(url, contains, limit))
}

pub fn converse(
    server: (&str, u16),
    first: &[u8],
    limit: CheckLimit,
    more: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
) -> Result<Vec<u8>, Trouble> {
    latido_checks::converse(server, first, limit, more).map_err(trouble)
}

pub fn exchange(
    server: (&str, u16),
    request: &[u8],
    limit: CheckLimit,
    is_answer: &mut dyn FnMut(&[u8]) -> bool,
) -> Result<Vec<u8>, Trouble> {
    latido_checks::exchange(server, request, limit, is_answer).map_err(trouble)
}

pub fn look_up(server: Ipv4Addr, name: &str, limit: CheckLimit) -> Result<Vec<IpAddr>, Trouble> {
    latido_checks::look_up(server, name, limit).map_err(trouble)
}

pub fn records(server: &str, name: &str, kind: u16, limit: CheckLimit) -> Result<Records, Trouble> {
    let latido_checks::Records { refusal, authoritative, is_empty, addresses, others, .. } =
        latido_checks::records(server, name, (kind, true), limit).map_err(trouble)?;
    Ok(Records { refusal: refusal.map(trouble), authoritative, is_empty, addresses, others })
}
