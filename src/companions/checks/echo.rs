//! Echo requests: ICMP and ICMPv6.
use crate::connect;
use crate::outcome::{CheckError, CheckLimit, CheckResult, not_run};
use latido_messages::msg;
use latido_platform::echoes::Echoes;
use latido_platform::process::wait_readable;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

/// Interval between requests.
const RESEND: Duration = Duration::from_secs(1);

/// Sends requests until the first reply.
pub(super) fn check(host: &str, limit: CheckLimit) -> CheckResult {
    echoes(host, &mut std::iter::repeat(RESEND), limit).map(|_| msg!(answer_came))
}

/// Sends one request for each of `waits`, which is the pause after it. Returns the time from the
/// last request to the first reply.
///
/// # Errors
/// No reply arrives.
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
    let addresses = connect::resolve(host, 0, limit)?;
    let Some(address) = addresses.first().map(|address| address.ip()) else {
        return not_run(msg!(answer_no_address, host));
    };
    let mut echoes = Echoes::open(address)
        .map_err(|error| CheckError::NotRun(msg!(answer_echo_not_sent, error)))?;
    if let Some(egress) = limit.egress() {
        egress.lead(&echoes).map_err(|error| CheckError::NotRun(error.to_string().into()))?;
    }
    for wait in waits {
        let (round, sent) = (limit.hurry(wait), Instant::now());
        limit.remaining()?;
        echoes.ask();
        while let Ok(left) = round.remaining() {
            wait_readable(&[Some(echoes.as_fd())], Some(left));
            if echoes.answered() {
                return Ok(sent.elapsed());
            }
        }
    }
    limit.timed_out()
}
