//! The state of a group's file sync, as needed by the commands that move the group.
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, Order};
use std::path::Path;

/// Whether the owner of a group is copying its files for a switchover.
pub(super) fn is_copying(group: &GroupReport) -> bool {
    group.copies.iter().any(|copy| copy.copying)
}

/// The node that has cancelled a switchover of this group since `before`.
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
            "{name} stays on {owner}: its latest files could not be copied to the other node. \
             Run `latido sync status` on both nodes for the cause, and `latido sync pending` to \
             list them. Add --force to move it anyway; they are then saved on {owner} as \
             conflict copies"
        ))
    })
}

/// A hint to add when no node can take these groups (all groups if `names` is empty).
pub(super) fn lacking(report: &Report, names: &[String]) -> Option<String> {
    let named = |group: &&GroupReport| names.is_empty() || names.contains(&group.name);
    report.groups.iter().filter(named).find_map(|group| {
        let node = &group.copies.iter().find(|copy| copy.barred)?.node;
        Some(format!(
            "{node} is missing files of {}: see `latido sync status`. To move the group without \
             them, add --force",
            group.name
        ))
    })
}

/// Cancels an unfinished order, so that the group does not move unexpectedly later.
pub(super) fn call_off(client: &mut Client, order: Order, before: &Report, names: &[String]) {
    // If the daemon does not answer, it has forgotten the order, or will report it in its status.
    let _ = client.order(Order::CallOff, names);
    let was_standby = before.nodes.iter().any(|node| node.me && node.standby);
    if order == Order::Standby && names.is_empty() && !was_standby {
        let _ = client.order(Order::Fit, &[]);
    }
}

/// Warns about files that were not copied when these groups stopped on this node.
pub(super) fn report_uncopied(runtime: &Path, groups: &[String]) {
    for group in groups {
        if let Some(why) = latido_node::run_dir::take_uncopied(runtime, group) {
            super::complain(format_args!(
                "stop: not all files of {group} were copied ({why}). They stay on this node, and \
                 will be copied or reported when it reconnects to its peer"
            ));
        }
    }
}
