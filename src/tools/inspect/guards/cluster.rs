//! The guards that concern the other nodes: the members of the cluster, and replicated files.
use super::{GuardOccasion, ProposedChange};
use crate::{Finding, FindingLevel};
use latido_api::report::Report;
use latido_config::NodeConfig;
use latido_messages::msg;
use std::path::Path;

/// A running node keeps its cluster's name and voters: with others, it could be a second owner.
pub(super) fn membership(change: &ProposedChange<'_>) -> Vec<Finding> {
    let (Some(old), Some(running)) = (change.old, change.running) else { return Vec::new() };
    let (old, new, status) = (old.config, change.new.config, &running.status);
    let refusal = if change.occasion == GuardOccasion::Check {
        let knows_peer = status.nodes.iter().chain(&status.witnesses).any(|it| it.key.is_some());
        latido_config::membership::membership_refusal(old, new, knows_peer)
    } else {
        // `apply` has none of a reload's exceptions, because it could not roll them back.
        let is_same =
            old.cluster == new.cluster && old.nodes == new.nodes && old.witnesses == new.witnesses;
        (!is_same).then(|| (msg!(guard_other_members), msg!(guard_other_members_fix)))
    };
    // `check` only warns: the file is valid, and a restart applies it.
    let objection = |(what, fix)| Finding::new(FindingLevel::Refusal, what, fix);
    Vec::from_iter(refusal.map(|found| objection(found).at("[cluster]")))
}

/// While a node is absent, a synced group must keep its name: replicas are matched by it.
pub(super) fn synced_groups(change: &ProposedChange<'_>) -> Vec<Finding> {
    let old = change.old.filter(|_| !change.absent.is_empty());
    let groups = old.iter().flat_map(|old| &old.config.syncs).map(|sync| &sync.group);
    let mut lost = Vec::from_iter(groups);
    lost.retain(|group| change.new.config.syncs.iter().all(|sync| sync.group != **group));
    lost.dedup();
    let objection = |group| {
        let nodes = change.absent.join(", ");
        let (what, fix) = (msg!(guard_sync_renamed, group), msg!(guard_sync_renamed_fix, nodes));
        Finding::new(FindingLevel::Fault, what, fix)
    };
    lost.into_iter().map(objection).collect()
}

/// The `[[sync]]` paths that their owner lacks.
pub(super) fn sync_paths(change: &ProposedChange<'_>) -> Vec<Finding> {
    let Some(running) = change.running else { return Vec::new() };
    let is_missing = |path: &Path| path.try_exists().is_ok_and(|exists| !exists);
    let paths = owned_sync_paths(change.new.config, &running.status).into_iter();
    let warning = |(group, path): (&str, &Path)| {
        let (what, fix) = (msg!(guard_sync_path, path, group), msg!(guard_sync_path_fix));
        Finding::new(FindingLevel::Warning, what, fix).at(path.to_string_lossy())
    };
    paths.filter(|(_, path)| is_missing(path)).map(warning).collect()
}

/// The `[[sync]]` paths of the groups that a node owns, each with its group.
pub fn owned_sync_paths<'a>(config: &'a NodeConfig, status: &Report) -> Vec<(&'a str, &'a Path)> {
    let owns = |name: &String| {
        status.groups.iter().any(|it| it.name == *name && it.owner.as_ref() == Some(&status.node))
    };
    let syncs = config.syncs.iter().filter(|sync| owns(&sync.group));
    syncs.flat_map(|sync| sync.paths.iter().map(|path| (&*sync.group, &**path))).collect()
}
