//! The rule that a reload keeps the cluster's name and voters. `latido check` applies it too.
use latido_config::{NodeConfig, Rule};
use latido_messages::{Message, msg};

/// Why a node that runs with `old` cannot reload `new`, and the fix. A node that knows no peer may
/// correct its cluster's name: there is no connection to cut.
pub fn membership_refusal(
    old: &NodeConfig,
    new: &NodeConfig,
    knows_peer: bool,
) -> Option<(Message, Message)> {
    let keeps_voters = (&new.nodes, &new.witnesses) == (&old.nodes, &old.witnesses);
    if !keeps_voters && !crate::store::voters::gains_witness(old, new) {
        return Some(other_voters(old, new));
    }
    (knows_peer && new.cluster != old.cluster)
        .then(|| (msg!(guard_other_name), msg!(guard_other_name_fix)))
}

pub(crate) fn other_voters(old: &NodeConfig, new: &NodeConfig) -> (Message, Message) {
    // Under `majority`, advise one change at a time, or two lists could each have a majority.
    let counted = [old, new].iter().all(|it| it.rule == Rule::Majority);
    let in_steps = counted && old.voters_apart(new) > 1;
    (msg!(guard_other_voters), msg!(guard_other_voters_fix, in_steps))
}
