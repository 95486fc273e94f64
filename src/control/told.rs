//! What the companions `sync` and `uplink` work by, and what they and `monitor` tell of their work.
use super::facts::Facts;
use super::protocol::{Answer, Request};
use super::watched::WatchesReport;
use super::words::Word;
use crate::config::{FileSync, UPLINK_CONDITION, Uplink};
use crate::core::time::Duration;
use crate::history::Journal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

/// What a companion has told holds for so long: it tells it again all ten seconds.
const HOLDS: std::time::Duration = std::time::Duration::from_secs(30);

/// Everything that the companion `sync` works by. It has secrets in it: it goes over the control
/// socket alone.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncSettings {
    /// True.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: String,
    /// All nodes.
    pub nodes: Vec<String>,
    /// What is carried.
    pub syncs: Vec<FileSync>,
    /// For each of them: the nodes that may own its group.
    pub members: Vec<Vec<String>>,
    /// Keys by which the nodes know each other when they are set up, each with its number; the
    /// first one seals. None: heartbeats are not sealed, either.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Where it keeps what must outlive a reboot.
    pub place: PathBuf,
    /// The runtime directory.
    pub runtime: PathBuf,
}

impl std::fmt::Debug for SyncSettings {
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}

/// Everything that the companion `uplink` works by.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkSettings {
    /// True.
    pub ok: bool,
    /// This node.
    pub node: String,
    /// The ways out of this node, best first.
    pub uplinks: Vec<Uplink>,
    /// The one that somebody wants to be used.
    pub by_hand: Option<String>,
}

/// What a node does with the files of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncRole {
    /// It owns the group, and sends.
    Sends,
    /// It receives from the owner.
    Receives,
    /// Nobody owns the group, or the owner is not reached.
    Waits,
}

/// The files of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncReport {
    /// The group.
    pub group: String,
    /// sends, receives or waits.
    pub role: Word<SyncRole>,
    /// Who receives from this node, or the one that sends to it.
    pub peers: Vec<SyncPeerReport>,
    /// Conflict copies that this node keeps.
    pub kept: u64,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
    /// Why this node is a worse place for the group: its files are too old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub behind: Option<String>,
}

/// One other node, and the files that are under way to it or from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncPeerReport {
    /// Its name.
    pub node: String,
    /// It is connected.
    pub connected: bool,
    /// Everything was compared once since the last takeover: from then on it is known what is
    /// missing there.
    pub complete: bool,
    /// The oldest change that the receiver lacks was made so many seconds ago; 0: it has all.
    pub lag_s: u64,
    /// It lacks so many files, as far as it is known.
    pub files: u64,
    /// These have so many bytes.
    pub bytes: u64,
}

/// The ways out of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinksReport {
    /// Best first.
    pub ways: Vec<UplinkReport>,
    /// Somebody has said which one is used: `latido uplink use`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// That one; it is used whenever it works.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wanted: Option<String>,
    /// The one that is used has been used for so many seconds.
    pub used_s: u64,
    /// Why that is not the best one, and when it will be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_best: Option<String>,
    /// Why this node has no way out, if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub none: Option<String>,
    /// While a way is down: a name server that answers by the one that is used. The machine's own
    /// may be the router that has died.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_server: Option<Ipv4Addr>,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
}

/// How a way out is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkState {
    /// The Internet answers.
    Up,
    /// It does not.
    Down,
    /// That is not known yet.
    Unknown,
}

/// One way out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkReport {
    /// Its name.
    pub name: String,
    /// Its interface.
    pub interface: String,
    /// Its router.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<String>,
    /// up, down or unknown.
    pub state: Word<UplinkState>,
    /// This machine's packets leave by it.
    pub used: bool,
    /// What speaks against it, or what was answered last.
    pub why: String,
    /// Seconds since it is so.
    pub since_s: u64,
}

/// What was told last. Shared by the server and whoever reports.
#[derive(Clone, Debug, Default)]
pub struct Told(Arc<Mutex<Table>>);

#[derive(Debug, Default)]
struct Table {
    syncs: BTreeMap<String, (SyncReport, Instant)>,
    uplinks: Option<(UplinksReport, Instant)>,
    /// The way out that somebody wants to be used.
    wanted: Option<String>,
    watches: Option<(WatchesReport, Instant)>,
    /// How often somebody has said `reload`.
    reloads: u64,
    on_record: Option<OnRecord>,
}

/// What is called with a group's name when its generation record may have changed.
#[derive(Clone)]
struct OnRecord(Arc<dyn Fn(&str) + Send + Sync>);

impl std::fmt::Debug for OnRecord {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OnRecord")
    }
}

impl Told {
    /// The watched services; `None`: nobody asks them.
    pub fn watches(&self) -> Option<WatchesReport> {
        let table = self.lock();
        let fresh = table.watches.as_ref().filter(|(_, at)| at.elapsed() < HOLDS);
        fresh.map(|(report, _)| report.clone())
    }

    /// The companion `monitor` reads its files and its keys again when it hears of it.
    pub(super) fn count_reload(&self) {
        self.lock().reloads += 1;
    }

    /// Has this called, on the server's thread, whenever the companion `sync` speaks of a group.
    pub(crate) fn on_record(&self, call: impl Fn(&str) + Send + Sync + 'static) {
        self.lock().on_record = Some(OnRecord(Arc::new(call)));
    }

    /// The files of each group.
    pub fn syncs(&self) -> Vec<SyncReport> {
        let table = self.lock();
        let fresh = table.syncs.values().filter(|(_, at)| at.elapsed() < HOLDS);
        fresh.map(|(report, _)| report.clone()).collect()
    }

    /// The companion `sync` has ended, and its connections with it: what it has said of the other
    /// nodes does not hold any more.
    pub(crate) fn forget_sync_peers(&self) {
        self.lock().syncs.values_mut().for_each(|(report, _)| report.peers.clear());
    }

    /// The ways out; `None`: nobody asks them.
    pub fn uplinks(&self) -> Option<UplinksReport> {
        let table = self.lock();
        let fresh = table.uplinks.as_ref().filter(|(_, at)| at.elapsed() < HOLDS);
        fresh.map(|(report, _)| report.clone())
    }

    /// Whether a companion tells this condition.
    pub(super) fn has(&self, condition: &str) -> bool {
        let mut syncs = self.syncs().into_iter().map(|sync| FileSync::condition(&sync.group));
        let uplinks = || condition == UPLINK_CONDITION && self.uplinks().is_some();
        syncs.any(|known| known == condition) || uplinks()
    }

    /// Somebody wants this way out to be used; `None`: the best one. The companion hears it when it
    /// tells something next.
    pub(super) fn want_uplink(&self, name: Option<String>) {
        self.lock().wanted = name;
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Notes what a companion tells, and the condition that follows from it.
pub(super) fn tell(request: &Request, journal: Option<&Journal>, facts: &Facts) -> Answer {
    if let Some(watches) = &request.watches {
        let mut told = facts.told.lock();
        told.watches = Some((watches.clone(), Instant::now()));
        // By these two it knows when to ask for the status, and when to read its files.
        return Answer::done(Some(format!(
            "{} {}",
            journal.map_or(0, Journal::last),
            told.reloads
        )));
    }
    let group = request.sync.as_ref().map(|sync| &sync.group).or(request.name.as_ref());
    let on_record = facts.told.lock().on_record.clone();
    if let Some((group, OnRecord(call))) = group.zip(on_record) {
        call(group);
    }
    let lasts = Some(Duration::from_millis(HOLDS.as_millis() as u64));
    let mut conditions = Vec::new();
    if let Some(sync) = &request.sync {
        if !facts.names.groups.contains(&sync.group) {
            return Answer::no(format!("there is no group {}", sync.group), "ask for the settings");
        }
        conditions.push((FileSync::condition(&sync.group), sync.behind.clone()));
        let told = (sync.clone(), Instant::now());
        facts.told.lock().syncs.insert(sync.group.clone(), told);
    }
    let mut wanted = None;
    if let Some(uplinks) = &request.uplinks {
        // Until something has answered, or nothing has for long enough, it is unknown.
        if uplinks.ways.iter().any(|way| way.state != UplinkState::Unknown) {
            // Why it is bad: that follows `none` with some delay.
            conditions.push((UPLINK_CONDITION.to_owned(), request.why.clone()));
        }
        let mut told = facts.told.lock();
        told.uplinks = Some((uplinks.clone(), Instant::now()));
        wanted = told.wanted.clone();
    }
    for (name, bad) in conditions {
        let why = bad.as_deref().unwrap_or_default();
        if let Err(why) = facts.conditions.tell(&name, bad.is_some(), why, lasts) {
            return Answer::no(why, "see `latido status`");
        }
    }
    // For the companion `uplink`: the way out that somebody wants.
    Answer::done(wanted)
}

/// What needs somebody.
pub(super) fn problems(report: &super::report::Report) -> Vec<String> {
    let syncs = report.syncs.iter().flat_map(|sync| &sync.troubles);
    let ways = report.uplinks.iter().flat_map(|uplinks| &uplinks.troubles);
    let watches = report.watches.iter().flat_map(WatchesReport::problems);
    syncs.chain(ways).cloned().chain(watches).collect()
}
