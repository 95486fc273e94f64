//! mon's `auth.cf`: access rules for commands and traps.
use super::MonPlan;
use crate::diagnostic::{At, Diagnostic, Diagnostics};
use crate::files;
use crate::suggest::did_you_mean;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// The commands that are allowed only by an access rule.
const GUARDED: [&str; 16] = [
    "ack",
    "clear",
    "disable",
    "enable",
    "get",
    "list",
    "loadstate",
    "reload",
    "reset",
    "savestate",
    "servertime",
    "set",
    "start",
    "stop",
    "term",
    "test",
];
/// The commands that are always allowed, as in mon.
pub const FREE_COMMANDS: [&str; 7] =
    ["quit", "protid", "login", "version", "setview", "getview", "checkauth"];

/// The access rules. Anything that they do not allow is denied.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Auth {
    /// A command and who may run it: a user, `all` or `AUTH_ANY`. A leading `!` denies access.
    pub commands: Vec<(String, String)>,
    /// The trap rules. Each has a host or `*`, a user or `*`, and a password in clear text or as a
    /// crypt(3) hash.
    pub traps: Vec<[String; 3]>,
    /// The users and their crypt(3) password hashes.
    pub users: Vec<(String, String)>,
}

impl std::fmt::Debug for Auth {
    /// Omits the passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Auth({:?})", self.commands)
    }
}

impl Auth {
    /// Reads a plan's access rules. `None`: there is no `auth.cf`, so no port is opened.
    pub fn of(plan: &MonPlan) -> (Option<Auth>, Vec<Diagnostic>) {
        let Some(path) = plan.auth_file() else { return (None, Vec::new()) };
        let mut report = Diagnostics::default();
        let mut auth = Auth::default();
        if let Some((file, text)) = secret_text(&path, &mut report) {
            auth.read_rules(file, &text, plan.settings.is_on("clear_passwords"), &mut report);
        }
        let by_file = plan.settings.text("authtype").is_some_and(|all| all.contains("userfile"));
        let users = by_file.then(|| secret_text(&plan.path("userfile"), &mut report)).flatten();
        for (line, at) in users.iter().flat_map(|(file, text)| lines(*file, text)) {
            match line.split_once(':') {
                Some((name, hash)) => auth.users.push((name.trim().into(), hash.trim().into())),
                None => report.warning(at, "this line has no user name", "write NAME:HASH"),
            }
        }
        (Some(auth), report.finish())
    }

    /// Whether a user may run a command; `None` is a client that has not logged in.
    pub fn allows(&self, user: Option<&str>, command: &str) -> bool {
        let has = |who: &str| self.commands.iter().any(|rule| rule.0 == command && rule.1 == who);
        match user {
            Some(user) if has(&format!("!{user}")) || has("!AUTH_ANY") => false,
            Some(user) => has("all") || has("AUTH_ANY") || has(user),
            None => has("all"),
        }
    }

    fn read_rules(&mut self, file: usize, text: &str, clear: bool, report: &mut Diagnostics) {
        let (mut traps, mut for_one_host) = (false, Vec::new());
        for (line, at) in lines(file, text) {
            let words: Vec<&str> = line.split_whitespace().collect();
            match (&words[..], line.split_once(':')) {
                ([section @ ("command" | "trap"), "section", ..], _) => traps = *section == "trap",
                ([host, user, password], _) if traps => {
                    if *user != "*" && !clear {
                        let message = "traps with this password are accepted only if encrypted";
                        let fix = "send them with `latido trap send --password-file`; mon's own \
                             senders need `clear_passwords = true` in [monitor]";
                        report.warning(at, message, fix);
                    }
                    for_one_host.extend((*host != "*").then_some(at));
                    self.traps.push([host, user, password].map(|word| (*word).to_owned()));
                }
                _ if traps => report.error(at, "invalid trap rule", "HOST USER PASSWORD"),
                (_, Some((command, users))) => {
                    let command = command.trim().to_ascii_lowercase();
                    doubt_rule(&command, users, at, report);
                    let rule = |user: &str| (command.clone(), user.trim().to_owned());
                    self.commands.extend(users.split(',').map(rule));
                }
                _ => report.error(at, "invalid command rule", "such as `ack: ana, luis`"),
            }
        }
        if for_one_host.len() < self.traps.len() {
            let message = "this rule has no effect: a rule for host `*` overrides it, as in mon";
            for at in for_one_host {
                report.warning(at, message, "use `*` as its host, or give a host in every rule");
            }
        }
    }
}

/// The lines that are neither empty nor comments.
fn lines(file: usize, text: &str) -> Vec<(&str, At)> {
    let (mut lines, mut start) = (Vec::new(), 0);
    for line in text.split_inclusive('\n') {
        if !line.trim().is_empty() && !line.trim_start().starts_with('#') {
            lines.push((line, At::span(file, start, start + line.trim_end().len())));
        }
        start += line.len();
    }
    lines
}

/// Warns if a command rule has no effect.
fn doubt_rule(command: &str, users: &str, at: At, report: &mut Diagnostics) {
    let mut users = users.split(',').map(str::trim);
    if FREE_COMMANDS.contains(&command) {
        if users.any(|user| user != "all") {
            let message = format!("`{command}` is always allowed, as in mon");
            report.warning(at, message, "write `all`, or remove the line");
        }
    } else if !GUARDED.contains(&command) {
        // Show only plain words: a misplaced trap rule contains a password.
        let is_word = command.chars().all(|c| c.is_ascii_alphabetic());
        let shown = if is_word { format!(" `{command}`") } else { String::new() };
        let fix = did_you_mean(command, &GUARDED, "remove the line");
        report.warning(at, format!("this rule has no effect: unknown command{shown}"), fix);
    } else if users.any(|user| user.contains(char::is_whitespace) || user == "!all") {
        let fix = "separate users with commas and put comments on their own lines; `!AUTH_ANY` \
                    denies all";
        report.warning(at, format!("invalid user name in the rule for `{command}`"), fix);
    }
}

/// Reads a file with passwords; diagnostics do not show its lines.
fn secret_text(path: &Path, report: &mut Diagnostics) -> Option<(usize, String)> {
    match files::read(path) {
        Ok(content) => {
            let text = String::from_utf8_lossy(&content.bytes).replace('\u{feff}', "");
            let file = report.file(path, &text);
            report.hide(At::span(file, 0, text.len()));
            Some((file, text))
        }
        Err(why) => {
            let file = report.file(path, "");
            report.error(At::file(file), why, "create it, or use another file");
            None
        }
    }
}

impl MonPlan {
    /// The path of `auth.cf`: as configured, in mon's default location, or next to `mon.cf`.
    pub(super) fn auth_file(&self) -> Option<PathBuf> {
        let usual = self.path("authfile");
        if self.settings.text("authfile").is_some() {
            return Some(usual);
        }
        let beside = Path::new(self.settings.text("mon_cf")?).with_file_name("auth.cf");
        let named = self.settings.text("cfbasedir").map(|_| usual.clone());
        named.into_iter().chain([beside, usual]).find(|path| path.exists())
    }
}
