//! Dynamic DNS: points public names at the node that owns a group, through the uplink in use.
//!
//! The owner detects its public address ([`address`]), and updates the [`provider`] when it
//! changes. The results are saved and shared with the peers ([`state`]), so that a takeover repeats
//! neither a successful update nor a refused one. State that may be stale is compared with the
//! actual record ([`verify`]).
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod address;
mod cloudflare;
mod dyndns;
mod name_server;
mod provider;
mod state;
mod verify;

pub(super) use state::SentUpdate;

use super::clock::LedgerClock;
use super::engine_requests;
use super::notify::clean;
use super::state::WebState;
use latido_api::history::Record;
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest, Order, WebReport};
use latido_config::Ddns;
use latido_core::io::Phase;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use state::{DdnsLedger, DdnsName};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::broadcast::error::RecvError;
use verify::RecordVerifier;

/// Interval for checking the group's owner and the uplink.
const TICK: Duration = Duration::from_secs(1);
/// Maximum age of a status that still proves that this node owns the group.
const STATUS_AGE_MAX: Duration = Duration::from_secs(30);
/// Delay before retrying a failed address detection.
const RETRY_DELAY: Duration = Duration::from_secs(30);
/// How long an address may be unknown before that is a problem. A new uplink needs time to settle.
const ADDRESS_GRACE: Duration = Duration::from_secs(120);

/// Maximum length of all problems together, in bytes.
const PROBLEMS_MAX: usize = 560;
/// The engine's limit for the text of an event, in characters.
const EVENT_MAX: usize = 600;
/// Interval for rereading the password files after a refusal.
const RELOAD_INTERVAL: Duration = Duration::from_secs(10);
/// The cause of the event that `latido ddns again` records.
pub const ASKED_AGAIN: &str = "ddns again";

/// The state of all `[[ddns]]` tables.
pub(super) struct DdnsState {
    tables: Mutex<Vec<Arc<DdnsTable>>>,
    /// Why the public address is unknown, by table index.
    unknown: Mutex<BTreeMap<usize, Message>>,
    directory: PathBuf,
    clock: LedgerClock,
    ledger: Mutex<DdnsLedger>,
    /// Held while the ledger is written.
    save_lock: tokio::sync::Mutex<()>,
    /// The problems last reported to the engine.
    reported: tokio::sync::Mutex<Message>,
}

/// The state of a DNS name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameReport {
    /// The name.
    pub name: String,
    /// The addresses in the last successful update.
    pub addresses: Vec<IpAddr>,
    /// The time since that update, if there was one.
    pub updated: Option<Duration>,
    /// The addresses of the pending update, if any.
    pub wanted: Vec<IpAddr>,
    /// How long the pending update is delayed by rate limiting.
    pub waits: Option<Duration>,
    /// The current error, with its remedy.
    pub problem: Option<String>,
}

/// The saved state of all configured names.
pub fn name_reports(settings: &WebReport) -> Vec<NameReport> {
    let names = DdnsState::new(settings);
    let (tables, ledger) = (names.tables(), lock(&names.ledger));
    let all = tables.iter().flat_map(|table| &table.names);
    all.map(|name| ledger.report(name, names.now())).collect()
}

/// One `[[ddns]]`, with the cluster-wide ids of its names.
#[derive(PartialEq)]
struct DdnsTable {
    ddns: Ddns,
    names: Vec<DdnsName>,
}

impl DdnsTable {
    fn all(settings: &WebReport) -> Vec<Arc<DdnsTable>> {
        let key = settings.keys.first().map(|(_, key)| *key).unwrap_or_default();
        let table = |ddns: &Ddns| DdnsTable {
            names: ddns.names.iter().map(|name| DdnsName::new(ddns, name, &key)).collect(),
            ddns: ddns.clone(),
        };
        settings.web.ddns.iter().map(table).map(Arc::new).collect()
    }
}

impl DdnsState {
    pub(super) fn new(settings: &WebReport) -> DdnsState {
        let ledger = state::file(&settings.place).load().unwrap_or_default();
        DdnsState {
            tables: Mutex::new(DdnsTable::all(settings)),
            unknown: Mutex::default(),
            directory: settings.place.clone(),
            clock: LedgerClock::after(ledger.written),
            ledger: Mutex::new(ledger),
            save_lock: tokio::sync::Mutex::default(),
            reported: tokio::sync::Mutex::default(),
        }
    }

    /// The state to share with the peers.
    pub(super) fn peer_report(&self) -> Vec<SentUpdate> {
        let tables = self.tables();
        let (ledger, now) = (lock(&self.ledger), self.now());
        let names = tables.iter().flat_map(|table| &table.names);
        names.filter_map(|name| ledger.peer_report(name, now)).collect()
    }

    fn tables(&self) -> Vec<Arc<DdnsTable>> {
        lock(&self.tables).clone()
    }

    fn now(&self) -> f64 {
        self.clock.now()
    }

    /// Saves the ledger on a background thread.
    async fn save(&self) {
        // Serialise writes, so that an older state cannot overwrite a newer one.
        let _guard = self.save_lock.lock().await;
        let (directory, now) = (self.directory.clone(), self.now());
        let ledger = {
            let mut ledger = lock(&self.ledger);
            ledger.written = now;
            ledger.clone()
        };
        let written =
            tokio::task::spawn_blocking(move || state::file(&directory).write(&ledger)).await;
        if let Ok(Err(error)) = written {
            println!(
                "{}: {error}: after a restart names are updated again; make it writable for this \
                 user, or use --state-dir",
                self.directory.display()
            );
        }
    }

    /// All current problems in one line.
    fn problems(&self) -> Message {
        let tables = self.tables();
        let mut all: Vec<Message> = lock(&self.unknown).values().cloned().collect();
        let ledger = lock(&self.ledger);
        let names = tables.iter().flat_map(|table| &table.names);
        all.extend(names.filter_map(|name| ledger.problem(name)));
        // Omit whole problems instead of truncating, because each ends with its remedy.
        let mut length = 0;
        let too_long = all.iter().position(|one| {
            length += one.len() + "; ".len();
            length > PROBLEMS_MAX
        });
        let more = all.split_off(too_long.map_or(all.len(), |index| index.max(1))).len();
        all.extend((more > 0).then(|| msg!(ddns_more, more)));
        Message::join(all, "; ")
    }
}

/// Keeps all names up to date until the engine exits.
pub(super) async fn run(web: Arc<WebState>) {
    let tables = web.names.tables().len();
    if tables == 0 {
        return;
    }
    for table in 0..tables {
        tokio::spawn(follow(web.clone(), table));
    }
    let mut events = web.events();
    let mut read = Instant::now();
    loop {
        match tokio::time::timeout(RELOAD_INTERVAL, events.recv()).await {
            Ok(Err(RecvError::Closed)) => return,
            Ok(Ok(event)) if event.cause.as_deref() == Some(ASKED_AGAIN) => {
                let now = web.names.now();
                lock(&web.names.ledger).reset_failures(now);
                web.names.save().await;
            }
            _ => {}
        }
        if read.elapsed() >= RELOAD_INTERVAL {
            read = Instant::now();
            reload_passwords(&web).await;
        }
    }
}

/// Rereads the passwords if a provider has refused an update.
async fn reload_passwords(web: &WebState) {
    let tables = web.names.tables();
    let is_refused = {
        let ledger = lock(&web.names.ledger);
        tables.iter().flat_map(|table| &table.names).any(|name| ledger.is_refused(name))
    };
    if is_refused
        && let Ok(settings) = web.engine.ask::<WebReport>(&engine_requests::request()).await
    {
        let new = DdnsTable::all(&settings);
        // Ignore added or removed tables: such a change restarts the companion.
        if new.len() == tables.len() {
            *lock(&web.names.tables) = new;
        }
    }
}

/// The result of an address detection.
struct OwnAddresses {
    /// The uplink in use at the time.
    uplink: Option<String>,
    /// The detection time. The ledger's clock includes suspend, after which the network may differ.
    at: f64,
    /// Empty if detection failed.
    addresses: Vec<IpAddr>,
    /// An address family went missing recently, and may return soon.
    is_partial: bool,
}

async fn follow(web: Arc<WebState>, index: usize) {
    let names = &web.names;
    let (mut found, mut unknown): (Option<OwnAddresses>, Option<Instant>) = (None, None);
    // Since when an address family has been missing.
    let mut partial_since: Option<Instant> = None;
    let mut verifier = RecordVerifier::default();
    loop {
        tokio::time::sleep(TICK).await;
        merge_peer_state(&web).await;
        let Some(table) = names.tables().get(index).cloned() else { return };
        let Some(uplink) = uplink_if_owner(&web, &table.ddns.group) else {
            // Only the owner reports problems.
            (found, unknown, partial_since, verifier) =
                (None, None, None, RecordVerifier::default());
            lock(&names.unknown).remove(&index);
            table.names.iter().for_each(|name| _ = lock(&names.ledger).release(name));
            report_problems(&web).await;
            continue;
        };
        let is_old = |found: &OwnAddresses| {
            let soon = found.addresses.is_empty() || found.is_partial;
            let holds = if soon { RETRY_DELAY } else { table.ddns.every };
            found.uplink != uplink || names.now() - found.at >= holds.as_secs_f64()
        };
        if found.as_ref().is_none_or(is_old) {
            let of_group = group_addresses(&web, &table.ddns.group);
            let (addresses, missing) = address::find(&table.ddns, &of_group).await;
            let now = Instant::now();
            partial_since = missing.as_ref().map(|_| partial_since.unwrap_or(now));
            unknown = addresses.is_empty().then(|| unknown.unwrap_or(now));
            let is_partial = partial_since.is_some_and(|since| since.elapsed() < ADDRESS_GRACE);
            let lasts = unknown.is_some_and(|since| since.elapsed() >= ADDRESS_GRACE);
            let changed = {
                let mut ledger = lock(&names.ledger);
                let missing = missing.as_deref().filter(|_| addresses.is_empty());
                let set_wanted = |name| ledger.set_wanted(name, &addresses, missing);
                table.names.iter().map(set_wanted).fold(false, |any, new| any | new)
            };
            if changed {
                names.save().await;
            }
            let why = missing.filter(|_| lasts);
            let about = table.ddns.names.join(", ");
            match why {
                Some(why) => {
                    _ = lock(&names.unknown)
                        .insert(index, msg!(labelled, label = about, text = why))
                }
                None => _ = lock(&names.unknown).remove(&index),
            }
            found = Some(OwnAddresses { uplink, at: names.now(), addresses, is_partial });
        }
        if let Some(found) = found.as_ref().filter(|found| !found.addresses.is_empty()) {
            verifier.run(&web, &table, &found.addresses).await;
            update(&web, &table, found).await;
        }
        report_problems(&web).await;
    }
}

/// Sends the updates that are due.
async fn update(web: &WebState, table: &DdnsTable, found: &OwnAddresses) {
    let (names, addresses) = (&web.names, &found.addresses[..]);
    let due: Vec<&DdnsName> = {
        let (ledger, now) = (lock(&names.ledger), names.now());
        // Wait for a missing address family: an update without it might delete its record.
        let waits = |name: &DdnsName| found.is_partial && ledger.has(name, addresses);
        let due = |name: &&DdnsName| ledger.is_due(name, addresses, now) && !waits(name);
        table.names.iter().filter(due).collect()
    };
    if due.is_empty() {
        return;
    }
    // Check ownership again: the group may have moved during address detection.
    web.refresh().await;
    if uplink_if_owner(web, &table.ddns.group).is_none() {
        return;
    }
    let asked: Vec<&str> = due.iter().map(|name| &*name.name).collect();
    let outcomes = provider::update(&table.ddns, &asked, addresses).await;
    for (name, outcome) in due.iter().zip(outcomes) {
        let succeeded = outcome.is_ok();
        lock(&names.ledger).record_result(name, addresses, outcome, names.now());
        if succeeded {
            let text = msg!(ddns_updated, name = name.name, addresses);
            note(web, Some(&table.ddns.group), "told", text).await;
        }
    }
    names.save().await;
    web.changed();
}

/// Merges the peers' state into the ledger.
async fn merge_peer_state(web: &WebState) {
    let (tables, mut changed) = (web.names.tables(), false);
    for node in web.settings.nodes.iter().filter(|node| *node != web.node()) {
        let latest = web.with_peer(node, |other| other.last_update.clone()).flatten();
        let Some((peer_update, at)) = latest else { continue };
        let now = web.names.now();
        let mut ledger = lock(&web.names.ledger);
        let received_at = now - at.elapsed().as_secs_f64();
        for name in tables.iter().flat_map(|table| &table.names) {
            changed |= ledger.merge_peer_state(name, &peer_update.names, received_at);
        }
    }
    if changed {
        web.names.save().await;
    }
}

/// `None` unless this node should update the group's names. The inner value is the uplink in use.
fn uplink_if_owner(web: &WebState, group: &str) -> Option<Option<String>> {
    let (report, age) = web.status()?;
    if age > STATUS_AGE_MAX || !runs(&report, group, web.node()) {
        return None;
    }
    // If there are two owners, only the first updates, so that they do not overwrite each other.
    let before = web.settings.nodes.iter().take_while(|node| *node != web.node());
    let rival = before.filter(|node| {
        let claims = web.with_peer(node, |other| {
            let status =
                other.last_update.as_ref().and_then(|(peer_update, _)| peer_update.status.as_ref());
            other.is_reachable() && status.is_some_and(|status| runs(status, group, node))
        });
        claims == Some(true)
    });
    if rival.count() > 0 {
        return None;
    }
    let all = report.uplinks.iter().flat_map(|uplinks| &uplinks.ways);
    Some(all.into_iter().find(|uplink| uplink.used).map(|uplink| uplink.name.clone()))
}

/// The addresses among a group's resources.
fn group_addresses(web: &WebState, group: &str) -> Vec<IpAddr> {
    let status = web.status();
    let groups = status.iter().flat_map(|(report, _)| &report.groups);
    let resources = groups.filter(|one| one.name == group).flat_map(|one| &one.resources);
    resources.filter_map(|one| one.name.split('/').next()?.parse().ok()).collect()
}

/// Whether a node runs a group, according to its own report.
fn runs(report: &Report, group: &str, node: &str) -> bool {
    let found = report.groups.iter().find(|one| one.name == group);
    found.is_some_and(|one| one.owner.as_deref() == Some(node) && one.local == Phase::Running)
}

/// Reports the problems to the engine if they have changed.
async fn report_problems(web: &WebState) {
    let mut reported = web.names.reported.lock().await;
    let problems = web.names.problems();
    if *reported == problems {
        return;
    }
    let (cause, text) = match problems.is_empty() {
        true => ("working", msg!(ddns_working)),
        false => ("failing", problems.clone()),
    };
    note(web, None, cause, text).await;
    *reported = problems;
}

/// Records a `name` event in the history.
async fn note(web: &WebState, group: Option<&str>, cause: &str, text: Message) {
    let (cause, group) = (Some(cause.to_owned()), group.map(str::to_owned));
    let event =
        Some(Record { cause, group, ..Record::saying("name", "info", &text.one_line(EVENT_MAX)) });
    // If the engine is gone, this process exits anyway.
    let _ = web
        .engine
        .ask::<ControlReply>(&ControlRequest { event, ..ControlRequest::of(Order::Note) })
        .await;
}
