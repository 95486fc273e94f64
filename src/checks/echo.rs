//! Echo requests: ICMP and ICMPv6.
use super::answer::{CheckError, CheckLimit, CheckResult, not_asked};
use super::connect;
use latido_messages::msg;
use latido_platform::echoes::Echoes;
use latido_platform::process::wait_readable;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

/// A request may be lost: another one is sent after this time.
const AGAIN: Duration = Duration::from_secs(1);

/// Asks until something comes back.
pub(super) fn ask(host: &str, limit: CheckLimit) -> CheckResult {
    echoes(host, &mut std::iter::repeat(AGAIN), limit).map(|_| msg!(answer_came))
}

/// Sends one request for each of `waits`, and waits so long after it. Returns the time from the
/// last request to the first reply.
///
/// # Errors
/// None comes.
pub fn round_trip(
    host: &str,
    waits: &[Duration],
    limit: CheckLimit,
) -> Result<Duration, CheckError> {
    echoes(host, &mut waits.iter().copied(), limit)
}

fn echoes(
    host: &str,
    waits: &mut dyn Iterator<Item = Duration>,
    limit: CheckLimit,
) -> Result<Duration, CheckError> {
    let addresses = connect::find(host, 0, limit)?;
    let Some(address) = addresses.first().map(|address| address.ip()) else {
        return not_asked(msg!(answer_no_address, host));
    };
    let mut echoes = Echoes::open(address)
        .map_err(|error| CheckError::NotAsked(msg!(answer_echo_not_sent, error)))?;
    if let Some(way) = limit.way() {
        way.lead(&echoes).map_err(|error| CheckError::NotAsked(error.to_string().into()))?;
    }
    for wait in waits {
        let (round, sent) = (limit.hurry(wait), Instant::now());
        limit.left()?;
        echoes.ask();
        while let Ok(left) = round.left() {
            wait_readable(&[Some(echoes.as_fd())], Some(left));
            if echoes.answered() {
                return Ok(sent.elapsed());
            }
        }
    }
    limit.over()
}
