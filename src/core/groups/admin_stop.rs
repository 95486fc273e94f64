//! Groups that an administrator has stopped (`latido stop --group`). They run nowhere until they
//! are started again, from any node.
//!
//! Every node counts the manual stops and starts of a group; an odd count means stopped. Frames
//! carry the count modulo 8, and a node adopts a newer one (serial numbers, RFC 1982). The count
//! survives a reboot.
use crate::context::Context;
use crate::effects::Effects;
use crate::effects::watched::Saved;
use crate::groups::GroupTable;
use crate::id::{GroupId, NodeId};
use crate::io::Event;
use crate::peers::presence::PeerPresence;
use crate::wire::GroupPart;
use serde::{Deserialize, Serialize};

/// The modulus at which counts wrap around.
const ROUND: u8 = 8;
/// A count is newer than another if it is ahead by at most this.
const AHEAD: u8 = 3;

/// The manual stops and starts of one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct StopCounter {
    /// The number of manual stops and starts, modulo `ROUND`.
    count: u8,
    /// The count that all other nodes have reported.
    shared: u8,
}

impl StopCounter {
    /// Whether the group must stay stopped.
    fn is_stop(self) -> bool {
        self.count % 2 == 1
    }

    pub(crate) fn count(self) -> u8 {
        self.count
    }

    /// The counter after the opposite order. `alone`: no peer hears it, so the count must not get
    /// so far ahead that it looks old to them.
    fn turned(self, alone: bool) -> StopCounter {
        let next = (self.count + 1) % ROUND;
        let ahead = (next + ROUND - self.shared % ROUND) % ROUND;
        let count = if alone && ahead > AHEAD { (next + ROUND - 2) % ROUND } else { next };
        StopCounter { count, ..self }
    }

    fn is_older_than(self, count: u8) -> bool {
        (1..=AHEAD).contains(&((count % ROUND + ROUND - self.count % ROUND) % ROUND))
    }
}

impl GroupTable {
    pub(crate) fn is_stopped_by_hand(&self, id: GroupId) -> bool {
        self.get(id).stops.is_stop()
    }

    /// Applies a local stop or start order. `alone`: no peer can receive it now.
    pub(crate) fn set_stopped_by_hand(
        &mut self,
        cx: &Context<'_>,
        id: GroupId,
        stop: bool,
        alone: bool,
        fx: &mut Effects,
    ) {
        if self.is_stopped_by_hand(id) != stop {
            self.set_stops(cx, id, self.get(id).stops.turned(alone), fx);
        }
    }

    /// Adopts newer counts from the node's newest frame.
    pub(crate) fn read_stops(
        &mut self,
        cx: &Context<'_>,
        peers: &PeerPresence<'_>,
        node: NodeId,
        fx: &mut Effects,
    ) {
        if !peers.get(node).body().flags.heeds() {
            return;
        }
        for id in cx.config.group_ids() {
            let theirs = peers.get(node).group(id);
            if *theirs == (GroupPart { name: theirs.name, ..GroupPart::NONE }) {
                // The peer does not have this group.
                continue;
            }
            let mut stops = self.get(id).stops.get();
            if stops.is_older_than(theirs.flags.word()) {
                stops.count = theirs.flags.word();
            }
            let agrees = |node| {
                let peer = peers.get(node);
                peer.body().flags.heeds() && peer.group(id).flags.word() == stops.count
            };
            if stops.shared != stops.count && cx.config.others().all(agrees) {
                stops.shared = stops.count;
            }
            self.set_stops(cx, id, stops, fx);
        }
    }

    fn set_stops(&mut self, cx: &Context<'_>, id: GroupId, stops: StopCounter, fx: &mut Effects) {
        let was_stopped = self.is_stopped_by_hand(id);
        self.groups[id.index()].stops.set(stops, fx);
        if stops.is_stop() != was_stopped {
            self.restart_turns(id, cx.now);
            fx.send_now();
            fx.emit(Event::ByHand(id, stops.is_stop()));
        }
    }

    /// Restores a stored counter, unless a newer one is known.
    pub(crate) fn restore_stops(&mut self, id: GroupId, stored: StopCounter) {
        let stops = self.groups[id.index()].stops.quietly();
        if *stops == StopCounter::default() || stops.is_older_than(stored.count) {
            *stops = stored;
        }
    }

    pub(crate) fn reset_stops(&mut self, id: GroupId) {
        self.groups[id.index()].stops = Saved::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_order_wins_however_many_the_peer_has_missed() {
        let old = StopCounter::default();
        let mut stops = old;
        for orders in 1..100 {
            stops = stops.turned(true);
            assert_eq!(stops.is_stop(), orders % 2 == 1);
            assert!(old.is_older_than(stops.count), "{orders}: {stops:?}");
            assert!(!stops.is_older_than(old.count), "{orders}: {stops:?}");
        }
    }

    #[test]
    fn a_shared_count_can_wrap_around() {
        let (mut here, mut there) = (StopCounter::default(), StopCounter::default());
        for orders in 1..100 {
            here = here.turned(false);
            assert!(there.is_older_than(here.count) && !here.is_older_than(there.count));
            there.count = here.count;
            (here.shared, there.shared) = (here.count, here.count);
            assert_eq!(there.is_stop(), orders % 2 == 1);
        }
    }
}
