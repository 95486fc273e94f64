//! TCP checks: a connection, with an optional request and expected reply.
use crate::connect::TimedStream;
use crate::outcome::{CheckLimit, CheckResult, bad, excerpt, regex};
use latido_config::CheckOptions;
use latido_messages::msg;
use std::io::{Read, Write};

/// Maximum number of reply bytes searched.
const REPLY_MAX: usize = 16 << 10;

/// Connects, sends `send`, and reads until the reply or one of its lines matches the pattern
/// `matches`.
pub(super) fn check(
    host: &str,
    port: u16,
    options: &CheckOptions,
    limit: CheckLimit,
) -> CheckResult {
    let mut connection = TimedStream::open(host, port, limit)?;
    if let Some(request) = &options.send {
        connection.write_all(request.as_bytes()).map_err(|error| limit.failure(&error))?;
        // Some servers reply only at the end of their input.
        connection.finish_sending();
    }
    let Some(pattern) = options.matches.as_deref().filter(|it| !it.is_empty()) else {
        return Ok(msg!(answer_connected));
    };
    let (regex, mut reply, mut part) = (regex(pattern)?, Vec::new(), [0; 4096]);
    while reply.len() < REPLY_MAX {
        match connection.read(&mut part) {
            Ok(0) if reply.is_empty() => return bad(msg!(answer_hung_up)),
            Err(error) if reply.is_empty() => return Err(limit.failure(&error)),
            Ok(0) | Err(_) => break,
            Ok(length) => reply.extend_from_slice(&part[..length]),
        }
        let is_in = |line: &[u8]| regex.is_in(line) || regex.is_in(line.trim_ascii_end());
        if regex.is_in(&reply) || reply.split_inclusive(|byte| *byte == b'\n').any(is_in) {
            return Ok(msg!(answer_matches, said = excerpt(&reply), pattern));
        }
    }
    bad(msg!(answer_no_match, said = excerpt(&reply), pattern))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mock::MockStep::{Forever, Receive, Send, Silence};
    use crate::mock::{Mock, english};
    use std::time::Duration;

    #[test]
    fn the_reply_to_a_request_must_match() {
        let (send, matches) = (Some("PING\r\n".into()), Some("^PONG$".into()));
        let options = CheckOptions { send, matches, ..CheckOptions::default() };
        for (steps, expected) in [
            (vec![Silence, Send("hi\nPO"), Send("NG\r\n")], Ok("hi PONG, matches `^PONG$`".into())),
            (vec![Receive, Send("LOADING\x1b\n")], bad("LOADING: does not match `^PONG$`")),
            (vec![Receive], bad("connection closed without a response")),
            (
                vec![Receive, Forever(&[b'x'; 999])],
                bad("x".repeat(160) + "…: does not match `^PONG$`"),
            ),
        ] {
            let (mock, limit) = (Mock::start(&steps), CheckLimit::within(Duration::from_secs(20)));
            assert_eq!(english(check("127.0.0.1", mock.port(), &options, limit)), expected);
            assert_eq!(mock.received(), "PING\r\n");
        }
    }
}
