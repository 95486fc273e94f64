//! The first copy into an empty directory. Nothing has to be saved or compared there, so one rsync
//! run fetches everything except big files.
use super::Applier;
use super::compare::CompareHooks;
use crate::area::{OWN, StagingArea};
use crate::conflict_store::walk;
use crate::duplicate::flush_disk;
use crate::error_messages::fault_of;
use crate::known_versions::version;
use crate::protocol::Amount;
use crate::rsync::RsyncError;
use latido_config::{Durability, replace_file};
use latido_platform::thread;
use std::fs;
use std::path::Path;

/// A marker file in the staging area. It exists while a first copy runs or is interrupted.
const MARK: &str = "first-copy";
const STACK: usize = 64 << 10;

impl Applier<'_> {
    /// Fills a directory if it is empty, and adds the fetched versions to `known`. Returns true if
    /// no comparison is needed afterwards.
    pub(super) fn copy_afresh(
        &mut self,
        area: &StagingArea,
        known: &mut Vec<u64>,
        receiver: &dyn CompareHooks,
    ) -> Result<bool, RsyncError> {
        let (root, mark) = (&area.root, area.own.join(MARK));
        if mark.exists() {
            self.remove_half_files(root);
            let _ = fs::remove_file(&mark);
        }
        let is_own = |entry: fs::DirEntry| entry.file_name() == OWN;
        let is_empty = fs::read_dir(root).is_ok_and(|all| all.flatten().all(is_own));
        // Skip a copy that was complete: if it is empty now, the deletions should be reported.
        if !is_empty || self.copy.recorder.replica().integrity.is_whole() {
            return Ok(false);
        }
        receiver.overwrites();
        self.stage.unstage(root);
        self.stage.removals.retain(|path, _| !path.starts_with(root));
        replace_file(&mark, b"", 0o600, Durability::PowerCut).map_err(|it| fault_of(&it, root))?;
        // The watcher is paused during the transfer, so the files are counted afterwards.
        let fetched = self.copy.watcher.unwatched(|| self.rsync.fetch_all(area));
        if matches!(fetched, Ok(_) | Err(RsyncError::Some(_))) {
            let _ = fs::remove_file(&mark);
        }
        // Start flushing while the files are counted. A later flush confirms that they are on disk.
        let disk = root.to_owned();
        let _ = thread::start("sync-flush", STACK, move || _ = flush_disk(&disk));
        let theirs = match fetched {
            Err(RsyncError::Some(_)) => return Ok(false),
            fetched => fetched?,
        };
        let (mut versions, mut found) = (Vec::new(), Amount::default());
        walk(root, &mut |path, meta| {
            if !meta.is_dir() && !path.strip_prefix(root).is_ok_and(|name| name.starts_with(OWN)) {
                found.add(Amount { files: 1, bytes: meta.len() });
                versions.push(version(path, meta));
                self.sample.offer(&self.rsync.sync.paths, path, meta);
            }
        });
        // Do not trust a count of zero: rsync's statistics may have an unknown format.
        let is_all = found == theirs && found.files > 0;
        if is_all {
            known.append(&mut versions);
        }
        Ok(is_all)
    }

    /// Removes the temporary files of an interrupted rsync, `.NAME.XXXXXX`, which are not
    /// conflicts. A real file with such a name is fetched again.
    fn remove_half_files(&self, root: &Path) {
        if self.copy.recorder.replica().integrity.is_whole() {
            return;
        }
        walk(root, &mut |path, meta| {
            let name = path.file_name().unwrap_or_default().as_encoded_bytes();
            if matches!(name, [b'.', _, .., b'.', _, _, _, _, _, _]) && meta.is_file() {
                self.copy.watcher.expect_gone(path);
                let _ = fs::remove_file(path);
            }
        });
        self.copy.watcher.done();
    }
}
