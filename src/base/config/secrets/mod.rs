//! Secrets that are written in the configuration: passwords and tokens in URLs, arguments,
//! parameters, variables, headers and sent text.
//!
//! They can get out in two ways. Latido describes a setting: [`Redacted`] prints only the parts
//! that are known to be harmless. Or a program, a server or a diagnostic quotes it:
//! [`SecretFinder`] collects the parts that look like secrets, to remove them from such text.
mod file;
mod finder;
mod redacted;
mod words;

pub use file::FileSecrets;
pub use finder::SecretFinder;
pub use redacted::Redacted;
pub use words::command_words;

use super::monitor::Service;
use super::{Check, CheckKind, NodeConfig, NotifyMethod, Webhook};
use latido_messages::Secrets;

impl NodeConfig {
    /// The secrets of all settings, without those in other files.
    pub fn secrets(&self) -> Secrets {
        FileSecrets::of(&super::migrate(self)).into_secrets()
    }
}

impl Check {
    /// The secrets that the check's program or server may quote.
    pub fn secrets(&self) -> Secrets {
        let mut finder = SecretFinder::default();
        match &self.kind {
            CheckKind::Http { url, .. } => finder.url(url),
            CheckKind::Exec { command, .. } => finder.command(command),
            _ => {}
        }
        self.options.send.iter().for_each(|text| finder.text(text));
        finder.finish()
    }
}

impl NotifyMethod {
    /// The secrets that the channel's program or server may quote, including those read from files.
    pub fn secrets(&self) -> Secrets {
        let mut finder = SecretFinder::default();
        match self {
            NotifyMethod::Mail(mail) => {
                mail.server.iter().for_each(|server| finder.url(server));
                mail.login.iter().for_each(|login| finder.secret(&login.password));
            }
            NotifyMethod::Webhook(hook) => return hook.secrets(),
            NotifyMethod::Mqtt(mqtt) => {
                finder.url(&mqtt.broker);
                mqtt.login.iter().for_each(|login| finder.secret(&login.password));
            }
            NotifyMethod::Exec { command } => finder.command(command),
            NotifyMethod::Ping { url, .. } => finder.private_url(url),
        }
        finder.finish()
    }
}

impl Webhook {
    /// The secrets that the server may quote, including the one read from a file.
    pub fn secrets(&self) -> Secrets {
        let mut finder = SecretFinder::default();
        finder.private_url(&self.url);
        finder.text(&self.template);
        self.headers.iter().for_each(|(name, value)| finder.named(name, value));
        self.secret.iter().for_each(|file| finder.secret(&file.text));
        finder.finish()
    }
}

impl Service {
    /// The secrets that the service's monitor and alerts may quote.
    pub fn secrets(&self) -> Secrets {
        let mut finder = SecretFinder::default();
        self.alerts().chain(self.settings.text("monitor")).for_each(|line| finder.line(line));
        let variables = self.environment.iter().filter_map(|line| line.split_once('='));
        variables.for_each(|(name, value)| finder.named(name, value));
        finder.finish()
    }
}
