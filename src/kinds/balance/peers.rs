//! State exchange with the other directors, through a section of the heartbeat frames.
use super::drains::DrainCounters;
use crate::note::BalanceNote;
use latido_core::id::GroupId;
use latido_core::io::NodeState;
use latido_core::limits::{GROUPS_MAX, VOTERS_MAX};
use std::time::{Duration, Instant};

/// Each node's state and last note, by `NodeId`.
pub(super) type PeerNotes = [(NodeState, Option<BalanceNote>); VOTERS_MAX];

/// The index and the note of each running peer that balances load.
pub(super) fn running(peers: &PeerNotes) -> impl Iterator<Item = (usize, BalanceNote)> {
    peers.iter().enumerate().filter_map(|(node, (state, note))| {
        Some((node, note.filter(|_| matches!(state, NodeState::Alive | NodeState::Late))?))
    })
}

/// Whether every other node of `nodes` is known to have these `rules`, or to be off. Otherwise a
/// server that this node lacks may still, or already, be in use there.
pub(super) fn all_have_rules(
    nodes: &[(NodeState, Option<BalanceNote>)],
    me: usize,
    rules: u32,
) -> bool {
    nodes.iter().enumerate().filter(|(node, _)| *node != me).all(|(_, (state, note))| match state {
        NodeState::Dead | NodeState::Left => true,
        NodeState::Alive | NodeState::Late => note.is_some_and(|note| note.rules == rules),
        NodeState::Unknown | NodeState::Seen => false,
    })
}

/// The state that the director has received from its peers.
pub(super) struct PeerExchange {
    /// Real servers that are dead nodes: the node's index, and the hash of the address.
    pub(super) dead_servers: Vec<(usize, u32)>,
    /// For each group, the highest number of services that any single peer can serve.
    pub(super) served: [Option<u8>; GROUPS_MAX],
    /// The groups whose director is a peer.
    pub(super) directed: u32,
    /// How many peers are dead or have left.
    pub(super) gone: usize,
    /// A bit for each running peer.
    running: u32,
    /// Since when a peer's drain counters have differed from ours.
    differing: Option<Instant>,
    /// How long each sample of the drain counters is sent before the next one.
    turn: Duration,
}

impl PeerExchange {
    pub(super) fn new(interval: Duration, dead_servers: Vec<(usize, u32)>) -> PeerExchange {
        let turn = (interval * 2).max(Duration::from_millis(100));
        PeerExchange {
            dead_servers,
            served: [None; GROUPS_MAX],
            directed: 0,
            gone: 0,
            running: 0,
            differing: None,
            turn,
        }
    }

    /// Reads the peers' notes. Returns whether a peer has joined.
    pub(super) fn receive(&mut self, peers: &PeerNotes, drains: &mut DrainCounters) -> bool {
        for (node, (state, note)) in peers.iter().enumerate() {
            let servers = match (state, note) {
                (NodeState::Dead, Some(note)) => &note.servers[..],
                // This peer has removed its table or is about to, so do not exclude its servers.
                (NodeState::Alive | NodeState::Late | NodeState::Left, _) => &[],
                _ => continue,
            };
            self.dead_servers.retain(|(known, _)| *known != node);
            self.dead_servers.extend(servers.iter().filter(|it| **it != 0).map(|it| (node, *it)));
        }
        self.gone =
            peers.iter().filter(|it| matches!(it.0, NodeState::Dead | NodeState::Left)).count();
        let before = std::mem::take(&mut self.running);
        (self.served, self.directed) = ([None; GROUPS_MAX], 0);
        for (node, note) in running(peers) {
            self.running |= 1 << node;
            for (group, most) in GroupId::all().zip(&mut self.served) {
                *most = note.served_in(group).max(*most);
            }
            self.directed |= note.directed;
            note.drains.into_iter().for_each(|counter| drains.merge(counter));
        }
        let digest = drains.digest();
        if running(peers).any(|(_, note)| note.drains_digest == digest) {
            drains.unshared.clear();
        }
        let differs = running(peers).any(|(_, note)| note.drains_digest != digest);
        self.differing = differs.then(|| self.differing.unwrap_or_else(Instant::now));
        self.running & !before != 0
    }

    /// Completes this node's note. `own` contains the hashes of the local addresses that are real
    /// servers.
    pub(super) fn note(
        &self,
        drains: &DrainCounters,
        traffic: BalanceNote,
        own: &[u32],
    ) -> BalanceNote {
        let turn = self.differing.map(|since| since.elapsed().div_duration_f64(self.turn) as usize);
        BalanceNote {
            servers: std::array::from_fn(|place| own.get(place).copied().unwrap_or(0)),
            drains_digest: drains.digest(),
            drains: turn.map(|turn| drains.sample(turn)).unwrap_or_default(),
            ..traffic
        }
    }

    /// The time until the note may change without new input.
    pub(super) fn due(&self) -> Option<Duration> {
        self.differing.map(|_| self.turn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rules_are_common_only_if_no_peer_may_have_others() {
        for (state, rules, expected) in [
            (NodeState::Alive, Some(7), true),
            (NodeState::Alive, Some(8), false),
            (NodeState::Alive, None, false),
            (NodeState::Unknown, None, false),
            (NodeState::Dead, Some(8), true),
        ] {
            let note = rules.map(|rules| BalanceNote { rules, ..BalanceNote::default() });
            let nodes = [(NodeState::Unknown, None), (state, note)];
            assert_eq!(all_have_rules(&nodes, 0, 7), expected, "{state:?} {rules:?}");
        }
    }
}
