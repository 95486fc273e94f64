//! Cluster-wide user requests about one group's files: `latido sync resolve`, `pending` and `kept`.
use super::area::{FAT, file_system_of};
use super::conflict_commands::ConflictCopy;
use super::conflict_store::{place_in, walk};
use super::differences::ChangedSide;
use super::hazards::FileHazards;
use super::pattern::Patterns;
use super::protocol::HeldFiles;
use super::requests::{
    QueryKind, QueryReply, RestoreScope, RestoreStep, SavedFile, SyncQuery, ask,
};
use super::{open_files, ssh};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, SyncSettings};
use latido_core::generation::Relation;
use latido_core::replica::Integrity;
use latido_messages::{Message, msg};
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Polling interval and timeout while a node saves its files.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const SAVING: Duration = Duration::from_secs(3600);

/// One group's files in the whole cluster.
pub struct GroupFiles<'a> {
    /// The `[[sync]]` tables of this node.
    pub settings: &'a SyncSettings,
    /// The status of the cluster.
    pub report: &'a Report,
    /// The group's entry in `report`.
    pub group: &'a GroupReport,
}

/// A node's conflicts that need a decision.
#[derive(Clone, Debug, Default)]
pub struct Conflicts {
    /// The node that has the conflicts.
    pub node: String,
    /// The node's conflict copies, including reviewed ones.
    pub saved: Vec<ConflictCopy>,
    /// The node's copy was damaged or unrelated, so the other side's changes cannot be undone.
    pub is_partial: bool,
    /// Files that the node had deleted, and that sync has brought back.
    pub undeleted: Vec<PathBuf>,
    /// The number of files that the node will overwrite or delete only after a decision.
    pub held: u64,
    /// The names of some of the held files.
    pub held_names: Vec<PathBuf>,
}

impl Conflicts {
    /// The number of unreviewed files.
    pub fn unreviewed(&self) -> usize {
        self.saved.iter().filter(|file| !file.reviewed).count() + self.undeleted.len()
    }
}

/// A summary of one node's files.
#[derive(Debug, Default)]
pub struct FileSurvey {
    /// Their number.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
    /// What cannot be copied faithfully.
    pub warnings: Vec<Message>,
    /// The users and groups that own files and need the same ID on each node.
    pub accounts: BTreeSet<String>,
}

/// A file that a node lacks.
#[derive(Clone, Debug, serde::Serialize)]
pub struct PendingFile {
    pub(crate) group: String,
    pub node: String,
    pub path: String,
    pub bytes: u64,
    /// Seconds since the file was changed.
    pub age_s: u64,
}

/// A callback for the action taken on each file.
pub(crate) type StepFn<'a> = &'a mut dyn FnMut(RestoreStep, &Path);

impl GroupFiles<'_> {
    fn ask(
        &self,
        node: &str,
        what: QueryKind,
        each: &mut dyn FnMut(QueryReply),
    ) -> Result<(), String> {
        let question = SyncQuery { group: self.group.name.clone(), what };
        ask((self.settings, self.report), node, &question, each)
    }

    /// The reachable nodes that may own the group.
    pub fn nodes(&self) -> Vec<&str> {
        let heard = self.report.nodes.iter().filter(|node| node.me || node.is_heard());
        let names = heard.map(|node| node.name.as_str());
        let known = |name: &&str| *name == self.settings.node || ssh::is_known(self.settings, name);
        names
            .filter(known)
            .filter(|name| self.group.prefer.iter().any(|node| node == name))
            .collect()
    }

    /// What this node has in the group's directories, apart from excluded files.
    pub fn survey_here(&self) -> FileSurvey {
        let mut found = FileSurvey::default();
        for sync in self.settings.syncs.iter().filter(|sync| sync.group == self.group.name) {
            let patterns = Patterns::new(&sync.exclude);
            let hazards = FileHazards::search(sync, &open_files::mapped());
            let fat = sync
                .paths
                .iter()
                .filter(|it| file_system_of(it).is_some_and(|it| FAT.contains(&it)));
            found.warnings.extend(
                hazards.warnings.into_iter().chain(fat.map(|path| msg!(sync_target_lossy, path))),
            );
            found.accounts.extend(
                hazards
                    .accounts
                    .iter()
                    .filter(|_| sync.numeric_ids)
                    .map(|it| format!("{} ({})", it.name, it.id)),
            );
            let mut add = |path: &Path, meta: &Metadata| {
                if !meta.is_dir() && patterns.carry(&sync.paths, path, false) {
                    (found.files, found.bytes) = (found.files + 1, found.bytes + meta.len());
                }
            };
            for root in &sync.paths {
                root.symlink_metadata()
                    .iter()
                    .filter(|it| it.is_file())
                    .for_each(|it| add(root, it));
                walk(root, &mut add);
            }
        }
        found
    }

    /// The node whose files the others get. An earlier restore may have changed that.
    fn owner(&self) -> Result<String, String> {
        let name = &self.group.name;
        let none = || {
            format!(
                "{name} is not running on any node, and files are restored on its owner: start it"
            )
        };
        let now = Client::connect(&self.settings.runtime).and_then(|mut it| it.status());
        let mut groups = now.map_err(|error| error.to_string())?.groups.into_iter();
        groups.find(|group| group.name == *name).and_then(|group| group.owner).ok_or_else(none)
    }

    /// A node's conflicts that need a decision.
    pub fn conflicts(&self, node: &str) -> Result<Conflicts, String> {
        let mut found = Conflicts { node: node.to_owned(), ..Conflicts::default() };
        self.ask(node, QueryKind::Conflicts, &mut |answer| match answer {
            QueryReply::Saved(SavedFile {
                path,
                batch,
                at,
                bytes,
                why,
                reviewed,
                undo: false,
                partial,
            }) => {
                found.is_partial |= partial;
                let (group, place) = (self.group.name.clone(), place_in(&batch.0, &path.0));
                let (path, batch, node) = (path.0, batch.0, Some(node.to_owned()));
                found.saved.push(ConflictCopy {
                    path,
                    group,
                    at,
                    bytes,
                    why,
                    place,
                    batch,
                    reviewed,
                    node,
                });
            }
            QueryReply::Difference(one) if one.side == ChangedSide::DeletedHere => {
                found.undeleted.push(one.path.0);
            }
            QueryReply::Held { held: HeldFiles { files, names }, .. } => {
                (found.held, found.held_names) =
                    (files, names.into_iter().map(|it| it.0).collect());
            }
            _ => {}
        })?;
        Ok(found)
    }

    /// Lists the files that the other nodes lack.
    pub fn pending(&self, each: &mut dyn FnMut(PendingFile)) -> Result<(), String> {
        let owner = self.group.owner.as_deref().unwrap_or(&self.report.node);
        self.ask(owner, QueryKind::Pending, &mut |answer| {
            if let QueryReply::Pending { node, path, bytes, seconds } = answer {
                let (group, path) =
                    (self.group.name.clone(), path.0.to_string_lossy().into_owned());
                each(PendingFile { group, node, path, bytes, age_s: seconds });
            }
        })
    }

    /// Whether resolving in favour of this node needs `choose`: its versions are in its current
    /// files, not in conflict copies, and those files are not authoritative yet.
    pub fn must_choose(&self, conflicts: &Conflicts) -> bool {
        let Some(copy) = self.group.copy_on(&conflicts.node) else { return false };
        match self.group.owner.as_deref() {
            None => true,
            Some(owner) if owner == conflicts.node => {
                !copy.sure || copy.state != Integrity::Complete
            }
            Some(owner) => {
                // Relations are relative to the local copy, which is usually one of the two copies
                // being compared.
                let own = |it: &latido_api::CopyReport| {
                    it.relation == Relation::Diverged || it.relation == Relation::Unrelated
                };
                let apart = own(copy) || self.group.copy_on(owner).is_some_and(own);
                let never_received = copy.state == Integrity::Foreign;
                conflicts.held > 0 && conflicts.unreviewed() == 0 || apart || never_received
            }
        }
    }

    /// Makes the current files of `node` authoritative; the group moves there.
    pub fn choose(&self, node: &str) -> Result<(), String> {
        let decisions = self.group.copies.iter().map(|copy| copy.decisions).max().unwrap_or(0);
        self.ask(node, QueryKind::Choose(decisions), &mut |_| {})
    }

    /// Makes a node save the files that it has held back, and then match the owner.
    pub fn confirm(&self, node: &str) -> Result<(), String> {
        self.ask(node, QueryKind::Confirm, &mut |_| {})?;
        let end = Instant::now() + SAVING;
        loop {
            std::thread::sleep(POLL_INTERVAL);
            let (mut stuck, mut busy) = (None, false);
            self.ask(node, QueryKind::Held, &mut |answer| {
                if let QueryReply::Held { held, comparing } = answer {
                    (stuck, busy) = (held.names.into_iter().next(), comparing);
                }
            })?;
            match stuck {
                Some(path) => {
                    let path = path.0.display();
                    return Err(format!("{node} cannot save {path}: see `latido status` there"));
                }
                None if !busy => return Ok(()),
                None if Instant::now() >= end => {
                    return Err(format!("{node} is still saving its files: try again later"));
                }
                None => {}
            }
        }
    }

    /// Restores everything that node `from` has lost. With `merge`, restores only the files that no
    /// other node has changed.
    pub fn undo(
        &self,
        from: &str,
        merge: bool,
        dry: bool,
        steps: StepFn<'_>,
    ) -> Result<(), String> {
        self.restore(from, if merge { RestoreScope::Merge } else { RestoreScope::All }, dry, steps)
    }

    /// Restores the conflict copies that `from` has at or below a path.
    pub fn restore_below(&self, from: &str, path: &Path, steps: StepFn<'_>) -> Result<(), String> {
        self.restore(from, RestoreScope::Below(path.into()), false, steps)
    }

    fn restore(
        &self,
        from: &str,
        which: RestoreScope,
        dry: bool,
        steps: StepFn<'_>,
    ) -> Result<(), String> {
        self.ask(
            &self.owner()?,
            QueryKind::Restore { from: from.to_owned(), which, dry },
            &mut |answer| {
                if let QueryReply::Step(step, path) = answer {
                    steps(step, &path.0);
                }
            },
        )
    }

    /// Marks a node's conflict copies as reviewed.
    pub fn review(&self, node: &str) -> Result<(), String> {
        self.ask(node, QueryKind::Review, &mut |_| {})
    }
}
