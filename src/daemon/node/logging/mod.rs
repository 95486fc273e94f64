//! Logging: log lines, and the last events for `latido status`.
//!
//! The engine passes [`Notice`]s through a bounded queue. One thread formats them and writes them
//! to the configured destinations. Logging never blocks: if the queue is full, entries are dropped
//! and their number is logged.
mod heartbeat;
mod limit;
mod origin;
mod periods;
mod sink;
pub mod systemd;
mod text;
mod thread;

pub use heartbeat::{daemon as heartbeat_line, link_word};
pub(crate) use latido_incidents::EventNames;
pub use latido_incidents::texts::other_cluster;
pub use origin::origin;
pub use periods::PeriodFile;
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

/// An event from the engine. `Copy`, so that queueing it does not allocate.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Notice {
    /// An event of the core.
    Core(Event),
    /// A link cannot be opened or was lost, with the kernel's `errno`.
    LinkProblem(LinkId, i32),
    /// Frames from this source belong to another cluster with our name and key.
    CopyFrom(LinkId, Origin),
    /// The event loop woke up this much too late.
    Overslept(Duration),
    /// The supervisor has exited, so the engine would not be restarted after a crash.
    SupervisorGone,
    /// The runtime directory could not be written, with the kernel's `errno`.
    CannotRemember(i32),
    /// The engine received a termination signal.
    AskedToEnd,
    /// This node's role in a group that has notify programs.
    Role(latido_core::id::GroupId, latido_core::tracking::GroupRole),
}
