//! The state of each link to each peer, in both directions, and when a change is reported.
use super::cluster::Cluster;
use super::id::{LinkId, NodeId};
use super::io::{Event, LinkState};
use super::time::Instant;

/// What was last told of a path, and what it is since when.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PathTold {
    state: Option<LinkState>,
    present: Option<(LinkState, Instant)>,
}

impl Cluster {
    pub(super) fn watch_links(&mut self, node: NodeId) {
        let (now, dead) = (self.now, self.dead(node));
        let alive = self.peers[node.index()].alive(now, dead);
        for link in self.config.links().iter() {
            let state = self.peer_link(node, link);
            let told = &mut self.told.links[node.index()][link.index()];
            if !alive {
                // Its silence is told of the node; it says nothing about cables.
                told.present = None;
                continue;
            }
            let before = told.present;
            let since = before.filter(|(before, _)| *before == state).map_or(now, |(_, at)| at);
            told.present = Some((state, since));
            // Of two nodes that have just met one link is often ahead of the other, and one
            // direction always by a frame: only what lasts is told.
            let settled = match state {
                LinkState::Up => true,
                LinkState::OneWay => now.since(since) >= dead,
                LinkState::Down => {
                    now.since(since) >= dead || before.is_some_and(|(before, _)| before != state)
                }
            };
            if settled && told.state != Some(state) {
                let known = told.state.replace(state).unwrap_or_default();
                if known != state {
                    self.events.push(Event::PeerLink(node, link, state));
                }
            }
        }
    }

    /// Whether the state of `link` to `node` is too young to mean anything.
    pub(super) fn is_fresh(&self, node: NodeId, link: LinkId) -> bool {
        let told = &self.told.links[node.index()][link.index()];
        let settled = told.present.is_some_and(|(state, _)| told.state == Some(state));
        self.peers[node.index()].alive(self.now, self.dead(node)) && !settled
    }

    /// The two-way state of `link` to `node`.
    pub(super) fn peer_link(&self, node: NodeId, link: LinkId) -> LinkState {
        if !self.links_up.contains(link) {
            return LinkState::Down;
        }
        let every = self.config.every.get(link.index()).copied().unwrap_or(1);
        let slack = self.dead(node).max(self.config.interval.times(3 * u64::from(every)));
        self.peers[node.index()].link(link, self.now, slack)
    }
}
