//! The replicated state: service records, disabled and acknowledged items, pending alerts, and the
//! history.
//!
//! Every node has a full copy of this last-writer-wins map. Each change gets a stamp higher than
//! any that its node has seen, and the higher stamp wins. So the nodes converge regardless of the
//! order in which they receive changes.
use super::alert::Alert;
use super::now::MonTime;
use super::service_state::ServiceRecord;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Limits of the history: sent alerts, and outages.
const ALERTS_KEPT: usize = 2000;
const OUTAGES_KEPT: usize = 5000;
/// The retention period for alerts, in seconds.
const KEPT_FOR: u64 = 92 * 86_400;
/// Limits for pending alerts: per service, and in total.
const SERVICE_PENDING_BYTES_MAX: usize = 256 << 10;
const PENDING_BYTES_MAX: usize = 8 << 20;
/// Number of changes between two prunings of the history.
const PRUNE_AFTER: u64 = 500;
/// Key of the flag whose time is the end of the newest pruned outage.
pub(super) const PRUNED_UNTIL: &str = "forgotten";
/// Key of the flag that stops all checks.
pub(super) const STOPPED: &str = "stopped";
/// The flag `unwatched SINCE KEY` has the end of a time in which the flag `KEY` stopped checks.
pub(super) const UNWATCHED: &str = "unwatched";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct LedgerEntry {
    stamp: u64,
    /// The node that wrote the entry.
    by: String,
    item: LedgerItem,
    /// The local value of [`Ledger::changes`] when it was inserted.
    #[serde(skip)]
    number: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum LedgerItem {
    /// A service's state, stored under the key `course WATCH SERVICE`.
    #[serde(rename = "Course")]
    Record(Box<ServiceRecord>),
    /// A flag, stored under the key `watch WATCH`, `service WATCH SERVICE`, `host HOST`, `ack WATCH
    /// SERVICE` or `stopped`.
    #[serde(rename = "Switch")]
    Flag(AdminFlag),
    /// The exit code and output of one node's monitor, stored under the key `seen WATCH SERVICE
    /// NODE`.
    Seen(i32, String),
    /// Under `alert STAMP NODE`.
    Alert(Box<Alert>),
    /// Under `outage STAMP NODE`.
    Outage(WatchDowntime),
}

/// An administrator's `disable` or `ack`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct AdminFlag {
    pub(super) on: bool,
    /// When it was set, in Unix seconds.
    pub(super) time: u64,
    /// The user and the reason.
    pub(super) text: String,
    /// For an acknowledgement, the [`ServiceRecord::failure_id`] that it applies to.
    #[serde(rename = "trouble")]
    pub(super) failure_id: u64,
}

/// A finished outage of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WatchDowntime {
    pub(super) watch: String,
    pub(super) service: String,
    pub(super) from: u64,
    pub(super) to: u64,
    /// The check interval in seconds, which is the precision of `from` and `to`.
    pub(super) interval: u64,
    pub(super) summary: String,
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    node: String,
    entries: BTreeMap<String, LedgerEntry>,
    /// The keys of `entries` by change number.
    order: BTreeMap<u64, String>,
    /// The keys of the alerts that are not sent yet.
    pending: BTreeSet<String>,
    /// Approximate size of the pending alerts, by service.
    pending_bytes: BTreeMap<String, usize>,
    /// The highest entry stamp seen so far.
    clock: u64,
    /// Incremented on every change.
    pub(super) changes: u64,
    /// Counts the changes that must be saved.
    pub(super) events: u64,
    /// The value of `changes` at the last pruning.
    pruned_at: u64,
    /// A change must be written to disk.
    pub(super) unsaved: bool,
    /// An [`AdminFlag`] has changed since the scheduler's last tick.
    pub(super) flags_changed: bool,
}

impl Ledger {
    pub(super) fn new(node: &str) -> Ledger {
        Ledger { node: node.to_owned(), ..Ledger::default() }
    }

    /// The path of the ledger file in the companion's directory.
    pub(super) fn file(directory: &Path) -> PathBuf {
        directory.join("ledger")
    }

    /// Loads the saved ledger. Each entry is one line, and damaged lines are skipped.
    pub(super) fn read(node: &str, directory: &Path) -> Ledger {
        let mut ledger = Ledger::new(node);
        let text = std::fs::read(Ledger::file(directory)).unwrap_or_default();
        text.split(|byte| *byte == b'\n').for_each(|line| ledger.merge(line));
        ledger.unsaved = false;
        ledger
    }

    /// Serialises the entries changed after change number `after`, oldest first, until they exceed
    /// `most` bytes. Skips those written by the node `known_to`. Also returns the number of the
    /// last change covered.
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

    /// Inserts a serialised entry, if it is newer than the local one.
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

    /// Adds a history entry, under a key that sorts by time and is unique in the cluster.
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
            (LedgerItem::Record(record), Some(LedgerItem::Record(before))) => {
                record.needs_saving(before)
            }
            (item, _) => !matches!(item, LedgerItem::Seen(..)),
        };
        (self.unsaved, self.events) = (self.unsaved || matters, self.events + u64::from(matters));
        self.flags_changed |= matches!(entry.item, LedgerItem::Flag(_));
        if let Some((service, bytes)) = self.get(&key).and_then(pending_size) {
            let left = self.pending_bytes.remove(&service).unwrap_or(0).saturating_sub(bytes);
            self.pending_bytes.extend((left > 0).then_some((service, left)));
            self.pending.remove(&key);
        }
        if let Some((service, bytes)) = pending_size(&entry.item) {
            *self.pending_bytes.entry(service).or_default() += bytes;
            self.pending.insert(key.clone());
        }
        self.order.insert(entry.number, key.clone());
        if let Some(before) = self.entries.insert(key, entry) {
            self.order.remove(&before.number);
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&LedgerItem> {
        self.entries.get(key).map(|entry| &entry.item)
    }

    /// The record of the service named `WATCH SERVICE`.
    pub(super) fn record(&self, name: &str) -> Option<&ServiceRecord> {
        let LedgerItem::Record(record) = self.get(&["course ", name].concat())? else {
            return None;
        };
        Some(record)
    }

    /// The flag under `key`, if it is on.
    pub(super) fn flag(&self, key: &str) -> Option<&AdminFlag> {
        let LedgerItem::Flag(flag) = self.get(key)? else { return None };
        Some(flag).filter(|flag| flag.on)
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

    /// The completed outages, oldest first.
    pub(super) fn outages(&self) -> impl Iterator<Item = &WatchDowntime> {
        self.all("outage").filter_map(|(_, item)| match item {
            LedgerItem::Outage(outage) => Some(outage),
            _ => None,
        })
    }

    /// The alerts that are not sent yet, oldest first, each with its key.
    pub(super) fn pending(&self) -> impl Iterator<Item = (&String, &Alert)> {
        self.pending.iter().filter_map(|key| match self.get(key)? {
            LedgerItem::Alert(alert) => Some((key, &**alert)),
            _ => None,
        })
    }

    /// Whether another alert can be queued. The limit per service keeps one from starving the rest.
    pub(super) fn has_room_for(&self, service: &str) -> bool {
        self.pending_bytes.get(service).is_none_or(|bytes| *bytes < SERVICE_PENDING_BYTES_MAX)
            && self.pending_bytes.values().sum::<usize>() < PENDING_BYTES_MAX
    }

    /// Periodically drops the oldest history. Deletions are not replicated.
    pub(super) fn prune(&mut self, now: &MonTime) {
        if self.changes - self.pruned_at < PRUNE_AFTER {
            return;
        }
        self.pruned_at = self.changes;
        let mut alerts =
            (self.all("alert").count() - self.pending.len()).saturating_sub(ALERTS_KEPT);
        let mut outages = self.all("outage").count().saturating_sub(OUTAGES_KEPT);
        let mut pauses = self.all(UNWATCHED).count().saturating_sub(OUTAGES_KEPT);
        let excess = |count: &mut usize| count.checked_sub(1).map(|less| *count = less).is_some();
        let mut pruned_until = None;
        self.entries.retain(|key, entry| {
            let is_old = now.since(entry.stamp / 1000) > KEPT_FOR;
            match &entry.item {
                LedgerItem::Alert(alert) => {
                    alert.pending_on.is_some() || !(excess(&mut alerts) || is_old)
                }
                LedgerItem::Outage(outage) if excess(&mut outages) => {
                    pruned_until = pruned_until.max(Some(outage.to));
                    false
                }
                LedgerItem::Flag(flag) if key.starts_with(UNWATCHED) && excess(&mut pauses) => {
                    pruned_until = pruned_until.max(Some(flag.time));
                    false
                }
                LedgerItem::Seen(..) => !is_old,
                LedgerItem::Outage(_) | LedgerItem::Flag(_) | LedgerItem::Record(_) => true,
            }
        });
        self.order.retain(|_, key| self.entries.contains_key(key));
        let known = self.flag(PRUNED_UNTIL).map_or(0, |flag| flag.time);
        if let Some(time) = pruned_until.filter(|time| *time > known) {
            let flag = AdminFlag { on: true, time, ..AdminFlag::default() };
            self.put(PRUNED_UNTIL.to_owned(), LedgerItem::Flag(flag), now);
        }
    }
}

/// The `WATCH SERVICE` and approximate size of a pending alert; `None` for other items.
fn pending_size(item: &LedgerItem) -> Option<(String, usize)> {
    let LedgerItem::Alert(alert) = item else { return None };
    alert.pending_on.as_ref().map(|_| (format!("{} {}", alert.watch, alert.service), alert.bytes()))
}

impl WatchDowntime {
    /// Formats the outage as a line of mon's downtime log.
    pub(super) fn line(&self) -> String {
        let WatchDowntime { watch, service, from, to, interval, summary } = self;
        format!("{to} {watch} {service} {from} {} {interval} {summary}", to.saturating_sub(*from))
    }
}

#[cfg(test)]
mod stored;
