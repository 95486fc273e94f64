//! Verification that neighbours have updated their ARP entry for a floating address.
//!
//! An announcement may be lost or ignored, so the gateway and the configured neighbours are probed
//! from the address: with an ordinary ARP request, which every host must process (RFC 826), and a
//! ping. The echo reply follows the neighbour's ARP entry, so receiving it proves the update.
use super::address::{AddressPlan, on_link};
use super::listeners::{HeardFrame, Subscription};
use latido_messages::{Message, msg};
use latido_platform::announce::ArpSender;
use latido_platform::neighbour::AddressHolder;
use latido_platform::netlink::NetlinkSocket;
use latido_platform::packet;
use std::net::{IpAddr, Ipv4Addr};

/// The reply timeout of each attempt, in microseconds.
const WAITS: [u64; 8] =
    [50_000, 100_000, 200_000, 400_000, 800_000, 1_600_000, 3_200_000, 6_400_000];
/// An unassigned address (RFC 5737), used to find the default route.
const ELSEWHERE: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));

/// The verification after one takeover.
pub(super) struct NeighbourCheck {
    arp_sender: ArpSender,
    targets: Vec<CheckedNeighbour>,
    ident: u16,
    begun: u64,
}

struct CheckedNeighbour {
    address: Ipv4Addr,
    /// The neighbour's MAC address, once it has replied.
    mac: Option<[u8; 6]>,
    /// Attempts so far, and when the next one is due.
    tries: usize,
    next: u64,
}

/// The result for one neighbour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Learnt {
    /// Confirmed, after this many microseconds and attempts.
    Yes(Ipv4Addr, u64, usize),
    /// The neighbour answers ARP requests but not pings.
    Unknown(Ipv4Addr),
    /// The neighbour does not answer at all.
    Silent(Ipv4Addr),
}

impl NeighbourCheck {
    /// Starts probing at the next [turn](Self::turn); the [wanted](Self::wanted) subscriptions must
    /// be active by then. `None`: there is no neighbour to probe.
    pub(super) fn begin(
        netlink: &mut NetlinkSocket,
        plan: &AddressPlan,
        mac: [u8; 6],
        now: u64,
    ) -> Option<NeighbourCheck> {
        let IpAddr::V4(address) = plan.address.address else { return None };
        let targets = targets(netlink, plan);
        if targets.is_empty() {
            return None;
        }
        let target = |address| CheckedNeighbour { address, mac: None, tries: 0, next: now };
        Some(NeighbourCheck {
            arp_sender: ArpSender { index: plan.address.index, mac, address },
            targets: targets.into_iter().map(target).collect(),
            ident: (now & 0xffff) as u16, // any value that varies
            begun: now,
        })
    }

    /// The packet subscriptions that this check needs.
    pub(super) fn wanted(&self) -> impl Iterator<Item = Subscription> {
        let index = self.arp_sender.index;
        self.targets.iter().flat_map(move |target| {
            [
                Subscription::holder(index, target.address.into()),
                Subscription::echo(index, target.address),
            ]
        })
    }

    /// When the next attempt is due.
    pub(super) fn next(&self) -> u64 {
        self.targets.iter().map(|target| target.next).min().unwrap_or(u64::MAX)
    }

    pub(super) fn is_over(&self) -> bool {
        self.targets.is_empty()
    }

    /// Processes received frames and sends the probes that are due; returns final results.
    pub(super) fn turn(
        &mut self,
        packets: &packet::PacketSocket,
        heard: &[HeardFrame],
        now: u64,
    ) -> Vec<Learnt> {
        let mut results = Vec::new();
        for heard in heard {
            match heard {
                HeardFrame::Holder(index, holder) if *index == self.arp_sender.index => {
                    self.hear_arp(packets, *holder);
                }
                HeardFrame::Echo(index, frame) if *index == self.arp_sender.index => {
                    results.extend(self.hear_echo(frame, now));
                }
                HeardFrame::Holder(..) | HeardFrame::Echo(..) => {}
            }
        }
        let (arp_sender, ident) = (self.arp_sender, self.ident);
        self.targets.retain_mut(|target| {
            if now < target.next {
                return true;
            }
            let Some(wait) = WAITS.get(target.tries) else {
                results.push(match target.mac {
                    Some(_) => Learnt::Unknown(target.address),
                    None => Learnt::Silent(target.address),
                });
                return false;
            };
            target.tries += 1;
            target.next = now + wait;
            // A failed send is retried like a lost packet.
            let _ = arp_sender.ask(packets, target.address, target.mac);
            target.ping(arp_sender, packets, ident);
            true
        });
        results
    }

    fn hear_arp(&mut self, packets: &packet::PacketSocket, holder: AddressHolder) {
        let wanted = |target: &&mut CheckedNeighbour| IpAddr::V4(target.address) == holder.address;
        let Some(target) = self.targets.iter_mut().find(wanted) else { return };
        if target.mac.replace(holder.mac) != Some(holder.mac) && target.tries > 0 {
            target.ping(self.arp_sender, packets, self.ident);
        }
    }

    fn hear_echo(&mut self, frame: &[u8], now: u64) -> Option<Learnt> {
        let (from, _) = self.arp_sender.answer(frame, self.ident)?;
        let at = self.targets.iter().position(|target| target.address == from)?;
        let target = self.targets.swap_remove(at);
        Some(Learnt::Yes(from, now.saturating_sub(self.begun), target.tries))
    }
}

impl CheckedNeighbour {
    fn ping(&self, arp_sender: ArpSender, packets: &packet::PacketSocket, ident: u16) {
        if let Some(mac) = self.mac {
            let number = self.tries as u16; // at most as many as there are waits
            let _ = arp_sender.ping(packets, (self.address, mac), (ident, number));
        }
    }
}

/// The gateway and the configured neighbours that are on this link.
fn targets(netlink: &mut NetlinkSocket, plan: &AddressPlan) -> Vec<Ipv4Addr> {
    let lan = plan.lan.index;
    let mut found = plan.wanted.announcing.neighbours.clone();
    let way = netlink.route_to(ELSEWHERE, Some(lan)).ok().flatten();
    if let Some(IpAddr::V4(gateway)) = way.and_then(|route| route.gateway) {
        found.push(gateway);
    }
    found.sort();
    found.dedup();
    found.retain(|target| {
        let target = IpAddr::V4(*target);
        let route = netlink.route_to(target, Some(lan)).ok().flatten();
        target != plan.address.address && route.is_some_and(|route| on_link(&route, lan))
    });
    found
}

impl Learnt {
    /// Returns whether the result needs attention, and its log message.
    pub(super) fn log_message(self, address: IpAddr) -> (bool, Message) {
        match self {
            Learnt::Yes(neighbour, micros, tries) => {
                let (ms, times) = (micros as f64 / 1000.0, if tries == 1 { "" } else { "s" });
                let summary = format!("{ms:.1} ms and {tries} probe{times}");
                (
                    false,
                    format!("{neighbour} updated its ARP entry for {address} after {summary}")
                        .into(),
                )
            }
            Learnt::Unknown(neighbour) => {
                (true, msg!(address_neighbour_unsure, neighbour, address))
            }
            Learnt::Silent(neighbour) => (true, msg!(address_neighbour_silent, neighbour, address)),
        }
    }
}
