//! Orders for all nodes. Frames repeat one for a while, and each node carries it out once.
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::groups::context::GroupContext;
use crate::health::HealthMonitor;
use crate::id::{GroupSet, NodeId, NodeSet};
use crate::io::Output;
use crate::io::cluster_orders::ClusterOrder;
use crate::limits::VOTERS_MAX;
use crate::time::Instant;
use serde::{Deserialize, Serialize};

/// An order is repeated for this many times `dead`.
const REPEATED: u64 = 3;

/// The state of cluster-wide orders.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct ClusterOrders {
    /// The order that this node is sending, and the time at which sending began.
    sending: Urgent<Option<(Instant, ClusterOrder)>>,
    /// The number of each node's last order.
    numbers: [Option<u32>; VOTERS_MAX],
    /// The order that was not output yet.
    unissued: Option<ClusterOrder>,
    /// The end of cluster-wide maintenance, which also applies to nodes that boot in the meantime.
    maintenance_until: Option<Instant>,
    /// The peers that report being in maintenance.
    maintained: NodeSet,
}

impl HealthMonitor {
    /// Takes an order that was given on this node. Returns the groups whose failures are to be
    /// cleared.
    pub(crate) fn order_all(
        &mut self,
        cx: &GroupContext<'_>,
        order: ClusterOrder,
        fx: &mut Effects,
    ) -> GroupSet {
        self.table.used = true;
        self.send_order(cx, order, fx);
        self.obey(cx, order, fx)
    }

    /// Records that this node has entered or left maintenance.
    pub(crate) fn note_maintenance(&mut self, on: bool, fx: &mut Effects) {
        if !on {
            self.table.orders.maintenance_until = None;
        }
        fx.send_if(self.table.used);
    }

    pub(crate) fn peers_in_maintenance(&self) -> NodeSet {
        self.table.orders.maintained
    }

    fn send_order(&mut self, cx: &GroupContext<'_>, order: ClusterOrder, fx: &mut Effects) {
        *self.table.orders.sending.edit(fx) = Some((cx.now, order));
    }

    /// The order that frames repeat, with its number.
    pub(super) fn order_to_send(&self, cx: &GroupContext<'_>) -> Option<(u32, ClusterOrder)> {
        let (since, order) = self.table.orders.sending.get()?;
        let number = (since.micros() & 0xffff_ffff) as u32; // cast: masked
        (cx.now.since(since) < cx.config.dead.times(REPEATED)).then_some((number, order))
    }

    /// Takes a peer's maintenance state and order. Returns the groups whose failures are to be
    /// cleared.
    pub(super) fn read_order(
        &mut self,
        cx: &GroupContext<'_>,
        node: NodeId,
        (maintained, order): (bool, Option<(u32, ClusterOrder)>),
        booted: bool,
        fx: &mut Effects,
    ) -> GroupSet {
        let orders = &mut self.table.orders;
        orders.maintained.set(node, maintained);
        if let Some((number, order)) = order
            && orders.numbers[node.index()].replace(number) != Some(number)
        {
            if let (Some((_, ClusterOrder::Maintenance(ours))), ClusterOrder::Maintenance(theirs)) =
                (*orders.sending, order)
                && ours.is_some() != theirs.is_some()
            {
                // Stop repeating our order, so that no node applies it after this newer one.
                *orders.sending.quietly() = None;
            }
            return self.obey(cx, order, fx);
        }
        if let Some(until) = orders.maintenance_until.filter(|at| booted && cx.now < *at) {
            self.send_order(cx, ClusterOrder::Maintenance(Some(until.since(cx.now))), fx);
        }
        GroupSet::EMPTY
    }

    fn obey(&mut self, cx: &GroupContext<'_>, order: ClusterOrder, fx: &mut Effects) -> GroupSet {
        self.table.orders.unissued = Some(order);
        match order {
            ClusterOrder::ClearFailures(groups) => {
                fx.send_now();
                groups
            }
            ClusterOrder::Maintenance(lasts) => {
                self.table.orders.maintenance_until = lasts.map(|lasts| cx.now + lasts);
                GroupSet::EMPTY
            }
        }
    }

    pub(crate) fn poll_order(&mut self) -> Option<Output> {
        self.table.orders.unissued.take().map(Output::Obey)
    }
}
