//! `[[sync]]`: files that are the same on all nodes of a group. The companion `sync` carries them.
use super::write::TomlEntries;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The released format of the file that marks copies: the owner's name follows.
const COPIES_OF: &str = "its files are copies of those on ";

/// The port at which the nodes fetch each other's files.
pub const SYNC_PORT: u16 = 7695;
/// The socket of the companion `sync`, in the runtime directory.
pub const SYNC_DOOR: &str = "sync";

/// Files that the owner of a group sends to the other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSync {
    /// The group.
    pub group: String,
    /// Directories, by their full paths.
    pub paths: Vec<PathBuf>,
    /// What is left out: patterns, as rsync has them.
    pub exclude: Vec<String>,
    /// How often everything is compared, besides after each takeover.
    pub full: Duration,
    /// A node whose files are older than this is a worse place for the group.
    pub lag: Duration,
    /// Conflict copies that were reviewed, and deleted files, are kept for so long.
    pub kept_for: Duration,
    /// All of that together takes no more room than this, in MiB.
    pub kept_mib: u32,
    /// Addresses of the nodes, for links from which none is known (raw Ethernet, serial lines).
    pub hosts: Vec<String>,
    /// What a node does that starts alone.
    #[serde(default)]
    pub when_unsure: WhenUnsure,
    /// Files are sent to each node at no more than so many KiB per second.
    #[serde(default)]
    pub bwlimit: Option<u32>,
    /// Files about which status gives no warning (databases, mapped files, user IDs): patterns, as
    /// in `exclude`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub no_warn: Vec<String>,
}

/// What a node does that cannot know whether another node has newer files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WhenUnsure {
    /// It serves its own, and reports that.
    #[default]
    Serve,
    /// It waits for the other node, or for a person.
    Wait,
}

impl FileSync {
    /// How often everything is compared, unless written.
    pub(super) const FULL: Duration = Duration::from_secs(3600);
    /// How old files may be, unless written.
    pub(super) const LAG: Duration = Duration::from_secs(60);
    /// How long saved copies are kept, unless written: 30 days.
    pub(super) const KEPT_FOR: Duration = Duration::from_secs(30 * 86_400);
    /// How much room that may take, unless written, in MiB.
    pub(super) const KEPT_MIB: u32 = 1024;

    /// One directory, of which nothing else is said; it belongs to no group yet.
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
            when_unsure: WhenUnsure::Serve,
            bwlimit: None,
            no_warn: Vec::new(),
        }
    }

    /// The condition that tells how old the files of a group are on a node.
    pub fn condition(group: &str) -> String {
        format!("data:{group}")
    }

    /// What the file of [`copies`](Self::copies) contains. Earlier releases show it as it is.
    pub fn copies_note(owner: &str) -> String {
        format!("{COPIES_OF}{owner}")
    }

    /// The node that this file names; `None`: there is no such file.
    pub fn copied_from(place: &std::path::Path, group: &str) -> Option<String> {
        let note = std::fs::read_to_string(FileSync::copies(place, group)).ok()?;
        Some(note.strip_prefix(COPIES_OF).unwrap_or(&note).to_owned())
    }

    /// The file that says, in the directory of the companion `sync`, that the files of a group are
    /// copies of another node's.
    pub fn copies(place: &Path, group: &str) -> PathBuf {
        place.join(format!("copies-{}", group.replace('/', "_")))
    }

    /// The table as `latido.toml` has it.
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
            .put_if(self.when_unsure == WhenUnsure::Wait, "when_unsure", "wait")
            .optional("bwlimit", self.bwlimit)
            .under("[[sync]]")
    }
}
