//! The results of this node's own checks: its network, its resources and its tracked checks.
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::groups::JobKind;
use crate::groups::context::GroupContext;
use crate::health::HealthMonitor;
use crate::id::GroupId;
use crate::io::evidence::CopyFaults;
use crate::io::health::{HealthReason, HealthState, LocalHealth};
use crate::io::tracking::Tracking;
use crate::io::{Phase, StopReason};
use crate::mutation::{Mutation, on};
use crate::time::Instant;

/// Whether this node's network reaches a group's clients.
#[derive(Clone, Copy, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct ClientNetwork {
    is_up: Urgent<bool>,
}

impl Default for ClientNetwork {
    fn default() -> ClientNetwork {
        ClientNetwork { is_up: Urgent::new(true) }
    }
}

impl HealthMonitor {
    pub(crate) fn has_network(&self, id: GroupId) -> bool {
        *self.networks[id.index()].is_up
    }

    pub(crate) fn set_network(&mut self, id: GroupId, is_up: bool, fx: &mut Effects) {
        self.networks[id.index()].is_up.set(is_up, fx);
    }

    pub(crate) fn set_local_health(&mut self, id: GroupId, local: LocalHealth, fx: &mut Effects) {
        self.table.used = true;
        self.table.groups[id.index()].local.set(local, fx);
    }

    pub(crate) fn set_copies(&mut self, faults: CopyFaults, fx: &mut Effects) {
        fx.send_if(core::mem::replace(&mut self.copies, faults).frozen != faults.frozen);
    }

    pub(crate) fn has_restart_failed(&self, id: GroupId) -> bool {
        self.table.groups[id.index()].local.restart_failed
    }

    pub(crate) fn tracking(&self, id: GroupId) -> Tracking {
        *self.tracking[id.index()].0
    }

    /// Returns whether the result has changed.
    pub(crate) fn set_tracking(
        &mut self,
        id: GroupId,
        result: Tracking,
        since: Instant,
        fx: &mut Effects,
    ) -> bool {
        self.tracking[id.index()].1 = since;
        self.tracking[id.index()].0.set(result, fx)
    }

    /// Whether a tracked check of `id` fails here.
    fn fails_tracking(&self, id: GroupId) -> bool {
        matches!(self.tracking(id), Tracking::Failing | Tracking::Forbidden)
    }

    /// Whether a start of `id` must wait for the first result of a check.
    pub(crate) fn awaits_tracking(&self, id: GroupId) -> bool {
        self.tracking(id) == Tracking::Pending && !on(Mutation::StartsUnchecked)
    }

    /// Whether group `id` must stop on this node, even if no other node can take over.
    pub(crate) fn is_forbidden(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let is_forbidden = self.tracking(id) == Tracking::Forbidden;
        is_forbidden && !cx.local.in_maintenance() && !on(Mutation::StaysWhereForbidden)
    }

    /// Why the group is not serving on this node. `None` if it is serving or is not active here.
    pub(super) fn own_fault(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<HealthReason> {
        let group = cx.groups.get(id);
        let frozen = self.copies.frozen.contains(id).then_some(HealthReason::Frozen);
        let local = frozen.or(self.table.groups[id.index()].local.fault);
        let local = local.or(self.fails_tracking(id).then_some(HealthReason::Tracking));
        let local = local.or_else(|| self.observed_outage(cx, id, cx.config.me));
        let is_connected = self.has_network(id) && self.isolated_since(cx, id).is_none();
        let local = if is_connected { local } else { Some(HealthReason::Unreachable) };
        let failure = local.filter(|fault| fault.state() == HealthState::Failing);
        match (group.phase(), group.job().map(|job| job.kind)) {
            (Phase::Unknown | Phase::Stopped, _) => None,
            (Phase::Starting, _) => Some(HealthReason::Starting),
            (Phase::Running, Some(JobKind::Adopt)) => Some(HealthReason::Unchecked),
            (Phase::Running, _) => local,
            (Phase::Stopping, Some(JobKind::Stop(reason))) => failure.or(Some(stopped_for(reason))),
            (Phase::Stopping | Phase::Blocked, _) => Some(HealthReason::StopFailed),
        }
    }
}

/// The outage reason that corresponds to a stop reason.
const fn stopped_for(reason: StopReason) -> HealthReason {
    match reason {
        StopReason::HandOver | StopReason::Connected | StopReason::Failing => {
            HealthReason::Switchover
        }
        StopReason::NoProof => HealthReason::Unreachable,
        StopReason::LeaseOver => HealthReason::NoQuorum,
        StopReason::Rival(_) | StopReason::Contested | StopReason::Leftover => {
            HealthReason::TwoOwners
        }
        StopReason::StartFailed => HealthReason::StartFailed,
        StopReason::Shutdown => HealthReason::Shutdown,
        StopReason::Again => HealthReason::StopFailed,
        StopReason::ByHand => HealthReason::ByHand,
        StopReason::Unsuited => HealthReason::Condition,
        StopReason::Tracking => HealthReason::Tracking,
        StopReason::BetterFiles(_) => HealthReason::BetterFiles,
    }
}
