//! `latido notify`: the notifications that were sent, and whether their recipients can be reached.
use super::command::{CommandError, conclude_as};
use latido_api::history::Record;
use latido_api::{Client, ControlRequest, Order, WebReport, watched};
use latido_config::Notify;
use latido_messages::msg;
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::user;
use latido_web::{OpenIncident, open_notices, way_labels};
use std::collections::BTreeSet;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Timeout of `notify test`; each channel gets 30 seconds.
const TIMEOUT: Duration = Duration::from_secs(45);

const AFTER: &str = "\
Notification channels are configured in [[notify]] tables: see docs/notifications.md.

Examples:
  latido notify test               test each channel and print the results
  latido notify list               list open incidents, and who acknowledged them
  latido notify ack node:laptop    acknowledge an incident and stop its reminders

Exit codes: 0 success, 1 refused or a test failed, 3 no daemon is running";

/// Arguments of `latido notify`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct NotifyArgs {
    #[command(subcommand)]
    what: NotifyCommand,
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum NotifyCommand {
    /// List open incidents.
    List,
    /// Acknowledge an incident and stop its reminders.
    Ack {
        /// Incident name from `latido notify list`, or a unique part of it.
        subject: String,
    },
    /// Send a test notification from this node on each channel.
    Test,
}

pub(super) fn run(args: &NotifyArgs) -> ExitCode {
    let place = &args.runtime_dir;
    match &args.what {
        NotifyCommand::List => conclude_as("notify list", list(place)),
        NotifyCommand::Ack { subject } => conclude_as("notify ack", acknowledge(place, subject)),
        NotifyCommand::Test => conclude_as("notify test", test(place)),
    }
}

/// The settings of this node's web companion; fails if no notifications are configured.
fn known(client: &mut Client) -> Result<WebReport, CommandError> {
    let known = client.web()?;
    if known.web.notify.is_empty() {
        let why = "no notifications are configured; add a [[notify]], then run `latido apply` \
                   (see docs/notifications.md)";
        return Err(CommandError::Failed(why.to_owned()));
    }
    Ok(known)
}

fn open(place: &Path) -> Result<Vec<OpenIncident>, CommandError> {
    let mut client = Client::connect(place)?;
    let known = known(&mut client)?;
    Ok(open_notices(&known.place, &client.status()?))
}

fn list(place: &Path) -> Result<String, CommandError> {
    let open = open(place)?;
    let line = |one: &OpenIncident| {
        let by = one.by.as_ref().map(|by| format!(", acknowledged by {by}")).unwrap_or_default();
        format!("\n  {}  {} (since {}{by})", one.subject, one.text, one.since)
    };
    let list = match open.is_empty() {
        true => "no open incidents".to_owned(),
        false => format!("{} open{}", open.len(), open.iter().map(line).collect::<String>()),
    };
    Ok(list + &staleness(place)?)
}

/// Returns a warning that the list may be out of date if the web companion cannot save the files
/// that it is read from.
pub(super) fn staleness(place: &Path) -> Result<String, CommandError> {
    let dir = Client::connect(place)?.web()?.place;
    let is_stuck = rustix::fs::statvfs(&dir).is_ok_and(|fs| {
        fs.f_bavail == 0 || fs.f_flag.contains(rustix::fs::StatVfsMountFlags::RDONLY)
    });
    let dir = dir.display();
    Ok(match is_stuck {
        true => {
            format!("\n{dir} is full or read-only, so this may be out of date: free some space")
        }
        false => String::new(),
    })
}

fn acknowledge(place: &Path, subject: &str) -> Result<String, CommandError> {
    let open = open(place)?;
    let exact = open.iter().find(|one| one.subject == subject);
    let mut similar = open.iter().filter(|one| one.subject.contains(subject));
    let Some(found) = exact.or_else(|| similar.next().filter(|_| similar.next().is_none())) else {
        let all: Vec<&str> = open.iter().map(|one| one.subject.as_str()).collect();
        let all = if all.is_empty() { "nothing".to_owned() } else { all.join(", ") };
        let why = format!("`{subject}` must match exactly one open incident; open now: {all}");
        return Err(CommandError::Failed(why + &staleness(place)?));
    };
    let subject = found.subject.as_str();
    // Record the login user, even if they have since become root.
    let me = UnixStream::pair().ok().and_then(|(end, _other)| user::behind(&end));
    let me = me.unwrap_or_else(|| "root".to_owned());
    watched::acknowledge(&Client::connect(place)?.web()?.place, subject, &me)
        .map_err(|why| CommandError::Failed(why.into()))?;
    let text = msg!(notify_acknowledged, by = me, subject);
    let (cause, by) = (Some(found.subject.clone()), Some(me));
    let event = Record { cause, by, ..Record::saying("acknowledged", "info", &text) };
    note(place, event)?;
    Ok(text.into())
}

/// Records an administrator's action in the history.
pub(super) fn note(place: &Path, event: Record) -> Result<(), CommandError> {
    let request = ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) };
    Client::connect(place)?.send(&request)?;
    Ok(())
}

/// Makes the web companion test each channel, and prints the results.
fn test(place: &Path) -> Result<String, CommandError> {
    let mut client = Client::connect(place)?;
    let notify: Vec<Notify> = known(&mut client)?.web.notify;
    let mut waiting: BTreeSet<String> = way_labels(&notify).into_iter().collect();
    let all = waiting.len();
    // No event has such a high number, so this returns only the last event's number.
    let last = client.events(u64::MAX >> 1, false)?.last;
    let mut news = client.events(last, true)?;
    let cause = Some("notify test".to_owned());
    note(place, Record { cause, ..Record::new("command", "info", "notify test") })?;
    let (started, mut failed) = (Instant::now(), 0);
    while !waiting.is_empty() && started.elapsed() < TIMEOUT {
        for event in news.events.iter().filter(|event| event.event == "notified") {
            let passed = match event.cause.as_deref() {
                Some("test-passed") => true,
                Some("test-failed") => false,
                _ => continue,
            };
            let label = event.says().part("label").map(String::from);
            if label.is_some_and(|label| waiting.remove(&label)) {
                failed += usize::from(!passed);
                let word = if passed { "works " } else { "FAILED" };
                super::show(&format!("{word}  {}\n", event.text));
            }
        }
        if !waiting.is_empty() {
            news = client.next_events()?;
        }
    }
    for label in &waiting {
        let why = "no result; check `latido status` for a problem with `latido desk`";
        super::show(&format!("FAILED  {label}: {why}\n"));
    }
    match failed + waiting.len() {
        0 => Ok(format!("{all} of {all} sent; check that the message arrived")),
        bad => Err(CommandError::Failed(format!("{bad} of {all} failed; the lines above say why"))),
    }
}
