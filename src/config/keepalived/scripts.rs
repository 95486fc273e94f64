//! The commands and users of scripts, and the conversion of `notify…`.
use super::host::KeepalivedHost;
use super::notes::fill;
use super::syntax::{ConfStatement, is_one_of, split_words};
use super::tables::{NodeTable, string_array};
use std::path::Path;

/// The PATH that systemd gives keepalived.
const PATH: &str = "/usr/local/sbin /usr/local/bin /usr/sbin /usr/bin /sbin /bin";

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
    if !rest.is_empty() && !line.is("notify*") {
        let text = "keepalived runs {} without the unquoted arguments, and so will Latido|put the \
                    whole command in quotes";
        notes.warn(line.at, text, &[program]);
    }
    if program.starts_with('<') {
        let text = "this command runs in /bin/sh, which knows /dev/tcp only if it is bash|use a \
                    check such as `{ tcp = \"127.0.0.1:80\" }`";
        notes.warn(line.at, text, &[]);
        return Some((vec!["/bin/sh".to_owned(), "-c".to_owned(), written.to_owned()], rest));
    }
    // keepalived's working directory is the root.
    let (dirs, usual) = if program.contains('/') { ("/", "/") } else { (PATH, "/usr/bin") };
    let path = |dir: &str| Path::new(dir).join(&*program);
    let found = dirs.split(' ').find(|dir| host.files.is_program(&path(dir)));
    *program = path(found.unwrap_or(usual)).to_string_lossy().into_owned();
    if found.is_none() {
        let text = "{} is missing or not executable; keepalived ignores such a script, Latido does \
                    not|make sure that it exists on the node, or remove it";
        notes.loss(line.at, text, &[program]);
    }
    let content = found.and_then(|_| host.files.read(Path::new(program)).ok()).unwrap_or_default();
    if controls_keepalived(written) || controls_keepalived(&String::from_utf8_lossy(&content)) {
        let text = "{} seems to stop or start keepalived, which moves nothing under Latido|let a \
                    tracked script exit with 1 instead, and remove its weight";
        notes.loss(line.at, text, &[program]);
    }
    if let Some(word) = command.iter().find(|word| is_one_of(word, "| || && ; & >* 2>* &>*")) {
        let text = "`{}` is passed as an argument, because scripts run without a shell|move the \
                    command into a script file";
        notes.warn(line.at, text, &[word]);
    }
    Some((command, rest))
}

/// Many scripts cause a failover by stopping keepalived, whatever their exit code and weight.
fn controls_keepalived(script: &str) -> bool {
    script.split('\n').any(|line| {
        let code = line.split('#').next().unwrap_or_default();
        let words = code.split(|c: char| !c.is_ascii_alphanumeric() && !"/._-".contains(c));
        let has = |list| words.clone().any(|word| is_one_of(word, list));
        has("*keepalived keepalived.service *keepalived.pid")
            && has("stop start restart *kill *killall")
    })
}

/// The user and group of a script: its `own`, or the default. The group may be empty.
fn account<'a>(host: &'a KeepalivedHost, own: &'a [String]) -> (&'a str, &'a str) {
    match (own, host.globals.last("script_user")) {
        ([user, group @ ..], _) => (user, group.first().map_or("", String::as_str)),
        (_, Some(line)) if line.words.len() > 1 => (line.word(1), line.word(2)),
        _ if host.files.has_user("keepalived_script") => ("keepalived_script", ""),
        _ => ("root", ""),
    }
}

/// Sets the `user` of a `vrrp_script` or `MISC_CHECK`.
pub(super) fn set_user(host: &KeepalivedHost, block: &ConfStatement, table: &mut NodeTable) {
    let (user, group) = account(host, block.last("user").map_or(&[], |line| &line.words[1..]));
    if !group.is_empty() && group != user {
        let text = "this check will run with the groups of user {}, not with group {}|add the user \
                    to that group";
        host.notes.warn(block.at, text, &[user, group]);
    }
    table.text("user", user);
}

/// Appends the `notify` entries of an instance or sync group, in keepalived's order of calls.
/// `source` identifies the block across nodes.
pub(super) fn notify<'a>(
    host: &'a KeepalivedHost,
    block: &ConfStatement,
    (source, group, priority): (&str, &str, u32),
    entries: &mut Vec<NodeTable<'a>>,
) {
    for keyword in "notify_master notify_backup notify_fault notify_stop notify".split(' ') {
        let lines = block.all(keyword);
        let Some(line) = lines.first() else { continue };
        if let Some(second) = lines.get(1) {
            let text = "keepalived runs only the first `{}`|Latido can run several: add this one \
                        to `notify`";
            host.notes.warn(second.at, text, &[keyword]);
        }
        let Some((command, rest)) = command(host, line) else { continue };
        let (user, user_group) = account(host, &rest);
        if !rest.is_empty() && !host.files.has_user(user) {
            let text = "`{}` is not converted: keepalived takes `{}` for a user, finds none and \
                        never runs the script|put the whole command in quotes, or create the user";
            host.notes.loss(line.at, text, &[keyword, user]);
            continue;
        }
        let mut table = NodeTable::new(host, &fill("{} of {}", &[keyword, source]), line.at);
        table.text("on", keyword.strip_prefix("notify_").unwrap_or_default());
        table.raw("exec", &string_array(&command));
        if user != "root" || !matches!(user_group, "" | "root") {
            table.text("user", user);
            table.text("group", user_group);
        }
        if keyword == "notify" {
            table.text("type", if block.is("vrrp_instance") { "" } else { "GROUP" });
            table.text("name", if block.word(1) == group { "" } else { block.word(1) });
            table.number("priority", priority, u32::MAX);
        }
        entries.push(table);
    }
}
