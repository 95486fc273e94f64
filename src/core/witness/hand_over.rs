//! The votes that a witness hands to its successor, so that this need not be blind (rule 4).
use super::Witness;
use super::table::{WitnessGrant, WitnessGroup};
use crate::id::{Incarnation, NodeId, Term};
use crate::limits::GROUPS_MAX;
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The longest lease that is known, and every vote that is bound.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandedVotes(Duration, Vec<HandedVote, GROUPS_MAX>);

/// The group, the holder, the number of its claim frame, and the time left. A tuple, because a
/// fleet has thousands.
type HandedVote = (NameHash, NodeId, Incarnation, u64, Duration);

impl Witness<1> {
    /// Its votes; `None`: it does not know them all. It must never answer again afterwards.
    pub fn hand_over(self, now: Instant) -> Option<HandedVotes> {
        let table = self.tables.first().filter(|_| !self.is_blind(now))?;
        let vote = |group: &WitnessGroup| {
            let WitnessGrant { node, incarnation, sequence, until, .. } = group.binding(now)?;
            Some((group.name, node, incarnation, sequence, until.since(now)))
        };
        Some(HandedVotes(table.longest, table.groups.iter().filter_map(vote).collect()))
    }

    /// Takes the votes of the last witness of its name that has answered, before the first frame.
    /// That one must have handed them over before this one's start.
    pub fn inherit(&mut self, HandedVotes(longest, votes): &HandedVotes) {
        let started = self.started;
        let Some(table) = self.tables.first_mut() else { return };
        let group = |&(name, node, incarnation, sequence, left): &HandedVote| {
            // The predecessor's clock may differ from this one by 2 %.
            let until = started + left.ratio(102, 100);
            let grant = Some(WitnessGrant { node, incarnation, sequence, until, owns: true });
            WitnessGroup { name, term: Term::default(), grant, rival: None, listed: started }
        };
        (table.longest, table.has_inherited) = (*longest, true);
        table.groups = votes.iter().map(group).collect();
    }
}
