//! Dynamic DNS: names in the Internet point to the node that owns a group, through the uplink that
//! works.
//!
//! The owner looks at the address by which it is found from outside ([`address`]), and tells it to
//! whoever answers for the names ([`provider`]) when that is another one than they have. What was
//! told is kept on disk, and the desks tell it each other ([`book`]): so nothing is told twice,
//! whichever node dies meanwhile, and nobody who has refused is asked again. Notes that may be
//! out of date are compared with the record ([`verify`]).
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
use latido_api::{ControlReply, ControlRequest, DeskReport, Order};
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

/// Between two looks at who owns the groups, and by which way packets leave.
const TICK: Duration = Duration::from_secs(1);
/// An engine that has said nothing for so long may not own anything any more.
const FRESH: Duration = Duration::from_secs(30);
/// The address is looked for again after so long, if it was not found.
const AGAIN: Duration = Duration::from_secs(30);
/// So long it may stay unknown before that is a trouble: a line needs time after a change.
const PATIENCE: Duration = Duration::from_secs(120);

/// What is said of all troubles at once, in bytes.
const TROUBLES_MAX: usize = 560;
/// The engine cuts an event there, in characters.
const EVENT_MAX: usize = 600;
/// Who was refused may have corrected his password: the files are read again after so long.
const READ_AGAIN: Duration = Duration::from_secs(10);
/// What `latido ddns again` notes in the history.
pub const ASKED_AGAIN: &str = "ddns again";

/// What is known of the names of all `[[ddns]]`.
pub(super) struct DdnsState {
    tables: Mutex<Vec<Arc<DdnsTable>>>,
    /// By the place of their table: why the own address is not known.
    unknown: Mutex<BTreeMap<usize, Message>>,
    place: PathBuf,
    clock: LedgerClock,
    book: Mutex<DdnsLedger>,
    /// Whoever writes the book to the disk.
    keeper: tokio::sync::Mutex<()>,
    /// What the engine knows of troubles.
    said: tokio::sync::Mutex<Message>,
}

/// What is known of a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameReport {
    /// The name.
    pub name: String,
    /// The addresses that it has, as whoever answers for it was told.
    pub addresses: Vec<IpAddr>,
    /// How long ago; `None`: not yet.
    pub told: Option<Duration>,
    /// Those that it is to have instead.
    pub wanted: Vec<IpAddr>,
    /// After so long they are told: providers shut out whoever tells them something too often.
    pub waits: Option<Duration>,
    /// What stands in the way, with what to do.
    pub trouble: Option<String>,
}

/// What the desk of this node has kept of all names.
pub fn names_told(known: &DeskReport) -> Vec<NameReport> {
    let names = DdnsState::new(known);
    let (tables, book) = (names.tables(), lock(&names.book));
    let all = tables.iter().flat_map(|table| &table.names);
    all.map(|name| book.report(name, names.now())).collect()
}

/// One `[[ddns]]`, with the words by which all nodes know its names.
#[derive(PartialEq)]
struct DdnsTable {
    ddns: Ddns,
    names: Vec<DdnsName>,
}

impl DdnsTable {
    fn all(known: &DeskReport) -> Vec<Arc<DdnsTable>> {
        let key = known.keys.first().map(|(_, key)| *key).unwrap_or_default();
        let table = |ddns: &Ddns| DdnsTable {
            names: ddns.names.iter().map(|name| DdnsName::new(ddns, name, &key)).collect(),
            ddns: ddns.clone(),
        };
        known.desk.ddns.iter().map(table).map(Arc::new).collect()
    }
}

impl DdnsState {
    pub(super) fn new(known: &DeskReport) -> DdnsState {
        let book = state::file(&known.place).load().unwrap_or_default();
        DdnsState {
            tables: Mutex::new(DdnsTable::all(known)),
            unknown: Mutex::default(),
            place: known.place.clone(),
            clock: LedgerClock::after(book.written),
            book: Mutex::new(book),
            keeper: tokio::sync::Mutex::default(),
            said: tokio::sync::Mutex::default(),
        }
    }

    /// What was told, for the other desks.
    pub(super) fn told(&self) -> Vec<SentUpdate> {
        let tables = self.tables();
        let (book, now) = (lock(&self.book), self.now());
        let names = tables.iter().flat_map(|table| &table.names);
        names.filter_map(|name| book.told(name, now)).collect()
    }

    fn tables(&self) -> Vec<Arc<DdnsTable>> {
        lock(&self.tables).clone()
    }

    fn now(&self) -> f64 {
        self.clock.now()
    }

    /// Keeps on disk what has changed. It is little, and seldom; nobody else waits for the disk.
    async fn keep(&self) {
        // One after the other, so that the newest one stays.
        let _turn = self.keeper.lock().await;
        let (place, now) = (self.place.clone(), self.now());
        let book = {
            let mut book = lock(&self.book);
            book.written = now;
            book.clone()
        };
        let written = tokio::task::spawn_blocking(move || state::file(&place).write(&book)).await;
        if let Ok(Err(error)) = written {
            println!(
                "{}: {error}: after a restart names are updated again; make it writable for this \
                 user, or use --state-dir",
                self.place.display()
            );
        }
    }

    /// What needs somebody, all in one line.
    fn troubles(&self) -> Message {
        let tables = self.tables();
        let mut all: Vec<Message> = lock(&self.unknown).values().cloned().collect();
        let book = lock(&self.book);
        let names = tables.iter().flat_map(|table| &table.names);
        all.extend(names.filter_map(|name| book.trouble(name)));
        // Whole sentences: each ends with the remedy.
        let mut length = 0;
        let too_long = all.iter().position(|one| {
            length += one.len() + "; ".len();
            length > TROUBLES_MAX
        });
        let more = all.split_off(too_long.map_or(all.len(), |place| place.max(1))).len();
        all.extend((more > 0).then(|| msg!(ddns_more, more)));
        Message::join(all, "; ")
    }
}

/// Keeps all names right until the engine ends.
pub(super) async fn run(desk: Arc<WebState>) {
    let tables = desk.names.tables().len();
    if tables == 0 {
        return;
    }
    for table in 0..tables {
        tokio::spawn(follow(desk.clone(), table));
    }
    let mut events = desk.events();
    let mut read = Instant::now();
    loop {
        match tokio::time::timeout(READ_AGAIN, events.recv()).await {
            Ok(Err(RecvError::Closed)) => return,
            Ok(Ok(event)) if event.cause.as_deref() == Some(ASKED_AGAIN) => {
                let now = desk.names.now();
                lock(&desk.names.book).forgive(now);
                desk.names.keep().await;
            }
            _ => {}
        }
        if read.elapsed() >= READ_AGAIN {
            read = Instant::now();
            read_again(&desk).await;
        }
    }
}

/// Has the engine read the passwords again, if somebody was refused.
async fn read_again(desk: &WebState) {
    let tables = desk.names.tables();
    let is_refused = {
        let book = lock(&desk.names.book);
        tables.iter().flat_map(|table| &table.names).any(|name| book.is_refused(name))
    };
    if is_refused
        && let Ok(known) = desk.engine.ask::<DeskReport>(&engine_requests::request()).await
    {
        let new = DdnsTable::all(&known);
        // Other names come with another desk.
        if new.len() == tables.len() {
            *lock(&desk.names.tables) = new;
        }
    }
}

/// What was found out about this node.
struct OwnAddresses {
    /// By which way out.
    way: Option<String>,
    /// By the ledger's clock: after a suspend the node may be somewhere else.
    at: f64,
    /// Nothing: it was not to be found out.
    addresses: Vec<IpAddr>,
    /// One of two families is missing, since a short time: it may come back soon.
    is_part: bool,
}

async fn follow(desk: Arc<WebState>, place: usize) {
    let names = &desk.names;
    let (mut found, mut unknown): (Option<OwnAddresses>, Option<Instant>) = (None, None);
    // Since when one of two families is missing.
    let mut part: Option<Instant> = None;
    let mut verifier = RecordVerifier::default();
    loop {
        tokio::time::sleep(TICK).await;
        hear(&desk).await;
        let Some(table) = names.tables().get(place).cloned() else { return };
        let Some(way) = is_ours(&desk, &table.ddns.group) else {
            // Whoever owns it now says what is wrong.
            (found, unknown, part, verifier) = (None, None, None, RecordVerifier::default());
            lock(&names.unknown).remove(&place);
            table.names.iter().for_each(|name| _ = lock(&names.book).leave(name));
            say_troubles(&desk).await;
            continue;
        };
        let is_old = |found: &OwnAddresses| {
            let soon = found.addresses.is_empty() || found.is_part;
            let holds = if soon { AGAIN } else { table.ddns.every };
            found.way != way || names.now() - found.at >= holds.as_secs_f64()
        };
        if found.as_ref().is_none_or(is_old) {
            let of_group = group_addresses(&desk, &table.ddns.group);
            let (addresses, missing) = address::find(&table.ddns, &of_group).await;
            let now = Instant::now();
            part = missing.as_ref().map(|_| part.unwrap_or(now));
            unknown = addresses.is_empty().then(|| unknown.unwrap_or(now));
            let is_part = part.is_some_and(|since| since.elapsed() < PATIENCE);
            let lasts = unknown.is_some_and(|since| since.elapsed() >= PATIENCE);
            let news = {
                let mut book = lock(&names.book);
                let missing = missing.as_deref().filter(|_| addresses.is_empty());
                let want = |name| book.want(name, &addresses, missing);
                table.names.iter().map(want).fold(false, |any, new| any | new)
            };
            if news {
                names.keep().await;
            }
            let why = missing.filter(|_| lasts);
            let about = table.ddns.names.join(", ");
            match why {
                Some(why) => {
                    _ = lock(&names.unknown)
                        .insert(place, msg!(labelled, label = about, text = why))
                }
                None => _ = lock(&names.unknown).remove(&place),
            }
            found = Some(OwnAddresses { way, at: names.now(), addresses, is_part });
        }
        if let Some(found) = found.as_ref().filter(|found| !found.addresses.is_empty()) {
            verifier.run(&desk, &table, &found.addresses).await;
            tell(&desk, &table, found).await;
        }
        say_troubles(&desk).await;
    }
}

/// Tells whoever answers for them the address of those names that have another one.
async fn tell(desk: &WebState, table: &DdnsTable, found: &OwnAddresses) {
    let (names, addresses) = (&desk.names, &found.addresses[..]);
    let due: Vec<&DdnsName> = {
        let (book, now) = (lock(&names.book), names.now());
        // Whoever hears of one family alone may forget the other one.
        let waits = |name: &DdnsName| found.is_part && book.has(name, addresses);
        let due = |name: &&DdnsName| book.is_due(name, addresses, now) && !waits(name);
        table.names.iter().filter(due).collect()
    };
    if due.is_empty() {
        return;
    }
    // Somebody else may have become the owner meanwhile.
    desk.refresh().await;
    if is_ours(desk, &table.ddns.group).is_none() {
        return;
    }
    let asked: Vec<&str> = due.iter().map(|name| &*name.name).collect();
    let outcomes = provider::tell(&table.ddns, &asked, addresses).await;
    for (name, outcome) in due.iter().zip(outcomes) {
        let told = outcome.is_ok();
        lock(&names.book).fared(name, addresses, outcome, names.now());
        if told {
            let text = msg!(ddns_updated, name = name.name, addresses);
            note(desk, Some(&table.ddns.group), "told", text).await;
        }
    }
    names.keep().await;
    desk.changed();
}

/// Takes in what the other desks have told.
async fn hear(desk: &WebState) {
    let (tables, mut changed) = (desk.names.tables(), false);
    for node in desk.known.nodes.iter().filter(|node| *node != desk.node()) {
        let said = desk.with_other(node, |other| other.said.clone()).flatten();
        let Some((words, at)) = said else { continue };
        let now = desk.names.now();
        let mut book = lock(&desk.names.book);
        let said = now - at.elapsed().as_secs_f64();
        for name in tables.iter().flat_map(|table| &table.names) {
            changed |= book.hear(name, &words.names, said);
        }
    }
    if changed {
        desk.names.keep().await;
    }
}

/// By which way out this node tells the address, if it is the one that does: the group's owner.
fn is_ours(desk: &WebState, group: &str) -> Option<Option<String>> {
    let (report, age) = desk.status()?;
    if age > FRESH || !runs(&report, group, desk.node()) {
        return None;
    }
    // For a moment there may be two owners. They must not contradict each other again and again.
    let before = desk.known.nodes.iter().take_while(|node| *node != desk.node());
    let rival = before.filter(|node| {
        let claims = desk.with_other(node, |other| {
            let status = other.said.as_ref().and_then(|(words, _)| words.status.as_ref());
            other.is_there() && status.is_some_and(|status| runs(status, group, node))
        });
        claims == Some(true)
    });
    if rival.count() > 0 {
        return None;
    }
    let ways = report.uplinks.iter().flat_map(|uplinks| &uplinks.ways);
    Some(ways.into_iter().find(|way| way.used).map(|way| way.name.clone()))
}

/// The addresses among a group's resources.
fn group_addresses(desk: &WebState, group: &str) -> Vec<IpAddr> {
    let status = desk.status();
    let groups = status.iter().flat_map(|(report, _)| &report.groups);
    let resources = groups.filter(|one| one.name == group).flat_map(|one| &one.resources);
    resources.filter_map(|one| one.name.split('/').next()?.parse().ok()).collect()
}

/// Whether a node runs a group, as it says itself.
fn runs(report: &Report, group: &str, node: &str) -> bool {
    let found = report.groups.iter().find(|one| one.name == group);
    found.is_some_and(|one| one.owner.as_deref() == Some(node) && one.local == Phase::Running)
}

/// Has the engine know what needs somebody, or that nothing does any more.
async fn say_troubles(desk: &WebState) {
    let mut said = desk.names.said.lock().await;
    let troubles = desk.names.troubles();
    if *said == troubles {
        return;
    }
    let (cause, text) = match troubles.is_empty() {
        true => ("working", msg!(ddns_working)),
        false => ("failing", troubles.clone()),
    };
    note(desk, None, cause, text).await;
    *said = troubles;
}

/// Notes in the history what has come of it.
async fn note(desk: &WebState, group: Option<&str>, cause: &str, text: Message) {
    let (cause, group) = (Some(cause.to_owned()), group.map(str::to_owned));
    let event =
        Some(Record { cause, group, ..Record::saying("name", "info", &text.one_line(EVENT_MAX)) });
    // Without an engine this process ends, too.
    let _ = desk
        .engine
        .ask::<ControlReply>(&ControlRequest { event, ..ControlRequest::of(Order::Note) })
        .await;
}
