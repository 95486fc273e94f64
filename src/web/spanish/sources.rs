//! A test that the catalogue covers all of the daemon's messages: its sources are read, and each
//! text that people get is translated.
use super::catalogue::CATALOGUE;
use super::translate;
use source::{Source, literal_end};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

#[allow(dead_code, reason = "`tests/tidy` uses the rest")]
#[path = "../../../tests/tidy/source.rs"]
mod source;

/// Files and directories whose texts reach the page or a notification.
const SPEAKERS: &[&str] = &[
    "src/config/fence_agents.rs",
    "src/config/state_file.rs",
    "src/api",
    "src/engine/control",
    "src/web",
    "src/engine/downtime.rs",
    "src/engine/companions.rs",
    "src/engine/web.rs",
    "src/engine/drbd",
    "src/engine/drbd.rs",
    "src/engine/gate.rs",
    "src/engine/health.rs",
    "src/engine/leases.rs",
    "src/engine/leftovers.rs",
    "src/engine/panel.rs",
    "src/engine/programs.rs",
    "src/engine/state_writer.rs",
    "src/engine/voters.rs",
    "src/engine/watchdog.rs",
    "src/engine/admin_state.rs",
    "src/node/fence",
    "src/node/link",
    "src/mon",
    "src/platform/gate",
    "src/platform/memory.rs",
    "src/platform/mount_table.rs",
    "src/platform/permissions.rs",
    "src/platform/sched.rs",
    "src/platform/user.rs",
    "src/platform/virtual_mac.rs",
    "src/platform/watchdog",
    "src/platform/watchdog.rs",
    "src/node/reachability/diagnosis.rs",
    "src/node/reachability/address_conflicts.rs",
    "src/node/resource",
    "src/sync",
    "src/node/logging",
    "src/checks",
    "src/uplink",
];

/// Those among them that speak to others, or otherwise, and to whom.
const ELSEWHERE: &[(&str, &str)] = &[
    ("src/api/client.rs", "whoever gives a command in a terminal"),
    ("src/api/link_stats", "the same"),
    ("src/web/metrics.rs", "Prometheus"),
    ("src/web/notify", "people, by its own words in both languages"),
    ("src/web/page", "the same"),
    ("src/web/spanish", "nobody"),
    ("src/node/link/witness_board.rs", "whoever flashes a board"),
    ("src/mon/clients", "mon's clients, and the log"),
    ("src/mon/ledger.rs", "nobody: they are keys"),
    ("src/mon/now.rs", "mon's clients"),
    ("src/mon/trap.rs", "the log"),
    ("src/mon/virtual_time.rs", "tests"),
    ("src/node/resource/native.rs", "whoever starts an inner command by hand"),
    ("src/node/resource/pacemaker.rs", "agents, in the words of Pacemaker"),
    ("src/node/resource/preflight.rs", "`latido check`"),
    ("src/sync/requests.rs", "whoever gives a command in a terminal"),
    ("src/sync/cluster_requests.rs", "the same"),
    ("src/sync/socket.rs", "the other nodes' programs"),
    ("src/sync/groups/answers.rs", "whoever gives a command in a terminal"),
    ("src/sync/conflict_commands.rs", "the same"),
    ("src/sync/restore.rs", "the same"),
    ("src/sync/serve.rs", "the other nodes' programs"),
    ("src/sync/setup.rs", "whoever gives a command in a terminal"),
    ("src/sync/protocol.rs", "the other nodes' programs"),
    ("src/node/logging/heartbeat.rs", "programs that read the log of Heartbeat"),
    ("src/node/logging/hooks.rs", "the log"),
    ("src/node/logging/thread.rs", "the log"),
];

/// Beginnings of texts that need no pair, and why.
const EXCEPTIONS: &[(&str, &str)] = &[
    (" still answers for its addresses", "a sign by which a whole sentence is known again"),
    (" still beats", "the same"),
    (": it is us", "the same"),
    ("Number of files: ", "a sign in what rsync prints"),
    ("Total file size: ", "the same"),
    ("send {", "a line for programs"),
    ("default-src", "a line for browsers"),
    ("data: {line}", "the same"),
    ("event: ", "the same"),
    ("all is well", "a line for programs"),
    ("another gate", "the name of a defect"),
    ("configuration {:08x}", "a line of a file"),
    ("Broadcom BCM2835", "the name of a device"),
    ("cannot {what}", "only what is known can stand there"),
    ("no {}: {}; {}", "the same"),
    ("it {what}", "the same"),
    ("no heartbeat comes. Mostly", "the same"),
    ("no heartbeat comes on any link", "the same"),
    ("is it on, does latido run there{", "the sentence has a pair with it and one without"),
    ("{program} cannot be run{name}", "the same"),
    (" as {}", "a part of that"),
    (" for the {times}th time", "a part of the line that follows"),
    (", not {wanted}", "a part of the line that follows"),
    ("{name} is {}", "too little to know it by"),
    ("{} groups, but only", "a mistake of the program itself"),
    ("this command is for", "a terminal"),
    ("asked to end", "the output of a helper"),
    ("not running", "what scripts say"),
    ("Not running", "the same"),
    ("not Running", "the same"),
    (" of group {}", "a part by which a difference is known again"),
    ("failback of ", "the same"),
    ("watchdog test: end", "the name of a command"),
    ("uplink run", "the same"),
    ("sync run", "the same"),
    ("monitor run", "the same"),
    ("trap timeout\n", "mon's own words, which alerts look for"),
    ("To: {to}\nSubject", "the same"),
    ("AllowUsers root", "the configuration of sshd"),
    ("\nHost *", "the configuration of ssh"),
    ("file has vanished", "a sign by which a line of rsync is known"),
    ("WARNING: parent dir", "the same"),
    ("could not make way for", "the same"),
    ("cannot delete non-empty", "the same"),
    ("rsync: connection unexpectedly", "the same"),
    ("supported on this", "the same"),
    ("rsync warning:", "the same"),
    ("not allowed because ", "a sign by which a line of sshd is known"),
    ("Missing privilege separation", "the same"),
    ("apk add", "a command"),
    ("ddns again", "the name of a command"),
    ("syslog facility", "the log"),
];

/// Words of commands, which stay as they are.
const COMMANDS: [&str; 5] = ["condition", "resource", "restart", "standby", "test"];

/// What only the log gets, the command line, or another program.
const UNSEEN: [&str; 10] = [
    "debug!",
    "trace!",
    "println!",
    "eprintln!",
    "assert!",
    "expect",
    "deprecated",
    ".say",
    ".args",
    "plain",
];

/// A text of a source, with `{}` and `{name}` where values are put in.
struct Text {
    place: String,
    text: String,
}

/// Every text of a file that people could get.
fn texts(source: &Source) -> Vec<Text> {
    let mut found = Vec::new();
    let mut at = 0;
    while at < source.text.len() {
        let end = match source.comments[at] {
            ' ' => literal_end(&source.text, at),
            _ => at,
        };
        if end > at + 1
            && source.text[end - 1] != '\''
            && !source.is_test(at)
            && is_seen(source, at)
        {
            let place = format!("{}:{}", source.path, source.line(at) + 1);
            let text: String = source.text[at..end].iter().collect();
            found.push(Text { place, text: unescape(&text) });
        }
        at = end.max(at + 1);
    }
    found
}

/// What a literal means.
fn unescape(literal: &str) -> String {
    let (_, inner) = literal.split_once('"').unwrap_or_default();
    let inner = inner.trim_end_matches('#');
    let inner = inner.strip_suffix('"').unwrap_or(inner);
    if literal.starts_with('r') {
        return inner.to_owned();
    }
    let mut text = String::new();
    let mut letters = inner.chars().peekable();
    while let Some(c) = letters.next() {
        match (c, letters.peek()) {
            ('\\', Some('\n')) => while letters.next_if(|c| c.is_whitespace()).is_some() {},
            ('\\', Some('n')) => {
                letters.next();
                text.push('\n');
            }
            ('\\', _) => text.extend(letters.next()),
            _ => text.push(c),
        }
    }
    text
}

/// Whether a literal is handed to something that shows it. Of what is logged, people get on the
/// page what is called an event, and what is wrong with a resource.
fn is_seen(source: &Source, at: usize) -> bool {
    let (code, mut nesting) = (&source.code, 0);
    for place in (0..at).rev() {
        match code[place] {
            ')' | ']' | '}' => nesting += 1,
            '(' | '[' | '{' if nesting > 0 => nesting -= 1,
            '{' | ';' if nesting == 0 => return true,
            '(' | '[' => {
                let is_name = |c: &&char| c.is_alphanumeric() || "_!.".contains(**c);
                let name: Vec<char> =
                    code[..place].iter().rev().take_while(is_name).copied().collect();
                let name: String = name.into_iter().rev().collect();
                let call: String = source.text[place..at].iter().collect();
                let [event, resource] = ["\"event\"", "\"resource\""].map(|it| call.contains(it));
                let log = match name.as_str() {
                    "info!" => !event,
                    "warn!" | "error!" => !event && !resource,
                    _ => false,
                };
                if log || UNSEEN.iter().any(|unseen| name.ends_with(unseen)) {
                    return false;
                }
            }
            _ => {}
        }
    }
    true
}

/// What the daemon could make of a text: something stands in each hole.
fn example(text: &str) -> String {
    let mut example = String::new();
    let mut rest = text;
    while let Some((fixed, behind)) = rest.split_once('{') {
        example.push_str(fixed);
        if let Some(behind) = behind.strip_prefix('{') {
            example.push('{');
            rest = behind;
            continue;
        }
        let Some((_, behind)) = behind.split_once('}') else { break };
        let mut before = example.chars().rev();
        let (last, second) = (before.next(), before.next());
        example.push_str(match last {
            // Another sentence, or none.
            Some('.') if second.is_some_and(char::is_alphabetic) => " x7",
            _ if behind.starts_with(char::is_alphabetic) => "x7; ",
            Some(last) if last.is_alphanumeric() || last == ')' => " (x7)",
            _ => "x7",
        });
        rest = behind;
    }
    example.push_str(rest);
    example.replace("}}", "}")
}

/// The words of a text, but for `commands`.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_end = |c: char| !c.is_alphanumeric() && !"-_/.=".contains(c);
    let spoken = text.split('`').step_by(2);
    spoken.flat_map(move |part| part.split(is_end)).map(|word| word.trim_matches('.'))
}

/// What is English for certain: the catalogue has it on that side alone.
fn english() -> BTreeSet<&'static str> {
    let of = |side: fn(&(&'static str, &'static str)) -> &'static str| {
        CATALOGUE.pairs.iter().map(side).flat_map(words).collect::<BTreeSet<&str>>()
    };
    let (english, spanish) = (of(|pair| pair.0), of(|pair| pair.1));
    let is_plain = |word: &&&str| word.len() > 1 && !COMMANDS.contains(word);
    english.difference(&spanish).filter(is_plain).copied().collect()
}

/// What of a text stays English.
fn left(text: &str, english: &BTreeSet<&str>) -> Vec<String> {
    let spanish = translate(text);
    words(&spanish).filter(|word| english.contains(word)).map(str::to_owned).collect()
}

/// What is missing in the catalogue, each with what to do.
fn complaints(source: &Source, english: &BTreeSet<&str>) -> Vec<String> {
    // A single word is a name or a state.
    let needs_none = |text: &str| {
        !text.trim().contains(' ') || EXCEPTIONS.iter().any(|(begin, _)| text.starts_with(begin))
    };
    let complaint = |Text { place, text }: Text| {
        let left = left(&example(&text), english).join(" ");
        (!left.is_empty() && !needs_none(&text)).then(|| {
            format!(
                "{place}: {text:?} stays English ({left}): write it and its Spanish into \
                 src/web/spanish/es.txt, or say in EXCEPTIONS of sources.rs why nobody reads it"
            )
        })
    };
    texts(source).into_iter().filter_map(complaint).collect()
}

/// All sources below a path.
fn sources(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let entries = fs::read_dir(path).expect("readable").map(|entry| entry.expect("there").path());
    let mut found: Vec<PathBuf> = entries.flat_map(|path| sources(&path)).collect();
    found.retain(|path| path.extension().is_some_and(|end| end == "rs"));
    found.sort();
    found
}

/// Those of the whole program, without its tests.
fn program() -> Vec<Source> {
    let root = latido_testing::repository("");
    let read = |path: PathBuf| {
        let text = fs::read_to_string(&path).expect("readable");
        let name = path.strip_prefix(&root).expect("below").to_string_lossy().into_owned();
        Source::new(&name, &text)
    };
    let mut all: Vec<Source> = sources(&root.join("src")).into_iter().map(read).collect();
    all.retain(|source| !source.path.contains("/tests/") && !source.path.ends_with("/tests.rs"));
    all
}

/// Whether a file is this one, or in this directory.
fn is_in(path: &str, place: &str) -> bool {
    let rest = path.strip_prefix(place);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[test]
fn everything_that_people_get_has_its_spanish() {
    let english = english();
    let mut missing = Vec::new();
    for source in program() {
        let speaks = SPEAKERS.iter().any(|place| is_in(&source.path, place));
        if speaks && !ELSEWHERE.iter().any(|(path, _)| is_in(&source.path, path)) {
            missing.extend(complaints(&source, &english));
        }
    }
    assert!(missing.is_empty(), "{} texts:\n{}", missing.len(), missing.join("\n"));
}

#[test]
fn every_event_that_was_released_has_its_spanish() {
    let english = english();
    for line in include_str!("../../node/logging/sentences.txt").lines() {
        let (_, text) = line.split_once(": ").expect("a level");
        assert_eq!(left(text, &english), [""; 0], "{}", translate(text));
    }
}

/// Whoever notes a defect or an event anywhere else speaks to people, too.
#[test]
fn nobody_speaks_unheard() {
    let signs = ["efects.add(", "efects.block(", "target: \"event\"", "target: \"resource\""];
    let all = program();
    for source in &all {
        let text: String = source.text.iter().collect();
        let speaks = signs.iter().any(|sign| text.contains(sign));
        // What this one notes the history says, which is read.
        let known = SPEAKERS.iter().chain(&["src/engine/lib.rs"]).any(|it| is_in(&source.path, it));
        assert!(!speaks || known, "{}: people get what it says: name it in SPEAKERS", source.path);
    }
    for place in SPEAKERS.iter().chain(ELSEWHERE.iter().map(|(path, _)| path)) {
        assert!(all.iter().any(|source| is_in(&source.path, place)), "there is no {place}");
    }
    let others = all.iter().filter(|source| !is_in(&source.path, "src/web/spanish"));
    let texts: Vec<Text> = others.flat_map(texts).collect();
    for (begin, _) in EXCEPTIONS {
        let is_said = texts.iter().any(|text| text.text.starts_with(begin));
        assert!(is_said, "nobody says {begin:?} any more: remove it from EXCEPTIONS");
    }
}

#[test]
fn a_text_without_spanish_is_found() {
    let text = r#"
        //! "the comment of a node"
        fn told(name: &str) -> String {
            debug!("{name} is the node that is debugged");
            say(Notice, format!("{name} is the node that has \
                never been told of"));
            format!("{name} is alive")
        }
        #[cfg(test)]
        mod tests { const WORDS: &str = "the words of a test"; }
    "#;
    let found = complaints(&Source::new("src/x.rs", text), &english());
    let [one] = &found[..] else { panic!("{found:?}") };
    assert!(
        one.starts_with("src/x.rs:5: \"{name} is the node that has never been told of\""),
        "{one}"
    );
}
