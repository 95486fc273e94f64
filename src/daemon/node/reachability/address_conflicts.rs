//! Conflicts with other machines that hold an address in service on this node.
use latido_core::id::GroupId;
use latido_core::time::{Duration, Instant};
use latido_platform::neighbour::AddressHolder;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

/// How long a claim is remembered. The announcement every minute provokes a new one.
const RETENTION: Duration = Duration::from_millis(150_000);
/// How long after a split brain the losing node may still claim an address. Its kernel answers for
/// the address until the group's services have stopped, and a claim is recorded up to ten seconds
/// after it arrives.
const LETTING_GO: Duration = Duration::from_millis(150_000);
/// Maximum number of rivals that are kept.
const MOST: usize = 32;

/// Another machine that claims an address which is in service here.
#[derive(Clone, Copy, Debug)]
pub struct Rival {
    /// The group.
    pub group: GroupId,
    /// The index of the interface that received the claim.
    pub interface: u32,
    /// The address and the machine that holds it.
    pub holder: AddressHolder,
    /// The time of its last claim.
    pub at: Instant,
    /// It cannot be the peer, which was in contact and not releasing the address.
    pub certain: bool,
    /// The number of consecutive claims.
    count: u32,
}

/// The rivals that the address keeper has reported.
#[derive(Clone, Debug, Default)]
pub(super) struct Rivals {
    known: Arc<Mutex<Vec<Rival>>>,
    /// The time until which claims may be left over from a split brain, in microseconds.
    letting_go: Arc<AtomicU64>,
}

impl Rivals {
    pub(super) fn note(&self, new: Rival) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|one| new.at.since(one.at) < RETENTION);
        let same = |one: &&mut Rival| {
            (one.holder.address, one.holder.mac) == (new.holder.address, new.holder.mac)
        };
        if let Some(one) = known.iter_mut().find(same) {
            *one = Rival { count: one.count.saturating_add(1), ..new };
        } else if known.len() < MOST {
            known.push(new);
        }
    }

    /// Records that the other node is back, and may still have our addresses.
    pub(super) fn note_reunion(&self, now: Instant) {
        self.letting_go.store(now.micros() + LETTING_GO.micros(), Ordering::Relaxed);
    }

    /// The machines with repeated claims. A switchover can cause a single one.
    pub(super) fn at(&self, now: Instant, may_be_peer: impl Fn(&Rival) -> bool) -> Vec<Rival> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let lasting = |one: &&Rival| one.count > 1 && now.since(one.at) < RETENTION;
        // Filter here, because a claim may be recorded before the engine knows that the peer is
        // back.
        let letting_go = self.letting_go.load(Ordering::Relaxed);
        let excused = |one: &Rival| one.at.micros() < letting_go && may_be_peer(one);
        let judged = |one: &Rival| Rival { certain: one.certain && !excused(one), ..*one };
        known.iter().filter(lasting).map(judged).collect()
    }
}

impl Rival {
    /// Creates an entry for a claim that was just received.
    pub fn new(
        group: GroupId,
        interface: u32,
        holder: AddressHolder,
        at: Instant,
        certain: bool,
    ) -> Self {
        Rival { group, interface, holder, at, certain, count: 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_claims_an_address_again_and_again_is_a_rival() {
        let rivals = Rivals::default();
        let second = |second: u64| Instant::from_micros(second * 1_000_000);
        let claim = |at: u64, last: u8| {
            let mac = [2, 0, 0, 0, 0, last];
            let holder = AddressHolder { address: [10, 0, 0, 20].into(), mac, sender: mac };
            rivals.note(Rival::new(GroupId::default(), 2, holder, second(at), true));
        };
        claim(100, 1);
        assert!(rivals.at(second(101), |_| false).is_empty(), "a handover");
        claim(110, 1);
        claim(111, 2);
        let found = rivals.at(second(112), |_| false);
        assert_eq!(found.iter().map(|one| one.holder.mac[5]).collect::<Vec<_>>(), [1]);
        assert!(rivals.at(second(300), |_| false).is_empty(), "it is over");
        for last in 0..=u8::MAX {
            claim(400, last);
            claim(401, last);
        }
        assert_eq!(rivals.at(second(402), |_| false).len(), MOST);
    }

    #[test]
    fn the_loser_of_a_split_brain_is_not_taken_for_another_machine() {
        const PEER: u8 = 1;
        const OTHER_HOST: u8 = 2;
        let rivals = Rivals::default();
        let second = |second: u64| Instant::from_micros(second * 1_000_000);
        let claim = |at: u64| {
            for last in [PEER, OTHER_HOST] {
                let mac = [2, 0, 0, 0, 0, last];
                let holder = AddressHolder { address: [10, 0, 0, 20].into(), mac, sender: mac };
                rivals.note(Rival::new(GroupId::default(), 2, holder, second(at), true));
            }
        };
        let blamed = |at: u64| -> Vec<u8> {
            let all = rivals.at(second(at), |one| one.holder.mac[5] == PEER);
            all.iter().filter(|one| one.certain).map(|one| one.holder.mac[5]).collect()
        };
        claim(100);
        rivals.note_reunion(second(101));
        claim(110);
        assert_eq!(blamed(111), [OTHER_HOST]);
        assert_eq!(blamed(255), [OTHER_HOST], "nor later, for what it claimed then");
        claim(256);
        assert_eq!(blamed(257), [PEER, OTHER_HOST], "it has kept the address");
    }
}
