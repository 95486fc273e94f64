//! Builder of the reports on single resources.
use super::facts::Facts;
use latido_api::report::{CheckReport, ResourceReport};
use latido_api::states::ResourceState;
use latido_core::id::GroupId;
use latido_node::logging::stamp_at;
use latido_node::resource::{ResourceHealth, ResourceStatus};
use latido_platform::clock;

/// The resources of a group, with what is known of them here.
pub(super) fn report(group: GroupId, facts: &Facts) -> Vec<ResourceReport> {
    let mut resources = facts.resources.get(group.index()).cloned().unwrap_or_default();
    let known = facts.resource_board.of(group.index());
    resources.iter_mut().zip(known).for_each(|(report, known)| complete(report, known));
    resources
}

fn complete(report: &mut ResourceReport, known: ResourceStatus) {
    let now = clock::now();
    let (state, why) = match known.health {
        ResourceHealth::NotAsked => return,
        ResourceHealth::Runs => (ResourceState::Running, None),
        ResourceHealth::Stopped => (ResourceState::Stopped, None),
        ResourceHealth::Failed(why) => (ResourceState::Failed, Some(why)),
        ResourceHealth::LeftAlone(why) => (ResourceState::LeftAlone, Some(why)),
        ResourceHealth::Unknown(why) => (ResourceState::Unknown, Some(why)),
        ResourceHealth::Stray => (ResourceState::Stray, None),
        ResourceHealth::Unpromoted => (ResourceState::Unpromoted, None),
    };
    (report.state, report.why) = (state.into(), why);
    report.run = known.run;
    report.since_s = Some(now.since(known.since).micros() / 1_000_000);
    (report.restarts, report.watched_by) = (known.restarts, known.means);
    if let Some((at, why)) = known.last {
        (report.last_failure, report.last_failure_time) = (Some(why), Some(stamp_at(at, now)));
    }
    let said = known.checks.into_iter().filter(|(text, _)| !text.is_empty());
    report.checks =
        said.map(|(text, ok)| CheckReport { text, ok, ..CheckReport::default() }).collect();
}
