//! `latido drill`: the trial of the standbys, and failure tests of the hardware.
mod disruptive_steps;
mod manual_steps;
mod outage_timer;
mod read_only_steps;

use super::DaemonArgs;
use super::command::{CommandError, carry_out};
use crate::cli::durations;
use clap::ValueEnum;
use latido_api::report::Report;
use latido_api::{Client, ClientError, Order};
use latido_config::{NodeConfig, source_of};
use latido_import::load_as;
use std::io::Write as _;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Interval between status polls.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

const OUT_OF_ORDER: &str = "the pair is not healthy: see `state`";

const HELP: &str = "\
Moves each group to its standby, checks it from the other node as a client would, and moves it back.
Clients see two short interruptions. At the first failure the group returns at once, and the
service's own reason is shown. The drill is refused while a copy of the data is not in sync, while
the standby has another release of the application, or if the group could not return.

It also checks the links, machine health, watchdog and fence devices. Destructive steps run only on
request; use them on a pair that is not in production, once on each node:

  --yes-really engine   kill this node's engine; it must restart at once, with no group moving
  --yes-really power    move the other node's groups here, then cut its power with its fence device
  --yes-really reset    let the watchdog reset this machine; runs last, after the report

docs/hardware-tests.md lists the tests that must be done manually.

Exit codes: 0 no step failed, 1 a step failed, 2 usage error, 3 no daemon is running";

/// Try the standbys: move each group there and back.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = HELP)]
pub(super) struct DrillArgs {
    /// Try only these groups.
    #[arg(value_name = "GROUP")]
    groups: Vec<String>,
    /// Move the groups even if the standby has another release of a package, or fails a tracked
    /// check.
    #[arg(long)]
    force: bool,
    /// Let the standby run this MASTER program or promotable agent; can be repeated. On a terminal,
    /// the drill asks.
    #[arg(long, value_name = "PROGRAM")]
    allow: Vec<String>,
    /// Skip all steps but the moves, whatever other problems the pair has.
    #[arg(long, conflicts_with_all = ["yes_really", "hands"])]
    moves_only: bool,
    /// Also run this destructive step; can be repeated.
    #[arg(long, value_name = "STEP", value_enum)]
    yes_really: Vec<Disruption>,
    /// Include manual steps: prompts you to pull each cable, press the panel button, and reboot and
    /// unplug the other node. Ends with a summary for a report.
    #[arg(long)]
    hands: bool,
    /// Maximum time to wait for each action.
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = durations::seconds)]
    wait: u32,
    /// Print one line of JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

/// A destructive step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Disruption {
    /// Kill this node's engine.
    Engine,
    /// Cut the other node's power.
    Power,
    /// Reset this machine.
    Reset,
}

/// The result of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
enum DrillOutcome {
    Passed(String),
    Failed { what: String, fix: String },
    LeftOut(String),
}

impl DrillOutcome {
    fn failed(what: impl Into<String>, fix: impl Into<String>) -> DrillOutcome {
        DrillOutcome::Failed { what: what.into(), fix: fix.into() }
    }

    fn word(&self) -> &'static str {
        match self {
            DrillOutcome::Passed(_) => "passed",
            DrillOutcome::Failed { .. } => "FAILED",
            DrillOutcome::LeftOut(_) => "left out",
        }
    }
}

/// A named step. Steps run in the order listed, read-only ones first.
type DrillStep = (&'static str, fn(&Drill, &Report) -> DrillOutcome);
const READ_ONLY_STEPS: [DrillStep; 5] = [
    ("state", read_only_steps::state),
    ("links", read_only_steps::links),
    ("health", read_only_steps::health),
    ("watchdog", read_only_steps::watchdog),
    ("fence", read_only_steps::fence),
];
/// The steps that move groups, and therefore require a healthy pair.
const DISRUPTIVE_STEPS: [DrillStep; 7] = [
    ("switchover", disruptive_steps::switchover),
    ("engine", disruptive_steps::engine),
    ("cables", manual_steps::cables),
    ("panel", manual_steps::panel),
    ("reboot", manual_steps::reboot),
    ("replug", manual_steps::replug),
    ("power", disruptive_steps::power),
];

/// Context shared by all steps.
struct Drill {
    args: DrillArgs,
    /// The daemon's configuration, or `None` if it can no longer be read.
    config: Option<NodeConfig>,
}

pub(super) fn run(args: &DrillArgs) -> ExitCode {
    let settled =
        Client::connect(&args.place.runtime_dir).and_then(|mut client| client.settled_status());
    let report = match settled {
        Ok(report) => report,
        Err(error) => {
            super::complain(format_args!("drill: {error}"));
            return ExitCode::from(match error {
                ClientError::NotRunning(_) => super::NOT_RUNNING,
                _ => super::FAILED,
            });
        }
    };
    let config = load_as(&source_of(&report.config.source), Some(&report.node)).config;
    let drill = Drill { args: args.clone(), config };
    let mut done = Vec::new();
    if let Some(name) =
        args.groups.iter().find(|name| report.groups.iter().all(|it| it.name != **name))
    {
        super::complain(format_args!("drill: unknown group {name}: see `latido status`"));
        return ExitCode::from(super::FAILED);
    }
    if args.moves_only {
        drill.note(&mut done, "switchover", disruptive_steps::switchover(&drill, &report));
        drill.conclude(&report.node, &done);
        return ExitCode::from(if any_failed(&done) { super::FAILED } else { super::DONE });
    }
    for (name, step) in READ_ONLY_STEPS {
        drill.note(&mut done, name, step(&drill, &report));
    }
    let mut in_order = matches!(done[0].1, DrillOutcome::Passed(_));
    for (name, step) in DISRUPTIVE_STEPS {
        let outcome = match in_order.then(|| drill.settled()) {
            None => DrillOutcome::LeftOut(OUT_OF_ORDER.into()),
            Some(Ok(report)) => step(&drill, &report),
            Some(Err(why)) => DrillOutcome::failed(why, "see `latido status` and the log"),
        };
        // Otherwise each further step would wait for a node that has died meanwhile.
        in_order &= !matches!(outcome, DrillOutcome::Failed { .. })
            || status(&args.place).is_ok_and(|it| read_only_steps::disorder(&it).is_none());
        drill.note(&mut done, name, outcome);
    }
    let last = disruptive_steps::reset(&drill, in_order);
    if let Err(outcome) = &last {
        drill.note(&mut done, "reset", outcome.clone());
    }
    drill.conclude(&report.node, &done);
    if args.hands && !args.json {
        let _ = write!(std::io::stdout(), "{}", manual_steps::hardware_report(&done));
    }
    let mut failed = any_failed(&done);
    if let Ok(bound) = last {
        // If the watchdog works, `wait_for_reset` does not return.
        let mut done = Vec::new();
        drill.note(&mut done, "reset", disruptive_steps::wait_for_reset(&drill, bound));
        drill.conclude(&report.node, &done);
        failed = true;
    }
    ExitCode::from(if failed { super::FAILED } else { super::DONE })
}

fn status(place: &DaemonArgs) -> Result<Report, ClientError> {
    Client::connect(&place.runtime_dir)?.status()
}

type DrillResults = Vec<(&'static str, DrillOutcome)>;

fn any_failed(done: &DrillResults) -> bool {
    done.iter().any(|(_, outcome)| matches!(outcome, DrillOutcome::Failed { .. }))
}

impl Drill {
    fn means(&self, danger: Disruption) -> bool {
        self.args.yes_really.contains(&danger)
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs(self.args.wait.into())
    }

    /// Sends an order for groups and waits for the result.
    fn order(&self, order: Order, groups: &[String]) -> Result<String, String> {
        carry_out(order, groups, self.args.wait, &self.args.place)
            .map_err(|problem: CommandError| format!("{}: {problem}", order.word()))
    }

    /// Polls the daemon until `poll` returns a value; tolerates engine restarts.
    fn until<T>(&self, poll: impl FnMut(&Report) -> Option<T>) -> Option<T> {
        self.within(self.timeout(), poll)
    }

    fn within<T>(&self, time: Duration, mut poll: impl FnMut(&Report) -> Option<T>) -> Option<T> {
        let deadline = Instant::now() + time;
        loop {
            if let Some(found) = status(&self.args.place).ok().as_ref().and_then(&mut poll) {
                return Some(found);
            }
            if Instant::now() >= deadline {
                return None;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until every node is up and every group is running.
    fn settled(&self) -> Result<Report, String> {
        let mut last = None;
        let found = self.until(|report| {
            last = read_only_steps::disorder(report);
            last.is_none().then(|| report.clone())
        });
        found.ok_or_else(|| last.unwrap_or_else(|| "the daemon is not responding".into()))
    }

    /// Prompts the administrator.
    fn ask(&self, text: &str) {
        let _ = writeln!(std::io::stderr(), ">>> {text}");
    }

    fn note(&self, done: &mut DrillResults, name: &'static str, outcome: DrillOutcome) {
        if !self.args.json {
            let _ = std::io::stdout().write_all(line(name, &outcome).as_bytes());
        }
        done.push((name, outcome));
    }

    fn conclude(&self, node: &str, done: &DrillResults) {
        let text = if self.args.json { json(node, done) } else { summary(done) };
        // A closed pipe is not an error.
        let _ = writeln!(std::io::stdout(), "{text}");
    }
}

fn line(name: &str, outcome: &DrillOutcome) -> String {
    let word = outcome.word();
    match outcome {
        DrillOutcome::Passed(text) | DrillOutcome::LeftOut(text) => {
            format!("{word:8}  {name:10}  {text}\n")
        }
        DrillOutcome::Failed { what, fix } => {
            format!("{word:8}  {name:10}  {what}\n{:20}  -> {fix}\n", "")
        }
    }
}

fn summary(done: &DrillResults) -> String {
    let count = |word| done.iter().filter(|(_, outcome)| outcome.word() == word).count();
    format!(
        "{} passed, {} failed, {} left out",
        count("passed"),
        count("FAILED"),
        count("left out")
    )
}

fn json(node: &str, done: &DrillResults) -> String {
    let step = |(name, outcome): &(&str, DrillOutcome)| {
        let (text, fix) = match outcome {
            DrillOutcome::Passed(text) | DrillOutcome::LeftOut(text) => (text, None),
            DrillOutcome::Failed { what, fix } => (what, Some(fix)),
        };
        let outcome = outcome.word().to_lowercase();
        serde_json::json!({ "step": name, "outcome": outcome, "text": text, "cure": fix })
    };
    let steps: Vec<serde_json::Value> = done.iter().map(step).collect();
    serde_json::json!({ "ok": !any_failed(done), "node": node, "steps": steps }).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_report_names_what_failed_and_its_fix() {
        let done: DrillResults = vec![
            ("links", DrillOutcome::Passed("eth0 works".into())),
            ("fence", DrillOutcome::failed("no answer", "fix it")),
            ("power", DrillOutcome::LeftOut("not named".into())),
        ];
        assert_eq!(summary(&done), "1 passed, 1 failed, 1 left out");
        assert!(line("fence", &done[1].1).contains("\n                      -> fix it"));
        let value: serde_json::Value = serde_json::from_str(&json("pi", &done)).expect("JSON");
        assert_eq!(value["ok"], false);
        assert_eq!(value["steps"][1]["outcome"], "failed");
        assert_eq!(value["steps"][1]["cure"], "fix it");
        assert_eq!(value["steps"][2]["outcome"], "left out");
        assert!(any_failed(&done));
    }
}
