//! The section of a frame about health. There is none while every group is served and no
//! administrator is at work.
//!
//! A [`HealthSummary`] comes first. A few entries follow, by turns, so that a slow serial link has
//! room for the frame however many groups fail.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::cluster_orders::ClusterOrder;
use super::health::{Beginning, Downtime, HealthReason};
use super::id::{GroupId, GroupSet, NodeId};
use super::replicas::{Places, own_groups};
use super::time::Duration;
use serde::{Deserialize, Serialize};

/// Most entries in one frame.
const ENTRIES: usize = 4;
/// Each frame begins so many 65,536ths of the list further on. By the golden ratio, a link that
/// carries every n-th frame gets all entries, whatever n is.
const GOLDEN_STEP: u64 = 40_503;

/// The sets have places in the sender's body.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct HealthSummary {
    maintained: bool,
    /// Groups that the sender has, and does not serve.
    faulty: u32,
    /// Those of them whose restart has failed.
    stuck: u32,
    /// An order for all nodes, with its number.
    order: Option<(u32, ClusterOrder)>,
}

/// One group. Times are milliseconds before the frame was sent.
#[derive(Serialize, Deserialize)]
struct HealthItem {
    place: u8,
    fault: Option<HealthReason>,
    /// Its cause, its beginning and its end.
    outage: Option<(HealthReason, u64, Option<u64>)>,
}

impl Cluster {
    /// Writes this node's section into `out`; its length.
    pub(super) fn write_health(&self, out: &mut [u8]) -> usize {
        if !self.health.used {
            return 0;
        }
        let those = |fits: &dyn Fn(GroupId) -> bool| {
            self.config.group_ids().filter(|id| fits(*id)).fold(GroupSet::EMPTY, GroupSet::with)
        };
        let summary = HealthSummary {
            maintained: self.maintained,
            faulty: those(&|id| self.own_fault(id).is_some()).0,
            stuck: those(&|id| self.is_stuck(id)).0,
            order: self.order_to_send(),
        };
        let listed = those(&|id| summary.faulty >> id.index() & 1 != 0 || self.news(id).is_some());
        if listed.is_empty() && summary == HealthSummary::default() {
            return 0;
        }
        let turn = usize::try_from(self.counters.sent.wrapping_mul(GOLDEN_STEP) & 0xffff);
        let first = (turn.unwrap_or_default() * listed.iter().count()) >> 16;
        appendix::write(Mark::Health, out, |out| {
            let Ok(mut len) = postcard::to_slice(&summary, out).map(|written| written.len()) else {
                return 0;
            };
            for id in listed.iter().skip(first).chain(listed.iter().take(first)).take(ENTRIES) {
                let ago = |at| self.now.since(at).millis();
                let began = |it: Downtime| it.since.until(self.now).millis();
                let outage =
                    self.news(id).map(|it| (it.cause.for_frames(), began(it), it.ended.map(ago)));
                let fault = self.own_fault(id).map(HealthReason::for_frames);
                let item = HealthItem { place: id.into(), fault, outage };
                let place = out.get_mut(len..).unwrap_or_default();
                len += postcard::to_slice(&item, place).map_or(0, |written| written.len());
            }
            len
        })
    }

    /// The outage that the others are to hear of. Of its end they hear from the owner, for a while.
    fn news(&self, id: GroupId) -> Option<Downtime> {
        let fresh = |ended| self.now.since(ended) < self.config.dead + END_SENT;
        let tells = |downtime: &Downtime| match downtime.ended {
            Some(ended) => self.groups[id.index()].is_up() && fresh(ended),
            // A group may be stopped for months, and every node knows why.
            None => !self.health.cut_off && downtime.cause != HealthReason::ByHand,
        };
        self.health.groups[id.index()].downtime.filter(tells)
    }

    /// Takes over what the newest frame of a node says. `booted`: its machine has just started.
    pub(super) fn learn_health(
        &mut self,
        node: NodeId,
        section: Option<(&Places, &[u8])>,
        booted: bool,
    ) {
        let (places, section) = section.unwrap_or((&[None; _], &[]));
        let (summary, mut items) =
            postcard::take_from_bytes::<HealthSummary>(section).unwrap_or_default();
        let ours = |theirs| own_groups(places, theirs);
        let (faulty, stuck) = (ours(summary.faulty), ours(summary.stuck));
        for id in self.config.group_ids() {
            let entry = &mut self.health.groups[id.index()];
            let fault = &mut entry.faults[node.index()];
            // Until its entry has had its turn.
            *fault = fault.or(Some(HealthReason::Unchecked)).filter(|_| faulty.contains(id));
            entry.stuck.set(node, stuck.contains(id));
        }
        // Bounded by the frame's length.
        while let Ok((item, more)) = postcard::take_from_bytes::<HealthItem>(items) {
            items = more;
            let Some(id) = places.get(usize::from(item.place)).copied().flatten() else { continue };
            let at = |ago: u64| self.now - Duration::from_millis(ago);
            let heard = item.outage.map(|(cause, since, ended)| Downtime {
                since: Beginning::before(self.now, Duration::from_millis(since)),
                cause,
                ended: ended.map(at),
            });
            let entry = &mut self.health.groups[id.index()];
            entry.faults[node.index()] = item.fault;
            (entry.heard, entry.heard_from) = (heard, node);
        }
        let order = summary.order.map(|(number, order)| match order {
            ClusterOrder::ClearFailures(set) => (number, ClusterOrder::ClearFailures(ours(set.0))),
            ClusterOrder::Maintenance(_) => (number, order),
        });
        self.hear_order(node, (summary.maintained, order), booted);
    }
}

/// The end of an outage is dated back to the first good answer, which may be so long ago.
const END_SENT: Duration = Duration::from_millis(3_000);
