//! Checks of services that send a greeting. A check reads the whole greeting, sends a harmless
//! request, and ends the session as the protocol requires, to keep the server's log clean.
use crate::connect::{self, TimedStream};
use crate::outcome::{CheckError, CheckLimit, CheckResult, bad, excerpt};
use latido_config::Protocol;
use latido_messages::{Message, ids, msg};
use std::io::{BufReader, Write};
use std::net::IpAddr;
use std::time::Duration;

/// Maximum number of lines in a greeting.
const LINES_MAX: usize = 100;
/// Timeout for the reply to the quit command. The result of the check is already known by then.
const QUIT_TIMEOUT: Duration = Duration::from_millis(500);

type LineReader = BufReader<TimedStream>;

/// Checks a service. `ntp` is handled by [`super::ntp`].
pub(super) fn check(protocol: Protocol, host: &str, port: u16, limit: CheckLimit) -> CheckResult {
    let connection = TimedStream::open(host, port, limit)?;
    let local_address = connection.local_address();
    let mut session = connect::reader(connection);
    let (summary, quit) = match protocol {
        Protocol::Tcp | Protocol::Ntp => return Ok(msg!(answer_connected)),
        Protocol::Smtp => {
            let first = greeting(&mut session, &["220"], limit)?;
            let summary =
                continuation(&mut session, first, "220", limit).map_err(add_postscreen_hint)?;
            send(&mut session, &format!("EHLO {}\r\n", literal(local_address)), limit)?;
            reply(&mut session, "250", limit)?;
            (summary, "QUIT\r\n")
        }
        Protocol::Ftp => (reply(&mut session, "220", limit)?, "QUIT\r\n"),
        Protocol::Pop3 => (greeting(&mut session, &["+OK"], limit)?, "QUIT\r\n"),
        Protocol::Imap => (greeting(&mut session, &["* OK", "* PREAUTH"], limit)?, "a LOGOUT\r\n"),
        // Other lines may come first (RFC 4253, section 4.2). The server disconnects by itself if
        // the client sends only its identification.
        Protocol::Ssh => return ssh(&mut session, limit),
    };
    end_session(&mut session, quit);
    Ok(summary)
}

/// The address literal that identifies a client without a host name (RFC 5321, section 4.1.3).
fn literal(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => format!("[{address}]"),
        IpAddr::V6(address) => format!("[IPv6:{address}]"),
    }
}

fn send(session: &mut LineReader, words: &str, limit: CheckLimit) -> Result<(), CheckError> {
    session.get_mut().write_all(words.as_bytes()).map_err(|error| limit.failure(&error))
}

fn line(session: &mut LineReader, limit: CheckLimit) -> Result<String, CheckError> {
    match connect::line(session) {
        Ok(Some(line)) => Ok(String::from_utf8_lossy(&line).into_owned()),
        Ok(None) => bad(msg!(answer_hung_up)),
        Err(error) => Err(limit.failure(&error)),
    }
}

/// Reads one line, which must begin with one of these words.
fn greeting(session: &mut LineReader, words: &[&str], limit: CheckLimit) -> CheckResult {
    let summary = line(session, limit)?;
    match words.iter().any(|word| summary.starts_with(word)) {
        true => Ok(excerpt(summary.as_bytes()).into()),
        false => {
            bad(msg!(answer_wrong_greeting, wanted = words[0], said = excerpt(summary.as_bytes())))
        }
    }
}

/// Reads a reply with this code: `220 ready`, or `220-…` and more lines up to `220 …`.
fn reply(session: &mut LineReader, number: &str, limit: CheckLimit) -> CheckResult {
    let first = greeting(session, &[number], limit)?;
    continuation(session, first, number, limit)
}

/// Reads the continuation lines of a reply.
fn continuation(
    session: &mut LineReader,
    first: Message,
    number: &str,
    limit: CheckLimit,
) -> CheckResult {
    if first.as_bytes().get(3) != Some(&b'-') {
        return Ok(first);
    }
    for _ in 0..LINES_MAX {
        let next = line(session, limit)?;
        if next.starts_with(number) && next.as_bytes().get(3) != Some(&b'-') {
            return Ok(first);
        }
    }
    bad(msg!(answer_endless, said = first))
}

/// Adds a hint about Postfix's postscreen(8), which sends the greeting's first line and makes
/// unknown clients wait for the rest.
fn add_postscreen_hint(error: CheckError) -> CheckError {
    match error {
        CheckError::Bad(why) if why.is(ids::answer_timeout) => {
            CheckError::Bad(msg!(answer_smtp_greeting_waits, why))
        }
        other => other,
    }
}

fn ssh(session: &mut LineReader, limit: CheckLimit) -> CheckResult {
    for _ in 0..LINES_MAX {
        let summary = line(session, limit)?;
        if summary.starts_with("SSH-") {
            send(session, concat!("SSH-2.0-latido_", env!("CARGO_PKG_VERSION"), "\r\n"), limit)?;
            return Ok(excerpt(summary.as_bytes()).into());
        }
        if !summary.ends_with('\n') {
            return bad(msg!(answer_not_ssh, said = excerpt(summary.as_bytes())));
        }
    }
    bad(msg!(answer_no_ssh_version))
}

/// Ends the session. Errors do not affect the result.
fn end_session(session: &mut LineReader, quit: &str) {
    if session.get_mut().write_all(quit.as_bytes()).is_ok() {
        session.get_mut().shorten_timeout(QUIT_TIMEOUT);
        let _ = connect::line(session);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mock::{Mock, MockStep, closed_port};
    use latido_config::{Check, CheckKind};

    fn run_check(protocol: Protocol, steps: &[MockStep]) -> (CheckResult, String) {
        let mock = Mock::start(steps);
        let limit = CheckLimit::within(Duration::from_millis(300));
        let answer = check(protocol, "127.0.0.1", mock.port(), limit);
        (answer, mock.received())
    }

    #[test]
    fn the_greeting_is_read_and_the_session_is_closed() {
        use MockStep::{Receive, Send};
        let (answer, received) = run_check(
            Protocol::Smtp,
            &[
                Send("220-mail.example.org\r\n220 ready\r\n"),
                Receive,
                Send("250-PIPELINING\r\n250 HELP\r\n"),
                Receive,
                Send("221 Bye\r\n"),
            ],
        );
        assert_eq!(answer.as_deref(), Ok("220-mail.example.org"));
        assert_eq!(received, "EHLO [127.0.0.1]\r\nQUIT\r\n");
        for (protocol, greeting, quit) in [
            (Protocol::Imap, "* OK [CAPABILITY IMAP4rev1] ready\r\n", "a LOGOUT\r\n"),
            (Protocol::Pop3, "+OK ready\r\n", "QUIT\r\n"),
            (Protocol::Ftp, "220-hello\r\n you\r\n220 end\r\n", "QUIT\r\n"),
            (Protocol::Ssh, "maintenance on Monday\r\nSSH-2.0-OpenSSH_9.2\r\n", "SSH-2.0-latido"),
        ] {
            let (answer, received) = run_check(protocol, &[Send(greeting), Receive]);
            assert!(answer.is_ok(), "{protocol:?}: {answer:?}");
            assert!(received.starts_with(quit), "{protocol:?}: {received:?}");
        }
        let (answer, _) = run_check(Protocol::Tcp, &[]);
        assert!(answer.is_ok(), "{answer:?}");
    }

    #[test]
    fn a_timeout_or_an_invalid_greeting_fails() {
        let protocols =
            [Protocol::Smtp, Protocol::Imap, Protocol::Pop3, Protocol::Ftp, Protocol::Ssh];
        for protocol in protocols {
            for (step, word) in [
                (MockStep::Silence, "no response within 300ms"),
                (MockStep::Send("554 too busy\r\n"), ""),
                (MockStep::Send(""), "connection closed"),
                (MockStep::Forever(b"\x00\xff garbage without any end of a line"), ""),
                (MockStep::Forever(b"220-more\r\n"), ""),
            ] {
                let (answer, _) = run_check(protocol, &[step]);
                let Err(CheckError::Bad(why)) = answer else { panic!("{protocol:?}: {answer:?}") };
                assert!(why.contains(word) && !why.contains('\0'), "{protocol:?}: {why}");
            }
        }
    }

    #[test]
    fn a_mail_server_may_delay_the_end_of_its_greeting() {
        use MockStep::{Pause, Receive, Send, Silence};
        let (answer, _) = run_check(Protocol::Smtp, &[Send("220-mail ESMTP\r\n"), Silence]);
        assert!(matches!(answer, Err(CheckError::Bad(why)) if why.contains("postscreen")));
        // Pause as postscreen does: see `postscreen_greet_wait` in postconf(5).
        let wait = Pause(Duration::from_secs(6));
        let (first, last) = (Send("220-mail ESMTP\r\n"), Send("220 mail ESMTP\r\n"));
        let mock = Mock::start(&[first, wait, last, Receive, Send("250 mail\r\n"), Receive]);
        let (protocol, host, port) = (Protocol::Smtp, "127.0.0.1".to_owned(), mock.port());
        let check = Check::new(CheckKind::Service { protocol, host, port });
        assert_eq!(crate::run_check(&check, None).as_deref(), Ok("220-mail ESMTP"));
    }

    #[test]
    fn a_closed_port_fails() {
        let limit = CheckLimit::within(Duration::from_secs(5));
        let answer = check(Protocol::Tcp, "127.0.0.1", closed_port(), limit);
        let Err(CheckError::Bad(why)) = answer else { panic!("{answer:?}") };
        assert!(why.contains("refused"), "{why}");
    }
}
