//! The drills in progress. A drill is an order like any other, and frames carry it as one. This
//! section only marks it, so that every node books the outage as planned and keeps the wish.
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::health::HealthMonitor;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use serde::{Deserialize, Serialize};

/// The drills of all nodes. They do not outlive their engine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct DrillTable {
    /// The node on which this node's drill keeps each group.
    own: [Option<NodeId>; GROUPS_MAX],
    /// The groups for which each peer runs one.
    peers: [GroupSet; VOTERS_MAX],
    /// The groups that a drill was sending to this node in the last turn.
    arriving: GroupSet,
}

impl HealthMonitor {
    /// The node on which this node's drill keeps the group.
    pub(crate) fn own_drill(&self, id: GroupId) -> Option<NodeId> {
        self.drills.own[id.index()]
    }

    pub(crate) fn set_drill(&mut self, id: GroupId, to: Option<NodeId>, fx: &mut Effects) {
        if core::mem::replace(&mut self.drills.own[id.index()], to) != to {
            fx.send_now();
        }
    }

    /// Whether this node, or one that it hears, runs a drill of the group.
    pub(crate) fn is_drilled(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let runs = |node: NodeId| self.drills.peers[node.index()].contains(id);
        self.own_drill(id).is_some()
            || cx.config.others().any(|node| runs(node) && cx.peers.is_alive(node))
    }

    /// Notes whether a drill sends the group to this node. Returns whether that has just begun.
    pub(crate) fn note_drill_arrival(&mut self, id: GroupId, is_arriving: bool) -> bool {
        let was_arriving = self.drills.arriving.contains(id);
        self.drills.arriving.set(id, is_arriving);
        is_arriving && !was_arriving
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_drills(&self, cx: &GroupContext<'_>, out: &mut [u8]) -> usize {
        let own = cx.config.group_ids().filter(|id| self.own_drill(*id).is_some());
        match own.fold(GroupSet::EMPTY, GroupSet::with) {
            GroupSet::EMPTY => 0,
            groups => appendix::write(Mark::Drills, out, |out| {
                postcard::to_slice(&groups.0, out).map_or(0, |written| written.len())
            }),
        }
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_drills(&mut self, node: NodeId, section: Option<(&Places, &[u8])>) {
        let read = |(places, bytes)| Some(own_groups(places, postcard::from_bytes(bytes).ok()?));
        self.drills.peers[node.index()] = section.and_then(read).unwrap_or_default();
    }
}
