//! Checks of the prerequisites of notifications: missing programs, passwords and certificates, and
//! world-readable secrets.
use crate::Finding;
use latido_config::{Login, Mail, NodeConfig, NotifyMethod};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Warnings about the `[[notify]]` and `[[ddns]]` tables.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    for ddns in &config.web.ddns {
        found.extend(secret_file(&ddns.login.password_file));
        let ca = ddns.ca.as_ref();
        found.extend(ca.and_then(|ca| missing(&ca.file, "give the path of the CA certificate")));
    }
    for notify in &config.web.notify {
        let (login, secret, ca) = match &notify.way {
            NotifyMethod::Mail(mail) => {
                found.extend(mail.server.is_none().then(sendmail).flatten());
                (mail.login.as_ref(), None, mail.ca.as_ref())
            }
            NotifyMethod::Mqtt(mqtt) => (mqtt.login.as_ref(), None, mqtt.ca.as_ref()),
            NotifyMethod::Webhook(hook) => (None, hook.secret.as_ref(), hook.ca.as_ref()),
            NotifyMethod::Exec { command } => {
                found.extend(command.first().and_then(|program| runnable(program)));
                continue;
            }
            NotifyMethod::Ping { .. } => continue,
        };
        let password = |login: &Login| secret_file(&login.password_file);
        found.extend(login.and_then(password));
        found.extend(secret.and_then(|secret| secret_file(&secret.file)));
        found.extend(ca.and_then(|ca| missing(&ca.file, "give the path of the CA certificate")));
    }
    found
}

fn sendmail() -> Option<Finding> {
    let there = Mail::SENDMAIL.iter().any(|path| Path::new(path).exists());
    let message = "this machine has no `sendmail`: this mail cannot be sent";
    let fix = "install a mail server (such as nullmailer), or set `server = \"smtp.…\"`";
    (!there).then(|| Finding::warning("mail", message, fix))
}

/// Warns unless everybody may execute the program: the web companion is unprivileged.
fn runnable(program: &str) -> Option<Finding> {
    let mode = match std::fs::metadata(program) {
        Ok(metadata) if metadata.is_file() => metadata.mode(),
        _ => {
            let message = format!("program {program} does not exist on this machine");
            return Some(Finding::warning(program, message, "install it, or correct its name"));
        }
    };
    let message = format!("{program} is not executable by the unprivileged notification user");
    (mode & 0o001 == 0)
        .then(|| Finding::warning(program, message, format!("`chmod o+rx {program}`")))
}

/// Warns if a file does not exist.
pub(super) fn missing(path: &Path, fix: &str) -> Option<Finding> {
    let error = std::fs::metadata(path).err().filter(|why| why.kind() == ErrorKind::NotFound)?;
    let path = path.display().to_string();
    Some(Finding::warning(&path, format!("{path}: {error}"), fix))
}

/// Warns if a secret file is missing, empty or accessible to all users.
pub(super) fn secret_file(path: &Path) -> Option<Finding> {
    if let Some(found) = missing(path, "write the secret there, and `chmod 600` it") {
        return Some(found);
    }
    let metadata = std::fs::metadata(path).ok()?;
    let path = path.display().to_string();
    // Quoted, because another path may have this one as a prefix.
    let word = format!("\"{path}\"");
    if !metadata.is_file() || metadata.len() == 0 {
        let what = if metadata.is_file() { "is empty" } else { "is not a file" };
        let message = format!("{path} {what}: it must contain a secret");
        return Some(Finding::warning(
            &word,
            message,
            "write the secret to a file and give its path",
        ));
    }
    let open = metadata.mode() & 0o007 != 0;
    let message = format!("{path} contains a secret, but all local users can read or change it");
    open.then(|| Finding::warning(&word, message, format!("`chmod 600 {path}`")))
}
