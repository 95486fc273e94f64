//! The blame when two nodes lose each other on the clients' LAN, but not on another link.
//!
//! Each of them then asks that LAN's router, as a control, and tells the others. A node that gets
//! no answer while another one does has lost the LAN, whatever its carrier says.
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::health::HealthMonitor;
use crate::id::{GroupId, GroupSet, LinkSet, NodeId};
use crate::io::group_input::LanReach;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::time::Instant;
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use serde::{Deserialize, Serialize};

/// Whether two nodes hear each other on the LAN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LanContact {
    Heard,
    /// They hear each other only elsewhere.
    Lost,
    /// They have no link there.
    NoLink,
}

/// What this node may conclude about itself and a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LanVerdict {
    /// There is no sign of a fault here, so a failed check from outside counts against the peer.
    CheckDecides,
    /// The fault is, or may be, only between the two.
    Between,
    /// This node has lost the LAN.
    OwnFault,
}

const fn verdict(contact: LanContact, own: LanReach, theirs: LanReach) -> LanVerdict {
    use LanReach::{No, Pending, Yes};
    match (contact, own, theirs) {
        (LanContact::Heard, ..) => LanVerdict::CheckDecides,
        (_, No, Yes) => LanVerdict::OwnFault,
        (LanContact::Lost, Pending, _) | (LanContact::Lost, _, Pending) => LanVerdict::Between,
        (LanContact::Lost, Yes, Yes) => LanVerdict::Between,
        _ => LanVerdict::CheckDecides,
    }
}

/// The LAN of each group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct LanTable([GroupLan; GROUPS_MAX]);

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct GroupLan {
    /// The links on it. `None`: the group has no address, or this node cannot ask.
    links: Option<LinkSet>,
    reach: [LanReach; VOTERS_MAX],
    /// Since when this node has lost it.
    lost_since: Option<Instant>,
}

impl GroupLan {
    /// `None`: the peer is not heard at all, which the quorum rule deals with.
    fn contact(&self, cx: &GroupContext<'_>, node: NodeId) -> Option<LanContact> {
        let links = self.links?;
        let works = |on_lan: bool| {
            let mut those = cx.config.links().iter().filter(|link| links.contains(*link) == on_lan);
            those.any(|link| cx.peers.is_link_fresh(node, link))
        };
        // Each direction may work on a different link.
        let is_recent = |(sent, _)| cx.now.since(sent) < cx.config.interval.times(4);
        match works(true) {
            true => Some(LanContact::Heard),
            false if !works(false) && !cx.echo(node).is_some_and(is_recent) => None,
            false if links.is_empty() => Some(LanContact::NoLink),
            false => Some(LanContact::Lost),
        }
    }

    fn verdict(&self, cx: &GroupContext<'_>, node: NodeId) -> Option<LanVerdict> {
        let (own, theirs) = (self.reach[cx.config.me.index()], self.reach[node.index()]);
        self.contact(cx, node).map(|contact| verdict(contact, own, theirs))
    }

    /// The result to put into frames. A pair that has no link on the LAN asks all the time, so a
    /// good answer is left out until a peer needs it as the control.
    fn shared(&self, cx: &GroupContext<'_>) -> Option<LanReach> {
        let own = self.reach[cx.config.me.index()];
        let is_routine =
            self.links.is_some_and(LinkSet::is_empty) && !self.reach.contains(&LanReach::No);
        (own != LanReach::Unasked && !is_routine).then_some(own)
    }
}

impl HealthMonitor {
    pub(crate) fn set_lan_links(&mut self, id: GroupId, links: LinkSet) {
        self.lans.0[id.index()].links = Some(links);
    }

    /// The links on the group's LAN; `None` if it has no address.
    pub(crate) fn lan_links(&self, id: GroupId) -> Option<LinkSet> {
        self.lans.0[id.index()].links
    }

    /// Takes the result of a query, unless it is no longer wanted.
    pub(crate) fn set_lan_reach(
        &mut self,
        (id, me): (GroupId, NodeId),
        reach: LanReach,
        fx: &mut Effects,
    ) {
        let own = &mut self.lans.0[id.index()].reach[me.index()];
        if *own != LanReach::Unasked && core::mem::replace(own, reach) != reach {
            fx.send_now();
        }
    }

    /// The groups for which this node must ask the router.
    pub(crate) fn lan_queries(&self, me: NodeId) -> GroupSet {
        let asks = |id: &GroupId| self.lans.0[id.index()].reach[me.index()] != LanReach::Unasked;
        GroupId::all().filter(asks).fold(GroupSet::EMPTY, GroupSet::with)
    }

    /// Begins and ends the queries, and notes whether this node has lost a LAN.
    pub(crate) fn watch_lans(&mut self, cx: &GroupContext<'_>) {
        for id in cx.config.group_ids() {
            let lan = &mut self.lans.0[id.index()];
            let is_doubted = |node| lan.contact(cx, node).is_some_and(|it| it != LanContact::Heard);
            let must_ask = cx.config.others().any(is_doubted);
            let own = &mut lan.reach[cx.config.me.index()];
            *own = match *own {
                _ if !must_ask => LanReach::Unasked,
                LanReach::Unasked => LanReach::Pending,
                known => known,
            };
            let is_lost =
                cx.config.others().any(|node| lan.verdict(cx, node) == Some(LanVerdict::OwnFault));
            lan.lost_since = is_lost.then(|| lan.lost_since.unwrap_or(cx.now));
        }
    }

    /// Since when only another node has reached the router.
    pub(super) fn lan_lost_since(&self, id: GroupId) -> Option<Instant> {
        self.lans.0[id.index()].lost_since
    }

    /// Whether a check that fails from here says nothing about the owner's other clients.
    pub(super) fn is_apart_from_owner(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let owner = cx.owner(id).filter(|owner| *owner != cx.config.me);
        let verdict = owner.and_then(|owner| self.lans.0[id.index()].verdict(cx, owner));
        verdict.is_some_and(|verdict| verdict != LanVerdict::CheckDecides)
    }

    /// Writes the section into `out`, and returns its length. It lists results, each with a set of
    /// groups.
    pub(crate) fn write_lans(&self, cx: &GroupContext<'_>, out: &mut [u8]) -> usize {
        use LanReach::{No, NoRouter, Pending, Yes};
        let groups = |reach: LanReach| {
            let has = |id: &GroupId| self.lans.0[id.index()].shared(cx) == Some(reach);
            (reach, cx.config.group_ids().filter(has).fold(GroupSet::EMPTY, GroupSet::with).0)
        };
        let items = [Pending, Yes, No, NoRouter].map(groups).into_iter().filter(|it| it.1 != 0);
        appendix::write(Mark::Lans, out, |out| {
            items.fold(0, |len, item| {
                let rest = out.get_mut(len..).unwrap_or_default();
                len + postcard::to_slice(&item, rest).map_or(0, |written| written.len())
            })
        })
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_lans(&mut self, node: NodeId, section: Option<(&Places, &[u8])>) {
        self.lans.0.iter_mut().for_each(|lan| lan.reach[node.index()] = LanReach::Unasked);
        let Some((places, mut items)) = section else { return };
        // The frame's length bounds this loop.
        while let Ok(((reach, set), more)) = postcard::take_from_bytes(items) {
            items = more;
            for id in own_groups(places, set).iter() {
                self.lans.0[id.index()].reach[node.index()] = reach;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_control_that_answers_puts_the_blame_on_a_node() {
        use LanContact::{Heard, Lost, NoLink};
        use LanReach::{No, NoRouter, Pending, Unasked, Yes};
        use LanVerdict::{Between, CheckDecides, OwnFault};
        let cases = [
            ("the peer is its own control", Heard, No, Yes, CheckDecides),
            ("this node's port is dead", Lost, No, Yes, OwnFault),
            ("the same, with only a serial link", NoLink, No, Yes, OwnFault),
            ("the peer's port is dead", Lost, Yes, No, CheckDecides),
            ("the switch isolates the two", Lost, Yes, Yes, Between),
            ("a healthy pair with only a serial link", NoLink, Yes, Yes, CheckDecides),
            ("no result here yet", Lost, Pending, No, Between),
            ("no result there yet", Lost, No, Pending, Between),
            ("the router is off", Lost, No, No, CheckDecides),
            ("the peer has no router", Lost, No, NoRouter, CheckDecides),
            ("a peer that has not asked", Lost, No, Unasked, CheckDecides),
        ];
        for (case, contact, own, theirs, expected) in cases {
            assert_eq!(verdict(contact, own, theirs), expected, "{case}");
        }
    }
}
