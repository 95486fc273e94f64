//! incrontab(5): a path, what must happen there, and a command.
use super::super::suggest::did_you_mean;
use super::rsync::{self, RsyncTarget};
use super::{At, CopiedDir, Diagnostics, full_path, say_deletes, say_moved};
use std::path::Path;

/// What can happen to a file, and what else stands there.
const EVENTS: [&str; 22] = [
    "IN_ACCESS",
    "IN_ATTRIB",
    "IN_CLOSE_WRITE",
    "IN_CLOSE_NOWRITE",
    "IN_CREATE",
    "IN_DELETE",
    "IN_DELETE_SELF",
    "IN_MODIFY",
    "IN_MOVE_SELF",
    "IN_MOVED_FROM",
    "IN_MOVED_TO",
    "IN_OPEN",
    "IN_ALL_EVENTS",
    "IN_CLOSE",
    "IN_MOVE",
    "IN_DONT_FOLLOW",
    "IN_ONLYDIR",
    "IN_ONESHOT",
    "IN_NO_LOOP",
    "loopable",
    "recursive",
    "dotdirs",
];

/// Reads the text of an incrontab that is registered as `file`.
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
            say_short(at, report);
            continue;
        };
        if command.is_empty() {
            say_short(at, report);
            continue;
        }
        say_events(events, at, report);
        match full_path(path) {
            Some(path) => sources.extend(copied(&path, command, at, report)),
            None => {
                let message = format!("`{path}` is no full path");
                report.error(at, message, "a line begins with a path such as /var/www");
            }
        }
    }
    sources
}

fn say_short(at: At, report: &mut Diagnostics) {
    let cure = "such as `/var/www IN_MODIFY rsync -a $@/ host:/var/www/`";
    report.error(at, "a line has three parts: a path, events and a command", cure);
}

/// Words between blanks. A backslash takes the meaning of what follows, and so do quotes, which
/// incron itself does not know.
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

fn say_events(events: &str, at: At, report: &mut Diagnostics) {
    for event in events.split(',').filter(|event| event.parse::<u32>().is_err()) {
        let name = event.split_once('=').map_or(event, |(name, _)| name);
        if !EVENTS.contains(&name) {
            let cure = did_you_mean(name, &EVENTS, "incrontab(5) names them all");
            report.warning(at, format!("there is no event {name}"), cure);
        }
        if event == "recursive=false" {
            let message = "only this directory was copied, and none below it";
            report.warning(at, message, "name in `exclude` those that are to be left out");
        }
    }
}

/// What a line copies to another machine, if it does.
fn copied(path: &Path, command: &[String], at: At, report: &mut Diagnostics) -> Vec<CopiedDir> {
    let program = command[0].rsplit('/').next().unwrap_or_default();
    if !["rsync", "scp"].contains(&program) {
        let message = format!("only {} itself knows what it does", command[0]);
        let cure = format!(
            "if it copies files to the other node, write `paths = [\"{}\"]` into a [[sync]]; if it \
             does more, leave that to incron",
            path.display()
        );
        report.warning(at, message, cure);
        return Vec::new();
    }
    let command = first_command(command, at, report);
    let words = if program == "scp" { &command[..] } else { command.get(1..).unwrap_or_default() };
    let mut read = rsync::read(words, at, report);
    let watched = path.to_string_lossy();
    let target = read.places.pop().unwrap_or_default().replace("$@", &watched);
    let to = rsync::target(target.strip_suffix("$#").unwrap_or(&target));
    rsync::say_elsewhere(&to, at, report);
    if to == RsyncTarget::Here {
        return Vec::new();
    }
    if read.places.is_empty() {
        read.places.push("$@/".to_owned());
    }
    let source = |place: &String| {
        // The file that has changed, or all files, stand for what is in their directory.
        let place = place.strip_suffix("/*").map_or(place.clone(), |dir| format!("{dir}/"));
        let whole = place.strip_suffix("$#");
        let place = whole.unwrap_or(&place).replace("$@", &watched);
        let path = full_path(&place).unwrap_or_else(|| path.to_owned());
        // What the names of its files begin with, at the target and in patterns.
        let above = match whole.is_some() || place.ends_with('/') {
            _ if read.relative => path.display().to_string(),
            true => String::new(),
            false => format!("/{}", path.file_name().unwrap_or_default().to_string_lossy()),
        };
        if let RsyncTarget::Machine(there) = to {
            say_moved(&path, &format!("{}{above}", there.trim_end_matches('/')), at, report);
        }
        let within = |pattern: &String| {
            let rest = pattern.strip_prefix(&above).filter(|rest| rest.starts_with('/'));
            rest.unwrap_or(pattern).to_owned()
        };
        CopiedDir { path, exclude: read.exclude.iter().map(within).collect(), at }
    };
    let sources = read.places.iter().map(source).collect();
    if !read.deletes {
        say_deletes(at, report);
    }
    sources
}

/// The words of the first command of a line, without where a shell sends its output.
fn first_command(words: &[String], at: At, report: &mut Diagnostics) -> Vec<String> {
    let parts = |word: &String| ["&&", "||", "|", "&"].contains(&&**word) || word.ends_with(';');
    let end = words.iter().position(parts).map_or(words.len(), |place| place + 1);
    let (first, rest) = words.split_at(end);
    if !rest.is_empty() {
        let message = format!("`{}` is not run by Latido", rest.join(" "));
        report.warning(at, message, "leave that to incron, if you need it");
    }
    let is_own = |word: &&str| {
        !word.trim_start_matches(['1', '2']).starts_with(['>', '<', '&', '|']) && !word.is_empty()
    };
    let first = first.iter().map(|word| word.trim_end_matches(';'));
    first.take_while(is_own).map(str::to_owned).collect()
}
