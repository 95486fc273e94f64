//! The released shape of `[[sync]]`, and of the tables converted from incron and lsyncd.
use super::{Copier, Diagnostic, NewKey, Severity};
use latido_config::WhenUnsure;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Files that the owner of a group sends to the other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSync {
    /// The name of the group that the files belong to.
    pub group: String,
    /// The absolute paths of the directories.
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
    /// The policy for a node that starts without its peers.
    #[serde(default)]
    pub when_unsure: WhenUnsure,
    /// The bandwidth limit per receiving node, in KiB per second.
    #[serde(default)]
    pub bwlimit: Option<u32>,
}

impl FileSync {
    /// One directory with default settings and no group.
    pub fn of(path: PathBuf) -> FileSync {
        FileSync::released_part(latido_config::FileSync::of(path))
    }

    /// The name of the condition for how current a group's files are on a node.
    pub fn condition(group: &str) -> String {
        latido_config::FileSync::condition(group)
    }

    /// The content of the [`copies`](Self::copies) marker. Earlier releases display it verbatim.
    pub fn copies_note(owner: &str) -> String {
        latido_config::FileSync::copies_note(owner)
    }

    /// The owner named in the replica marker; `None` if there is no marker.
    pub fn copied_from(place: &Path, group: &str) -> Option<String> {
        latido_config::FileSync::copied_from(place, group)
    }

    /// The path of the replica marker in `place`, the sync companion's directory. The marker
    /// records that the group's files are copies of another node's.
    pub fn copies(place: &Path, group: &str) -> PathBuf {
        latido_config::FileSync::copies(place, group)
    }

    fn released_part(sync: latido_config::FileSync) -> FileSync {
        FileSync {
            group: sync.group,
            paths: sync.paths,
            exclude: sync.exclude,
            full: sync.full,
            lag: sync.lag,
            kept_for: sync.kept_for,
            kept_mib: sync.kept_mib,
            hosts: sync.hosts,
            when_unsure: sync.when_unsure,
            bwlimit: sync.bwlimit,
        }
    }
}

impl From<FileSync> for latido_config::FileSync {
    fn from(sync: FileSync) -> Self {
        Self {
            group: sync.group,
            paths: sync.paths,
            exclude: sync.exclude,
            full: sync.full,
            lag: sync.lag,
            kept_for: sync.kept_for,
            kept_mib: sync.kept_mib,
            hosts: sync.hosts,
            when_unsure: sync.when_unsure,
            bwlimit: sync.bwlimit,
            // `try_from` must refuse each key that gets a default here.
            no_warn: Vec::new(),
        }
    }
}

impl TryFrom<latido_config::FileSync> for FileSync {
    type Error = NewKey;

    fn try_from(sync: latido_config::FileSync) -> Result<Self, NewKey> {
        if !sync.no_warn.is_empty() {
            return Err(NewKey { table: "[[sync]]", key: "no_warn" });
        }
        Ok(FileSync::released_part(sync))
    }
}

/// The result of a conversion.
#[derive(Clone, Debug, Default)]
pub struct Copied {
    /// The `[[sync]]` tables, with no group set.
    pub syncs: Vec<FileSync>,
    /// Errors in the file, and differences in Latido's behaviour.
    pub diagnostics: Vec<Diagnostic>,
}

conversions! {
    Copied = latido_import::Copied {
        diagnostics
    }
    lists { syncs }
}

impl Copied {
    /// The tables in `latido.toml` syntax. The owner of `group` has the authoritative copy.
    pub fn tables(&self, group: Option<&str>) -> String {
        latido_import::Copied::from(self.clone()).tables(group)
    }
}

/// Reads and converts an incron or lsyncd configuration.
pub fn read_copier(copier: Copier, path: &Path) -> Copied {
    Copied::try_from(latido_import::read_copier(copier, path)).unwrap_or_else(|new| {
        let refusal = Diagnostic::whole(Severity::Error, path, &new.to_string(), NewKey::CURE);
        Copied { syncs: Vec::new(), diagnostics: vec![refusal] }
    })
}
