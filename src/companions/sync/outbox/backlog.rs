//! The backlog of one receiver: the paths that have changed since it fetched them.
//!
//! It stores paths, not contents: a path that changes a thousand times is one entry, and a new
//! directory's entry covers everything in it.
use super::written::WrittenPaths;
use crate::protocol::{Amount, BIG, ENTRIES_MAX};
use latido_platform::backoff::Backoff;
use latido_replication::cut::ChangedPath;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// How long changes are collected after the first one.
const GATHER: Duration = Duration::from_millis(200);
/// The most paths in a backlog. Beyond that, a full comparison replaces it.
pub(super) const PATHS_MAX: usize = 100_000;
/// The most bytes of path names in a batch.
const NAMES_MAX: usize = 512 << 10;
/// The back-off between transfers of a path that changes constantly.
const PAUSES: Backoff = Backoff::millis(500, 1000);
/// A big file pauses for twice its transfer time, up to this limit.
const BIG_PAUSE_MAX: Duration = Duration::from_secs(10);
/// A cut may skip a big file only if its pause is at least this long.
const SLOW: Duration = Duration::from_secs(2);
/// A path's back-off is reset this long after its pause.
const CALM: Duration = Duration::from_secs(1);
/// Above this many throttled paths, those whose back-off has expired are dropped.
const PACES_MAX: usize = 8192;

/// A changed path and its state when the change was detected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NoticedChange {
    pub(super) path: Arc<Path>,
    /// The change covers the whole subtree: a new directory or a deleted path.
    pub(super) tree: bool,
    /// The previous path, if the change is a rename.
    pub(super) from: Option<Arc<Path>>,
    pub(super) amount: Amount,
}

/// One path that the receiver lacks.
#[derive(Clone, Debug)]
struct BacklogEntry {
    /// The time of the oldest unsent change.
    since: Instant,
    /// The sequence number of that change.
    sequence: u64,
    tree: bool,
    amount: Amount,
    /// The earliest time to send a path that changes constantly.
    held: Option<Instant>,
}

impl BacklogEntry {
    /// Whether it is still throttled. Changes up to `urgent` never are.
    fn rests(&self, urgent: u64, now: Instant) -> bool {
        self.sequence > urgent && self.held.is_some_and(|held| held > now)
    }
}

/// A rename that the receiver can repeat.
#[derive(Clone, Debug)]
struct Move {
    from: Arc<Path>,
    to: Arc<Path>,
    since: Instant,
    sequence: u64,
}

/// A path that the receiver is currently fetching.
#[derive(Clone, Debug)]
pub(super) struct InFlightPath {
    pub(super) path: Arc<Path>,
    pub(super) tree: bool,
    pub(super) from: Option<Arc<Path>>,
    pub(super) amount: Amount,
    /// The version that was announced; `None`: nothing, or a directory.
    pub(super) version: Option<u64>,
    /// When it was taken from the backlog.
    pub(super) begun: StartTime,
    since: Instant,
    sequence: u64,
}

/// The changes that are announced, and not acknowledged yet.
#[derive(Clone, Debug, Default)]
pub(super) struct InFlightBatch {
    pub(super) number: u64,
    pub(super) handed: Vec<InFlightPath>,
}

/// A moment on both the monotonic clock and the wall clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct StartTime {
    pub(super) at: Instant,
    pub(super) clock: SystemTime,
}

impl StartTime {
    pub(super) fn now() -> StartTime {
        StartTime { at: Instant::now(), clock: SystemTime::now() }
    }
}

/// A full comparison by the receiver, pending or in progress.
#[derive(Clone, Debug)]
struct FullCompare {
    /// The sequence number of the last change that the comparison covers.
    upto: u64,
    /// The time since which changes may have been missed, or `None` if all missing changes are
    /// known.
    since: Option<Instant>,
    /// The size of the backlog that was dropped in favour of this comparison.
    amount: Amount,
    /// The amount that the receiver has yet to fetch, by its own comparison. More accurate than the
    /// owner's count.
    left: Option<Amount>,
    wanted: Instant,
    /// When the receiver was asked to compare.
    begun: Option<StartTime>,
    /// The receiver may have to finish an earlier comparison first.
    busy: bool,
}

/// The changes that one receiver does not have yet.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    paths: BTreeMap<Arc<Path>, BacklogEntry>,
    /// Directories in `paths` whose contents have changed since they were counted.
    miscounted: BTreeSet<Arc<Path>>,
    /// Changed paths already added to those directories' amounts, so that each counts once.
    added: BTreeSet<Arc<Path>>,
    /// Pending renames, oldest first.
    moves: Vec<Move>,
    flight: Option<InFlightBatch>,
    whole: Option<FullCompare>,
    paces: BTreeMap<Arc<Path>, PathThrottle>,
    /// The last path sent. The next batch continues after it.
    last: Option<Arc<Path>>,
    pub(super) number: u64,
    pub(super) written: WrittenPaths,
}

/// When a path was last sent, and the delay before it may be sent again.
#[derive(Clone, Copy, Debug)]
struct PathThrottle {
    sent: Instant,
    pause: Duration,
}

impl PathThrottle {
    fn is_calm(self, now: Instant) -> bool {
        now > self.sent + self.pause * 2 + CALM
    }
}

impl Backlog {
    /// Starts a session, in which the receiver compares everything unasked. `complete`: the backlog
    /// has covered all missing changes so far.
    pub(super) fn begin(&mut self, sequence: u64, complete: bool, begun: StartTime) {
        self.return_flight();
        // Drop the renames: the receiver's initial comparison makes them unnecessary.
        self.moves.clear();
        self.number = 0;
        let before = self.whole.take();
        let unknown = before.as_ref().and_then(|whole| whole.since);
        self.whole = Some(FullCompare {
            upto: sequence,
            since: unknown.or((!complete).then_some(begun.at)),
            amount: before.map(|whole| whole.amount).unwrap_or_default(),
            left: None,
            wanted: begun.at,
            begun: Some(begun),
            busy: true,
        });
    }

    /// Schedules a full comparison by the receiver, because changes were missed.
    pub(super) fn lose(&mut self, sequence: u64, now: Instant) {
        let (oldest, mut amount) = self.sum();
        amount.files = amount.files.max(1);
        self.paths.clear();
        self.written = WrittenPaths::default();
        self.moves.clear();
        let (since, busy) = (Some(oldest.unwrap_or(now)), true);
        let (left, begun) = (None, None);
        self.whole =
            Some(FullCompare { upto: sequence, since, amount, left, wanted: now, begun, busy });
    }

    /// Requests a full comparison although no changes were missed.
    pub(super) fn compare(&mut self, now: Instant) {
        if self.whole.is_none() {
            let amount = Amount::default();
            let (since, begun, busy) = (None, None, true);
            self.whole =
                Some(FullCompare { upto: 0, since, amount, left: None, wanted: now, begun, busy });
        }
    }

    /// Returns the unacknowledged batch to the backlog after a disconnection.
    fn return_flight(&mut self) {
        let handed = self.flight.take().into_iter().flat_map(|flight| flight.handed);
        for InFlightPath { path, tree, amount, since, sequence, .. } in handed {
            let lack = BacklogEntry { since, sequence, tree, amount, held: None };
            let known = self.paths.entry(path).or_insert_with(|| lack.clone());
            known.since = known.since.min(since);
            known.tree |= tree;
        }
    }

    /// The sequence number of the last change that the running comparison covers.
    fn covered(&self) -> u64 {
        self.whole.as_ref().map_or(0, |whole| whole.upto)
    }

    /// Adds a change to the backlog.
    pub(super) fn note(&mut self, changed: &NoticedChange, sequence: u64, now: Instant) {
        let NoticedChange { path, tree, from, amount } = changed;
        let mut since = now;
        if let Some(from) = from {
            // Drop the entries below the old path: those files are compared under the new one.
            since = since.min(self.forget_below(from).unwrap_or(now));
            let (from, to) = (from.clone(), path.clone());
            self.moves.push(Move { from, to, since, sequence });
        }
        let covered = self.covered();
        let holds = |above: &&Path| {
            self.paths.get(*above).is_some_and(|lack| lack.tree && lack.sequence > covered)
        };
        if let Some(above) = path.ancestors().skip(1).find(holds) {
            // Large directories are seldom recounted. Until then, overestimate.
            let is_first = self.added.len() >= PATHS_MAX || self.added.insert(path.clone());
            if let Some(lack) = self.paths.get_mut(above).filter(|_| is_first) {
                lack.amount.add(*amount);
            }
            self.miscounted.insert(Arc::from(above));
            return;
        }
        if *tree {
            since = since.min(self.forget_below(path).unwrap_or(now));
        }
        let pace = self.paces.get(path).map(|pace| pace.sent + pace.pause);
        let held = pace.filter(|until| *until > now);
        let new = BacklogEntry { since, sequence, tree: *tree, amount: *amount, held };
        let lack = self.paths.entry(path.clone()).or_insert(new);
        if lack.sequence <= covered {
            lack.sequence = sequence;
        }
        lack.since = lack.since.min(since);
        lack.tree |= tree;
        if lack.tree == *tree {
            lack.amount = *amount;
        } else {
            // Recount later: a change to a directory's mode does not give its contents' size.
            self.miscounted.insert(path.clone());
        }
        if self.paths.len() + self.moves.len() > PATHS_MAX {
            self.lose(sequence, now);
        }
    }

    /// Takes the paths that are to be counted again.
    pub(super) fn miscounted(&mut self) -> impl Iterator<Item = Arc<Path>> {
        self.added.clear();
        let all = std::mem::take(&mut self.miscounted);
        all.into_iter().filter(|path| self.paths.contains_key(path))
    }

    /// Sets the size of a directory's entry.
    pub(super) fn counted(&mut self, path: &Path, amount: Amount) {
        if let Some(lack) = self.paths.get_mut(path).filter(|lack| lack.tree) {
            lack.amount = amount;
        }
    }

    /// Removes the entries below a directory. Returns the time of their oldest change.
    fn forget_below(&mut self, path: &Path) -> Option<Instant> {
        let below = self.paths.range::<Path, _>((Excluded(path), Unbounded));
        let below = below.take_while(|(other, _)| other.starts_with(path));
        let below: Vec<Arc<Path>> = below.map(|(path, _)| path.clone()).collect();
        below.iter().filter_map(|path| self.paths.remove(path)).map(|lack| lack.since).min()
    }

    /// When the next batch is due; `None`: not before another event. Changes up to `urgent` are due
    /// at once.
    pub(super) fn due(&self, urgent: u64) -> Option<Instant> {
        if self.flight.is_some() {
            return None;
        }
        let covered = self.covered();
        let due = |lack: &BacklogEntry| match lack.held {
            _ if lack.sequence <= urgent => lack.since,
            Some(held) => held,
            None => lack.since + GATHER,
        };
        let moves = self.moves.first().map(|first| match first.sequence <= urgent {
            true => first.since,
            false => first.since + GATHER,
        });
        let whole = self.whole.as_ref().filter(|whole| whole.begun.is_none());
        let paths = self.paths.values().filter(|lack| lack.sequence > covered).map(due);
        paths.chain(moves).chain(whole.map(|whole| whole.wanted)).min()
    }

    /// Marks a pending comparison as requested. Returns true if the request must be sent now.
    pub(super) fn request_comparison(&mut self, begun: StartTime) -> bool {
        let whole = self.whole.as_mut().filter(|whole| whole.begun.is_none());
        whole.map(|whole| whole.begun = Some(begun)).is_some()
    }

    /// The paths that no comparison covers.
    fn pending(&self) -> impl Iterator<Item = (&Arc<Path>, &BacklogEntry)> {
        self.paths.iter().filter(|(_, lack)| lack.sequence > self.covered())
    }

    /// The changes that are not in a batch yet; `None`: some were missed.
    pub(super) fn changes(&self) -> Option<Vec<ChangedPath>> {
        let renamed = self.moves.iter().map(|moved| (&moved.from, true));
        let all = self.pending().map(|(path, lack)| (path, lack.tree)).chain(renamed);
        let all = all.map(|(path, tree)| ChangedPath { path: path.to_path_buf(), tree });
        (self.unannounced() != Some(0)).then(|| all.collect())
    }

    /// The big files that took long to send a moment ago, and have changed again.
    pub(super) fn resting_big_files(&self, urgent: u64, now: Instant) -> Vec<Arc<Path>> {
        let is_slow = |path: &Path| self.paces.get(path).is_some_and(|pace| pace.pause >= SLOW);
        let big =
            self.pending().filter(|(path, it)| is_slow(path) && !it.tree && it.amount.bytes > BIG);
        big.filter(|(_, it)| it.rests(urgent, now)).map(|(path, _)| path.clone()).collect()
    }

    /// Takes the changes for a cut, except those that it `skips`. Returns whether all have fitted.
    pub(super) fn take_all(&mut self, skips: &dyn Fn(&Path) -> bool) -> (Vec<InFlightPath>, bool) {
        let begun = StartTime::now();
        let mut handed = self.hand_moves(begun);
        if self.moves.is_empty() {
            self.hand_paths(&mut handed, skips, begun);
        }
        // Only append here, for speed: the longer a cut takes, the more likely a write disturbs it.
        self.number += 1;
        let flight = self.flight.get_or_insert_default();
        flight.number = self.number;
        flight.handed.extend_from_slice(&handed);
        (handed, self.moves.is_empty() && self.pending().all(|(path, _)| skips(path)))
    }

    /// Adds to what the receiver stages, as a new batch. All of it is missing until the commit.
    pub(super) fn add_to_flight(&mut self, handed: Vec<InFlightPath>) {
        let mut all: BTreeMap<Arc<Path>, InFlightPath> = BTreeMap::new();
        for mut one in self.flight.take().into_iter().flat_map(|it| it.handed).chain(handed) {
            match all.get(&one.path) {
                // A change to a directory's mode must not replace the entry for its subtree.
                Some(earlier) if earlier.tree && !one.tree && one.version.is_none() => continue,
                Some(earlier) => (one.since, one.sequence) = (earlier.since, earlier.sequence),
                None if all.len() >= PATHS_MAX => continue,
                None => {}
            }
            all.insert(one.path.clone(), one);
        }
        self.number += 1;
        self.flight =
            Some(InFlightBatch { number: self.number, handed: all.into_values().collect() });
    }

    /// Whether the receiver knows of every comparison that has to precede its commit.
    pub(super) fn allow_commit(&mut self) -> bool {
        self.written.retain(|path| self.paths.contains_key(path));
        let Some(whole) = &mut self.whole else { return true };
        whole.busy &= whole.begun.is_none();
        whole.begun.is_some()
    }

    /// Takes the pending renames, in their original order, for the start of a batch.
    fn hand_moves(&mut self, begun: StartTime) -> Vec<InFlightPath> {
        let mut names = 0;
        let fits = |moved: &&Move| {
            names += moved.from.as_os_str().len() + moved.to.as_os_str().len();
            names <= NAMES_MAX / 2
        };
        let count = self.moves.iter().take(ENTRIES_MAX / 2).take_while(fits).count();
        let mut handed = Vec::new();
        for Move { from, to, since, sequence } in
            self.moves.drain(..count.max(1).min(self.moves.len()))
        {
            let lack = self.paths.remove(&to);
            let tree = lack.as_ref().is_some_and(|lack| lack.tree);
            let amount = lack.map(|lack| lack.amount).unwrap_or_default();
            let from = Some(from);
            handed.push(InFlightPath {
                path: to,
                tree,
                from,
                amount,
                version: None,
                begun,
                since,
                sequence,
            });
        }
        handed
    }

    /// Adds changed paths, continuing after the last batch so that a busy path cannot starve
    /// others.
    fn hand_paths(
        &mut self,
        handed: &mut Vec<InFlightPath>,
        skips: &dyn Fn(&Path) -> bool,
        begun: StartTime,
    ) {
        let covered = self.covered();
        let last = self.last.clone();
        let mut names = 0;
        let fits = |(path, _): &(&Arc<Path>, &BacklogEntry)| {
            names += path.as_os_str().len();
            names <= NAMES_MAX / 2
        };
        let after = |path: &Arc<Path>| last.as_ref().is_none_or(|last| path > last);
        let behind = self.paths.iter().filter(|(path, _)| after(path));
        let before = self.paths.iter().filter(|(path, _)| !after(path));
        let mut due = behind
            .chain(before)
            .filter(|(path, lack)| lack.sequence > covered && !skips(path))
            .peekable();
        let room = ENTRIES_MAX - handed.len();
        let first = due.peek().map(|(path, _)| (*path).clone());
        let mut taken: Vec<Arc<Path>> =
            due.take(room).take_while(fits).map(|(path, _)| path.clone()).collect();
        if taken.is_empty() && handed.is_empty() {
            taken.extend(first);
        }
        if self.paces.len() >= PACES_MAX {
            self.paces.retain(|_, pace| !pace.is_calm(begun.at));
        }
        for path in taken {
            let Some(lack) = self.paths.remove(&path) else { continue };
            let BacklogEntry { since, sequence, tree, amount, .. } = lack;
            self.pace(&path, begun.at);
            self.last = Some(path.clone());
            handed.push(InFlightPath {
                path,
                tree,
                from: None,
                amount,
                version: None,
                begun,
                since,
                sequence,
            });
        }
    }

    /// Records that a path is sent, and doubles its pause if it was also sent recently.
    fn pace(&mut self, path: &Arc<Path>, now: Instant) {
        let before = self.paces.get(path).filter(|pace| !pace.is_calm(now));
        let pause = before.map_or(PAUSES.first, |pace| PAUSES.after(pace.pause));
        if before.is_some() || self.paces.len() < PATHS_MAX {
            self.paces.insert(path.clone(), PathThrottle { sent: now, pause });
        }
    }

    /// The batch in flight, if an acknowledgement of `number` covers it.
    pub(super) fn flight(&self, number: u64) -> Option<&InFlightBatch> {
        self.flight.as_ref().filter(|flight| flight.number <= number)
    }

    /// Records that the batch in flight has arrived.
    pub(super) fn arrived(&mut self) {
        let (sent, handed) =
            (Instant::now(), self.flight.take().into_iter().flat_map(|it| it.handed));
        for big in handed.filter(|it| !it.tree && it.amount.bytes > BIG) {
            let pause = (big.begun.at.elapsed() * 2).clamp(PAUSES.first, BIG_PAUSE_MAX);
            if let Some(lack) = self.paths.get_mut(&big.path) {
                lack.held = Some(sent + pause);
            }
            self.paces.insert(big.path, PathThrottle { sent, pause });
        }
    }

    /// Notes what the receiver's comparison has left to fetch.
    pub(super) fn progressed(&mut self, left: Amount) {
        let whole = self.whole.as_mut().filter(|whole| whole.begun.is_some());
        // Ignore a count of zero: the last files are missing until they are on the receiver's disk.
        if let Some(whole) = whole.filter(|_| left.files > 0) {
            whole.left = Some(left);
        }
    }

    /// Records that the receiver has finished a full comparison. Returns its start time, if known.
    pub(super) fn compared(&mut self) -> Option<StartTime> {
        if let Some(whole) = self.whole.as_mut().filter(|whole| whole.busy) {
            whole.busy = false;
            return None;
        }
        let whole = self.whole.take_if(|whole| whole.begun.is_some())?;
        self.paths.retain(|_, lack| lack.sequence > whole.upto);
        self.moves.retain(|moved| moved.sequence > whole.upto);
        whole.begun
    }

    /// Whether everything that the receiver lacks is known.
    pub(super) fn is_known(&self) -> bool {
        self.whole.as_ref().is_none_or(|whole| whole.since.is_none())
    }

    /// Whether the receiver has everything up to this change.
    pub(super) fn has_all(&self, sequence: u64) -> bool {
        let flight = self.flight.iter().flat_map(|flight| &flight.handed);
        let lacked = self.paths.values().map(|lack| lack.sequence);
        let lacked = lacked.chain(self.moves.iter().map(|moved| moved.sequence));
        self.is_known()
            && lacked.chain(flight.map(|handed| handed.sequence)).all(|it| it > sequence)
    }

    /// The number of the oldest change that has not been announced.
    pub(super) fn unannounced(&self) -> Option<u64> {
        if self.whole.as_ref().is_some_and(|whole| whole.begun.is_none()) {
            return Some(0);
        }
        let paths = self.paths.values().map(|lack| lack.sequence);
        let all = paths.chain(self.moves.iter().map(|moved| moved.sequence));
        all.filter(|sequence| *sequence > self.covered()).min()
    }

    /// The paths that the receiver lacks, each with its size and the time since it is missing.
    pub(super) fn list(&self) -> impl Iterator<Item = (&Path, u64, Instant)> {
        let flight = self.flight.iter().flat_map(|flight| &flight.handed);
        let flight = flight.filter(|handed| !self.paths.contains_key(&handed.path));
        let flight = flight.map(|handed| (&*handed.path, handed.amount.bytes, handed.since));
        flight.chain(self.paths.iter().map(|(path, lack)| (&**path, lack.amount.bytes, lack.since)))
    }

    /// Whether all pending changes have been announced to the receiver.
    pub(super) fn is_all_announced(&self) -> bool {
        self.whole.is_none() && self.paths.is_empty() && self.moves.is_empty()
    }

    /// The time of the oldest missing change, and the known amount of missing data.
    pub(super) fn sum(&self) -> (Option<Instant>, Amount) {
        let mut oldest = self.whole.as_ref().and_then(|whole| whole.since);
        let left = self.whole.as_ref().and_then(|whole| whole.left);
        let mut sum = left.or(self.whole.as_ref().map(|whole| whole.amount)).unwrap_or_default();
        let besides = |lack: &BacklogEntry| match left {
            Some(_) if lack.sequence <= self.covered() => Amount::default(),
            _ => lack.amount,
        };
        let flight = self.flight.iter().flat_map(|flight| &flight.handed);
        // A file that has changed again counts once.
        let flight = flight.map(|it| match !it.tree && self.paths.contains_key(&it.path) {
            true => (it.since, Amount::default()),
            false => (it.since, it.amount),
        });
        let lacked = self.paths.values().map(|lack| (lack.since, besides(lack)));
        for (since, amount) in flight.chain(lacked) {
            oldest = Some(oldest.map_or(since, |oldest| oldest.min(since)));
            sum.add(amount);
        }
        (oldest, sum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{ChangeBatch, ChangeEntry, LINE_MAX, WirePath};

    fn changed(path: &str) -> NoticedChange {
        let amount = Amount { files: 1, bytes: 10 };
        NoticedChange { path: Arc::from(Path::new(path)), tree: false, from: None, amount }
    }

    fn later(seconds: u64) -> StartTime {
        let mut begun = StartTime::now();
        begun.at += Duration::from_secs(seconds);
        begun
    }

    /// Takes a cut, if one is due.
    fn cut(lacks: &mut Backlog, begun: StartTime) -> Option<Vec<InFlightPath>> {
        lacks.due(0).filter(|due| *due <= begun.at)?;
        let (handed, _) = lacks.take_all(&|_| false);
        lacks.add_to_flight(handed.clone());
        Some(handed)
    }

    fn fetch(lacks: &mut Backlog, begun: StartTime) -> Vec<String> {
        cut(lacks, begun).iter().flatten().map(|one| one.path.display().to_string()).collect()
    }

    #[test]
    fn more_paths_than_fit_are_a_comparison() {
        let (mut lacks, now) = (Backlog::default(), Instant::now());
        for number in 0..=PATHS_MAX as u64 {
            lacks.note(&changed(&format!("/srv/{number}")), number + 1, now);
        }
        assert!(lacks.paths.is_empty() && !lacks.is_known());
        let count = PATHS_MAX as u64 + 1;
        assert_eq!(lacks.sum().1, Amount { files: count, bytes: count * 10 });
        assert!(lacks.request_comparison(later(0)));
        // Changes made during the comparison are sent separately.
        lacks.note(&changed("/srv/new"), count + 1, now);
        assert_eq!(fetch(&mut lacks, later(1)), ["/srv/new"]);
        assert!(lacks.allow_commit());
        assert!(lacks.compared().is_some() && lacks.is_known());
        assert!(!lacks.has_all(count + 1), "it is under way");
        lacks.arrived();
        assert!(lacks.has_all(count + 1));
    }

    #[test]
    fn what_comes_into_a_new_directory_is_missing_before_anybody_counts() {
        let (mut lacks, now) = (Backlog::default(), Instant::now());
        let empty = Amount { files: 1, bytes: 0 };
        lacks.note(&NoticedChange { tree: true, amount: empty, ..changed("/srv/new") }, 1, now);
        for name in ["/srv/new/a", "/srv/new/deep/b", "/srv/new/a"] {
            lacks.note(&changed(name), 2, now);
        }
        assert_eq!(lacks.sum().1, Amount { files: 3, bytes: 20 });
        let new = Path::new("/srv/new");
        assert_eq!(lacks.miscounted().collect::<Vec<_>>(), [Arc::from(new)]);
        lacks.counted(new, Amount { files: 4, bytes: 20 });
        lacks.note(&changed("/srv/new/c"), 3, now);
        assert_eq!(lacks.sum().1, Amount { files: 5, bytes: 30 });
        assert_eq!(fetch(&mut lacks, later(1)), ["/srv/new"]);
    }

    #[test]
    fn a_comparison_that_began_before_covers_nothing() {
        let mut lacks = Backlog::default();
        lacks.begin(1, false, StartTime::now());
        assert!(!lacks.is_known());
        lacks.lose(2, later(10).at);
        assert!(lacks.request_comparison(later(10)));
        assert!(lacks.compared().is_none() && !lacks.is_known(), "that was the first one");
        assert!(lacks.compared().is_some() && lacks.is_known());
        // A requested comparison leaves the backlog known.
        lacks.note(&changed("/srv/a"), 3, later(10).at);
        lacks.compare(later(10).at);
        assert!(lacks.is_known() && !lacks.has_all(3));
        assert!(lacks.request_comparison(later(11)));
        assert_eq!(fetch(&mut lacks, later(11)), ["/srv/a"]);
        lacks.arrived();
        assert!(lacks.has_all(3));
    }

    #[test]
    fn a_batch_fits_into_a_line_with_any_file_names() {
        let mut lacks = Backlog::default();
        let now = Instant::now();
        for number in 0..3000 {
            let name = format!("/{}/{number:05}", "\u{1}".repeat(4000));
            let from = Some(Arc::from(Path::new(&format!("{name}x"))));
            let moved = NoticedChange { from: from.filter(|_| number % 2 == 0), ..changed(&name) };
            lacks.note(&moved, number + 1, now);
        }
        let mut count = 0;
        while let Some(handed) = cut(&mut lacks, later(60)) {
            let entry = |one: &InFlightPath| ChangeEntry {
                path: WirePath::from(&*one.path),
                tree: true,
                from: one.from.as_deref().map(WirePath::from),
                ..ChangeEntry::default()
            };
            let entries: Vec<ChangeEntry> = handed.iter().map(entry).collect();
            count += entries.len();
            let line = serde_json::to_string(&ChangeBatch { entries, ..ChangeBatch::default() })
                .expect("written");
            assert!((line.len() as u64) < LINE_MAX, "{} bytes", line.len());
            lacks.arrived();
        }
        assert_eq!(count, 3000);
    }

    #[test]
    fn lost_changes_are_announced_again() {
        let (mut lacks, now) = (Backlog::default(), Instant::now());
        lacks.note(&changed("/srv/a"), 1, now);
        assert_eq!(fetch(&mut lacks, later(1)), ["/srv/a"]);
        assert!(cut(&mut lacks, later(2)).is_none(), "one after the other");
        // After a broken connection, the next session's comparison finds the missing change.
        lacks.begin(2, true, later(3));
        assert_eq!((lacks.sum(), lacks.has_all(1)), ((Some(now), changed("").amount), false));
        assert!(cut(&mut lacks, later(4)).is_none());
        assert!(lacks.allow_commit());
        assert!(lacks.compared().is_some() && lacks.has_all(1));
        assert_eq!(lacks.sum(), (None, Amount::default()));
    }
}
