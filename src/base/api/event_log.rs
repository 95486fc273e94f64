//! Log lines of resources and fence devices that are also recorded as events, and so appear in
//! `status`, the status page and the history.
use crate::Level;
use latido_messages::{Message, msg};
use std::sync::OnceLock;

type EventReceiver = Box<dyn Fn(Level, Option<&str>, Message) + Send + Sync>;

/// The daemon's event logger. Unset in a command-line process that starts a resource or fences a
/// node.
static RECEIVER: OnceLock<EventReceiver> = OnceLock::new();

/// Sends this process's events, with their labels, to `receiver` instead of the `log` facade. Only
/// the first call has an effect.
pub fn set_receiver(receiver: impl Fn(Level, Option<&str>, Message) + Send + Sync + 'static) {
    let _ = RECEIVER.set(Box::new(receiver));
}

/// Logs `label: message` as an event. The label names a resource (`web/nginx`), a group, or a fence
/// device.
pub fn log_event(level: Level, label: &str, message: &Message) {
    log_about(level, label, msg!(labelled, label, text = message));
}

/// Like [`log_event`], for a message that already contains the label.
pub fn log_about(level: Level, label: &str, message: Message) {
    log(level, Some(label), message);
}

/// Like [`log_event`], for an event about the whole node.
pub fn log_node_event(level: Level, message: Message) {
    log(level, None, message);
}

fn log(level: Level, label: Option<&str>, message: Message) {
    match (RECEIVER.get(), level) {
        (Some(receiver), _) => receiver(level, label, message),
        (None, Level::Error) => log::error!("{message}"),
        (None, Level::Warning) => log::warn!("{message}"),
        (None, _) => log::info!("{message}"),
    }
}
