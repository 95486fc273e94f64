//! Requests of `latido sync` to a node's companion, on this machine or by ssh: one line of JSON
//! each way.
use super::differences::FileDifference;
use super::protocol::{HeldFiles, WirePath};
use super::ssh;
use super::subprocess::{Halt, OutputEnd, OutputLine, read_lines};
use latido_api::SyncSettings;
use latido_api::report::Report;
use latido_config::SYNC_DOOR;
use serde::{Deserialize, Serialize};
use std::io::{BufRead, BufReader, Seek, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// The other node may be restoring many files.
const PATIENCE: Duration = Duration::from_secs(86_400);

/// A question about one group's files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct SyncQuery {
    pub(super) group: String,
    pub(super) what: QueryKind,
}

/// What is asked.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum QueryKind {
    /// Its conflict copies, and what waits for a decision.
    Conflicts,
    /// Only whether something waits, and whether it is still comparing.
    Held,
    /// A person has reviewed its conflict copies.
    Review,
    /// The owner's files are to replace its own, however many that saves as conflict copies.
    Confirm,
    /// Its copy is the one that counts. The highest number of decisions that any node has shown.
    Choose(u16),
    /// These conflict copies are back in their places at the owner's.
    Forget(Vec<WirePath>),
    /// Of the owner: what the others lack.
    Pending,
    /// Of the owner: bring back what `from` has lost; `dry`: only say what that would do.
    Restore { from: String, which: RestoreScope, dry: bool },
}

/// What is brought back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum RestoreScope {
    /// Everything: the files become what that node had.
    All,
    /// What only that node had changed.
    Merge,
    /// The last conflict copy of each file at or below this path.
    Below(WirePath),
}

/// A line of the answer. A list has as many as it needs; the last one is `Done` or `Failed`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum QueryReply {
    Saved(SavedFile),
    Difference(FileDifference),
    Held { held: HeldFiles, comparing: bool },
    Pending { node: String, path: WirePath, bytes: u64, seconds: u64 },
    Step(RestoreStep, WirePath),
    Done,
    Failed(String),
}

/// A file that a node has saved.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct SavedFile {
    /// Where it was, and the batch in which it is.
    pub(super) path: WirePath,
    pub(super) batch: WirePath,
    pub(super) at: f64,
    pub(super) bytes: u64,
    pub(super) why: String,
    pub(super) reviewed: bool,
    /// It is no conflict copy, but undoes a change of the owner's.
    pub(super) undo: bool,
}

/// What is done with a file of the owner's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreStep {
    /// The other node's version takes its place.
    Restore,
    /// The deletion that waits is carried out.
    Delete,
    /// Both have changed it: it stays, and so does the conflict copy.
    Both,
    /// It stays, because the other node's version was not saved for lack of room.
    Unsaved,
}

/// Asks a node. `each` hears the lines of a list.
///
/// # Errors
/// Why it was not done, with the remedy.
pub(super) fn ask(
    (settings, report): (&SyncSettings, &Report),
    node: &str,
    question: &SyncQuery,
    each: &mut dyn FnMut(QueryReply),
) -> Result<(), String> {
    let mut line = serde_json::to_vec(question).unwrap_or_default();
    line.push(b'\n');
    let mut outcome = None;
    let mut hear = |line: &[u8]| match serde_json::from_slice(line) {
        Ok(QueryReply::Done) => outcome = Some(Ok(())),
        Ok(QueryReply::Failed(why)) => outcome = Some(Err(why)),
        Ok(answer) => each(answer),
        Err(_) => {}
    };
    let silence = match node == settings.node {
        true => ask_here(&settings.runtime, node, &line, &mut hear)
            .map_or_else(|error| error.to_string(), |()| "it has ended".to_owned()),
        false => ask_there(settings, report, node, &line, &mut hear)?,
    };
    outcome.unwrap_or_else(|| {
        Err(format!(
            "the companion `sync` on {node} does not answer ({silence}): see `latido status` \
             there, and whether it runs the same release"
        ))
    })
}

fn ask_here(
    runtime: &Path,
    node: &str,
    line: &[u8],
    hear: &mut dyn FnMut(&[u8]),
) -> std::io::Result<()> {
    let mut door = UnixStream::connect(runtime.join(SYNC_DOOR))?;
    door.write_all(&[format!("ask {node}\n").as_bytes(), line].concat())?;
    BufReader::new(door).split(b'\n').try_for_each(|line| line.map(|line| hear(&line)))
}

/// Returns what ssh has complained of last.
fn ask_there(
    settings: &SyncSettings,
    report: &Report,
    node: &str,
    line: &[u8],
    hear: &mut dyn FnMut(&[u8]),
) -> Result<String, String> {
    let words = ssh::words(settings, node, &ssh::addresses(settings, report, node))?;
    let mut command = Command::new("ssh");
    // It must not become the connection that others share: it would not end before them.
    command.args(words.iter().skip(1)).args(["-o", "ControlMaster=no", node, "ask"]);
    let mut last = String::new();
    let run = || -> std::io::Result<OutputEnd> {
        let flags = rustix::fs::MemfdFlags::CLOEXEC;
        let mut input = std::fs::File::from(rustix::fs::memfd_create("question", flags)?);
        input.write_all(line).and_then(|()| input.rewind())?;
        read_lines(command, Some(input.into()), &Halt::new()?, PATIENCE, &mut |line| {
            match line {
                OutputLine::Said(line) => hear(line),
                OutputLine::Complained(line) => {
                    last = String::from_utf8_lossy(line).trim().to_owned()
                }
            }
            true
        })
    };
    run().map_err(|error| format!("ssh cannot be started: {error}"))?;
    Ok(last)
}
