//! `latido uplink`: the connections to the Internet.
use super::DaemonArgs;
use super::command::{CommandError, conclude_as};
use super::status::wrapped;
use latido_api::report::Report;
use latido_api::{
    Client, ClientError, ControlRequest, Order, UplinkReport, UplinkState, UplinksReport,
    span_message,
};
use latido_core::time;
use latido_messages::{Language, Message, MessageTable, msg};
use std::fmt::Write as _;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const AFTER: &str = "\
Examples:
  latido uplink status             show the active uplink, since when, and why it was chosen
  latido uplink use lte            use this uplink as long as it works, even after a reboot
  latido uplink auto               use the best uplink that works

docs/uplink.md explains what is tested, and what is changed on this machine.

Exit codes: 0 success, or an uplink works; 1 refused, or none works; 3 no daemon is running; 4 the
state is not known yet, or the daemon cannot be queried";
/// How long to wait for an uplink selection to take effect. The companion normally sees the
/// selection within a second.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Interval between status polls.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Arguments of `latido uplink`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct UplinkArgs {
    #[command(subcommand)]
    what: UplinkCommand,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum UplinkCommand {
    /// Show the uplinks, best first, and which one is used.
    Status {
        /// Print one line of JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        place: DaemonArgs,
    },
    /// Use this uplink as long as it works.
    Use {
        /// Uplink name.
        name: String,
        #[command(flatten)]
        place: DaemonArgs,
    },
    /// Use the best uplink that works.
    Auto {
        #[command(flatten)]
        place: DaemonArgs,
    },
    /// Checks the uplinks and selects one; the engine starts it.
    #[command(hide = true)]
    Run,
}

pub(super) fn run(args: &UplinkArgs) -> ExitCode {
    match &args.what {
        UplinkCommand::Status { json, place } => status(*json, place),
        UplinkCommand::Use { name, place } => conclude_as("uplink use", select(Some(name), place)),
        UplinkCommand::Auto { place } => conclude_as("uplink auto", select(None, place)),
        UplinkCommand::Run => ExitCode::from(latido_uplink::run()),
    }
}

fn status(json: bool, place: &DaemonArgs) -> ExitCode {
    let report = Client::connect(&place.runtime_dir).and_then(|mut client| client.status());
    let uplinks = match report {
        Ok(report) => report.uplinks,
        Err(error) => {
            super::complain(&error);
            return ExitCode::from(match error {
                ClientError::NotRunning(_) => super::NOT_RUNNING,
                _ => super::UNKNOWN,
            });
        }
    };
    let Some(uplinks) = uplinks else {
        super::complain(
            "the uplinks of this node are not monitored: no [[uplink]] is configured (see \
             docs/uplink.md), or the daemon has just started",
        );
        return ExitCode::from(super::UNKNOWN);
    };
    let text = match json {
        true => serde_json::to_string(&uplinks).unwrap_or_default() + "\n",
        false => screen(&uplinks),
    };
    let works = uplinks.ways.iter().any(|uplink| uplink.state == UplinkState::Up);
    ExitCode::from(match (super::show(&text), works, uplinks.none.is_some()) {
        (false, ..) | (_, _, true) => super::FAILED,
        (_, true, _) => super::DONE,
        (_, false, _) => super::UNKNOWN,
    })
}

/// Formats the uplink section of `latido status`: which uplink is used, and why. Empty if there are
/// no uplinks.
pub(super) fn line(report: &Report) -> String {
    let Some(uplinks) = &report.uplinks else { return String::new() };
    format!("\nINTERNET\n{}", summary(uplinks, &report.messages, Language::of_locale()))
}

fn seconds(seconds: u64) -> Message {
    match seconds {
        0..120 => format!("{seconds} s").into(),
        _ => span_message(time::Duration::from_millis(seconds.saturating_mul(1000))),
    }
}

/// Formats the report: the problems and the summary first, then each uplink.
fn screen(report: &UplinksReport) -> String {
    let mut text = String::new();
    for problem in &report.problems {
        text.push_str(&wrapped("  ! ", "    ", problem));
    }
    text + &summary(report, &MessageTable::default(), Language::English) + &render_uplinks(report)
}

fn summary(report: &UplinksReport, messages: &MessageTable, language: Language) -> String {
    let first = match (report.ways.iter().find(|uplink| uplink.used), &report.none) {
        (_, Some(why)) => msg!(uplink_none, why = messages.get(why)),
        (Some(UplinkReport { name, .. }), _) => {
            let time = seconds(report.used_s);
            match &report.wanted {
                Some(wanted) if wanted == name => msg!(uplink_used_by_hand, name, time),
                // Another uplink is used while the selected one is down.
                Some(wanted) => msg!(uplink_used_instead, name, time, wanted),
                None => msg!(uplink_used, name, time),
            }
        }
        (None, None) => msg!(uplink_undecided),
    };
    let mut text = wrapped("", "  ", &first.render(language));
    if let (Some(why), None) = (&report.not_best, &report.none) {
        let why = msg!(uplink_not_best, why = messages.get(why));
        text.push_str(&wrapped("  ", "    ", &why.render(language)));
    }
    for note in &report.notes {
        text.push_str(&wrapped("  ", "    ", &messages.get(note).render(language)));
    }
    text
}

fn render_uplinks(report: &UplinksReport) -> String {
    let mut text = String::new();
    let width = report.ways.iter().map(|uplink| uplink.name.chars().count()).max().unwrap_or(0);
    for uplink in &report.ways {
        let UplinkReport { name, interface, gateway, state, used, why, since_s } = uplink;
        let mark = if *used { '*' } else { ' ' };
        let router = gateway.as_ref().map(|it| format!(" via {it}")).unwrap_or_default();
        let mut line = format!("{interface}{router}, {state} for {}", seconds(*since_s));
        if !why.is_empty() {
            let _ = write!(line, ": {why}");
        }
        text.push_str(&wrapped(&format!("{mark} {name:width$}  "), "      ", &line));
    }
    text
}

/// Selects an uplink, and waits until the selection takes effect.
fn select(name: Option<&str>, place: &DaemonArgs) -> Result<String, CommandError> {
    let mut client = Client::connect(&place.runtime_dir)?;
    let request =
        ControlRequest { name: name.map(str::to_owned), ..ControlRequest::of(Order::UseUplink) };
    client.send(&request)?;
    let end = Instant::now() + TIMEOUT;
    loop {
        let uplinks = client.status()?.uplinks;
        if let Some(uplinks) = uplinks.filter(|it| it.wanted.as_deref() == name) {
            let used = uplinks.ways.iter().find(|uplink| uplink.used);
            let wanted = name.filter(|name| used.is_none_or(|uplink| uplink.name != *name));
            return Ok(match (used, wanted) {
                (Some(uplink), None) => format!("using {}", uplink.name),
                (Some(uplink), Some(name)) => {
                    format!("saved, but {name} does not work; using {} for now", uplink.name)
                }
                (None, _) => "saved, but no uplink works".to_owned(),
            });
        }
        if Instant::now() >= end {
            let why = "saved, but the uplinks are not monitored right now: see `latido status`";
            return Err(CommandError::Failed(why.to_owned()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_says_which_way_since_when_and_why_not_the_best() {
        let uplink = |name: &str, state: UplinkState, why: &str| UplinkReport {
            name: name.into(),
            interface: "eth0".into(),
            gateway: Some("192.0.2.1".into()),
            state: state.into(),
            used: state == UplinkState::Up,
            why: why.into(),
            since_s: 60,
        };
        let line = "its router answers, nothing beyond does";
        let report = UplinksReport {
            ways: vec![
                uplink("fibre", UplinkState::Down, line),
                uplink("lte", UplinkState::Up, "192.0.2.9 answers"),
            ],
            used_s: 120,
            not_best: Some(format!("fibre: {line}")),
            ..UplinksReport::default()
        };
        let text = screen(&report);
        assert!(text.starts_with("using lte for 2 min"), "{text}");
        assert!(text.contains(&format!("not the preferred uplink: fibre: {line}")), "{text}");
        assert!(text.contains("\n  fibre  eth0 via 192.0.2.1, down for 60 s: "), "{text}");
        assert!(text.contains("\n* lte    eth0"), "{text}");
        let lost = UplinksReport { none: Some("fibre: dead".into()), ..report };
        assert!(screen(&lost).starts_with("all uplinks are down: fibre: dead"));
    }
}
