//! The condition `uplink`: whether this node is a poor place for groups that need an uplink.
//!
//! Nodes mostly share their lines, and each notices the same failure with another round of
//! questions. If they said so at once, a group would go to the node that is slower to notice, and
//! again when the line is back. So a node that runs such a group is the last to call itself bad,
//! and one that runs none is the last to call itself good.
use latido_config::Uplink;
use latido_messages::Message;
use std::time::{Duration, Instant};

/// What this node says of itself.
pub(super) struct UplinkVerdict {
    /// By this time every other node has noticed the same.
    grace: Duration,
    /// Why it is bad.
    pub(super) bad: Option<Message>,
    /// Since when the ways say otherwise.
    differs: Option<Instant>,
}

impl UplinkVerdict {
    pub(super) fn new<'a>(ways: impl Iterator<Item = &'a Uplink>) -> UplinkVerdict {
        // A round in which neither name servers nor targets answer takes two timeouts.
        let round = ways.map(|way| way.every.max(way.timeout * 2)).max().unwrap_or_default();
        UplinkVerdict { grace: round * 2, bad: None, differs: None }
    }

    /// `lost`: why no way leads out now. `serves`: whether a group that needs one runs here.
    pub(super) fn follow(
        &mut self,
        lost: Option<&Message>,
        serves: impl FnOnce() -> bool,
        now: Instant,
    ) {
        if lost.is_some() != self.bad.is_some() {
            let since = *self.differs.get_or_insert(now);
            if now - since < self.grace && lost.is_some() == serves() {
                return;
            }
        }
        (self.bad, self.differs) = (lost.cloned(), None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_all_share_moves_nothing_whoever_notices_first() {
        let way = Uplink::new("fibre", "eth0");
        let (start, dead) = (Instant::now(), Message::from("dead"));
        for (owner_late, other_late) in [(0, 5), (5, 0)] {
            let [mut owner, mut other] = [(); 2].map(|()| UplinkVerdict::new([&way].into_iter()));
            let mut was_bad = false;
            for second in 0..100 {
                let now = start + Duration::from_secs(second);
                let lost = |late: u64| (10 + late..50 + late).contains(&second).then_some(&dead);
                owner.follow(lost(owner_late), || true, now);
                other.follow(lost(other_late), || false, now);
                assert!(owner.bad.is_none() || other.bad.is_some(), "it moves at {second}");
                was_bad |= owner.bad.is_some();
            }
            assert!(was_bad && other.bad.is_none());
        }
    }
}
