//! The transfer of a witness's votes to its successor, which can then skip the blackout (rule 4).
use super::Witness;
use super::table::{WitnessGrant, WitnessGroup};
use crate::id::{Incarnation, NodeId, Term};
use crate::limits::GROUPS_MAX;
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The longest known lease, and all unexpired grants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandedVotes(Duration, Vec<HandedVote, GROUPS_MAX>);

/// The group, the holder, the number of its claim frame, and the time left. A tuple, because a
/// fleet has thousands.
type HandedVote = (NameHash, NodeId, Incarnation, u64, Duration);

impl Witness<1> {
    /// Returns the votes, or `None` during the blackout, when they are not all known. This witness
    /// must never answer a node afterwards.
    pub fn hand_over(self, now: Instant) -> Option<HandedVotes> {
        let table = self.tables.first().filter(|_| !self.is_blind(now))?;
        let vote = |group: &WitnessGroup| {
            let WitnessGrant { node, incarnation, sequence, until, .. } =
                group.active_grant(now)?;
            Some((group.name, node, incarnation, sequence, until.since(now)))
        };
        Some(HandedVotes(table.longest, table.groups.iter().filter_map(vote).collect()))
    }

    /// Adopts the votes of the previous active witness with this name, which must have handed them
    /// over before this one started. Call it before the first frame.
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
