//! A socket filter that drops everything that does not look like a Latido frame.
//!
//! Without it, a flood of junk would fill the socket's buffer, crowd out heartbeats and keep waking
//! the engine. Classic BPF (`SO_ATTACH_FILTER`, socket(7); the kernel's `networking/filter.rst`)
//! runs before a datagram is charged to the buffer. It checks only the cleartext header, so frames
//! must still be authenticated.
use latido_core::limits::FRAME_MAX;
use latido_core::wire;
use rustix::fd::{AsFd, AsRawFd};
use rustix::io;
use socket2::SockFilter;

/// One in this many frames from other clusters is accepted. Must be a power of two.
const TRICKLE: u32 = 16;
/// The minimum frame length in bytes.
pub const FRAME_MIN: u32 = wire::FRAME_MIN as u32;
/// The offset of the version, as [`wire::Header::encode`] writes it.
const VERSION_AT: u32 = 0;
/// The offset of the cluster's tag: 32 bits, little endian.
const TAG_AT: u32 = 2;
/// A packet socket's filter sees the Ethernet header without the VLAN tag.
const ETHERTYPE_AT: u32 = 12;
const ETHERNET_HEADER_LEN: u32 = 14;
/// The length of the UDP header, which a socket filter sees before the payload.
const UDP_HEADER_LEN: u32 = 8;

/// The maximum number of cluster tags in a filter.
pub const TAGS_MAX: usize = 16;

/// The cleartext header values that a frame must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeaderFilter {
    /// The frame format's version, byte 0.
    version: u8,
    /// The accepted cluster tags (bytes 2 to 5, little endian). The first `count` are valid.
    tags: [u32; TAGS_MAX],
    count: usize,
    /// Whether to accept a sample of other clusters' frames.
    sample_others: bool,
    /// Whether to accept frames with any cluster tag.
    any_cluster: bool,
}

/// The datagrams that a UDP socket accepts. Keeps links that share a port apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cast {
    /// Addressed to this host alone.
    Unicast,
    /// Broadcast or multicast, depending on the address that the socket is bound to.
    Many,
}

/// The encapsulation of a Latido frame in an Ethernet frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EthernetForm {
    /// The EtherType after any VLAN tag.
    pub ethertype: u16,
    /// The VLAN id, or `None` for untagged frames.
    pub vlan: Option<u16>,
    /// The two bytes after the EtherType.
    pub mark: [u8; 2],
    /// The offset of the Latido frame.
    pub frame_at: u32,
}

impl HeaderFilter {
    /// Accepts frames with this version and one of the first [`TAGS_MAX`] of `tags`.
    pub const fn new(version: u8, tags: &[u32]) -> HeaderFilter {
        let mut filter = HeaderFilter {
            version,
            tags: [0; TAGS_MAX],
            count: 0,
            sample_others: false,
            any_cluster: false,
        };
        while filter.count < tags.len() && filter.count < TAGS_MAX {
            filter.tags[filter.count] = tags[filter.count];
            filter.count += 1;
        }
        filter
    }

    /// Creates a filter that accepts frames of this format version from any cluster.
    pub const fn any_cluster(version: u8) -> HeaderFilter {
        HeaderFilter { any_cluster: true, ..HeaderFilter::new(version, &[]) }
    }

    /// Also accepts a sample of other clusters' frames, so that a peer with the wrong cluster name
    /// can be distinguished from a silent one. Sampling limits the cost of a busy neighbour.
    #[must_use]
    pub const fn with_strangers(mut self) -> HeaderFilter {
        self.sample_others = true;
        self
    }

    /// Attaches the filter to a UDP socket and locks it. Only datagrams of the kind `cast` with a
    /// valid length and header pass.
    ///
    /// For errors, see socket(7).
    pub fn attach(&self, socket: &socket2::Socket, cast: Cast) -> std::io::Result<()> {
        socket.attach_filter(&self.program(cast))?;
        Ok(lock(socket)?)
    }

    /// Attaches the filter to a packet socket, before it is bound to the interface `index`. Only
    /// frames that match `form`, including its VLAN, and are broadcast or addressed to this host
    /// pass.
    ///
    /// # Errors
    /// As in socket(7).
    pub fn attach_ethernet(
        &self,
        socket: impl AsFd,
        index: u32,
        form: &EthernetForm,
    ) -> std::io::Result<()> {
        socket2::SockRef::from(&socket).attach_filter(&self.ethernet_program(index, form))?;
        Ok(lock(socket)?)
    }

    fn ethernet_program(&self, index: u32, form: &EthernetForm) -> Vec<SockFilter> {
        let mut code = FilterBuilder::default();
        // Test the EtherType first, because it rejects most traffic.
        code.load(HALF, ETHERTYPE_AT);
        code.drop_unless(JEQ, u32::from(form.ethertype));
        code.drop_unless_vlan(form.vlan);
        // Drop frames that the kernel delivered to a VLAN interface on top of this one.
        code.load(WORD, AUX_OFF + AUX_INTERFACE);
        code.drop_unless(JEQ, index);
        // Drop outgoing frames and frames addressed to other hosts.
        code.load(BYTE, AUX_OFF + AUX_PACKET_TYPE);
        code.drop_if(JGT, PACKET_BROADCAST);
        code.load_len();
        code.drop_unless(JGE, form.frame_at + FRAME_MIN);
        code.load(HALF, ETHERNET_HEADER_LEN);
        code.drop_unless(JEQ, u32::from(u16::from_be_bytes(form.mark)));
        code.load(BYTE, form.frame_at + VERSION_AT);
        code.drop_unless(JEQ, u32::from(self.version));
        self.test_tag(&mut code, form.frame_at);
        code.finish()
    }

    fn test_tag(&self, code: &mut FilterBuilder, frame_at: u32) {
        if !self.any_cluster {
            code.load(WORD, frame_at + TAG_AT);
            // Loads are big endian, the tag is little endian.
            let tags = self.tags.iter().take(self.count).map(|tag| tag.swap_bytes());
            code.drop_unless_any(tags, self.sample_others);
        }
    }

    pub(super) fn program(&self, cast: Cast) -> Vec<SockFilter> {
        let mut code = FilterBuilder::default();
        code.load_len();
        code.drop_unless(JGE, UDP_HEADER_LEN + FRAME_MIN);
        code.drop_if(JGT, UDP_HEADER_LEN + FRAME_MAX as u32);
        code.load(BYTE, UDP_HEADER_LEN + VERSION_AT);
        code.drop_unless(JEQ, u32::from(self.version));
        self.test_tag(&mut code, UDP_HEADER_LEN);
        code.load(BYTE, AUX_OFF + AUX_PACKET_TYPE);
        match cast {
            // Do not wake up for our own looped-back broadcasts.
            Cast::Many => code.drop_if(JEQ, PACKET_LOOPBACK),
            Cast::Unicast => {
                code.drop_unless(JEQ, PACKET_HOST);
                code.drop_if_sent_to_many();
            }
        }
        code.finish()
    }
}

// linux/bpf_common.h, linux/filter.h, linux/if_packet.h
pub(super) const LD: u16 = 0x00;
pub(super) const WORD: u16 = 0x00;
pub(super) const HALF: u16 = 0x08;
pub(super) const BYTE: u16 = 0x10;
pub(super) const ABS: u16 = 0x20;
const LEN: u16 = 0x80;
const ALU_AND: u16 = 0x54;
pub(super) const JEQ: u16 = 0x15;
const JGT: u16 = 0x25;
const JGE: u16 = 0x35;
pub(super) const RET: u16 = 0x06;
const AUX_OFF: u32 = -0x1000_i32 as u32;
const AUX_PACKET_TYPE: u32 = 4;
const AUX_INTERFACE: u32 = 8;
const AUX_VLAN_TAG: u32 = 44;
const AUX_VLAN_PRESENT: u32 = 48;
const AUX_RANDOM: u32 = 56;
pub(super) const NETWORK_OFF: u32 = -0x10_0000_i32 as u32;
const PACKET_HOST: u32 = 0;
const PACKET_BROADCAST: u32 = 1;
const PACKET_LOOPBACK: u32 = 5;

/// Makes a UDP socket accept only datagrams that have `word` at this offset.
pub(crate) fn require_word(
    socket: &socket2::Socket,
    at: u32,
    word: [u8; 4],
) -> std::io::Result<()> {
    let mut code = FilterBuilder::default();
    code.load(WORD, UDP_HEADER_LEN + at);
    code.drop_unless(JEQ, u32::from_be_bytes(word));
    socket.attach_filter(&code.finish())
}

/// A filter under construction. Each test either falls through or drops the packet.
#[derive(Default)]
struct FilterBuilder {
    code: Vec<SockFilter>,
}

impl FilterBuilder {
    fn push(&mut self, code: u16, jump_true: u8, jump_false: u8, value: u32) {
        self.code.push(SockFilter::new(code, jump_true, jump_false, value));
    }

    fn load_len(&mut self) {
        self.push(LD | WORD | LEN, 0, 0, 0);
    }

    fn load(&mut self, size: u16, at: u32) {
        self.push(LD | size | ABS, 0, 0, at);
    }

    fn drop_unless(&mut self, test: u16, value: u32) {
        self.push(test, 1, 0, value);
        self.push(RET, 0, 0, 0);
    }

    /// Drops the frame unless the loaded value is one of `values`. With `trickle`, one in
    /// [`TRICKLE`] other frames also passes.
    fn drop_unless_any(&mut self, values: impl ExactSizeIterator<Item = u32>, trickle: bool) {
        let (count, tail) = (values.len(), if trickle { 4 } else { 1 });
        for (place, value) in values.enumerate() {
            // On a match, skip the remaining comparisons and the drop.
            let jump = u8::try_from(count - place - 1 + tail).unwrap_or(u8::MAX);
            self.push(JEQ, jump, 0, value);
        }
        if trickle {
            self.load(WORD, AUX_OFF + AUX_RANDOM);
            self.push(ALU_AND, 0, 0, TRICKLE - 1);
            self.drop_unless(JEQ, 0);
        } else {
            self.push(RET, 0, 0, 0);
        }
    }

    fn drop_if(&mut self, test: u16, value: u32) {
        self.push(test, 0, 1, value);
        self.push(RET, 0, 0, 0);
    }

    /// Drops frames of other VLANs. The kernel has already moved the tag into metadata. A priority
    /// tag (VLAN 0) counts as untagged.
    fn drop_unless_vlan(&mut self, vlan: Option<u16>) {
        // Test for a tag's presence first: Linux 4.20 to 6.1 clear only this flag, and leave a
        // stale VLAN id readable.
        self.load(BYTE, AUX_OFF + AUX_VLAN_PRESENT);
        match vlan {
            Some(_) => self.drop_unless(JEQ, 1),
            None => self.push(JEQ, 4, 0, 0),
        }
        self.load(HALF, AUX_OFF + AUX_VLAN_TAG);
        self.push(ALU_AND, 0, 0, 0x0FFF);
        self.drop_unless(JEQ, u32::from(vlan.unwrap_or(0)));
    }

    /// Drops packets sent to a broadcast or multicast address. Checking the packet type is not
    /// enough, because Wi-Fi access points convert multicast to unicast at the link layer.
    fn drop_if_sent_to_many(&mut self) {
        const IPV4_TO: u32 = NETWORK_OFF + 16;
        const IPV6_TO: u32 = NETWORK_OFF + 24;
        const IPV4_PART: u8 = 5;
        self.load(BYTE, NETWORK_OFF);
        self.push(ALU_AND, 0, 0, 0xF0);
        self.push(JEQ, 0, IPV4_PART, 0x40);
        // IPv4: 255.255.255.255, or 224.0.0.0/4.
        self.load(WORD, IPV4_TO);
        self.drop_if(JEQ, u32::MAX);
        self.push(ALU_AND, 0, 0, 0xF000_0000);
        self.push(JEQ, 2, 3, 0xE000_0000);
        // IPv6: ff00::/8.
        self.load(BYTE, IPV6_TO);
        self.push(JEQ, 0, 1, 0xFF);
        self.push(RET, 0, 0, 0);
    }

    fn finish(mut self) -> Vec<SockFilter> {
        self.push(RET, 0, 0, u32::MAX);
        self.code
    }
}

/// Sets `SO_LOCK_FILTER`, so that the filter cannot be removed.
#[allow(unsafe_code)]
fn lock(socket: impl AsFd) -> io::Result<()> {
    let on: libc::c_int = 1;
    // SAFETY: the descriptor is open, and the pointer and length describe one `c_int` that outlives
    // the call.
    let result = unsafe {
        libc::setsockopt(
            socket.as_fd().as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_LOCK_FILTER,
            (&raw const on).cast(),
            size_of::<libc::c_int>() as libc::socklen_t,
        )
    };
    if result == 0 { Ok(()) } else { Err(last_error()) }
}

fn last_error() -> io::Errno {
    let code = std::io::Error::last_os_error().raw_os_error();
    io::Errno::from_raw_os_error(code.unwrap_or(libc::EIO))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::{Incarnation, NodeId};

    #[test]
    fn filter_offsets_match_the_header_encoding() {
        let node = NodeId::default();
        let tag = 0x1234_5678;
        let header = wire::Header { key: 9, tag, node, incarnation: Incarnation(1), sequence: 1 };
        let bytes = header.encode();
        assert_eq!(bytes[VERSION_AT as usize], wire::VERSION);
        assert_eq!(bytes[TAG_AT as usize..][..4], tag.to_le_bytes());
    }
}
