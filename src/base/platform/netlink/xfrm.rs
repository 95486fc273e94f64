//! IPsec's security associations and policies, for ESP in transport mode with ChaCha20-Poly1305
//! (RFC 7634). The layouts are those of `linux/xfrm.h`.
use super::codec::{NetlinkRequest, attributes, u16_at, u32_at};
use super::{NLM_F_ACK, NetlinkResult, NetlinkSocket};
use latido_messages::msg;
use std::io;
use std::net::{IpAddr, SocketAddr};

const NEWSA: u16 = 0x10;
const DELSA: u16 = 0x11;
const GETSA: u16 = 0x12;
const DELPOLICY: u16 = 0x14;
const GETPOLICY: u16 = 0x15;
const UPDPOLICY: u16 = 0x19;
const XFRMA_TMPL: u16 = 5;
const XFRMA_ALG_AEAD: u16 = 18;
const XFRMA_REPLAY_ESN_VAL: u16 = 23;
/// Sequence numbers have 64 bits, so a key never runs out of them.
const XFRM_STATE_ESN: u8 = 128;
const ESP: u8 = 50;
const CIPHER: &[u8] = b"rfc7539esp(chacha20,poly1305)";
const TAG_BITS: u32 = 128;
/// The packets that may overtake each other, in words of 32.
const WINDOW_WORDS: u32 = 32;
/// Ahead of any policy of an IKE daemon. `src/tools/deploy/upgrade/switch.sh` deletes by it.
const PRIORITY: u32 = 76;
/// The sizes of `xfrm_usersa_info` and `xfrm_userpolicy_info`.
const SA_LEN: usize = 224;
const POLICY_LEN: usize = 168;

/// The key, the salt and the SPI of one direction. It must be installed only once, because the
/// kernel's nonces would repeat.
#[derive(Clone, Copy)]
pub struct EspKey(pub [u8; 40]);

impl EspKey {
    /// The number that names it in packets. Low ones are reserved.
    pub fn spi(&self) -> u32 {
        u32::from_be_bytes([self.0[36] | 0x80, self.0[37], self.0[38], self.0[39]])
    }
}

/// A security association.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EspAssociation {
    /// The sender.
    pub from: IpAddr,
    /// The receiver.
    pub to: IpAddr,
    /// See [`EspKey::spi`].
    pub spi: u32,
    /// It has carried a packet.
    pub is_used: bool,
}

/// A policy: these packets pass only in ESP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EspPolicy {
    /// The sender; port 0 is any.
    pub from: SocketAddr,
    /// The receiver; port 0 is any.
    pub to: SocketAddr,
    /// The IP protocol's number.
    pub protocol: u8,
    /// This machine is the sender.
    pub is_outbound: bool,
}

/// The associations and policies with one request ID.
pub struct EspSocket {
    socket: NetlinkSocket,
    request_id: u32,
}

fn put(into: &mut [u8], at: usize, bytes: &[u8]) {
    into[at..at + bytes.len()].copy_from_slice(bytes);
}

fn put_address(into: &mut [u8], at: usize, address: IpAddr) {
    match address {
        IpAddr::V4(it) => put(into, at, &it.octets()),
        IpAddr::V6(it) => put(into, at, &it.octets()),
    }
}

fn family(address: IpAddr) -> [u8; 2] {
    // Both numbers are small.
    ((if address.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 }) as u16).to_ne_bytes()
}

fn address_at(bytes: &[u8], at: usize, family_at: usize) -> Option<IpAddr> {
    Some(match i32::from(u16_at(bytes, family_at)?) {
        libc::AF_INET => IpAddr::from(*bytes.get(at..)?.first_chunk::<4>()?),
        _ => IpAddr::from(*bytes.get(at..)?.first_chunk::<16>()?),
    })
}

/// The limits of bytes and packets in `xfrm_lifetime_cfg`.
const UNLIMITED: [u8; 32] = [0xff; 32];

impl EspPolicy {
    /// Its `xfrm_selector`.
    fn selector(&self) -> [u8; 56] {
        let mut bytes = [0; 56];
        for (end, address_at, port_at) in [(self.to, 0, 32), (self.from, 16, 36)] {
            put_address(&mut bytes, address_at, end.ip());
            put(&mut bytes, port_at, &end.port().to_be_bytes());
            put(&mut bytes, port_at + 2, &[if end.port() == 0 { 0 } else { 0xff }; 2]);
        }
        let prefix = if self.to.is_ipv4() { 32 } else { 128 };
        put(&mut bytes, 40, &family(self.to.ip()));
        put(&mut bytes, 42, &[prefix, prefix, self.protocol]);
        bytes
    }
}

impl EspSocket {
    /// Opens a socket in the calling thread's network namespace.
    ///
    /// # Errors
    /// The kernel lacks `xfrm_user`.
    pub fn open(request_id: u32) -> io::Result<EspSocket> {
        Ok(EspSocket { socket: NetlinkSocket::of(Some(rustix::net::netlink::XFRM))?, request_id })
    }

    /// Adds an association.
    ///
    /// # Errors
    /// The kernel lacks ESP or the cipher.
    pub fn add_association(&mut self, [from, to]: [IpAddr; 2], key: &EspKey) -> NetlinkResult<()> {
        let mut info = [0; SA_LEN];
        put_address(&mut info, 56, to);
        put(&mut info, 72, &key.spi().to_be_bytes());
        put(&mut info, 76, &[ESP]);
        put_address(&mut info, 80, from);
        put(&mut info, 96, &UNLIMITED);
        put(&mut info, 208, &self.request_id.to_ne_bytes());
        put(&mut info, 212, &family(to));
        put(&mut info, 216, &[XFRM_STATE_ESN]);
        let mut cipher = [0; 72 + 36];
        put(&mut cipher, 0, CIPHER);
        put(&mut cipher, 64, &(36_u32 * 8).to_ne_bytes());
        put(&mut cipher, 68, &TAG_BITS.to_ne_bytes());
        put(&mut cipher, 72, &key.0[..36]);
        let mut replay = [0; 24 + 4 * WINDOW_WORDS as usize];
        put(&mut replay, 0, &WINDOW_WORDS.to_ne_bytes());
        put(&mut replay, 20, &(32 * WINDOW_WORDS).to_ne_bytes());
        let mut request = NetlinkRequest::new(NEWSA, NLM_F_ACK);
        request.put(&info);
        request.attribute(XFRMA_ALG_AEAD, &cipher);
        request.attribute(XFRMA_REPLAY_ESN_VAL, &replay);
        self.socket.command(request, || msg!(netlink_edit_ipsec))
    }

    /// Deletes an association.
    pub fn delete_association(&mut self, to: IpAddr, spi: u32) -> NetlinkResult<()> {
        let mut id = [0; 24];
        put_address(&mut id, 0, to);
        put(&mut id, 16, &spi.to_be_bytes());
        put(&mut id, 20, &family(to));
        put(&mut id, 22, &[ESP]);
        let mut request = NetlinkRequest::new(DELSA, NLM_F_ACK);
        request.put(&id);
        self.socket.command(request, || msg!(netlink_edit_ipsec))
    }

    /// The associations that have a key.
    pub fn associations(&mut self) -> NetlinkResult<Vec<EspAssociation>> {
        let request_id = self.request_id;
        let read = |_, info: &[u8]| {
            let spi = u32::from_be(u32_at(info, 72)?);
            (u32_at(info, 208)? == request_id && spi != 0).then_some(EspAssociation {
                from: address_at(info, 80, 212)?,
                to: address_at(info, 56, 212)?,
                spi,
                is_used: info.get(168..176)? != [0; 8],
            })
        };
        self.socket.dump(GETSA, &[], || msg!(netlink_list_ipsec), read)
    }

    /// Makes these the only policies. It adds before it deletes, and leaves equal ones alone.
    pub fn set_policies(&mut self, wanted: &[EspPolicy]) -> NetlinkResult<()> {
        let present = self.policies()?;
        for policy in wanted.iter().filter(|it| !present.contains(it)) {
            self.add_policy(policy)?;
        }
        for policy in present.iter().filter(|it| !wanted.contains(it)) {
            let mut request = NetlinkRequest::new(DELPOLICY, NLM_F_ACK);
            request.put(&policy.selector());
            request.put(&[0, 0, 0, 0, policy.is_outbound.into()]);
            self.socket.command(request, || msg!(netlink_edit_ipsec))?;
        }
        Ok(())
    }

    fn add_policy(&mut self, policy: &EspPolicy) -> NetlinkResult<()> {
        let mut info = [0; POLICY_LEN];
        put(&mut info, 0, &policy.selector());
        put(&mut info, 56, &UNLIMITED);
        put(&mut info, 152, &PRIORITY.to_ne_bytes());
        put(&mut info, 160, &[policy.is_outbound.into()]);
        let mut template = [0; 64];
        put(&mut template, 20, &[ESP]);
        put(&mut template, 24, &family(policy.to.ip()));
        put(&mut template, 44, &self.request_id.to_ne_bytes());
        // The association chooses the algorithms.
        put(&mut template, 52, &[0xff; 12]);
        let mut request = NetlinkRequest::new(UPDPOLICY, NLM_F_ACK);
        request.put(&info);
        request.attribute(XFRMA_TMPL, &template);
        self.socket.command(request, || msg!(netlink_edit_ipsec))
    }

    /// The present policies.
    pub fn policies(&mut self) -> NetlinkResult<Vec<EspPolicy>> {
        let request_id = self.request_id;
        let read = |_, info: &[u8]| {
            let (_, template) =
                attributes(info.get(POLICY_LEN..)?).find(|it| it.0 == XFRMA_TMPL)?;
            let end = |at, port_at| {
                let port = u16::from_be(u16_at(info, port_at)?);
                Some(SocketAddr::new(address_at(info, at, 40)?, port))
            };
            (u32_at(template, 44)? == request_id).then_some(EspPolicy {
                from: end(16, 36)?,
                to: end(0, 32)?,
                protocol: *info.get(44)?,
                is_outbound: *info.get(160)? == 1,
            })
        };
        self.socket.dump(GETPOLICY, &[], || msg!(netlink_list_ipsec), read)
    }
}
