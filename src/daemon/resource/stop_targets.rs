//! The PID files and program names by which a shell script ends its daemon.
//!
//! They lead to a daemon that is no descendant of Latido. Its processes may be killed later, so a
//! file or name counts only as the target of a terminating signal: scripts also test and reload the
//! daemons of others. This is no shell: it follows plain variables, and skips everything else.
use super::script::code_lines;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Stands for a value that is not known.
const UNKNOWN: char = '?';
/// The longest expansion in bytes, and the most variables. A variable may contain itself.
const TEXT_MAX: usize = 1024;
const VARIABLES_MAX: usize = 1024;
/// The words that may precede a command.
const PREFIXES: [&str; 13] = [
    "if", "elif", "then", "else", "do", "!", "{", "local", "export", "readonly", "exec", "busybox",
    "ocf_run",
];
/// The signals that ask a daemon to exit, or kill it.
const ENDING: [&str; 8] = ["TERM", "INT", "QUIT", "KILL", "15", "2", "3", "9"];

/// A way to find a script's daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StopTarget {
    PidFile(PathBuf),
    /// A program's name or path.
    Program(String),
}

/// The values of shell variables.
pub(super) type ShellVariables = BTreeMap<String, String>;

/// The targets in a script's text. `read` returns the text of a file that it sources. A program's
/// name is less exact than a PID file, so it counts only in the stop of a script without one.
pub(super) fn stop_targets(
    script: &str,
    mut variables: ShellVariables,
    read: impl Fn(&str) -> Option<String>,
) -> Vec<StopTarget> {
    let script = script.replace("\\\n", " ");
    let mut targets = Vec::new();
    // A function may use variables that are set below it, so only the second pass counts.
    for _ in 0..2 {
        targets.clear();
        let mut is_in_stop = false;
        for (heading, command) in commands(&script) {
            is_in_stop = heading.map_or(is_in_stop, is_stop);
            let Some(command) = evaluate(command, &mut variables) else { continue };
            let words = words(&command);
            if let ["." | "source", file, ..] = words[..] {
                let text = read(file).unwrap_or_default();
                commands(&text).for_each(|(_, it)| _ = evaluate(it, &mut variables));
            }
            let found = targets_of(&words).into_iter();
            targets.extend(found.filter(|it| is_in_stop || matches!(it, StopTarget::PidFile(_))));
        }
    }
    if targets.iter().any(|it| matches!(it, StopTarget::PidFile(_))) {
        targets.retain(|it| matches!(it, StopTarget::PidFile(_)));
    }
    targets.dedup();
    targets
}

/// The simple commands, each with the `case` pattern or function name that it begins with.
fn commands(script: &str) -> impl Iterator<Item = (Option<&str>, &str)> {
    let lines = code_lines(script).map(|line| line.split(" #").next().unwrap_or(line));
    let parts = lines.flat_map(|line| line.split(';'));
    parts.flat_map(|it| it.split("&&")).flat_map(|it| it.split("||")).map(|part| {
        let part = part.trim();
        let part =
            part.split_once(" in ").filter(|_| part.starts_with("case ")).map_or(part, |it| it.1);
        let is_heading =
            |(name, _): &(&str, &str)| !name.trim_end_matches('(').contains(['(', '$', '=', '`']);
        let (heading, mut rest) = match part.split_once(')').filter(is_heading) {
            Some((name, rest)) => (Some(name), rest.trim()),
            None => (None, part),
        };
        while let Some((_, tail)) =
            rest.split_once(char::is_whitespace).filter(|it| PREFIXES.contains(&it.0))
        {
            rest = tail.trim_start();
        }
        (heading, rest)
    })
}

fn is_stop(heading: &str) -> bool {
    heading.split('|').any(|name| name.contains("stop") && !name.contains("force"))
}

/// Records an assignment, or returns a command with its variables expanded.
fn evaluate(command: &str, variables: &mut ShellVariables) -> Option<String> {
    let expanded = expand(command, variables);
    let (name, value) = match (expanded.split_once('='), &words(&expanded)[..]) {
        (Some((name, value)), _) if name.chars().all(is_in_name) => (name, value),
        // Like `pid=$(cat FILE)`, this makes the variable stand for the file.
        (_, ["read", .., name, file]) if expanded.contains('<') => (*name, *file),
        _ => return Some(expanded),
    };
    assign(variables, name, value);
    None
}

fn assign(variables: &mut ShellVariables, name: &str, value: &str) {
    if variables.len() < VARIABLES_MAX {
        variables.insert(name.to_owned(), value.to_owned());
    }
}

fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// Replaces variables by their values, and removes quotes.
fn expand(text: &str, variables: &mut ShellVariables) -> String {
    if text.len() > TEXT_MAX {
        return UNKNOWN.into();
    }
    let (mut done, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once('$') {
        done.push_str(before);
        let (reference, tail) = match after.strip_prefix('{') {
            Some(inner) => inner.split_at(closing_brace(inner)),
            None => after.split_at(after.find(|c| !is_in_name(c)).unwrap_or(after.len())),
        };
        rest = if after.starts_with('{') { tail.get(1..).unwrap_or_default() } else { tail };
        if !reference.is_empty() {
            done.push_str(&value_of(reference, variables).unwrap_or_else(|| UNKNOWN.into()));
        }
        if done.len() > TEXT_MAX {
            return UNKNOWN.into();
        }
    }
    (done + rest).replace(['"', '\''], "")
}

/// The position of the brace that closes one before `text`.
fn closing_brace(text: &str) -> usize {
    let mut depth = 1;
    let is_last = |c| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        depth == 0
    };
    text.find(is_last).unwrap_or(text.len())
}

/// The value of `NAME`, `NAME:-default` or `NAME:=default`.
fn value_of(reference: &str, variables: &mut ShellVariables) -> Option<String> {
    let (name, rest) =
        reference.split_at(reference.find(|c| !is_in_name(c)).unwrap_or(reference.len()));
    let known = variables.get(name).filter(|value| !value.is_empty()).cloned();
    if rest.is_empty() {
        return known;
    }
    let rest = rest.strip_prefix(':').unwrap_or(rest);
    // Nested defaults are rare, and their depth must be bounded.
    let default = rest.strip_prefix(['-', '=']).filter(|it| it.matches("${").count() < 4)?;
    let value = known.unwrap_or_else(|| expand(default, variables));
    if rest.starts_with('=') {
        assign(variables, name, &value);
    }
    Some(value)
}

fn words(command: &str) -> Vec<&str> {
    let words = command.split(|c: char| c.is_whitespace() || "()`<=".contains(c));
    // Drop the redirections of output, and a pipe's further commands.
    words.filter(|it| !it.is_empty()).take_while(|it| !it.contains(['>', '|'])).collect()
}

/// The targets of a command, if it ends processes.
fn targets_of(words: &[&str]) -> Vec<StopTarget> {
    let Some((program, arguments)) = words.split_first() else { return Vec::new() };
    let has = |options: &[&str]| arguments.iter().any(|it| options.contains(it));
    let value = |options: &[&str]| {
        arguments.windows(2).find(|pair| options.contains(&pair[0])).map(|pair| pair[1])
    };
    let file = |path: &str| StopTarget::PidFile(path.into());
    let named = |name: &str| StopTarget::Program(name.into());
    let signal = value(&["-s", "--signal"]).or_else(|| arguments.iter().find_map(|it| signal(it)));
    let mut targets = match program.rsplit('/').next().unwrap_or(program) {
        "start-stop-daemon" if has(&["-K", "--stop"]) && !has(&["-t", "--test"]) => {
            let name = value(&["-x", "--exec", "-n", "--name"]).filter(|_| !has(&["-u", "--user"]));
            Vec::from_iter(value(&["-p", "--pidfile"]).map(file).or(name.map(named)))
        }
        "killproc" | "pkill" | "killall" => match value(&["-p", "-F", "--pidfile"]) {
            Some(path) => vec![file(path)],
            None => names(arguments).map(named).collect(),
        },
        "kill" | "ocf_stop_processes" => {
            match arguments.iter().position(|it| it.ends_with("pidof") || it.ends_with("pgrep")) {
                Some(at) => names(&arguments[at + 1..]).map(named).collect(),
                None => {
                    arguments.iter().filter(|it| it.starts_with('/')).map(|it| file(it)).collect()
                }
            }
        }
        _ => Vec::new(),
    };
    targets.retain(|target| match target {
        StopTarget::PidFile(path) => {
            path.is_absolute() && !path.to_string_lossy().contains(UNKNOWN)
        }
        StopTarget::Program(name) => !name.contains(UNKNOWN),
    });
    let ends = signal.is_none_or(|it| ENDING.contains(&it.trim_start_matches("SIG")));
    if ends && !has(&["HUP", "USR1", "USR2", "-?"]) { targets } else { Vec::new() }
}

/// The signal in an option such as `-HUP` or `-9`.
fn signal(option: &str) -> Option<&str> {
    let name = option.strip_prefix('-')?;
    let is_name =
        name.len() > 2 && name.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit());
    (is_name || name.parse::<u8>().is_ok()).then_some(name)
}

/// The names among the arguments of `killall` and its like; none if an option narrows the search.
fn names<'a>(arguments: &[&'a str]) -> impl Iterator<Item = &'a str> {
    let is_plain =
        |it: &&str| !it.starts_with('-') || ["-q", "-w", "-x"].contains(it) || signal(it).is_some();
    let are_plain = arguments.iter().all(is_plain);
    arguments.iter().copied().filter(move |it| are_plain && !it.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn found(script: &str) -> String {
        let variables = [("1".to_owned(), "one".to_owned())].into();
        let read = |file: &str| (file == "/etc/default/a").then(|| "FILE=/run/b.pid".to_owned());
        let text = |target| match target {
            StopTarget::PidFile(path) => path.display().to_string(),
            StopTarget::Program(name) => format!("[{name}]"),
        };
        stop_targets(script, variables, read).into_iter().map(text).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn only_the_targets_of_a_terminating_signal_are_found() {
        for (script, expected) in [
            ("stop) busybox start-stop-daemon -K -q -p /a.pid && rm /a.pid ;;", "/a.pid"),
            ("start-stop-daemon --stop \\\n --pidfile=/a.pid --exec /bin/a", "/a.pid"),
            (
                "NAME=a\nFILE=\"/run/${NAME}.pid\" # here\nkill `cat $FILE` 2>/dev/null",
                "/run/a.pid",
            ),
            ("stop() {\n pid=$(cat \"$FILE\")\n kill -s TERM $pid\n}\nFILE=/a.pid", "/a.pid"),
            ("read -r pid </run/$1.pid; if ! kill -QUIT $pid; then exit; fi", "/run/one.pid"),
            ("usual=/a.pid\n: ${FILE:=${usual}}\nkillproc -p $FILE a", "/a.pid"),
            (
                "FILE=/a.pid\n[ -r /etc/default/a ] && . /etc/default/a\npkill -F $FILE",
                "/run/b.pid",
            ),
            ("case $2 in stop) killall -q a b;; esac", "[a] [b]"),
            ("do_stop () {\n kill $(pidof a)\n}", "[a]"),
            ("stop)\n start-stop-daemon --stop --exec /bin/a", "[/bin/a]"),
            ("stop) kill $(cat /a.pid) || killall a", "/a.pid"),
            ("stop) kill -HUP $(cat /a.pid); kill -0 $(cat /a.pid); killall -USR1 a", ""),
            ("stop) start-stop-daemon --stop --signal 1 -p /a.pid; killproc -p /a.pid a -HUP", ""),
            ("stop) kill -$signal $(cat /a.pid); kill $(cat /run/$unknown.pid)", ""),
            ("start) start-stop-daemon -S -p /a.pid; test -f /b.pid; echo kill /c.pid", ""),
            ("stop) true;;\nforce-stop) killall java;;\nstart) killall b", ""),
            ("stop) pkill -u ana java; pkill -f a", ""),
            ("# kill $(cat /a.pid)", ""),
        ] {
            assert_eq!(found(script), expected, "{script}");
        }
    }

    #[test]
    fn a_variable_that_contains_itself_stays_short() {
        assert!(found(&format!("a=/x\n{}kill $a", "a=$a$a$a\n".repeat(100))).len() <= TEXT_MAX);
    }

    proptest! {
        #[test]
        fn no_script_causes_a_panic(script in "(kill |stop|read |é|[ a/$={}():;<\n-]){0,60}") {
            found(&script);
        }
    }
}
