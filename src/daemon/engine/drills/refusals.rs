//! The reasons not to begin a drill. It must be safe in production, so a doubt refuses it.
use super::DrillView;
use latido_api::health::{HealthState, health_line};
use latido_api::placement::{advise, describe, rank_of};
use latido_api::report::GroupReport;
use latido_core::generation::Relation;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::id::GroupId;
use latido_core::replica::Integrity;
use latido_messages::{Message, msg};

/// A person has said that the node is not to be disturbed, or it cannot be asked.
const LASTING: Handicaps = Handicaps::of(&[
    Handicap::Absent,
    Handicap::ShuttingDown,
    Handicap::Standby,
    Handicap::Maintenance,
]);
/// The traces of an earlier failure. A drill is how a repair is tried.
const REPAIRED: Handicaps =
    Handicaps::of(&[Handicap::RetryPause, Handicap::HadTurn, Handicap::Failed]);
const UNFIT: Handicaps = Handicaps::VETOES.or(Handicaps::FAULTS).or(LASTING);

/// Why a drill cannot begin now.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct DrillRefusal {
    pub(super) why: Message,
    pub(super) fix: Message,
    /// It may end by itself within seconds, as after a reload.
    pub(super) may_pass: bool,
}

fn lasting(why: Message, fix: Message) -> Option<DrillRefusal> {
    Some(DrillRefusal { why, fix, may_pass: false })
}

fn passing(why: Message, fix: Message) -> Option<DrillRefusal> {
    Some(DrillRefusal { why, fix, may_pass: true })
}

/// Why the group with this index must not be moved to `target` and back.
pub(super) fn refusal(
    view: DrillView<'_>,
    (index, target): (usize, &str),
    is_forced: bool,
) -> Option<DrillRefusal> {
    let group = &view.status.groups[index];
    let see_status = || msg!(refusal_see_status);
    if group.health.drill.is_some() {
        return lasting(msg!(drill_in_progress), see_status());
    }
    let is_calm = group.health.state == HealthState::Serving && group.health.ordered.is_none();
    let Some(owner) = group.owner.as_deref().filter(|owner| is_calm && *owner != target) else {
        let why = msg!(drill_not_serving, state = health_line(group, view.status));
        return Some(DrillRefusal { why, fix: see_status(), may_pass: !group.stopped_by_hand });
    };
    // A check that only an owner can pass shows nothing before the move.
    let is_notifying = GroupId::new(index).is_some_and(|id| view.trials.notifying.contains(id));
    let tolerated = REPAIRED.with(Handicap::TrackedCheck, is_forced || is_notifying);
    let on_target = |among| handicap(group, target, among);
    let on_owner = |among| handicap(group, owner, among);
    let no_return = |why: Message| msg!(drill_no_return, why);
    if let Some((why, fix)) = on_target(LASTING) {
        return lasting(why, fix);
    } else if let Some((why, fix)) = on_owner(LASTING) {
        return lasting(no_return(why), fix);
    } else if view.trials.of(owner, &group.name).is_some_and(|it| it.cannot_restart) {
        return lasting(no_return(msg!(drill_cannot_restart, node = owner)), see_status());
    } else if let Some(why) = other_release(view, group, [owner, target]).filter(|_| !is_forced) {
        return lasting(why, msg!(drill_other_release_fix));
    } else if !is_in_sync(view, group, [owner, target]) {
        return passing(msg!(drill_not_in_sync, node = target), see_status());
    }
    let unfit_owner = || on_owner(UNFIT).map(|(why, fix)| (no_return(why), fix));
    let (why, fix) = on_target(UNFIT.without(tolerated)).or_else(unfit_owner)?;
    passing(why, fix)
}

/// A node's heaviest handicap among these, with the advice.
fn handicap(group: &GroupReport, node: &str, among: Handicaps) -> Option<(Message, Message)> {
    let reason = rank_of(group, node)?.heaviest_of(among)?;
    let fix = match reason {
        // Its usual advice is about `--force`, which does not lift this refusal.
        "not-ready" => msg!(drill_not_ready_fix, node),
        _ => advise(reason, node, &group.name),
    };
    Some((describe(reason, node), fix))
}

/// A package whose version differs. The newer one may convert the data for good.
fn other_release(view: DrillView<'_>, group: &GroupReport, nodes: [&str; 2]) -> Option<Message> {
    let [owner, target] = nodes;
    let [own, theirs] = nodes.map(|node| view.trials.of(node, &group.name).map(|it| &it.packages));
    own?.iter().find_map(|(package, version)| {
        let (_, other) = theirs?.iter().find(|it| it.0 == *package && it.1 != *version)?;
        Some(msg!(drill_other_release, package, owner, version, node = target, other))
    })
}

/// Whether the target has the group's data. The move itself copies the latest changes.
fn is_in_sync(view: DrillView<'_>, group: &GroupReport, [owner, target]: [&str; 2]) -> bool {
    let me = view.status.node.as_str();
    let has_files = group.copy_on(target).is_none_or(|copy| {
        let is_whole = !matches!(copy.state.known(), Some(Integrity::Partial | Integrity::Damaged));
        let is_related = !matches!(copy.relation.known(), Some(Relation::Diverged));
        is_whole && is_related && !copy.barred
    });
    let syncs = view.status.syncs.iter().filter(|sync| sync.group == group.name && me == owner);
    let mut peers = syncs.flat_map(|sync| &sync.peers).filter(|peer| peer.node == target);
    group.health.is_replicated() && has_files && peers.all(|peer| peer.connected && peer.complete)
}
