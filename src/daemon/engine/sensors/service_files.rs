//! The comparison of this node's services' files with those of its peers.
use crate::state::facts::Facts;
use crate::state::trials::bulletin::FileBulletin;
use latido_api::problems::ProblemKind;
use latido_config::{NodeConfig, StateFile, name_hash};
use latido_messages::{Message, msg};
use latido_node::run_dir::AGENT_LOCK;
use latido_resource::service_files::{
    FILES_MAX, FileBaseline, FileChecksums, FileScan, FileScanner, FileVerdict, RootSearch,
};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

const DIFFER: (ProblemKind, &str) = (ProblemKind::FilesDiffer, "");
const TOO_MANY: (ProblemKind, &str) = (ProblemKind::FilesUncompared, "");
/// The interval between scans while no node has a change.
const INTERVAL: Duration = Duration::from_secs(15);
/// The most changes, and the most bytes of their paths, that are announced at a time.
const ANNOUNCED: (usize, usize) = (6, 240);
/// The most versions of a changed file that are remembered.
const VERSIONS_MAX: usize = 8;

pub(crate) struct ServiceFileWatch {
    file: StateFile<FileBaseline>,
    baseline: FileBaseline,
    saved: FileBaseline,
    /// The inode and time of change of `file` when it was last read. `latido apply` writes it too.
    read_as: Option<(u64, i64, i64)>,
    /// The checksums that each changed file has had, the newest first.
    versions: BTreeMap<String, Vec<u32>>,
    search: RootSearch,
    scanner: FileScanner,
    scan: FileScan,
    /// When the list of installed packages last changed, as of the last search.
    packages: Option<i64>,
    /// A changed unit may name other files.
    must_search: bool,
    is_quiet: bool,
    next: Instant,
}

impl ServiceFileWatch {
    pub(crate) fn new(state_dir: &Path, cluster: &str, node: &str) -> ServiceFileWatch {
        ServiceFileWatch {
            file: FileBaseline::file(state_dir, cluster, node),
            baseline: FileBaseline::default(),
            saved: FileBaseline::default(),
            read_as: None,
            versions: BTreeMap::new(),
            search: RootSearch::default(),
            scanner: FileScanner::default(),
            scan: FileScan::default(),
            packages: None,
            must_search: true,
            is_quiet: true,
            next: Instant::now(),
        }
    }

    /// Scans if that is due, tells the peers, and sets or clears the defects.
    pub(crate) fn turn(&mut self, config: &NodeConfig, me: usize, facts: &Facts) {
        let mut peers = facts.trials.known().files.clone();
        let announced = peers.remove(&facts.node).unwrap_or_default();
        let is_asked = peers.values().any(|peer| !peer.changes.is_empty());
        if self.is_quiet && !is_asked && Instant::now() < self.next {
            return;
        }
        self.look(config, me);
        self.settle(&peers, config.nodes.len() - 1);
        let own = self.bulletin(&peers);
        match self.differences(&peers, &facts.node) {
            Some(problem) => _ = facts.defects.set(DIFFER, problem),
            None => facts.defects.clear(DIFFER),
        }
        match &self.scan.overflow {
            Some(path) => {
                _ = facts.defects.set(TOO_MANY, msg!(files_too_many, path, limit = FILES_MAX))
            }
            None => facts.defects.clear(TOO_MANY),
        }
        // A state directory that cannot be written is reported by its other users.
        if self.baseline != self.saved && self.file.write(&self.baseline).is_ok() {
            self.saved = self.baseline.clone();
        }
        self.is_quiet = own == FileBulletin::default();
        if own != announced {
            facts.trials.known().files.insert(facts.node.clone(), own);
            facts.trials.wake();
        }
    }

    fn look(&mut self, config: &NodeConfig, me: usize) {
        let stamp = self.file.path().metadata().map(|it| (it.ino(), it.ctime(), it.ctime_nsec()));
        if std::mem::replace(&mut self.read_as, stamp.ok()) != self.read_as {
            self.saved = self.file.load().unwrap_or_default();
            self.baseline = self.saved.clone();
        }
        let packages = std::fs::metadata("/var/lib/dpkg/status").map(|it| it.ctime()).ok();
        if std::mem::replace(&mut self.packages, packages) != packages {
            (self.search, self.must_search) = (RootSearch::default(), true);
        }
        let roots = match self.must_search {
            true => self.search.roots(config, me),
            false => self.scan.roots.clone(),
        };
        let scan = self.scanner.scan(config, roots);
        self.must_search = scan.files != self.scan.files;
        self.baseline.adopt(&scan);
        (self.scan, self.next) = (scan, Instant::now() + INTERVAL);
    }

    /// Moves the baseline of each change that all `count` peers have, or need not have. That may
    /// be an earlier version: the file can change again before their answers arrive.
    fn settle(&mut self, peers: &BTreeMap<String, FileBulletin>, count: usize) {
        let (mut earlier, mut settled) = (std::mem::take(&mut self.versions), Vec::new());
        for (path, own) in self.baseline.changes(&self.scan) {
            let mut versions = earlier.remove(&path).unwrap_or_default();
            versions.retain(|it| *it != own.now);
            versions.truncate(VERSIONS_MAX - 1);
            versions.insert(0, own.now);
            let answers = Vec::from_iter(peers.values().filter_map(|peer| peer.answer(&path)));
            let verdicts = |now| {
                answers.iter().flatten().map(move |it| FileChecksums { now, ..own }.against(*it))
            };
            let is_shared = |now: &u32| verdicts(*now).all(|it| it == FileVerdict::Equal);
            let is_own = verdicts(own.now)
                .all(|it| matches!(it, FileVerdict::Equal | FileVerdict::OfMachine));
            let agreed = versions.iter().copied().find(is_shared).or(is_own.then_some(own.now));
            settled.extend(agreed.filter(|_| answers.len() == count).map(|it| (path.clone(), it)));
            self.versions.insert(path, versions);
        }
        let is_applying =
            || std::fs::File::open(AGENT_LOCK).is_ok_and(|lock| lock.try_lock_shared().is_err());
        if !settled.is_empty() && !is_applying() {
            settled.iter().for_each(|(path, checksum)| self.baseline.settle(path, *checksum));
        }
    }

    fn bulletin(&self, peers: &BTreeMap<String, FileBulletin>) -> FileBulletin {
        let (mut changes, mut bytes) = (self.baseline.changes(&self.scan), 0);
        changes.truncate(ANNOUNCED.0);
        changes.retain(|(path, _)| {
            bytes += path.len();
            bytes <= ANNOUNCED.1.max(path.len())
        });
        let asked = peers.values().flat_map(|peer| &peer.changes);
        let answer =
            |(path, _): &(String, _)| (name_hash(path), self.baseline.checksums(&self.scan, path));
        FileBulletin { changes, answers: asked.map(answer).collect() }
    }

    /// The problem, which names the files that each node has changed alone.
    fn differences(&self, peers: &BTreeMap<String, FileBulletin>, me: &String) -> Option<Message> {
        let own = self.baseline.changes(&self.scan);
        // By the node that has changed them; `None` is both.
        let mut changed: BTreeMap<Option<&String>, BTreeSet<&String>> = BTreeMap::new();
        for (node, peer) in peers {
            let answered = own.iter().filter_map(|(path, _)| Some((path, peer.answer(path)??)));
            for (path, theirs) in answered.chain(peer.changes.iter().map(|it| (&it.0, it.1))) {
                let own = self.baseline.checksums(&self.scan, path);
                let by = match own.map(|own| own.against(theirs)) {
                    Some(FileVerdict::ChangedHere) => Some(me),
                    Some(FileVerdict::ChangedThere) => Some(node),
                    Some(FileVerdict::ChangedOnBoth) => None,
                    _ => continue,
                };
                changed.entry(by).or_default().insert(path);
            }
        }
        let sentences = changed.iter().map(|(by, paths)| {
            let files = Vec::from_iter(paths.iter().map(|path| (*path).clone()));
            match by {
                Some(node) => msg!(files_changed_on_one, files, node),
                None => msg!(files_changed_on_both, files),
            }
        });
        (!changed.is_empty()).then(|| Message::join(sentences, "; "))
    }
}
