//! Checks of the prerequisites of notifications: programs, passwords and certificates that are
//! missing on this machine, and secrets that everybody can read.
use super::local_machine::HostFinding;
use latido_config::{Login, Mail, NodeConfig, NotifyMethod};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Warnings about the `[[notify]]` and `[[ddns]]` tables.
pub(super) fn look(config: &NodeConfig) -> Vec<HostFinding> {
    let mut found = Vec::new();
    for ddns in &config.desk.ddns {
        found.extend(secret_file(&ddns.login.password_file));
        let ca = ddns.ca.as_ref();
        found.extend(ca.and_then(|ca| missing(&ca.file, "name the certificate of the authority")));
    }
    for notify in &config.desk.notify {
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
        found.extend(ca.and_then(|ca| missing(&ca.file, "name the certificate of the authority")));
    }
    found
}

fn sendmail() -> Option<HostFinding> {
    let there = Mail::SENDMAIL.iter().any(|path| Path::new(path).exists());
    let message = "this machine has no `sendmail`: this mail cannot be sent";
    let cure = "install a mail server (such as nullmailer), or name one: `server = \"smtp.…\"`";
    (!there).then(|| HostFinding::warning("mail", message, cure))
}

/// The desk has no rights: what only root may run, it may not.
fn runnable(program: &str) -> Option<HostFinding> {
    let mode = match std::fs::metadata(program) {
        Ok(metadata) if metadata.is_file() => metadata.mode(),
        _ => {
            let message = format!("there is no program {program} on this machine");
            return Some(HostFinding::warning(program, message, "install it, or correct its name"));
        }
    };
    let message = format!("{program} cannot be run by the user without rights that tells people");
    (mode & 0o001 == 0)
        .then(|| HostFinding::warning(program, message, format!("`chmod o+rx {program}`")))
}

/// A file that is not there.
pub(super) fn missing(path: &Path, cure: &str) -> Option<HostFinding> {
    let error = std::fs::metadata(path).err().filter(|why| why.kind() == ErrorKind::NotFound)?;
    let path = path.display().to_string();
    Some(HostFinding::warning(&path, format!("{path}: {error}"), cure))
}

/// A secret that is not there, or is none.
pub(super) fn secret_file(path: &Path) -> Option<HostFinding> {
    if let Some(found) = missing(path, "write the secret there, and `chmod 600` it") {
        return Some(found);
    }
    let metadata = std::fs::metadata(path).ok()?;
    let path = path.display().to_string();
    // With its quotes: another path may begin with the same words.
    let word = format!("\"{path}\"");
    if !metadata.is_file() || metadata.len() == 0 {
        let what = if metadata.is_file() { "is empty" } else { "is no file" };
        let message = format!("{path} {what}: it is to hold a secret");
        return Some(HostFinding::warning(
            &word,
            message,
            "write the secret into a file, and name that",
        ));
    }
    let open = metadata.mode() & 0o007 != 0;
    let message = format!("everybody on this machine can read or change {path}: it holds a secret");
    open.then(|| HostFinding::warning(&word, message, format!("`chmod 600 {path}`")))
}
