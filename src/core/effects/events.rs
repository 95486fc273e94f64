//! A bounded ring of events: a full one delays no decision, it only counts what it lost.
use super::io::Event;
use super::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use heapless::Deque;

/// A node's death, its links' among it, and for each group a claim, a start, an outage and
/// one more.
const EVENTS_MAX: usize = VOTERS_MAX * (LINKS_MAX + 4) + 4 * GROUPS_MAX;

// Everything is taken from everybody at once, and nothing of that is lost.
const _: () = assert!(EVENTS_MAX >= 2 * GROUPS_MAX + VOTERS_MAX * (LINKS_MAX + 1));

/// Events that were not told yet.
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
