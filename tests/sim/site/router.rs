//! The engine's thread that asks the router, with the pauses of the real one.
use super::faults::LAN;
use super::{PairSite, SECOND, SiteLayout, TICK};
use crate::machine::PendingInput;
use crate::setup::Setup;
use latido_core::group_input::{GroupInput, LanReach};
use latido_core::id::LinkSet;

/// The state of one node's thread.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SimQueries {
    /// The engine that it belongs to.
    process: u64,
    next_at: u64,
    misses: u32,
    /// Whether the core wanted a result to blame a node, and urgently.
    wanted: (bool, bool),
    reported: LanReach,
}

impl PairSite {
    pub(super) fn ask_router(&mut self, node: usize) {
        let (now, group) = (self.world.now, Setup::group(0));
        let answers = self.has_router() && self.port_fault(node).is_none();
        let (machine, thread) = (&self.world.machines[node], &mut self.queries[node]);
        let Some(engine) = machine.engine.as_ref().filter(|_| !machine.frozen) else { return };
        let mut inputs = Vec::new();
        if thread.process != machine.process {
            *thread = SimQueries { process: machine.process, ..SimQueries::default() };
            inputs.push(GroupInput::LanLinks(LinkSet(1 << LAN)));
        }
        let is_urgent = engine.cluster.router_demand().urgent.contains(group);
        let wanted = (engine.cluster.lan_queries().contains(group), is_urgent);
        let is_woken = std::mem::replace(&mut thread.wanted, wanted) != wanted;
        if is_woken || now >= thread.next_at {
            thread.misses = if answers { 0 } else { thread.misses + 1 };
            let reach = match thread.misses {
                _ if self.bounds.layout == SiteLayout::NoRouter => Some(LanReach::NoRouter),
                0 => Some(LanReach::Yes),
                1..=3 => None,
                _ => Some(LanReach::No),
            };
            thread.next_at = now
                + match reach {
                    None => 2 * TICK,
                    Some(_) if is_urgent => TICK,
                    Some(LanReach::No) if wanted.0 => 6 * TICK,
                    Some(_) => 2 * SECOND,
                };
            inputs.extend(reach.filter(|_| wanted.0).map(GroupInput::Lan));
            let is_news = |it: &LanReach| std::mem::replace(&mut thread.reported, *it) != *it;
            let reach = reach.filter(is_news).or(reach.filter(|_| is_urgent));
            inputs.extend(reach.map(|it| GroupInput::Router(it, machine.clock.local(now))));
        }
        for input in inputs {
            self.world.enqueue(node, PendingInput::Group(group, input));
        }
    }
}
