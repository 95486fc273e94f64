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

/// Maximum size of the state file, in bytes.
const FILE_MAX: u64 = 1 << 20;
/// Minimum seconds between updates, by the number of updates in the last hour. This keeps a
/// flapping uplink from getting the account blocked.
const UPDATE_GAPS: [f64; 6] = [0.0, 5.0, 15.0, 30.0, 60.0, 300.0];
const HOUR: f64 = 3600.0;
/// Seconds before each retry after a temporary failure. The last value repeats.
const RETRY_DELAYS: [f64; 5] = [10.0, 30.0, 60.0, 300.0, 600.0];
/// Upper limit of any retry delay in seconds, even after a clock error.
const DELAY_MAX: f64 = 86_400.0;
/// Seconds after which an update is repeated. Some providers delete names after an idle month.
const REFRESH_AFTER: f64 = 28.0 * 86_400.0;

/// Minimum seconds before resending an unverified update, by the number already sent. Resolvers
/// cache records or never show them, and providers block clients that repeat updates.
const RESEND_DELAYS: [f64; 7] = [0.0, 120.0, 900.0, HOUR, 6.0 * HOUR, 24.0 * HOUR, 168.0 * HOUR];

/// A configured DNS name.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct DdnsName {
    pub(super) name: String,
    /// A hash of the provider, server and name, which is the same on all nodes.
    id: String,
    /// A hash of the credentials. A refusal applies only until they change.
    login_hash: String,
}

impl DdnsName {
    /// `key` is a cluster secret, which prevents guessing the password from its hash.
    pub(super) fn new(ddns: &Ddns, name: &str, key: &[u8]) -> DdnsName {
        let id = format!("{} {} {name}", ddns.provider.word(), ddns.server);
        let login = &ddns.login;
        let secret = [key, login.user.as_bytes(), b"\n", login.password.as_bytes()].concat();
        DdnsName {
            name: name.to_owned(),
            id: short_hash(id.as_bytes()),
            login_hash: short_hash(&secret),
        }
    }
}

/// The first 8 bytes of the SHA-256 hash, in hex.
fn short_hash(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().take(8).fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

/// The state of all names. Times are seconds on the companion's `LedgerClock`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct DdnsLedger {
    /// When the ledger was written.
    pub(super) written: f64,
    names: BTreeMap<String, DdnsEntry>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct DdnsEntry {
    /// The addresses and time of the last successful update.
    addresses: Vec<IpAddr>,
    at: f64,
    /// The cluster-wide id of that update, or 0 if unknown.
    update: u64,
    /// Since when `addresses` may be wrong: after a lost reply, a mismatch or `latido ddns again`.
    doubted: Option<f64>,
    /// The times of recent updates, for rate limiting.
    asked: Vec<f64>,
    /// The earliest time for a retry.
    next: f64,
    /// Consecutive failed attempts.
    failures: usize,
    /// The [`DdnsName::login_hash`] that the provider refused, and when.
    refused: Option<(String, f64)>,
    /// The problem to report.
    #[serde(rename = "trouble")]
    problem: Option<String>,
    /// The message id and arguments of `problem`.
    message: Option<MessageSource>,
    /// The detected public addresses. If there are none, `unknown` has the reason.
    wanted: Vec<IpAddr>,
    unknown: Option<String>,
    /// The error of the last attempt.
    last: Option<String>,
    /// `addresses` has been confirmed since it was loaded from disk.
    #[serde(skip)]
    confirmed: bool,
    /// A peer sent the last update. It is then repeated only if a lookup finds other addresses.
    #[serde(skip)]
    by_peer: bool,
    /// Updates since the record was last verified.
    #[serde(skip)]
    repeats: usize,
}

/// The state of a name, as sent to the peers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SentUpdate {
    id: String,
    addresses: Vec<IpAddr>,
    /// The age of the update, in seconds.
    ago: f64,
    /// As in [`DdnsEntry`]. The age cannot identify an update, because of transmission delays.
    update: u64,
    /// The addresses and their age come from disk and have not been confirmed.
    unconfirmed: bool,
    /// For how many seconds the addresses have been in doubt.
    doubted: Option<f64>,
    /// The refused login hash, and the age of the refusal in seconds.
    refused: Option<(String, f64)>,
    why: Option<String>,
    /// The message id and arguments of `why`.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<MessageSource>,
}

impl DdnsLedger {
    /// Whether a name should be updated now.
    pub(super) fn is_due(&self, name: &DdnsName, addresses: &[IpAddr], now: f64) -> bool {
        let Some(entry) = self.names.get(&name.id) else { return true };
        let is_right = entry.addresses == addresses && now - entry.at < REFRESH_AFTER;
        let is_right = is_right && entry.doubted.is_none();
        !is_right && !self.is_refused(name) && entry.remaining_delay(now) <= 0.0
    }

    /// Whether possibly stale state is suppressing an update. `alone` means a peer is unreachable.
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

    /// Makes an update due if a lookup has not `found` the recorded addresses. Returns true if it
    /// does so because the name points elsewhere, rather than because the lookup found nothing.
    pub(super) fn apply_lookup(&mut self, name: &DdnsName, found: &[IpAddr], now: f64) -> bool {
        let is_refused = self.is_refused(name);
        let Some(entry) = self.names.get_mut(&name.id) else { return false };
        let mut missing = entry.addresses.iter().filter(|it| !found.contains(it)).peekable();
        if missing.peek().is_none() {
            (entry.confirmed, entry.repeats) = (true, 0);
            return false;
        }
        let differs = missing.any(|it| found.iter().any(|other| other.is_ipv6() == it.is_ipv6()));
        let is_early = now - entry.at < RESEND_DELAYS[entry.repeats.min(RESEND_DELAYS.len() - 1)];
        if is_early || !differs && (entry.by_peer || is_refused) {
            return false;
        }
        if is_refused {
            // The record has changed since the refusal, so allow one more attempt.
            (entry.refused, entry.addresses) = (Some((String::new(), now)), Vec::new());
        }
        entry.doubted = Some(now);
        differs
    }

    /// Stores the detected addresses, or why they are unknown. Returns whether that is a change.
    pub(super) fn set_wanted(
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

    /// Whether the last update included all these addresses.
    pub(super) fn has(&self, name: &DdnsName, addresses: &[IpAddr]) -> bool {
        let known = self.names.get(&name.id).map(|entry| &entry.addresses);
        known.is_some_and(|known| addresses.iter().all(|address| known.contains(address)))
    }

    /// Whether the provider has refused the current credentials.
    pub(super) fn is_refused(&self, name: &DdnsName) -> bool {
        let refused = self.names.get(&name.id).and_then(|entry| entry.refused.as_ref());
        refused.is_some_and(|(login_hash, _)| *login_hash == name.login_hash)
    }

    /// Handles `latido ddns again`: clears refusals and delays, and makes all names due, because
    /// the administrator may have edited records at the provider.
    pub(super) fn reset_failures(&mut self, now: f64) {
        for entry in self.names.values_mut() {
            (entry.next, entry.failures) = (0.0, 0);
            entry.asked.clear();
            entry.doubted = Some(now);
            // An empty hash matches no login and, unlike `None`, replaces the peers' refusal.
            entry.refused = entry.refused.is_some().then(|| (String::new(), now));
        }
    }

    /// Records the result of an update.
    pub(super) fn record_result(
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
                (entry.refused, entry.problem, entry.last) = (None, None, None);
            }
            Err(DdnsError::Later { why, pause }) => {
                // Treat the record as uncertain: the provider may have applied the update anyway.
                entry.doubted = Some(now);
                entry.last = Some(why.to_string());
                let usual = RETRY_DELAYS[entry.failures.min(RETRY_DELAYS.len() - 1)];
                entry.failures = entry.failures.saturating_add(1);
                entry.next = now + pause.map_or(usual, |pause| pause.as_secs_f64().min(DELAY_MAX));
                // Isolated failures are not reported.
                if pause.is_some() || entry.failures > 2 {
                    entry.set_problem(msg!(labelled, label = name.name, text = why));
                }
            }
            Err(DdnsError::Refused(why)) => {
                entry.refused = Some((name.login_hash.clone(), now));
                entry.set_problem(msg!(ddns_needs_fix, name = name.name, why));
            }
        }
    }

    pub(super) fn report(&self, name: &DdnsName, now: f64) -> NameReport {
        let entry = self.names.get(&name.id).cloned().unwrap_or_default();
        let seconds = |span: f64| Duration::try_from_secs_f64(span).unwrap_or_default();
        let is_late = !entry.wanted.is_empty() && entry.wanted != entry.addresses;
        let waits = is_late && !self.is_refused(name);
        NameReport {
            name: name.name.clone(),
            updated: (!entry.addresses.is_empty()).then(|| seconds(now - entry.at)),
            waits: waits.then(|| seconds(entry.remaining_delay(now))),
            wanted: if is_late { entry.wanted } else { Vec::new() },
            addresses: entry.addresses,
            problem: entry.problem.or(entry.last).or(entry.unknown),
        }
    }

    /// Clears temporary errors when another node owns the name. Returns whether a problem ended.
    pub(super) fn release(&mut self, name: &DdnsName) -> bool {
        let Some(entry) = self.names.get_mut(&name.id) else { return false };
        entry.failures = 0;
        (entry.wanted, entry.unknown, entry.last) = (Vec::new(), None, None);
        let is_refused =
            entry.refused.as_ref().is_some_and(|(login_hash, _)| !login_hash.is_empty());
        !is_refused && entry.problem.take().is_some()
    }

    /// The problem to report for a name.
    pub(super) fn problem(&self, name: &DdnsName) -> Option<Message> {
        let entry = self.names.get(&name.id)?;
        Some(Message::from_parts(entry.problem.as_ref()?, entry.message.as_ref()))
    }

    /// The state to share with the peers.
    pub(super) fn peer_report(&self, name: &DdnsName, now: f64) -> Option<SentUpdate> {
        let entry = self.names.get(&name.id)?;
        let refused = entry.refused.as_ref();
        let is_refused = refused.is_some_and(|(login_hash, _)| !login_hash.is_empty());
        let why = entry.problem.clone().filter(|_| is_refused);
        Some(SentUpdate {
            id: name.id.clone(),
            addresses: entry.addresses.clone(),
            ago: now - entry.at,
            update: entry.update,
            unconfirmed: !entry.confirmed,
            doubted: entry.doubted.map(|at| now - at),
            refused: refused.map(|(login_hash, at)| (login_hash.clone(), now - at)),
            message: why.as_ref().and(entry.message.clone()),
            why,
        })
    }

    /// Merges a peer's state for this name. Returns whether anything changed.
    pub(super) fn merge_peer_state(
        &mut self,
        name: &DdnsName,
        sent: &[SentUpdate],
        received_at: f64,
    ) -> bool {
        let Some(sent) = sent.iter().find(|sent| sent.id == name.id) else { return false };
        let entry = self.names.entry(sent.id.clone()).or_default();
        // Allow a margin of 2 s, because ages reported by peers are not exact.
        let is_newer = |at: f64, known: f64| at > known + 2.0;
        let mut changed = false;
        let at = received_at - sent.ago;
        let is_known = sent.update != 0 && sent.update == entry.update;
        if !sent.addresses.is_empty() && !is_known && is_newer(at, entry.at) {
            (entry.addresses, entry.at, entry.update) = (sent.addresses.clone(), at, sent.update);
            (entry.confirmed, entry.by_peer) = (false, !sent.unconfirmed);
            // The provider's rate limit applies to all nodes together.
            entry.asked.retain(|asked| (0.0..HOUR).contains(&(at - asked)));
            entry.asked.push(at);
            (entry.refused, entry.problem, changed) = (None, None, true);
            entry.doubted = entry.doubted.filter(|doubted| is_newer(*doubted, at));
        }
        entry.confirmed |= !sent.unconfirmed && sent.addresses == entry.addresses;
        let doubted =
            sent.doubted.map(|ago| received_at - ago).filter(|at| is_newer(*at, entry.at));
        if entry.doubted.is_none() && doubted.is_some() {
            (entry.doubted, changed) = (doubted, true);
        }
        if let Some((login_hash, ago)) = &sent.refused {
            let at = received_at - ago;
            let known = entry.refused.as_ref().map_or(entry.at, |(_, at)| *at);
            if is_newer(at, known) {
                entry.refused = Some((login_hash.clone(), at));
                (entry.problem, changed) = (sent.why.clone(), true);
                entry.message.clone_from(&sent.message);
            }
        }
        changed
    }
}

impl DdnsEntry {
    fn set_problem(&mut self, why: Message) {
        (self.message, self.problem) = (why.source().cloned(), Some(why.into()));
    }

    /// Seconds until the next update is allowed.
    fn remaining_delay(&self, now: f64) -> f64 {
        let pause = Some(self.next - now).filter(|pause| *pause <= DELAY_MAX).unwrap_or(0.0);
        let recent = self.asked.iter().filter(|at| (0.0..HOUR).contains(&(now - **at)));
        let gap = UPDATE_GAPS[recent.clone().count().min(UPDATE_GAPS.len() - 1)];
        recent.map(|at| at + gap - now).fold(pause.max(0.0), f64::max)
    }
}

/// The ledger on disk.
pub(super) fn file(directory: &Path) -> StateFile<DdnsLedger> {
    StateFile::json(directory.join("names.json"), 0o600, Durability::PowerCut).at_most(FILE_MAX)
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;

    fn name(password: &str) -> DdnsName {
        DdnsName {
            name: "a.example.org".into(),
            id: "1".into(),
            login_hash: short_hash(password.as_bytes()),
        }
    }

    fn ip(last: u8) -> Vec<IpAddr> {
        vec![[203, 0, 113, last].into()]
    }

    #[test]
    fn a_flapping_address_is_rate_limited() {
        let (mut ledger, name) = (DdnsLedger::default(), name("x"));
        let (mut now, mut sent) = (1e9, Vec::new());
        // The address changes every second for two hours.
        for second in 0..7200u32 {
            let address = ip(u8::try_from(second % 2).expect("small"));
            if ledger.is_due(&name, &address, now) {
                ledger.record_result(&name, &address, Ok(()), now);
                sent.push(second);
            }
            now += 1.0;
        }
        assert_eq!(sent[..3], [0, 5, 20], "{sent:?}");
        assert!(sent.len() <= 30, "{sent:?}");
        let known = ip(u8::try_from(sent.last().expect("some") % 2).expect("small"));
        assert!(!ledger.is_due(&name, &known, now + 4000.0), "what is right is not told");
        assert!(ledger.is_due(&name, &known, now + REFRESH_AFTER), "lest the provider forgets it");
    }

    #[test]
    fn a_delayed_update_is_shown_and_can_be_forced() {
        let (mut ledger, name) = (DdnsLedger::default(), name("x"));
        (1..=5).for_each(|last| ledger.record_result(&name, &ip(last), Ok(()), 1000.0));
        assert!(ledger.set_wanted(&name, &ip(9), None) && !ledger.set_wanted(&name, &ip(9), None));
        let report = ledger.report(&name, 1010.0);
        assert_eq!((report.addresses, report.wanted), (ip(5), ip(9)));
        assert_eq!(report.waits, Some(Duration::from_secs(290)));
        assert!(!ledger.is_due(&name, &ip(9), 1010.0));
        ledger.reset_failures(1010.0);
        assert!(ledger.is_due(&name, &ip(9), 1010.0));
        ledger.record_result(&name, &ip(9), Ok(()), 1010.0);
        assert_eq!(ledger.report(&name, 1011.0).waits, None);
        ledger.set_wanted(&name, &[], Some("no page answers"));
        assert_eq!(ledger.report(&name, 1012.0).problem.as_deref(), Some("no page answers"));
    }

    #[test]
    fn a_refusal_blocks_all_nodes_until_a_reset_or_a_new_password() {
        let (mut pi, mut laptop) = (DdnsLedger::default(), DdnsLedger::default());
        let (wrong, right) = (name("wrong"), name("right"));
        pi.record_result(&wrong, &ip(1), Err(DdnsError::Refused("badauth".into())), 1000.0);
        assert!(!pi.is_due(&wrong, &ip(1), 1e9) && pi.is_due(&right, &ip(1), 1001.0));
        // The nodes' clocks differ.
        let peer_report =
            |ledger: &DdnsLedger, now| vec![ledger.peer_report(&wrong, now).expect("known")];
        assert!(laptop.merge_peer_state(&wrong, &peer_report(&pi, 1010.0), 5010.0));
        assert!(
            !laptop.merge_peer_state(&wrong, &peer_report(&pi, 1020.0), 5020.0),
            "that is no news"
        );
        assert!(!laptop.is_due(&wrong, &ip(2), 5030.0));
        assert!(laptop.problem(&wrong).is_some_and(|why| why.contains("badauth")));

        laptop.reset_failures(5040.0);
        assert!(laptop.is_due(&wrong, &ip(2), 5041.0));
        assert!(
            !laptop.merge_peer_state(&wrong, &peer_report(&pi, 1045.0), 5045.0),
            "that was before"
        );
        assert!(
            pi.merge_peer_state(&wrong, &peer_report(&laptop, 5046.0), 1046.0),
            "it counts on both"
        );
        assert!(pi.is_due(&wrong, &ip(1), 1047.0) && pi.problem(&wrong).is_none());

        laptop.record_result(&wrong, &ip(2), Ok(()), 5050.0);
        pi.merge_peer_state(&wrong, &peer_report(&laptop, 5050.0), 1050.0);
        assert!(!pi.is_due(&wrong, &ip(2), 1060.0) && pi.is_due(&wrong, &ip(1), 1060.0));
    }

    #[test]
    fn an_update_is_resent_after_a_lost_reply_or_a_reset() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let peer_report =
            |ledger: &DdnsLedger, now| [ledger.peer_report(&name, now).expect("known")];
        pi.record_result(&name, &ip(1), Ok(()), 1000.0);
        pi.record_result(&name, &ip(2), Err(DdnsError::later("no answer")), 2000.0);
        laptop.merge_peer_state(&name, &peer_report(&pi, 2001.0), 2001.0);
        assert!(pi.is_due(&name, &ip(1), 2010.0) && laptop.is_due(&name, &ip(1), 2010.0));
        pi.record_result(&name, &ip(1), Ok(()), 2010.0);
        assert!(
            !pi.merge_peer_state(&name, &peer_report(&laptop, 2011.0), 2011.0),
            "that doubt is over"
        );
        laptop.merge_peer_state(&name, &peer_report(&pi, 2012.0), 2012.0);
        assert!(!pi.is_due(&name, &ip(1), 3000.0) && !laptop.is_due(&name, &ip(1), 3000.0));
        laptop.reset_failures(3000.0);
        pi.merge_peer_state(&name, &peer_report(&laptop, 3001.0), 3001.0);
        assert!(pi.is_due(&name, &ip(1), 3002.0));
    }

    #[test]
    fn an_update_counts_once_however_late_the_nodes_hear_each_other() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let peer_report =
            |ledger: &DdnsLedger, now| [ledger.peer_report(&name, now).expect("known")];
        pi.record_result(&name, &ip(1), Ok(()), 1000.0);
        for now in (1001..1100).step_by(10).map(f64::from) {
            laptop.merge_peer_state(&name, &peer_report(&pi, now), now + 4.0);
            assert!(!pi.merge_peer_state(&name, &peer_report(&laptop, now + 5.0), now + 9.0));
        }
        assert!(pi.is_due(&name, &ip(2), 1100.0) && laptop.is_due(&name, &ip(2), 1100.0));
    }

    /// Returns the ledger as a restarted process would load it.
    fn restarted(ledger: &DdnsLedger) -> DdnsLedger {
        serde_json::from_value(serde_json::to_value(ledger).expect("JSON")).expect("a ledger")
    }

    #[test]
    fn saved_state_needs_confirmation_by_dns_or_a_running_node() {
        let (mut pi, mut laptop, name) = (DdnsLedger::default(), DdnsLedger::default(), name("x"));
        let peer_report = |ledger: &DdnsLedger| [ledger.peer_report(&name, 9000.0).expect("known")];
        pi.record_result(&name, &ip(1), Ok(()), 1000.0);
        laptop.merge_peer_state(&name, &peer_report(&pi), 9000.0);
        assert!(!pi.is_in_doubt(&name, &ip(1), false) && pi.is_in_doubt(&name, &ip(1), true));
        for (found, is_due) in [(ip(1), false), (ip(2), true), (Vec::new(), true)] {
            let mut pi = restarted(&pi);
            assert!(pi.is_in_doubt(&name, &ip(1), false));
            assert_eq!(pi.apply_lookup(&name, &found, 9000.0), found == ip(2));
            assert_eq!(pi.is_due(&name, &ip(1), 9000.0), is_due, "{found:?}");
        }
        let mut pi = restarted(&pi);
        pi.merge_peer_state(&name, &peer_report(&restarted(&laptop)), 9000.0);
        assert!(pi.is_in_doubt(&name, &ip(1), false), "two disks confirm nothing");
        pi.merge_peer_state(&name, &peer_report(&laptop), 9000.0);
        assert!(!pi.is_in_doubt(&name, &ip(1), false));
    }

    #[test]
    fn an_unverifiable_record_is_resent_with_back_off() {
        for found in [Vec::new(), ip(9)] {
            let (mut ledger, name, mut updates) = (DdnsLedger::default(), name("x"), Vec::new());
            for minute in 0..7 * 24 * 60u32 {
                let now = 1e9 + f64::from(minute) * 60.0;
                if ledger.is_in_doubt(&name, &ip(1), true) {
                    ledger.apply_lookup(&name, &found, now);
                }
                if ledger.is_due(&name, &ip(1), now) {
                    ledger.record_result(&name, &ip(1), Ok(()), now);
                    updates.push(minute);
                }
            }
            assert_eq!(updates, [0, 2, 17, 77, 437, 1877]);
        }
    }

    #[test]
    fn an_old_refusal_gets_one_try_when_somebody_else_has_updated_the_name() {
        let (mut ledger, name) = (DdnsLedger::default(), name("x"));
        let refused = || Err(DdnsError::Refused("abuse".into()));
        ledger.record_result(&name, &ip(1), Ok(()), 1000.0);
        ledger.record_result(&name, &ip(2), refused(), 2000.0);
        let mut ledger = restarted(&ledger);
        for (found, is_due) in [(Vec::new(), false), (ip(1), false), (ip(3), true)] {
            assert!(ledger.is_in_doubt(&name, &ip(2), true));
            ledger.apply_lookup(&name, &found, 9000.0);
            assert_eq!(ledger.is_due(&name, &ip(2), 9000.0), is_due, "{found:?}");
        }
        ledger.record_result(&name, &ip(2), refused(), 9000.0);
        assert!(!ledger.is_in_doubt(&name, &ip(2), true) && !ledger.is_due(&name, &ip(2), 1e9));
    }

    #[test]
    fn peer_updates_use_bounded_memory() {
        let (mut pi, mut laptop) = (DdnsLedger::default(), DdnsLedger::default());
        let name = name("x");
        for day in 0..1000u32 {
            let now = 1e9 + f64::from(day) * 86_400.0;
            pi.record_result(&name, &ip(u8::try_from(day % 200).expect("small")), Ok(()), now);
            assert!(laptop.merge_peer_state(
                &name,
                &[pi.peer_report(&name, now).expect("known")],
                now
            ));
        }
        assert_eq!(laptop.names["1"].asked.len(), 1);
    }

    #[test]
    fn a_providers_retry_delay_is_respected() {
        let (mut ledger, name) = (DdnsLedger::default(), name("x"));
        ledger.record_result(&name, &ip(1), Err(DdnsError::after(30, "911")), 1000.0);
        assert!(!ledger.is_due(&name, &ip(1), 2799.0) && ledger.is_due(&name, &ip(1), 2800.0));
        assert!(ledger.problem(&name).is_some());
        assert!(
            ledger.release(&name) && ledger.problem(&name).is_none(),
            "another node tells it now"
        );
        // A single failure may be just a restart of the server.
        let mut ledger = DdnsLedger::default();
        ledger.record_result(&name, &ip(1), Err(DdnsError::later("no answer")), 1000.0);
        assert!(ledger.problem(&name).is_none() && ledger.is_due(&name, &ip(1), 1010.0));
    }
}
