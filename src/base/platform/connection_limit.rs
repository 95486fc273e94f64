//! A limit on the connections of a listening port, in total and for each source, so that one client
//! cannot keep the others out.
use crate::thread::lock;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex};

/// A callback that closes an idle connection. It is called with the limiter locked.
pub type Evict = Box<dyn FnOnce() + Send>;

/// A limiter for open connections. Clones share the same state.
#[derive(Clone)]
pub struct ConnLimiter {
    total: usize,
    per_source: usize,
    table: Arc<Mutex<ConnTable>>,
}

#[derive(Default)]
struct ConnTable {
    /// The next connection's ID. IDs are never reused, because an evicted connection may drop its
    /// permit after its successor was admitted.
    next_id: u64,
    /// The open connections, oldest first.
    slots: Vec<ConnSlot>,
}

struct ConnSlot {
    id: u64,
    source: Option<IpAddr>,
    evict: Option<Evict>,
}

/// A permit for one connection, which counts towards the limits until the permit is dropped.
pub struct ConnPermit {
    table: Arc<Mutex<ConnTable>>,
    id: u64,
}

impl ConnLimiter {
    /// Creates a limiter that allows `total` concurrent connections, and at most `per_source` from
    /// one source.
    pub fn new(total: usize, per_source: usize) -> ConnLimiter {
        ConnLimiter { total, per_source, table: Arc::default() }
    }

    /// Admits a connection, or returns `None`. A connection without a `source` counts only towards
    /// the total. When the total is reached, the oldest connection with an `evict` callback is
    /// evicted.
    pub fn admit(&self, source: Option<IpAddr>, evict: Option<Evict>) -> Option<ConnPermit> {
        let mut table = lock(&self.table);
        let same = table.slots.iter().filter(|slot| source.is_some() && slot.source == source);
        if same.count() >= self.per_source {
            return None;
        }
        if table.slots.len() >= self.total {
            let idle = table.slots.iter().position(|slot| slot.evict.is_some())?;
            table.slots.remove(idle).evict?();
        }
        let id = table.next_id;
        table.next_id += 1;
        table.slots.push(ConnSlot { id, source, evict });
        Some(ConnPermit { table: self.table.clone(), id })
    }
}

impl ConnPermit {
    /// Exempts the connection from eviction.
    pub fn mark_busy(&self) {
        if let Some(slot) = lock(&self.table).slots.iter_mut().find(|slot| slot.id == self.id) {
            slot.evict = None;
        }
    }
}

impl Drop for ConnPermit {
    fn drop(&mut self) {
        lock(&self.table).slots.retain(|slot| slot.id != self.id);
    }
}

/// Returns an IPv4 address unchanged, or the /64 network of an IPv6 address, because a host can use
/// any address in its /64.
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_source_cannot_take_all_slots() {
        let limiter = ConnLimiter::new(5, 2);
        let from = |text: &str| limiter.admit(Some(network(text.parse().expect("valid"))), None);
        let mut taken: Vec<ConnPermit> = (0..5).filter_map(|_| from("2001:db8::1")).collect();
        assert_eq!(taken.len(), 2);
        assert!(from("2001:db8::2:3").is_none(), "the same network");
        assert!(from("2001:db8:0:1::1").is_some() && from("192.0.2.1").is_some());
        taken.pop();
        assert!(from("2001:db8::2:3").is_some(), "one has gone");
        taken.extend((0..9).filter_map(|_| limiter.admit(None, None)));
        assert_eq!(taken.len(), 5, "without a source only the total counts");
    }

    #[test]
    fn an_evicted_connection_does_not_free_the_slot_of_its_successor() {
        let (limiter, evicted) = (ConnLimiter::new(2, 2), Arc::new(Mutex::new(Vec::new())));
        let admit = |name: &'static str| {
            let evicted = evicted.clone();
            limiter.admit(None, Some(Box::new(move || lock(&evicted).push(name))))
        };
        let (busy, idle) = (admit("busy").expect("room"), admit("idle").expect("room"));
        busy.mark_busy();
        let successor = admit("successor").expect("the idle one makes room");
        drop(idle);
        successor.mark_busy();
        assert!(admit("too many").is_none());
        assert_eq!(*lock(&evicted), ["idle"]);
    }
}
