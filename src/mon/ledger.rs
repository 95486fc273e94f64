//! The state that no node may lose: the state of each service, what people have switched off or
//! acknowledged, which alerts are pending, and the history.
//!
//! Every node has all of it, as entries under keys. Each change gets a stamp that is higher than
//! every stamp that its node has seen, and of two entries the one with the higher stamp counts: so
//! the nodes come to the same ledger in whatever order they hear of changes.
use super::alert::Alert;
use super::now::MonTime;
use super::service_state::ServiceRecord;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// So many alerts that were sent are kept, and so many outages.
const ALERTS_KEPT: usize = 2000;
const OUTAGES_KEPT: usize = 5000;
/// Seconds for which alerts are kept.
const KEPT_FOR: u64 = 92 * 86_400;
/// So many bytes of alerts may wait to be sent: of one service, and of all.
const SERVICE_DEBT_MAX: usize = 256 << 10;
const DEBT_MAX: usize = 8 << 20;
/// After so many changes it is looked what can be forgotten.
const TIDY_AFTER: u64 = 500;
/// The switch whose time says from when on all outages are known.
pub(super) const FORGOTTEN: &str = "forgotten";

/// One entry.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct LedgerEntry {
    stamp: u64,
    /// The node that wrote it.
    by: String,
    item: LedgerItem,
    /// Which change of this node's ledger it was.
    #[serde(skip)]
    number: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum LedgerItem {
    /// Under `course WATCH SERVICE`.
    Course(Box<ServiceRecord>),
    /// Under `watch WATCH`, `service WATCH SERVICE`, `host HOST`, `ack WATCH SERVICE`, `stopped`.
    Switch(AdminFlag),
    /// Under `seen WATCH SERVICE NODE`: the exit code and the output of one node's monitor.
    Seen(i32, String),
    /// Under `alert` and its first stamp.
    Alert(Box<Alert>),
    /// Under `outage` and its stamp.
    Outage(WatchDowntime),
}

/// Somebody has disabled something, or has acknowledged it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct AdminFlag {
    pub(super) on: bool,
    /// When, in seconds since 1970.
    pub(super) time: u64,
    /// Who, and why.
    pub(super) text: String,
    /// Of an acknowledgement: [`Course::trouble`].
    pub(super) trouble: u64,
}

/// A time in which a service failed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WatchDowntime {
    pub(super) watch: String,
    pub(super) service: String,
    pub(super) from: u64,
    pub(super) to: u64,
    /// Seconds between two questions: so exact are both times.
    pub(super) interval: u64,
    pub(super) summary: String,
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    node: String,
    entries: BTreeMap<String, LedgerEntry>,
    /// Their keys by the numbers of their changes.
    order: BTreeMap<u64, String>,
    /// The keys of the alerts that are not sent yet.
    owed: BTreeSet<String>,
    /// About how many bytes these have, for each service that has some.
    debts: BTreeMap<String, usize>,
    /// The highest stamp.
    clock: u64,
    /// Counts the changes.
    pub(super) changes: u64,
    /// Counts those that matter.
    pub(super) events: u64,
    /// When it was tidied last, by that count.
    tidied: u64,
    /// It differs from what is on the disk in a way that matters.
    pub(super) unsaved: bool,
    /// A switch has changed since somebody has looked.
    pub(super) switched: bool,
}

impl Ledger {
    pub(super) fn new(node: &str) -> Ledger {
        Ledger { node: node.to_owned(), ..Ledger::default() }
    }

    /// Its file in the companion's directory.
    pub(super) fn file(place: &Path) -> PathBuf {
        place.join("ledger")
    }

    /// What was kept there. Each entry has a line: what cannot be read is all that is lost.
    pub(super) fn read(node: &str, place: &Path) -> Ledger {
        let mut ledger = Ledger::new(node);
        let text = std::fs::read(Ledger::file(place)).unwrap_or_default();
        text.split(|byte| *byte == b'\n').for_each(|line| ledger.merge(line));
        ledger.unsaved = false;
        ledger
    }

    /// The lines of the entries that have changed after this change, oldest first, until they have
    /// more than `most` bytes; and the number of the last change that is among them. `known_to`:
    /// without what this node has written.
    pub(super) fn lines(&self, after: u64, known_to: Option<&str>, most: usize) -> (Vec<u8>, u64) {
        let fresh = self.order.range(after + 1..);
        let fresh = fresh.filter_map(|(_, key)| self.entries.get_key_value(key));
        let mut lines = Vec::new();
        for pair in fresh.filter(|(_, entry)| Some(entry.by.as_str()) != known_to) {
            lines.extend(serde_json::to_vec(&pair).unwrap_or_default());
            lines.push(b'\n');
            if lines.len() > most {
                return (lines, pair.1.number);
            }
        }
        (lines, self.changes)
    }

    /// Takes one of these lines, if it is newer than what is known.
    pub(super) fn merge(&mut self, line: &[u8]) {
        let Ok((key, entry)) = serde_json::from_slice::<(String, LedgerEntry)>(line) else {
            return;
        };
        let rank = |entry: &LedgerEntry| (entry.stamp, entry.by.clone());
        if self.entries.get(&key).is_none_or(|known| rank(known) < rank(&entry)) {
            self.insert(key, entry);
        }
    }

    pub(super) fn put(&mut self, key: String, item: LedgerItem, now: &MonTime) {
        let stamp = self.next_stamp(now);
        self.insert(key, LedgerEntry { stamp, by: self.node.clone(), item, number: 0 });
    }

    /// Adds an entry of the history. Keys are in the order of time, and no other node has the same.
    pub(super) fn add(&mut self, item: LedgerItem, now: &MonTime) {
        let kind = if matches!(item, LedgerItem::Alert(_)) { "alert" } else { "outage" };
        self.put(format!("{kind} {:020} {}", self.next_stamp(now), self.node), item, now);
    }

    fn next_stamp(&self, now: &MonTime) -> u64 {
        self.clock.saturating_add(1).max(now.wall.saturating_mul(1000))
    }

    fn insert(&mut self, key: String, mut entry: LedgerEntry) {
        self.clock = self.clock.max(entry.stamp);
        self.changes += 1;
        entry.number = self.changes;
        let matters = match (&entry.item, self.get(&key)) {
            (LedgerItem::Course(course), Some(LedgerItem::Course(before))) => {
                course.matters_after(before)
            }
            (item, _) => !matches!(item, LedgerItem::Seen(..)),
        };
        (self.unsaved, self.events) = (self.unsaved || matters, self.events + u64::from(matters));
        self.switched |= matches!(entry.item, LedgerItem::Switch(_));
        if let Some((service, bytes)) = self.get(&key).and_then(debt) {
            let left = self.debts.remove(&service).unwrap_or(0).saturating_sub(bytes);
            self.debts.extend((left > 0).then_some((service, left)));
            self.owed.remove(&key);
        }
        if let Some((service, bytes)) = debt(&entry.item) {
            *self.debts.entry(service).or_default() += bytes;
            self.owed.insert(key.clone());
        }
        self.order.insert(entry.number, key.clone());
        if let Some(before) = self.entries.insert(key, entry) {
            self.order.remove(&before.number);
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&LedgerItem> {
        self.entries.get(key).map(|entry| &entry.item)
    }

    /// `name`: `WATCH SERVICE`.
    pub(super) fn course(&self, name: &str) -> Option<&ServiceRecord> {
        let LedgerItem::Course(course) = self.get(&["course ", name].concat())? else {
            return None;
        };
        Some(course)
    }

    /// A switch, if it is on.
    pub(super) fn switch(&self, key: &str) -> Option<&AdminFlag> {
        let LedgerItem::Switch(switch) = self.get(key)? else { return None };
        Some(switch).filter(|switch| switch.on)
    }

    /// The entries whose keys begin with this word, each with the rest of its key.
    pub(super) fn all(&self, word: &str) -> impl DoubleEndedIterator<Item = (&str, &LedgerItem)> {
        let skip = word.len() + 1;
        let all = self.entries.range(format!("{word} ")..format!("{word}!"));
        all.map(move |(key, entry)| (&key[skip..], &entry.item))
    }

    /// The history of alerts, oldest first.
    pub(super) fn alerts(&self) -> impl DoubleEndedIterator<Item = &Alert> {
        self.all("alert").filter_map(|(_, item)| match item {
            LedgerItem::Alert(alert) => Some(&**alert),
            _ => None,
        })
    }

    /// The outages that are over, oldest first.
    pub(super) fn outages(&self) -> impl Iterator<Item = &WatchDowntime> {
        self.all("outage").filter_map(|(_, item)| match item {
            LedgerItem::Outage(outage) => Some(outage),
            _ => None,
        })
    }

    /// The alerts that are not sent yet, oldest first, each with its key.
    pub(super) fn owed(&self) -> impl Iterator<Item = (&String, &Alert)> {
        self.owed.iter().filter_map(|key| match self.get(key)? {
            LedgerItem::Alert(alert) => Some((key, &**alert)),
            _ => None,
        })
    }

    /// Whether one more alert of this service may wait. One that floods leaves room for the others.
    pub(super) fn has_room_for(&self, service: &str) -> bool {
        self.debts.get(service).is_none_or(|bytes| *bytes < SERVICE_DEBT_MAX)
            && self.debts.values().sum::<usize>() < DEBT_MAX
    }

    /// Forgets the oldest history, now and then. Each node does that for itself.
    pub(super) fn tidy(&mut self, now: &MonTime) {
        if self.changes - self.tidied < TIDY_AFTER {
            return;
        }
        self.tidied = self.changes;
        let mut alerts = (self.all("alert").count() - self.owed.len()).saturating_sub(ALERTS_KEPT);
        let mut outages = self.all("outage").count().saturating_sub(OUTAGES_KEPT);
        let excess = |count: &mut usize| count.checked_sub(1).map(|less| *count = less).is_some();
        let mut forgotten = None;
        self.entries.retain(|_, entry| {
            let is_old = now.since(entry.stamp / 1000) > KEPT_FOR;
            match &entry.item {
                LedgerItem::Alert(alert) => {
                    alert.owed_by.is_some() || !(excess(&mut alerts) || is_old)
                }
                LedgerItem::Outage(outage) if excess(&mut outages) => {
                    forgotten = forgotten.max(Some(outage.to));
                    false
                }
                LedgerItem::Seen(..) => !is_old,
                LedgerItem::Outage(_) | LedgerItem::Switch(_) | LedgerItem::Course(_) => true,
            }
        });
        self.order.retain(|_, key| self.entries.contains_key(key));
        let known = self.switch(FORGOTTEN).map_or(0, |switch| switch.time);
        if let Some(time) = forgotten.filter(|time| *time > known) {
            let switch = AdminFlag { on: true, time, ..AdminFlag::default() };
            self.put(FORGOTTEN.to_owned(), LedgerItem::Switch(switch), now);
        }
    }
}

/// Of an alert that is owed: its `WATCH SERVICE`, and about how many bytes it has.
fn debt(item: &LedgerItem) -> Option<(String, usize)> {
    let LedgerItem::Alert(alert) = item else { return None };
    alert.owed_by.as_ref().map(|_| (format!("{} {}", alert.watch, alert.service), alert.bytes()))
}

impl WatchDowntime {
    /// Its line in mon's log of downtimes.
    pub(super) fn line(&self) -> String {
        let WatchDowntime { watch, service, from, to, interval, summary } = self;
        format!("{to} {watch} {service} {from} {} {interval} {summary}", to.saturating_sub(*from))
    }
}
