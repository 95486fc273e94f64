//! The uplink report: which uplink is used, since when, and why it is not the best one.
use super::scheduler::{UplinkLoop, UplinkSlot};
use latido_api::{UplinkReport, UplinkState, UplinksReport};
use latido_config::format_duration;
use latido_messages::{Message, MessageTable, msg};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

impl UplinkSlot {
    pub(super) fn state_word(&self) -> &'static str {
        match self.health.state {
            UplinkState::Up => "up",
            UplinkState::Down => "down",
            UplinkState::Unknown => "not known yet",
        }
    }

    fn labelled_reason(&self) -> Message {
        msg!(labelled, label = self.uplink.name, text = self.why)
    }
}

impl UplinkLoop {
    pub(super) fn are_all_down(&self) -> bool {
        self.slots.iter().all(|slot| slot.health.state == UplinkState::Down)
    }

    /// Why each uplink is down.
    pub(super) fn failure_reasons(&self) -> Message {
        Message::join(self.slots.iter().map(UplinkSlot::labelled_reason), "; ")
    }

    /// The event text for a selection, or `None` if nothing changed. `before` is the previous
    /// uplink, and `lost` is whether all were down.
    pub(super) fn change_message(&self, before: Option<usize>, lost: bool) -> Option<Message> {
        if self.all_down {
            return (!lost).then(|| msg!(uplink_none, why = self.failure_reasons()));
        }
        let used = self.used?;
        let name = &self.slots[used].uplink.name;
        if before == Some(used) {
            return lost.then(|| msg!(uplink_restored, name));
        }
        let best = self.order().first().copied()?;
        if self.by_hand == Some(used) {
            return Some(msg!(uplink_selected, name));
        }
        if best == used {
            // Selecting the best uplink at start-up is not an event.
            return before.map(|_| msg!(uplink_back, name));
        }
        Some(msg!(uplink_switched, name, why = self.slots[best].labelled_reason()))
    }

    pub(super) fn report(&self, messages: &mut MessageTable) -> UplinksReport {
        let uplink = |(number, slot): (usize, &UplinkSlot)| UplinkReport {
            name: slot.uplink.name.clone(),
            interface: slot.uplink.interface.clone(),
            gateway: slot
                .next_hop
                .as_ref()
                .and_then(|next_hop| Some(next_hop.gateway?.to_string())),
            state: slot.health.state.into(),
            used: self.used == Some(number) && !self.all_down,
            why: messages.add(&slot.why),
            since_s: slot.health.since.elapsed().as_secs(),
        };
        UplinksReport {
            ways: self.slots.iter().enumerate().map(uplink).collect(),
            by_hand: self.by_hand.is_some(),
            wanted: self.by_hand.map(|uplink| self.slots[uplink].uplink.name.clone()),
            used_s: self.used_since.elapsed().as_secs(),
            not_best: self.not_best().map(|why| messages.add(&why)),
            none: self.all_down.then(|| messages.add(&self.failure_reasons())),
            name_server: self.name_server(),
            problems: messages.add_all(&self.problems()),
            notes: messages.add_all(&self.router.notes),
        }
    }

    /// A name server that is known to be reachable, if any uplink is down.
    fn name_server(&self) -> Option<Ipv4Addr> {
        let used = &self.slots[self.used?];
        let any_down = self.slots.iter().any(|slot| slot.health.state == UplinkState::Down);
        used.last_responder.filter(|responder| any_down && used.uplink.dns.contains(responder))
    }

    /// Why the best uplink is not used, and when it will be.
    fn not_best(&self) -> Option<Message> {
        let best = self.order().first().copied().filter(|best| Some(*best) != self.used)?;
        let slot = &self.slots[best];
        let name = &slot.uplink.name;
        let Some(left) = slot.health.remaining_hold(Instant::now()) else {
            return Some(slot.labelled_reason());
        };
        let whole = Duration::from_secs(left.as_secs() + 1);
        Some(msg!(uplink_recovering, name, time = format_duration(whole)))
    }
}
