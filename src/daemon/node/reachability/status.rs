//! The state of each reference, for `latido status`.
use super::address_conflicts::{Rival, Rivals};
use super::peer_identity::PeerAddresses;
use latido_config::References;
use latido_core::time::Instant;
use latido_messages::Message;
use latido_platform::neighbour::AddressHolder;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

/// The state of the references, shared between the probing threads and the status.
#[derive(Clone, Debug, Default)]
pub struct ReferenceStatus {
    seen: Arc<Mutex<Vec<ReferenceState>>>,
    /// The peer's known addresses.
    pub(super) peer_addresses: PeerAddresses,
    pub(super) rivals: Rivals,
}

/// The state of one reference.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReferenceState {
    /// The reference's host or hosts.
    pub name: String,
    /// Whether the reference replies, or `None` if not yet known.
    pub reached: Option<bool>,
    /// When `reached` last changed.
    pub since: Instant,
    /// The round-trip time of the last reply, in microseconds.
    pub rtt: Option<u64>,
    /// The error from the kernel or the name server, if any.
    pub why: Option<String>,
    /// The reference's known addresses.
    pub addresses: Vec<IpAddr>,
    /// It is one of the two nodes, and so is ignored while the peer is silent.
    pub node: bool,
}

impl ReferenceStatus {
    /// Whether to yield a duplicate address to `holder`. That must be the peer, and the lower MAC
    /// address wins, so exactly one node yields.
    pub fn gives_way(&self, interface: u32, ours: [u8; 6], holder: &AddressHolder) -> bool {
        holder.mac < ours && self.peer_addresses.is_from_peer(interface, holder)
    }

    pub(super) fn of(references: &References, peer_addresses: PeerAddresses) -> ReferenceStatus {
        let seen = |index: usize| ReferenceState {
            name: references.name(index),
            addresses: references.hosts[index]
                .iter()
                .filter_map(|host| host.parse().ok())
                .collect(),
            ..ReferenceState::default()
        };
        let seen = Arc::new(Mutex::new((0..references.hosts.len()).map(seen).collect()));
        ReferenceStatus { seen, peer_addresses, rivals: Rivals::default() }
    }

    /// Records another machine's claim to an address that is in service here.
    pub fn note_rival(&self, rival: Rival) {
        self.rivals.note(rival);
    }

    /// The machines that claim an address repeatedly.
    pub fn rivals(&self, now: Instant) -> Vec<Rival> {
        self.rivals.at(now, |one| self.peer_addresses.is_from_peer(one.interface, &one.holder))
    }

    /// All references, in the order of the configuration.
    pub fn look(&self) -> Vec<ReferenceState> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The problems found on the LAN, as translatable messages.
    pub fn problems(&self) -> Vec<Message> {
        self.peer_addresses.warnings()
    }

    /// The addresses of each resolved reference that is not a node.
    pub(super) fn apart(&self) -> Vec<Vec<IpAddr>> {
        let all = self.look().into_iter().filter(|seen| !seen.node && !seen.addresses.is_empty());
        all.map(|seen| seen.addresses).collect()
    }

    pub(super) fn change(&self, index: usize, change: impl FnOnce(&mut ReferenceState)) {
        let mut all = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        all.get_mut(index).map(change);
    }
}
