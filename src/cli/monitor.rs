//! The `latido monitor` command, which shows and controls the watched services.
use super::DaemonArgs;
use super::command::{CommandError, conclude_as};
use latido_api::watched::{self, Overview, ServiceHealth, WatchReport, WatchedService, escape};
use latido_api::{Client, span};
use latido_core::time;
use latido_node::run_dir::DEFAULT_DIR;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

const AFTER: &str = "\
Examples:
  latido monitor list                          list services, failing ones first
  latido monitor test cluster/http             check a service now
  latido monitor ack cluster/http \"disk full\"  suppress alerts until it recovers
  latido monitor disable printer --why sold    disable a watch, WATCH/SERVICE or a host

These commands apply to all nodes. docs/mon.md explains watches.

Exit codes: 0 success, or all healthy; 1 refused, or a service is failing; 3 no daemon is running";
/// How long `test` waits for the monitor.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Interval between polls for the result.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Arguments of `latido monitor`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct MonitorArgs {
    #[command(subcommand)]
    what: MonitorCommand,
    /// Runtime directory of the daemon.
    #[arg(long, global = true, value_name = "DIR", default_value = DEFAULT_DIR)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum MonitorCommand {
    /// Show every service, or those of one watch.
    List {
        /// A watch, or WATCH/SERVICE.
        name: Option<String>,
        /// Print one line of JSON, including cross views and recent alerts.
        #[arg(long)]
        json: bool,
    },
    /// Check a service now and show the result.
    Test {
        /// The service, as WATCH/SERVICE.
        name: String,
        /// Send test alerts for the service instead.
        #[arg(long)]
        alert: bool,
    },
    /// Acknowledge a failure and suppress further alerts for it.
    Ack {
        /// The service, as WATCH/SERVICE.
        name: String,
        /// A comment for other administrators.
        why: Vec<String>,
    },
    /// Disable checks of a watch or host, or alerts for a service.
    Disable {
        /// A watch, WATCH/SERVICE, or a host.
        name: String,
        /// A comment for other administrators.
        #[arg(long, value_name = "TEXT")]
        why: Option<String>,
    },
    /// Re-enable a watch, service or host.
    Enable {
        /// A watch, WATCH/SERVICE, or a host.
        #[arg(required_unless_present = "all")]
        name: Option<String>,
        /// Enable everything that is disabled or stopped.
        #[arg(long, conflicts_with = "name")]
        all: bool,
    },
    /// Reads mon's files and runs programs; the engine starts it.
    #[command(hide = true)]
    Run,
    /// The watcher process; `run` starts it.
    #[command(hide = true)]
    Watcher,
}

pub(super) fn run(args: &MonitorArgs) -> ExitCode {
    let place = || place(&DaemonArgs { runtime_dir: args.runtime_dir.clone() });
    let (word, done) = match &args.what {
        MonitorCommand::Run => return ExitCode::from(latido_mon::run()),
        MonitorCommand::Watcher => return ExitCode::from(latido_mon::run_watcher()),
        MonitorCommand::List { name, json } => {
            ("list", place().and_then(|it| list(&it, name.as_deref(), *json)))
        }
        MonitorCommand::Test { name, alert: false } => {
            ("test", place().and_then(|it| test(&it, name)))
        }
        what => {
            let word = match what {
                MonitorCommand::Test { .. } => "test",
                MonitorCommand::Ack { .. } => "ack",
                MonitorCommand::Disable { .. } => "disable",
                _ => "enable",
            };
            return conclude_as(
                &format!("monitor {word}"),
                place().and_then(|it| order(&it, what)),
            );
        }
    };
    match done {
        Ok((text, healthy)) => ExitCode::from(u8::from(!(super::show(&text) && healthy))),
        Err(problem) => conclude_as(&format!("monitor {word}"), Err(problem)),
    }
}

/// Queries the running daemon for the monitor companion's directory.
pub(super) fn place(daemon: &DaemonArgs) -> Result<PathBuf, CommandError> {
    let settings = Client::connect(&daemon.runtime_dir)?.monitor_settings()?;
    match settings.plan.is_empty() {
        true => Err(CommandError::Failed("no watches are configured: see docs/mon.md".to_owned())),
        false => Ok(settings.place),
    }
}

fn overview(place: &Path) -> Result<Overview, CommandError> {
    Overview::of(place).map_err(CommandError::Failed)
}

/// Converts `WATCH/SERVICE` to `WATCH SERVICE`; also accepts mon's separators.
fn service(name: &str) -> String {
    name.replacen(['/', ':', ','], " ", 1)
}

fn order(place: &Path, what: &MonitorCommand) -> Result<String, CommandError> {
    let known = overview(place)?;
    let subject = |name: &str| match name {
        _ if known.watches.iter().any(|watch| watch.name == name) => format!("watch {name}"),
        _ if name.contains('/') => format!("service {}", service(name)),
        _ => format!("host {name}"),
    };
    let (commands, note) = match what {
        MonitorCommand::Test { name, .. } => {
            (vec![format!("test alert {} 1", service(name))], "sending test alerts")
        }
        MonitorCommand::Ack { name, why } => {
            let command = format!("ack {} {}", service(name), escape(&why.join(" ")));
            (vec![command], "no more alerts until it recovers")
        }
        MonitorCommand::Disable { name, why } => {
            let why = format!("because {}", escape(why.as_deref().unwrap_or_default()));
            (vec![why, format!("disable {}", subject(name))], "until `latido monitor enable`")
        }
        MonitorCommand::Enable { name: Some(name), .. } => {
            (vec![format!("enable {}", subject(name))], "done")
        }
        _ => (everything(&known), "nothing is disabled"),
    };
    watched::ask(place, &commands).map_err(CommandError::Failed)?;
    Ok(note.to_owned())
}

/// The commands that re-enable everything that is disabled or stopped.
fn everything(known: &Overview) -> Vec<String> {
    let mut commands = Vec::from_iter(known.stopped.then(|| "start".to_owned()));
    for WatchReport { name, disabled, disabled_hosts, services, .. } in &known.watches {
        commands.extend(disabled.iter().map(|_| format!("enable watch {name}")));
        commands.extend(disabled_hosts.iter().map(|host| format!("enable host {host}")));
        let services = services.iter().filter(|service| service.disabled.is_some());
        commands.extend(services.map(|service| format!("enable service {name} {}", service.name)));
    }
    commands
}

/// Keeps only the watch or service with this name.
fn narrow(known: &mut Overview, name: &str) -> Result<(), CommandError> {
    let name = service(name);
    let (watch, service) = name.split_once(' ').unwrap_or((&name, ""));
    known.watches.retain_mut(|known| {
        known.services.retain(|known| service.is_empty() || known.name == service);
        known.name == watch && !known.services.is_empty()
    });
    let none = || format!("{} is not watched: see `latido monitor list`", name.replace(' ', "/"));
    if known.watches.is_empty() { Err(CommandError::Failed(none())) } else { Ok(()) }
}

/// Returns the list of services, and whether all of them are healthy.
fn list(place: &Path, name: Option<&str>, json: bool) -> Result<(String, bool), CommandError> {
    let mut known = overview(place)?;
    name.map_or(Ok(()), |name| narrow(&mut known, name))?;
    let text = match json {
        true => serde_json::to_string(&known).unwrap_or_default() + "\n",
        false => screen(&known),
    };
    Ok((text, !known.watches.iter().any(WatchReport::is_failing)))
}

fn test(place: &Path, name: &str) -> Result<(String, bool), CommandError> {
    let poll = || {
        let mut known = overview(place)?;
        narrow(&mut known, name).map(|()| known)
    };
    // Timestamps are whole seconds: wait for the next one, so the new result is distinguishable.
    let before = poll()?.now;
    while poll()?.now == before {
        std::thread::sleep(POLL_INTERVAL);
    }
    let known = poll()?;
    let watch = &known.watches[0];
    if let Some(by) = watch.disabled.as_ref().or(known.stopped.then_some(&watch.name)) {
        return Err(CommandError::Failed(format!(
            "the watch is disabled ({by}): run `latido monitor enable` first"
        )));
    }
    let asked = watch.services.iter().filter(|service| service.next_in_s.is_some());
    let commands: Vec<String> =
        asked.map(|it| format!("test monitor {} {}", watch.name, it.name)).collect();
    watched::ask(place, &commands).map_err(CommandError::Failed)?;
    let began = Instant::now();
    while began.elapsed() < TIMEOUT {
        let known = poll()?;
        let is_fresh = |it: &WatchedService| it.next_in_s.is_none() || it.last > Some(before);
        if known.watches[0].services.iter().all(is_fresh) {
            return Ok((screen(&known), !known.watches[0].is_failing()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    let why = "no result yet: the monitor is slow, or the check is being skipped (`depend`, \
         `exclude_period`, or no enabled host)";
    Err(CommandError::Failed(why.to_owned()))
}

fn screen(known: &Overview) -> String {
    let long = |seconds: u64| match seconds {
        ..60 => format!("{seconds} s"),
        _ => span(time::Duration::from_millis(seconds.saturating_mul(1000))),
    };
    let mut text: String = known.problems.iter().map(|problem| format!("! {problem}\n")).collect();
    for watch in known.in_order() {
        let host = |host: &String| match watch.disabled_hosts.contains(host) {
            true => format!(" {host} (disabled)"),
            false => format!(" {host}"),
        };
        text.push_str(&format!(
            "{}:{}\n",
            watch.name,
            watch.hosts.iter().map(host).collect::<String>()
        ));
        text.extend(watch.disabled.iter().map(|by| format!("  disabled by {by}\n")));
        let width = watch.services.iter().map(|service| service.name.len()).max().unwrap_or(0);
        for service in watch.in_order() {
            let ago = |time: u64| long(known.now.saturating_sub(time));
            let state = match (service.failing_since, service.last) {
                (Some(since), _) => format!("FAILING for {}", ago(since)),
                (None, Some(last)) if service.state == ServiceHealth::Healthy => {
                    format!("healthy {} ago", ago(last))
                }
                _ => service.state.to_string(),
            };
            let said = if service.summary.is_empty() { "" } else { ": " };
            text.push_str(&format!(
                "  {:width$}  {state}{said}{}\n",
                service.name, service.summary
            ));
            let mut notes: Vec<String> =
                service.detail.lines().take(5).map(str::to_owned).collect();
            notes.extend(service.acknowledged.iter().map(|by| format!("acknowledged by {by}")));
            notes.extend(service.disabled.iter().map(|by| format!("disabled by {by}")));
            notes.extend(
                service.dependency_fails.then(|| "no alert: a dependency is failing".into()),
            );
            text.extend(notes.iter().map(|note| format!("  {:width$}  {note}\n", "")));
        }
    }
    text
}
