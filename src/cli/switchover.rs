//! The state of a group's file sync, as needed by the commands that move the group.
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, Order};
use std::path::Path;

/// Whether the owner of a group is copying its files for a switchover.
pub(super) fn is_copying(group: &GroupReport) -> bool {
    group.copies.iter().any(|copy| copy.copying)
}

/// The node that has called off a switchover of this group since `before`.
fn refused_by<'a>(before: &Report, group: &'a GroupReport) -> Option<&'a str> {
    let before = before.groups.iter().find(|known| known.name == group.name)?;
    let owner = before.owner.as_deref()?;
    let (then, now) = (before.copy_on(owner)?, group.copy_on(owner)?);
    (then.refusals != now.refusals).then_some(now.node.as_str())
}

/// Why one of these groups has not moved, if its files are the reason.
pub(super) fn refusal(before: &Report, now: &Report, names: &[&str]) -> Option<String> {
    let mut groups = now.groups.iter().filter(|group| names.contains(&group.name.as_str()));
    groups.find_map(|group| {
        let (name, owner) = (&group.name, refused_by(before, group)?);
        Some(format!(
            "{name} stays on {owner}: its newest files could not be copied to the other node. \
             `latido sync status` on both nodes says why, `latido sync pending` lists them. To \
             move it without them, add --force: they are then saved on {owner} as conflict copies"
        ))
    })
}

/// What to add to a refusal for want of a node that could take these groups (all, if none is
/// named).
pub(super) fn lacking(report: &Report, names: &[String]) -> Option<String> {
    let named = |group: &&GroupReport| names.is_empty() || names.contains(&group.name);
    report.groups.iter().filter(named).find_map(|group| {
        let node = &group.copies.iter().find(|copy| copy.barred)?.node;
        Some(format!(
            "{node} does not have all files of {}: see `latido sync status`. To move the group \
             without them, add --force",
            group.name
        ))
    })
}

/// Takes back an order that was not carried out, so that the group does not move later by itself.
pub(super) fn call_off(client: &mut Client, order: Order, before: &Report, names: &[String]) {
    // If the daemon does not answer, it has forgotten the order, or will report it in its status.
    let _ = client.order(Order::CallOff, names);
    let was_standby = before.nodes.iter().any(|node| node.me && node.standby);
    if order == Order::Standby && names.is_empty() && !was_standby {
        let _ = client.order(Order::Fit, &[]);
    }
}

/// Says what the stop of these groups on this node could not copy.
pub(super) fn report_uncopied(runtime: &Path, groups: &[String]) {
    for group in groups {
        if let Some(why) = latido_node::run_dir::take_uncopied(runtime, group) {
            super::complain(format_args!(
                "stop: not all files of {group} were copied ({why}). They stay on this node, and \
                 are copied or reported when it reaches the other one again"
            ));
        }
    }
}
