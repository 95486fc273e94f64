//! Log lines of resources and fence devices that are events, too: `status`, the page and the
//! history show them.
use super::Logger;
use latido_api::Level;
use latido_messages::{Message, msg};
use std::sync::OnceLock;

/// The daemon's logger; a command that starts or fences something has none.
pub(super) static LOGGER: OnceLock<Logger> = OnceLock::new();

/// Logs `label: message` as an event. The label names a resource (`web/nginx`), a group, or a fence
/// device.
pub fn log_event(level: Level, label: &str, message: &Message) {
    log_about(level, label, msg!(labelled, label, text = message));
}

/// The same for a message that has the label in its own text.
pub(crate) fn log_about(level: Level, label: &str, message: Message) {
    log(level, Some(label), message);
}

/// The same for what concerns the whole node.
pub(crate) fn log_node_event(level: Level, message: Message) {
    log(level, None, message);
}

fn log(level: Level, label: Option<&str>, message: Message) {
    match (LOGGER.get(), level) {
        (Some(logger), _) => logger.event(level, label, message),
        (None, Level::Error) => log::error!("{message}"),
        (None, Level::Warning) => log::warn!("{message}"),
        (None, _) => log::info!("{message}"),
    }
}
