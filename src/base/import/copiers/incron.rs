//! The reader for incrontab(5): each line has a path, an event mask and a command.
use super::rsync::{self, RsyncCommand, RsyncTarget};
use super::{At, CopiedDir, Diagnostics, Dropped, full_path, warn_deletes, warn_moved};
use latido_config::did_you_mean;
use std::path::Path;

/// The events and flags that Latido's replication covers. It never transfers the same file twice
/// concurrently, and includes all directories.
const HONOURED: [&str; 16] = [
    "IN_ATTRIB",
    "IN_CLOSE_WRITE",
    "IN_CREATE",
    "IN_DELETE",
    "IN_DELETE_SELF",
    "IN_MODIFY",
    "IN_MOVE_SELF",
    "IN_MOVED_FROM",
    "IN_MOVED_TO",
    "IN_ALL_EVENTS",
    "IN_CLOSE",
    "IN_MOVE",
    "IN_NO_LOOP",
    "loopable=true",
    "recursive=true",
    "dotdirs=true",
];
/// The unsupported events and flags, with their mask bits from inotify(7).
const OTHERS: [(&str, u32); 10] = [
    ("IN_ACCESS", 0x1),
    ("IN_CLOSE_NOWRITE", 0x10),
    ("IN_OPEN", 0x20),
    ("IN_UNMOUNT", 0x2000),
    ("IN_Q_OVERFLOW", 0x4000),
    ("IN_IGNORED", 0x8000),
    ("IN_ONLYDIR", 0x0100_0000),
    ("IN_DONT_FOLLOW", 0x0200_0000),
    ("IN_ISDIR", 0x4000_0000),
    ("IN_ONESHOT", 0x8000_0000),
];
/// `IN_ALL_EVENTS` as a number.
const ALL_EVENTS: u32 = 0xfff;

/// Parses an incrontab. `file` identifies it in diagnostics.
pub(super) fn read(text: &str, file: usize, report: &mut Diagnostics) -> Vec<CopiedDir> {
    let mut sources = Vec::new();
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let start = offset;
        offset += line.len();
        let content = line.trim();
        if content.is_empty() || content.starts_with('#') {
            continue;
        }
        let from = start + (line.len() - line.trim_start().len());
        let at = At::span(file, from, from + content.len());
        let words = words(content);
        let [path, events, command @ ..] = &words[..] else {
            warn_short(at, report);
            continue;
        };
        if command.is_empty() {
            warn_short(at, report);
            continue;
        }
        let mut dropped = Dropped::new(report);
        warn_events(events, at, &mut dropped);
        match full_path(path) {
            Some(path) => sources.extend(copied(&path, command, at, &mut dropped)),
            None => {
                let message = format!("`{path}` is not an absolute path");
                dropped.report.error(at, message, "start the line with a path such as /var/www");
            }
        }
    }
    sources
}

fn warn_short(at: At, report: &mut Diagnostics) {
    let fix = "for example `/var/www IN_MODIFY rsync -a $@/ host:/var/www/`";
    report.error(at, "a line needs three fields: path, events and command", fix);
}

/// Splits a line at whitespace. Handles backslash escapes, and also quotes, which incron itself
/// does not support.
fn words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let (mut word, mut quote, mut begun) = (String::new(), None, false);
    let mut letters = line.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => {
                word.extend(letters.next());
                begun = true;
            }
            _ if quote == Some(letter) => quote = None,
            '"' | '\'' if quote.is_none() => (quote, begun) = (Some(letter), true),
            _ if letter.is_whitespace() && quote.is_none() => {
                if std::mem::take(&mut begun) {
                    words.push(std::mem::take(&mut word));
                }
            }
            _ => {
                word.push(letter);
                begun = true;
            }
        }
    }
    words.extend(begun.then_some(word));
    words
}

fn warn_events(events: &str, at: At, dropped: &mut Dropped) {
    const ALWAYS: &str = "Latido copies on every change and ignores other events";
    for event in events.split(',').filter(|event| !HONOURED.contains(event)) {
        if let Ok(mask) = event.parse::<u32>() {
            let mask = if mask & ALL_EVENTS == ALL_EVENTS { mask & !ALL_EVENTS } else { mask };
            let others = OTHERS.iter().filter(|(_, bit)| mask & bit != 0);
            others.for_each(|(name, _)| dropped.name(name, ALWAYS, at));
        } else if event == "recursive=false" {
            let message = "subdirectories were not copied (`recursive=false`)";
            dropped.report.warning(at, message, "list any that should be skipped in `exclude`");
        } else if event.contains('=') || OTHERS.iter().any(|(name, _)| *name == event) {
            dropped.name(event, ALWAYS, at);
        } else {
            let fix = did_you_mean(event, &HONOURED, "see incrontab(5)");
            dropped.report.warning(at, format!("unknown event {event}"), fix);
        }
    }
}

/// The directories that a line copies to another machine, if any.
fn copied(path: &Path, command: &[String], at: At, dropped: &mut Dropped) -> Vec<CopiedDir> {
    let program = command[0].rsplit('/').next().unwrap_or_default();
    if !["rsync", "scp"].contains(&program) {
        let message = format!("cannot determine what {} does", command[0]);
        let fix = format!(
            "if it copies files to the other node, add `paths = [\"{}\"]` to a [[sync]]; keep \
             anything else in incron",
            path.display()
        );
        dropped.report.warning(at, message, fix);
        return Vec::new();
    }
    let (mut read, words) = (RsyncCommand::default(), first_command(command, at, dropped));
    read.read(words.get(1..).unwrap_or_default(), program == "scp", at, dropped);
    let report = &mut *dropped.report;
    let watched = path.to_string_lossy();
    let target = read.places.pop().unwrap_or_default().replace("$@", &watched);
    let to = rsync::target(target.strip_suffix("$#").unwrap_or(&target));
    rsync::warn_target(&to, at, report);
    if to == RsyncTarget::Here {
        return Vec::new();
    }
    if read.places.is_empty() {
        read.places.push("$@/".to_owned());
    }
    let host = rsync::host(&target).map(str::to_owned);
    let source = |place: &String| {
        if place.ends_with("/*") {
            let message = format!("`{place}` skipped names that begin with a dot");
            report.warning(at, message, "Latido copies them, unless `exclude` has \"/.*\"");
        }
        // Both the changed file (`$#`) and `*` mean the contents of the directory.
        let place = place.strip_suffix("/*").map_or(place.clone(), |dir| format!("{dir}/"));
        let whole = place.strip_suffix("$#");
        let place = whole.map_or(&*place, |dir| if dir.is_empty() { "$@/" } else { dir });
        let place = place.replace("$@", &watched);
        let is_plain = !place.contains(['*', '?', '[', '{', '$', '`']);
        let Some(path) = full_path(&place).filter(|_| is_plain) else {
            let message = format!("`{place}` is not the absolute path of one directory");
            report.warning(at, message, "add the directories to `paths` manually");
            return None;
        };
        // The path prefix that rsync adds at the target and expects in patterns.
        let above = match whole.is_some() || place.ends_with('/') {
            _ if read.relative => path.display().to_string(),
            true => String::new(),
            false => format!("/{}", path.file_name().unwrap_or_default().to_string_lossy()),
        };
        if let RsyncTarget::Machine(there) = to
            && !path.is_file()
        {
            warn_moved(&path, &format!("{}{above}", there.trim_end_matches('/')), at, report);
        }
        let within = |pattern: &String| {
            let rest = pattern.strip_prefix(&above).filter(|rest| rest.starts_with('/'));
            rest.unwrap_or(pattern).to_owned()
        };
        let exclude = read.exclude.iter().map(within).collect();
        Some(CopiedDir {
            path,
            exclude,
            bwlimit: read.bwlimit,
            numeric_ids: read.numeric_ids,
            host: host.clone(),
            at,
        })
    };
    let sources: Vec<CopiedDir> = read.places.iter().filter_map(source).collect();
    let is_watched = |it: &CopiedDir| it.path.starts_with(path) || path.starts_with(&it.path);
    if !sources.is_empty() && !sources.iter().any(is_watched) {
        let message = format!("the files were copied only when {watched} changed");
        report.warning(at, message, "Latido copies each file as soon as it changes");
    }
    if !read.deletes {
        warn_deletes("without `--delete`", at, report);
    } else if read.places.iter().any(|place| place.ends_with("$#") || place.ends_with("/*")) {
        warn_deletes("for files that rsync was given by name", at, report);
    }
    sources
}

/// The words of the first command on a line, without shell redirections.
fn first_command(words: &[String], at: At, dropped: &mut Dropped) -> Vec<String> {
    let parts = |word: &String| ["&&", "||", "|", "&"].contains(&&**word) || word.ends_with(';');
    let end = words.iter().position(parts).map_or(words.len(), |place| place + 1);
    let (first, rest) = words.split_at(end);
    if !rest.is_empty() {
        let message = format!("`{}` is not run by Latido", rest.join(" "));
        dropped.report.warning(at, message, "keep it in incron if you need it");
    }
    let (mut own, mut first) = (Vec::new(), first.iter().map(|word| word.trim_end_matches(';')));
    while let Some(word) = first.next() {
        if word.trim_start_matches(['1', '2', '&']).starts_with(['>', '<']) {
            let file = if word.ends_with(['>', '<']) { first.next() } else { None };
            dropped.needless(&format!("{word}{}", file.unwrap_or_default()), at);
        } else if !["", "&&", "||", "|", "&"].contains(&word) {
            own.push(word.to_owned());
        }
    }
    own
}
