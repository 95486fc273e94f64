//! Transport for caller-defined requests: it sends them and returns the answer.
use super::answer::{CheckError, CheckLimit};
use super::connect::{self, TimedStream};
use std::io::{Read, Write};

/// So much of an answer is read, in bytes.
const HEARD_MAX: usize = 1 << 20;

/// Says something over TCP, and returns what is answered. `more` gets all that was heard so far: it
/// returns what is said next, which may be nothing, or `None` if it has heard enough.
///
/// # Errors
/// No connection, or the time is over.
pub fn converse(
    (host, port): (&str, u16),
    first: &[u8],
    limit: CheckLimit,
    more: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
) -> Result<Vec<u8>, CheckError> {
    let mut connection = TimedStream::open(host, port, limit)?;
    let (mut heard, mut next, mut part) = (Vec::new(), Some(first.to_vec()), [0; 4096]);
    while let Some(words) = next.filter(|_| heard.len() < HEARD_MAX) {
        connection.write_all(&words).map_err(|error| limit.judge(&error))?;
        match connection.read(&mut part).map_err(|error| limit.judge(&error))? {
            0 => break,
            length => heard.extend_from_slice(&part[..length]),
        }
        next = more(&heard);
    }
    Ok(heard)
}

/// Sends a datagram until one comes back that `is_answer`, and returns that.
///
/// # Errors
/// Nobody listens there, or the time is over.
pub fn exchange(
    server: (&str, u16),
    request: &[u8],
    limit: CheckLimit,
    is_answer: &mut dyn FnMut(&[u8]) -> bool,
) -> Result<Vec<u8>, CheckError> {
    connect::exchange(server, request, limit, |reply| is_answer(reply).then(|| reply.to_vec()))
}
