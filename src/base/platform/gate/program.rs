//! The gate's eBPF packet filter.
//!
//! It sees every frame that enters or leaves an interface. A frame matches a gated address if it
//! arrives *for* it or leaves *from* it:
//!
//! ```text
//!            arriving                              leaving
//!  ARP       a request for it (but not its         whatever names it as the sender
//!            new owner's announcement)
//!  IPv4/6    destination                           source
//!  NDP       a solicitation for it                 an advertisement of it
//! ```
//!
//! Other frames always pass, so this node can be a client of an address that its peer owns.
//! Matching frames pass until the group's deadline. After it:
//!
//! * IP packets pass if the address is also on the loopback interface, as on a real server behind a
//!   load balancer; ARP and NDP are still dropped;
//! * traffic to or from this machine is dropped;
//! * forwarded packets pass unless the address is local, so this node can route between the owner
//!   and its clients. `bpf_fib_lookup` decides that, and runs only for packets that would otherwise
//!   be dropped;
//! * packets that netfilter translates to or from the address are dropped, although the routes
//!   would forward them: a container behind a published port answers in the name of this machine.
//!
//! Netfilter runs between the two directions, so a translation shows as a difference between them.
//! An arriving packet gets flags in its `tc_index`, which exists only in the kernel, and they are
//! compared with its addresses when it leaves. Unlike a query of conntrack, this works on every
//! kernel, and for every kind of translation.
//!
//! VLAN tags that were moved into metadata do not matter, and up to two tags in the frame (802.1Q,
//! 802.1ad) are skipped. Neighbour discovery is recognized after up to four IPv6 extension headers;
//! Linux ignores it if fragmented (RFC 6980). IP fragments match like whole packets. All reads use
//! `bpf_skb_load_bytes`, which handles non-linear packets. Truncated packets pass.
//!
//! The clock is `bpf_ktime_get_boot_ns` (Linux 5.8), which includes suspend. The module `deadline`
//! describes the encoding of deadlines.
use super::assembler::{Assembler, If, Label, Reg, Size};
use super::deadline;
use crate::bpf::BpfDirection;
use Reg::{Fp, R0, R1, R2, R3, R4, R6, R7, R8, R9};
use latido_core::limits::GROUPS_MAX;
use std::ffi::CStr;
use std::ops::Range;
use std::os::fd::BorrowedFd;

/// `bpf_fib_lookup` requires a GPL-compatible program. So this eBPF program, and no other part of
/// Latido, is also available under the GNU General Public License, version 2.
pub(super) const LICENCE: &CStr = c"Dual MIT/GPL";

/// Continue with the next program or filter (`TCX_NEXT`, `TC_ACT_UNSPEC`).
pub(super) const PASS: i32 = -1;
/// The verdict that drops a packet: `TCX_DROP` or `TC_ACT_SHOT`.
pub(super) const DROP: i32 = 2;

/// A flag in a group's number: the address is also on the loopback interface.
pub(super) const HELD: u32 = 0x100;

// eBPF helper ids.
const MAP_LOOKUP: i32 = 1;
const LOAD_BYTES: i32 = 26;
const FIB_LOOKUP: i32 = 69;
const BOOT_NS: i32 = 125;

// Field offsets in `struct __sk_buff`.
const SKB_INGRESS_INDEX: i16 = 36;
const SKB_INDEX: i16 = 40;
const SKB_TC_INDEX: i16 = 44;

// Flags in `tc_index`. Its other users, such as GRED and Cilium, take the lowest bits.
/// The packet arrived with a gated address as its source.
const FROM_GATED: i32 = 0x8000;
/// The packet arrived for an address whose gate is closed, and passed in order to be forwarded.
const FOR_CLOSED: i32 = 0x4000;

// Stack offsets from the frame pointer. The key is a 16-byte address, with IPv4 as ::ffff:a.b.c.d.
const KEY: i16 = -16;
const KEY_V4: i16 = KEY + 12;
/// A copy of the EtherType and the next 20 bytes, placed so that those bytes are aligned.
const HEAD: i16 = -42;
const HEAD_LEN: i32 = 22;
const HEAD_L3: i16 = HEAD + 2;
/// The stack offset of a `struct bpf_fib_lookup`.
const FIB: i16 = -112;
const FIB_LEN: i16 = 64;
const FIB_INDEX: i16 = FIB + 8;
const FIB_TO: i16 = FIB + 32;

/// The offset of the EtherType in an Ethernet frame.
const ETHERTYPE_AT: i32 = 12;
const VLAN_LEN: i32 = 4;
const VLANS_MAX: usize = 2;
const IPV6_LEN: i32 = 40;
const EXTENSIONS_MAX: usize = 4;
const NEXT_ICMPV6: i32 = 58;
/// The IPv6 extension headers whose length is in 8-byte units: hop-by-hop options, routing and
/// destination options.
const EXTENSIONS: [i32; 3] = [0, 43, 60];
const SOLICITATION: i32 = 135;
const ADVERTISEMENT: i32 = 136;

/// The register value that corresponds to two packet bytes.
const fn half(bytes: [u8; 2]) -> i32 {
    u16::from_ne_bytes(bytes) as i32
}

/// The register value that corresponds to four packet bytes.
const fn word(bytes: [u8; 4]) -> i32 {
    i32::from_ne_bytes(bytes)
}

/// The layout of one version of IP.
#[derive(Clone, Copy)]
struct IpLayout {
    /// `AF_INET` or `AF_INET6`.
    family: i32,
    /// The offsets of the addresses in the header.
    source: i16,
    destination: i16,
}

const IPV4: IpLayout = IpLayout { family: libc::AF_INET, source: 12, destination: 16 };
const IPV6: IpLayout = IpLayout { family: libc::AF_INET6, source: 8, destination: 24 };

/// The maps that the program works with.
#[derive(Clone, Copy)]
pub(super) struct ProgramMaps<'a> {
    /// Maps each address to its group's number and the [`HELD`] flag.
    pub(super) groups: BorrowedFd<'a>,
    /// The deadline of each group.
    pub(super) deadlines: BorrowedFd<'a>,
}

/// Assembles the program for one direction. `R6` holds the packet, `R7` the current offset in it.
pub(super) fn program(direction: BpfDirection, maps: ProgramMaps<'_>) -> Option<Vec<[u8; 8]>> {
    let mut build = GateBuilder::new(direction, maps);
    let (arp, ipv4, ipv6) = (build.code.label(), build.code.label(), build.code.label());
    build.code.copy(R6, R1);
    build.code.set(R7, ETHERTYPE_AT);
    // Zero the stack first. Without CAP_PERFMON a program may read only initialised stack, and
    // Linux 7.3 does not count what `bpf_skb_load_bytes` writes.
    build.clear(FIB + FIB_LEN..0);
    build.dispatch(arp, ipv4, ipv6);
    build.ipv4(ipv4);
    build.arp(arp);
    build.ipv6(ipv6);
    build.endings();
    build.code.finish()
}

struct GateBuilder<'a> {
    code: Assembler,
    direction: BpfDirection,
    maps: ProgramMaps<'a>,
    pass: Label,
    drop: Label,
}

impl<'a> GateBuilder<'a> {
    fn new(direction: BpfDirection, maps: ProgramMaps<'a>) -> Self {
        let mut code = Assembler::new();
        let (pass, drop) = (code.label(), code.label());
        GateBuilder { code, direction, maps, pass, drop }
    }

    /// Skips VLAN tags, reads the start of the packet, and branches on its EtherType.
    fn dispatch(&mut self, arp: Label, ipv4: Label, ipv6: Label) {
        for step in 0..=VLANS_MAX {
            let tagged = self.code.label();
            self.read(0, HEAD, HEAD_LEN);
            self.code.load(Size::Half, R1, Fp, HEAD);
            self.code.jump_if(R1, If::Equal, half([0x08, 0x00]), ipv4);
            self.code.jump_if(R1, If::Equal, half([0x86, 0xdd]), ipv6);
            self.code.jump_if(R1, If::Equal, half([0x08, 0x06]), arp);
            if step < VLANS_MAX {
                self.code.jump_if(R1, If::Equal, half([0x81, 0x00]), tagged);
                self.code.jump_if(R1, If::NotEqual, half([0x88, 0xa8]), self.pass);
                self.code.bind(tagged);
                self.code.add(R7, VLAN_LEN);
            }
        }
        self.code.jump(self.pass);
    }

    fn ipv4(&mut self, start: Label) {
        self.code.bind(start);
        self.packet(IPV4, self.pass);
    }

    /// Drops an IP packet because of its addresses, or jumps to `next`. Preserves `R7` and `R8`.
    fn packet(&mut self, ip: IpLayout, next: Label) {
        match self.direction {
            BpfDirection::Ingress => self.arriving(ip, next),
            BpfDirection::Egress => self.leaving(ip, next),
        }
    }

    fn arriving(&mut self, ip: IpLayout, next: Label) {
        let [destination, closed, forwarded] = [(); 3].map(|()| self.code.label());
        // The flags may be those of another namespace's gate: they survive a veth pair.
        self.change_flags(|code| code.mask(R1, !(FROM_GATED | FOR_CLOSED)));
        self.key(ip, ip.source);
        self.look_up();
        self.code.jump_if(R0, If::Equal, 0, destination);
        self.change_flags(|code| code.set_bits(R1, FROM_GATED));

        self.code.bind(destination);
        self.key(ip, ip.destination);
        self.check_deadline(next, closed, true);
        self.code.bind(closed);
        self.check_route(ip, forwarded, self.drop);
        self.code.bind(forwarded);
        self.change_flags(|code| code.set_bits(R1, FOR_CLOSED));
        self.code.jump(next);
    }

    fn leaving(&mut self, ip: IpLayout, next: Label) {
        let [closed, forwarded, destination, flagged] = [(); 4].map(|()| self.code.label());
        self.key(ip, ip.source);
        self.check_deadline(destination, closed, true);
        self.code.bind(closed);
        self.check_route(ip, forwarded, self.drop);
        self.code.bind(forwarded);
        self.code.load(Size::Word, R1, R6, SKB_TC_INDEX);
        self.code.jump_if(R1, If::AnyBit, FROM_GATED, destination);
        // Either its source was translated, or it arrived where there is no gate, as by a tunnel.
        // In that case it came from the direction of the address, and leaves in another.
        self.code.load(Size::Word, R1, Fp, FIB_INDEX);
        self.code.subtract_reg(R1, R9);
        self.code.jump_if_32(R1, If::NotEqual, 0, self.drop);
        self.code.load(Size::Word, R1, R6, SKB_INDEX);
        self.code.subtract_reg(R1, R9);
        self.code.jump_if_32(R1, If::Equal, 0, self.drop);

        self.code.bind(destination);
        self.code.load(Size::Word, R1, R6, SKB_TC_INDEX);
        self.code.jump_if(R1, If::AnyBit, FOR_CLOSED, flagged);
        self.code.jump(next);
        self.code.bind(flagged);
        self.key(ip, ip.destination);
        self.look_up();
        self.code.jump_if(R0, If::NotEqual, 0, next);
        // It has another destination now. So has one that was wrapped for a tunnel or by IPsec, but
        // the source of that is this machine.
        self.key(ip, ip.source);
        self.check_route(ip, self.drop, next);
    }

    /// Applies `change` to the packet's `tc_index` in `R1`.
    fn change_flags(&mut self, change: impl FnOnce(&mut Assembler)) {
        self.code.load(Size::Word, R1, R6, SKB_TC_INDEX);
        change(&mut self.code);
        self.code.store(Size::Word, R6, SKB_TC_INDEX, R1);
    }

    /// Emits the code for ARP packets. Their fields (RFC 826) are hardware type, protocol, lengths,
    /// operation, sender (Ethernet, IPv4) and target.
    fn arp(&mut self, start: Label) {
        const PROTOCOL: i16 = HEAD_L3 + 2;
        const LENGTHS: i16 = HEAD_L3 + 4;
        const OPERATION: i16 = HEAD_L3 + 6;
        const SENDER_AT: i32 = 2 + 14;
        const TARGET_AT: i32 = 2 + 24;
        self.code.bind(start);
        for (at, wanted) in [(PROTOCOL, [0x08, 0x00]), (LENGTHS, [6, 4])] {
            self.code.load(Size::Half, R1, Fp, at);
            self.code.jump_if(R1, If::NotEqual, half(wanted), self.pass);
        }
        self.code.load(Size::Half, R9, Fp, OPERATION);
        self.read(SENDER_AT, KEY_V4, 4);
        if self.direction == BpfDirection::Ingress {
            self.code.jump_if(R9, If::NotEqual, half([0, 1]), self.pass);
            self.code.load(Size::Word, R8, Fp, KEY_V4);
            self.read(TARGET_AT, KEY_V4, 4);
            // Pass a gratuitous ARP (sender = target), so that we learn the new owner.
            self.code.load(Size::Word, R1, Fp, KEY_V4);
            self.code.subtract_reg(R1, R8);
            self.code.jump_if_32(R1, If::Equal, 0, self.pass);
        }
        self.code.load(Size::Word, R1, Fp, KEY_V4);
        self.key_v4();
        self.check_deadline(self.pass, self.drop, false);
    }

    fn ipv6(&mut self, start: Label) {
        const NEXT: i16 = HEAD_L3 + 6;
        let payload = self.code.label();
        self.code.bind(start);
        self.code.load(Size::Byte, R8, Fp, NEXT);
        self.packet(IPV6, payload);
        self.code.bind(payload);
        self.code.add(R7, 2 + IPV6_LEN);
        self.discovery();
    }

    /// Matches neighbour discovery (RFC 4861) after any extension headers. `R8` is the type of the
    /// header at `R7`.
    fn discovery(&mut self) {
        const TARGET_AT: i32 = 8;
        let message = self.code.label();
        for _ in 0..EXTENSIONS_MAX {
            let extension = self.code.label();
            self.code.jump_if(R8, If::Equal, NEXT_ICMPV6, message);
            for kind in EXTENSIONS {
                self.code.jump_if(R8, If::Equal, kind, extension);
            }
            self.code.jump(self.pass);
            self.code.bind(extension);
            self.read(0, HEAD, 2);
            self.code.load(Size::Byte, R8, Fp, HEAD);
            self.code.load(Size::Byte, R1, Fp, HEAD + 1);
            self.code.add(R1, 1);
            self.code.shift_left(R1, 3);
            self.code.add_reg(R7, R1);
        }
        self.code.jump_if(R8, If::NotEqual, NEXT_ICMPV6, self.pass);
        self.code.bind(message);
        self.read(0, HEAD, 1);
        self.code.load(Size::Byte, R1, Fp, HEAD);
        let kind = match self.direction {
            BpfDirection::Ingress => SOLICITATION,
            BpfDirection::Egress => ADVERTISEMENT,
        };
        self.code.jump_if(R1, If::NotEqual, kind, self.pass);
        self.read(TARGET_AT, KEY, 16);
        self.check_deadline(self.pass, self.drop, false);
    }

    /// Zeroes a range of the stack. Both bounds must be multiples of eight.
    fn clear(&mut self, part: Range<i16>) {
        for at in part.step_by(8) {
            self.code.store_number(Size::Double, Fp, at, 0);
        }
    }

    /// Copies `len` bytes from the packet offset `R7 + at` to the stack. A shorter packet passes.
    fn read(&mut self, at: i32, to: i16, len: i32) {
        self.code.copy(R1, R6);
        self.code.copy(R2, R7);
        if at != 0 {
            self.code.add(R2, at);
        }
        self.code.address(R3, Fp, to);
        self.code.set(R4, len);
        self.code.call(LOAD_BYTES);
        self.code.jump_if(R0, If::NotEqual, 0, self.pass);
    }

    /// Builds the map key from the address at this offset of the IP header.
    fn key(&mut self, ip: IpLayout, at: i16) {
        if ip.family == IPV4.family {
            self.code.load(Size::Word, R1, Fp, HEAD_L3 + at);
            self.key_v4();
        } else {
            self.read(2 + i32::from(at), KEY, 16);
        }
    }

    /// Sets `R0` to the address of the key's group number, or to 0 if the key is not gated.
    fn look_up(&mut self) {
        self.code.map(R1, self.maps.groups);
        self.code.address(R2, Fp, KEY);
        self.code.call(MAP_LOOKUP);
    }

    /// Builds the map key from the IPv4 address in `R1`.
    fn key_v4(&mut self) {
        self.code.store_number(Size::Double, Fp, KEY, 0);
        self.code.store_number(Size::Word, Fp, KEY + 8, word([0, 0, 0xff, 0xff]));
        self.code.store(Size::Word, Fp, KEY_V4, R1);
    }

    /// Jumps to `open` if the key is not gated or its deadline is valid, otherwise to `closed`. A
    /// deadline is valid if its lower word is 1 to [`deadline::AHEAD_MAX`] ticks ahead (modulo 2³²)
    /// and its era is the current or next one. `packet` is true for IP packets, which also pass if
    /// the address is [`HELD`], and false for ARP and NDP.
    fn check_deadline(&mut self, open: Label, closed: Label, packet: bool) {
        let group_mask = GROUPS_MAX as i32 - 1;
        self.look_up();
        self.code.jump_if(R0, If::Equal, 0, open);
        self.code.load(Size::Word, R1, R0, 0);
        if packet {
            self.code.jump_if(R1, If::AtLeast, HELD as i32, open);
        }
        self.code.mask(R1, group_mask);
        self.code.shift_left(R1, 3);
        self.code.map_value(R9, self.maps.deadlines);
        self.code.add_reg(R9, R1);
        self.code.call(BOOT_NS);
        self.code.shift_right(R0, deadline::TICK_BITS);
        self.code.load(Size::Word, R1, R9, 0);
        self.code.subtract_reg(R1, R0);
        self.code.subtract(R1, 1);
        self.code.jump_if_32(R1, If::AtLeast, deadline::AHEAD_MAX as i32, closed);
        self.code.load(Size::Word, R1, R9, 4);
        self.code.shift_right(R0, deadline::ERA_BITS);
        self.code.subtract_reg(R1, R0);
        self.code.jump_if_32(R1, If::AtMost, 1, open);
        self.code.jump(closed);
    }

    /// Jumps to `forwarded` if the packet is not this machine's own, and the routes would forward
    /// one to the key. `R9` is then the interface that it came in by, and [`FIB_INDEX`] has the one
    /// that leads to the key. Otherwise jumps to `local`.
    fn check_route(&mut self, ip: IpLayout, forwarded: Label, local: Label) {
        // The ingress interface, which is 0 for a locally generated packet.
        let ingress_index = match self.direction {
            BpfDirection::Ingress => SKB_INDEX,
            BpfDirection::Egress => SKB_INGRESS_INDEX,
        };
        self.code.load(Size::Word, R9, R6, ingress_index);
        self.code.jump_if(R9, If::Equal, 0, local);
        self.clear(FIB..FIB + FIB_LEN);
        self.code.store_number(Size::Byte, Fp, FIB, ip.family);
        self.code.store(Size::Word, Fp, FIB_INDEX, R9);
        let address = if ip.family == IPV4.family { KEY_V4 } else { KEY };
        for at in (address..KEY + 16).step_by(4) {
            self.code.load(Size::Word, R1, Fp, at);
            self.code.store(Size::Word, Fp, FIB_TO + at - address, R1);
        }
        self.code.copy(R1, R6);
        self.code.address(R2, Fp, FIB);
        self.code.set(R3, i32::from(FIB_LEN));
        self.code.set(R4, 0);
        self.code.call(FIB_LOOKUP);
        // The packet is forwarded on SUCCESS (0), UNSUPP_LWT (6), NO_NEIGH (7) and FRAG_NEEDED (8).
        // Any other result means that it is local or not forwarded.
        self.code.jump_if(R0, If::Equal, 0, forwarded);
        self.code.subtract(R0, 6);
        self.code.jump_if_32(R0, If::AtMost, 2, forwarded);
        self.code.jump(local);
    }

    fn endings(&mut self) {
        self.code.bind(self.pass);
        self.code.exit_with(PASS);
        self.code.bind(self.drop);
        self.code.exit_with(DROP);
    }
}
