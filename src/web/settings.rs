//! What the desk asks the engine for.
use latido_api::{Order, Request};

/// What it works by.
pub(super) fn request() -> Request {
    Request::of(Order::Desk)
}

/// How the cluster is, as this node sees it.
pub(super) fn status() -> Request {
    Request::of(Order::Status)
}

/// What has happened since, and whatever follows.
pub(super) fn events(since: u64) -> Request {
    Request { since: Some(since), follow: true, ..Request::of(Order::Events) }
}
