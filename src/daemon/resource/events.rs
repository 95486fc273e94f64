//! Logging of resource warnings and errors to the event history.
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_messages::Message;

/// Logs a warning. `label`: the resource (`web/nginx`), or its group.
pub(super) fn log_warning(label: &str, message: &Message) {
    log_event(Level::Warning, label, message);
}

pub(super) fn log_error(label: &str, message: &Message) {
    log_event(Level::Error, label, message);
}
