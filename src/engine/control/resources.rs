//! Builder of the reports on single resources, and on whether they serve.
use super::facts::Facts;
use latido_api::health::{HealthReport, reason_message, reason_word};
use latido_api::report::{CheckReport, ResourceReport};
use latido_api::states::ResourceState;
use latido_core::health::GroupHealth;
use latido_core::id::GroupId;
use latido_core::io::GroupStatus;
use latido_messages::MessageTable;
use latido_node::logging::stamp_at;
use latido_node::resource::{CheckStatus, ResourceHealth, ResourceStatus};
use latido_platform::clock;

/// The resources of a group, with what is known of them here.
pub(super) fn report(
    group: GroupId,
    facts: &Facts,
    messages: &mut MessageTable,
) -> Vec<ResourceReport> {
    let mut resources = facts.resources.get(group.index()).cloned().unwrap_or_default();
    let known = facts.resource_board.of(group.index());
    resources.iter_mut().zip(known).for_each(|(report, known)| complete(report, known, messages));
    resources
}

fn complete(report: &mut ResourceReport, mut known: ResourceStatus, messages: &mut MessageTable) {
    messages.absorb(&mut known.messages);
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
    let said = known.checks.into_iter().zip(known.check_details);
    let check = |((_, ok), known): (_, CheckStatus)| {
        let CheckStatus { question, message, times_us, certificate_expires } = known;
        CheckReport { text: messages.add(&message), ok, question, times_us, certificate_expires }
    };
    report.checks = said.filter(|((text, _), _)| !text.is_empty()).map(check).collect();
}

/// The health of a group.
pub(super) fn health(
    group: GroupId,
    known: &GroupStatus,
    facts: &Facts,
    messages: &mut MessageTable,
) -> HealthReport {
    let GroupHealth { state, reason, lasts, planned } = known.health;
    let why = reason.map(|reason| reason_message(reason, (group, known.owner), &facts.names));
    HealthReport {
        state: state.into(),
        reason: reason.map_or("", reason_word).to_owned(),
        why: messages.add(&why.unwrap_or_default()),
        since_s: lasts.millis() / 1000,
        planned,
    }
}
