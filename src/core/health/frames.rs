//! The health section of a frame. It is omitted while every group is serving and no order or
//! maintenance is in progress.
//!
//! A [`HealthSummary`] comes first, followed by a rotating subset of the entries. So the frame fits
//! a slow serial link however many groups fail.
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::health::{Beginning, Downtime, HealthMonitor};
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::cluster_orders::ClusterOrder;
use crate::io::health::HealthReason;
use crate::time::Duration;
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use serde::{Deserialize, Serialize};

/// The end of an outage is dated back to the first good answer, by at most this time.
const END_SENT: Duration = Duration::from_millis(3_000);
/// The maximum number of entries per frame.
pub(super) const ENTRIES: usize = 4;
/// Each frame starts this many 65,536ths further into the list. With the golden ratio, a link that
/// carries every n-th frame gets all entries, for any n.
const GOLDEN_STEP: u64 = 40_503;

/// The start of the health section. Its bit sets index the groups in the sender's body.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct HealthSummary {
    maintained: bool,
    /// A bit for each group that is active on the sender but not serving.
    faulty: u32,
    /// A bit for each faulty group whose restart has failed.
    stuck: u32,
    /// An order for all nodes, with its number.
    order: Option<(u32, ClusterOrder)>,
}

/// The health entry for one group. Times are in milliseconds before the frame was sent.
#[derive(Serialize, Deserialize)]
struct HealthItem {
    place: u8,
    fault: Option<HealthReason>,
    /// The outage's cause, beginning and end.
    outage: Option<(HealthReason, u64, Option<u64>)>,
}

/// The index of the entry, of `count`, with which this frame's list begins.
pub(super) fn first_in_rotation(frames_sent: u64, count: usize) -> usize {
    let turn = usize::try_from(frames_sent.wrapping_mul(GOLDEN_STEP) & 0xffff);
    (turn.unwrap_or_default() * count) >> 16
}

/// How long frames repeat news.
pub(super) fn sent_for(cx: &GroupContext<'_>) -> Duration {
    cx.config.dead + END_SENT
}

impl HealthMonitor {
    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_section(
        &self,
        cx: &GroupContext<'_>,
        out: &mut [u8],
        frames_sent: u64,
        is_stuck: impl Fn(GroupId) -> bool,
    ) -> usize {
        if !self.table.used {
            return 0;
        }
        let those = |fits: &dyn Fn(GroupId) -> bool| {
            cx.config.group_ids().filter(|id| fits(*id)).fold(GroupSet::EMPTY, GroupSet::with)
        };
        let summary = HealthSummary {
            maintained: cx.local.in_maintenance(),
            faulty: those(&|id| self.own_fault(cx, id).is_some()).0,
            stuck: those(&is_stuck).0,
            order: self.order_to_send(cx),
        };
        let listed = those(&|id| {
            summary.faulty >> id.index() & 1 != 0 || self.outage_to_send(cx, id).is_some()
        });
        if listed.is_empty() && summary == HealthSummary::default() {
            return 0;
        }
        let first = first_in_rotation(frames_sent, listed.iter().count());
        appendix::write(Mark::Health, out, |out| {
            let Ok(mut len) = postcard::to_slice(&summary, out).map(|written| written.len()) else {
                return 0;
            };
            for id in listed.iter().skip(first).chain(listed.iter().take(first)).take(ENTRIES) {
                let ago = |at| cx.now.since(at).millis();
                let began = |it: Downtime| it.since.until(cx.now).millis();
                let outage = self
                    .outage_to_send(cx, id)
                    .map(|it| (it.cause.for_frames(), began(it), it.ended.map(ago)));
                let fault = self.own_fault(cx, id).map(HealthReason::for_frames);
                let item = HealthItem { place: id.into(), fault, outage };
                let place = out.get_mut(len..).unwrap_or_default();
                len += postcard::to_slice(&item, place).map_or(0, |written| written.len());
            }
            len
        })
    }

    /// The outage to report to the peers. Only the owner reports its end: for a while, and again to
    /// a node that returns.
    fn outage_to_send(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Downtime> {
        let has_returned = || cx.config.others().any(|node| cx.peers.is_newly_alive(node));
        let fresh = |ended| cx.now.since(ended) < sent_for(cx) || has_returned();
        let is_sent = |downtime: &Downtime| match downtime.ended {
            Some(ended) => cx.groups.get(id).is_up() && fresh(ended),
            // Omit a manual stop: it may last for months, and every node knows of it.
            None => !self.table.cut_off && downtime.cause != HealthReason::ByHand,
        };
        self.table.groups[id.index()].downtime.filter(is_sent)
    }

    /// Reads the section of a peer's newest frame. `booted`: its machine has just started. Returns
    /// the groups whose failures it orders cleared.
    pub(crate) fn read_section(
        &mut self,
        cx: &GroupContext<'_>,
        node: NodeId,
        section: Option<(&Places, &[u8])>,
        booted: bool,
        fx: &mut Effects,
    ) -> GroupSet {
        let (places, section) = section.unwrap_or((&[None; _], &[]));
        let (summary, mut items) =
            postcard::take_from_bytes::<HealthSummary>(section).unwrap_or_default();
        let ours = |theirs| own_groups(places, theirs);
        let (faulty, stuck) = (ours(summary.faulty), ours(summary.stuck));
        for id in cx.config.group_ids() {
            let entry = &mut self.table.groups[id.index()];
            let fault = &mut entry.faults[node.index()];
            // Use `Unchecked` until a later frame brings the exact reason.
            *fault = fault.or(Some(HealthReason::Unchecked)).filter(|_| faulty.contains(id));
            entry.stuck.set(node, stuck.contains(id));
        }
        // The frame's length bounds this loop.
        while let Ok((item, more)) = postcard::take_from_bytes::<HealthItem>(items) {
            items = more;
            let Some(id) = places.get(usize::from(item.place)).copied().flatten() else { continue };
            let at = |ago: u64| cx.now - Duration::from_millis(ago);
            let heard = item.outage.map(|(cause, since, ended)| Downtime {
                since: Beginning::before(cx.now, Duration::from_millis(since)),
                cause,
                ended: ended.map(at),
            });
            let entry = &mut self.table.groups[id.index()];
            entry.faults[node.index()] = item.fault;
            (entry.heard, entry.heard_from) = (heard, node);
        }
        if booted {
            self.note_unseen_reboot(cx, node);
        }
        let order = summary.order.map(|(number, order)| match order {
            ClusterOrder::ClearFailures(set) => (number, ClusterOrder::ClearFailures(ours(set.0))),
            ClusterOrder::Maintenance(_) => (number, order),
        });
        self.read_order(cx, node, (summary.maintained, order), booted, fx)
    }
}
