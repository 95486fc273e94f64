//! The file sync protocol between nodes: one JSON object on one line each way.
//!
//! The receiver connects over ssh and sends a [`Hello`]. The owner replies with a [`Welcome`], and
//! then sends a [`ChangeBatch`] whenever something has changed. The receiver fetches the files
//! themselves with rsync, and reports what has arrived in a [`ReceiverReport`].
//!
//! The owner first only says that changes are due. The receiver then sends a
//! [`CutRequest`] after each batch that it has staged, until the owner allows the commit.
//!
//! The protocol is compatible between successive releases: fields are only added, and unknown
//! fields are ignored.
use latido_api::replica::ChangeLog;
use latido_core::generation::Generation;
use latido_core::replica::Replica;
use latido_messages::{Message, MessageTable};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::ffi::OsStr;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

/// The maximum line length, in bytes.
pub(super) const LINE_MAX: u64 = 4 << 20;
/// The most entries that are taken from the backlog at once.
pub(super) const ENTRIES_MAX: usize = 4096;

/// The size in bytes above which a file that is being written does not delay other files.
pub(super) const BIG: u64 = 4 << 20;
/// The most names in a [`HeldFiles`].
const HELD_MAX: usize = 1000;

/// A receiver's request for a group's files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Hello {
    pub(super) group: String,
    pub(super) node: String,
    /// The record of the receiver's copy. A receiver that sends none is refused.
    pub(super) replica: Option<Replica>,
    /// The newest generation that the receiver knows all nodes to have had.
    pub(super) shared: Generation,
    /// A person has moved the group away from the receiver, though its copy may be the better one.
    pub(super) yields: bool,
    /// The receiver asks for cuts, and compares what diverged copies have written. An owner of
    /// 0.4.0 takes no cuts without it, and later ones refuse the receiver.
    pub(super) cuts: bool,
}

/// The owner's reply to a [`Hello`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Welcome {
    /// The reason for a refusal, after which the connection is closed.
    pub(super) refused: Option<String>,
    /// The message id and arguments of `refused`.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub(super) messages: MessageTable,
    /// The term in which the sender owns the group.
    pub(super) term: u32,
    /// The owner's configuration, which must match the receiver's.
    pub(super) paths: Vec<WirePath>,
    pub(super) exclude: Vec<String>,
    /// As in [`ChangeBatch`].
    pub(super) unseen: bool,
    pub(super) log: Option<ChangeLog>,
    /// The record of the owner's copy; `None` in a refusal.
    pub(super) replica: Option<Replica>,
    /// The newest generation that the owner knows all nodes to have had.
    pub(super) shared: Generation,
    /// The newest generation that it has sent or received; `None` in a refusal.
    pub(super) exchanged: Option<Generation>,
    /// Where the owner keeps its files; `None` in a refusal.
    pub(super) layout: Option<OwnerLayout>,
}

/// Where the owner has its files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct OwnerLayout {
    /// The directory that has the frozen copies under their full paths.
    pub(super) frozen: WirePath,
    /// The entries of `paths` that are not directories.
    pub(super) single_files: Vec<WirePath>,
    /// The types of their file systems (statfs(2)).
    pub(super) file_systems: Vec<u32>,
}

/// A user or a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum AccountKind {
    User,
    Group,
}

/// An account that owns files on the sending node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct UsedAccount {
    pub(super) kind: AccountKind,
    pub(super) name: String,
    pub(super) id: u32,
    pub(super) example: WirePath,
}

/// A receiver's request for the next cut, or for permission to commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CutRequest {
    /// The request's ID, repeated in the answer.
    pub(super) ticket: u64,
    /// The receiver has staged the last cut, and fetched nothing since.
    pub(super) has_cut: bool,
}

/// What a batch means for the receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum CutSignal {
    /// There are changes to ask for.
    Due,
    /// The answer to this ticket: the entries are to be staged.
    Stage(u64),
    /// The answer to this ticket: what is staged is to be committed.
    Commit(u64),
}

/// Where a receiver finds an entry's version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EntrySource {
    /// At its original path, if it exists. A `tree` has to be compared.
    #[default]
    Unknown,
    /// At its original path. A `tree` contains only the batch's entries.
    Live,
    /// Like `Live`, but among the frozen copies.
    Frozen,
    /// It does not exist.
    Absent,
    /// The entry is only a rename hint. The old and the new path have entries of their own.
    Hint,
}

impl Welcome {
    /// A refusal with this reason.
    pub(super) fn refusing(why: &Message) -> Welcome {
        let mut messages = MessageTable::default();
        Welcome { refused: Some(messages.add(why)), messages, ..Welcome::default() }
    }
}

/// Up to this many bytes, files are compared by content, and not only by size and time.
pub(super) const EXACT_MAX: u64 = 16 << 20;

/// The owner's changes. Without entries it is a keep-alive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ChangeBatch {
    /// The sequence number among batches with entries, starting at 1.
    pub(super) number: u64,
    pub(super) entries: Vec<ChangeEntry>,
    pub(super) signal: Option<CutSignal>,
    /// The accounts that own the files; `None`: unchanged.
    pub(super) accounts: Option<Vec<UsedAccount>>,
    /// The total size of the entries' files, in bytes.
    pub(super) size: u64,
    /// This batch brings the receiver up to date with all changes known to the owner.
    pub(super) last: bool,
    /// Changes were missed, so the receiver must run a full comparison.
    pub(super) whole: bool,
    /// The receiver must compare all files by content. Set when a directory was replaced and is
    /// small enough.
    pub(super) by_content: bool,
    /// The owner's files may have changed unobserved since the receiver was last up to date (a
    /// power cut, an old backup, another disk), so missing files may be lost rather than deleted.
    pub(super) unseen: bool,
    /// With `unseen` and `whole`: the changes that the owner did observe.
    pub(super) log: Option<ChangeLog>,
    /// The record of the receiver's copy once it has committed all batches up to this one.
    pub(super) reaches: Option<Replica>,
    /// The newest generation that all nodes besides the receiver have had.
    pub(super) shared: Option<Generation>,
    /// The age of the oldest change that the receiver lacks, in milliseconds; 0 if there is none.
    pub(super) behind_ms: u64,
    /// What the receiver lacks, including this batch's entries.
    pub(super) files: u64,
    pub(super) bytes: u64,
}

/// A changed file or directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ChangeEntry {
    /// Its full path. If that no longer exists on the owner, the receiver removes it.
    pub(super) path: WirePath,
    /// The entry is a new directory, and covers all its contents.
    pub(super) tree: bool,
    /// Its path before a rename. The receiver can repeat the rename instead of fetching it.
    pub(super) from: Option<WirePath>,
    /// Whether the path is a directory.
    pub(super) directory: bool,
    /// The size of a file.
    pub(super) bytes: u64,
    /// Its hard link count; 0 if unknown.
    pub(super) links: u64,
    pub(super) source: EntrySource,
    /// The file was written, although its size and time may be unchanged.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) by_content: bool,
}

/// A number of files and their total size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Amount {
    pub(super) files: u64,
    pub(super) bytes: u64,
}

impl Amount {
    pub(super) fn add(&mut self, other: Amount) {
        self.files = self.files.saturating_add(other.files);
        self.bytes = self.bytes.saturating_add(other.bytes);
    }
}

/// The receiver's progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ReceiverReport {
    /// The number of the last batch that is on its disk.
    pub(super) done: u64,
    pub(super) request: Option<CutRequest>,
    /// A full comparison has finished: the copy matches the owner's files as of its start.
    pub(super) compared: bool,
    /// The amount that the current comparison has yet to fetch.
    pub(super) left: Amount,
    /// Its problem, with the fix; empty: the problem has ended.
    #[serde(rename = "trouble")]
    pub(super) problem: Option<String>,
    /// The message id and arguments of `problem`.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub(super) messages: MessageTable,
    /// What it lacks besides the batches: files changed by hand.
    pub(super) deferred: Amount,
    /// The generation in the receiver's on-disk record.
    pub(super) reached: Option<Generation>,
}

/// Files that a receiver does not overwrite or delete until an administrator has decided.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct HeldFiles {
    pub(super) files: u64,
    /// The names of the first few files.
    pub(super) names: Vec<WirePath>,
}

impl HeldFiles {
    pub(super) fn add(&mut self, path: &Path) {
        self.files += 1;
        if self.names.len() < HELD_MAX {
            self.names.push(path.into());
        }
    }
}

/// A path, serialised with percent-encoding for `%` and for bytes that are not UTF-8.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct WirePath(pub(super) PathBuf);

impl From<&Path> for WirePath {
    fn from(path: &Path) -> WirePath {
        WirePath(path.to_owned())
    }
}

impl Serialize for WirePath {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut text = String::new();
        for chunk in self.0.as_os_str().as_bytes().utf8_chunks() {
            text.push_str(&chunk.valid().replace('%', "%25"));
            chunk.invalid().iter().for_each(|byte| text.push_str(&format!("%{byte:02x}")));
        }
        serializer.serialize_str(&text)
    }
}

impl<'de> Deserialize<'de> for WirePath {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<WirePath, D::Error> {
        let text = String::deserialize(deserializer)?;
        let wrong = "a `%` without its two digits, or a zero byte";
        let bytes = unescaped(&text).ok_or_else(|| serde::de::Error::custom(wrong))?;
        Ok(WirePath(PathBuf::from(std::ffi::OsString::from_vec(bytes))))
    }
}

/// Decodes a percent-encoded path. The encoding lets it pass safely through a shell.
pub(super) fn unescaped(text: &str) -> Option<Vec<u8>> {
    let mut parts = text.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        bytes.push(u8::from_str_radix(part.get(..2)?, 16).ok()?);
        bytes.extend_from_slice(&part.as_bytes()[2..]);
    }
    (!bytes.contains(&0)).then_some(bytes)
}

impl AsRef<OsStr> for WirePath {
    fn as_ref(&self) -> &OsStr {
        self.0.as_os_str()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_comes_through() {
        for bytes in [&b"/srv/a b/100%/\xc3\xb1.txt"[..], b"/srv/\xff\xfe%zz\n\"x\"", b"/"] {
            let name = WirePath(Path::new(OsStr::from_bytes(bytes)).to_owned());
            let line = serde_json::to_string(&name).expect("written");
            assert_eq!(serde_json::from_str::<WirePath>(&line).expect("read"), name, "{line}");
        }
        for line in [r#""/a%""#, r#""/a%4""#, r#""/a%zz""#, r#""/a%00""#, r#""/a%\u00e9""#] {
            assert!(serde_json::from_str::<WirePath>(line).is_err(), "{line}");
        }
        assert_eq!(unescaped("/srv/a%20b/%ff%27").as_deref(), Some(&b"/srv/a b/\xff'"[..]));
    }
}
