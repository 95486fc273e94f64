//! The ledger of writes acknowledged to clients, and the invariant that such a write is served from
//! then on. If it was unsent at an unplanned takeover or made on the losing side of a split, it is
//! saved and reported instead.
use std::collections::BTreeMap;

/// The names and contents of the files on one disk. Each write has unique contents.
pub(super) type Disk = BTreeMap<String, String>;

/// An upload or a deletion.
#[derive(Debug)]
struct Write {
    name: String,
    /// The new contents, or `None` for a deletion.
    text: Option<String>,
    /// The writes that overwrote it. There can be two after a split.
    replaced_by: Vec<usize>,
    /// The write is allowed to be missing from the served files.
    excused: bool,
    /// Every disk that had the write was wiped.
    destroyed: bool,
}

/// All writes since the last check.
#[derive(Debug, Default)]
pub(super) struct Ledger(Vec<Write>);

impl Ledger {
    /// Creates a ledger from the files that are currently served.
    pub(super) fn of(disk: &Disk) -> Ledger {
        let mut ledger = Ledger::default();
        disk.iter().for_each(|(name, text)| ledger.push(name, Some(text), false));
        ledger
    }

    fn push(&mut self, name: &str, text: Option<&str>, excused: bool) {
        let (name, text) = (name.to_owned(), text.map(str::to_owned));
        self.0.push(Write { name, text, replaced_by: Vec::new(), excused, destroyed: false });
    }

    /// Whether `disk` has this write, or a later write that replaced it.
    fn is_on(&self, write: &Write, disk: &Disk) -> bool {
        disk.get(&write.name) == write.text.as_ref()
            || write.replaced_by.iter().any(|later| self.is_on(&self.0[*later], disk))
    }

    /// The writes that none of these disks has.
    fn missing(&self, disks: &[&Disk]) -> Vec<usize> {
        let lacks =
            |write: &Write| !write.destroyed && !disks.iter().any(|it| self.is_on(write, it));
        (0..self.0.len()).filter(|index| lacks(&self.0[*index])).collect()
    }

    /// Records that a node with this disk serves without its peer. The writes that it lacks are
    /// excused.
    pub(super) fn taken_over(&mut self, disk: &Disk) {
        self.missing(&[disk]).into_iter().for_each(|index| self.0[index].excused = true);
    }

    /// Records that a node was wiped. `left` and `saved` are the other node's files and conflict
    /// copies.
    pub(super) fn wiped(&mut self, left: &Disk, saved: &[String]) {
        for index in self.missing(&[left]) {
            let write = &mut self.0[index];
            write.destroyed = !write.text.as_ref().is_some_and(|text| saved.contains(text));
            write.excused = true;
        }
    }

    /// Stops tracking a file, whose state is unknown after a failed write.
    pub(super) fn forget(&mut self, name: &str) {
        self.0.iter_mut().filter(|it| it.name == name).for_each(|it| it.destroyed = true);
    }

    /// Records an acknowledged write. `before` and `after` are the serving node's files before and
    /// after the write.
    pub(super) fn acknowledge(
        &mut self,
        (name, text): (&str, Option<&str>),
        [before, after]: [&Disk; 2],
        side: Side,
    ) -> Result<(), String> {
        let mut missing = self.missing(&[before, after]);
        if side == Side::Together {
            // The node may have got the newest version only after `before` was read.
            missing.retain(|index| self.0[*index].name != name && !self.0[*index].excused);
            if let Some(index) = missing.first() {
                return Err(format!("a node serves without {:?}", self.0[*index]));
            }
        }
        for index in missing.iter().filter(|_| side == Side::Apart) {
            self.0[*index].excused = true;
        }
        let next = self.0.len();
        for write in self.0.iter_mut().filter(|it| it.name == name) {
            if side == Side::Together && write.replaced_by.is_empty()
                || write.text.as_ref() == before.get(name)
            {
                write.replaced_by.push(next);
            }
        }
        self.push(name, text, !missing.is_empty() || side == Side::Reinstalled);
        Ok(())
    }

    /// Checks the served files after all faults have been repaired. Returns the number of writes
    /// that exist only as conflict copies, which must be reported.
    pub(super) fn check(&self, served: &Disk, saved: &[String]) -> Result<usize, String> {
        let mut conflicts = 0;
        for write in self.missing(&[served]).into_iter().map(|index| &self.0[index]) {
            // The write that replaced this one may have been lost, and is checked separately.
            let is_moot =
                |later: &usize| self.0[*later].excused && !served.contains_key(&write.name);
            if !write.excused && !write.replaced_by.iter().any(is_moot) {
                return Err(format!("{write:?} is not served, but {:?}", served.get(&write.name)));
            }
            match &write.text {
                Some(text) if saved.contains(text) => conflicts += 1,
                Some(_) if write.replaced_by.is_empty() => {
                    return Err(format!("{write:?} is neither served nor saved"));
                }
                _ => {}
            }
        }
        Ok(conflicts)
    }
}

/// The cluster's state as seen by the node that acknowledges a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    /// The nodes have heard each other since the last check, or were off together.
    Together,
    /// The nodes have lost contact since the last check.
    Apart,
    /// The node was wiped, and has not received the files yet.
    Reinstalled,
}

#[test]
fn the_ledger_finds_a_reverted_and_a_lost_write() {
    let disk = |text: &str| Disk::from([("a".to_owned(), text.to_owned())]);
    let (old, new) = (disk("old"), disk("new"));
    let mut ledger = Ledger::of(&old);
    ledger.acknowledge(("a", Some("new")), [&old, &new], Side::Together).expect("in order");
    assert_eq!(ledger.check(&new, &[]), Ok(0));
    assert!(ledger.check(&old, &["new".to_owned()]).is_err_and(|why| why.contains("not served")));
    ledger.taken_over(&old);
    assert!(ledger.check(&old, &[]).is_err_and(|why| why.contains("neither")));
    assert_eq!(ledger.check(&old, &["new".to_owned()]), Ok(1));
}
