//! The status line for `systemctl status`: what this node does, and what is wrong first.
//!
//! A thread of its own, which asks as any command does. Nothing is sent while nothing changes.
use latido_api::Client;
use latido_api::report::Report;
use latido_node::logging::systemd::SdNotify;
use latido_platform::thread;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Between two looks.
const ASK: Duration = Duration::from_secs(2);
const STACK: usize = 256 << 10;
const PROBLEM: &str = "; PROBLEM";

/// Starts telling, if there is a service manager.
///
/// # Errors
/// No thread is to be had.
pub(super) fn start(runtime: &Path) -> std::io::Result<()> {
    let notify = SdNotify::from_env();
    if !notify.is_heard() {
        return Ok(());
    }
    let runtime: PathBuf = runtime.to_owned();
    thread::start("status", STACK, move || {
        let mut told = String::new();
        loop {
            // Anew each time: the server sleeps longer while nobody is connected.
            let report = Client::connect(&runtime).and_then(|mut client| client.status());
            if let Ok(line) = report.map(|report| line(&report))
                && !is_same(&line, &told)
            {
                notify.status(&line);
                told = line;
            }
            std::thread::sleep(ASK);
        }
    })?;
    Ok(())
}

/// Whether of the problem only numbers differ: for how long something has been so is no news.
fn is_same(one: &str, other: &str) -> bool {
    let parts = |text: &str| {
        let (state, problem) = text.split_once(PROBLEM).unwrap_or((text, ""));
        (state.to_owned(), problem.replace(|letter: char| letter.is_ascii_digit(), ""))
    };
    parts(one) == parts(other)
}

fn line(report: &Report) -> String {
    if report.shutting_down {
        return "hands over what runs here, and ends".to_owned();
    }
    let mine = |owner: &Option<String>| owner.as_deref() == Some(report.node.as_str());
    let owned = report.groups.iter().filter(|group| mine(&group.owner));
    let owned: Vec<&str> = owned.map(|group| group.name.as_str()).collect();
    let owned = if owned.is_empty() { "nothing".to_owned() } else { owned.join(", ") };
    let others = report.nodes.iter().filter(|node| !node.me);
    let others: Vec<String> =
        others.map(|node| format!("{} {}", node.name, node.state.to_lowercase())).collect();
    let problem = match &report.problems[..] {
        [] => String::new(),
        [first, rest @ ..] => {
            let more = if rest.is_empty() { String::new() } else { format!(" (+{})", rest.len()) };
            format!("{PROBLEM}{more}: {first}")
        }
    };
    format!("runs {owned}; {}{problem}", others.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::{GroupReport, NodeReport};

    #[test]
    fn one_line_says_what_runs_here_who_lives_and_what_is_wrong() {
        let node = |name: &str, me| NodeReport {
            name: name.into(),
            me,
            state: "alive".into(),
            ..NodeReport::default()
        };
        let group =
            GroupReport { name: "ftp".into(), owner: Some("pi".into()), ..Default::default() };
        let mut report = Report {
            node: "pi".into(),
            nodes: vec![node("pi", true), node("laptop", false)],
            groups: vec![group],
            ..Report::default()
        };
        assert_eq!(line(&report), "runs ftp; laptop alive");
        report.problems = vec!["the cable is out.".into(), "and more.".into()];
        report.groups[0].owner = None;
        let expected = "runs nothing; laptop alive; PROBLEM (+1): the cable is out.";
        assert_eq!(line(&report), expected);
        assert!(is_same("runs web1; PROBLEM: for 4.01 s", "runs web1; PROBLEM: for 12.50 s"));
        assert!(!is_same("runs web1; laptop alive", "runs web2; laptop alive"));
    }
}
