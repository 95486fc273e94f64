//! Notification channels.
use super::{mail, mqtt, program, webhook};
use crate::http::{self, HttpError};
use latido_config::{Notify, NotifyMethod};
use latido_incidents::notify::{Notification, NotifyChannel, digest};
use latido_messages::{Message, msg};
use std::time::Duration;

/// Timeout for one delivery attempt.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The configured channels, with unique ids and labels.
pub(super) fn all(notify: &[Notify]) -> Vec<NotifyChannel> {
    let mut channels: Vec<NotifyChannel> = Vec::new();
    for notify in notify {
        let (target, label) = describe(&notify.way);
        let filters = [&notify.events[..], &notify.groups[..]].concat().join(" ");
        let mut id = digest(&format!("{target}\n{filters}"));
        let (mut shown, mut count) = (label.clone(), 1);
        while channels.iter().any(|channel| channel.id == id || channel.label == shown) {
            count += 1;
            shown = msg!(channel_numbered, label, count);
            if channels.iter().any(|channel| channel.id == id) {
                id = digest(&format!("{id} {count}"));
            }
        }
        channels.push(NotifyChannel { id, label: shown, notify: notify.clone() });
    }
    channels
}

/// Makes one delivery attempt.
///
/// # Errors
/// Delivery was not confirmed.
pub(super) async fn send(channel: &NotifyChannel, message: &Notification) -> Result<(), HttpError> {
    let attempt = async {
        match &channel.notify.way {
            NotifyMethod::Mail(mail) => mail::send(mail, message).await,
            NotifyMethod::Webhook(hook) => webhook::call(hook, message).await,
            NotifyMethod::Mqtt(mqtt) => mqtt::send(mqtt, message).await,
            NotifyMethod::Exec { command } => program::run(command, message).await,
            NotifyMethod::Ping { url, .. } => http::ping(url).await,
        }
    };
    let late = || {
        let why = msg!(http_timeout);
        Err(HttpError::Later(why))
    };
    let result = tokio::time::timeout(TIMEOUT, attempt).await.unwrap_or_else(|_| late());
    result.map_err(|error| error.without(&channel.notify.way.secrets()))
}

/// A string that identifies the destination, and its display name.
fn describe(method: &NotifyMethod) -> (String, Message) {
    match method {
        NotifyMethod::Mail(mail) => {
            let to = mail.to.join(", ");
            (format!("mail {to}"), msg!(channel_mail, to))
        }
        NotifyMethod::Webhook(hook) => {
            let host = http::host(&hook.url);
            // Include the secret's hash: a different secret may mean a different recipient.
            let secret = hook.secret.as_ref().map_or("", |secret| &secret.text);
            let target = format!("webhook {} {}", hook.url, digest(secret));
            (target, msg!(channel_webhook, host))
        }
        NotifyMethod::Mqtt(mqtt) => {
            let target = format!("mqtt {} {}", mqtt.broker, mqtt.topic);
            (target, msg!(channel_mqtt, broker = http::host(&mqtt.broker)))
        }
        NotifyMethod::Exec { command } => {
            let program = latido_config::Redacted::program(command);
            (format!("exec {}", command.join(" ")), format!("exec {program}").into())
        }
        NotifyMethod::Ping { url, .. } => {
            (format!("ping {url}"), msg!(channel_ping, host = http::host(url)))
        }
    }
}
