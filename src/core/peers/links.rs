//! The state of each link to each peer, in both directions, and when a change is reported.
use crate::effects::Effects;
use crate::id::{LinkId, LinkSet, NodeId};
use crate::io::{Event, LinkState};
use crate::peers::presence::PeerPresence;
use crate::peers::{PeerContext, PeerTable};
use crate::time::{Duration, Instant};

/// The shortest silence after which a link is no longer fresh.
const FRESH: Duration = Duration::from_millis(1_000);

/// The last reported state of a link to a peer, and its present state with the time of the change.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct ReportedLink {
    state: Option<LinkState>,
    present: Option<(LinkState, Instant)>,
}

impl PeerTable {
    pub(crate) fn links_up(&self) -> LinkSet {
        *self.links_up
    }

    /// The links to send on, including those whose other end has hung up but may still receive.
    pub(crate) fn links_out(&self) -> LinkSet {
        self.hung_up.links().iter().fold(*self.links_up, LinkSet::with)
    }

    pub(super) fn watch_links(&mut self, cx: &PeerContext<'_>, node: NodeId, fx: &mut Effects) {
        let (now, dead) = (cx.now, self.presence(cx).dead(node));
        let alive = self.peers[node.index()].alive(now, dead);
        for link in cx.config.links().iter() {
            let state = self.presence(cx).link_state(node, link);
            let path = &mut self.reported.links[node.index()][link.index()];
            if !alive {
                // Report no link state for a silent node: its silence says nothing about its links.
                path.present = None;
                continue;
            }
            let before = path.present;
            let since = before.filter(|(before, _)| *before == state).map_or(now, |(_, at)| at);
            path.present = Some((state, since));
            // On first contact the links and directions come up one by one, so only lasting states
            // are reported.
            let settled = match state {
                LinkState::Up => true,
                LinkState::OneWay => now.since(since) >= dead,
                LinkState::Down => {
                    now.since(since) >= dead || before.is_some_and(|(before, _)| before != state)
                }
            };
            if settled && path.state != Some(state) {
                let known = path.state.replace(state).unwrap_or_default();
                if known != state {
                    fx.emit(Event::PeerLink(node, link, state));
                }
            }
        }
    }
}

impl PeerPresence<'_> {
    /// Whether some link can tell `node` about this one: by a frame, or by its own loss of carrier.
    pub(crate) fn has_link_to(&self, node: NodeId) -> bool {
        let works = |link| self.link_state(node, link) != LinkState::Down;
        self.config.links().iter().any(works) || !self.table.hung_up.links().is_empty()
    }

    /// Whether `link` to `node` has worked both ways a moment ago. A check can fail long before a
    /// link counts as down.
    pub(crate) fn is_link_fresh(&self, node: NodeId, link: LinkId) -> bool {
        let every = self.config.every.get(link.index()).copied().unwrap_or(1);
        let slack = self.config.interval.times(4 * u64::from(every)).max(FRESH);
        self.table.links_up.contains(link)
            && self.get(node).link(link, self.now, slack) == LinkState::Up
    }

    /// Whether contact with `node` began or resumed within `dead`.
    pub(crate) fn is_newly_alive(&self, node: NodeId) -> bool {
        let paths = self.table.reported.links[node.index()].iter();
        let first = paths.filter_map(|path| path.present).map(|(_, since)| since).min();
        first.is_some_and(|since| self.now.since(since) < self.dead(node))
    }

    /// Whether the state of `link` to `node` has changed too recently to be reported.
    pub(super) fn is_link_unsettled(&self, node: NodeId, link: LinkId) -> bool {
        let path = &self.table.reported.links[node.index()][link.index()];
        let settled = path.present.is_some_and(|(state, _)| path.state == Some(state));
        self.is_alive(node) && !settled
    }

    /// The two-way state of `link` to `node`.
    pub(super) fn link_state(&self, node: NodeId, link: LinkId) -> LinkState {
        if !self.table.links_up.contains(link) {
            return LinkState::Down;
        }
        let every = self.config.every.get(link.index()).copied().unwrap_or(1);
        let slack = self.dead(node).max(self.config.interval.times(3 * u64::from(every)));
        self.get(node).link(link, self.now, slack)
    }
}
