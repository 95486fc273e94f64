//! Packet sockets: one for each interface and kind of frame, shared by that interface's addresses.
//!
//! Closing a packet socket takes the kernel 13 ms or more. So an unused socket is kept for reuse,
//! with a filter that drops everything.
use latido_platform::neighbour::{
    self, ADVERTISEMENT, ARP_SENDER_AT, AddressHolder, ETHERTYPE_ARP, ETHERTYPE_IPV6, TARGET_END_AT,
};
use latido_platform::packet;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;

/// The pause in reading an interface after a rival's claim, in microseconds. It limits the cost of
/// a flood.
const FLOOD_PAUSE: u64 = 50_000;
/// The retry interval after a socket fails to open, in microseconds.
const AGAIN: u64 = 1_000_000;
/// The most frames read in one turn; more than a socket's buffer holds.
const FRAMES_PER_TURN: usize = 512;
const FRAME_MAX: usize = 128;
const ETHERTYPE_IPV4: u16 = 0x0800;
/// The offsets and values that identify an ICMP echo reply without IP options: protocol and type.
const ECHO_REPLY: [(u32, u8); 2] = [(23, 1), (34, 0)];
const IPV4_FROM_AT: u32 = 26;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FrameKind {
    /// ARP packets with a given sender address.
    Arp,
    /// Neighbour advertisements of an address.
    Advertisement,
    /// Echo replies from an address.
    Echo,
}

/// A request for the frames about one address on one interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Subscription {
    place: (u32, FrameKind),
    /// An IPv4 address, or the last four bytes of an IPv6 address.
    value: u32,
}

impl Subscription {
    /// Frames that claim `address`.
    pub(super) fn holder(index: u32, address: IpAddr) -> Subscription {
        match address {
            IpAddr::V4(v4) => Subscription { place: (index, FrameKind::Arp), value: v4.into() },
            IpAddr::V6(v6) => {
                let end = (u128::from(v6) & u128::from(u32::MAX)) as u32;
                Subscription { place: (index, FrameKind::Advertisement), value: end }
            }
        }
    }

    /// Echo replies sent by `from`.
    pub(super) fn echo(index: u32, from: std::net::Ipv4Addr) -> Subscription {
        Subscription { place: (index, FrameKind::Echo), value: from.into() }
    }
}

/// A received frame, with its interface index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HeardFrame {
    /// A claim to an address.
    Holder(u32, AddressHolder),
    /// An echo reply.
    Echo(u32, Vec<u8>),
}

/// The sockets that listen on all the interfaces.
#[derive(Default)]
pub(super) struct Listeners {
    all: Vec<FrameListener>,
    /// When to retry the sockets that failed to open.
    again: Option<u64>,
}

struct FrameListener {
    place: (u32, FrameKind),
    /// The subscribed addresses, sorted.
    values: Vec<u32>,
    socket: Arc<packet::PacketSocket>,
    /// The time until which reading is paused, in microseconds.
    paused_until: u64,
}

impl Listeners {
    /// Reads the pending frames.
    pub(super) fn read(&mut self, now: u64) -> Vec<HeardFrame> {
        let mut heard = Vec::new();
        for listener in self.all.iter().filter(|listener| listener.listens(now)) {
            listener.read(&mut heard);
        }
        heard
    }

    /// Stops reading this interface for [`FLOOD_PAUSE`] after a rival's claim.
    pub(super) fn pause_interface(&mut self, index: u32, now: u64) {
        let there = |listener: &&mut FrameListener| {
            listener.place.0 == index && listener.place.1 != FrameKind::Echo
        };
        self.all
            .iter_mut()
            .filter(there)
            .for_each(|listener| listener.paused_until = now + FLOOD_PAUSE);
    }

    /// Replaces all subscriptions.
    pub(super) fn listen(&mut self, mut wanted: Vec<Subscription>, now: u64) {
        wanted.sort();
        wanted.dedup();
        let unwanted =
            |listener: &FrameListener| !wanted.iter().any(|one| one.place == listener.place);
        for listener in &mut self.all {
            if unwanted(listener) && !listener.values.is_empty() {
                listener.values.clear();
                let _ = listener.filter();
            }
        }
        let late = self.again.is_none_or(|again| now >= again);
        for part in wanted.chunk_by(|a, b| a.place == b.place) {
            let Some(place) = part.first().map(|one| one.place) else { continue };
            let there = self.all.iter().position(|listener| listener.place == place);
            let same = |listener: &FrameListener| {
                listener.values.iter().eq(part.iter().map(|one| &one.value))
            };
            if there.is_some_and(|at| same(&self.all[at])) || there.is_none() && !late {
                continue;
            }
            let values = part.iter().map(|one| one.value).collect();
            let done = match there {
                Some(at) => self.all[at].change(values),
                None => self.open(place, values),
            };
            self.again = done.err().map(|_| now + AGAIN);
        }
    }

    /// Reuses an idle socket for this interface and kind of frame, or opens one.
    fn open(&mut self, place: (u32, FrameKind), values: Vec<u32>) -> io::Result<()> {
        let idle = self
            .all
            .iter()
            .position(|listener| listener.place.1 == place.1 && listener.values.is_empty());
        let mut listener = match idle {
            Some(at) => self.all.swap_remove(at),
            None => {
                let socket = Arc::new(packet::PacketSocket::sender()?);
                FrameListener { place, values: Vec::new(), socket, paused_until: 0 }
            }
        };
        (listener.place, listener.paused_until) = (place, 0);
        // Attach the filter before binding, so that no other frame is queued.
        listener.change(values)?;
        listener.socket.listen(place.0, place.1.ethertype())?;
        self.all.push(listener);
        Ok(())
    }

    /// The sockets to poll.
    pub(super) fn sockets(&self, now: u64) -> Vec<Arc<packet::PacketSocket>> {
        self.all
            .iter()
            .filter(|listener| listener.listens(now))
            .map(|listener| Arc::clone(&listener.socket))
            .collect()
    }

    /// The next timer.
    pub(super) fn next(&self, now: u64) -> u64 {
        let deaf =
            self.all.iter().map(|listener| listener.paused_until).filter(|until| *until > now);
        deaf.chain(self.again).min().unwrap_or(u64::MAX)
    }
}

impl FrameKind {
    fn ethertype(self) -> u16 {
        match self {
            FrameKind::Arp => ETHERTYPE_ARP,
            FrameKind::Advertisement => ETHERTYPE_IPV6,
            FrameKind::Echo => ETHERTYPE_IPV4,
        }
    }
}

impl FrameListener {
    fn listens(&self, now: u64) -> bool {
        !self.values.is_empty() && now >= self.paused_until
    }

    fn change(&mut self, values: Vec<u32>) -> io::Result<()> {
        if self.values.is_empty() {
            // Discard frames from before the subscription.
            self.read(&mut Vec::new());
        }
        self.values = values;
        self.filter().inspect_err(|_| self.values.clear())
    }

    fn filter(&self) -> io::Result<()> {
        let (also, at) = match self.place.1 {
            FrameKind::Arp => (&[][..], ARP_SENDER_AT),
            FrameKind::Advertisement => (&ADVERTISEMENT[..], TARGET_END_AT),
            FrameKind::Echo => (&ECHO_REPLY[..], IPV4_FROM_AT),
        };
        self.socket.only(also, at, &self.values)
    }

    fn read(&self, heard: &mut Vec<HeardFrame>) {
        let mut buffer = [0; FRAME_MAX];
        let (index, kind) = self.place;
        for _ in 0..FRAMES_PER_TURN {
            // An error means that the interface went down; the socket remains usable.
            let Ok(Some(frame)) = self.socket.receive(&mut buffer) else { break };
            match kind {
                FrameKind::Echo => heard.push(HeardFrame::Echo(index, frame.to_vec())),
                FrameKind::Arp | FrameKind::Advertisement => {
                    heard.extend(neighbour::holder(frame).map(|it| HeardFrame::Holder(index, it)));
                }
            }
        }
    }
}
