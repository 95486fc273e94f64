//! `latido key`: key rotation in a running cluster, without losing a heartbeat.
mod witness;

use super::command::CommandError;
use super::reload::{WAIT, read_again};
use super::{forgotten, keygen};
use clap::Subcommand;
use latido_api::report::Report;
use latido_api::{Client, ClientError, HEARD};
use latido_config::{ConfigSource, KeyFile, source_of};
use latido_inspect::forgotten::FilePurpose;
use latido_platform::backoff::poll_pause;
use std::io::{IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

const ENDLESS: &str = "the key test timed out: see `latido status` and try again";

const AFTER: &str = "\
To rotate the key, finish each step on all nodes before starting the next:
  latido key add          on one node: add a key, accepted but not yet active
  scp /etc/latido/keys debian:/etc/latido/     then run `latido reload` there
  latido key use 2        on every node: make it the active key; refused while a node lacks it
  latido key retire 1     on every node: stop accepting the old key

The key file (set in [keys], or authkeys) is replaced atomically, keeping its comments. The running
daemon loads it without a restart. Only `add --show` and `witness` print secrets.

Exit codes: 0 success, 1 refused or failed (nothing changed), 2 usage error,
3 no daemon is running";

/// Rotate or list the cluster's keys, or derive a witness's key.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER)]
pub(super) struct KeyArgs {
    #[command(subcommand)]
    deed: KeyCommand,
}

#[derive(Subcommand, Clone, Debug)]
enum KeyCommand {
    /// Add a key that is accepted but not yet active.
    Add {
        /// Key number [default: the next free one].
        #[arg(long, value_name = "N")]
        number: Option<u8>,
        /// Import the key from a copy of another node's key file, or a file with just the key's
        /// line; `-` reads standard input.
        #[arg(long, value_name = "FILE", conflicts_with = "number")]
        from: Option<PathBuf>,
        /// Also write the key's line to a new file with mode 0600, for scp.
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
        /// Also print the key's line, including the secret.
        #[arg(long)]
        show: bool,
        #[command(flatten)]
        place: KeySourceArgs,
    },
    /// Make a key the active key; every node must have it.
    Use {
        /// Key number.
        number: u8,
        #[command(flatten)]
        apart: SkipArgs,
        #[command(flatten)]
        place: KeySourceArgs,
    },
    /// Remove a key that no node uses any more.
    Retire {
        /// Key number.
        number: u8,
        #[command(flatten)]
        apart: SkipArgs,
        #[command(flatten)]
        place: KeySourceArgs,
    },
    Witness(witness::VoteKeyArgs),
    /// List the key numbers and the nodes that use and accept each, without secrets.
    List {
        /// Print JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        place: KeySourceArgs,
    },
}

/// Options that skip the checks on other nodes.
#[derive(clap::Args, Clone, Debug)]
struct SkipArgs {
    /// Skip this node or witness, which is off and must get the new file before it starts; can be
    /// repeated.
    #[arg(long, value_name = "NODE")]
    without: Vec<String>,
    /// Change the file even if no daemon is running here to check the other nodes' keys.
    #[arg(long)]
    offline: bool,
}

/// The configuration and daemon to use.
#[derive(clap::Args, Clone, Debug)]
struct KeySourceArgs {
    /// Configuration file [default: the running daemon's].
    #[arg(long, value_name = "FILE", conflicts_with = "ha_dir")]
    config: Option<PathBuf>,
    /// Directory with Heartbeat's ha.cf, haresources and authkeys.
    #[arg(long, value_name = "DIR")]
    ha_dir: Option<PathBuf>,
    /// Do not ask, even if a boot would undo the change.
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    daemon: super::DaemonArgs,
}

pub(super) fn run(args: &KeyArgs) -> ExitCode {
    let done = match &args.deed {
        KeyCommand::Add { number, from, out, show, place } => {
            let made = NewKeyArgs { number: *number, from: from.as_deref() };
            add(&made, out.as_deref(), *show, place)
        }
        KeyCommand::Use { number, apart, place } => change_to(*number, apart, place),
        KeyCommand::Retire { number, apart, place } => retire(*number, apart, place),
        KeyCommand::Witness(args) => witness::export(args),
        KeyCommand::List { json, place } => list(*json, place),
    };
    let (text, code) = match done {
        Ok(text) => {
            // A failed print is an error only for `key witness`, whose output is the key itself.
            let done = super::show(&text) || !matches!(args.deed, KeyCommand::Witness(_));
            return ExitCode::from(if done { super::DONE } else { super::FAILED });
        }
        Err(CommandError::Client(error @ ClientError::NotRunning(_))) => {
            (error.to_string(), super::NOT_RUNNING)
        }
        Err(CommandError::Client(error @ ClientError::Refused(_))) => {
            (format!("refused: {error}"), super::FAILED)
        }
        Err(CommandError::Client(error)) => (error.to_string(), super::FAILED),
        Err(CommandError::Failed(why)) => (why, super::FAILED),
    };
    super::complain(format_args!("key: {text}"));
    ExitCode::from(code)
}

/// The target of the key commands: the key file, and the daemon if it is running.
struct KeyTarget {
    client: Option<(Client, Report)>,
    file: KeyFile,
    source: ConfigSource,
    runtime_dir: PathBuf,
    is_confirmed: bool,
}

impl KeyTarget {
    fn open(place: &KeySourceArgs) -> Result<KeyTarget, CommandError> {
        let runtime_dir = place.daemon.runtime_dir.clone();
        let client = match Client::connect(&runtime_dir) {
            Ok(mut client) => {
                let report = client.status()?;
                Some((client, report))
            }
            Err(ClientError::NotRunning(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let named = place.config.is_some() || place.ha_dir.is_some();
        let source = match &client {
            Some((_, report)) if !named => source_of(&report.config.source),
            _ => ConfigSource::find(place.config.clone(), place.ha_dir.clone())
                .map_err(CommandError::Failed)?,
        };
        let node = client.as_ref().map(|(_, report)| report.node.as_str());
        let file = KeyFile::of_node(&source, node).map_err(CommandError::Failed)?;
        Ok(KeyTarget { client, file, source, runtime_dir, is_confirmed: place.yes })
    }

    /// The heartbeat interval.
    fn interval(&self) -> Duration {
        let config = latido_import::load(&self.source).config;
        config.map_or(Duration::from_secs(1), |config| config.timing.interval)
    }

    /// The running daemon, which is required unless `offline` is set.
    fn daemon(&mut self, offline: bool) -> Result<Option<&mut (Client, Report)>, CommandError> {
        match (&mut self.client, offline) {
            (Some(client), _) => Ok(Some(client)),
            (None, true) => Ok(None),
            (None, false) => {
                let path = latido_api::socket_path(&self.runtime_dir);
                Err(CommandError::Client(ClientError::NotRunning(path)))
            }
        }
    }

    /// Writes the file and reloads the daemon. Restores the old file if the reload fails.
    fn carry_out(
        mut self,
        change: impl FnOnce(&mut KeyFile) -> Result<(), String>,
    ) -> Result<String, CommandError> {
        let path = self.file.path().to_owned();
        let node = self.client.as_ref().map(|(_, report)| &*report.node);
        forgotten::confirm(node, (FilePurpose::Keys, &path), self.is_confirmed)
            .map_err(CommandError::Failed)?;
        let before = std::fs::read(&path).map_err(|error| {
            CommandError::Failed(format!("cannot read {}: {error}", path.display()))
        })?;
        change(&mut self.file).and_then(|()| self.file.store()).map_err(CommandError::Failed)?;
        if self.client.is_none() {
            return Ok(format!("{}: changed; no daemon is running", path.display()));
        }
        let taken = read_again(&self.runtime_dir, true, WAIT);
        if taken.is_err() {
            restore(&path, &before).map_err(|error| {
                CommandError::Failed(format!(
                    "the daemon did not load {}, and restoring the old file failed ({error}): \
                     check it, then run `latido reload`",
                    path.display()
                ))
            })?;
        }
        taken
    }
}

/// Atomically restores the file's previous contents.
fn restore(path: &Path, text: &[u8]) -> Result<(), String> {
    keygen::write(path, &String::from_utf8_lossy(text), true)
}

/// The number and source of a new key.
struct NewKeyArgs<'a> {
    number: Option<u8>,
    from: Option<&'a Path>,
}

fn add(
    made: &NewKeyArgs<'_>,
    out: Option<&Path>,
    show: bool,
    place: &KeySourceArgs,
) -> Result<String, CommandError> {
    let target = KeyTarget::open(place)?;
    let others = others(&target);
    let for_witnesses = witness::update_advice(&target, &|_| true);
    let line = match made.from {
        Some(from) => target.file.news(&read(from)?).map_err(CommandError::Failed)?,
        None => {
            let number = made.number.or(target.file.free_number());
            let number = number.ok_or_else(|| {
                CommandError::Failed(
                    "no free key number: remove old keys with `latido key retire`".to_owned(),
                )
            })?;
            target
                .file
                .new_line(number, &latido_config::random_key().map_err(CommandError::Failed)?)
        }
    };
    let (path, mut number) = (target.file.path().to_owned(), 0);
    // Write `out` first, so that a failure leaves everything unchanged.
    if let Some(out) = out {
        keygen::write(out, &format!("{line}\n"), false).map_err(CommandError::Failed)?;
    }
    let done = target.carry_out(|file| file.add(&line).map(|added| number = added));
    let note = match done {
        Ok(note) => note,
        Err(why) => {
            // Remove the exported file again, since its key was not added.
            out.map(std::fs::remove_file);
            return Err(why);
        }
    };
    let mut text = format!("key {number} added to {}; {note}\n", path.display());
    let file = out.unwrap_or(&path).display();
    match (made.from, out) {
        (Some(_), _) => {}
        (None, Some(_)) => text.push_str(&format!(
            "Next, copy {file} to {others}, import it with `latido key add --from`, and delete \
             all copies\n"
        )),
        (None, None) => text.push_str(&format!(
            "Next, copy {file} to {others}, keeping its permissions, and run `latido reload` \
             there\n"
        )),
    }
    text.push_str(&for_witnesses);
    text.push_str(&format!("Then run on every node: latido key use {number}\n"));
    if show {
        text.push_str(&format!("{line}\n"));
    }
    Ok(text)
}

fn read(from: &Path) -> Result<String, CommandError> {
    let mut text = String::new();
    let read = if from == Path::new("-") {
        let mut input = std::io::stdin();
        if input.is_terminal() {
            eprintln!("latido: key: enter the key's line, then press Ctrl-D");
        }
        input.read_to_string(&mut text)
    } else {
        std::fs::File::open(from).and_then(|file| file.take(1 << 17).read_to_string(&mut text))
    };
    let describe = |error| CommandError::Failed(format!("cannot read {}: {error}", from.display()));
    read.map(|_| text).map_err(describe)
}

/// The other nodes' names, joined for a message.
fn others(target: &KeyTarget) -> String {
    let Some((_, report)) = &target.client else { return "every other node".to_owned() };
    let nodes = report.nodes.iter().filter(|node| !node.me);
    nodes.map(|node| node.name.as_str()).collect::<Vec<_>>().join(" and ")
}

fn voters(report: &Report) -> impl Iterator<Item = String> {
    let all = report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
    all.map(|node| node.name.clone())
}

/// The names in `missing` that `--without` does not exclude.
fn awaited(missing: impl Iterator<Item = String>, apart: &SkipArgs) -> Vec<String> {
    let spared = |name: &String| apart.without.iter().any(|other| other.eq_ignore_ascii_case(name));
    missing.filter(|name| !spared(name)).collect()
}

fn change_to(number: u8, apart: &SkipArgs, place: &KeySourceArgs) -> Result<String, CommandError> {
    let mut target = KeyTarget::open(place)?;
    if target.file.active() == number {
        return Ok(format!("key {number} is already active\n"));
    }
    // Fail before querying the peers if the key is not in the file.
    if !target.file.numbers().contains(&number) {
        target.file.choose(number).map_err(CommandError::Failed)?;
    }
    let (before, file) = (target.file.active(), target.file.path().display().to_string());
    let others = others(&target);
    if let Some((client, report)) = target.daemon(apart.offline)? {
        let opened =
            client.who_accepts(number)?.ok_or_else(|| CommandError::Failed(ENDLESS.to_owned()))?;
        let lacks = awaited(voters(report).filter(|name| !opened.contains(name)), apart);
        if !lacks.is_empty() {
            let nodes = report.nodes.iter().filter(|node| lacks.contains(&node.name));
            let copy = |name| format!("Copy {file} to {name} and run `latido reload` there\n");
            let mut advice: String = nodes.map(|node| copy(&node.name)).collect();
            advice += &witness::update_advice(&target, &|name| lacks.contains(name));
            return Err(CommandError::Failed(format!(
                "refused: {} did not accept key {number} and would be locked out.\n{advice}For a \
                 machine that stays off, pass --without {}",
                lacks.join(" and "),
                lacks.join(" --without ")
            )));
        }
    }
    let note = target.carry_out(|file| file.choose(number))?;
    Ok(format!(
        "{note}\nNext, run `latido key use {number}` on {others}, if not done yet. Then run on \
         every node: latido key retire {before}\n"
    ))
}

fn retire(number: u8, apart: &SkipArgs, place: &KeySourceArgs) -> Result<String, CommandError> {
    let mut target = KeyTarget::open(place)?;
    let active = target.file.active();
    if number == active || target.file.line(number).is_none() {
        return Err(CommandError::Failed(match target.file.retire(number) {
            Err(why) => format!("refused: {why}"),
            Ok(()) => format!("key {number} does not exist"),
        }));
    }
    let others = others(&target);
    let interval = target.interval();
    if let Some((client, report)) = target.daemon(apart.offline)? {
        if report.key == number {
            return Err(CommandError::Failed(format!(
                "refused: the daemon still uses key {number}: run `latido reload` first"
            )));
        }
        // A peer's key change becomes visible only with its next heartbeat.
        let timeout = interval * HEARD;
        let started = Instant::now();
        while let Err(refusal) = is_unused(number, active, report, apart) {
            if started.elapsed() > timeout {
                return Err(CommandError::Failed(refusal));
            }
            std::thread::sleep(poll_pause(started.elapsed()));
            *report = client.status()?;
        }
    }
    let last = witness::update_advice(&target, &|_| true);
    let note = target.carry_out(|file| file.retire(number))?;
    Ok(format!(
        "{note}\nNext, run `latido key retire {number}` on {others}, if not done yet\n{last}"
    ))
}

/// Fails if removing this key could lock out a peer.
fn is_unused(number: u8, active: u8, report: &Report, apart: &SkipArgs) -> Result<(), String> {
    let all = || report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
    let silent = all().filter(|node| !node.is_heard()).map(|node| node.name.clone());
    let silent = awaited(silent, apart);
    let using = all().filter(|node| node.is_heard() && node.key == Some(number));
    let using = awaited(using.map(|node| node.name.clone()), apart);
    if !using.is_empty() {
        let names = using.join(" and ");
        return Err(format!(
            "refused: {names} still uses key {number} and would be locked out; run `latido key \
             use {active}` there first"
        ));
    }
    if silent.is_empty() {
        return Ok(());
    }
    let names = silent.join(" and ");
    Err(format!(
        "refused: {names} is unreachable, so its active key is unknown. Start it first or, if it \
         will get the new file before it starts, pass --without {}",
        silent.join(" --without ")
    ))
}

fn list(json: bool, place: &KeySourceArgs) -> Result<String, CommandError> {
    let mut target = KeyTarget::open(place)?;
    let (active, numbers) = (target.file.active(), target.file.numbers());
    let mut keys = Vec::new();
    for number in numbers {
        let (mut used, mut accepted, mut known) = (Vec::new(), Vec::new(), false);
        if let Some((client, report)) = &mut target.client {
            let all = report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
            let using = all.filter(|node| node.key == Some(number));
            used = using.map(|node| node.name.clone()).collect();
            match client.who_accepts(number) {
                Ok(Some(opened)) => (accepted, known) = (opened, true),
                Ok(None) => return Err(CommandError::Failed(ENDLESS.to_owned())),
                // The daemon has not loaded this key yet.
                Err(ClientError::Refused(_)) => {}
                Err(other) => return Err(other.into()),
            }
        }
        keys.push(serde_json::json!({
            "key": number,
            "used_here": number == active,
            "in_force": known,
            "used_by": used,
            "accepted_by": accepted,
        }));
    }
    let running = target.client.is_some();
    if json {
        let path = target.file.path().display().to_string();
        let all = serde_json::json!({ "file": path, "running": running, "keys": keys });
        return Ok(format!("{all}\n"));
    }
    let mut text = format!("{}\n", target.file.path().display());
    for key in &keys {
        text.push_str(&format!("  {}\n", in_words(key, running)));
    }
    Ok(text)
}

fn in_words(key: &serde_json::Value, running: bool) -> String {
    let names = |field: &str| {
        let list = key[field].as_array().map(Vec::as_slice).unwrap_or_default();
        list.iter().filter_map(|name| name.as_str()).collect::<Vec<_>>().join(", ")
    };
    let mut words = vec![format!("key {}", key["key"])];
    if key["used_here"] == true {
        words.push("used here".to_owned());
    }
    if !names("used_by").is_empty() {
        words.push(format!("used by {}", names("used_by")));
    }
    match (running, key["in_force"] == true) {
        (false, _) => words.push("no daemon is running, so the peers' keys are unknown".to_owned()),
        (true, false) => words.push("not loaded by the daemon: run `latido reload`".to_owned()),
        (true, true) if names("accepted_by").is_empty() => {
            words.push("not accepted by any peer".to_owned());
        }
        (true, true) => words.push(format!("accepted by {}", names("accepted_by"))),
    }
    words.join("; ")
}
