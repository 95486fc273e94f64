//! Turns for a group whose tracked checks fail on every node.
//!
//! Such a check may be one that only an owner can pass, because a notify program starts the
//! service. So its failure on a standby proves nothing, and each node gets the group for a while.
use crate::id::{GroupId, NodeId};
use crate::io::Phase;
use crate::io::handicap::{Handicap, Handicaps};
use crate::io::tracking::Tracking;
use crate::limits::GROUPS_MAX;
use crate::placement::failures::{REMEMBERED, turn_pause};
use crate::placement::{PlacementContext, PlacementTable};
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// What delays the next owner of each group. It does not outlive the engine.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub(super) struct TurnTable([GroupTurn; GROUPS_MAX]);

#[derive(Clone, Copy, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
struct GroupTurn {
    /// `None`: the nodes take no turns.
    length: Option<Duration>,
    /// Since when the group has been running here with a failing check.
    since: Option<Instant>,
    /// Until when this node waits for its next turn, unless its checks pass.
    next: Instant,
    /// A notify program is still ending its last turn, whatever the reason for the move was.
    is_busy: bool,
}

impl PlacementTable {
    pub(crate) fn set_turn_length(&mut self, id: GroupId, length: Duration) {
        self.turns.0[id.index()].length = Some(length);
    }

    pub(crate) fn set_busy(&mut self, id: GroupId, is_busy: bool) {
        self.turns.0[id.index()].is_busy = is_busy;
    }

    pub(super) fn watch_turn(&mut self, cx: &PlacementContext<'_>, id: GroupId) {
        let turn = &mut self.turns.0[id.index()];
        let fails = turn.length.is_some() && cx.health.tracking(id) == Tracking::Failing;
        let is_running = cx.groups.get(id).phase() == Phase::Running;
        turn.since = (fails && is_running).then(|| turn.since.unwrap_or(cx.now));
        if !fails {
            turn.next = Instant::default();
        }
    }

    /// When the present turn ends, and when the next one may begin.
    pub(super) fn turn_deadlines(&self, id: GroupId) -> [Option<Instant>; 2] {
        let GroupTurn { length, since, next, .. } = self.turns.0[id.index()];
        [since.zip(length).map(|(since, length)| since + length), Some(next)]
    }

    /// Whether this node's turn is over. That matters only while no other node passes the checks:
    /// one that does gets the group anyway.
    fn is_turn_over(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        let [end, _] = self.turn_deadlines(id);
        let heard = cx.config.others().filter(|node| cx.peers.is_alive(*node));
        let able = heard
            .map(|node| self.entry(id).peers[node.index()].handicaps.unwrap_or_default())
            .filter(|handicaps| !handicaps.has_any(Handicaps::VETOES));
        end.is_some_and(|end| cx.now >= end)
            && able.map(|handicaps| handicaps.has(Handicap::TrackedCheck)).min() == Some(true)
    }

    /// Records that this node gives the group away. If its checks fail on both nodes, it has had
    /// its turn. Giving way to a node that passes them is no turn.
    pub(super) fn end_turn(&mut self, cx: &PlacementContext<'_>, id: GroupId, to: NodeId) {
        let fails = cx.health.tracking(id) == Tracking::Failing
            && self.reported_handicaps(cx, id, to).has(Handicap::TrackedCheck);
        if self.turns.0[id.index()].length.is_some() && fails {
            let pause = turn_pause(REMEMBERED, cx.health.outage_length(id, cx.now));
            self.turns.0[id.index()].next = cx.now + pause;
        }
    }

    pub(super) fn forget_turn(&mut self, id: GroupId) {
        self.turns.0[id.index()].next = Instant::default();
    }

    pub(super) fn turn_handicaps(&self, cx: &PlacementContext<'_>, id: GroupId) -> Handicaps {
        let (turn, is_up) = (self.turns.0[id.index()], cx.groups.get(id).is_up());
        Handicaps::NONE
            .with(Handicap::HadTurn, !is_up && cx.now < turn.next)
            .with(Handicap::NotServing, self.is_turn_over(cx, id))
            .with(Handicap::Busy, !is_up && turn.is_busy)
    }
}
