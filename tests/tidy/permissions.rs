//! The rule that every program which root starts passes the permission check.
use super::source::{Source, before, rest, words};
use super::{Complaints, read_sources};
use latido_testing::repository;

/// The paths whose code starts only Latido itself, or runs only in tests and in `latido demo`.
const EXEMPT: [&str; 3] =
    ["src/daemon/engine/supervisor/mod.rs", "src/tools/lab/", "tests/support/"];

/// Reports a file that creates and starts a `Command` but never calls `admit`.
fn check_starts(source: &Source, complaints: &mut Complaints) {
    let code = &source.code;
    let mut all = words(code);
    all.retain(|(at, _)| !source.is_test(*at));
    let has = |wanted: &str| all.iter().any(|(_, word)| word == wanted);
    let makes =
        |(at, word): &(usize, String)| word == "Command" && rest(code, at + 7, 5) == "::new";
    if has("admit") || !all.iter().any(makes) {
        return;
    }
    for (index, (at, method)) in all.iter().enumerate().skip(1) {
        // Clients and replies have a `status`, too.
        let of_command = all[index - 1].1 == "command" || before(code, at - 1) == Some(')');
        let starts = ["output", "spawn", "exec"].contains(&method.as_str())
            || (method == "status" && of_command);
        if starts && before(code, *at) == Some('.') && rest(code, at + method.len(), 2) == "()" {
            let what =
                "start it with `latido_platform::process`, or call `permissions::admit` first";
            source.complain(complaints, *at, what);
        }
    }
}

#[test]
fn no_program_is_started_past_the_permission_check() {
    let mut complaints = Vec::new();
    for source in read_sources(&repository("")) {
        let is_exempt = EXEMPT.iter().any(|path| source.path.starts_with(path));
        if source.is_library() && !is_exempt {
            check_starts(&source, &mut complaints);
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn a_start_without_the_check_is_seen() {
    let count = |code: &str| {
        let mut complaints = Vec::new();
        check_starts(&Source::new("src/a.rs", code), &mut complaints);
        complaints.len()
    };
    assert_eq!(count(r#"Command::new("mount").status(); client.status();"#), 1);
    assert_eq!(count(r#"let mut it = Command::new("mount"); admit(&mut it)?; it.output();"#), 0);
}
