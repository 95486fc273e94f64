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

/// The reply timeout. It is long, because the other node may be restoring many files.
const TIMEOUT: Duration = Duration::from_secs(86_400);

/// A query about one group's files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct SyncQuery {
    pub(super) group: String,
    pub(super) what: QueryKind,
}

/// The type of a query.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum QueryKind {
    /// List the conflict copies and the files awaiting a decision.
    Conflicts,
    /// Report only the held files, and whether a comparison is running.
    Held,
    /// Mark the conflict copies as reviewed.
    Review,
    /// Accept the owner's files, however many conflict copies that creates.
    Confirm,
    /// Make this copy authoritative. Carries the highest decision count of any node.
    Choose(u16),
    /// Remove these conflict copies, which were restored on the owner.
    Forget(Vec<WirePath>),
    /// For the owner: list the files that the peers are missing.
    Pending,
    /// For the owner: restore what `from` has lost. With `dry`, only list the steps.
    Restore { from: String, which: RestoreScope, dry: bool },
}

/// What to restore.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum RestoreScope {
    /// Everything, so that the files match what node `from` had.
    All,
    /// The files that only node `from` had changed.
    Merge,
    /// The files that only node `from` had created. They replace nothing, so the group keeps
    /// running.
    Created,
    /// The last conflict copy of each file at or below this path.
    Below(WirePath),
}

/// One line of a reply. A reply has any number of lines, and ends with `Done` or `Failed`.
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
    /// The file's original path.
    pub(super) path: WirePath,
    pub(super) batch: WirePath,
    pub(super) at: f64,
    pub(super) bytes: u64,
    pub(super) why: String,
    pub(super) reviewed: bool,
    /// The file is undo data for a change by the owner, not a conflict copy.
    pub(super) undo: bool,
    /// The file comes from an incomplete copy, so that node's files cannot all be restored.
    #[serde(default)]
    pub(super) partial: bool,
}

/// The action taken on a file on the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreStep {
    /// The file is replaced with the other node's version.
    Restore,
    /// The pending deletion is carried out.
    Delete,
    /// Both nodes have changed the file, so it and its conflict copy are both kept.
    Both,
    /// The file is left unchanged, because there was no space to save the other node's version.
    Unsaved,
}

/// Queries a node, and calls `each` for every line of a list.
///
/// # Errors
/// The reason for the failure, with the remedy.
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
            .map_or_else(|error| error.to_string(), |()| "it has exited".to_owned()),
        false => ask_there(settings, report, node, &line, &mut hear)?,
    };
    outcome.unwrap_or_else(|| {
        Err(format!(
            "the companion `sync` on {node} is not responding ({silence}): run `latido status` \
             there and check that it runs the same release"
        ))
    })
}

fn ask_here(
    runtime: &Path,
    node: &str,
    line: &[u8],
    hear: &mut dyn FnMut(&[u8]),
) -> std::io::Result<()> {
    let mut socket = UnixStream::connect(runtime.join(SYNC_DOOR))?;
    socket.write_all(&[format!("ask {node}\n").as_bytes(), line].concat())?;
    BufReader::new(socket).split(b'\n').try_for_each(|line| line.map(|line| hear(&line)))
}

/// Sends a query to `node` over ssh, and calls `hear` for each line of the reply. Returns ssh's
/// last error message.
fn ask_there(
    settings: &SyncSettings,
    report: &Report,
    node: &str,
    line: &[u8],
    hear: &mut dyn FnMut(&[u8]),
) -> Result<String, String> {
    let words = ssh::unshared_words(settings, report, node)?;
    let mut command = Command::new("ssh");
    command.args(words.iter().skip(1)).args([node, "ask"]);
    let mut last = String::new();
    let run = || -> std::io::Result<OutputEnd> {
        let flags = rustix::fs::MemfdFlags::CLOEXEC;
        let mut input = std::fs::File::from(rustix::fs::memfd_create("question", flags)?);
        input.write_all(line).and_then(|()| input.rewind())?;
        read_lines(command, Some(input.into()), &Halt::new()?, TIMEOUT, &mut |line| {
            match line {
                OutputLine::Stdout(line) => hear(line),
                OutputLine::Stderr(line) => last = String::from_utf8_lossy(line).trim().to_owned(),
            }
            true
        })
    };
    run().map_err(|error| format!("cannot start ssh: {error}"))?;
    Ok(last)
}
