//! The web companion's requests to the engine.
use latido_api::{ControlRequest, Order};

/// Requests the companion's settings.
pub(super) fn request() -> ControlRequest {
    ControlRequest::of(Order::Web)
}

pub(super) fn status() -> ControlRequest {
    ControlRequest::of(Order::Status)
}

/// Subscribes to all events after the number `since`.
pub(super) fn events(since: u64) -> ControlRequest {
    ControlRequest { since: Some(since), follow: true, ..ControlRequest::of(Order::Events) }
}
