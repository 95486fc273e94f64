//! A bounded queue of events. When it is full, it counts the lost events and delays no decision.
use crate::io::Event;
use crate::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use heapless::Deque;

/// Room for the death of every node and link, and for four events of each group.
const EVENTS_MAX: usize = VOTERS_MAX * (LINKS_MAX + 4) + 4 * GROUPS_MAX;

// No event is lost even if all nodes and groups fail at once.
const _: () = assert!(EVENTS_MAX >= 2 * GROUPS_MAX + VOTERS_MAX * (LINKS_MAX + 1));

/// The events that were not polled yet.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Events {
    ring: Deque<Event, EVENTS_MAX>,
    lost: u32,
}

impl Events {
    pub(super) fn push(&mut self, event: Event) {
        if self.ring.push_back(event).is_err() {
            self.lost = self.lost.saturating_add(1);
        }
    }

    pub(super) fn pop(&mut self) -> Option<Event> {
        self.ring.pop_front().or_else(|| {
            let lost = core::mem::take(&mut self.lost);
            (lost > 0).then_some(Event::Lost(lost))
        })
    }
}
