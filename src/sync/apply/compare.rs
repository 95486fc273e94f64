//! A comparison of everything. One that would delete most files waits for a person, unless the
//! owner has seen them being deleted.
use super::super::error_messages::fault_of;
use super::super::known_versions::version;
use super::super::protocol::{Amount, HeldFiles};
use super::super::rsync::{ItemChange, RsyncError, RsyncItem, RsyncScope, forget_begun, item};
use super::super::scan::{DiffListReader, DiffListWriter};
use super::save::SaveReason;
use super::{Applier, prepare, some};
use latido_messages::msg;
use latido_platform::thread::lock;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// To delete so many files, and more than half of all, is a mass deletion.
const MANY: u64 = 10;
/// The kernel notes changes by a clock that ticks this seldom, at most.
const TICK: Duration = Duration::from_millis(10);

/// What a comparison needs of the receiver.
pub(in super::super) trait CompareHooks {
    /// So much is left. Something else may be done meanwhile.
    fn between(&mut self, left: Amount) -> Result<(), RsyncError>;
    /// Files here are about to be changed. `doubtful`: the owner may have lost some.
    fn overwrites(&mut self, doubtful: bool);
    /// Fetches big files, without keeping small ones waiting.
    fn fetch_big(
        &mut self,
        root: &Path,
        items: &[RsyncItem],
        exact: bool,
    ) -> Result<(), RsyncError>;
}

/// What a look at one directory has counted.
#[derive(Default)]
struct DirCounts {
    /// Entries that the owner has.
    theirs: u64,
    /// Files that are here, and those of them that would be deleted.
    here: u64,
    gone: u64,
    /// Those of these that nobody has seen being deleted.
    unexplained: HeldFiles,
    /// Some file would be replaced or deleted that the owner may have lost.
    doubtful: bool,
}

impl Applier<'_> {
    /// Compares everything, and makes it the same.
    pub(in super::super) fn compare(
        &self,
        exact: bool,
        receiver: &mut dyn CompareHooks,
    ) -> Result<(), RsyncError> {
        self.by_content.set(exact);
        self.overtaken.replace(Some(Default::default()));
        let done = self.compare_all(exact, receiver);
        self.overtaken.take();
        self.wary.set(false);
        self.by_content.set(false);
        done
    }

    fn compare_all(&self, exact: bool, receiver: &mut dyn CompareHooks) -> Result<(), RsyncError> {
        self.shelf.tidy();
        let (mut left_out, mut known, mut all) = (None, Vec::new(), Vec::new());
        for root in &self.rsync.sync.paths {
            prepare(root, self.rsync.lane)?;
            if self.copy_afresh(root, &mut known, receiver)? {
                continue;
            }
            let found = self.survey_all(root, exact, &mut known);
            some(&mut left_out, found.map(|(found, count)| all.push((root, found, count))))?;
        }
        *lock(self.held) = HeldFiles::default();
        all.iter().try_for_each(|(root, _, count)| self.hold(root, count))?;
        let mut left = Amount::default();
        all.iter().for_each(|(_, it, _)| left.add(Amount { files: it.files, bytes: it.bytes }));
        // While something differs, the versions that both have had say who has changed it.
        if left_out.is_some()
            || left.files > 0
            || self.known.replace(known.iter().copied()).is_err()
        {
            self.known.note(&known);
        }
        receiver.overwrites(all.iter().any(|(.., count)| count.doubtful));
        receiver.between(left)?;
        // A release without records does not say what it has seen.
        let silent = lock(self.doubt).owner.is_none();
        self.wary.set(silent && all.iter().any(|(.., count)| count.is_mass(count.gone)));
        let mut big = Vec::new();
        for (root, mut found, _) in all {
            let mut items = Vec::new();
            let done = self.settle_all(root, &mut found, exact, &mut items, &mut |done| {
                left.files = left.files.saturating_sub(done.files);
                left.bytes = left.bytes.saturating_sub(done.bytes);
                receiver.between(left)
            });
            some(&mut left_out, done)?;
            big.extend((!items.is_empty()).then_some((root, items)));
        }
        for (root, items) in big {
            some(&mut left_out, receiver.fetch_big(root, &items, exact))?;
        }
        if left_out.is_none() {
            self.rsync.sync.paths.iter().for_each(|root| forget_begun(root));
        }
        left_out.map_or(Ok(()), |text| Err(RsyncError::Some(text)))
    }

    /// Stops everything before a mass deletion that nobody has seen or confirmed.
    fn hold(&self, root: &Path, count: &DirCounts) -> Result<(), RsyncError> {
        let files = count.unexplained.files;
        if !count.is_mass(files) || self.recorder.with(|record| record.live.confirmed) {
            return Ok(());
        }
        *lock(self.held) = count.unexplained.clone();
        let (root, owner, here) = (root.display(), self.rsync.owner, count.here);
        Err(RsyncError::All(match count.theirs {
            0 => msg!(sync_root_empty, root, owner),
            _ => msg!(sync_mass_deletion, owner, files, here, root),
        }))
    }

    /// Finds all differences below a directory, and adds what the owner has had to `known`.
    fn survey_all(
        &self,
        root: &Path,
        exact: bool,
        known: &mut Vec<u64>,
    ) -> Result<(DiffListReader, DirCounts), RsyncError> {
        let failed = |error| fault_of(&error, self.place);
        let mut survey = DiffListWriter::new(self.place).map_err(failed)?;
        let began = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default() - TICK;
        let mut count = DirCounts::default();
        self.rsync.look(root, RsyncScope::Everything, exact, &mut |line| {
            let Some(item) = item(line) else { return };
            let path = root.join(&item.name);
            if let Ok(meta) = fs::symlink_metadata(&path) {
                let version = version(&path, &meta);
                // What was changed here meanwhile is not what rsync has seen.
                let changed = Duration::new(meta.ctime() as u64, meta.ctime_nsec() as u32);
                let same = item.change == ItemChange::None && changed < began;
                let dir = item.is_dir && meta.is_dir() && item.change != ItemChange::Gone;
                if same || dir || self.known.has(version) {
                    known.push(version);
                }
                if same {
                    lock(self.sample).offer(&self.rsync.sync.paths, &path, &meta);
                }
                self.count(&mut count, &path, &meta, &item);
            }
            let name = item.name.as_os_str();
            // A disk that is new and empty has this directory.
            let counts =
                !name.is_empty() && name != "lost+found" && item.change != ItemChange::Gone;
            count.theirs += u64::from(counts);
            if item.change != ItemChange::None {
                survey.add(line, item.bytes);
            }
        })?;
        Ok((survey.read().map_err(failed)?, count))
    }

    fn count(&self, count: &mut DirCounts, path: &Path, meta: &Metadata, item: &RsyncItem) {
        count.here += u64::from(!meta.is_dir());
        if meta.is_dir() || !matches!(item.change, ItemChange::Content | ItemChange::Gone) {
            return;
        }
        let reason = self.reason(path, meta, item);
        count.doubtful |= reason == Some(SaveReason::Lost);
        if item.change == ItemChange::Gone {
            count.gone += 1;
            // What the losing side of a split has created is saved without a question.
            if reason == Some(SaveReason::Lost) || reason.is_some() && lock(self.doubt).foreign {
                count.unexplained.add(path);
            }
        }
    }
}

impl DirCounts {
    /// Whether it is a mass deletion to delete so many files.
    fn is_mass(&self, files: u64) -> bool {
        files >= MANY && files * 2 > self.here || files > 0 && self.theirs == 0
    }
}
