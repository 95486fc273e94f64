//! `latido switchover`: a planned move of groups, from either node of a pair.
use super::command::{CommandError, GroupArgs, WaitArgs, allow, conclude_as, move_groups};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, Order};
use std::process::ExitCode;

const AFTER: &str = "\
A group that runs on this node moves to another one; a group that runs elsewhere moves here. Without
GROUP it moves this node's groups or, if there are none, all groups. They stay on the new node until
the next switchover or `latido failback`, unless they fail there. Unlike `latido standby`, this does
not put the node in standby.

Examples:
  latido switchover
  latido switchover web --to pi

Exit codes: 0 the groups are served there, 1 refused or failed (the order is cancelled), 3 no daemon
is running";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct SwitchoverArgs {
    #[command(flatten)]
    groups: GroupArgs,
    /// The destination; without GROUP, all groups move there
    #[arg(long, value_name = "NODE")]
    to: Option<String>,
    /// Move the groups even if the node is not ready, files cannot be copied, or real servers
    /// cannot be reached
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    patience: WaitArgs,
}

pub(super) fn run(args: &SwitchoverArgs) -> ExitCode {
    conclude_as("switchover", switch_over(args))
}

fn switch_over(args: &SwitchoverArgs) -> Result<String, CommandError> {
    let report = Client::connect(&args.patience.place.runtime_dir)?.status()?;
    let names = args.groups.names();
    let to = args.to.as_deref().map(str::to_ascii_lowercase);
    let moves = plan(&report, &names, to.as_deref()).map_err(CommandError::Failed)?;
    let mut done = Vec::new();
    for (order, groups) in [Order::Standby, Order::Takeover].into_iter().zip(moves) {
        if !groups.is_empty() {
            allow(&groups, args.force, &args.patience)?;
            done.push(move_groups(order, &groups, &args.patience)?);
        }
    }
    Ok(if done.is_empty() { "nothing to move".to_owned() } else { done.join("; ") })
}

/// Returns the groups to move away from this node, and the groups to move to it.
fn plan(report: &Report, names: &[String], to: Option<&str>) -> Result<[Vec<String>; 2], String> {
    if let Some(name) = names.iter().find(|name| report.groups.iter().all(|it| it.name != **name)) {
        return Err(format!("unknown group {name}: see `latido status`; a node goes after --to"));
    }
    if let Some(node) = to.filter(|node| report.nodes.iter().all(|it| it.name != *node)) {
        return Err(format!("unknown node {node}: see `latido status`"));
    }
    let is_here = |group: &GroupReport| group.owner.as_ref() == Some(&report.node);
    let all = to.is_some() || !report.groups.iter().any(is_here);
    let chosen = |group: &&GroupReport| match names {
        [] => !group.stopped_by_hand && group.prefer.len() > 1 && (all || is_here(group)),
        _ => names.contains(&group.name),
    };
    let (mut leave, mut come) = (Vec::new(), Vec::new());
    for group in report.groups.iter().filter(chosen) {
        let name = group.name.clone();
        let only = |node| group.candidates.iter().all(|it| it == node || *it == report.node);
        match to {
            Some(node) if group.owner.as_deref() == Some(node) => {}
            Some(node) if node != report.node && !(is_here(group) && only(node)) => {
                return Err(format!("to move {name} to {node}, run this command on {node}"));
            }
            _ if is_here(group) => leave.push(name),
            _ => come.push(name),
        }
    }
    Ok([leave, come])
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::NodeReport;

    /// Plans a switchover on node `a`, with `web` running on `a` and `mail` on `b`.
    fn moves(nodes: &[&str], names: &[&str], to: Option<&str>) -> Result<String, String> {
        let owned = |words: &[&str]| words.iter().map(ToString::to_string).collect::<Vec<_>>();
        let group = |(name, owner): (&str, &str)| GroupReport {
            name: name.into(),
            owner: Some(owner.into()),
            prefer: owned(nodes),
            candidates: owned(nodes),
            ..GroupReport::default()
        };
        let node = |name| NodeReport { name, ..NodeReport::default() };
        let report = Report {
            node: "a".into(),
            nodes: owned(nodes).into_iter().map(node).collect(),
            groups: [("web", "a"), ("mail", "b")].map(group).into(),
            ..Report::default()
        };
        Ok(plan(&report, &owned(names), to)?.map(|groups| groups.concat()).join("/"))
    }

    #[test]
    fn groups_go_only_where_they_were_sent() {
        let pair = |names, to| moves(&["a", "b"], names, to);
        assert_eq!(pair(&[], None), Ok("web/".into()));
        assert_eq!(pair(&["web", "mail"], None), Ok("web/mail".into()));
        assert_eq!(pair(&[], Some("a")), Ok("/mail".into()));
        assert_eq!(pair(&["mail"], Some("b")), Ok("/".into()));
        assert!(pair(&["ftp"], None).is_err() && pair(&[], Some("c")).is_err());
        assert!(moves(&["a", "b", "c"], &["web"], Some("c")).is_err());
    }
}
