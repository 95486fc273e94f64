//! The command line of rsync (and of scp, which has few options), as far as it says what is copied
//! where.
use super::{At, Diagnostics};

/// Options whose value may stand in the next word, besides those that say what is left out.
const VALUES: [&str; 22] = [
    "--rsh",
    "--rsync-path",
    "--bwlimit",
    "--password-file",
    "--port",
    "--log-file",
    "--log-file-format",
    "--timeout",
    "--contimeout",
    "--max-size",
    "--min-size",
    "--max-delete",
    "--backup-dir",
    "--suffix",
    "--compress-level",
    "--skip-compress",
    "--chmod",
    "--chown",
    "--temp-dir",
    "--out-format",
    "--partial-dir",
    "--address",
];
/// Letters of options that have a value.
const RSYNC: [char; 5] = ['e', 'f', 'B', 'T', 'M'];
const SCP: [char; 8] = ['P', 'i', 'F', 'l', 'o', 'S', 'c', 'J'];
/// Those without a counterpart that somebody may miss.
const MISSED: [&str; 9] = [
    "--bwlimit",
    "--max-size",
    "--min-size",
    "--max-delete",
    "--chmod",
    "--chown",
    "--include",
    "--filter",
    "--exclude-from",
];

/// What a command copies.
#[derive(Debug, Default)]
pub(super) struct RsyncCommand {
    /// All words that are no options: what is copied, and last where to.
    pub(super) places: Vec<String>,
    /// Patterns of what is left out.
    pub(super) exclude: Vec<String>,
    pub(super) deletes: bool,
    /// Each file keeps its whole path below the target.
    pub(super) relative: bool,
}

/// Where files go.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RsyncTarget<'a> {
    /// A path on another machine.
    Machine(&'a str),
    /// What another machine's rsyncd.conf calls so.
    Module(&'a str),
    /// A path on this machine.
    Here,
}

/// Reads a program's name, if it is scp's, and its arguments. What has no counterpart is said.
pub(super) fn read(words: &[String], at: At, report: &mut Diagnostics) -> RsyncCommand {
    let is_scp = words.first().is_some_and(|program| program.ends_with("scp"));
    let mut command = RsyncCommand::default();
    let mut words = words.iter().skip(usize::from(is_scp)).map(String::as_str);
    while let Some(word) = words.next() {
        let (name, value) = word.split_once('=').map_or((word, None), |(a, b)| (a, Some(b)));
        if !word.starts_with('-') || word == "-" {
            command.places.push(word.to_owned());
            continue;
        }
        if !word.starts_with("--") {
            command.relative |= word.contains('R');
            // The value of these is the next word.
            let with_value = if is_scp { &SCP[..] } else { &RSYNC[..] };
            if word.ends_with(with_value) {
                words.next();
            }
            continue;
        }
        let has_value = VALUES.contains(&name) || MISSED.contains(&name) || name == "--exclude";
        let value = value.or_else(|| if has_value { words.next() } else { None });
        match name {
            "--exclude" => command.exclude.extend(value.into_iter().flat_map(alternatives)),
            "--remove-source-files" => {
                let message = format!("`{word}` has no counterpart");
                report.warning(at, message, "Latido moves no files away: all nodes keep them");
            }
            "--relative" => command.relative = true,
            _ if name.starts_with("--delete") => command.deletes = true,
            _ if MISSED.contains(&name) => {
                let cure = match name {
                    "--exclude-from" => "write the patterns of that file into `exclude`",
                    "--include" | "--filter" => "`exclude` names what is left out, and no more",
                    _ => "leave it out, if you can do without",
                };
                report.warning(at, format!("`{word}` has no counterpart"), cure);
            }
            _ => {}
        }
    }
    if command.exclude.iter().any(|pattern| pattern == "*") {
        command.exclude.retain(|pattern| pattern != "*");
        let message = "`--exclude=*` alone would leave out everything";
        report.warning(at, message, "name in `exclude` what is to be left out");
    }
    command
}

/// What a shell makes of `{cache,*.log}`.
fn alternatives(word: &str) -> Vec<String> {
    let list = word.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    match list.filter(|list| list.contains(',')) {
        Some(list) => list.split(',').map(str::to_owned).collect(),
        None => vec![word.to_owned()],
    }
}

/// Where a target is: `user@host:/path`, `host::module`, `rsync://host/module`, `/path`.
pub(super) fn target(text: &str) -> RsyncTarget<'_> {
    if let Some(rest) = text.strip_prefix("rsync://") {
        return RsyncTarget::Module(rest.split_once('/').map_or("", |(_, module)| module));
    }
    // A colon after a slash is part of a name.
    match text.split_once(':').filter(|(host, _)| !host.contains('/') && !host.is_empty()) {
        Some((_, path)) => match path.strip_prefix(':') {
            Some(module) => RsyncTarget::Module(module),
            None => RsyncTarget::Machine(path),
        },
        None => RsyncTarget::Here,
    }
}

/// Says that files go to a place that Latido has no say in, or that cannot be known.
pub(super) fn say_elsewhere(target: &RsyncTarget<'_>, at: At, report: &mut Diagnostics) {
    match target {
        RsyncTarget::Here => {
            let cure = "leave that to the program that does it: Latido copies to the other nodes";
            report.warning(at, "this copies within this machine", cure);
        }
        RsyncTarget::Module(module) => {
            let message = format!("only the other machine's rsyncd.conf says where {module} is");
            let cure =
                "Latido has the same files at the same path on all nodes: look whether it is";
            report.warning(at, message, cure);
        }
        RsyncTarget::Machine(_) => {}
    }
}
