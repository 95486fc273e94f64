//! A standby that follows an application's files with the real cuts. The application writes between
//! any two steps of the owner or the standby.
//!
//! The invariants: whatever the standby commits, and so whatever a takeover serves, is a state that
//! the owner once had, apart from the content of a file that is open for writing; and it keeps
//! committing, however busy the application is with small files.
use super::random::Random;
use super::swarm::Summary;
use super::world::Violation;
use latido_replication::cut::{
    ChangedPath, Cut, CutVersion, FROZEN_FILE_MAX, FileStamp, OwnerFiles, WriteLoad,
};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const NAMES: [&str; 9] = ["/a", "/b", "/c", "/d", "/d/a", "/d/b", "/d/e", "/d/e/a", "/c/a"];
/// Files that are never deleted: one is open for writing, and one is replaced whole.
const LOG: &str = "/log";
const INDEX: &str = "/index";
const ROUNDS: usize = 60;
/// Maximum number of cuts without a commit.
const UNCOMMITTED_MAX: usize = 30;

type SimTree = BTreeMap<PathBuf, FileStamp>;

/// The owner and its application.
struct SimOwner {
    random: Random,
    /// The probability of a write between two steps of a cut, in parts per million.
    haste: u64,
    has_big_files: bool,
    files: SimTree,
    frozen: SimTree,
    backlog: BTreeMap<PathBuf, bool>,
    history: Vec<SimTree>,
}

impl SimOwner {
    /// Puts a new file or directory in the place of whatever is there.
    fn create(&mut self, path: &Path, bytes: Option<u64>) {
        self.remove(path);
        let identity = (self.random.bits(), 0);
        self.files.insert(path.into(), FileStamp { identity, changed: 0, bytes });
    }

    fn remove(&mut self, path: &Path) -> SimTree {
        self.backlog.insert(path.into(), true);
        self.files.extract_if(.., |it, _| it.starts_with(path)).collect()
    }

    /// One system call of the application.
    fn write(&mut self) {
        let [path, from] = [0; 2].map(|_| Path::new(NAMES[self.random.index(NAMES.len())]));
        let parent = path.parent().filter(|it| *it != Path::new("/"));
        let is_directory = |it: &Path| self.files.get(it).is_some_and(|it| it.bytes.is_none());
        match self.random.below(12) {
            0..=2 => {
                self.files.entry(LOG.into()).and_modify(|log| log.changed += 1);
                self.backlog.entry(LOG.into()).or_default();
            }
            _ if !parent.is_none_or(is_directory) => {}
            3 => _ = self.remove(path),
            4 | 5 if !is_directory(path) => self.create(path, None),
            6 if !path.starts_with(from) && !from.starts_with(path) => {
                self.remove(path);
                for (old, stamp) in self.remove(from) {
                    let new = path.iter().chain(old.iter().skip(from.iter().count()));
                    self.files
                        .insert(new.collect(), FileStamp { changed: stamp.changed + 1, ..stamp });
                }
            }
            7 if self.has_big_files => self.create(path, Some(FROZEN_FILE_MAX + 1)),
            _ if !is_directory(path) => self.create(path, Some(1)),
            _ => {}
        }
        self.history.push(self.files.clone());
    }

    fn run_application(&mut self, ppm: u64) {
        while self.random.chance(ppm) {
            self.write();
        }
    }

    /// The standby's side of a cut, which takes much longer than the owner's.
    fn stage(&mut self, cut: &Cut, staged: &mut SimTree) {
        let is_listed = |path: &Path| path.ancestors().any(|it| cut.listed.contains(it));
        staged.retain(|path, _| !is_listed(path) || cut.versions.contains_key(path));
        self.create(Path::new(INDEX), Some(1));
        self.history.push(self.files.clone());
        for (path, version) in &cut.versions {
            self.run_application(500_000);
            let found = match version {
                CutVersion::Absent => None,
                CutVersion::Frozen(_) => self.frozen.get(path),
                CutVersion::Live(_) => self.files.get(path),
                CutVersion::Unlisted => unreachable!("the directories are small"),
            };
            if found.is_none_or(|it| it.bytes.is_some()) {
                staged.retain(|it, _| !it.starts_with(path));
            }
            staged.extend(found.map(|stamp| (path.clone(), *stamp)));
        }
    }

    fn pending(&self) -> Vec<ChangedPath> {
        self.backlog
            .iter()
            .map(|(path, tree)| ChangedPath { path: path.clone(), tree: *tree })
            .collect()
    }
}

impl OwnerFiles for SimOwner {
    fn changes(&mut self) -> Option<Vec<ChangedPath>> {
        self.run_application(self.haste);
        Some(self.pending())
    }

    fn take(&mut self) -> (Vec<ChangedPath>, bool) {
        self.run_application(self.haste);
        let taken = self.pending();
        self.backlog.clear();
        (taken, true)
    }

    fn inspect(&mut self, path: &Path) -> Option<FileStamp> {
        self.run_application(self.haste);
        self.files.get(path).copied()
    }

    fn list(&mut self, path: &Path, _: usize) -> Option<Vec<PathBuf>> {
        self.run_application(self.haste);
        Some(self.files.keys().filter(|it| it.starts_with(path) && *it != path).cloned().collect())
    }

    fn freeze(&mut self, path: &Path, stamp: FileStamp) -> bool {
        let found = self.inspect(path).filter(|it| it.identity == stamp.identity);
        self.frozen.extend(found.map(|it| (path.into(), it)));
        found.is_some()
    }
}

/// Runs one seed to its end. The summary's moves are the commits.
///
/// # Errors
/// The first [`Violation`].
pub fn run(seed: u64) -> Result<Summary, Violation> {
    let mut random = Random::new(seed);
    let (haste, has_big_files) = (random.below(250_000), random.chance(500_000));
    let (files, frozen, backlog, history) = Default::default();
    let mut owner = SimOwner { random, haste, has_big_files, files, frozen, backlog, history };
    owner.create(Path::new(LOG), Some([1, FROZEN_FILE_MAX + 1][usize::from(seed & 1 == 0)]));
    owner.history.push(owner.files.clone());
    let (mut staged, mut load, mut committed) = (SimTree::new(), WriteLoad::Calm, 0);
    let mut summary = Summary::default();
    for round in 0..ROUNDS {
        let cut = Cut::take(&mut owner, load);
        owner.stage(&cut, &mut staged);
        let verdict = cut.verify(&mut owner);
        load = verdict.load;
        let violation =
            |what: &str| Violation { what: what.into(), trace: format!("cut {round}: {cut:#?}") };
        if verdict.is_intact {
            let is_staged = |state: &SimTree| {
                state.keys().eq(staged.keys())
                    && state.values().zip(staged.values()).all(|(a, b)| a.identity == b.identity)
            };
            let at = owner.history.iter().position(is_staged);
            let at =
                at.ok_or_else(|| violation("the standby has a state that the owner never had"))?;
            // Later commits must not return to an earlier state.
            owner.history.drain(..at);
            committed = round;
            summary.moves += 1;
        } else if round - committed > UNCOMMITTED_MAX && !has_big_files {
            return Err(violation("the standby no longer commits"));
        }
    }
    Ok(summary)
}
