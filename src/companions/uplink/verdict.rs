//! The condition `uplink`, which moves groups away from a node without Internet access.
//!
//! Nodes usually share their uplinks, but detect a failure at different times. If they reported it
//! at once, a group would move to the slower node, and move again on recovery. So a node that runs
//! such a group delays reporting a failure, and the others delay reporting a recovery.
use latido_config::Uplink;
use latido_messages::Message;
use std::time::{Duration, Instant};

/// This node's value of the condition.
pub(super) struct UplinkVerdict {
    /// The delay within which all nodes detect the same change.
    grace: Duration,
    /// Why the condition is bad, or `None` if it is good.
    pub(super) bad: Option<Message>,
    /// Since when the probes have contradicted `bad`.
    differs_since: Option<Instant>,
}

impl UplinkVerdict {
    pub(super) fn new<'a>(uplinks: impl Iterator<Item = &'a Uplink>) -> UplinkVerdict {
        // A round in which neither name servers nor targets answer takes two timeouts.
        let round =
            uplinks.map(|uplink| uplink.every.max(uplink.timeout * 2)).max().unwrap_or_default();
        UplinkVerdict { grace: round * 2, bad: None, differs_since: None }
    }

    /// Updates the condition. `lost` is the reason if all uplinks are down. `serves` returns
    /// whether a group that needs an uplink runs on this node.
    pub(super) fn update(
        &mut self,
        lost: Option<&Message>,
        serves: impl FnOnce() -> bool,
        now: Instant,
    ) {
        if lost.is_some() != self.bad.is_some() {
            let since = *self.differs_since.get_or_insert(now);
            if now - since < self.grace && lost.is_some() == serves() {
                return;
            }
        }
        (self.bad, self.differs_since) = (lost.cloned(), None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_of_a_shared_uplink_moves_no_group() {
        let uplink = Uplink::new("fibre", "eth0");
        let (start, dead) = (Instant::now(), Message::from("dead"));
        for (owner_late, other_late) in [(0, 5), (5, 0)] {
            let [mut owner, mut other] =
                [(); 2].map(|()| UplinkVerdict::new([&uplink].into_iter()));
            let mut was_bad = false;
            for second in 0..100 {
                let now = start + Duration::from_secs(second);
                let lost = |late: u64| (10 + late..50 + late).contains(&second).then_some(&dead);
                owner.update(lost(owner_late), || true, now);
                other.update(lost(other_late), || false, now);
                assert!(owner.bad.is_none() || other.bad.is_some(), "it moves at {second}");
                was_bad |= owner.bad.is_some();
            }
            assert!(was_bad && other.bad.is_none());
        }
    }
}
