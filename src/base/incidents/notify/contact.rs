//! The wait for peers that were out of reach. They may have sent what is due here.
use super::PeerNews;
use std::collections::{BTreeMap, BTreeSet};

/// Seconds to wait for a peer to say what it has sent.
const CONTACT_TIME: f64 = 5.0;
/// The longest wait without a break, in seconds. A flapping link must not hold back an alarm.
const WAIT_MAX: f64 = 4.0 * CONTACT_TIME;
/// More seconds than this between two readings mean that the machine has stood still.
const PAUSE_MAX: f64 = 3.0;

/// Which peers may be back in reach, but have not said what they have sent.
#[derive(Clone, Debug, Default)]
pub(super) struct PeerContact {
    /// Those peers, and since when.
    awaited: BTreeMap<String, f64>,
    /// When the present wait began.
    began: f64,
    /// The peers whose engines are heard, but not their companions.
    missed: BTreeSet<String>,
    is_isolated: bool,
    /// The time of the last reading.
    read_at: Option<f64>,
}

impl PeerContact {
    /// Notes which peers are in reach. `is_alive` says whether a peer's engine is heard.
    pub(super) fn read(
        &mut self,
        peers: &[PeerNews<'_>],
        is_alive: impl Fn(&str) -> bool,
        is_isolated: bool,
        now: f64,
    ) {
        let has_paused = self.read_at.replace(now).is_none_or(|at| now > at + PAUSE_MAX);
        let has_reconnected = std::mem::replace(&mut self.is_isolated, is_isolated) && !is_isolated;
        for peer in peers {
            let is_missed = !peer.is_reachable && is_alive(peer.name);
            let is_newly_missed = is_missed && self.missed.insert(peer.name.to_owned());
            if !is_missed {
                self.missed.remove(peer.name);
            }
            if is_newly_missed || has_reconnected || has_paused {
                self.wait_for(peer.name, now);
            }
            let has_notified = |since: &f64| peer.is_reachable && now - peer.ago >= *since;
            if self.awaited.get(peer.name).is_some_and(has_notified) {
                self.awaited.remove(peer.name);
            }
        }
    }

    /// Begins to wait for a peer.
    pub(super) fn wait_for(&mut self, peer: &str, now: f64) {
        if !self.expects_news(now) {
            self.began = now;
        }
        self.awaited.insert(peer.to_owned(), now);
    }

    /// Whether nothing may be sent yet.
    pub(super) fn is_waiting(&self, now: f64) -> bool {
        self.expects_news(now) && now < self.began + WAIT_MAX
    }

    fn expects_news(&self, now: f64) -> bool {
        self.awaited.values().any(|since| now < since + CONTACT_TIME)
    }
}
