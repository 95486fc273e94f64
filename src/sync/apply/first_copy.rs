//! The first copy into an empty directory. Nothing has to be saved or compared there, so one rsync
//! fetches all that is not big.
use super::super::conflict_store::walk;
use super::super::duplicate::flush_disk;
use super::super::error_messages::fault_of;
use super::super::known_versions::version;
use super::super::protocol::Amount;
use super::super::rsync::{OWN, RsyncError};
use super::Applier;
use super::compare::CompareHooks;
use latido_config::{Durability, replace_file};
use latido_platform::thread::{self, lock};
use std::fs;
use std::path::Path;

/// Is in Latido's own directory while a first copy runs, and after it was interrupted.
const MARK: &str = "first-copy";
const STACK: usize = 64 << 10;

impl Applier<'_> {
    /// Fills a directory if it is empty, and adds what has arrived to `known`. Whether nothing is
    /// left to compare.
    pub(super) fn copy_afresh(
        &self,
        root: &Path,
        known: &mut Vec<u64>,
        receiver: &mut dyn CompareHooks,
    ) -> Result<bool, RsyncError> {
        let mark = root.join(OWN).join(MARK);
        if mark.exists() {
            self.remove_half_files(root);
            let _ = fs::remove_file(&mark);
        }
        let is_own = |entry: fs::DirEntry| entry.file_name() == OWN;
        let is_empty = fs::read_dir(root).is_ok_and(|all| all.flatten().all(is_own));
        // A copy that has a history may have deleted its files, which is worth a word.
        if !is_empty || self.recorder.replica().integrity.is_whole() {
            return Ok(false);
        }
        receiver.overwrites(false);
        replace_file(&mark, b"", 0o600, Durability::PowerCut).map_err(|it| fault_of(&it, root))?;
        // Nobody watches meanwhile: what is here afterwards is counted.
        let fetched = self.meddling.unwatched(|| self.rsync.fetch_all(root));
        if matches!(fetched, Ok(_) | Err(RsyncError::Some(_))) {
            let _ = fs::remove_file(&mark);
        }
        // The disk writes while the files are looked at. Whether it has is asked again afterwards.
        let disk = root.to_owned();
        let _ = thread::start("sync-flush", STACK, move || _ = flush_disk(&disk));
        let theirs = match fetched {
            Err(RsyncError::Some(_)) => return Ok(false),
            fetched => fetched?,
        };
        let (mut versions, mut found, mut sample) =
            (Vec::new(), Amount::default(), lock(self.sample));
        walk(root, &mut |path, meta| {
            if !meta.is_dir() && !path.strip_prefix(root).is_ok_and(|name| name.starts_with(OWN)) {
                found.add(Amount { files: 1, bytes: meta.len() });
                versions.push(version(path, meta));
                sample.offer(&self.rsync.sync.paths, path, meta);
            }
        });
        // An empty directory is compared in no time, and rsync may have printed other words.
        let is_all = found == theirs && found.files > 0;
        if is_all {
            known.append(&mut versions);
        }
        Ok(is_all)
    }

    /// Removes what an interrupted rsync has left, `.NAME.XXXXXX`: it is no conflict. A file of the
    /// owner's that has such a name is fetched again.
    fn remove_half_files(&self, root: &Path) {
        if self.recorder.replica().integrity.is_whole() {
            return;
        }
        walk(root, &mut |path, meta| {
            let name = path.file_name().unwrap_or_default().as_encoded_bytes();
            if matches!(name, [b'.', _, .., b'.', _, _, _, _, _, _]) && meta.is_file() {
                let _ = self.remove(path, meta);
            }
        });
    }
}
