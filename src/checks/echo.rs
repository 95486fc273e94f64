//! Echo requests: ICMP and ICMPv6.
use super::answer::{CheckError, CheckLimit, CheckResult, not_asked};
use super::connect;
use latido_messages::msg;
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
        return not_asked(msg!(answer_no_address, host));
    };
    let mut echoes = Echoes::open(address)
        .map_err(|error| CheckError::NotAsked(msg!(answer_echo_not_sent, error)))?;
    if let Some(way) = limit.way() {
        way.lead(&echoes).map_err(|error| CheckError::NotAsked(error.to_string().into()))?;
    }
    loop {
        let round = limit.hurry(AGAIN);
        limit.left()?;
        echoes.ask();
        while let Ok(left) = round.left() {
            wait_readable(&[Some(echoes.as_fd())], Some(left));
            if echoes.answered() {
                return Ok(msg!(answer_came));
            }
        }
    }
}
