//! The drills of `[drill]`. Each node tries the groups that it owns at that time.
use crate::state::facts::Facts;
use crate::state::trials::board::KnownTrials;
use latido_api::placement::rank_of;
use latido_api::problems::{NodeProblem, ProblemKind, ProblemState, of_node};
use latido_api::report::{GroupReport, Report};
use latido_api::{ControlRequest, Order};
use latido_config::DrillSchedule;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::id::GroupId;
use latido_platform::calendar::weekday_and_minute;
use std::time::SystemTime;

/// The `state` of a scheduled request: for all standbys, and for the untried ones.
pub(super) const SCHEDULED: [&str; 2] = ["scheduled", "renewal"];

/// Orders a drill if one is due in this minute, and was not ordered yet. `last` is in minutes since
/// 1970. A drill that was missed is not made up for: it would come at a time that nobody chose.
pub(crate) fn start_if_due(
    schedule: Option<&DrillSchedule>,
    last: &mut u64,
    status: &Report,
    facts: &Facts,
) {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let is_due =
        |it: &&DrillSchedule| weekday_and_minute(now).is_some_and(|at| it.is_due(at.0, at.1));
    let Some(schedule) = schedule.filter(is_due) else { return };
    // The hour at the end of daylight saving time comes twice.
    if [0, 60].contains(&(now / 60).abs_diff(*last)) {
        return;
    }
    let groups = due_groups(schedule, status, &facts.trials.known());
    // A renewal looks again all through the minute: a peer that has just started is not known yet.
    if !groups.is_empty() || !schedule.only_untried {
        *last = now / 60;
    }
    if groups.is_empty() {
        return;
    }
    let (by, allow) = (Some("[drill]".to_owned()), schedule.allow.clone());
    let state = Some(SCHEDULED[usize::from(schedule.only_untried)].to_owned());
    let request = ControlRequest { groups, by, allow, state, ..ControlRequest::of(Order::Drill) };
    if let Err(error) = facts.engine.send(request) {
        log::warn!("cannot begin the scheduled drill: {error}");
    }
}

/// The groups that this node is to try now.
pub(super) fn due_groups(
    schedule: &DrillSchedule,
    status: &Report,
    known: &KnownTrials,
) -> Vec<String> {
    let differs =
        |it: &NodeProblem| it.kind == ProblemKind::FilesDiffer && it.state == ProblemState::Bad;
    let files_agree = !of_node(status).iter().any(differs);
    let own = GroupId::all().zip(&status.groups).filter(|(id, group)| {
        // A peer whose clock is ahead may have sent its group here already.
        let is_own = group.owner.as_ref() == Some(&status.node) && group.health.drill.is_none();
        let targets = group.prefer.iter().filter(|it| **it != status.node);
        let targets =
            Vec::from_iter(targets.filter(|it| !schedule.only_untried || needs_trial(group, it)));
        let releases = |node: &str| known.of(node, &group.name).map(|it| it.details.releases);
        let is_harmless = files_agree
            && !known.with_data.contains(*id)
            && targets.iter().all(|node| releases(node) == releases(&status.node));
        is_own
            && !targets.is_empty()
            && schedule.includes(&group.name, &group.promotions, is_harmless)
    });
    own.map(|(_, group)| group.name.clone()).collect()
}

/// Whether a standby is untried. One that is known to fail gets the group only on an order.
pub(super) fn needs_trial(group: &GroupReport, node: &str) -> bool {
    let failed = Handicaps::of(&[Handicap::Failed]);
    group.trials.iter().any(|it| it.node == node && !it.tried && !it.is_broken())
        && rank_of(group, node).is_none_or(|it| it.heaviest_of(failed).is_none())
}
