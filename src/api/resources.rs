//! Single resources in a report: the state of each on this node, and problems that need attention.
use super::report::{GroupReport, Report, ResourceReport};
use super::states::ResourceState;
use crate::span;
use latido_core::time::Duration;

/// What is wrong with single resources, each with what to do.
pub(super) fn problems(group: &GroupReport, report: &Report) -> Vec<String> {
    let problem = |resource: &ResourceReport| {
        let name = format!("{}/{}", group.name, resource.name);
        let why = resource.why.as_deref().unwrap_or("nobody knows why");
        let for_long = || {
            let since = resource.since_s.unwrap_or(0).saturating_mul(1000);
            span(Duration::from_millis(since))
        };
        Some(match resource.state.known()? {
            ResourceState::Failed => format!(
                "{name} does not work on {}, for {}: {why}. It is started again and again{}. Look \
                 at its own log, mend it, then: latido resource restart {name}",
                report.node,
                for_long(),
                if group.failing { ", because no other node can run the group" } else { "" }
            ),
            ResourceState::LeftAlone => format!(
                "{name} does not work on {}, and nothing is done about it because of the \
                 maintenance: {why}",
                report.node
            ),
            ResourceState::Unknown => format!("{name} cannot be watched: {why}"),
            ResourceState::Stray => format!(
                "{name} runs on {} although the group does not: only Latido may start it. Stop it \
                 there; if it starts with the machine: systemctl disable {}",
                report.node, resource.name
            ),
            ResourceState::Running | ResourceState::Stopped | ResourceState::Unpromoted => {
                return None;
            }
        })
    };
    group.resources.iter().filter_map(problem).collect()
}
