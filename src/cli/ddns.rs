//! `latido ddns`: dynamic DNS names, and whether their providers were updated.
use super::command::{CommandError, conclude_as};
use super::notify::{note, staleness};
use latido_api::Client;
use latido_api::history::Record;
use latido_config::format_duration;
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::user;
use latido_web::{ASKED_AGAIN, NameReport, name_reports};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
Host names are configured in [[ddns]] tables: see docs/ddns.md.

Examples:
  latido ddns list     show each name's address, and any errors
  latido ddns again    update every name again, after fixing a problem

Exit codes: 0 success, 1 refused, 3 no daemon is running";

/// Arguments of `latido ddns`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct DdnsArgs {
    #[command(subcommand)]
    what: DdnsCommand,
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum DdnsCommand {
    /// Show the address of each name, as known to this node.
    List,
    /// Update every name again, even at providers that rejected an update.
    Again,
}

pub(super) fn run(args: &DdnsArgs) -> ExitCode {
    let place = &args.runtime_dir;
    match &args.what {
        DdnsCommand::List => conclude_as("ddns list", list(place)),
        DdnsCommand::Again => conclude_as("ddns again", again(place)),
    }
}

fn names(place: &Path) -> Result<Vec<NameReport>, CommandError> {
    let names = name_reports(&Client::connect(place)?.web()?);
    if names.is_empty() {
        let why = "no host name to update; add [[ddns]] to the configuration, then run `latido \
                   apply` (see docs/ddns.md)";
        return Err(CommandError::Failed(why.to_owned()));
    }
    Ok(names)
}

fn list(place: &Path) -> Result<String, CommandError> {
    let line = |one: &NameReport| {
        let addresses: Vec<String> = one.addresses.iter().map(ToString::to_string).collect();
        let ago = one.updated.map(|ago| format_duration(Duration::from_secs(ago.as_secs())));
        let known = match ago {
            Some(ago) => format!("{}, updated {ago} ago", addresses.join(" and ")),
            None => "not updated yet".to_owned(),
        };
        let known = match (&one.wanted[..], one.waits) {
            ([], _) | (_, None) => known,
            (wanted, Some(waits)) => {
                let wanted: Vec<String> = wanted.iter().map(ToString::to_string).collect();
                let when = format_duration(Duration::from_secs(waits.as_secs() + 1));
                format!("{known}; updating to {} in {when}", wanted.join(" and "))
            }
        };
        let problem = one.problem.as_ref().map(|why| format!("\n    {why}")).unwrap_or_default();
        format!("\n  {}  {known}{problem}", one.name)
    };
    let names = names(place)?;
    let count = match names.len() {
        1 => "1 name".to_owned(),
        count => format!("{count} names"),
    };
    Ok(format!("{count}{}{}", names.iter().map(line).collect::<String>(), staleness(place)?))
}

fn again(place: &Path) -> Result<String, CommandError> {
    names(place)?;
    let me = UnixStream::pair().ok().and_then(|(end, _other)| user::behind(&end));
    let (cause, by) = (Some(ASKED_AGAIN.to_owned()), me);
    note(place, Record { cause, by, ..Record::new("command", "info", ASKED_AGAIN) })?;
    let done = "updating every name; run `latido ddns list` for the results";
    Ok(done.to_owned())
}
