//! The periods of service. The owner of a group names each time for which the group serves without
//! a break. An outage is then the gap after a period, and has the same name on every node.
//!
//! The frame section is a list of entries: a group's place, and the id of its period. It has one
//! entry in rotation, and a few more just after a change.
use crate::config::Identity;
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::health::{Beginning, Downtime, HealthMonitor, Reported, frames};
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::health::{HealthChange, HealthReason, HealthState, PeriodId, ServicePeriod};
use crate::io::{Event, Phase};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::Places;
use serde::{Deserialize, Serialize};

/// The place of an entry that has, instead of an id, the milliseconds since a stall began.
const STALL: u8 = u8::MAX;

/// The periods as this node knows them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct PeriodTable {
    /// The source of this node's ids.
    seed: u64,
    groups: [PeriodEntry; GROUPS_MAX],
    /// The peers whose newest frame had the section.
    senders: NodeSet,
    /// When each node's last stall began, and until when that matters.
    stalls: [Option<(Beginning, Instant)>; VOTERS_MAX],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct PeriodEntry {
    /// The period that has not ended, its owner and its beginning.
    current: Option<(PeriodId, NodeId, Beginning)>,
    /// The id that a peer has last sent.
    heard: Option<(NodeId, PeriodId)>,
    /// The length of the outage before a period that has not been reported yet.
    gap: Option<Duration>,
}

impl HealthMonitor {
    /// Continues the periods that the previous engine knew, unless their groups turn out not to
    /// serve.
    pub(crate) fn begin_periods(&mut self, identity: &Identity<'_>, now: Instant) {
        self.periods.seed = identity.seed;
        for (id, period) in identity.periods {
            let since = Beginning::before(now, period.age);
            self.periods.groups[id.index()].current = Some((period.id, period.owner, since));
        }
    }

    pub(super) fn end_period(&mut self, id: GroupId) {
        self.periods.groups[id.index()] = PeriodEntry::default();
    }

    /// Reports that `owner` serves, as soon as its period's id is known. `ended`: the outage that
    /// has ended in this turn.
    pub(super) fn report_period(
        &mut self,
        cx: &GroupContext<'_>,
        (id, owner): (GroupId, NodeId),
        ended: Option<Downtime>,
        fx: &mut Effects,
    ) {
        let (entry, period) =
            (&mut self.table.groups[id.index()], &mut self.periods.groups[id.index()]);
        if let Some(outage) = ended {
            // This node could not be sure of the outage while it lasted.
            if !matches!(entry.reported, Reported::Outage { .. }) {
                let node = period.current.map(|(_, owner, _)| owner);
                let change = HealthChange::Outage(outage.cause, outage.since.until(cx.now), node);
                fx.emit(Event::Health(id, change));
                entry.reported = Reported::Outage { planned: false, by_hand: false };
            }
            period.gap = outage.ended.map(|end| outage.since.until(end));
            period.current = None;
        }
        let current = period.current.filter(|(_, node, _)| *node == owner);
        let known = current.map(|(id, ..)| id);
        let named = if owner == cx.config.me {
            known.or_else(|| Some(next_id(&mut self.periods.seed)))
        } else if self.periods.senders.contains(owner) {
            period.heard.filter(|(node, _)| *node == owner).map(|(_, id)| id).or(known)
        } else {
            known.or(Some(PeriodId::UNKNOWN))
        };
        let Some(named) = named else { return };
        let kept = current.filter(|(id, ..)| [named, PeriodId::UNKNOWN].contains(id));
        entry.changed = kept.map_or(entry.changed, |(.., since)| since);
        period.current = Some((named, owner, entry.changed));
        let before = core::mem::replace(&mut entry.reported, Reported::Serving(owner));
        if before != entry.reported || known != Some(named) {
            let began = ServicePeriod { id: named, owner, age: entry.changed.until(cx.now) };
            fx.emit(Event::Health(id, HealthChange::Began(began, period.gap.take())));
        }
    }

    /// Ends this node's periods at the beginning of a stall, if that has outlasted `dead`.
    pub(crate) fn note_stall(&mut self, cx: &GroupContext<'_>, now: Instant, late: Duration) {
        if late <= cx.config.dead {
            return;
        }
        let since = Beginning::before(now, late);
        self.periods.stalls[cx.config.me.index()] = Some((since, now + frames::sent_for(cx)));
        for entry in &mut self.table.groups {
            if entry.served_by == Some(cx.config.me) && entry.state == HealthState::Serving {
                entry.downtime =
                    Some(Downtime { since, cause: HealthReason::Stalled, ended: None });
            }
        }
    }

    /// Of two owners, the one that has stood still since before the other took the group. Their
    /// periods do not overlap.
    pub(crate) fn stalled_owner(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        rival: NodeId,
    ) -> Option<NodeId> {
        let held = cx.held(id, rival);
        let covers = |(node, others_hold): &(NodeId, Duration)| {
            let stall = self.periods.stalls[node.index()].filter(|(_, until)| cx.now < *until);
            stall.is_some_and(|(since, _)| since.until(cx.now) >= *others_hold)
                && !on(Mutation::StallIsSplitBrain)
        };
        [(cx.config.me, held.theirs), (rival, held.ours)].into_iter().find(covers).map(|it| it.0)
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_periods(
        &self,
        cx: &GroupContext<'_>,
        out: &mut [u8],
        frames_sent: u64,
    ) -> usize {
        if !self.table.used {
            return 0;
        }
        let me = cx.config.me;
        let own = |id: GroupId| self.periods.groups[id.index()].current.filter(|it| it.1 == me);
        let listed = || {
            let runs = |id: &GroupId| cx.groups.get(*id).phase() == Phase::Running;
            cx.config.group_ids().filter(runs).filter(|id| self.own_fault(cx, *id).is_none())
        };
        let is_new = |id| own(id).is_some_and(|it| it.2.until(cx.now) < frames::sent_for(cx));
        let is_needed =
            listed().any(is_new) || cx.config.others().any(|it| cx.peers.is_newly_alive(it));
        let first = frames::first_in_rotation(frames_sent, listed().count());
        let groups = listed().skip(first).chain(listed().take(first));
        let groups = groups.take(if is_needed { frames::ENTRIES } else { 1 });
        let groups = groups.map(|id| (id.into(), own(id).map_or(PeriodId::UNKNOWN, |it| it.0).0));
        let stall = self.periods.stalls[me.index()].filter(|(_, until)| cx.now < *until);
        let stall = stall.map(|(since, _)| since.until(cx.now).millis());
        let stall = stall.map(|ms| (STALL, u32::try_from(ms).unwrap_or(u32::MAX)));
        appendix::write(Mark::Periods, out, |out| {
            let entries = stall.into_iter().chain(groups).zip(out.as_chunks_mut::<5>().0);
            entries.fold(0, |len, ((place, number), bytes)| {
                let [a, b, c, d] = number.to_le_bytes();
                *bytes = [place, a, b, c, d];
                len + bytes.len()
            })
        })
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_periods(
        &mut self,
        cx: &GroupContext<'_>,
        node: NodeId,
        section: Option<(&Places, &[u8])>,
    ) {
        self.periods.senders.set(node, section.is_some());
        let Some((places, bytes)) = section else { return };
        for &[place, a, b, c, d] in bytes.as_chunks::<5>().0 {
            let number = u32::from_le_bytes([a, b, c, d]);
            if place == STALL {
                let since = Beginning::before(cx.now, Duration::from_millis(number.into()));
                self.periods.stalls[node.index()] = Some((since, cx.now + frames::sent_for(cx)));
            } else if let Some(id) = places.get(usize::from(place)).copied().flatten() {
                self.periods.groups[id.index()].heard = Some((node, PeriodId(number)));
            }
        }
    }
}

/// The next random id, from a linear congruential generator (Knuth's MMIX).
fn next_id(state: &mut u64) -> PeriodId {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    PeriodId(u32::try_from(*state >> 32).unwrap_or_default().max(1))
}
