//! The dialogues of mon's monitors for mail and FTP servers. They ask more than the checks of the
//! same names: the server must also end the session properly.
use super::super::service_state::one_line;
use super::bad;
use latido_checks::{CheckError, CheckLimit, CheckResult, Dialogue};
use latido_config::Protocol;
use latido_messages::{Message, msg};

pub(super) fn ask(protocol: Protocol, server: (&str, u16), limit: CheckLimit) -> CheckResult {
    let talk = &mut Dialogue::open(server, limit)?;
    match protocol {
        Protocol::Smtp => smtp(talk),
        Protocol::Pop3 => pop3(talk),
        Protocol::Imap => imap(talk),
        Protocol::Ftp => ftp(talk),
        Protocol::Tcp | Protocol::Ssh | Protocol::Ntp => Ok(()),
    }?;
    Ok(Message::default())
}

/// The next line that is not to be `skipped`.
fn line(talk: &mut Dialogue, skipped: &dyn Fn(&str) -> bool) -> Result<String, CheckError> {
    loop {
        let line = String::from_utf8_lossy(&talk.line()?).into_owned();
        if line.is_empty() {
            return bad(msg!(answer_hung_up));
        }
        if !skipped(&line) {
            return Ok(line);
        }
    }
}

/// Checks the beginning of the reply to a command; without one, of the greeting.
fn expect(command: &str, reply: &str, wanted: &str) -> Result<(), CheckError> {
    let said = one_line(reply);
    match command {
        _ if reply.starts_with(wanted) => Ok(()),
        "" => bad(msg!(answer_wrong_greeting, wanted = wanted.trim(), said)),
        _ => bad(msg!(monitor_wrong_reply, command, said)),
    }
}

fn smtp(talk: &mut Dialogue) -> Result<(), CheckError> {
    expect("", &line(talk, &|it| it.starts_with("220-"))?, "220 ")?;
    talk.say(&[b"HELO ", rustix::system::uname().nodename().to_bytes(), b"\r\n"].concat());
    let greeted = expect("HELO", &line(talk, &|it| it.starts_with("250-"))?, "250 ");
    talk.say(b"quit\r\n");
    greeted?;
    expect("QUIT", &line(talk, &|_| false)?, "221 ")
}

fn pop3(talk: &mut Dialogue) -> Result<(), CheckError> {
    expect("", &line(talk, &|_| false)?, "+OK")?;
    talk.say(b"quit\r\n");
    expect("QUIT", &line(talk, &|_| false)?, "+OK")
}

fn imap(talk: &mut Dialogue) -> Result<(), CheckError> {
    let greeting = line(talk, &|_| false)?;
    if !greeting.starts_with("* PREAUTH") && !greeting.starts_with("* BYE") {
        expect("", &greeting, "* OK")?;
    }
    talk.say(b"A1 LOGIN ANONYMOUS ANONYMOUS\r\n");
    let reply = line(talk, &|it| !it.starts_with("A1 "))?;
    if !reply.starts_with("A1 OK ") {
        return bad(msg!(monitor_imap_login, said = one_line(&reply[3..])));
    }
    talk.say(b"A3 LOGOUT\r\n");
    expect("LOGOUT", &line(talk, &|it| !it.starts_with("A3 "))?, "A3 OK ")
}

/// After `quit` the server may say nothing but goodbye, and must hang up.
fn ftp(talk: &mut Dialogue) -> Result<(), CheckError> {
    line(talk, &|it| !it.starts_with("220 "))?;
    talk.say(b"quit\r\n");
    loop {
        match &talk.line()?[..] {
            [] => return Ok(()),
            [b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', b'-', ..] => {}
            reply => expect("QUIT", &String::from_utf8_lossy(reply), "221 ")?,
        }
    }
}
