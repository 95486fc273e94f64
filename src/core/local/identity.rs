//! This node's incarnation, and its renewal after another machine has used the same name.
//!
//! Peers ignore an incarnation once a newer one has replaced it. So of two machines with one name,
//! they hear only one. When that one is gone, a replaced one needs a new
//! incarnation to be heard again.
use crate::context::Context;
use crate::effects::Effects;
use crate::id::{Incarnation, NodeId};
use crate::io::{Event, Output};
use crate::local::LocalNode;
use crate::time::{Duration, Instant};

/// The least time between a start and a renewal, which prevents a restart loop.
const RENEWED_AFTER: Duration = Duration::from_millis(10_000);

/// Whether this machine was cloned while running, as shown by a frame that it did not send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum CloneState {
    Unique,
    Detected,
    RestartRequested,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum IncarnationRenewal {
    NotNeeded,
    Due(Instant),
    Requested(Instant),
}

#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct OwnIdentity {
    incarnation: Incarnation,
    /// The incarnation whose memory this one has read.
    predecessor: Option<Incarnation>,
    cloned: CloneState,
    renewal: IncarnationRenewal,
}

impl OwnIdentity {
    pub(super) fn new(incarnation: Incarnation) -> OwnIdentity {
        OwnIdentity {
            incarnation,
            predecessor: None,
            cloned: CloneState::Unique,
            renewal: IncarnationRenewal::NotNeeded,
        }
    }
}

impl LocalNode {
    pub(crate) fn incarnation(&self) -> Incarnation {
        self.identity.incarnation
    }

    pub(crate) fn predecessor(&self) -> Option<Incarnation> {
        self.identity.predecessor
    }

    pub(crate) fn set_predecessor(&mut self, predecessor: Incarnation) {
        self.identity.predecessor = Some(predecessor);
    }

    pub(crate) fn is_cloned(&self) -> bool {
        self.identity.cloned != CloneState::Unique
    }

    /// A frame from `node` has shown that a copy of this process runs elsewhere.
    pub(crate) fn note_clone(&mut self, node: NodeId, fx: &mut Effects) {
        fx.emit(Event::Clone(node));
        if !self.is_cloned() {
            self.identity.cloned = CloneState::Detected;
        }
    }

    /// Plans or cancels a renewal. `is_shut_out`: a peer ignores this node in favour of a machine
    /// that is gone.
    pub(crate) fn watch_renewal(&mut self, cx: &Context<'_>, is_shut_out: bool, fx: &mut Effects) {
        self.identity.renewal = match self.identity.renewal {
            IncarnationRenewal::NotNeeded if is_shut_out => {
                // Add a random delay, so that two machines of one name do not renew together.
                let delay = fx.random_delay(cx.config.dead);
                IncarnationRenewal::Due((self.started + RENEWED_AFTER).max(cx.now) + delay)
            }
            IncarnationRenewal::Due(_) if !is_shut_out => IncarnationRenewal::NotNeeded,
            unchanged => unchanged,
        };
    }

    /// The request to restart with a new incarnation, once.
    pub(crate) fn poll_restart(&mut self, now: Instant) -> Option<Output> {
        if self.identity.cloned == CloneState::Detected {
            self.identity.cloned = CloneState::RestartRequested;
            return Some(Output::Restart);
        }
        if let IncarnationRenewal::Due(at) = self.identity.renewal
            && now >= at
        {
            self.identity.renewal = IncarnationRenewal::Requested(at);
            return Some(Output::Renew);
        }
        None
    }
}
