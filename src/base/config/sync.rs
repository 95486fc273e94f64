//! `[[sync]]`: files that the sync companion replicates to all nodes of a group.
use super::write::TomlEntries;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The text before the owner's name in the replica marker file. Stored markers have this format.
const COPIES_OF: &str = "its files are copies of those on ";

/// The TCP port for file replication.
pub const SYNC_PORT: u16 = 7695;
/// The name of the sync companion's socket in the runtime directory.
pub const SYNC_DOOR: &str = "sync";

/// Files that the owner of a group sends to the other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSync {
    /// The group.
    pub group: String,
    /// The absolute paths of the replicated directories.
    pub paths: Vec<PathBuf>,
    /// Exclude patterns, in rsync syntax.
    pub exclude: Vec<String>,
    /// The interval between full comparisons. One also runs after each takeover.
    pub full: Duration,
    /// The replication lag beyond which a node is less preferred as the group's owner.
    pub lag: Duration,
    /// The retention time for reviewed conflict copies and deleted files.
    pub kept_for: Duration,
    /// The total size limit for these saved files, in MiB.
    pub kept_mib: u32,
    /// The nodes' addresses, for links that do not reveal them (raw Ethernet, serial lines).
    pub hosts: Vec<String>,
    /// The policy for a node without a proof that its files are current.
    #[serde(default)]
    pub when_unsure: WhenUnsure,
    /// The bandwidth limit per receiving node, in KiB per second.
    #[serde(default)]
    pub bwlimit: Option<u32>,
    /// Patterns, as in `exclude`, for files whose status warnings are suppressed (databases, mapped
    /// files, user IDs).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub no_warn: Vec<String>,
    /// Whether owners and groups are copied by their IDs, and not by their names.
    #[serde(default)]
    pub numeric_ids: bool,
}

/// The policy for a node that cannot determine whether another node has newer files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WhenUnsure {
    /// Serve the local files, and report that.
    Serve,
    /// Wait for the other node or for an administrator.
    #[default]
    Wait,
}

impl FileSync {
    /// The default of `full`.
    pub(super) const FULL: Duration = Duration::from_secs(3600);
    /// The default of `lag`.
    pub(super) const LAG: Duration = Duration::from_secs(60);
    /// The default of `kept_for`: 30 days.
    pub(super) const KEPT_FOR: Duration = Duration::from_secs(30 * 86_400);
    /// The default of `kept_mib`.
    pub(super) const KEPT_MIB: u32 = 1024;

    /// One directory with default settings and no group.
    pub fn of(path: PathBuf) -> FileSync {
        FileSync {
            group: String::new(),
            paths: vec![path],
            exclude: Vec::new(),
            full: FileSync::FULL,
            lag: FileSync::LAG,
            kept_for: FileSync::KEPT_FOR,
            kept_mib: FileSync::KEPT_MIB,
            hosts: Vec::new(),
            when_unsure: WhenUnsure::Wait,
            bwlimit: None,
            no_warn: Vec::new(),
            numeric_ids: false,
        }
    }

    /// The name of the condition for how current a group's files are on a node.
    pub fn condition(group: &str) -> String {
        format!("data:{group}")
    }

    /// The content of the [`copies`](Self::copies) marker.
    pub fn copies_note(owner: &str) -> String {
        format!("{COPIES_OF}{owner}")
    }

    /// The owner named in the replica marker; `None` if there is no marker.
    pub fn copied_from(place: &std::path::Path, group: &str) -> Option<String> {
        let note = std::fs::read_to_string(FileSync::copies(place, group)).ok()?;
        Some(note.strip_prefix(COPIES_OF).unwrap_or(&note).to_owned())
    }

    /// The path of the replica marker in `place`, the sync companion's directory. The marker
    /// records that the group's files are copies of another node's.
    pub fn copies(place: &Path, group: &str) -> PathBuf {
        place.join(format!("copies-{}", group.replace('/', "_")))
    }

    /// Serialises the table for `latido.toml`.
    pub fn table(&self) -> String {
        TomlEntries::default()
            .changed("group", &*self.group, "")
            .put("paths", &self.paths)
            .list("exclude", &self.exclude)
            .list("no_warn", &self.no_warn)
            .list("hosts", &self.hosts)
            .changed("full", self.full, FileSync::FULL)
            .changed("lag", self.lag, FileSync::LAG)
            .changed("kept_for", self.kept_for, FileSync::KEPT_FOR)
            .changed("kept_mib", self.kept_mib, FileSync::KEPT_MIB)
            .put_if(self.when_unsure == WhenUnsure::Serve, "when_unsure", "serve")
            .changed("numeric_ids", self.numeric_ids, false)
            .optional("bwlimit", self.bwlimit)
            .under("[[sync]]")
    }
}
