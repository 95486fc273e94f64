//! The rule that a reload keeps the cluster's name and voters. `latido check` applies it too.
use crate::{NodeConfig, Rule};
use latido_messages::{Message, msg};

/// Why a node that runs with `old` cannot reload `new`, and the fix. A node that knows no peer may
/// correct its cluster's name: there is no connection to cut.
pub fn membership_refusal(
    old: &NodeConfig,
    new: &NodeConfig,
    knows_peer: bool,
) -> Option<(Message, Message)> {
    let keeps_voters = (&new.nodes, &new.witnesses) == (&old.nodes, &old.witnesses);
    if !keeps_voters && !gains_witness(old, new) {
        return Some(other_voters(old, new));
    }
    (knows_peer && new.cluster != old.cluster)
        .then(|| (msg!(guard_other_name), msg!(guard_other_name_fix)))
}

/// Why the voters of `new` cannot replace those of `old`, and the fix.
pub fn other_voters(old: &NodeConfig, new: &NodeConfig) -> (Message, Message) {
    // Under `majority`, advise one change at a time, or two lists could each have a majority.
    let counted = [old, new].iter().all(|it| it.rule == Rule::Majority);
    let in_steps = counted && old.voters_apart(new) > 1;
    (msg!(guard_other_voters), msg!(guard_other_voters_fix, in_steps))
}

/// Whether a reload gives a cluster under `assume-dead` its first witness. No other change of the
/// voters can be reloaded: this one replaces no majority by another.
fn gains_witness(old: &NodeConfig, new: &NodeConfig) -> bool {
    let (was_alone, has_one) = (old.witnesses.is_empty(), new.witnesses.len() == 1);
    (old.rule, new.rule) == (Rule::AssumeDead, Rule::Majority)
        && old.nodes == new.nodes
        && was_alone
        && has_one
}
