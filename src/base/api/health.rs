//! The health of a group in a report. The core computes it, and every view shows the same value.
use super::report::{GroupReport, Report};
use super::{Names, span_message};
pub use crate::report::HealthReport;
use latido_core::health::HealthReason;
pub use latido_core::health::HealthState;
use latido_core::id::{GroupId, NodeId};
use latido_core::time::Duration;
use latido_messages::{Message, msg};

impl HealthReport {
    /// Whether the report omits the state.
    pub fn is_unsaid(&self) -> bool {
        self.state.is_unsaid()
    }

    /// Whether both nodes have all the data that the group's resources replicate.
    pub fn is_replicated(&self) -> bool {
        self.volumes.iter().all(|it| it.state == crate::volumes::VolumeState::InSync)
    }

    /// Whether clients are without service although the group was not stopped on purpose.
    pub fn is_outage(&self) -> bool {
        use HealthState::{Down, Failing, Starting};
        matches!(self.state.known(), Some(Starting | Failing | Down))
    }

    /// Whether there is an outage that needs attention, unlike a brief switchover or restart. A
    /// drill has its own time limit.
    pub fn is_alarming(&self) -> bool {
        let is_long = self.since_s >= PLANNED_GRACE_S && self.drill.is_none();
        self.is_outage() && (!self.planned || is_long)
    }
}

/// After this many seconds, a planned outage counts as a problem and an incident.
pub const PLANNED_GRACE_S: u64 = 10;

/// The keyword for a reason in reports and events.
pub fn reason_word(reason: HealthReason) -> &'static str {
    match reason {
        HealthReason::Check(_) => "check",
        HealthReason::Resource(_) => "resource",
        HealthReason::Unreachable => "unreachable",
        HealthReason::Starting | HealthReason::NoAnswerYet(_) => "starting",
        HealthReason::Restart(_) => "restart",
        HealthReason::Unchecked => "unchecked",
        HealthReason::Switchover => "hand-over",
        HealthReason::Drill => "drill",
        HealthReason::Maintenance => "maintenance",
        HealthReason::Stalled => "stalled",
        HealthReason::Shutdown => "shutdown",
        HealthReason::ByHand => "by-hand",
        HealthReason::Boot => "boot",
        HealthReason::OwnerDead(_) => "node-dead",
        HealthReason::StartFailed => "start-failed",
        HealthReason::StopFailed => "stop-failed",
        HealthReason::NoQuorum => "lease-over",
        HealthReason::Condition => "unsuited",
        HealthReason::TwoOwners => "rival",
        HealthReason::BetterFiles => "better-files",
        HealthReason::Tracking => "tracking",
        HealthReason::Outside => "outside",
        HealthReason::Frozen => "frozen",
        HealthReason::NoProof => "no-proof",
        HealthReason::Notify => "notify",
        HealthReason::AddressConflict => "address-conflict",
        HealthReason::NoNode => "nowhere",
        HealthReason::CutOff => "cut-off",
        HealthReason::Silent(_) => "silent",
    }
}

/// Whether an outage with this cause is planned.
pub fn is_planned(cause: &str) -> bool {
    ["starting", "restart", "hand-over", "connected", "shutdown", "by-hand", "boot"]
        .contains(&cause)
        || ["drill", "maintenance"].contains(&cause)
}

/// A short description of a reason.
pub fn reason_message(
    reason: HealthReason,
    (group, owner): (GroupId, Option<NodeId>),
    names: &Names,
) -> Message {
    let node = owner.map(|node| names.node(node));
    let name = |place: u16| {
        let resources = names.resources.get(group.index());
        // The owner may already have a newer configuration with more resources.
        let number = || msg!(health_resource_number, number = usize::from(place) + 1);
        let known = resources.and_then(|all| all.get(usize::from(place)));
        known.map_or_else(number, |name| Message::from(name.clone()))
    };
    match reason {
        HealthReason::Check(place) => msg!(health_check, resource = name(place), node),
        HealthReason::Resource(place) => msg!(health_resource, resource = name(place), node),
        HealthReason::Unreachable => msg!(health_unreachable, node),
        HealthReason::Starting => msg!(health_starting, node),
        HealthReason::NoAnswerYet(place) => msg!(health_no_answer, resource = name(place), node),
        HealthReason::Restart(place) => msg!(health_restart, resource = name(place), node),
        HealthReason::Unchecked => msg!(health_unchecked),
        HealthReason::Switchover => msg!(health_switchover),
        HealthReason::Drill => msg!(outage_drill),
        HealthReason::Maintenance => msg!(outage_maintenance),
        HealthReason::Stalled => msg!(health_stalled, node),
        HealthReason::Shutdown => msg!(health_shutdown, node),
        HealthReason::ByHand => msg!(health_by_hand),
        HealthReason::Boot => msg!(health_boot),
        HealthReason::OwnerDead(dead) => msg!(health_owner_dead, node = names.node(dead)),
        HealthReason::StartFailed => msg!(health_start_failed, node),
        HealthReason::StopFailed => msg!(health_stop_failed, node),
        HealthReason::NoQuorum => msg!(health_no_quorum, node),
        HealthReason::Condition => msg!(health_condition),
        HealthReason::TwoOwners => msg!(health_two_owners),
        HealthReason::BetterFiles => msg!(health_better_files),
        HealthReason::Tracking => msg!(health_tracking, node),
        HealthReason::Frozen => msg!(health_frozen),
        HealthReason::NoProof => msg!(health_no_proof),
        HealthReason::Outside => msg!(health_outside, node),
        HealthReason::Notify => msg!(health_notify, node),
        HealthReason::AddressConflict => msg!(health_address_conflict),
        HealthReason::NoNode => msg!(health_no_node),
        HealthReason::CutOff => msg!(health_cut_off),
        HealthReason::Silent(silent) => msg!(health_silent, node = names.node(silent)),
    }
}

/// The problem of a group whose clients are without service.
pub(super) fn problem(group: &GroupReport, report: &Report) -> Option<Message> {
    let GroupReport { name, health, owner, .. } = group;
    health.is_alarming().then(|| {
        let lasts = span_message(Duration::from_millis(health.since_s.saturating_mul(1000)));
        let (why, node) = (report.messages.get(&health.why), owner.as_deref());
        // Do not point to a node's `latido resource list` for reasons that it does not show.
        use HealthReason::{AddressConflict, Frozen, Notify, Outside, Tracking};
        let unlisted = [Tracking, Outside, Notify, AddressConflict, Frozen];
        let node = node.filter(|_| !unlisted.map(reason_word).contains(&health.reason.as_str()));
        msg!(health_problem, group = name, lasts, why, node)
    })
}

/// A group's health in a few words: `web is serving on pi`.
pub fn health_line(group: &GroupReport, report: &Report) -> Message {
    let why = (!group.health.why.is_empty()).then(|| report.messages.get(&group.health.why));
    let (state, node) =
        (group.health.state.as_str(), group.owner.as_ref().filter(|_| why.is_none()));
    msg!(health_line, group = group.name, state, node, why)
}
