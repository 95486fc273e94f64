//! The released shape of `[[sync]]`, and of the tables converted from incron and lsyncd.
use super::{Copier, Diagnostic, NewKey, Severity};
use latido_config::WhenUnsure;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::Duration;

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
}

impl FileSync {
    /// One directory, of which nothing else is said; it belongs to no group yet.
    pub fn of(path: PathBuf) -> FileSync {
        FileSync::released_part(latido_config::FileSync::of(path))
    }

    /// The condition that tells how old the files of a group are on a node.
    pub fn condition(group: &str) -> String {
        latido_config::FileSync::condition(group)
    }

    /// What the file of [`copies`](Self::copies) contains. Earlier releases show it as it is.
    pub fn copies_note(owner: &str) -> String {
        latido_config::FileSync::copies_note(owner)
    }

    /// The node that this file names; `None`: there is no such file.
    pub fn copied_from(place: &Path, group: &str) -> Option<String> {
        latido_config::FileSync::copied_from(place, group)
    }

    /// The file that says, in the directory of the companion `sync`, that the files of a group are
    /// copies of another node's.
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
    /// The tables, with no group set.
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
