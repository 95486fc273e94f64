//! Checks of services that send a greeting: it is read in full, a harmless request follows, and the
//! session is ended as the protocol requires, so that their logs stay clean.
use super::answer::{CheckError, CheckLimit, CheckResult, bad, clean};
use super::connect::{self, TimedStream};
use latido_config::Protocol;
use latido_messages::{Message, ids, msg};
use std::io::{BufReader, Write};
use std::net::IpAddr;
use std::time::Duration;

/// Maximum number of lines in a greeting.
const LINES_MAX: usize = 100;
/// Timeout for the reply to the quit command. The result of the check is already known by then.
const FAREWELL: Duration = Duration::from_millis(500);

type LineReader = BufReader<TimedStream>;

/// Checks a service. `ntp` is handled by [`super::ntp`].
pub(super) fn ask(protocol: Protocol, host: &str, port: u16, limit: CheckLimit) -> CheckResult {
    let connection = TimedStream::open(host, port, limit)?;
    let local = connection.local();
    let mut talk = connect::reader(connection);
    let (said, farewell) = match protocol {
        Protocol::Tcp | Protocol::Ntp => return Ok(msg!(answer_connected)),
        Protocol::Smtp => {
            let first = greeting(&mut talk, &["220"], limit)?;
            let said = rest(&mut talk, first, "220", limit).map_err(name_postscreen)?;
            say(&mut talk, &format!("EHLO {}\r\n", literal(local)), limit)?;
            reply(&mut talk, "250", limit)?;
            (said, "QUIT\r\n")
        }
        Protocol::Ftp => (reply(&mut talk, "220", limit)?, "QUIT\r\n"),
        Protocol::Pop3 => (greeting(&mut talk, &["+OK"], limit)?, "QUIT\r\n"),
        Protocol::Imap => (greeting(&mut talk, &["* OK", "* PREAUTH"], limit)?, "a LOGOUT\r\n"),
        // Other lines may come first (RFC 4253, section 4.2). The server disconnects by itself if
        // the client sends only its identification.
        Protocol::Ssh => return ssh(&mut talk, limit),
    };
    leave(&mut talk, farewell);
    Ok(said)
}

/// The address literal that identifies a client without a host name (RFC 5321, section 4.1.3).
fn literal(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => format!("[{address}]"),
        IpAddr::V6(address) => format!("[IPv6:{address}]"),
    }
}

fn say(talk: &mut LineReader, words: &str, limit: CheckLimit) -> Result<(), CheckError> {
    talk.get_mut().write_all(words.as_bytes()).map_err(|error| limit.judge(&error))
}

fn line(talk: &mut LineReader, limit: CheckLimit) -> Result<String, CheckError> {
    match connect::line(talk) {
        Ok(Some(line)) => Ok(String::from_utf8_lossy(&line).into_owned()),
        Ok(None) => bad(msg!(answer_hung_up)),
        Err(error) => Err(limit.judge(&error)),
    }
}

/// Reads one line, which must begin with one of these words.
fn greeting(talk: &mut LineReader, words: &[&str], limit: CheckLimit) -> CheckResult {
    let said = line(talk, limit)?;
    match words.iter().any(|word| said.starts_with(word)) {
        true => Ok(clean(said.as_bytes()).into()),
        false => bad(msg!(answer_wrong_greeting, wanted = words[0], said = clean(said.as_bytes()))),
    }
}

/// Reads a reply with this code: `220 ready`, or `220-…` and more lines up to `220 …`.
fn reply(talk: &mut LineReader, number: &str, limit: CheckLimit) -> CheckResult {
    let first = greeting(talk, &[number], limit)?;
    rest(talk, first, number, limit)
}

/// Reads the continuation lines of a reply.
fn rest(talk: &mut LineReader, first: Message, number: &str, limit: CheckLimit) -> CheckResult {
    if first.as_bytes().get(3) != Some(&b'-') {
        return Ok(first);
    }
    for _ in 0..LINES_MAX {
        let next = line(talk, limit)?;
        if next.starts_with(number) && next.as_bytes().get(3) != Some(&b'-') {
            return Ok(first);
        }
    }
    bad(msg!(answer_endless, said = first))
}

/// Postfix's postscreen(8) sends the first line of the greeting and makes unknown clients wait for
/// the rest.
fn name_postscreen(error: CheckError) -> CheckError {
    match error {
        CheckError::Bad(why) if why.is(ids::answer_timeout) => {
            CheckError::Bad(msg!(answer_smtp_greeting_waits, why))
        }
        other => other,
    }
}

fn ssh(talk: &mut LineReader, limit: CheckLimit) -> CheckResult {
    for _ in 0..LINES_MAX {
        let said = line(talk, limit)?;
        if said.starts_with("SSH-") {
            say(talk, concat!("SSH-2.0-latido_", env!("CARGO_PKG_VERSION"), "\r\n"), limit)?;
            return Ok(clean(said.as_bytes()).into());
        }
        if !said.ends_with('\n') {
            return bad(msg!(answer_not_ssh, said = clean(said.as_bytes())));
        }
    }
    bad(msg!(answer_no_ssh_version))
}

/// Ends the session. Errors do not affect the result.
fn leave(talk: &mut LineReader, farewell: &str) {
    if talk.get_mut().write_all(farewell.as_bytes()).is_ok() {
        talk.get_mut().hurry(FAREWELL);
        let _ = connect::line(talk);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mock::{Act, Mock, closed_port};
    use latido_config::{Check, Question};

    fn asked(protocol: Protocol, acts: &[Act]) -> (CheckResult, String) {
        let mock = Mock::start(acts);
        let limit = CheckLimit::within(Duration::from_millis(300));
        let answer = ask(protocol, "127.0.0.1", mock.port(), limit);
        (answer, mock.heard())
    }

    #[test]
    fn services_are_greeted_and_left_politely() {
        use Act::{Hear, Say};
        let (answer, heard) = asked(
            Protocol::Smtp,
            &[
                Say("220-mail.example.org\r\n220 ready\r\n"),
                Hear,
                Say("250-PIPELINING\r\n250 HELP\r\n"),
                Hear,
                Say("221 Bye\r\n"),
            ],
        );
        assert_eq!(answer.as_deref(), Ok("220-mail.example.org"));
        assert_eq!(heard, "EHLO [127.0.0.1]\r\nQUIT\r\n");
        for (protocol, greeting, farewell) in [
            (Protocol::Imap, "* OK [CAPABILITY IMAP4rev1] ready\r\n", "a LOGOUT\r\n"),
            (Protocol::Pop3, "+OK ready\r\n", "QUIT\r\n"),
            (Protocol::Ftp, "220-hello\r\n you\r\n220 end\r\n", "QUIT\r\n"),
            (Protocol::Ssh, "maintenance on Monday\r\nSSH-2.0-OpenSSH_9.2\r\n", "SSH-2.0-latido"),
        ] {
            let (answer, heard) = asked(protocol, &[Say(greeting), Hear]);
            assert!(answer.is_ok(), "{protocol:?}: {answer:?}");
            assert!(heard.starts_with(farewell), "{protocol:?}: {heard:?}");
        }
        let (answer, _) = asked(Protocol::Tcp, &[]);
        assert!(answer.is_ok(), "{answer:?}");
    }

    #[test]
    fn whoever_is_silent_refuses_or_babbles_does_not_work() {
        let wordy = [Protocol::Smtp, Protocol::Imap, Protocol::Pop3, Protocol::Ftp, Protocol::Ssh];
        for protocol in wordy {
            for (act, word) in [
                (Act::Silence, "no response within 300ms"),
                (Act::Say("554 too busy\r\n"), ""),
                (Act::Say(""), "connection closed"),
                (Act::Forever(b"\x00\xff garbage without any end of a line"), ""),
                (Act::Forever(b"220-more\r\n"), ""),
            ] {
                let (answer, _) = asked(protocol, &[act]);
                let Err(CheckError::Bad(why)) = answer else { panic!("{protocol:?}: {answer:?}") };
                assert!(why.contains(word) && !why.contains('\0'), "{protocol:?}: {why}");
            }
        }
    }

    #[test]
    fn a_mail_server_may_delay_the_end_of_its_greeting() {
        use Act::{Hear, Pause, Say, Silence};
        let (answer, _) = asked(Protocol::Smtp, &[Say("220-mail ESMTP\r\n"), Silence]);
        assert!(matches!(answer, Err(CheckError::Bad(why)) if why.contains("postscreen")));
        // postconf(5), postscreen_greet_wait.
        let wait = Pause(Duration::from_secs(6));
        let (first, last) = (Say("220-mail ESMTP\r\n"), Say("220 mail ESMTP\r\n"));
        let mock = Mock::start(&[first, wait, last, Hear, Say("250 mail\r\n"), Hear]);
        let (protocol, host, port) = (Protocol::Smtp, "127.0.0.1".to_owned(), mock.port());
        let check = Check::new(Question::Service { protocol, host, port });
        assert_eq!(crate::ask(&check, None).as_deref(), Ok("220-mail ESMTP"));
    }

    #[test]
    fn where_nobody_listens_the_connection_is_refused() {
        let limit = CheckLimit::within(Duration::from_secs(5));
        let answer = ask(Protocol::Tcp, "127.0.0.1", closed_port(), limit);
        let Err(CheckError::Bad(why)) = answer else { panic!("{answer:?}") };
        assert!(why.contains("refused"), "{why}");
    }
}
