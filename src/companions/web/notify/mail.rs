//! Mail delivery, by SMTP or the local `sendmail`.
use crate::http::{CONNECT_TIMEOUT, HttpError};
use crate::{resolve, trust};
use latido_config::{Mail, Security};
use latido_incidents::notify::{Importance, Notification};
use latido_messages::{Message, msg};
use lettre::Address;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Mailbox, MessageBuilder};
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands;
use lettre::transport::smtp::extension::{ClientId, Extension, MailParameter};
use std::net::IpAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Timeout for QUIT. It is short because the server has already accepted the mail.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

/// The recipients for which delivery failed, each with the reason.
type MailFailures = Vec<(String, HttpError)>;

/// Sends a message to every recipient that is accepted.
///
/// # Errors
/// Delivery failed for at least one recipient.
pub(super) async fn send(mail: &Mail, message: &Notification) -> Result<(), HttpError> {
    let email = email(mail, message)?;
    let mut failed = match &mail.server {
        Some(server) => by_smtp(mail, server, &email).await?,
        None => by_sendmail(&email).await?,
    };
    let invalid = mail.to.iter().filter(|to| to.parse::<Address>().is_err());
    failed.extend(invalid.map(|to| (to.clone(), bad_address(to))));
    let temporary = failed.iter().position(|(_, why)| matches!(why, HttpError::Later(_)));
    if failed.is_empty() {
        return Ok(());
    }
    if failed.len() == mail.to.len() {
        return Err(failed.swap_remove(temporary.unwrap_or(0)).1);
    }
    let each = failed.iter().map(|(to, why)| msg!(labelled, label = to, text = why.why()));
    let why = msg!(mail_partly, why = Message::join(each, "; "));
    let again = failed.into_iter().map(|(to, _)| to).filter(|_| temporary.is_some());
    Err(HttpError::Partly(why, again.collect()))
}

fn bad_address(text: &str) -> HttpError {
    HttpError::Refused(msg!(mail_bad_address, text))
}

fn email(mail: &Mail, message: &Notification) -> Result<lettre::Message, HttpError> {
    let mailbox = |text: &str| text.parse().map(|one| Mailbox::new(None, one));
    let login = mail.login.as_ref().map(|login| login.user.clone());
    // Most servers require the sender's address to match the login.
    let from = mail.from.clone().or_else(|| login.filter(|user| user.contains('@')));
    let from = from.unwrap_or_else(|| format!("latido@{}", host()));
    let host = from.rsplit_once('@').map_or("localhost", |(_, host)| host).to_owned();
    let sender = Mailbox {
        name: Some("Latido".to_owned()),
        ..mailbox(&from).map_err(|_| bad_address(&from))?
    };
    let mut builder: MessageBuilder = lettre::Message::builder()
        .from(sender)
        .subject(format!("[{}] {}", message.cluster, message.title))
        .message_id(Some(format!("<{}@{host}>", message.id)))
        .date_now();
    if mail.to.iter().all(|to| mailbox(to).is_err()) {
        return Err(bad_address(&mail.to.join(", ")));
    }
    for to in mail.to.iter().flat_map(|to| mailbox(to)) {
        builder = builder.to(to);
    }
    // Suppress automatic replies (RFC 3834).
    let mut lines = vec![("Auto-Submitted", "auto-generated")];
    lines.extend((message.importance == Importance::Urgent).then_some(("X-Priority", "1")));
    for (name, value) in lines {
        let name = HeaderName::new_from_ascii_str(name);
        builder = builder.raw_header(HeaderValue::new(name, value.to_owned()));
    }
    let text = format!("{}\n\n{}\n", message.title, message.text);
    let email = builder.header(ContentType::TEXT_PLAIN).body(text);
    email.map_err(|error| HttpError::Refused(msg!(mail_not_built, error = error.to_string())))
}

fn host() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    if name.is_empty() { "localhost".to_owned() } else { name }
}

/// The EHLO argument: the host name if fully qualified, or else the local address (RFC 5321,
/// 4.1.4). Servers refuse `[127.0.0.1]`, and many refuse names without a dot.
fn greeting(name: String, own: Option<IpAddr>) -> ClientId {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '.';
    let is_full =
        name.contains('.') && name.chars().all(is_plain) && !name.starts_with("localhost");
    match own.filter(|own| !is_full && !own.is_loopback()) {
        Some(IpAddr::V4(own)) => ClientId::Ipv4(own),
        Some(IpAddr::V6(own)) => ClientId::Ipv6(own),
        None => ClientId::Domain(name),
    }
}

/// Sends to all recipients in one transaction. lettre's own `send` aborts at the first refusal.
async fn by_smtp(
    mail: &Mail,
    server: &str,
    email: &lettre::Message,
) -> Result<MailFailures, HttpError> {
    let mut session = open(mail, server).await?;
    let (envelope, explain) = (email.envelope(), |error| explain(&error, mail));
    let is_ascii = |address: &Address| address.to_string().is_ascii();
    let utf8 = session.server_info().supports_feature(Extension::SmtpUtfEight)
        && !envelope.to().iter().chain(envelope.from()).all(is_ascii);
    let options = utf8.then_some(MailParameter::SmtpUtfEight).into_iter().collect();
    session
        .command(commands::Mail::new(envelope.from().cloned(), options))
        .await
        .map_err(explain)?;
    let mut failed = MailFailures::new();
    for to in envelope.to() {
        if !utf8 && !is_ascii(to) {
            failed.push((to.to_string(), HttpError::Refused(msg!(mail_no_utf8))));
        } else if let Err(error) = session.command(commands::Rcpt::new(to.clone(), vec![])).await {
            if error.status().is_none() {
                return Err(explain(error));
            }
            failed.push((to.to_string(), explain(error)));
        }
    }
    if failed.len() < envelope.to().len() {
        session.command(commands::Data).await.map_err(explain)?;
        session.message(&email.formatted()).await.map_err(explain)?;
    }
    let _ = tokio::time::timeout(QUIT_TIMEOUT, session.quit()).await;
    Ok(failed)
}

/// Connects, with TLS and authentication if configured.
async fn open(mail: &Mail, server: &str) -> Result<AsyncSmtpConnection, HttpError> {
    let default_port = match mail.security {
        Security::StartTls => 587,
        Security::Tls => 465,
        Security::None => 25,
    };
    let (own_name, (host, port)) = (host(), split(server, default_port));
    let encrypted = || {
        let mut parameters = TlsParameters::builder(host.to_owned());
        if let Some(ca) = &mail.ca {
            let certificate = Certificate::from_pem(ca.text.as_bytes())
                .map_err(|_| HttpError::Refused(msg!(tls_no_certificate, file = ca.file)))?;
            parameters = parameters.add_root_certificate(certificate);
        }
        parameters.build().map_err(|error| HttpError::Refused(error.to_string().into()))
    };
    let found = resolve::addresses(host, port).await;
    let found = found.map_err(|error| HttpError::Later(msg!(http_lookup_failed, host, error)))?;
    let hello = greeting(own_name, found.iter().find_map(|to| resolve::source_towards(*to)));
    let implicit_tls = (mail.security == Security::Tls).then(encrypted).transpose()?;
    let explain = |error| explain(&error, mail);
    let session = AsyncSmtpConnection::connect_tokio1(
        &found[..],
        Some(CONNECT_TIMEOUT),
        &hello,
        implicit_tls,
        None,
    );
    let mut session = session.await.map_err(explain)?;
    if mail.security == Security::StartTls {
        session.starttls(encrypted()?, &hello).await.map_err(explain)?;
    }
    if let Some(login) = &mail.login {
        let credentials = Credentials::new(login.user.clone(), login.password.clone());
        session.auth(DEFAULT_MECHANISMS, &credentials).await.map_err(explain)?;
    }
    Ok(session)
}

/// Splits `smtp.example.org:2525` or `[2001:db8::1]:25` into host and port.
pub(super) fn split(server: &str, default_port: u16) -> (&str, u16) {
    let (host, port) = match server.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (host, port.parse().unwrap_or(default_port))
        }
        _ => (server, default_port),
    };
    (host.trim_start_matches('[').trim_end_matches(']'), port)
}

fn explain(error: &lettre::transport::smtp::Error, mail: &Mail) -> HttpError {
    if let Some(refusal) = trust::refusal(error) {
        return refusal;
    }
    let why = super::clean(&error.to_string());
    let code = error.status().map(|code| code.to_string());
    if code.as_deref().is_some_and(|code| ["530", "534", "535", "538"].contains(&code)) {
        let file = mail.login.as_ref().map(|login| login.password_file.display().to_string());
        return HttpError::Refused(match file {
            Some(file) => msg!(mail_check_password, why, file),
            None => msg!(mail_needs_login, why),
        });
    }
    if error.is_permanent() {
        return HttpError::Refused(msg!(mail_check_addresses, why));
    }
    if error.is_transient() {
        return HttpError::Later(msg!(http_check_server, why));
    }
    if error.is_client() || error.is_tls() {
        return HttpError::Refused(msg!(mail_check_security, why));
    }
    HttpError::Later(msg!(http_unreachable, why))
}

/// Runs `sendmail` once per recipient: without a queue (msmtp), one refusal would fail them all.
async fn by_sendmail(email: &lettre::Message) -> Result<MailFailures, HttpError> {
    let Some(program) = Mail::SENDMAIL.iter().find(|path| Path::new(path).exists()) else {
        let why = msg!(mail_no_sendmail);
        return Err(HttpError::Refused(why));
    };
    // sendmail expects Unix line ends.
    let text = String::from_utf8_lossy(&email.formatted()).replace("\r\n", "\n");
    let mut runs = Vec::new();
    for to in email.envelope().to() {
        let mut command = Command::new(program);
        // Do not treat a lone dot as the end of the input.
        command.arg("-i");
        if let Some(from) = email.envelope().from() {
            command.arg("-f").arg(from);
        }
        command.arg("--").arg(to);
        runs.push((to, super::program::feed(command, text.clone().into_bytes())));
    }
    let mut failed = MailFailures::new();
    for (to, run) in runs {
        failed.extend(run.await.err().map(|why| (to.to_string(), why)));
    }
    Ok(failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_inject_headers() {
        let nasty = "web\r\nBcc: all@example.org\r\n\r\n<b>ü";
        let message = Notification {
            title: crate::notify::clean(nasty),
            text: nasty.to_owned(),
            cluster: "home".into(),
            id: "1".into(),
            ..Notification::default()
        };
        let mail = Mail {
            to: vec!["admin@example.org".into()],
            from: None,
            server: None,
            security: Security::None,
            login: None,
            ca: None,
        };
        let text = String::from_utf8(email(&mail, &message).expect("a letter").formatted());
        let text = text.expect("a mail is plain letters");
        let (head, _) = text.split_once("\r\n\r\n").expect("a head");
        assert!(!head.to_lowercase().contains("\nbcc:"), "{head}");
        assert!(head.contains("\r\nAuto-Submitted: auto-generated"), "{head}");
    }

    #[test]
    fn internationalised_domains_are_accepted() {
        // The second domain ends in a combining mark, for which `idna` needs its Unicode tables.
        for address in ["ana@españa.example", "ana@บ้านใหม่.example"] {
            let mail = Mail {
                to: vec![address.into()],
                from: Some(address.into()),
                server: None,
                security: Security::None,
                login: None,
                ca: None,
            };
            let email = email(&mail, &Notification::default()).expect(address);
            assert_eq!(email.envelope().to()[0].to_string(), address);
        }
    }

    #[test]
    fn the_greeting_is_a_full_name_or_the_own_address() {
        let greeted = |name: &str, own: &str| greeting(name.into(), own.parse().ok()).to_string();
        assert_eq!(greeted("pi.example.org", "10.0.0.1"), "pi.example.org");
        assert_eq!(greeted("pi", "10.0.0.1"), "[10.0.0.1]");
        assert_eq!(greeted("localhost.localdomain", "2001:db8::1"), "[IPv6:2001:db8::1]");
        assert_eq!(greeted("pi", "127.0.0.1"), "pi");
    }

    #[test]
    fn a_server_is_split_into_host_and_port() {
        assert_eq!(split("smtp.example.org", 587), ("smtp.example.org", 587));
        assert_eq!(split("smtp.example.org:2525", 587), ("smtp.example.org", 2525));
        assert_eq!(split("[2001:db8::1]:25", 587), ("2001:db8::1", 25));
        assert_eq!(split("[2001:db8::1]", 587), ("2001:db8::1", 587));
        assert_eq!(split("2001:db8::1", 587), ("2001:db8::1", 587));
    }
}
