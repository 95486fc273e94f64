//! Logging: log lines, and the last events for `latido status`.
//!
//! The engine hands over [`Notice`]s, small `Copy` values, through a bounded queue; one thread
//! makes sentences of them and writes them wherever the configuration says. Nobody who has
//! something to say ever waits: what does not fit is counted, and the count is told.
mod groups;
mod health;
mod heartbeat;
mod keys;
mod limit;
mod nodes;
mod record;
mod sink;
pub mod systemd;
mod text;
mod thread;

pub use heartbeat::{daemon as heartbeat_line, link_word};
pub use keys::{origin, other_cluster};
pub(crate) use record::EventNames;
pub use sink::{LogSettings, stderr};
pub use sink::{ago, short_date, stamp_at};
#[cfg(test)]
pub(crate) use text::samples;
pub use text::{LogMessage, event};
pub use thread::{History, Logger, NoticeSender, PastEvent, start};

use crate::reachability::Origin;
use latido_core::id::LinkId;
use latido_core::io::Event;
use latido_core::time::Duration;

/// Something worth telling, from the engine. `Copy`, so that handing it over allocates nothing.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Notice {
    /// The core's.
    Core(Event),
    /// A link cannot be opened or was lost, with the kernel's `errno`.
    LinkTrouble(LinkId, i32),
    /// Another cluster has our name and our key; its frames come from there.
    CopyFrom(LinkId, Origin),
    /// The engine's turn came this much too late.
    Overslept(Duration),
    /// The supervisor is gone: nobody starts the engine again if it dies.
    SupervisorGone,
    /// The runtime directory could not be written, with the kernel's `errno`.
    CannotRemember(i32),
    /// The engine was asked to end by a signal.
    AskedToEnd,
    /// This node's role in a group that has notify programs.
    Role(latido_core::id::GroupId, latido_core::tracking::GroupRole),
}
