//! The dialogues of mon's monitors for mail and FTP servers. Unlike Latido's own checks, they also
//! require the server to end the session properly.
use super::bad;
use crate::service_state::one_line;
use latido_checks::{CheckError, CheckLimit, CheckResult, Dialogue};
use latido_config::Protocol;
use latido_messages::{Message, msg};

pub(super) fn run(protocol: Protocol, server: (&str, u16), limit: CheckLimit) -> CheckResult {
    let dialogue = &mut Dialogue::open(server, limit)?;
    match protocol {
        Protocol::Smtp => smtp(dialogue),
        Protocol::Pop3 => pop3(dialogue),
        Protocol::Imap => imap(dialogue),
        Protocol::Ftp => ftp(dialogue),
        _ => Ok(()),
    }?;
    Ok(Message::default())
}

/// The next line for which `skipped` is false.
fn line(dialogue: &mut Dialogue, skipped: &dyn Fn(&str) -> bool) -> Result<String, CheckError> {
    loop {
        let line = String::from_utf8_lossy(&dialogue.line()?).into_owned();
        if line.is_empty() {
            return bad(msg!(answer_hung_up));
        }
        if !skipped(&line) {
            return Ok(line);
        }
    }
}

/// Checks that a reply starts with `wanted`. An empty `command` means the greeting.
fn expect(command: &str, reply: &str, wanted: &str) -> Result<(), CheckError> {
    let said = one_line(reply);
    match command {
        _ if reply.starts_with(wanted) => Ok(()),
        "" => bad(msg!(answer_wrong_greeting, wanted = wanted.trim(), said)),
        _ => bad(msg!(monitor_wrong_reply, command, said)),
    }
}

fn smtp(dialogue: &mut Dialogue) -> Result<(), CheckError> {
    expect("", &line(dialogue, &|it| it.starts_with("220-"))?, "220 ")?;
    dialogue.say(&[b"HELO ", rustix::system::uname().nodename().to_bytes(), b"\r\n"].concat());
    let greeted = expect("HELO", &line(dialogue, &|it| it.starts_with("250-"))?, "250 ");
    dialogue.say(b"quit\r\n");
    greeted?;
    expect("QUIT", &line(dialogue, &|_| false)?, "221 ")
}

fn pop3(dialogue: &mut Dialogue) -> Result<(), CheckError> {
    expect("", &line(dialogue, &|_| false)?, "+OK")?;
    dialogue.say(b"quit\r\n");
    expect("QUIT", &line(dialogue, &|_| false)?, "+OK")
}

fn imap(dialogue: &mut Dialogue) -> Result<(), CheckError> {
    let greeting = line(dialogue, &|_| false)?;
    if !greeting.starts_with("* PREAUTH") && !greeting.starts_with("* BYE") {
        expect("", &greeting, "* OK")?;
    }
    dialogue.say(b"A1 LOGIN ANONYMOUS ANONYMOUS\r\n");
    let reply = line(dialogue, &|it| !it.starts_with("A1 "))?;
    if !reply.starts_with("A1 OK ") {
        return bad(msg!(monitor_imap_login, said = one_line(&reply[3..])));
    }
    dialogue.say(b"A3 LOGOUT\r\n");
    expect("LOGOUT", &line(dialogue, &|it| !it.starts_with("A3 "))?, "A3 OK ")
}

/// After `quit` the server must send only a 221 reply, and close the connection.
fn ftp(dialogue: &mut Dialogue) -> Result<(), CheckError> {
    line(dialogue, &|it| !it.starts_with("220 "))?;
    dialogue.say(b"quit\r\n");
    loop {
        match &dialogue.line()?[..] {
            [] => return Ok(()),
            [b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', b'-', ..] => {}
            reply => expect("QUIT", &String::from_utf8_lossy(reply), "221 ")?,
        }
    }
}
