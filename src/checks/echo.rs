//! Echo requests: ICMP and ICMPv6.
use super::answer::{CheckError, CheckLimit, CheckResult, not_asked};
use super::connect;
use latido_platform::echoes::Echoes;
use latido_platform::process::wait_readable;
use std::os::fd::AsFd;
use std::time::Duration;

/// A request may be lost: another one is sent after this time.
const AGAIN: Duration = Duration::from_secs(1);

/// Asks until something comes back.
pub(super) fn ask(host: &str, limit: CheckLimit) -> CheckResult {
    let addresses = connect::find(host, 0, limit)?;
    let Some(address) = addresses.first().map(|address| address.ip()) else {
        return not_asked(format!("{host} has no address"));
    };
    let mut echoes = Echoes::open(address).map_err(|error| {
        let why = format!("no echo request can be sent: {error}; it takes root, or CAP_NET_RAW");
        CheckError::NotAsked(why)
    })?;
    if let Some(way) = limit.way() {
        way.lead(&echoes).map_err(|error| CheckError::NotAsked(error.to_string()))?;
    }
    loop {
        let round = limit.hurry(AGAIN);
        limit.left()?;
        echoes.ask();
        while let Ok(left) = round.left() {
            wait_readable(&[Some(echoes.as_fd())], Some(left));
            if echoes.answered() {
                return Ok("it answers".to_owned());
            }
        }
    }
}
