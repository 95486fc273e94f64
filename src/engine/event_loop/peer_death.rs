//! The engine's observations at the moment when a peer fell silent.
use super::Engine;
use latido_core::id::{LinkId, LinkSet};
use latido_core::io::{Doubt, Event};
use latido_core::limits::LINKS_MAX;
use latido_core::time::Duration;
use latido_node::reachability::SilentPeer;

impl Engine {
    pub(super) fn note_noise(&mut self, link: LinkId) {
        let serial = self.parts.ports.get(link).filter(|port| port.is_serial());
        let Some(damaged) = serial.map(|port| port.tally().damaged) else { return };
        let (before, at) = &mut self.noise[link.index()];
        // Less than before: the port was opened anew.
        if damaged > std::mem::replace(before, damaged) {
            *at = Some(self.now);
        }
    }

    /// People will ask why.
    pub(super) fn note_death(&self, event: Event) {
        let dead = self.parts.dead;
        let (node, silence, again) = match event {
            // One that was never heard has been silent for no time that is known.
            Event::NodeDead(node, Duration::ZERO) => (node, dead, false),
            // Whoever does not answer counts as dead before `dead` is over.
            Event::NodeDead(node, silence) => (node, silence.min(dead), false),
            // It answers now; what was found out when it fell silent may be over.
            Event::HeldBack(_, node, Doubt::Answers) => (node, dead, true),
            _ => return,
        };
        if !self.parts.cluster.is_renamed(node) {
            // Only what came in the second half of the silence counts. What came before may have
            // been under way when the peer fell silent, and says nothing.
            let lately = silence.ratio(1, 2);
            let noisy = |link: &LinkId| {
                self.noise[link.index()].1.is_some_and(|at| self.now.since(at) < lately)
            };
            let links = || (0..LINKS_MAX).filter_map(LinkId::new);
            let dark = links().filter(|link| !self.carrier.contains(*link));
            self.parts.inquest.open(SilentPeer {
                node,
                sources: self.sources[node.index()],
                no_carrier: dark.fold(LinkSet::EMPTY, LinkSet::with),
                lines_down: self.lines_down,
                unsealed: self.parts.cluster.unsealed(node, lately),
                noise: links().filter(noisy).fold(LinkSet::EMPTY, LinkSet::with),
                again,
            });
        }
    }
}
