//! A comparison of everything, and the signs by which it tells that the owner has lost files.
use super::super::complaints::fault_of;
use super::super::kept::room_of;
use super::super::known::version;
use super::super::rsync::{Change, Fault, Scope, forget_begun, item};
use super::super::survey::{Found, Survey};
use super::super::words::Amount;
use super::{Applier, prepare, some};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// If a comparison would change more files than this, and more than half of them all, the owner may
/// have lost them.
const MANY: u64 = 100;
/// The kernel notes changes by a clock that ticks this seldom, at most.
const TICK: Duration = Duration::from_millis(10);

impl Applier<'_> {
    /// Compares everything, and makes it the same. `between` hears what is left, and may do
    /// something else meanwhile.
    pub(in super::super) fn compare(
        &self,
        exact: bool,
        between: &mut dyn FnMut(Amount) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let done = self.compare_all(exact, between);
        self.wary.set(false);
        done
    }

    fn compare_all(
        &self,
        exact: bool,
        between: &mut dyn FnMut(Amount) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        self.shelf.tidy();
        let (mut left_out, mut known, mut all) = (None, Vec::new(), Vec::new());
        for root in &self.rsync.sync.paths {
            prepare(root)?;
            let found = self.survey_all(root, exact, &mut known);
            some(&mut left_out, found.map(|found| all.push((root, found))))?;
        }
        if left_out.is_none() {
            // Else it is as long as it was.
            let _ = self.known.replace(known.into_iter());
        }
        let mut left = Amount::default();
        for (_, found) in &all {
            left.files += found.files;
            left.bytes += found.bytes;
        }
        between(left)?;
        // The owner may have an old disk again, or a new one: it has had what it lacks now.
        let lost: u64 = all.iter().map(|(_, found)| found.lost).sum();
        let here: u64 = all.iter().map(|(_, found)| found.here).sum();
        let emptied = all.iter().any(|(_, found)| found.emptied);
        // What differs in its content alone looks like a version that the owner has had.
        self.wary.set(exact || emptied || lost > MANY && lost * 2 > here);
        for (root, mut found) in all {
            let done = self.settle_all(root, &mut found, exact, &mut |done| {
                left.files = left.files.saturating_sub(done.files);
                left.bytes = left.bytes.saturating_sub(done.bytes);
                between(left)
            });
            some(&mut left_out, done)?;
        }
        if left_out.is_none() {
            self.rsync.sync.paths.iter().for_each(|root| forget_begun(root));
        }
        left_out.map_or(Ok(()), |text| Err(Fault::Some(text)))
    }

    /// Finds all differences below a directory, and adds what the owner has had to `known`.
    fn survey_all(&self, root: &Path, exact: bool, known: &mut Vec<u64>) -> Result<Found, Fault> {
        let failed = |error| fault_of(&error, self.place);
        let mut survey = Survey::new(self.place).map_err(failed)?;
        let began = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default() - TICK;
        let (mut theirs, mut gone, mut lost, mut here) = (0u64, 0u64, 0u64, 0u64);
        // Whether the owner has had all files that are here, and the room that they take.
        let (mut all_known, mut room) = (true, 0u64);
        self.rsync.look(root, Scope::Everything, exact, &mut |line| {
            let Some(item) = item(line) else { return };
            let path = root.join(&item.name);
            if let Ok(meta) = fs::symlink_metadata(&path) {
                let version = version(&path, &meta);
                // What was changed here meanwhile is not what rsync has seen.
                let changed = Duration::new(meta.ctime() as u64, meta.ctime_nsec() as u32);
                let same = item.change == Change::None && changed < began;
                let dir = item.is_dir && meta.is_dir() && item.change != Change::Gone;
                let goes = matches!(item.change, Change::Gone | Change::Content);
                here += u64::from(!meta.is_dir());
                lost += u64::from(!meta.is_dir() && goes);
                if same || dir || self.known.has(version) {
                    known.push(version);
                } else {
                    all_known &= meta.is_dir();
                }
                room += room_of(&meta);
            }
            let name = item.name.as_os_str();
            // A disk that is new and empty has this directory.
            if !name.is_empty() && name != "lost+found" {
                match item.change {
                    Change::Gone => gone += 1,
                    _ => theirs += 1,
                }
            }
            if item.change != Change::None {
                survey.add(line, item.bytes);
            }
        })?;
        let emptied = theirs == 0 && gone > 0;
        // A queue may run empty while this node is away. The owner has seen that, and still a copy
        // of everything is kept.
        let meant = || all_known && !(self.unseen)() && room <= self.shelf.spare_for_doubts();
        if emptied && !meant() {
            let (root, owner) = (root.display(), self.rsync.owner);
            return Err(Fault::Some(format!(
                "{root} is empty on {owner}, and the files here stay: mount its disk \
                 on {owner}; if it is meant to be empty, empty it here, too"
            )));
        }
        let mut found = survey.read().map_err(failed)?;
        (found.lost, found.here, found.emptied) = (lost, here, emptied);
        Ok(found)
    }
}
