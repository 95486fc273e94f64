//! Connection counting and limits: a flood of unknown clients must leave room for the others.
use latido_platform::thread::lock;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use tokio::sync::Notify;

/// Connections at once.
const ALL: usize = 256;
/// From one address (of IPv6: one network).
const EACH: usize = 64;

/// All connections.
#[derive(Clone, Default)]
pub(super) struct ConnTable(Arc<Mutex<Vec<ConnSlot>>>);

struct ConnSlot {
    number: u64,
    from: IpAddr,
    /// It has asked for something.
    busy: bool,
    /// It has to leave.
    leave: Arc<Notify>,
}

/// One connection; its end makes room.
pub(super) struct ConnGuard {
    guests: ConnTable,
    number: u64,
    pub(super) from: IpAddr,
    leave: Arc<Notify>,
}

impl ConnTable {
    /// A place for a new connection. Where all are taken, the oldest one leaves that has not asked
    /// for anything; `None`: there is no room.
    pub(super) fn admit(&self, from: IpAddr) -> Option<ConnGuard> {
        let from = network(from);
        let mut seats = lock(&self.0);
        if seats.iter().filter(|seat| seat.from == from).count() >= EACH {
            return None;
        }
        if seats.len() >= ALL {
            let silent = seats.iter().position(|seat| !seat.busy)?;
            seats.remove(silent).leave.notify_one();
        }
        let number = seats.last().map_or(0, |seat| seat.number + 1);
        let leave = Arc::new(Notify::new());
        seats.push(ConnSlot { number, from, busy: false, leave: leave.clone() });
        Some(ConnGuard { guests: self.clone(), number, from, leave })
    }
}

impl ConnGuard {
    /// It has asked for something.
    pub(super) fn asks(&self) {
        let mut seats = lock(&self.guests.0);
        if let Some(seat) = seats.iter_mut().find(|seat| seat.number == self.number) {
            seat.busy = true;
        }
    }

    /// Returns when it has to leave.
    pub(super) async fn leaves(&self) {
        self.leave.notified().await;
    }
}

impl Drop for ConnGuard {
    fn drop(&mut self) {
        lock(&self.guests.0).retain(|seat| seat.number != self.number);
    }
}

/// Who has an IPv6 address has a whole network of them.
fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            IpAddr::from([a, b, c, d, 0, 0, 0, 0])
        }
        address => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowd_leaves_room_for_others() {
        let guests = ConnTable::default();
        let from = |last: u8| IpAddr::from([192, 0, 2, last]);
        let crowd: Vec<ConnGuard> = (0..200).filter_map(|_| guests.admit(from(1))).collect();
        assert_eq!(crowd.len(), EACH);
        let others: Vec<ConnGuard> =
            (2..200).map(|last| guests.admit(from(last)).expect("room")).collect();
        assert_eq!(lock(&guests.0).len(), ALL, "the silent ones had to leave");
        others.iter().for_each(ConnGuard::asks);
        drop(crowd);
        assert!(lock(&guests.0).len() < ALL);
        let inside = IpAddr::from([0x2001, 0xdb8, 1, 2, 3, 4, 5, 6]);
        assert_eq!(network(inside), IpAddr::from([0x2001, 0xdb8, 1, 2, 0, 0, 0, 0]));
    }
}
