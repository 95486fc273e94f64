//! The drill after `apply`: a change that works on the owner may still fail on a standby.
use super::{ApplyOptions, ApplyTarget};
use crate::console::{console, localized, say};
use crate::remote::ConfigDraft;
use latido_api::report::GroupReport;
use latido_messages::msg;

/// A drill's own limits come first. This one only ends the wait for a command that hangs.
const MOVES_MAX: u32 = 16;

/// The groups that are new in `new`, or start differently. `local` is this node before the change.
pub(super) fn changed_groups(local: &ApplyTarget<'_>, new: &ConfigDraft) -> Vec<String> {
    let fingerprints = |draft: &ConfigDraft| {
        let config = draft.load().ok().map(|(config, _)| config);
        let each = |config: latido_config::NodeConfig| {
            Vec::from_iter(config.groups.iter().map(|it| (it.name.clone(), config.fingerprint(it))))
        };
        config.map(each).unwrap_or_default()
    };
    let old = fingerprints(&local.draft(local.old_file()));
    fingerprints(new).into_iter().filter(|it| !old.contains(it)).map(|(name, _)| name).collect()
}

/// Tries the `changed` groups if the person wants that. With `--drill` and no change, it tries all.
///
/// # Errors
/// A drill has failed or was refused.
pub(super) fn offer(
    local: &ApplyTarget<'_>,
    changed: &[String],
    args: &ApplyOptions,
) -> Result<(), String> {
    let is_wanted = |group: &GroupReport| {
        let is_chosen = changed.contains(&group.name) || changed.is_empty() && args.drill;
        is_chosen && group.prefer.len() > 1 && !group.stopped_by_hand
    };
    let status = if args.drill { Some(local.machine.report()?) } else { local.machine.status()? };
    let wanted = Vec::from_iter(status.into_iter().flat_map(|it| it.groups).filter(is_wanted));
    let groups: Vec<String> = wanted.iter().map(|group| group.name.clone()).collect();
    if groups.is_empty() {
        return Ok(());
    }
    let asks = console().filter(|it| it.is_interactive() && !args.yes && args.without.is_empty());
    let question = || localized(msg!(apply_drill_question, groups = groups.clone()));
    if !args.drill && !asks.is_some_and(|console| console.agrees(&question())) {
        say(msg!(apply_drill_hint, groups));
        wanted.iter().filter_map(GroupReport::drill_caution).for_each(say);
        return Ok(());
    }
    let daemon = format!("--runtime-dir={}", local.machine.runtime_dir);
    let wait = args.wait.to_string();
    for report @ GroupReport { name: group, promotions, .. } in &wanted {
        if let Some(caution) = report.drill_caution() {
            let question = localized(msg!(drill_promotes_question, caution = caution.clone()));
            if !asks.is_some_and(|console| console.agrees(&question)) {
                say(msg!(apply_drill_promotes, caution, group));
                continue;
            }
        }
        match super::replication::await_copies(local, group, args.wait) {
            Err(why) if args.drill => return Err(localized(msg!(apply_drill_later, why))),
            Err(why) => {
                say(msg!(apply_drill_later, why));
                continue;
            }
            Ok(()) => {}
        }
        say(msg!(apply_drill_begins, group));
        let mut command = vec!["latido", "drill", "--moves-only", &daemon, "--wait", &wait];
        command.extend(promotions.iter().flat_map(|it| ["--allow", it]).chain(["--", group]));
        let limit = args.wait.saturating_mul(MOVES_MAX).saturating_add(60);
        let output = local.machine.test_for(&command, &[], limit)?;
        say(output.text.trim_end().to_owned().into());
        if !output.success {
            return Err(localized(msg!(apply_drill_failed, group)));
        }
    }
    Ok(())
}
