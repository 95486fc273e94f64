//! An administrator's order to move a group, and the preference (*wish*) that remains afterwards.
use crate::config::Config;
use crate::id::NodeId;
use crate::io::handicap::Handicaps;
use crate::time::Instant;
use serde::{Deserialize, Serialize};

/// An order that was given on this node and is not complete. It does not outlive the engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct MoveOrder {
    pub(super) to: NodeId,
    /// The group is to stay there. A failback or a standby leaves that to `prefer`.
    pub(super) stays: bool,
    /// The handicaps that the target has, and the owner has not.
    pub(super) tolerated: Handicaps,
    /// When the order expires, unless the move is in progress.
    pub(super) until: Instant,
}

/// The target of a group's last switchover. All nodes store it, and the greatest value wins.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub(crate) struct GroupWish {
    /// Counts its changes.
    serial: u32,
    pub(crate) target: Option<NodeId>,
    /// The handicaps that do not count while the target owns the group.
    pub(super) tolerated: Handicaps,
}

impl GroupWish {
    /// The wish that follows this one.
    #[must_use]
    pub(crate) fn changed(self, target: Option<NodeId>, tolerated: Handicaps) -> GroupWish {
        let is_same = (self.target, self.tolerated) == (target, tolerated);
        GroupWish { serial: self.serial.saturating_add(u32::from(!is_same)), target, tolerated }
    }

    /// The wish after an order has been carried out.
    #[must_use]
    pub(super) fn after(self, order: MoveOrder) -> GroupWish {
        let is_needed = order.stays || order.tolerated != Handicaps::NONE;
        self.changed(is_needed.then_some(order.to), order.tolerated)
    }

    /// A stored wish after nodes may have joined or left, which changes their numbers. Each node
    /// knows whether it `was_target` itself, and its correction wins over the others' old value.
    #[must_use]
    pub(crate) fn renumbered(self, config: &Config, was_target: bool) -> GroupWish {
        match self.target {
            Some(_) if was_target => self.changed(Some(config.me), self.tolerated),
            Some(node) if node == config.me || node.index() >= config.nodes => self.ended(),
            _ => self,
        }
    }

    #[must_use]
    pub(crate) fn ended(self) -> GroupWish {
        self.changed(None, Handicaps::NONE)
    }
}
