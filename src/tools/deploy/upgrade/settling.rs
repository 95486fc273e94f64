//! The wait until a cluster works as well as it did before one of its machines was changed.
use super::plan::is_same_file;
use crate::console::localized;
use crate::members::{ClusterMember, MemberRole};
use crate::remote::wait_until;
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, Report};
use latido_api::witness::SiteState;
use latido_messages::{Message, msg};
use std::time::Instant;

/// How long a new process must run. That outlasts the supervisor's trial of a new program, and the
/// shortest time in which a restarted witness does not vote.
const STEADY_SECONDS: u32 = 11;

pub(super) fn is_serving(group: &GroupReport) -> bool {
    group.health.state == HealthState::Serving
}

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
            if let Some(what) = missing(before, &member.machine.report()?) {
                return Ok(Some(about(member, what)));
            }
        }
        Ok(None)
    })
}

/// Something that worked `before`, and does not `now`.
fn missing(before: &Report, now: &Report) -> Option<Message> {
    let heard = |status: &Report| -> Vec<String> {
        let voters = status.nodes.iter().chain(&status.witnesses);
        voters.filter(|it| it.is_heard()).map(|it| it.name.clone()).collect()
    };
    if let Some(node) = heard(before).iter().find(|node| !heard(now).contains(node)) {
        return Some(msg!(deploy_not_heard, node));
    }
    for group in &now.groups {
        let name = &group.name;
        let old = before.groups.iter().find(|old| old.name == *name && is_serving(old));
        let Some(old) = old else { continue };
        let is_ready = |group: &GroupReport, node| {
            group.candidates.contains(node) && !group.health.not_ready.contains(node)
        };
        let is_copied = |status: &Report| {
            let syncs = status.syncs.iter().filter(|sync| sync.group == *name);
            syncs.flat_map(|sync| &sync.peers).any(|peer| peer.connected)
        };
        if !is_serving(group) {
            return Some(crate::console::health_text(group, now).into());
        } else if !now.ready || group.blind_left_ms.is_some() {
            return Some(msg!(upgrade_no_vote));
        } else if let Some(node) =
            old.prefer.iter().find(|it| is_ready(old, *it) && !is_ready(group, *it))
        {
            return Some(msg!(upgrade_not_ready, node, name));
        } else if is_copied(before) && !is_copied(now) {
            return Some(msg!(upgrade_not_copied, name));
        }
    }
    None
}
