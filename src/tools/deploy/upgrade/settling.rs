//! The wait until a cluster works as well as it did before one of its machines was changed.
use super::plan::is_same_file;
use crate::console::localized;
use crate::executor::{Demand, Goal};
use crate::members::{ClusterMember, MemberRole};
use crate::remote::wait_until;
use latido_api::witness::SiteState;
use latido_messages::msg;
use std::time::Instant;

/// How long a new process must run. That outlasts the supervisor's trial of a new program, and the
/// shortest time in which a restarted witness does not vote.
const STEADY_SECONDS: u32 = 11;

/// Waits until `changed` has been running `program` for a while, and no node misses anything.
pub(super) fn wait(
    members: &[ClusterMember<'_>],
    changed: &ClusterMember<'_>,
    program: &str,
    seconds: u32,
) -> Result<(), String> {
    let (machine, mut process) = (changed.machine, (None, Instant::now()));
    let about = |member: &ClusterMember<'_>, what| member.machine.error(&localized(what));
    wait_until(seconds.saturating_add(STEADY_SECONDS), &mut || {
        let pid = match changed.role {
            MemberRole::Node => machine.status()?.map(|status| status.pid),
            MemberRole::Witness => changed.present_main_pid()?,
        };
        if pid != process.0 {
            process = (pid, Instant::now());
        }
        let Some(pid) = pid.filter(|_| process.1.elapsed().as_secs() >= STEADY_SECONDS.into())
        else {
            return Ok(Some(about(changed, msg!(upgrade_unsteady))));
        };
        if !is_same_file(machine, &format!("/proc/{pid}/exe"), program)? {
            return Err(about(changed, msg!(upgrade_other_program, program)));
        }
        if changed.role == MemberRole::Witness {
            let sites = changed.witness_report()?.unwrap_or_default().clusters;
            if sites.iter().any(|site| site.state == SiteState::Starting) {
                return Ok(Some(about(changed, msg!(upgrade_no_vote))));
            }
        }
        for member in members.iter().filter(|member| !member.machine.is_lost()) {
            let Some(before) = &member.status else { continue };
            let demands =
                [Demand::Heard, Demand::Serving, Demand::Votes, Demand::Ready, Demand::Copied];
            let goal = Goal::new(demands).compared_with(before);
            if let Some(what) = goal.missing(&member.machine.report()?)? {
                return Ok(Some(about(member, what)));
            }
        }
        Ok(None)
    })
}
