//! The section of `latido check` on watched services.
use super::plural;
use latido_config::monitor::{AlertBy, Auth, MON_PORT, MonPlan, complete_plan};
use latido_config::{Diagnostic, NodeConfig, Severity};
use latido_platform::user::User;
use std::collections::BTreeSet;

/// A configuration's complete monitoring plan, access rules and diagnostics.
fn complete(config: &NodeConfig) -> (MonPlan, Option<Auth>, Vec<Diagnostic>) {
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
    let tells = |line: &str| line.split_whitespace().next() == Some("notify.alert");
    if config.desk.notify.is_empty() && plan.services().any(|(_, it)| it.alerts().any(tells)) {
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

/// Lines for the summary of `latido check`.
pub(super) fn summary(config: &NodeConfig) -> String {
    if !config.monitor.is_wanted() {
        return String::new();
    }
    let (plan, auth, _) = complete(config);
    lines(&plan, auth.as_ref())
}

/// The summary of the watches, and of the access for mon's clients.
pub fn lines(plan: &MonPlan, auth: Option<&Auth>) -> String {
    let watches = plan.watches.iter().filter(|watch| !watch.services.is_empty()).count();
    let services = plural(plan.services().count(), "service");
    let mut text = format!("watches   {watches}, with {services}\n");
    let port = |keyword: &str| plan.settings.count(keyword).unwrap_or(MON_PORT.into());
    let Some(auth) = auth else {
        return text + "          no auth.cf: mon clients and remote traps are disabled\n";
    };
    let (clients, traps) = (port("serverport"), port("trapport"));
    text.push_str(&format!(
        "          mon clients on TCP port {clients}, traps on UDP port {traps}\n"
    ));
    let is_open = ["serverbind", "clientallow"].iter().all(|key| plan.settings.text(key).is_none());
    let types = plan.settings.text("authtype").unwrap_or_default();
    let can_log_in = types.contains("userfile") || types.contains("trustlocal");
    if !can_log_in && auth.commands.iter().any(|(_, who)| who != "all") {
        text.push_str("          logins are disabled: they require `authtype = userfile`\n");
    }
    if is_open && ["disable", "stop", "ack"].iter().any(|command| auth.allows(None, command)) {
        text.push_str("          auth.cf lets anyone who can reach that port disable alerts\n");
    }
    text
}
