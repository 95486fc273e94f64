//! Individual resources in a report: the state of each on this node, and problems that need
//! attention.
use super::report::{CheckReport, GroupReport, Report, ResourceReport};
use super::states::ResourceState;
use crate::problems::{NodeProblem, ProblemKind};
use crate::span_message;
use latido_core::time::Duration;
use latido_messages::{Message, ToArgument, msg};
use std::time::SystemTime;

/// How many days before its expiry a certificate becomes a problem.
pub const CERTIFICATE_WARNING_DAYS: i64 = 14;

/// The problems of a group's individual resources, each with its fix.
pub(super) fn problems(group: &GroupReport, report: &Report) -> Vec<NodeProblem> {
    let node = &report.node;
    let problem = |one: &ResourceReport| {
        let resource = format!("{}/{}", group.name, one.name);
        let why = report.messages.get(one.why.as_deref().unwrap_or("?"));
        let since = Duration::from_millis(one.since_s.unwrap_or(0).saturating_mul(1000));
        let text = match one.state.known()? {
            // Skip IPVS: it is never restarted, and the load balancer reports its own problems.
            _ if one.kind == "ipvs" => return None,
            ResourceState::Failed => {
                let (lasts, stays) = (span_message(since), group.failing);
                msg!(resource_problem_failed, resource, node, lasts, why, stays)
            }
            ResourceState::LeftAlone => {
                let maintenance = report.maintenance.is_some();
                msg!(resource_problem_left, resource, node, maintenance, why)
            }
            ResourceState::Unknown => msg!(resource_problem_unwatched, resource, why),
            ResourceState::Stray => msg!(resource_problem_stray, resource, node, name = one.name),
            ResourceState::Running | ResourceState::Stopped | ResourceState::Unpromoted => {
                return None;
            }
        };
        Some(ProblemKind::Resource.about(&resource, text))
    };
    let certificates =
        expiring_certificates(group).map(|(_, it)| ProblemKind::Certificate.about(&group.name, it));
    group.resources.iter().filter_map(problem).chain(certificates).collect()
}

/// Returns each of the group's checks whose server certificate expires soon, with a warning.
pub fn expiring_certificates(group: &GroupReport) -> impl Iterator<Item = (&CheckReport, Message)> {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    let checks = group.resources.iter().flat_map(|it| it.checks.iter().map(move |one| (it, one)));
    checks.filter_map(move |(resource, check)| {
        let days = check.certificate_expires?.saturating_sub(now).div_euclid(86_400);
        let days = match days {
            ..0 => "expired".to_argument(),
            0..CERTIFICATE_WARNING_DAYS => days.to_argument(),
            _ => return None,
        };
        let (resource, kind) = (format!("{}/{}", group.name, resource.name), &check.kind);
        Some((check, msg!(resource_problem_certificate, resource, question = kind, days)))
    })
}
