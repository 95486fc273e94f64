//! The state of this node itself. It decides when the wait at start-up ends, how a shutdown
//! proceeds, and when the node needs a new incarnation.
mod identity;
mod shutdown;
pub(crate) mod startup_wait;

use crate::effects::Effects;
use crate::effects::watched::{Saved, SavedUrgent, Urgent};
use crate::id::Incarnation;
use crate::local::identity::OwnIdentity;
use crate::local::shutdown::ShutdownStep;
use crate::local::startup_wait::StartupWait;
use crate::time::Instant;
use core::hash::{Hash, Hasher};

/// This node's identity, modes and life cycle.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct LocalNode {
    identity: OwnIdentity,
    standby: SavedUrgent<bool>,
    in_maintenance: bool,
    started: Instant,
    startup: StartupWait,
    /// The wait at start-up is over, and groups may be claimed.
    ready: Saved<bool>,
    /// After a stall of this process, the silence of peers means nothing before this time.
    silence_counts_from: Instant,
    shutdown: Urgent<ShutdownStep>,
}

impl LocalNode {
    pub(crate) fn new(incarnation: Incarnation, now: Instant) -> LocalNode {
        LocalNode {
            identity: OwnIdentity::new(incarnation),
            standby: SavedUrgent::new(false),
            in_maintenance: false,
            started: now,
            startup: StartupWait::new(now),
            ready: Saved::new(false),
            silence_counts_from: now,
            shutdown: Urgent::new(ShutdownStep::Running),
        }
    }

    pub(crate) fn is_standby(&self) -> bool {
        *self.standby
    }

    pub(crate) fn set_standby(&mut self, on: bool, fx: &mut Effects) {
        *self.standby.edit(fx) = on;
    }

    pub(crate) fn restore_standby(&mut self, on: bool) {
        *self.standby.quietly() = on;
    }

    pub(crate) fn in_maintenance(&self) -> bool {
        self.in_maintenance
    }

    /// Enters or leaves maintenance. Returns whether that is a change.
    pub(crate) fn set_maintenance(&mut self, on: bool) -> bool {
        core::mem::replace(&mut self.in_maintenance, on) != on
    }

    pub(crate) fn started(&self) -> Instant {
        self.started
    }

    pub(crate) fn silence_counts_from(&self) -> Instant {
        self.silence_counts_from
    }

    pub(crate) fn ignore_silence_until(&mut self, end: Instant) {
        self.silence_counts_from = end;
    }

    pub(crate) fn identify(&self, now: Instant, hasher: &mut impl Hasher) {
        let LocalNode {
            identity,
            standby,
            in_maintenance,
            started,
            startup,
            ready,
            silence_counts_from,
            shutdown,
        } = self;
        (identity, standby, in_maintenance, ready, shutdown).hash(hasher);
        // Hash only times that are still ahead; past ones affect no decision.
        (now < *silence_counts_from).then_some(silence_counts_from).hash(hasher);
        ((!ready.get()).then_some(started), startup.relevant(ready.get())).hash(hasher);
    }
}

#[cfg(test)]
mod tests;
