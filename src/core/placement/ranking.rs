//! The ranking of the nodes for one group (rule 15, docs/placement.md). It decides who claims a
//! free group, when an owner gives it up and which orders are refused, and it explains all three.
//!
//! The heaviest [`Handicap`] in which two nodes differ decides between them. If there is none, the
//! order of the group's `prefer` does.
use crate::id::NodeId;
use crate::io::handicap::{Handicap, Handicaps};
use crate::io::health::WhyNot;
use crate::limits::VOTERS_MAX;
use heapless::Vec;

/// A move that the ranking asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct RankedMove {
    pub(crate) to: NodeId,
    /// The owner's deciding handicap, or `None` if `prefer` decides.
    pub(crate) cause: Option<Handicap>,
}

impl RankedMove {
    /// Whether the only reason is a wish or `prefer`.
    pub(crate) fn is_failback(self) -> bool {
        matches!(self.cause, None | Some(Handicap::Replacement | Handicap::NotWished))
    }
}

/// The nodes that are listed for a group, in the order of `prefer`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ranking {
    pub(crate) nodes: Vec<(NodeId, Handicaps), VOTERS_MAX>,
    /// Failback is automatic.
    pub(crate) failback: bool,
}

impl Ranking {
    pub(crate) fn handicaps(&self, node: NodeId) -> Handicaps {
        let listed = self.nodes.iter().find(|listed| listed.0 == node);
        listed.map_or(Handicaps::of(&[Handicap::NotListed]), |listed| listed.1)
    }

    /// A sort key; lower is better.
    pub(crate) fn rank(&self, node: NodeId) -> (Handicaps, Option<usize>) {
        let place = self.nodes.iter().position(|listed| listed.0 == node);
        (self.handicaps(node).without(Handicaps::DELAYS), place)
    }

    pub(crate) fn may_start(&self, node: NodeId) -> bool {
        !self.handicaps(node).has_any(Handicaps::VETOES)
    }

    /// The nodes that may start the group, and rank above this one.
    pub(crate) fn above(&self, node: NodeId) -> impl Iterator<Item = NodeId> {
        let (all, own) = (self.nodes.iter().map(|listed| listed.0), self.rank(node));
        all.filter(move |other| self.may_start(*other) && self.rank(*other) < own)
    }

    /// The handicap that ranks `lower` below `higher`, or `None` if `prefer` decides.
    pub(crate) fn difference(&self, lower: NodeId, higher: NodeId) -> Option<Handicap> {
        self.rank(lower).0.without(self.rank(higher).0).heaviest()
    }

    /// Why the group does not move from `owner` to `node` now.
    pub(crate) fn why_not(&self, owner: NodeId, node: NodeId) -> WhyNot {
        let (own, theirs) = (self.handicaps(owner), self.handicaps(node));
        if let Some(veto) = theirs.and(Handicaps::VETOES).heaviest() {
            return WhyNot::Handicap(veto);
        }
        if self.rank(node) > self.rank(owner) {
            return self.difference(node, owner).map_or(WhyNot::NotPreferred, WhyNot::Handicap);
        }
        let planned = RankedMove { to: node, cause: self.difference(owner, node) };
        let is_ordered = planned.cause == Some(Handicap::Standby)
            || own
                .without(theirs)
                .has_any(Handicaps::of(&[Handicap::ShuttingDown, Handicap::NotOrdered]));
        // A working group does not move to a late node, which may be about to die.
        let is_served = !own.has_any(Handicaps::VETOES.or(Handicaps::FAULTS));
        if own.has(Handicap::Maintenance) && !is_ordered {
            WhyNot::Paused
        } else if planned.is_failback() && !self.failback {
            WhyNot::ManualFailback
        } else if theirs.has(Handicap::Starting) {
            WhyNot::Handicap(Handicap::Starting)
        } else if theirs.has(Handicap::Late) && is_served {
            WhyNot::Handicap(Handicap::Late)
        } else if theirs.has(Handicap::Busy) && is_served {
            WhyNot::Handicap(Handicap::Busy)
        } else {
            WhyNot::Soon
        }
    }

    /// The move that `owner` should make now, if any.
    pub(crate) fn next_move(&self, owner: NodeId) -> Option<RankedMove> {
        let ready = self.above(owner).filter(|node| self.why_not(owner, *node) == WhyNot::Soon);
        let to = ready.min_by_key(|node| self.rank(*node))?;
        Some(RankedMove { to, cause: self.difference(owner, to) })
    }

    /// The reason to refuse an ordered move to `target`, if any. A fault that the owner shares does
    /// not count.
    pub(crate) fn objection(&self, owner: Option<NodeId>, target: NodeId) -> Option<Handicap> {
        let faults = |node| self.handicaps(node).and(Handicaps::FAULTS.or(Handicaps::VETOES));
        let own = owner.map(faults).unwrap_or_default();
        let worse =
            if faults(target) > own { faults(target).without(own) } else { Handicaps::NONE };
        let always = Handicaps::VETOES.with(Handicap::Standby, true).with(Handicap::Late, true);
        worse.without(Handicaps::TOLERABLE).or(self.handicaps(target).and(always)).heaviest()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Handicap::*;

    const OWNER: NodeId = NodeId::new(0).unwrap();
    const PEER: NodeId = NodeId::new(1).unwrap();

    /// The peer is the preferred node, and failback is automatic.
    fn pair(owner: &[Handicap], peer: &[Handicap]) -> Ranking {
        let nodes = [(PEER, Handicaps::of(peer)), (OWNER, Handicaps::of(owner))];
        Ranking { nodes: nodes.into_iter().collect(), failback: true }
    }

    #[test]
    fn the_heaviest_difference_moves_a_group() {
        let cases: &[(&[Handicap], &[Handicap], Option<Handicap>)] = &[
            (&[], &[], None),
            (&[Warning], &[Warning], None),
            // A wish is never a veto.
            (&[Isolated], &[NotWished], Some(Isolated)),
            (&[Condition], &[NotWished], Some(Condition)),
            (&[Warning], &[NotWished], Some(Warning)),
            (&[NotWished], &[], Some(NotWished)),
            // A node with a warning or a standing order is better than one that does not serve.
            (&[TrackedCheck], &[Warning], Some(TrackedCheck)),
            (&[Condition], &[Standby], Some(Condition)),
            (&[NotServing], &[Maintenance, Warning, Late, Busy], Some(NotServing)),
            (&[Standby], &[Warning], Some(Standby)),
            (&[Standby, Maintenance], &[], Some(Standby)),
            (&[Standby, Condition], &[Condition], Some(Standby)),
            // An earlier failure or a slow start is better than no service.
            (&[NotServing], &[Failed], Some(NotServing)),
            (&[TrackedCheck], &[NotReady], Some(TrackedCheck)),
            (&[NoNetwork], &[HadTurn, Failed], Some(NoNetwork)),
            (&[Condition], &[Flapping], Some(Condition)),
            (&[Restarting], &[Condition], Some(Restarting)),
            (&[NotOrdered, Maintenance], &[NotReady], Some(NotOrdered)),
            (&[NoNetwork, NotOrdered, Maintenance], &[], Some(NoNetwork)),
            (&[ShuttingDown, Maintenance], &[Standby], Some(ShuttingDown)),
        ];
        for (owner, peer, cause) in cases {
            let expected = Some(RankedMove { to: PEER, cause: *cause });
            assert_eq!(pair(owner, peer).next_move(OWNER), expected, "{owner:?} to {peer:?}");
        }
    }

    #[test]
    fn a_group_that_stays_has_one_reason() {
        let cases: &[(&[Handicap], &[Handicap], WhyNot)] = &[
            (&[], &[NotWished], WhyNot::Handicap(NotWished)),
            (&[], &[Replacement], WhyNot::Handicap(Replacement)),
            (&[], &[Failed, Warning], WhyNot::Handicap(Failed)),
            (&[Warning], &[Standby], WhyNot::Handicap(Standby)),
            (&[Warning], &[Maintenance], WhyNot::Handicap(Maintenance)),
            (&[Standby], &[Flapping], WhyNot::Handicap(Flapping)),
            (&[Standby], &[Condition], WhyNot::Handicap(Condition)),
            (&[Condition], &[NotReady], WhyNot::Handicap(NotReady)),
            (&[Restarting], &[Failed], WhyNot::Handicap(Failed)),
            (&[NotServing], &[HadTurn, Failed], WhyNot::Handicap(HadTurn)),
            (&[TrackedCheck], &[TrackedCheck, Warning], WhyNot::Handicap(Warning)),
            (&[NoNetwork], &[OldData], WhyNot::Handicap(OldData)),
            (&[NotOrdered], &[RequiredCheck], WhyNot::Handicap(RequiredCheck)),
            (&[NotServing], &[Starting], WhyNot::Handicap(Starting)),
            (&[Standby], &[Late], WhyNot::Handicap(Late)),
            (&[NotOrdered], &[Busy], WhyNot::Handicap(Busy)),
            (&[NotServing, Maintenance], &[], WhyNot::Paused),
            (&[Maintenance], &[], WhyNot::Paused),
        ];
        for (owner, peer, why) in cases {
            let ranking = pair(owner, peer);
            let found = (ranking.next_move(OWNER), ranking.why_not(OWNER, PEER));
            assert_eq!(found, (None, *why), "{owner:?} to {peer:?}");
        }
        assert_eq!(pair(&[], &[]).why_not(PEER, OWNER), WhyNot::NotPreferred);
        let manual = |owner| Ranking { failback: false, ..pair(owner, &[]) }.why_not(OWNER, PEER);
        assert_eq!([&[][..], &[NotWished]].map(manual), [WhyNot::ManualFailback; 2]);
        assert_eq!(manual(&[Warning]), WhyNot::Soon);
    }

    #[test]
    fn an_order_is_refused_if_the_target_would_serve_worse() {
        let cases: &[(&[Handicap], &[Handicap], Option<Handicap>)] = &[
            (&[], &[NotWished, Maintenance, Flapping, Replacement, Starting], None),
            (&[], &[Condition, Warning, FewerReferences], None),
            (&[TrackedCheck], &[TrackedCheck], None),
            (&[NotServing], &[Failed], None),
            (&[NoNetwork], &[Isolated], None),
            (&[], &[TrackedCheck, Warning], Some(TrackedCheck)),
            (&[Condition], &[NotReady], Some(NotReady)),
            (&[], &[Failed], Some(Failed)),
            (&[], &[Standby], Some(Standby)),
            (&[], &[Late], Some(Late)),
            (&[NoNetwork], &[NoNetwork], Some(NoNetwork)),
        ];
        for (owner, peer, objection) in cases {
            let found = pair(owner, peer).objection(Some(OWNER), PEER);
            assert_eq!(found, *objection, "{owner:?} to {peer:?}");
        }
    }

    #[test]
    fn no_two_nodes_give_a_group_to_each_other() {
        let sets = || {
            let one = || Handicap::ALL.iter().copied();
            one().flat_map(move |first| one().map(move |second| [first, second]))
        };
        for (owner, peer) in sets().flat_map(|owner| sets().map(move |peer| (owner, peer))) {
            let ranking = pair(&owner, &peer);
            let both = ranking.next_move(OWNER).and(ranking.next_move(PEER));
            assert_eq!(both, None, "{owner:?} and {peer:?}");
        }
    }
}
