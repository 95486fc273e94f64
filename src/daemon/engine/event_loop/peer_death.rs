//! The engine's observations at the moment when a peer fell silent.
use super::Engine;
use latido_core::id::{LinkId, LinkSet};
use latido_core::io::{Doubt, Event};
use latido_core::limits::LINKS_MAX;
use latido_core::time::Duration;
use latido_node::reachability::SilentPeer;

impl Engine {
    pub(super) fn note_noise(&mut self, link: LinkId) {
        let serial = self.parts.links.ports.get(link).filter(|port| port.is_serial());
        let Some(damaged) = serial.map(|port| port.tally().damaged) else { return };
        let (before, at) = &mut self.noise[link.index()];
        // Count only an increase as noise: the counter restarts when the port is reopened.
        if damaged > std::mem::replace(before, damaged) {
            *at = Some(self.now);
        }
    }

    /// Starts the diagnosis of a peer that has fallen silent.
    pub(super) fn note_death(&self, event: Event) {
        let dead = self.parts.dead;
        let (node, silence, again) = match event {
            // A peer that was never heard has no measured silence.
            Event::NodeDead(node, Duration::ZERO) => (node, dead, false),
            // A peer may be declared dead before `dead` has elapsed.
            Event::NodeDead(node, silence) => (node, silence.min(dead), false),
            // Diagnose again: the peer responds now, so the earlier result may be outdated.
            Event::HeldBack(_, node, Doubt::Answers) => (node, dead, true),
            _ => return,
        };
        if !self.parts.cluster.is_renamed(node) {
            // Use only the second half of the silence. Earlier data may have been in transit when
            // the peer failed.
            let lately = silence.ratio(1, 2);
            let noisy = |link: &LinkId| {
                self.noise[link.index()].1.is_some_and(|at| self.now.since(at) < lately)
            };
            let links = || (0..LINKS_MAX).filter_map(LinkId::new);
            let dark = links().filter(|link| !self.carrier.contains(*link));
            self.parts.sensors.diagnoser.open(SilentPeer {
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
