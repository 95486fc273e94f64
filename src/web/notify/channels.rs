//! Notification channels.
use super::super::http::{self, HttpError};
use super::message::Notification;
use super::{mail, mqtt, program, webhook};
use latido_config::{Notify, NotifyMethod};
use latido_messages::{Message, msg};
use sha2::{Digest, Sha256};
use std::fmt::Write as _;
use std::time::Duration;

/// Longest time for one try, in seconds.
const PATIENCE: Duration = Duration::from_secs(30);

/// One `[[notify]]`.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct NotifyChannel {
    /// The same on all nodes that have the same one.
    pub(super) id: String,
    /// For people. Without secrets: the address of a webhook may be one.
    pub(super) label: Message,
    pub(super) notify: Notify,
}

/// A short name for a text: the same on every machine.
pub(super) fn digest(text: &str) -> String {
    let hash = Sha256::digest(text.as_bytes());
    hash.iter().take(8).fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

impl NotifyChannel {
    /// All ways of a configuration.
    pub(super) fn all(notify: &[Notify]) -> Vec<NotifyChannel> {
        let mut ways: Vec<NotifyChannel> = Vec::new();
        for notify in notify {
            let (target, label) = name(&notify.way);
            let wishes = [&notify.events[..], &notify.groups[..]].concat().join(" ");
            let mut id = digest(&format!("{target}\n{wishes}"));
            let (mut shown, mut count) = (label.clone(), 1);
            while ways.iter().any(|way| way.id == id || way.label == shown) {
                count += 1;
                shown = msg!(channel_numbered, label, count);
                if ways.iter().any(|way| way.id == id) {
                    id = digest(&format!("{id} {count}"));
                }
            }
            ways.push(NotifyChannel { id, label: shown, notify: notify.clone() });
        }
        ways
    }

    /// Whether it gets messages; a ping says only that the cluster lives.
    pub(super) fn is_told(&self) -> bool {
        !matches!(self.notify.way, NotifyMethod::Ping { .. })
    }

    /// Tells people by it, once.
    ///
    /// # Errors
    /// Why they may not have been told.
    pub(super) async fn tell(&self, message: &Notification) -> Result<(), HttpError> {
        let told = async {
            match &self.notify.way {
                NotifyMethod::Mail(mail) => mail::send(mail, message).await,
                NotifyMethod::Webhook(hook) => webhook::call(hook, message).await,
                NotifyMethod::Mqtt(mqtt) => mqtt::tell(mqtt, message).await,
                NotifyMethod::Exec { command } => program::run(command, message).await,
                NotifyMethod::Ping { url, .. } => http::ping(url).await,
            }
        };
        let late = || {
            let why = msg!(http_timeout);
            Err(HttpError::Later(why))
        };
        tokio::time::timeout(PATIENCE, told).await.unwrap_or_else(|_| late())
    }
}

/// What it leads to, and how people call it.
fn name(way: &NotifyMethod) -> (String, Message) {
    match way {
        NotifyMethod::Mail(mail) => {
            let to = mail.to.join(", ");
            (format!("mail {to}"), msg!(channel_mail, to))
        }
        NotifyMethod::Webhook(hook) => {
            let host = http::host(&hook.url);
            // With another secret it leads to somebody else.
            let secret = hook.secret.as_ref().map_or("", |secret| &secret.text);
            let target = format!("webhook {} {}", hook.url, digest(secret));
            (target, msg!(channel_webhook, host))
        }
        NotifyMethod::Mqtt(mqtt) => {
            let target = format!("mqtt {} {}", mqtt.broker, mqtt.topic);
            (target, msg!(channel_mqtt, broker = mqtt.broker))
        }
        NotifyMethod::Exec { command } => {
            let program = command.first().cloned().unwrap_or_default();
            (format!("exec {}", command.join(" ")), format!("exec {program}").into())
        }
        NotifyMethod::Ping { url, .. } => {
            (format!("ping {url}"), msg!(channel_ping, host = http::host(url)))
        }
    }
}
