//! The active voter list, saved on disk. Two lists that differ by more than one voter could both
//! have a majority, so a list is used only after every node has announced it, and may change by one
//! voter at a time.
use super::state_writer::{StateWriters, WriteQueue};
use crate::supervisor;
use latido_api::Level;
use latido_config::lease::Silencer;
use latido_config::{Durability, NodeConfig, Rule, StateFile};
use latido_core::time::Instant;
use latido_core::{MEMORY_MAX, change_voters};
use latido_messages::{Message, msg};
use latido_platform::clock;
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

/// How the configured list relates to the saved one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoterListState {
    /// The configured list is active.
    InForce,
    /// The configured list is new, and becomes active once every node has announced it.
    New,
}

/// The file that holds the active list.
#[derive(Clone, Debug)]
pub(crate) struct VoterListFile {
    file: StateFile<Vec<String>>,
    voters: BTreeSet<String>,
    matters: bool,
}

impl VoterListFile {
    /// Creates a handle to the file in `dir` that stores the voter list of `config`.
    pub(crate) fn new(config: &NodeConfig, dir: &Path, me: usize) -> VoterListFile {
        let node = config.nodes.get(me).map_or("", String::as_str);
        VoterListFile {
            file: file(dir.join(format!("voters-{}-{node}", config.cluster))),
            voters: config.voters().map(str::to_owned).collect(),
            matters: config.rule == Rule::Majority,
        }
    }

    /// Compares the configured list with the saved one.
    ///
    /// # Errors
    /// The lists differ by more than one voter, or the file cannot be read.
    pub(crate) fn check(&self) -> Result<VoterListState, String> {
        if !self.matters {
            // A list from an earlier time under `majority` must not count when that rule returns.
            if self.file.path().exists() {
                let _ = self.file.remove();
            }
            return Ok(VoterListState::InForce);
        }
        let path = self.file.path().display();
        let unreadable = |error| format!("cannot read the active voter list {path}: {error}");
        // No list is empty, so an emptied file says as little as a missing one.
        let Some(noted) = self.file.read().map_err(unreadable)?.filter(|it| !it.is_empty()) else {
            return Ok(VoterListState::New);
        };
        let noted = BTreeSet::from_iter(noted);
        let changed: Vec<&str> =
            noted.symmetric_difference(&self.voters).map(String::as_str).collect();
        match changed.len() {
            0 => Ok(VoterListState::InForce),
            1 => Ok(VoterListState::New),
            _ => Err(format!(
                "voters must change one at a time, or two partitions could each have a majority \
                 (active: {}; configured: {}). First run every node with one voter added or \
                 removed; or, if all nodes are stopped, remove {} here and, on each peer, the \
                 file that ends in its name",
                list(&noted),
                list(&self.voters),
                self.file.path().display()
            )),
        }
    }

    /// Starts a writer thread, so that the engine never waits for the disk.
    pub(crate) fn start_writer(self, writers: StateWriters<'_>) -> io::Result<WriteQueue<()>> {
        let write = move |(): &()| self.note().map_err(|error| self.problem(&error));
        writers.add(("voters", Level::Warning), write)
    }

    fn problem(&self, error: &io::Error) -> Message {
        msg!(voters_unsaved, path = self.file.path().display(), error)
    }

    fn note(&self) -> io::Result<()> {
        self.file.write(&self.voters.iter().cloned().collect())
    }
}

/// After a reload that adds a third voter: the previous engine's state under the new list. Its
/// groups keep running for one lease, within which the voters grant them.
pub(crate) fn carry_over(
    config: &NodeConfig,
    memory: &[u8],
    held_until: &mut [Instant],
) -> Option<Vec<u8>> {
    let config =
        Some(config).filter(|it| it.voters().count() == 3 && supervisor::is_started_again())?;
    let nodes = config.nodes.get(..2)?.to_vec();
    let before = NodeConfig { nodes, witnesses: Vec::new(), ..config.clone() };
    let mut changed = vec![0; MEMORY_MAX];
    let digests = [before.voters_digest(), config.voters_digest()];
    let len = change_voters(memory, digests, &mut changed)?;
    changed.truncate(len);
    let leases = config.groups.iter().map(|group| config.takeover(group, Silencer::Lifetime).total);
    let (now, longest) = (clock::now(), latido_config::span(leases.max().unwrap_or_default()));
    held_until.iter_mut().filter(|held| now < **held).for_each(|held| *held = now + longest);
    Some(changed)
}

fn file(path: PathBuf) -> StateFile<Vec<String>> {
    StateFile::lines(path, 0o644, Durability::PowerCut).creating_directory()
}

fn list(voters: &BTreeSet<String>) -> String {
    let names: Vec<&str> = voters.iter().map(String::as_str).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_driver::state::Defects;
    use latido_testing::TempDir;
    use std::fs;

    fn list_of(path: &Path, voters: &[&str]) -> VoterListFile {
        let voters = voters.iter().map(|name| (*name).to_owned()).collect();
        VoterListFile { file: file(path.join("voters-c-a")), voters, matters: true }
    }

    #[test]
    fn what_cannot_be_noted_is_a_problem_until_it_can() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        fs::write(&dir, "in the way").expect("a file");
        let settings = latido_node::logging::LogSettings::new(latido_config::Log::default());
        let (logger, _) = latido_node::logging::start(settings, Default::default()).expect("a log");
        let defects = Defects::default();
        let list = list_of(&dir, &["a", "b"]);
        let threads = crate::state::shared_threads::SharedThreads::default();
        let writers = StateWriters { threads: &threads, logger: &logger, defects: &defects };
        let orders = list.clone().start_writer(writers).expect("a queue");
        threads.start().expect("a thread");
        assert!(orders.put(()));
        let wait = |wanted: &dyn Fn(&[String]) -> bool| {
            let begun = std::time::Instant::now();
            let texts = || {
                Vec::from_iter(defects.problems().into_iter().map(|it| String::from(it.message)))
            };
            while !wanted(&texts()) {
                assert!(begun.elapsed().as_secs() < 20, "{:?}", texts());
                std::thread::sleep(std::time::Duration::from_millis(5));
            }
        };
        wait(&|list| list.len() == 1 && list[0].contains("--state-dir"));
        fs::remove_file(&dir).expect("removed");
        wait(&|list| list.is_empty());
        assert_eq!(list.check(), Ok(VoterListState::InForce));
    }

    #[test]
    fn one_voter_at_a_time() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        let three = list_of(&dir, &["a", "b", "c"]);
        assert_eq!(three.check(), Ok(VoterListState::New));
        three.note().expect("noted");
        assert_eq!(three.check(), Ok(VoterListState::InForce));
        assert_eq!(list_of(&dir, &["a", "b", "c", "d"]).check(), Ok(VoterListState::New));
        assert_eq!(list_of(&dir, &["a", "b"]).check(), Ok(VoterListState::New));
        let error = list_of(&dir, &["a", "b", "c", "d", "e"]).check().expect_err("two more");
        assert!(error.contains("one at a time") && error.contains("remove"), "{error}");
        // Replacing a voter counts as two changes.
        assert!(list_of(&dir, &["a", "b", "d"]).check().is_err());
        fs::write(three.file.path(), "").expect("emptied");
        assert_eq!(three.check(), Ok(VoterListState::New));
    }
}
