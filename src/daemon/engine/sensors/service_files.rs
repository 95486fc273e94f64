//! The comparison of this node's services' files with those of its peers.
use crate::state::facts::Facts;
use crate::state::trials::bulletin::FileBulletin;
use latido_api::problems::ProblemKind;
use latido_config::{NodeConfig, StateFile, name_hash};
use latido_messages::{Message, msg, shell_words};
use latido_node::run_dir::AGENT_LOCK;
use latido_platform::thread::lock;
use latido_resource::service_files::{
    FILES_MAX, FileBaseline, FileChecksums, FileRoot, FileScan, FileVerdict, RootSearch,
};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

const DIFFER: (ProblemKind, &str) = (ProblemKind::FilesDiffer, "");
const TOO_MANY: (ProblemKind, &str) = (ProblemKind::FilesUncompared, "");
/// The interval between scans while nothing happens, and between questions to the package manager.
const INTERVAL: Duration = Duration::from_secs(15);
const SEARCH: Duration = Duration::from_secs(3600);
/// The most changes, and the most bytes of their paths, that are announced at a time.
const ANNOUNCED: (usize, usize) = (6, 240);
/// The most versions of a changed file that are remembered.
const VERSIONS_MAX: usize = 8;

pub(crate) struct ServiceFileWatch {
    file: StateFile<FileBaseline>,
    baseline: FileBaseline,
    /// Whether `file` lacks something that could not be found out again.
    must_save: bool,
    /// The inode and time of change of `file` when it was last read. `latido apply` writes it too.
    read_as: Option<(u64, i64, i64)>,
    /// What is known of each changed file.
    pending: BTreeMap<String, PendingChange>,
    search: RootSearch,
    /// Apart from `scan`, because a scan may be discarded.
    roots: Vec<FileRoot>,
    scan: FileScan,
    /// When the list of installed packages last changed.
    packages: Option<(i64, i64)>,
    /// When the package manager is asked again. It may not have answered the last time.
    next_search: Instant,
    /// A changed unit may name other files.
    has_changed: bool,
    /// The peers' bulletins at the last scan.
    heard: BTreeMap<String, FileBulletin>,
    next_scan: Instant,
}

#[derive(Default)]
struct PendingChange {
    /// The checksums that the file has had, the newest first.
    versions: Vec<u32>,
    /// No peer compares it so far.
    is_unshared: bool,
}

/// Whether a command is changing this machine. It may take its copies back, so no peer may hear of
/// them yet.
fn is_applying() -> bool {
    std::fs::File::open(AGENT_LOCK).is_ok_and(|lock| lock.try_lock_shared().is_err())
}

fn packages_stamp() -> Option<(i64, i64)> {
    std::fs::metadata("/var/lib/dpkg/status").map(|it| (it.ctime(), it.ctime_nsec())).ok()
}

impl ServiceFileWatch {
    pub(crate) fn new(state_dir: &Path, cluster: &str, node: &str) -> ServiceFileWatch {
        ServiceFileWatch {
            file: FileBaseline::file(state_dir, cluster, node),
            baseline: FileBaseline::default(),
            must_save: false,
            read_as: None,
            pending: BTreeMap::new(),
            search: RootSearch::default(),
            roots: Vec::new(),
            scan: FileScan::default(),
            packages: packages_stamp(),
            next_search: Instant::now(),
            has_changed: false,
            heard: BTreeMap::new(),
            next_scan: Instant::now(),
        }
    }

    /// Scans if that is due, tells the peers, and sets or clears the defects.
    pub(crate) fn turn(&mut self, config: &NodeConfig, me: usize, facts: &Facts) {
        let (now, mut peers) = (Instant::now(), facts.trials.known().files.clone());
        let announced = peers.remove(&facts.node).unwrap_or_default();
        if is_applying() {
            self.next_scan = now;
            return;
        } else if peers == self.heard && now < self.next_scan {
            return;
        }
        self.heard.clone_from(&peers);
        if std::mem::replace(&mut self.packages, packages_stamp()) != self.packages {
            // A package is being installed. Its files are judged when they are all there.
            (self.next_search, self.next_scan) = (now, now + INTERVAL);
            return;
        }
        let scan = self.look(config, me, facts);
        if is_applying() {
            self.next_scan = now;
            return;
        }
        self.take(scan);
        self.settle(&peers, config.nodes.len() - 1);
        let problem = self.differences(&peers, &facts.node);
        // A repair is noticed at the next turn.
        self.next_scan = if problem.is_some() { now } else { now + INTERVAL };
        let too_many = self.scan.overflow.as_ref();
        let too_many = too_many.map(|path| msg!(files_too_many, path, limit = FILES_MAX));
        for (defect, problem) in [(DIFFER, problem), (TOO_MANY, too_many)] {
            match problem {
                Some(problem) => _ = facts.defects.set(defect, problem),
                None => facts.defects.clear(defect),
            }
        }
        // A state directory that cannot be written is reported by its other users.
        self.must_save = self.must_save && self.file.write(&self.baseline).is_err();
        // In cleartext, a checksum would give a short password away.
        let own = self.bulletin(&peers);
        if own != announced && config.keys.authenticated {
            facts.trials.known().files.insert(facts.node.clone(), own);
            facts.trials.wake();
        }
    }

    fn look(&mut self, config: &NodeConfig, me: usize, facts: &Facts) -> FileScan {
        let is_due = Instant::now() >= self.next_search;
        if is_due {
            (self.search, self.next_search) = (RootSearch::default(), Instant::now() + SEARCH);
        }
        if is_due || std::mem::take(&mut self.has_changed) {
            self.roots = self.search.roots(config, me, Vec::new());
        }
        lock(&facts.trials.scanner).scan(config, self.roots.clone())
    }

    fn take(&mut self, scan: FileScan) {
        let stamp = self.file.path().metadata().map(|it| (it.ino(), it.ctime(), it.ctime_nsec()));
        if std::mem::replace(&mut self.read_as, stamp.ok()) != self.read_as {
            self.baseline = self.file.load().unwrap_or_default();
        }
        self.has_changed = scan.files != self.scan.files;
        self.must_save |= self.baseline.adopt(&scan);
        self.scan = scan;
    }

    /// Moves the baseline of each change that all `count` peers have, or need not have. That may
    /// be an earlier version: the file can change again before their answers arrive.
    fn settle(&mut self, peers: &BTreeMap<String, FileBulletin>, count: usize) {
        let mut earlier = std::mem::take(&mut self.pending);
        for (path, own) in self.baseline.changes(&self.scan) {
            let mut change = earlier.remove(&path).unwrap_or_default();
            change.versions.retain(|it| *it != own.now);
            change.versions.truncate(VERSIONS_MAX - 1);
            change.versions.insert(0, own.now);
            let answers = Vec::from_iter(peers.values().filter_map(|peer| peer.answer(&path)));
            let theirs = Vec::from_iter(answers.iter().flatten());
            if answers.len() == count {
                change.is_unshared = theirs.is_empty();
                let is_shared = |version: &&u32| theirs.iter().all(|it| it.now == **version);
                let shared = change.versions.iter().find(is_shared).filter(|it| **it != own.old);
                let is_own = |theirs: &&FileChecksums| {
                    matches!(own.against(**theirs), FileVerdict::Equal | FileVerdict::OfMachine)
                };
                let agreed = shared.copied().or(theirs.iter().all(is_own).then_some(own.now));
                if let Some(checksum) = agreed.filter(|_| !theirs.is_empty()) {
                    self.baseline.settle(&path, checksum);
                    // A service may rewrite a file of its machine all day.
                    self.must_save |= shared.is_some();
                }
            }
            self.pending.insert(path, change);
        }
    }

    fn bulletin(&self, peers: &BTreeMap<String, FileBulletin>) -> FileBulletin {
        let (mut changes, mut bytes) = (self.baseline.changes(&self.scan), 0);
        changes.sort_by_key(|(path, _)| self.pending.get(path).is_some_and(|it| it.is_unshared));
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
                None => {
                    let copy = shell_words(paths.iter().flat_map(|path| ["--copy", path]));
                    msg!(files_changed_on_both, files, copy)
                }
            }
        });
        (!changed.is_empty()).then(|| Message::join(sentences, "; "))
    }
}
