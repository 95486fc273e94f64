//! Mail: by a mail server, or by this machine's own `sendmail`.
use super::super::http::HttpError;
use super::super::{resolve, trust};
use super::message::{Importance, Notification};
use latido_config::{Mail, Security};
use latido_messages::msg;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Mailbox, MessageBuilder};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Longest wait for one answer of a server.
const PATIENCE: Duration = Duration::from_secs(20);

/// Sends a message.
///
/// # Errors
/// It was not taken.
pub(super) async fn send(mail: &Mail, message: &Notification) -> Result<(), HttpError> {
    let letter = letter(mail, message)?;
    let Some(server) = &mail.server else { return by_sendmail(&letter).await };
    let transport = transport(mail, server).await?;
    transport.send(letter).await.map(drop).map_err(|error| explain(&error, mail))
}

fn letter(mail: &Mail, message: &Notification) -> Result<lettre::Message, HttpError> {
    let refused = |text: &str| HttpError::Refused(msg!(mail_bad_address, text));
    let mailbox = |text: &str| text.parse().map(|one| Mailbox::new(None, one));
    let login = mail.login.as_ref().map(|login| login.user.clone());
    // Most servers take mail only from the address that belongs to the name.
    let from = mail.from.clone().or_else(|| login.filter(|user| user.contains('@')));
    let from = from.unwrap_or_else(|| format!("latido@{}", host()));
    let host = from.rsplit_once('@').map_or("localhost", |(_, host)| host).to_owned();
    let sender =
        Mailbox { name: Some("Latido".to_owned()), ..mailbox(&from).map_err(|_| refused(&from))? };
    let mut builder: MessageBuilder = lettre::Message::builder()
        .from(sender)
        .subject(format!("[{}] {}", message.cluster, message.title))
        .message_id(Some(format!("<{}@{host}>", message.id)))
        .date_now();
    for to in &mail.to {
        builder = builder.to(mailbox(to).map_err(|_| refused(to))?);
    }
    // No automatic answers (RFC 3834).
    let mut lines = vec![("Auto-Submitted", "auto-generated")];
    lines.extend((message.importance == Importance::Urgent).then_some(("X-Priority", "1")));
    for (name, value) in lines {
        let name = HeaderName::new_from_ascii_str(name);
        builder = builder.raw_header(HeaderValue::new(name, value.to_owned()));
    }
    let text = format!("{}\n\n{}\n", message.title, message.text);
    let letter = builder.header(ContentType::TEXT_PLAIN).body(text);
    letter.map_err(|error| HttpError::Refused(msg!(mail_not_built, error = error.to_string())))
}

fn host() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    if name.is_empty() { "localhost".to_owned() } else { name }
}

async fn transport(
    mail: &Mail,
    server: &str,
) -> Result<AsyncSmtpTransport<Tokio1Executor>, HttpError> {
    let usual = match mail.security {
        Security::StartTls => 587,
        Security::Tls => 465,
        Security::None => 25,
    };
    let (host, port) = split(server, usual);
    let encrypted = || {
        let mut parameters = TlsParameters::builder(host.to_owned());
        if let Some(ca) = &mail.ca {
            let certificate = Certificate::from_pem(ca.text.as_bytes())
                .map_err(|_| HttpError::Refused(msg!(tls_no_certificate, file = ca.file)))?;
            parameters = parameters.add_root_certificate(certificate);
        }
        parameters.build().map_err(|error| HttpError::Refused(error.to_string().into()))
    };
    let tls = match mail.security {
        Security::StartTls => Tls::Required(encrypted()?),
        Security::Tls => Tls::Wrapper(encrypted()?),
        Security::None => Tls::None,
    };
    // The certificate is checked against the name all the same.
    let place = resolve::stand_in(host).await.map_or_else(|| host.to_owned(), |it| it.to_string());
    let mut builder = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(place)
        .port(port)
        .tls(tls)
        .timeout(Some(PATIENCE));
    if let Some(login) = &mail.login {
        builder = builder.credentials(Credentials::new(login.user.clone(), login.password.clone()));
    }
    Ok(builder.build())
}

/// `smtp.example.org:2525`, `[2001:db8::1]:25`
pub(super) fn split(server: &str, usual: u16) -> (&str, u16) {
    let (host, port) = match server.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (host, port.parse().unwrap_or(usual))
        }
        _ => (server, usual),
    };
    (host.trim_start_matches('[').trim_end_matches(']'), port)
}

fn explain(error: &lettre::transport::smtp::Error, mail: &Mail) -> HttpError {
    if let Some(refusal) = trust::refusal(error) {
        return refusal;
    }
    let why = super::incident::clean(&error.to_string());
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
    if error.is_client() || error.is_tls() {
        return HttpError::Refused(msg!(mail_check_security, why));
    }
    HttpError::Later(msg!(http_unreachable, why))
}

async fn by_sendmail(letter: &lettre::Message) -> Result<(), HttpError> {
    let Some(program) = Mail::SENDMAIL.iter().find(|path| Path::new(path).exists()) else {
        let why = msg!(mail_no_sendmail);
        return Err(HttpError::Refused(why));
    };
    let mut command = Command::new(program);
    // A line with one dot ends nothing.
    command.arg("-i");
    if let Some(from) = letter.envelope().from() {
        command.arg("-f").arg(from);
    }
    command.arg("--").args(letter.envelope().to().iter().map(ToString::to_string));
    // Programs get lines as this system ends them.
    let text = String::from_utf8_lossy(&letter.formatted()).replace("\r\n", "\n");
    super::program::feed(command, text.into_bytes()).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_becomes_a_line_of_the_head() {
        let nasty = "web\r\nBcc: all@example.org\r\n\r\n<b>ü";
        let message = Notification {
            title: super::super::incident::clean(nasty),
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
        let text = String::from_utf8(letter(&mail, &message).expect("a letter").formatted());
        let text = text.expect("a mail is plain letters");
        let (head, _) = text.split_once("\r\n\r\n").expect("a head");
        assert!(!head.to_lowercase().contains("\nbcc:"), "{head}");
        assert!(head.contains("\r\nAuto-Submitted: auto-generated"), "{head}");
    }

    #[test]
    fn internationalised_domains_are_accepted() {
        // The second ends in a combining mark, for which `idna` needs its Unicode tables.
        for address in ["ana@españa.example", "ana@บ้านใหม่.example"] {
            let mail = Mail {
                to: vec![address.into()],
                from: Some(address.into()),
                server: None,
                security: Security::None,
                login: None,
                ca: None,
            };
            let letter = letter(&mail, &Notification::default()).expect(address);
            assert_eq!(letter.envelope().to()[0].to_string(), address);
        }
    }

    #[test]
    fn servers_are_taken_apart() {
        assert_eq!(split("smtp.example.org", 587), ("smtp.example.org", 587));
        assert_eq!(split("smtp.example.org:2525", 587), ("smtp.example.org", 2525));
        assert_eq!(split("[2001:db8::1]:25", 587), ("2001:db8::1", 25));
        assert_eq!(split("[2001:db8::1]", 587), ("2001:db8::1", 587));
        assert_eq!(split("2001:db8::1", 587), ("2001:db8::1", 587));
    }
}
