//! Builder of the quorum report.
use crate::state::engine_channel::Snapshot;
use crate::state::facts::Facts;
use crate::state::safety::{Basis, Doubts, Evidence, Judgement, Power, VoterFacts, judge};
use latido_api::quorum::Quorum;
use latido_core::Config;
use latido_core::id::NodeId;
use latido_messages::MessageTable;
use latido_platform::slew;

/// Reports whether two owners of one group are currently ruled out, as far as this node knows.
pub(super) fn report(snapshot: &Snapshot, facts: &Facts, messages: &mut MessageTable) -> Quorum {
    let status = &snapshot.status;
    let named = |(index, name)| Some((NodeId::new(index)?, name, false));
    let nodes = || facts.names.nodes.iter().enumerate().filter_map(named);
    let witnesses = facts.names.witnesses.iter().enumerate();
    let witnesses =
        witnesses.filter_map(|(place, name)| Some((Config::witness(place)?, name, true)));
    let others = nodes().chain(witnesses).filter(|(node, ..)| *node != status.me);
    let voter = |(node, name, witness): (NodeId, &String, bool)| {
        let known = &status.nodes[node.index()];
        VoterFacts {
            name: name.clone(),
            witness,
            state: known.state,
            differs: known.differs,
            other_voters: known.other_voters,
            doubts: Doubts { lied: known.lied, elsewhere: known.elsewhere, twins: known.twins },
        }
    };
    let power = |node: NodeId, name: &str| Power {
        node: name.to_owned(),
        devices: facts.fences.of(node).devices,
    };
    let basis = Basis { watchdog: facts.watchdog.works(), ..facts.basis.clone() };
    let mut known = facts.messages.clone();
    let Judgement { safe, why, warnings, urgent, messages: mut said } = judge(&Evidence {
        basis: &basis,
        gate: facts.gate.stands(&mut known),
        messages: known,
        slew: slew::look().map_err(|error| error.to_string()),
        voters: others.map(voter).collect(),
        power: nodes().map(|(node, name, _)| power(node, name)).collect(),
        in_force: status.in_force,
        unsaved: status.unsaved,
    });
    messages.absorb(&mut said);
    let rule = facts.rule.clone();
    Quorum { rule, safe, why, warnings, urgent, in_force: status.in_force }
}
