//! The state of each DNS name: its address, refused updates, and how often an update was requested.
//! Providers block clients that update too often, or needlessly.
use super::NameReport;
use super::provider::DdnsError;
use latido_config::{Ddns, Durability, StateFile};
use latido_messages::{Message, MessageSource, msg};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

/// More than this was not written by a desk, in bytes.
const LARGEST: u64 = 1 << 20;
/// Between one change and the next, in seconds, by how many there were within an hour: a line that
/// comes and goes must not use up the provider's patience.
const GAPS: [f64; 6] = [0.0, 5.0, 15.0, 30.0, 60.0, 300.0];
const HOUR: f64 = 3600.0;
/// Between two tries where nobody answers, in seconds; then always the last one.
const PAUSES: [f64; 5] = [10.0, 30.0, 60.0, 300.0, 600.0];
/// No pause is longer: whatever a clock has said.
const LONGEST: f64 = 86_400.0;
/// Some providers forget a name of which they have heard nothing for a month.
const REFRESH: f64 = 28.0 * 86_400.0;

/// While a record is in doubt: how long after an update it may be sent again, in seconds, by the
/// number of updates that nothing has confirmed. Resolvers cache, some never show the record, and
/// providers block clients that repeat themselves.
const REPEATS: [f64; 7] = [0.0, 120.0, 900.0, HOUR, 6.0 * HOUR, 24.0 * HOUR, 168.0 * HOUR];

/// A name, as all nodes know it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct DdnsName {
    pub(super) name: String,
    /// The same word on all nodes that tell it to the same provider.
    id: String,
    /// Changes with whatever somebody would change after a refusal.
    seal: String,
}

impl DdnsName {
    /// `key`: a secret of the cluster. With it nobody can guess a password by its seal.
    pub(super) fn new(ddns: &Ddns, name: &str, key: &[u8]) -> DdnsName {
        let id = format!("{} {} {name}", ddns.provider.word(), ddns.server);
        let login = &ddns.login;
        let secret = [key, login.user.as_bytes(), b"\n", login.password.as_bytes()].concat();
        DdnsName { name: name.to_owned(), id: short(id.as_bytes()), seal: short(&secret) }
    }
}

/// A short word for some bytes.
fn short(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().take(8).fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

/// All names; times are those of the desk's clock, in seconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct DdnsLedger {
    /// When it was written.
    pub(super) written: f64,
    names: BTreeMap<String, DdnsEntry>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct DdnsEntry {
    /// What the provider has confirmed, and when.
    addresses: Vec<IpAddr>,
    at: f64,
    /// The number of that update, the same on all nodes; 0: unknown.
    update: u64,
    /// Since then it may have other addresses: an answer was lost, or somebody thinks so.
    doubted: Option<f64>,
    /// When it was asked for something lately.
    asked: Vec<f64>,
    /// Not before this it is asked again.
    next: f64,
    /// Tries in a row that have failed.
    failures: usize,
    /// Who has been refused: the seal of a [`DdnsName`], and when.
    refused: Option<(String, f64)>,
    /// What needs somebody.
    trouble: Option<String>,
    /// Its id and arguments.
    message: Option<MessageSource>,
    /// What it is to have, as soon as it may be told; or why that is not known.
    wanted: Vec<IpAddr>,
    unknown: Option<String>,
    /// What came of the last try, if it has failed.
    last: Option<String>,
    /// This process has seen `addresses` confirmed; else they are only what a disk remembered.
    #[serde(skip)]
    confirmed: bool,
    /// Another node has sent them: it would send no others from behind the same router.
    #[serde(skip)]
    by_peer: bool,
    /// Updates since the record was last known to be right.
    #[serde(skip)]
    repeats: usize,
}

/// What a desk has told a provider; for the other desks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(in super::super) struct SentUpdate {
    id: String,
    addresses: Vec<IpAddr>,
    /// So many seconds ago.
    ago: f64,
    /// As in [`DdnsEntry`]. Ages grow on the way, so they cannot tell whether it is the same one.
    update: u64,
    /// They are only what a disk remembered, and so is their age.
    unconfirmed: bool,
    /// They are in doubt since so many seconds.
    doubted: Option<f64>,
    /// Who was refused, and so many seconds ago.
    refused: Option<(String, f64)>,
    why: Option<String>,
    /// Its id and arguments.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<MessageSource>,
}

impl DdnsLedger {
    /// Whether a name is to be changed now.
    pub(super) fn is_due(&self, name: &DdnsName, addresses: &[IpAddr], now: f64) -> bool {
        let Some(entry) = self.names.get(&name.id) else { return true };
        let is_right = entry.addresses == addresses && now - entry.at < REFRESH;
        let is_right = is_right && entry.doubted.is_none();
        !is_right && !self.is_refused(name) && entry.waits(now) <= 0.0
    }

    /// Whether the notes, which keep a name from being updated, may be out of date. `alone`: some
    /// node cannot be reached.
    pub(super) fn is_in_doubt(&mut self, name: &DdnsName, wanted: &[IpAddr], alone: bool) -> bool {
        let is_refused = self.is_refused(name);
        let Some(entry) = self.names.get_mut(&name.id) else { return false };
        if entry.confirmed && !alone {
            entry.repeats = 0;
            return false;
        }
        match is_refused {
            true => !entry.addresses.is_empty(),
            false => entry.addresses == wanted && entry.doubted.is_none(),
        }
    }

    /// Compares the notes with the addresses that a lookup has `found`. A name becomes due unless
    /// they agree. Returns whether it is due because it is known to point elsewhere.
    pub(super) fn verified(&mut self, name: &DdnsName, found: &[IpAddr], now: f64) -> bool {
        let is_refused = self.is_refused(name);
        let Some(entry) = self.names.get_mut(&name.id) else { return false };
        let mut missing = entry.addresses.iter().filter(|it| !found.contains(it)).peekable();
        if missing.peek().is_none() {
            (entry.confirmed, entry.repeats) = (true, 0);
            return false;
        }
        let differs = missing.any(|it| found.iter().any(|other| other.is_ipv6() == it.is_ipv6()));
        let is_early = now - entry.at < REPEATS[entry.repeats.min(REPEATS.len() - 1)];
        if is_early || !differs && (entry.by_peer || is_refused) {
            return false;
        }
        if is_refused {
            // Somebody has updated it since, so the refusal may be over: it gets one more try.
            (entry.refused, entry.addresses) = (Some((String::new(), now)), Vec::new());
        }
        entry.doubted = Some(now);
        differs
    }

    /// What a name is to have from now on, or why that is not known. Whether that is news.
    pub(super) fn want(
        &mut self,
        name: &DdnsName,
        wanted: &[IpAddr],
        unknown: Option<&str>,
    ) -> bool {
        let entry = self.names.entry(name.id.clone()).or_default();
        let unknown = unknown.map(str::to_owned);
        let is_new = entry.wanted != wanted || entry.unknown != unknown;
        (entry.wanted, entry.unknown) = (wanted.to_vec(), unknown);
        is_new
    }

    /// Whether a name has all these addresses already, and maybe others.
    pub(super) fn has(&self, name: &DdnsName, addresses: &[IpAddr]) -> bool {
        let known = self.names.get(&name.id).map(|entry| &entry.addresses);
        known.is_some_and(|known| addresses.iter().all(|address| known.contains(address)))
    }

    /// Whether the provider does not want to be asked before somebody has changed something.
    pub(super) fn is_refused(&self, name: &DdnsName) -> bool {
        let refused = self.names.get(&name.id).and_then(|entry| entry.refused.as_ref());
        refused.is_some_and(|(seal, _)| *seal == name.seal)
    }

    /// Somebody has mended something, maybe at the provider's: all are told again, since a name
    /// may have been changed there, too.
    pub(super) fn forgive(&mut self, now: f64) {
        for entry in self.names.values_mut() {
            (entry.next, entry.failures) = (0.0, 0);
            entry.asked.clear();
            entry.doubted = Some(now);
            // Nobody has this seal. The other desks hear of it, too.
            entry.refused = entry.refused.is_some().then(|| (String::new(), now));
        }
    }

    /// Notes what has come of it.
    pub(super) fn fared(
        &mut self,
        name: &DdnsName,
        addresses: &[IpAddr],
        outcome: Result<(), DdnsError>,
        now: f64,
    ) {
        let entry = self.names.entry(name.id.clone()).or_default();
        entry.asked.retain(|at| (0.0..HOUR).contains(&(now - at)));
        match outcome {
            Ok(()) => {
                entry.asked.push(now);
                (entry.addresses, entry.at) = (addresses.to_vec(), now);
                entry.update = (now * 1e3) as u64;
                entry.doubted = None;
                (entry.confirmed, entry.by_peer) = (true, false);
                entry.repeats = entry.repeats.saturating_add(1);
                (entry.next, entry.failures) = (0.0, 0);
                (entry.refused, entry.trouble, entry.last) = (None, None, None);
            }
            Err(DdnsError::Later { why, pause }) => {
                // It may have done it all the same.
                entry.doubted = Some(now);
                entry.last = Some(why.to_string());
                let usual = PAUSES[entry.failures.min(PAUSES.len() - 1)];
                entry.failures = entry.failures.saturating_add(1);
                entry.next = now + pause.map_or(usual, |pause| pause.as_secs_f64().min(LONGEST));
                // One that does not answer once is no trouble yet.
                if pause.is_some() || entry.failures > 2 {
                    entry.set_trouble(msg!(labelled, label = name.name, text = why));
                }
            }
            Err(DdnsError::Refused(why)) => {
                entry.refused = Some((name.seal.clone(), now));
                entry.set_trouble(msg!(ddns_needs_fix, name = name.name, why));
            }
        }
    }

    /// For people.
    pub(super) fn report(&self, name: &DdnsName, now: f64) -> NameReport {
        let entry = self.names.get(&name.id).cloned().unwrap_or_default();
        let seconds = |span: f64| Duration::try_from_secs_f64(span).unwrap_or_default();
        let is_late = !entry.wanted.is_empty() && entry.wanted != entry.addresses;
        let waits = is_late && !self.is_refused(name);
        NameReport {
            name: name.name.clone(),
            told: (!entry.addresses.is_empty()).then(|| seconds(now - entry.at)),
            waits: waits.then(|| seconds(entry.waits(now))),
            wanted: if is_late { entry.wanted } else { Vec::new() },
            addresses: entry.addresses,
            trouble: entry.trouble.or(entry.last).or(entry.unknown),
        }
    }

    /// Another node tells it now: what did not answer this one is its trouble no more. Whether
    /// anything has changed.
    pub(super) fn leave(&mut self, name: &DdnsName) -> bool {
        let Some(entry) = self.names.get_mut(&name.id) else { return false };
        entry.failures = 0;
        (entry.wanted, entry.unknown, entry.last) = (Vec::new(), None, None);
        let is_refused = entry.refused.as_ref().is_some_and(|(seal, _)| !seal.is_empty());
        !is_refused && entry.trouble.take().is_some()
    }

    /// What needs somebody.
    pub(super) fn trouble(&self, name: &DdnsName) -> Option<Message> {
        let entry = self.names.get(&name.id)?;
        Some(Message::from_parts(entry.trouble.as_ref()?, entry.message.as_ref()))
    }

    /// What the other desks must know of a name.
    pub(super) fn told(&self, name: &DdnsName, now: f64) -> Option<SentUpdate> {
        let entry = self.names.get(&name.id)?;
        let refused = entry.refused.as_ref();
        let is_refused = refused.is_some_and(|(seal, _)| !seal.is_empty());
        let why = entry.trouble.clone().filter(|_| is_refused);
        Some(SentUpdate {
            id: name.id.clone(),
            addresses: entry.addresses.clone(),
            ago: now - entry.at,
            update: entry.update,
            unconfirmed: !entry.confirmed,
            doubted: entry.doubted.map(|at| now - at),
            refused: refused.map(|(seal, at)| (seal.clone(), now - at)),
            message: why.as_ref().and(entry.message.clone()),
            why,
        })
    }

    /// What another desk has told of this name, as it said at `said`. Whether that is news.
    pub(super) fn hear(&mut self, name: &DdnsName, told: &[SentUpdate], said: f64) -> bool {
        let Some(told) = told.iter().find(|told| told.id == name.id) else { return false };
        let entry = self.names.entry(told.id.clone()).or_default();
        // Ages are not exact.
        let is_newer = |at: f64, known: f64| at > known + 2.0;
        let mut changed = false;
        let at = said - told.ago;
        let is_known = told.update != 0 && told.update == entry.update;
        if !told.addresses.is_empty() && !is_known && is_newer(at, entry.at) {
            (entry.addresses, entry.at, entry.update) = (told.addresses.clone(), at, told.update);
            (entry.confirmed, entry.by_peer) = (false, !told.unconfirmed);
            // The provider counts what all nodes ask for.
            entry.asked.retain(|asked| (0.0..HOUR).contains(&(at - asked)));
            entry.asked.push(at);
            (entry.refused, entry.trouble, changed) = (None, None, true);
            entry.doubted = entry.doubted.filter(|doubted| is_newer(*doubted, at));
        }
        entry.confirmed |= !told.unconfirmed && told.addresses == entry.addresses;
        let doubted = told.doubted.map(|ago| said - ago).filter(|at| is_newer(*at, entry.at));
        if entry.doubted.is_none() && doubted.is_some() {
            (entry.doubted, changed) = (doubted, true);
        }
        if let Some((seal, ago)) = &told.refused {
            let at = said - ago;
            let known = entry.refused.as_ref().map_or(entry.at, |(_, at)| *at);
            if is_newer(at, known) {
                entry.refused = Some((seal.clone(), at));
                (entry.trouble, changed) = (told.why.clone(), true);
                entry.message.clone_from(&told.message);
            }
        }
        changed
    }
}

impl DdnsEntry {
    fn set_trouble(&mut self, why: Message) {
        (self.message, self.trouble) = (why.source().cloned(), Some(why.into()));
    }

    /// For so many seconds it is not asked again.
    fn waits(&self, now: f64) -> f64 {
        let pause = Some(self.next - now).filter(|pause| *pause <= LONGEST).unwrap_or(0.0);
        let lately = self.asked.iter().filter(|at| (0.0..HOUR).contains(&(now - **at)));
        let gap = GAPS[lately.clone().count().min(GAPS.len() - 1)];
        lately.map(|at| at + gap - now).fold(pause.max(0.0), f64::max)
    }
}

/// The ledger on disk.
pub(super) fn file(place: &Path) -> StateFile<DdnsLedger> {
    StateFile::json(place.join("names.json"), 0o600, Durability::PowerCut).at_most(LARGEST)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(password: &str) -> DdnsName {
        DdnsName { name: "a.example.org".into(), id: "1".into(), seal: short(password.as_bytes()) }
    }

    fn line(last: u8) -> Vec<IpAddr> {
        vec![[203, 0, 113, last].into()]
    }

    #[test]
    fn a_line_that_comes_and_goes_is_told_less_and_less_often() {
        let (mut book, name) = (DdnsLedger::default(), name("x"));
        let (mut now, mut told) = (1e9, Vec::new());
        // Each second another address, for two hours.
        for second in 0..7200u32 {
            let address = line(u8::try_from(second % 2).expect("small"));
            if book.is_due(&name, &address, now) {
                book.fared(&name, &address, Ok(()), now);
                told.push(second);
            }
            now += 1.0;
        }
        assert_eq!(told[..3], [0, 5, 20], "{told:?}");
        assert!(told.len() <= 30, "{told:?}");
        let known = line(u8::try_from(told.last().expect("some") % 2).expect("small"));
        assert!(!book.is_due(&name, &known, now + 4000.0), "what is right is not told");
        assert!(book.is_due(&name, &known, now + REFRESH), "lest the provider forgets it");
    }

    #[test]
    fn what_waits_is_shown_and_told_at_once_when_somebody_wants_it() {
        let (mut book, name) = (DdnsLedger::default(), name("x"));
        (1..=5).for_each(|last| book.fared(&name, &line(last), Ok(()), 1000.0));
        assert!(book.want(&name, &line(9), None) && !book.want(&name, &line(9), None));
        let report = book.report(&name, 1010.0);
        assert_eq!((report.addresses, report.wanted), (line(5), line(9)));
        assert_eq!(report.waits, Some(Duration::from_secs(290)));
        assert!(!book.is_due(&name, &line(9), 1010.0));
        book.forgive(1010.0);
        assert!(book.is_due(&name, &line(9), 1010.0));
        book.fared(&name, &line(9), Ok(()), 1010.0);
        assert_eq!(book.report(&name, 1011.0).waits, None);
        book.want(&name, &[], Some("no page answers"));
        assert_eq!(book.report(&name, 1012.0).trouble.as_deref(), Some("no page answers"));
    }

    #[test]
    fn who_has_refused_is_left_alone_on_all_nodes_until_something_has_changed() {
        let (mut pi, mut laptop) = (DdnsLedger::default(), DdnsLedger::default());
        let (wrong, right) = (name("wrong"), name("right"));
        pi.fared(&wrong, &line(1), Err(DdnsError::Refused("badauth".into())), 1000.0);
        assert!(!pi.is_due(&wrong, &line(1), 1e9) && pi.is_due(&right, &line(1), 1001.0));
        // The other node's clock is another one.
        let told = |book: &DdnsLedger, now| vec![book.told(&wrong, now).expect("known")];
        assert!(laptop.hear(&wrong, &told(&pi, 1010.0), 5010.0));
        assert!(!laptop.hear(&wrong, &told(&pi, 1020.0), 5020.0), "that is no news");
        assert!(!laptop.is_due(&wrong, &line(2), 5030.0));
        assert!(laptop.trouble(&wrong).is_some_and(|why| why.contains("badauth")));

        laptop.forgive(5040.0);
        assert!(laptop.is_due(&wrong, &line(2), 5041.0));
        assert!(!laptop.hear(&wrong, &told(&pi, 1045.0), 5045.0), "that was before");
        assert!(pi.hear(&wrong, &told(&laptop, 5046.0), 1046.0), "it counts on both");
        assert!(pi.is_due(&wrong, &line(1), 1047.0) && pi.trouble(&wrong).is_none());

        laptop.fared(&wrong, &line(2), Ok(()), 5050.0);
        pi.hear(&wrong, &told(&laptop, 5050.0), 1050.0);
        assert!(!pi.is_due(&wrong, &line(2), 1060.0) && pi.is_due(&wrong, &line(1), 1060.0));
    }

    #[test]
    fn an_address_is_told_again_after_a_lost_answer_and_when_somebody_wants_it() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let told = |book: &DdnsLedger, now| [book.told(&name, now).expect("known")];
        pi.fared(&name, &line(1), Ok(()), 1000.0);
        pi.fared(&name, &line(2), Err(DdnsError::later("no answer")), 2000.0);
        laptop.hear(&name, &told(&pi, 2001.0), 2001.0);
        assert!(pi.is_due(&name, &line(1), 2010.0) && laptop.is_due(&name, &line(1), 2010.0));
        pi.fared(&name, &line(1), Ok(()), 2010.0);
        assert!(!pi.hear(&name, &told(&laptop, 2011.0), 2011.0), "that doubt is over");
        laptop.hear(&name, &told(&pi, 2012.0), 2012.0);
        assert!(!pi.is_due(&name, &line(1), 3000.0) && !laptop.is_due(&name, &line(1), 3000.0));
        laptop.forgive(3000.0);
        pi.hear(&name, &told(&laptop, 3001.0), 3001.0);
        assert!(pi.is_due(&name, &line(1), 3002.0));
    }

    #[test]
    fn an_update_counts_once_however_late_the_nodes_hear_each_other() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let told = |book: &DdnsLedger, now| [book.told(&name, now).expect("known")];
        pi.fared(&name, &line(1), Ok(()), 1000.0);
        for now in (1001..1100).step_by(10).map(f64::from) {
            laptop.hear(&name, &told(&pi, now), now + 4.0);
            assert!(!pi.hear(&name, &told(&laptop, now + 5.0), now + 9.0));
        }
        assert!(pi.is_due(&name, &line(2), 1100.0) && laptop.is_due(&name, &line(2), 1100.0));
    }

    /// The ledger as a new process reads it.
    fn restarted(book: &DdnsLedger) -> DdnsLedger {
        serde_json::from_value(serde_json::to_value(book).expect("JSON")).expect("a ledger")
    }

    #[test]
    fn notes_from_the_disk_count_when_dns_or_a_running_node_confirms_them() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let told = |book: &DdnsLedger| [book.told(&name, 9000.0).expect("known")];
        pi.fared(&name, &line(1), Ok(()), 1000.0);
        laptop.hear(&name, &told(&pi), 9000.0);
        assert!(!pi.is_in_doubt(&name, &line(1), false) && pi.is_in_doubt(&name, &line(1), true));
        for (found, is_due) in [(line(1), false), (line(2), true), (Vec::new(), true)] {
            let mut pi = restarted(&pi);
            assert!(pi.is_in_doubt(&name, &line(1), false));
            assert_eq!(pi.verified(&name, &found, 9000.0), found == line(2));
            assert_eq!(pi.is_due(&name, &line(1), 9000.0), is_due, "{found:?}");
        }
        let mut pi = restarted(&pi);
        pi.hear(&name, &told(&restarted(&laptop)), 9000.0);
        assert!(pi.is_in_doubt(&name, &line(1), false), "two disks confirm nothing");
        pi.hear(&name, &told(&laptop), 9000.0);
        assert!(!pi.is_in_doubt(&name, &line(1), false));
    }

    #[test]
    fn a_record_that_is_never_seen_right_is_repeated_ever_more_seldom() {
        for found in [Vec::new(), line(9)] {
            let (mut book, name, mut updates) = (DdnsLedger::default(), name("x"), Vec::new());
            for minute in 0..7 * 24 * 60u32 {
                let now = 1e9 + f64::from(minute) * 60.0;
                if book.is_in_doubt(&name, &line(1), true) {
                    book.verified(&name, &found, now);
                }
                if book.is_due(&name, &line(1), now) {
                    book.fared(&name, &line(1), Ok(()), now);
                    updates.push(minute);
                }
            }
            assert_eq!(updates, [0, 2, 17, 77, 437, 1877]);
        }
    }

    #[test]
    fn an_old_refusal_gets_one_try_when_somebody_else_has_updated_the_name() {
        let (mut book, name) = (DdnsLedger::default(), name("x"));
        let refused = || Err(DdnsError::Refused("abuse".into()));
        book.fared(&name, &line(1), Ok(()), 1000.0);
        book.fared(&name, &line(2), refused(), 2000.0);
        let mut book = restarted(&book);
        for (found, is_due) in [(Vec::new(), false), (line(1), false), (line(3), true)] {
            assert!(book.is_in_doubt(&name, &line(2), true));
            book.verified(&name, &found, 9000.0);
            assert_eq!(book.is_due(&name, &line(2), 9000.0), is_due, "{found:?}");
        }
        book.fared(&name, &line(2), refused(), 9000.0);
        assert!(!book.is_in_doubt(&name, &line(2), true) && !book.is_due(&name, &line(2), 1e9));
    }

    #[test]
    fn what_others_tell_for_years_takes_no_more_room_than_an_hour() {
        let (mut pi, mut laptop) = (DdnsLedger::default(), DdnsLedger::default());
        let name = name("x");
        for day in 0..1000u32 {
            let now = 1e9 + f64::from(day) * 86_400.0;
            pi.fared(&name, &line(u8::try_from(day % 200).expect("small")), Ok(()), now);
            assert!(laptop.hear(&name, &[pi.told(&name, now).expect("known")], now));
        }
        assert_eq!(laptop.names["1"].asked.len(), 1);
    }

    #[test]
    fn a_provider_with_a_trouble_of_its_own_gets_the_time_that_it_wants() {
        let (mut book, name) = (DdnsLedger::default(), name("x"));
        book.fared(&name, &line(1), Err(DdnsError::after(30, "911")), 1000.0);
        assert!(!book.is_due(&name, &line(1), 2799.0) && book.is_due(&name, &line(1), 2800.0));
        assert!(book.trouble(&name).is_some());
        assert!(book.leave(&name) && book.trouble(&name).is_none(), "another node tells it now");
        // Whoever does not answer once may have been restarted.
        let mut book = DdnsLedger::default();
        book.fared(&name, &line(1), Err(DdnsError::later("no answer")), 1000.0);
        assert!(book.trouble(&name).is_none() && book.is_due(&name, &line(1), 1010.0));
    }
}
