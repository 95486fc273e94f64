//! The sections of `latido check`, `migrate` and `status` on watched services and mon's files.
use super::check::{plural, verdict};
use latido_api::Client;
use latido_api::report::Report;
use latido_config::monitor::{AlertBy, Auth, MON_PORT, MonPlan, complete_plan, read_mon_cf};
use latido_config::{Diagnostic, NodeConfig, Severity, colours, plan_of, print_all};
use latido_messages::Language;
use latido_messages::msg;
use latido_platform::user::User;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

/// The space available for watches in a `latido.toml`, which is limited to 128 KiB.
const ROOM: usize = 120 << 10;

/// A `mon.cf` and its `auth.cf`.
fn read(path: &Path) -> (MonPlan, Option<Auth>, Vec<Diagnostic>) {
    let (plan, mut found) = read_mon_cf(path);
    let (auth, more) = Auth::of(&plan);
    found.extend(more);
    (plan, auth, found)
}

/// `latido check --mon`: 0, or 1 with errors.
pub(super) fn check(path: &Path, json: bool) -> ExitCode {
    let (plan, auth, found) = read(path);
    let errors = found.iter().filter(|found| found.is_error()).count();
    let text = if json {
        let services = plan.services().map(|(watch, it)| format!("{}/{}", watch.name, it.name));
        file_json(path, "mon", services.collect(), &found)
    } else {
        let styled = colours(&std::io::stdout());
        let said: String = found.iter().map(|found| found.render(styled) + "\n\n").collect();
        said + &lines(&plan, auth.as_ref()) + &verdict(path, &found)
    };
    if super::show(&text) && errors == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The output of `latido check --json` for a file of another program.
pub(super) fn file_json(
    path: &Path,
    kind: &str,
    services: Vec<String>,
    found: &[Diagnostic],
) -> String {
    let ok = !found.iter().any(Diagnostic::is_error);
    let file = serde_json::json!({
        "source": path.to_string_lossy(),
        "kind": kind,
        "ok": ok,
        "services": services,
        "diagnostics": found.iter().map(Diagnostic::json).collect::<Vec<_>>(),
    });
    let all = serde_json::json!({ "schema": 1, "ok": ok, "configurations": [file] });
    format!("{all:#}\n")
}

/// `latido migrate --mon`: the tables go to stdout, everything else to stderr.
pub(super) fn migrate(path: &Path) -> ExitCode {
    let (plan, _, found) = read(path);
    print_all(&found);
    if found.iter().any(Diagnostic::is_error) {
        super::complain(format_args!("{} has errors: correct them first", path.display()));
        return ExitCode::FAILURE;
    }
    let tables = plan.standing_alone().tables();
    if tables.len() > ROOM {
        super::complain(
            "the result is too large for latido.toml: keep the file, and set `mon_cf` in \
             [monitor] to its path",
        );
        return ExitCode::FAILURE;
    }
    let origin = path.to_string_lossy().replace(char::is_control, " ");
    let text = format!("# Watches from {origin}. Add them to latido.toml on every node.\n{tables}");
    if super::show(&text) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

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
    let mut warn = |message: &str, cure: &str| {
        found.push(Diagnostic::whole(Severity::Warning, config.source.path(), message, cure));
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
            let cure = "use a name from `latido resource list`";
            warn(&format!("`{line}` matches no resource in any group"), cure);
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

/// The first error in the running daemon's mon files, which it reads only after a reload.
pub(super) fn mistake(runtime: &Path) -> Option<String> {
    let settings = Client::connect(runtime).and_then(|mut it| it.monitor_settings()).ok()?;
    let (plan, found) = complete_plan(&plan_of(&settings.plan).ok()?, &settings.source, None);
    found.into_iter().chain(Auth::of(&plan).1).find(Diagnostic::is_error).map(|it| it.to_string())
}

/// Lines for the summary of `latido check`.
pub(super) fn summary(config: &NodeConfig) -> String {
    if !config.monitor.is_wanted() {
        return String::new();
    }
    let (plan, auth, _) = complete(config);
    lines(&plan, auth.as_ref())
}

fn lines(plan: &MonPlan, auth: Option<&Auth>) -> String {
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

/// For `latido status`; nothing without watches.
pub(super) fn line(report: &Report) -> String {
    let Some(watches) = &report.watches else { return String::new() };
    let state = match (watches.failing, watches.failing - watches.unattended.min(watches.failing)) {
        (0, _) => msg!(watch_status_well),
        (failing, 0) => msg!(watch_status_failing, failing),
        (failing, attended) => msg!(watch_status_attended, failing, attended),
    };
    let services = msg!(watch_status_services, services = watches.services);
    let [heading, services, state] =
        [msg!(watch_status_heading), services, state].map(|it| it.render(Language::of_locale()));
    format!("\n{heading}\n  {services}: {state}\n")
}
