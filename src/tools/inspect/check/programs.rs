//! Checks for programs that are missing on this machine or unsafe to run as root.
use crate::Finding;
use latido_config::monitor::{AlertBy, MonitorBy};
use latido_config::{CheckKind, NodeConfig};
use latido_messages::msg;
use latido_platform::permissions::{reject_untrusted, reject_untrusted_command, untrusted_in_path};
use latido_platform::user::User;
use latido_resource::server_check_obstacle;
use std::collections::BTreeSet;
use std::path::Path;

/// The programs that Latido itself runs as root, found through `PATH`.
const TOOLS: [&str; 12] = [
    "drbdadm",
    "drbdsetup",
    "findfs",
    "fsck",
    "getent",
    "m4",
    "mount",
    "rsync",
    "ssh",
    "ssh-keygen",
    "sshd",
    "systemctl",
];
/// The accounts of the companions.
const OWN_USERS: [&str; 5] =
    ["latido-web", "latido-check", "latido-mon", "latido-uplink", "latido-tickle"];
const FIX: &str =
    "run that command on every node; programs run as root must be writable only by root";

/// Warns about missing programs and users.
pub(super) fn missing(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    let named = config.programs.iter().filter_map(|program| program.command.first());
    let hook = config.hooks.iter().filter_map(|hooks| hooks.program.first());
    for program in named.chain(hook) {
        // For Heartbeat files this was reported during parsing.
        if !config.source.is_heartbeat() && !Path::new(program).is_file() {
            let message = format!("program {program} does not exist on this machine");
            found.push(Finding::warning(program, message, "install it, or correct its name"));
        }
    }
    for program in &config.programs {
        let user = program.user.as_ref().map(|user| (user, User::find(user, None)));
        if let Some((user, Err(why))) = user {
            let path = program.command.first().map_or("", String::as_str);
            let fix = "create the user or choose another, or the program cannot start";
            found.push(Finding::warning(user, format!("{path}: {why}"), fix));
        }
    }
    found
}

/// Warns about checks of real servers that cannot run here.
pub(super) fn of_real_servers(config: &NodeConfig) -> Vec<Finding> {
    let supports_https = latido_checks::supports_https();
    let mut found: Vec<Finding> = Vec::new();
    for check in config.balance.checks() {
        let (word, why) = match &check.kind {
            CheckKind::Exec { command, user } => (
                command.first().map_or("", String::as_str),
                server_check_obstacle(command, user.as_deref()),
            ),
            CheckKind::Http { url, .. } if !supports_https && url.starts_with("https:") => {
                ("https", Some(msg!(answer_no_curl)))
            }
            _ => continue,
        };
        let Some(why) = why else { continue };
        let message = format!("real servers cannot be checked: {why}");
        if !found.iter().any(|known| *known.what == *message) {
            let fix = "repair this node or correct the check; otherwise failed servers stay in use";
            found.push(Finding::warning(word, message, fix));
        }
    }
    found
}

/// Warns about tracked checks and notify programs that cannot run here.
pub(super) fn of_groups(config: &NodeConfig, node: usize) -> Vec<Finding> {
    let mut found: Vec<Finding> = Vec::new();
    let mut examine = |command: &[String], why: Option<latido_messages::Message>, fix| {
        let finding = command.first().zip(why).map(|(word, why)| Finding::warning(word, why, fix));
        found.extend(finding.filter(|it| !found.contains(it)));
    };
    for tracked in config.tracked_checks(node) {
        if let CheckKind::Exec { command, user } = &tracked.track.check.kind {
            examine(
                command,
                server_check_obstacle(command, user.as_deref()),
                "repair this node or correct `track`; until then the check fails",
            );
        }
    }
    for program in config.groups.iter().flat_map(|group| config.notify_programs(group, node)) {
        examine(
            &program.command,
            latido_resource::notify_obstacle(program),
            "repair this node or correct `notify`",
        );
    }
    found
}

/// Warns about programs that fail the permission check or share a user with a companion, and about
/// a configuration that others can change. Resources and fence devices are checked elsewhere.
pub(super) fn untrusted(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    let tools = TOOLS.iter().map(|tool| vec![(*tool).to_owned()]);
    for command in run_by_root(config).into_iter().chain(tools) {
        if let (Some(program), Err(why)) = (command.first(), reject_untrusted_command(&command)) {
            found.push(Finding::warning(program, format!("{program} {why}"), FIX));
        }
    }
    // Only /usr matters: unlike this shell's `PATH`, the unit's has no private directories.
    for (dir, why) in untrusted_in_path().iter().filter(|(dir, _)| dir.starts_with("/usr")) {
        let message = format!("{} is excluded from PATH; a program in it {why}", dir.display());
        found.push(Finding::warning("", message, FIX));
    }
    let text = std::fs::read_to_string(config.source.path()).unwrap_or_default();
    for word in OWN_USERS.map(|name| format!("user = \"{name}\"")) {
        if text.contains(&word) {
            let message = "a program run as this user can read the files of a Latido process";
            found.push(Finding::warning(&word, message, "use latido-exec or another user"));
        }
    }
    // A draft outside /etc may belong to any user.
    let source = config.source.path();
    let files = [source.to_owned(), source.join("ha.cf"), source.join("haresources")];
    let mut files = files.iter().filter(|file| file.starts_with("/etc"));
    if let Some(why) = files.find_map(|file| reject_untrusted(file).err()) {
        let path = why.part("path").unwrap_or_default();
        let message = format!("non-root users can change {path}, which controls what root runs");
        let fix = format!("`chown root {path}; chmod go-w {path}`");
        found.push(Finding::warning("", message, fix));
    }
    found
}

/// The command lines of hooks, programs, monitors and alerts that run as root.
fn run_by_root(config: &NodeConfig) -> BTreeSet<Vec<String>> {
    let is_root = |name: Option<&str>| name.and_then(User::local).is_some_and(|it| it.uid == 0);
    let programs = config.programs.iter();
    let programs = programs.filter(|it| it.user.is_none() || is_root(it.user.as_deref()));
    let mut all: BTreeSet<Vec<String>> = programs.map(|it| it.command.clone()).collect();
    all.extend(config.hooks.iter().map(|hooks| hooks.program.clone()));
    let plan = super::mon::plan(config);
    let monitors = plan.settings.text("user");
    let alerts = plan.settings.text("alert_user").or(monitors);
    for (_, service) in plan.services() {
        if let Some(CheckKind::Exec { command, user }) = service.check.as_ref().map(|it| &it.kind)
            && is_root(user.as_deref().or(monitors))
        {
            all.insert(command.clone());
        }
        let monitor = service.settings.text("monitor").filter(|_| is_root(monitors));
        if let Some(Ok((MonitorBy::Program(program, _), _))) = monitor.map(|it| plan.monitor_by(it))
        {
            all.insert(vec![program.display().to_string()]);
        }
        for line in service.alerts().filter(|_| is_root(alerts)) {
            if let Ok((AlertBy::Program(program), _)) = plan.alert_by(line) {
                all.insert(vec![program.display().to_string()]);
            }
        }
    }
    all
}
