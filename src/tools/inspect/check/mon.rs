//! The section of `latido check` on watched services.
use latido_config::monitor::{AlertBy, Auth, MonPlan, complete_plan};
use latido_config::{Diagnostic, NodeConfig, Severity};
use latido_platform::user::User;
use std::collections::BTreeSet;

/// A configuration's complete monitoring plan, access rules and diagnostics.
pub fn complete(config: &NodeConfig) -> (MonPlan, Option<Auth>, Vec<Diagnostic>) {
    let groups: Vec<String> = config.groups.iter().map(|group| group.name.clone()).collect();
    let (plan, mut found) = complete_plan(&config.monitor, config.source.path(), Some(&groups));
    let (auth, more) = Auth::of(&plan);
    found.extend(more);
    (plan, auth, found)
}

/// The watches of a configuration, with those of its `mon_cf`.
pub(super) fn plan(config: &NodeConfig) -> MonPlan {
    if config.monitor.is_wanted() { complete(config).0 } else { MonPlan::default() }
}

/// Warnings for `latido check` on a node. None of them prevents the node from starting.
pub(super) fn look_here(config: &NodeConfig) -> Vec<Diagnostic> {
    if !config.monitor.is_wanted() {
        return Vec::new();
    }
    let (plan, _, mut found) = complete(config);
    found.iter_mut().for_each(|found| found.severity = Severity::Warning);
    let mut warn = |message: &str, fix: &str| {
        found.push(Diagnostic::whole(Severity::Warning, config.source.path(), message, fix));
    };
    if cfg!(not(feature = "monitor")) {
        warn("this program was built without watches", "install the full build");
    }
    for name in ["user", "alert_user"].into_iter().filter_map(|key| plan.settings.text(key)) {
        if let Err(why) = User::find(name, None) {
            warn(&why, "create the user, or set another in [monitor]");
        }
    }
    let notifies = |line: &str| line.split_whitespace().next() == Some("notify.alert");
    if config.web.notify.is_empty() && plan.services().any(|(_, it)| it.alerts().any(notifies)) {
        warn("no notification is sent when a watched service fails", "add a [[notify]]");
    }
    let lines: BTreeSet<&str> = plan.services().flat_map(|(_, it)| it.alerts()).collect();
    for line in lines {
        if let Ok((AlertBy::Restart([]), names)) = plan.alert_by(line)
            && !names.is_empty()
            && !names.iter().any(|name| has_resource(config, name))
        {
            let fix = "use a name from `latido resource list`";
            warn(&format!("`{line}` matches no resource in any group"), fix);
        }
    }
    found
}

/// Whether `restart.alert` finds a resource by this name, or by `GROUP/NAME`.
fn has_resource(config: &NodeConfig, name: &str) -> bool {
    config.groups.iter().any(|group| {
        let within = name.strip_prefix(&format!("{}/", group.name));
        let mut all = group.resources.iter();
        all.any(|it| AlertBy::restarts(name, &it.name) || within == Some(&it.name))
    })
}
