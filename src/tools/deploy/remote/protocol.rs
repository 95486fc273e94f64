//! The requests to `latido agent`. Each message is its length (32 bits, little endian) and postcard
//! data. An empty message is a keepalive.
use super::{BeaconPlan, ConfigDraft, InspectionOptions};
use serde::{Deserialize, Serialize};
use std::io::{self, Read};
use std::time::Duration;

/// Printed by `latido agent --protocol`. Change it whenever a request or a reply changes.
pub(super) const VERSION: &str = "latido-agent-3";
/// The time between two keepalives.
pub(super) const KEEPALIVE: Duration = Duration::from_secs(2);
/// After this long without a message, the agent rolls back.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(20);
/// The largest file that is copied.
pub(super) const FILE_MAX: u64 = 4 << 20;
const MESSAGE_MAX: u64 = 4 * FILE_MAX;

/// A request to the agent. The reply is a `Result<T, String>`, where `T` is `()` unless the variant
/// names a type.
#[derive(Serialize, Deserialize)]
pub(super) enum AgentRequest {
    /// Returns the machine's name as a `String`: its node's, or else the host name.
    HostName,
    /// Tries to take the exclusive lock for changing the machine. Returns a `bool`: whether this
    /// agent now holds the lock.
    TryLock,
    /// Returns the JSON status of the daemon with this runtime directory, as `Option<String>`.
    Status(String),
    /// Reads a file. Returns `Option<FileContents>`.
    Read(String),
    /// Surveys the machine for this floating address. Returns `Survey`.
    Survey(String),
    /// Probes the links. Returns `ProbeOutcome`.
    Probe(BeaconPlan),
    /// `ConfigSummary`
    Summarise(ConfigDraft),
    /// `Vec<Concern>`
    Examine(ConfigDraft, InspectionOptions),
    /// `RemoteOutput` of a command with this input and this timeout in seconds. The program
    /// `latido` is the agent's own.
    Run(Vec<String>, Vec<u8>, u32),
    Write(String, FileContents),
    InstallProgram,
    /// Registers a command that undoes a change. A rollback undoes the changes in reverse order.
    OnRollback(Vec<String>),
    Commit,
    Rollback,
    Adopt(crate::adopt::AdoptRequest),
    /// `CarriedState`. This and the next two are sent only to an agent that has listed its files.
    ReadServiceFile(super::RootedPath),
    /// Replaces a service's file, and saves the old one if told to. Only the end of the connection
    /// undoes it.
    CarryServiceFile(super::RootedPath, super::CarriedState, bool),
    /// Makes those replacements final.
    KeepServiceFiles,
}

/// A file's bytes and permissions.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct FileContents {
    pub(crate) bytes: Vec<u8>,
    pub(crate) mode: u32,
}

impl FileContents {
    /// The same, but not for everyone to read. A mode that names only a group is kept.
    pub(crate) fn private(self) -> Self {
        let mode = if self.mode & 0o007 == 0 { self.mode } else { self.mode & 0o700 };
        FileContents { mode, ..self }
    }

    pub(crate) fn new(text: &str, mode: u32) -> Self {
        FileContents { bytes: text.into(), mode }
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

/// The result of a command.
#[derive(Serialize, Deserialize)]
pub(crate) struct RemoteOutput {
    pub(crate) success: bool,
    /// Standard output and standard error.
    pub(crate) text: String,
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    // Serialising into a `Vec` cannot fail.
    let mut message = postcard::to_extend(value, vec![0; 4]).unwrap_or_else(|_| vec![0; 4]);
    let length = u32::try_from(message.len() - 4).unwrap_or(u32::MAX);
    message[..4].copy_from_slice(&length.to_le_bytes());
    message
}

pub(super) fn read_message(from: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if u64::from(length) > MESSAGE_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut message = vec![0; length as usize];
    from.read_exact(&mut message).map(|()| message)
}

/// An unbuffered reader that fails when nothing arrives in time, or when `cancel` is readable.
pub(super) struct TimedReader<'a> {
    pub(super) pipe: rustix::fd::BorrowedFd<'a>,
    pub(super) timeout: Duration,
    pub(super) cancel: Option<rustix::fd::BorrowedFd<'a>>,
}

impl Read for TimedReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        use rustix::event::{PollFd, PollFlags, poll};
        let fds = [self.pipe].into_iter().chain(self.cancel);
        let mut fds: Vec<_> = fds.map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN)).collect();
        poll(&mut fds, self.timeout.try_into().ok().as_ref())?;
        if fds[0].revents().is_empty() {
            return Err(io::ErrorKind::TimedOut.into());
        }
        Ok(rustix::io::read(self.pipe, buffer)?)
    }
}
