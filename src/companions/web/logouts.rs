//! Sessions that "Log out" has ended.
//!
//! A session is an encrypted cookie that every node accepts, so logouts must be recorded. Each node
//! keeps the list on disk and includes it in each reply to its peers.
use super::login::{SESSION_LIFETIME, Session, now};
use latido_config::{Durability, StateFile};
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex};

/// The number of sessions recorded individually.
const REMEMBERED: usize = 256;
/// Longest token of a session, in bytes.
const TOKEN_MAX: usize = 64;

/// The ended sessions. Entries never expire by time, because a clock that was briefly ahead would
/// then revive a session.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct EndedSessions {
    /// The expiry time and token of each ended session.
    each: BTreeSet<(u64, String)>,
    /// All sessions that expire by this time have ended. This covers the evicted entries.
    all_until: u64,
}

/// This node's list of ended sessions, and the file that stores it.
pub(super) struct Logouts {
    ended: Arc<Mutex<EndedSessions>>,
    /// Locked while the file is written.
    file: Arc<Mutex<StateFile<EndedSessions>>>,
}

impl Logouts {
    pub(super) fn load(place: &Path) -> Logouts {
        let file = StateFile::json(place.join("logouts.json"), 0o600, Durability::PowerCut);
        let file = file.at_most(1 << 20);
        let ended = Arc::new(Mutex::new(file.load().unwrap_or_default()));
        Logouts { ended, file: Arc::new(Mutex::new(file)) }
    }

    pub(super) fn has_ended(&self, session: &Session) -> bool {
        let ended = lock(&self.ended);
        // Ignore a cut-off from a clock that was far ahead: it would end every new session.
        let is_plausible = ended.all_until < now() + SESSION_LIFETIME.as_secs();
        is_plausible && session.until <= ended.all_until
            || ended.each.contains(&(session.until, session.token.clone()))
    }

    pub(super) fn end(&self, session: &Session) {
        let each = BTreeSet::from([(session.until, session.token.clone())]);
        self.merge(EndedSessions { each, all_until: 0 });
    }

    /// Merges a peer's list. Returns whether anything changed.
    pub(super) fn merge(&self, other: EndedSessions) -> bool {
        let mut ended = lock(&self.ended);
        let before = ended.clone();
        ended.all_until = ended.all_until.max(other.all_until);
        for entry in other.each.into_iter().filter(|(_, token)| token.len() <= TOKEN_MAX) {
            ended.each.insert(entry);
        }
        while ended.each.len() > REMEMBERED {
            let (until, _) = ended.each.pop_first().unwrap_or_default();
            ended.all_until = ended.all_until.max(until);
        }
        *ended != before
    }

    /// Returns the ended sessions to send to the peers, omitting those that expired long ago.
    pub(super) fn current(&self) -> EndedSessions {
        let mut ended = lock(&self.ended).clone();
        // Include recently expired sessions too: the peers' clocks may be behind ours.
        let oldest = now().saturating_sub(SESSION_LIFETIME.as_secs());
        ended.each.retain(|(until, _)| *until > oldest);
        ended
    }

    /// Saves the list, without waiting long for a hung disk: the other nodes have the list too.
    pub(super) fn save(&self) -> impl Future<Output = ()> + use<> {
        let (ended, file) = (self.ended.clone(), self.file.clone());
        let write = move || {
            let file = lock(&file);
            let ended = lock(&ended).clone();
            if let Err(error) = file.write(&ended) {
                println!("cannot save a logout in {}: {error}", file.path().display());
            }
        };
        let limit = std::time::Duration::from_secs(2);
        async move { _ = tokio::time::timeout(limit, tokio::task::spawn_blocking(write)).await }
    }
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    fn session(number: u64) -> Session {
        let mut session = Session::default();
        (session.until, session.token) = (now() - 1000 + number, format!("token {number}"));
        session
    }

    #[test]
    fn many_logouts_revive_no_session_and_end_no_later_one() {
        let dir = TempDir::new();
        let (here, there) = (Logouts::load(&dir), Logouts::load(&dir));
        let all: Vec<Session> = (0..600).map(session).collect();
        all.iter().for_each(|session| here.end(session));
        assert!(there.merge(here.current()) && !there.merge(here.current()));
        for logouts in [here, there] {
            assert!(all.iter().all(|session| logouts.has_ended(session)));
            assert!(!logouts.has_ended(&session(700)));
            assert_eq!(logouts.current().each.len(), REMEMBERED);
        }
    }

    #[test]
    fn a_node_whose_clock_is_far_ahead_locks_nobody_out() {
        let logouts = Logouts::load(&TempDir::new());
        logouts.merge(EndedSessions { all_until: u64::MAX, ..EndedSessions::default() });
        assert!(!logouts.has_ended(&session(2000)));
    }
}
