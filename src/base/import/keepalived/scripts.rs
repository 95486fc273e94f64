//! The commands and users of scripts, and the conversion of `notify…`.
use super::host::KeepalivedHost;
use super::syntax::{ConfStatement, split_words};
use super::tables::NodeTable;
use std::path::Path;

/// The PATH that systemd gives keepalived.
const PATH: &[&str] =
    &["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// The program and arguments of a statement such as `script "…"`, and the words after them.
pub(super) fn command(
    host: &KeepalivedHost,
    line: &ConfStatement,
) -> Option<(Vec<String>, Vec<String>)> {
    let (mut words, notes) = (split_words(&line.text, true), host.notes);
    let rest = words.split_off(words.len().min(2));
    let written = words.get(1).map_or("", String::as_str);
    let mut command = split_words(written, true);
    let Some(program) = command.first_mut() else {
        host.invalid(line);
        return None;
    };
    if !rest.is_empty() && !line.word(0).starts_with("notify") {
        let problem =
            format!("keepalived runs {program} without the unquoted arguments, and so will Latido");
        host.quirk(line.at, problem, "put the whole command in quotes");
    }
    if program.starts_with('<') {
        let problem = "this command runs in /bin/sh, which knows /dev/tcp only if it is bash";
        notes.warn(line.at, problem, "use a check such as `{ tcp = \"127.0.0.1:80\" }`");
        return Some((vec!["/bin/sh".to_owned(), "-c".to_owned(), written.to_owned()], rest));
    }
    // Resolve relative paths from `/`, which is keepalived's working directory.
    let (dirs, usual) = if program.contains('/') { (&["/"][..], "/") } else { (PATH, "/usr/bin") };
    let path = |dir: &str| Path::new(dir).join(&*program);
    let found = dirs.iter().copied().find(|dir| host.files.is_program(&path(dir)));
    *program = path(found.unwrap_or(usual)).to_string_lossy().into_owned();
    if found.is_none() {
        let problem = format!("{program} is missing or not executable, so it would fail in Latido");
        notes.loss(line.at, problem, "make sure that it exists on the node, or remove it");
    }
    let content = found.and_then(|_| host.files.read(Path::new(program)).ok()).unwrap_or_default();
    if controls_keepalived(written) || controls_keepalived(&String::from_utf8_lossy(&content)) {
        let problem = format!(
            "{program} seems to stop or start keepalived, which moves nothing under Latido"
        );
        let fix = "let a tracked script exit with 1 instead, and remove its weight";
        notes.loss(line.at, problem, fix);
    }
    if let Some(word) = command.iter().find(|word| is_shell_syntax(word)) {
        let problem =
            format!("`{word}` is passed as an argument, because scripts run without a shell");
        notes.warn(line.at, problem, "move the command into a script file");
    }
    Some((command, rest))
}

/// Whether a shell would take this word for an operator or a redirection.
fn is_shell_syntax(word: &str) -> bool {
    matches!(word, "|" | "||" | "&&" | ";" | "&")
        || [">", "2>", "&>"].iter().any(|redirection| word.starts_with(redirection))
}

/// Whether a script controls keepalived itself. Many cause a failover by stopping it, whatever
/// their exit code and weight.
fn controls_keepalived(script: &str) -> bool {
    let names_keepalived = |word: &str| {
        word == "keepalived.service"
            || word.ends_with("keepalived")
            || word.ends_with("keepalived.pid")
    };
    let is_action = |word: &str| {
        matches!(word, "stop" | "start" | "restart")
            || word.ends_with("kill")
            || word.ends_with("killall")
    };
    script.split('\n').any(|line| {
        let code = line.split('#').next().unwrap_or_default();
        let words = code.split(|c: char| !c.is_ascii_alphanumeric() && !"/._-".contains(c));
        words.clone().any(names_keepalived) && words.clone().any(is_action)
    })
}

/// Returns the user and group of a script, taken from `own` if given, or else the default. The
/// group may be empty.
fn account<'a>(host: &'a KeepalivedHost, own: &'a [String]) -> (&'a str, &'a str) {
    match (own, host.globals.last("script_user")) {
        ([user, group @ ..], _) => (user, group.first().map_or("", String::as_str)),
        (_, Some(line)) if line.words.len() > 1 => (line.word(1), line.word(2)),
        _ if host.files.has_user("keepalived_script") => ("keepalived_script", ""),
        _ => ("root", ""),
    }
}

/// Sets the `user` of a `vrrp_script` or `MISC_CHECK`.
pub(super) fn set_user(
    host: &KeepalivedHost,
    block: &ConfStatement,
    command: &[String],
    table: &mut NodeTable,
) {
    let (user, group) = account(host, block.last("user").map_or(&[], |line| &line.words[1..]));
    if !group.is_empty() && group != user {
        let problem =
            format!("this check will run with the groups of user {user}, not with group {group}");
        host.notes.warn(block.at, problem, "add the user to that group");
    }
    report_untrusted(host, block, (command, user));
    table.text("user", user);
}

/// Without `enable_script_security`, keepalived runs a script as root that others can change.
fn report_untrusted(
    host: &KeepalivedHost,
    line: &ConfStatement,
    (command, user): (&[String], &str),
) {
    if let Some(why) = host.files.distrust(command).filter(|_| user == "root") {
        let problem = format!("Latido would not run this script as root: {why}");
        host.notes.loss(line.at, problem, "correct its permissions, or name its user");
    }
}

/// Appends the `notify` entries of an instance or sync group, in keepalived's order of calls.
/// `source` identifies the block across nodes.
pub(super) fn notify<'a>(
    host: &'a KeepalivedHost,
    block: &ConfStatement,
    (source, group, priority): (&str, &str, u32),
    entries: &mut Vec<NodeTable<'a>>,
) {
    for keyword in ["notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"] {
        let lines = block.all(keyword);
        let Some(line) = lines.first() else { continue };
        if let Some(second) = lines.get(1) {
            let problem = format!("keepalived runs only the first `{keyword}`");
            host.quirk(second.at, problem, "Latido can run several: add this one to `notify`");
        }
        let Some((command, rest)) = command(host, line) else { continue };
        let (user, user_group) = account(host, &rest);
        if !rest.is_empty() && !host.files.has_user(user) {
            let problem = format!(
                "`{keyword}` is not converted: keepalived takes `{user}` for a user, finds none \
                 and never runs the script"
            );
            let fix = "put the whole command in quotes, or create the user";
            host.notes.loss(line.at, problem, fix);
            continue;
        }
        if let Some(word) = rest.get(2) {
            host.unknown_word(line, word);
        }
        let mut table = NodeTable::new(host, &format!("{keyword} of {source}"), line.at);
        table.text("on", keyword.strip_prefix("notify_").unwrap_or_default());
        table.set("exec", &command);
        report_untrusted(host, line, (&command, user));
        if user != "root" || !matches!(user_group, "" | "root") {
            table.text("user", user);
            table.text("group", user_group);
        }
        if ["notify", "notify_master"].contains(&keyword) {
            // keepalived ignores the exit code.
            table.raw("required", "false");
        }
        if keyword == "notify" {
            table.text("type", if block.is("vrrp_instance") { "" } else { "GROUP" });
            table.text("name", if block.word(1) == group { "" } else { block.word(1) });
            table.number("priority", priority, u32::MAX);
        }
        entries.push(table);
    }
}
