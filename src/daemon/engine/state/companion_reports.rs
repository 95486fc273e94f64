//! The engine's store of the latest companion reports.
use super::facts::Facts;
use latido_api::companions::{SyncReport, UplinkState, UplinksReport};
use latido_api::history::Journal;
use latido_api::problems::ProblemRow;
use latido_api::protocol::ControlReply;
use latido_api::report::Report;
use latido_api::tickle::TickleNews;
use latido_api::watched::WatchesReport;
use latido_config::{FileSync, UPLINK_CONDITION};
use latido_core::time::Duration;
use latido_messages::MessageTable;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

/// How long a report is valid. Companions repeat it every ten seconds.
const HOLDS: std::time::Duration = std::time::Duration::from_secs(30);

/// The latest reports, shared by the server and the status report.
#[derive(Clone, Debug, Default)]
pub struct CompanionReports(Arc<Mutex<ReportTable>>);

#[derive(Debug, Default)]
struct ReportTable {
    syncs: BTreeMap<String, (SyncReport, MessageTable, Instant)>,
    uplinks: Option<(UplinksReport, MessageTable, Instant)>,
    /// The uplink companion has exited. Its condition name stays reserved.
    uplinks_ended: bool,
    /// The manually selected uplink.
    wanted: Option<String>,
    watches: Option<(WatchesReport, Instant)>,
    /// The peers' own problems, by node.
    peer_problems: BTreeMap<String, (Vec<ProblemRow>, MessageTable, Instant)>,
    /// The number of reloads so far.
    reloads: u64,
    on_record: Option<OnRecord>,
}

/// A callback that gets a group's name when its generation record may have changed.
#[derive(Clone)]
struct OnRecord(Arc<dyn Fn(&str) + Send + Sync>);

impl std::fmt::Debug for OnRecord {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OnRecord")
    }
}

impl CompanionReports {
    /// Returns the report on the watched services, or `None` if it is missing or has expired.
    pub fn watches(&self) -> Option<WatchesReport> {
        let table = self.lock();
        let fresh = table.watches.as_ref().filter(|(_, at)| at.elapsed() < HOLDS);
        fresh.map(|(report, _)| report.clone())
    }

    /// Counts a reload, which makes the companion `monitor` reread its files and keys.
    pub(crate) fn count_reload(&self) {
        self.lock().reloads += 1;
    }

    /// Sets the callback that runs on the server thread when `sync` reports on a group.
    pub(crate) fn on_record(&self, call: impl Fn(&str) + Send + Sync + 'static) {
        self.lock().on_record = Some(OnRecord(Arc::new(call)));
    }

    /// The file sync report of each group.
    pub fn syncs(&self) -> Vec<SyncReport> {
        let table = self.lock();
        let fresh = table.syncs.values().filter(|(.., at)| at.elapsed() < HOLDS);
        fresh.map(|(report, ..)| report.clone()).collect()
    }

    /// Discards the peer states of the companion `sync`, whose connections closed when it exited.
    pub(crate) fn forget_sync_peers(&self) {
        self.lock().syncs.values_mut().for_each(|(report, ..)| report.peers.clear());
    }

    /// Returns the uplink report, or `None` if it is missing or has expired.
    pub fn uplinks(&self) -> Option<UplinksReport> {
        let table = self.lock();
        let fresh = table.uplinks.as_ref().filter(|(.., at)| at.elapsed() < HOLDS);
        fresh.filter(|_| !table.uplinks_ended).map(|(report, ..)| report.clone())
    }

    /// Invalidates the report of the companion `uplink` after it has exited.
    pub(crate) fn forget_uplinks(&self) {
        self.lock().uplinks_ended = true;
    }

    /// Invalidates the report of the companion `monitor`.
    pub(crate) fn forget_watches(&self) {
        self.lock().watches = None;
    }

    /// Adds the translatable messages of the file sync and uplink reports.
    pub(crate) fn add_messages(&self, to: &mut MessageTable) {
        let table = self.lock();
        let syncs = table.syncs.values().map(|(_, messages, _)| messages);
        let uplinks = table.uplinks.iter().map(|(_, messages, _)| messages);
        syncs.chain(uplinks).for_each(|messages| to.absorb(&mut messages.clone()));
    }

    /// Adds the problems that the peers report.
    pub(crate) fn add_peer_problems(&self, to: &mut Report) {
        let table = self.lock();
        for node in to.nodes.iter_mut().filter(|node| !node.me && node.is_heard()) {
            let known = table.peer_problems.get(&node.name);
            if let Some((rows, messages, _)) = known.filter(|(.., at)| at.elapsed() < HOLDS) {
                node.problem_rows.clone_from(rows);
                to.messages.absorb(&mut messages.clone());
            }
        }
    }

    /// Whether a companion sets this condition.
    pub(crate) fn has(&self, condition: &str) -> bool {
        let mut syncs = self.syncs().into_iter().map(|sync| FileSync::condition(&sync.group));
        let holds = || self.lock().uplinks.as_ref().is_some_and(|(.., at)| at.elapsed() < HOLDS);
        let uplinks = || condition == UPLINK_CONDITION && holds();
        syncs.any(|known| known == condition) || uplinks()
    }

    /// Selects an uplink, or the best one if `name` is `None`. The companion gets the selection in
    /// the reply to its next report.
    pub(crate) fn want_uplink(&self, name: Option<String>) {
        self.lock().wanted = name;
    }

    fn lock(&self) -> MutexGuard<'_, ReportTable> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Hands the companion `tickle` what has happened since it last asked.
pub(crate) fn tickle_news(facts: &Facts) -> TickleNews {
    let reloads = facts.reported.lock().reloads;
    TickleNews { ok: true, reloads, ended: facts.resource_board.take_ended() }
}

/// Replaces the problems that a peer reports.
pub(crate) fn store_peer_problems(
    node: &str,
    rows: &[ProblemRow],
    messages: &MessageTable,
    facts: &Facts,
) -> ControlReply {
    if !facts.names.nodes.iter().any(|name| name == node) {
        return ControlReply::no(format!("there is no node {node}"), "request the settings");
    }
    let problems = (rows.to_vec(), messages.clone(), Instant::now());
    facts.reported.lock().peer_problems.insert(node.to_owned(), problems);
    ControlReply::done(None)
}

/// The report of the companion `sync`, `uplink` or `monitor`.
pub(crate) struct CompanionNews<'a> {
    pub(crate) watches: Option<&'a WatchesReport>,
    pub(crate) sync: Option<&'a SyncReport>,
    /// The group whose generation record may have changed.
    pub(crate) group: Option<&'a String>,
    /// With the reason why no uplink works.
    pub(crate) uplinks: Option<(&'a UplinksReport, Option<&'a String>)>,
    pub(crate) messages: &'a MessageTable,
}

/// Stores a companion's report and sets the resulting condition.
pub(crate) fn store_report(
    news: CompanionNews<'_>,
    journal: Option<&Journal>,
    facts: &Facts,
) -> ControlReply {
    if let Some(watches) = news.watches {
        let mut reports = facts.reported.lock();
        reports.watches = Some((watches.clone(), Instant::now()));
        // Reply with counters that show the companion when to fetch the status and reread its
        // files.
        return ControlReply::done(Some(format!(
            "{} {}",
            journal.map_or(0, Journal::last),
            reports.reloads
        )));
    }
    let on_record = facts.reported.lock().on_record.clone();
    if let Some((group, OnRecord(call))) = news.group.zip(on_record) {
        call(group);
    }
    let lasts = Some(Duration::from_millis(HOLDS.as_millis() as u64));
    let mut conditions = Vec::new();
    if let Some(sync) = news.sync {
        if !facts.names.groups.contains(&sync.group) {
            return ControlReply::no(
                format!("there is no group {}", sync.group),
                "request the settings",
            );
        }
        conditions.push((FileSync::condition(&sync.group), sync.behind.clone()));
        let reports = (sync.clone(), news.messages.clone(), Instant::now());
        facts.reported.lock().syncs.insert(sync.group.clone(), reports);
    }
    let mut wanted = None;
    if let Some((uplinks, why)) = news.uplinks {
        // The condition is unknown until an uplink has responded or timed out.
        if uplinks.ways.iter().any(|way| way.state != UplinkState::Unknown) {
            // The failure reason follows `none` with some delay.
            conditions.push((UPLINK_CONDITION.to_owned(), why.cloned()));
        }
        let mut reports = facts.reported.lock();
        reports.uplinks = Some((uplinks.clone(), news.messages.clone(), Instant::now()));
        reports.uplinks_ended = false;
        wanted = reports.wanted.clone();
    }
    for (name, bad) in conditions {
        let why = news.messages.get(bad.as_deref().unwrap_or_default());
        if let Err(why) = facts.conditions.set(&name, bad.is_some(), &why, lasts) {
            return ControlReply::no(why, "see `latido status`");
        }
    }
    // The reply passes the manually selected uplink to the `uplink` companion.
    ControlReply::done(wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_ends_with_its_companion_and_its_condition_stays_reserved() {
        let (reports, now) = (CompanionReports::default(), Instant::now());
        reports.lock().uplinks = Some((UplinksReport::default(), MessageTable::default(), now));
        reports.lock().watches = Some((WatchesReport::default(), now));
        assert!(reports.uplinks().is_some() && reports.watches().is_some());
        reports.forget_uplinks();
        reports.forget_watches();
        assert!(reports.uplinks().is_none() && reports.watches().is_none());
        assert!(reports.has(UPLINK_CONDITION));
    }
}
