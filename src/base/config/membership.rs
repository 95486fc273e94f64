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
    if !keeps_voters && !gains_third_voter(old, new) {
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

/// Whether a pair under `assume-dead` gets a third voter, and its nodes keep their numbers, which
/// follow the alphabet. No other change of the voters can be reloaded: this one replaces no
/// majority by another.
pub fn gains_third_voter(old: &NodeConfig, new: &NodeConfig) -> bool {
    (old.rule, new.rule) == (Rule::AssumeDead, Rule::Majority)
        && new.nodes.starts_with(&old.nodes)
        && (old.voters().count(), new.voters().count()) == (2, 3)
}
