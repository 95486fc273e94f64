//! The uplink summary for people: which uplink is used, since when, and why not the best one.
use super::scheduler::{UplinkLoop, UplinkSlot};
use latido_api::{UplinkReport, UplinkState, UplinksReport};
use latido_config::format_duration;
use latido_messages::{Message, MessageTable, msg};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

impl UplinkSlot {
    pub(super) fn state_word(&self) -> &'static str {
        match self.standing.state {
            UplinkState::Up => "up",
            UplinkState::Down => "down",
            UplinkState::Unknown => "not known yet",
        }
    }

    /// Its name, and what speaks against it.
    fn against(&self) -> Message {
        msg!(labelled, label = self.uplink.name, text = self.why)
    }
}

impl UplinkLoop {
    /// Whether no way leads out.
    pub(super) fn is_lost(&self) -> bool {
        self.lines.iter().all(|line| line.standing.state == UplinkState::Down)
    }

    /// All that speaks against all of them.
    pub(super) fn lost(&self) -> Message {
        Message::join(self.lines.iter().map(UplinkSlot::against), "; ")
    }

    /// What a change comes to, for the history; `None`: it is none. `before`: the way that was
    /// used; `lost`: there was none that works.
    pub(super) fn story(&self, before: Option<usize>, lost: bool) -> Option<Message> {
        if self.none {
            return (!lost).then(|| msg!(uplink_none, why = self.lost()));
        }
        let used = self.used?;
        let name = &self.lines[used].uplink.name;
        if before == Some(used) {
            return lost.then(|| msg!(uplink_restored, name));
        }
        let best = self.order().first().copied()?;
        if self.by_hand == Some(used) {
            return Some(msg!(uplink_selected, name));
        }
        if best == used {
            // The first choice after the start is no change.
            return before.map(|_| msg!(uplink_back, name));
        }
        Some(msg!(uplink_switched, name, why = self.lines[best].against()))
    }

    /// How everything is.
    pub(super) fn report(&self, messages: &mut MessageTable) -> UplinksReport {
        let way = |(number, line): (usize, &UplinkSlot)| UplinkReport {
            name: line.uplink.name.clone(),
            interface: line.uplink.interface.clone(),
            gateway: line.place.as_ref().and_then(|place| Some(place.gateway?.to_string())),
            state: line.standing.state.into(),
            used: self.used == Some(number) && !self.none,
            why: messages.add(&line.why),
            since_s: line.standing.since.elapsed().as_secs(),
        };
        UplinksReport {
            ways: self.lines.iter().enumerate().map(way).collect(),
            by_hand: self.by_hand.is_some(),
            wanted: self.by_hand.map(|way| self.lines[way].uplink.name.clone()),
            used_s: self.used_since.elapsed().as_secs(),
            not_best: self.not_best().map(|why| messages.add(&why)),
            none: self.none.then(|| messages.add(&self.lost())),
            name_server: self.name_server(),
            troubles: messages.add_all(&self.troubles()),
            notes: messages.add_all(&self.router.notes),
        }
    }

    /// Whom this machine can ask for names while one of its ways is down.
    fn name_server(&self) -> Option<Ipv4Addr> {
        let used = &self.lines[self.used?];
        let any_down = self.lines.iter().any(|line| line.standing.state == UplinkState::Down);
        used.liked.filter(|who| any_down && used.uplink.dns.contains(who))
    }

    /// Why the best way is not used, and when it will be.
    fn not_best(&self) -> Option<Message> {
        let best = self.order().first().copied().filter(|best| Some(*best) != self.used)?;
        let line = &self.lines[best];
        let name = &line.uplink.name;
        let Some(left) = line.standing.returns_in(Instant::now()) else {
            return Some(line.against());
        };
        let whole = Duration::from_secs(left.as_secs() + 1);
        Some(msg!(uplink_recovering, name, time = format_duration(whole)))
    }
}
