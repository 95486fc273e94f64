//! The status line for `systemctl status`: this node's state and its most urgent problem.
//!
//! The status is polled, and only changes are sent.
use crate::state::shared_threads::SharedThreads;
use latido_api::report::Report;
use latido_driver::state::EngineHandle;
use latido_messages::Message;
use latido_node::logging::systemd::SdNotify;
use latido_platform::threads;
use std::time::{Duration, Instant};

/// Polling interval.
const ASK: Duration = Duration::from_secs(2);
/// The details of a problem, such as how long it has lasted, are sent no more often than this.
const REFRESH: Duration = Duration::from_secs(60);

/// Starts reporting, if there is a service manager.
pub(crate) fn start(engine: EngineHandle, shared: &SharedThreads) {
    let notify = SdNotify::from_env();
    if !notify.is_heard() {
        return;
    }
    let mut last_sent = (StatusLine::default(), Instant::now());
    shared.add(threads::UPKEEP, move || {
        if let Some(line) = engine.status().map(|report| StatusLine::of(&report))
            && line.replaces(&last_sent.0, last_sent.1.elapsed())
        {
            notify.status(&line.text());
            last_sent = (line, Instant::now());
        }
        Some(ASK)
    });
}

#[derive(Debug, Default, PartialEq)]
struct StatusLine {
    /// The groups running here, and the peers' states.
    state: String,
    /// The most urgent problem, and how many more there are.
    problem: Option<(Message, usize)>,
}

impl StatusLine {
    fn of(report: &Report) -> StatusLine {
        if report.shutting_down {
            let state = "releasing groups and shutting down".to_owned();
            return StatusLine { state, problem: None };
        }
        let mine = |owner: &Option<String>| owner.as_deref() == Some(report.node.as_str());
        let owned = report.groups.iter().filter(|group| mine(&group.owner));
        let owned: Vec<&str> = owned.map(|group| group.name.as_str()).collect();
        let owned = if owned.is_empty() { "nothing".to_owned() } else { owned.join(", ") };
        let others = report.nodes.iter().filter(|node| !node.me);
        let others: Vec<String> =
            others.map(|node| format!("{} {}", node.name, node.state.to_lowercase())).collect();
        let problem = report.problems.split_first();
        StatusLine {
            state: format!("runs {owned}; {}", others.join(", ")),
            problem: problem.map(|(first, rest)| (report.messages.get(first), rest.len())),
        }
    }

    fn text(&self) -> String {
        let state = &self.state;
        match &self.problem {
            None => state.clone(),
            Some((first, 0)) => format!("{state}; PROBLEM: {first}"),
            Some((first, more)) => format!("{state}; PROBLEM (+{more}): {first}"),
        }
    }

    /// Whether to send this line, given the last one sent and its age.
    fn replaces(&self, last_sent: &StatusLine, age: Duration) -> bool {
        let kind = |line: &StatusLine| line.problem.as_ref().map(|(it, more)| (ids(it), *more));
        self.state != last_sent.state
            || kind(self) != kind(last_sent)
            || (self != last_sent && age >= REFRESH)
    }
}

/// Returns the ids of a message and of all messages nested in it.
fn ids(message: &Message) -> Vec<String> {
    let parts = message.arguments().filter_map(|(name, _)| message.part(name));
    [message.id().to_owned()].into_iter().chain(parts.flat_map(|part| ids(&part))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::{GroupReport, NodeReport};
    use latido_messages::msg;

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
        assert_eq!(StatusLine::of(&report).text(), "runs ftp; laptop alive");
        report.problems = vec!["the cable is out.".into(), "and more.".into()];
        report.groups[0].owner = None;
        let expected = "runs nothing; laptop alive; PROBLEM (+1): the cable is out.";
        assert_eq!(StatusLine::of(&report).text(), expected);
    }

    #[test]
    fn news_is_sent_at_once_and_the_details_of_a_problem_once_a_minute() {
        let line = |state: &str, text: Message| StatusLine {
            state: state.to_owned(),
            problem: Some((msg!(labelled, label = "web", text), 0)),
        };
        let days = |days: u32| msg!(span_days, days);
        let last_sent = line("runs web1", days(2));
        assert!(line("runs web2", days(2)).replaces(&last_sent, ASK));
        assert!(line("runs web1", msg!(safety_unsaved)).replaces(&last_sent, ASK));
        assert!(!line("runs web1", days(3)).replaces(&last_sent, ASK));
        assert!(line("runs web1", days(3)).replaces(&last_sent, REFRESH));
        assert!(!line("runs web1", days(2)).replaces(&last_sent, REFRESH));
    }
}
