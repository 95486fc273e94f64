//! Identification of the peer's machine: the source addresses of its frames, and its MAC addresses
//! on the LAN.
//!
//! When the peer is silent, Latido probes its addresses and pings the references. Both can mislead:
//! a router with proxy ARP answers for addresses that it does not own, and a reference that is the
//! peer itself does not test the path to the clients.
//!
//! The rule `assume-dead` has exactly two nodes, so there is only one peer.
use latido_core::id::LinkId;
use latido_core::limits::LINKS_MAX;
use latido_messages::Message;
use latido_platform::neighbour::AddressHolder;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};

/// An Ethernet address.
pub(super) type MacBytes = [u8; 6];

/// The source of a UDP or raw Ethernet frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The sender's address and port.
    pub address: Option<SocketAddr>,
    /// The sender's Ethernet address.
    pub mac: Option<[u8; 6]>,
}

/// The peer's known addresses, shared between the engine and the probing threads.
#[derive(Clone, Debug, Default)]
pub(super) struct PeerAddresses(Arc<AddressesShared>);

#[derive(Debug, Default)]
struct AddressesShared {
    known: Mutex<KnownAddresses>,
    /// Incremented at each change.
    version: AtomicU64,
    /// When the other node was heard last, in microseconds.
    heard_at: AtomicU64,
}

#[derive(Debug, Default)]
struct KnownAddresses {
    /// The sources on each link: of authenticated frames, and of unauthenticated ones in the peer's
    /// name.
    origins: [[Origin; LINKS_MAX]; 2],
    /// Addresses that cannot serve as references: the links' destinations and the floating
    /// addresses.
    named: Vec<IpAddr>,
    /// Ethernet addresses that move with a group.
    moving: Vec<MacBytes>,
    /// Reference addresses that turned out to belong to the peer.
    found: Vec<IpAddr>,
    neighbourhoods: Vec<Neighbourhood>,
    warnings: Vec<Message>,
}

/// The machines identified on one interface's Ethernet segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Neighbourhood {
    /// The interface index.
    pub(super) index: u32,
    /// Ethernet addresses of the other node.
    pub(super) peer: Vec<MacBytes>,
    /// Ethernet addresses of ARP proxies.
    pub(super) proxies: Vec<MacBytes>,
}

impl PeerAddresses {
    /// `named`: the configured peer addresses and floating addresses. `moving`: the virtual MACs.
    pub(super) fn new(named: Vec<IpAddr>, moving: Vec<MacBytes>) -> PeerAddresses {
        let known = KnownAddresses { named, moving, ..KnownAddresses::default() };
        PeerAddresses(Arc::new(AddressesShared {
            known: Mutex::new(known),
            ..AddressesShared::default()
        }))
    }

    /// Records a frame's source; `opened` if it was authenticated. Never blocks or allocates.
    /// Returns false if the lock is busy and the caller must retry.
    pub(super) fn note(&self, link: LinkId, origin: Origin, opened: bool) -> bool {
        let mut known = match self.0.known.try_lock() {
            Ok(known) => known,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return false,
        };
        known.origins[usize::from(!opened)][link.index()] = origin;
        self.0.version.fetch_add(1, Ordering::Release);
        true
    }

    /// Makes the threads repeat their discovery.
    pub(super) fn renew(&self) {
        self.0.version.fetch_add(1, Ordering::Release);
    }

    pub(super) fn heard(&self, at: u64) {
        self.0.heard_at.store(at, Ordering::Release);
    }

    pub(super) fn heard_at(&self) -> u64 {
        self.0.heard_at.load(Ordering::Acquire)
    }

    /// A counter that changes whenever the known addresses change.
    pub(super) fn version(&self) -> u64 {
        self.0.version.load(Ordering::Acquire)
    }

    fn lock(&self) -> MutexGuard<'_, KnownAddresses> {
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The peer's addresses: the sources of its frames, and others that its machine answers for.
    pub(super) fn addresses(&self) -> Vec<IpAddr> {
        let known = self.lock();
        sorted(known.heard_from(0).chain(known.found.iter().copied()))
    }

    /// The peer's addresses, including the sources of unauthenticated frames in its name.
    pub(super) fn suspected(&self) -> Vec<IpAddr> {
        let known = self.lock();
        let all = known.heard_from(0).chain(known.heard_from(1));
        sorted(all.chain(known.found.iter().copied()))
    }

    /// The source MAC addresses of the peer's frames on `link`.
    pub(super) fn macs(&self, link: LinkId) -> Vec<MacBytes> {
        let known = self.lock();
        known.origins.iter().filter_map(|origins| origins[link.index()].mac).collect()
    }

    /// Whether a host is the peer's machine or a floating address, and so useless as a reference
    /// while the peer is silent.
    pub(super) fn is_the_peer(&self, host: IpAddr) -> bool {
        let known = self.lock();
        let listed = known.named.contains(&host) || known.found.contains(&host);
        listed || known.heard_from(0).any(|address| address == host)
    }

    /// Records further addresses of the peer's machine.
    pub(super) fn note_found(&self, found: Vec<IpAddr>) {
        let mut known = self.lock();
        if known.found != found {
            known.found = found;
            self.0.version.fetch_add(1, Ordering::Release);
        }
    }

    pub(super) fn note_neighbourhood(&self, neighbourhood: Neighbourhood) {
        let mut known = self.lock();
        known.neighbourhoods.retain(|one| one.index != neighbourhood.index);
        known.neighbourhoods.push(neighbourhood);
    }

    pub(super) fn neighbourhood(&self, index: u32) -> Neighbourhood {
        let known = self.lock();
        let found = known.neighbourhoods.iter().find(|one| one.index == index).cloned();
        found.unwrap_or(Neighbourhood { index, ..Neighbourhood::default() })
    }

    /// Whether a reply on this interface is attributed to the peer's machine.
    pub(super) fn is_from_peer(&self, index: u32, holder: &AddressHolder) -> bool {
        let known = self.lock();
        let heard = known.origins.iter().flatten().filter_map(|origin| origin.mac);
        let mut certain = heard.chain(known.moving.iter().copied());
        let certain = certain.any(|mac| mac == holder.mac || mac == holder.sender);
        let place = known.neighbourhoods.iter().find(|one| one.index == index);
        certain || place.is_none_or(|place| place.believes(holder))
    }

    pub(super) fn warnings(&self) -> Vec<Message> {
        self.lock().warnings.clone()
    }

    /// Replaces the warnings, and returns the new ones.
    pub(super) fn warn(&self, warnings: Vec<Message>) -> Vec<Message> {
        let mut known = self.lock();
        let added = warnings.iter().filter(|one| !known.warnings.contains(one)).cloned().collect();
        known.warnings = warnings;
        added
    }
}

fn sorted(all: impl Iterator<Item = IpAddr>) -> Vec<IpAddr> {
    let mut all: Vec<IpAddr> = all.collect();
    all.sort();
    all.dedup();
    all
}

impl KnownAddresses {
    /// The sources of authenticated (0) or unauthenticated (1) frames.
    fn heard_from(&self, which: usize) -> impl Iterator<Item = IpAddr> {
        let all = self.origins.get(which).into_iter().flatten();
        all.filter_map(|origin| origin.address).map(|address| address.ip().to_canonical())
    }
}

impl Neighbourhood {
    /// Whether a reply may come from the peer. While its MAC address is unknown, any machine but an
    /// ARP proxy qualifies.
    fn believes(&self, holder: &AddressHolder) -> bool {
        let is = |list: &[MacBytes]| list.contains(&holder.mac) || list.contains(&holder.sender);
        is(&self.peer) || self.peer.is_empty() && !is(&self.proxies)
    }
}

/// The reason for probing an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AddressRole {
    /// A group's floating address.
    Group,
    /// A source address of the peer's frames.
    Peer,
    /// A reference, which may turn out to belong to the peer.
    Reference,
    /// This machine's own address, for which no other machine should answer.
    Own,
    /// It is probably unused.
    Free,
}

/// A reply to an address probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SeenClaim {
    pub(super) address: IpAddr,
    pub(super) role: AddressRole,
    pub(super) mac: MacBytes,
}

/// The ARP proxies: machines that answer for at least two addresses that should get no reply. A
/// single such address might really be theirs.
pub(super) fn proxies(claims: &[SeenClaim]) -> Vec<MacBytes> {
    let count = |mac: MacBytes, wanted: &[AddressRole]| {
        claims.iter().filter(|one| one.mac == mac && wanted.contains(&one.role)).count()
    };
    let mut found: Vec<MacBytes> = claims.iter().map(|one| one.mac).collect();
    found.sort();
    found.dedup();
    // Require an answer for an unused address: a clone could really have all of ours.
    found.retain(|mac| {
        count(*mac, &[AddressRole::Free]) > 0
            && count(*mac, &[AddressRole::Free, AddressRole::Own]) > 1
    });
    found
}

/// The machines that answer for addresses with this role, except proxies.
pub(super) fn claimants(
    claims: &[SeenClaim],
    role: AddressRole,
    proxies: &[MacBytes],
) -> Vec<MacBytes> {
    let all = claims.iter().filter(|one| one.role == role).map(|one| one.mac);
    let mut found: Vec<MacBytes> = all.filter(|mac| !proxies.contains(mac)).collect();
    found.sort();
    found.dedup();
    found
}

/// The healthy peer's MAC addresses, and those of other machines that answer for the same
/// addresses. `heard`: the sources of its frames.
pub(super) fn peer(
    claims: &[SeenClaim],
    proxies: &[MacBytes],
    heard: &[MacBytes],
) -> (Vec<MacBytes>, Vec<MacBytes>) {
    let mut known = claimants(claims, AddressRole::Peer, proxies);
    known.extend(heard);
    let (mut peer, mut others) = (known.clone(), Vec::new());
    let moving = claims.iter().filter(|one| one.role == AddressRole::Group);
    for address in moving.clone().map(|one| one.address) {
        let holders = moving.clone().filter(|one| one.address == address).map(|one| one.mac);
        let holders = holders.filter(|mac| !proxies.contains(mac));
        if holders.clone().any(|mac| known.contains(&mac)) {
            others.extend(holders.filter(|mac| !known.contains(mac)));
        } else {
            // The address is on a different card from the one that sends its frames.
            peer.extend(holders);
        }
    }
    for list in [&mut peer, &mut others] {
        list.sort();
        list.dedup();
    }
    others.retain(|mac| !peer.contains(mac));
    (peer, others)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PI: MacBytes = [2, 0, 0, 0, 0, 1];
    const ROUTER: MacBytes = [2, 0, 0, 0, 0, 9];
    const VIRTUAL: MacBytes = [2, 0, 0, 0, 1, 0];

    fn claims(list: &[(AddressRole, u8, MacBytes)]) -> Vec<SeenClaim> {
        let claim = |(role, host, mac): &(AddressRole, u8, MacBytes)| SeenClaim {
            address: IpAddr::from([10, 0, 0, *host]),
            role: *role,
            mac: *mac,
        };
        list.iter().map(claim).collect()
    }

    #[test]
    fn a_host_that_answers_for_an_impossible_address_is_a_proxy() {
        use AddressRole::{Free, Group, Own, Peer};
        type Case<'a> = (&'a [(AddressRole, u8, MacBytes)], &'a [MacBytes]);
        let cases: [Case<'_>; 5] = [
            (&[(Group, 20, PI), (Peer, 1, PI)], &[]),
            // A machine that happens to have that address.
            (&[(Free, 200, PI)], &[]),
            // A copy of this machine, with all of its addresses.
            (&[(Own, 2, PI), (Own, 3, PI)], &[]),
            (&[(Own, 2, ROUTER), (Free, 200, ROUTER), (Group, 20, PI)], &[ROUTER]),
            (&[(Free, 163, ROUTER), (Free, 200, ROUTER)], &[ROUTER]),
        ];
        for (list, expected) in cases {
            assert_eq!(proxies(&claims(list)), expected, "{list:?}");
        }
    }

    #[test]
    fn the_other_node_is_known_by_what_it_answers_for() {
        use AddressRole::{Group, Peer};
        // The source address of its frames identifies the peer.
        let list = claims(&[(Peer, 1, PI), (Group, 20, PI), (Group, 20, ROUTER)]);
        assert_eq!(peer(&list, &[], &[]), (vec![PI], vec![ROUTER]));
        // A virtual MAC also belongs to the peer.
        let list = claims(&[(Peer, 1, PI), (Group, 20, PI), (Group, 21, VIRTUAL)]);
        assert_eq!(peer(&list, &[], &[]), (vec![PI, VIRTUAL], vec![]));
        // With only a serial link, the floating address identifies the peer.
        assert_eq!(peer(&claims(&[(Group, 20, PI)]), &[], &[]), (vec![PI], vec![]));
        // Proxies are ignored.
        let list = claims(&[(Peer, 1, ROUTER), (Group, 20, ROUTER)]);
        assert_eq!(peer(&list, &[ROUTER], &[]), (vec![], vec![]));
        assert_eq!(peer(&list, &[ROUTER], &[PI]), (vec![PI], vec![]));
    }

    #[test]
    fn an_answer_counts_when_it_is_the_other_nodes_or_may_be() {
        let peer_addresses = PeerAddresses::default();
        let says = |mac| {
            let holder = AddressHolder { address: IpAddr::from([10, 0, 0, 20]), mac, sender: mac };
            peer_addresses.is_from_peer(2, &holder)
        };
        assert!(says(PI) && says(ROUTER), "nothing is known yet");
        let known = Neighbourhood { index: 2, peer: vec![], proxies: vec![ROUTER] };
        peer_addresses.note_neighbourhood(known);
        assert!(says(PI) && !says(ROUTER));
        let known = Neighbourhood { index: 2, peer: vec![PI], proxies: vec![] };
        peer_addresses.note_neighbourhood(known);
        assert!(says(PI) && !says(ROUTER));
        // Record the router's MAC address as the source of an unauthenticated frame in the peer's
        // name.
        let origin = Origin { address: None, mac: Some(ROUTER) };
        assert!(peer_addresses.note(LinkId::default(), origin, false));
        assert!(says(PI) && says(ROUTER));
    }
}
