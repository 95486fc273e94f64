//! The web companion's requests to the engine.
use latido_api::{ControlRequest, Order};

/// What it works by.
pub(super) fn request() -> ControlRequest {
    ControlRequest::of(Order::Desk)
}

/// How the cluster is, as this node sees it.
pub(super) fn status() -> ControlRequest {
    ControlRequest::of(Order::Status)
}

/// What has happened since, and whatever follows.
pub(super) fn events(since: u64) -> ControlRequest {
    ControlRequest { since: Some(since), follow: true, ..ControlRequest::of(Order::Events) }
}
