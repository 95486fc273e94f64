//! IP addresses of interfaces: `RTM_*ADDR`.
use super::codec::{NetlinkRequest, attributes, text, u32_at};
use super::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE, NetlinkResult, NetlinkSocket};
use latido_messages::{Message, msg};
use rustix::io::Errno;
use std::fmt;
use std::net::IpAddr;

pub(super) const RTM_NEWADDR: u16 = 20;
pub(super) const RTM_DELADDR: u16 = 21;
const RTM_GETADDR: u16 = 22;
const IFA_ADDRESS: u16 = 1;
const IFA_LOCAL: u16 = 2;
const IFA_LABEL: u16 = 3;
const IFA_BROADCAST: u16 = 4;
const IFA_CACHEINFO: u16 = 6;
const IFA_FLAGS: u16 = 8;
/// The size of `struct ifaddrmsg`.
pub(super) const IFADDRMSG: usize = 8;

/// An IP address on an interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IfAddress {
    /// Index of the interface.
    pub index: u32,
    /// The address.
    pub address: IpAddr,
    /// Prefix length.
    pub prefix: u8,
    /// Broadcast address (IPv4).
    pub broadcast: Option<IpAddr>,
    /// The IPv4 label: the interface name, optionally followed by a colon and a suffix. At most 15
    /// bytes.
    pub label: Option<String>,
    /// Its scope.
    pub scope: Scope,
    /// `IFA_F_*`.
    pub flags: Flags,
    /// How long the address is valid.
    pub lifetime: Lifetime,
}

/// Scope of an address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scope {
    /// Valid everywhere.
    #[default]
    Global,
    /// Valid only on this link.
    Link,
    /// Valid only on this machine.
    Host,
}

/// Flags of an address (`IFA_F_*`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flags(pub u32);

impl Flags {
    /// No flags.
    pub const NONE: Flags = Flags(0);
    /// IPv4: another address of the same network on the same interface is preferred.
    pub const SECONDARY: Flags = Flags(0x01);
    /// IPv6: usable at once, without duplicate address detection.
    pub const NODAD: Flags = Flags(0x02);
    /// IPv6: duplicate address detection found a conflict.
    pub const DADFAILED: Flags = Flags(0x08);
    /// The address's preferred lifetime has expired.
    pub const DEPRECATED: Flags = Flags(0x20);
    /// IPv6: not usable until duplicate address detection completes.
    pub const TENTATIVE: Flags = Flags(0x40);
    /// The address never expires.
    pub const PERMANENT: Flags = Flags(0x80);
    /// The kernel does not add or change a route to the address's network.
    pub const NOPREFIXROUTE: Flags = Flags(0x200);

    /// Whether all flags in `other` are set.
    pub fn contains(self, other: Flags) -> bool {
        self.0 & other.0 == other.0
    }
}

/// An address's lifetimes in seconds: the full time in a request, the remaining time in a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetime {
    /// How long it may be chosen as a source address; at most `valid`.
    pub preferred: u32,
    /// The time until the kernel removes it. Must not be 0.
    pub valid: u32,
}

impl Lifetime {
    /// Never expires.
    pub const FOREVER: Lifetime = Lifetime { preferred: u32::MAX, valid: u32::MAX };
}

impl IfAddress {
    /// A permanent address with global scope.
    pub fn new(index: u32, address: IpAddr, prefix: u8) -> Self {
        IfAddress {
            index,
            address,
            prefix,
            broadcast: None,
            label: None,
            scope: Scope::Global,
            flags: Flags::NONE,
            lifetime: Lifetime::FOREVER,
        }
    }
}

impl IfAddress {
    /// The longest lifetime, in seconds, that identifies a floating address. Latido assigns those
    /// for one second at a time.
    pub const RENEWED: u32 = 5;

    /// Whether the address comes from the machine's network configuration, DHCP, SLAAC or an
    /// administrator, rather than from Latido. A DHCP lease in its last seconds is misclassified,
    /// which is harmless.
    pub fn is_the_machines(&self) -> bool {
        self.lifetime.valid > Self::RENEWED
    }

    /// Whether another address is in its subnet.
    pub fn subnet_contains(&self, other: IpAddr) -> bool {
        crate::subnet::subnet(self.address, self.prefix).contains(&other)
    }
}

impl IfAddress {
    fn message(&self) -> Message {
        msg!(netlink_address, address = self.address, prefix = self.prefix, index = self.index)
    }
}

impl fmt::Display for IfAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message())
    }
}

impl NetlinkSocket {
    /// Adds an address.
    ///
    /// # Errors
    /// For example `EXIST` if it is there already, `NODEV` without the interface.
    pub fn add_address(&mut self, address: &IfAddress) -> NetlinkResult<()> {
        self.put_address(address, NLM_F_CREATE | NLM_F_EXCL)
    }

    /// Adds an address, or updates its lifetime and flags if it exists with the same interface and
    /// prefix. An existing IPv4 label is not changed.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn replace_address(&mut self, address: &IfAddress) -> NetlinkResult<()> {
        self.put_address(address, NLM_F_CREATE | NLM_F_REPLACE)
    }

    fn put_address(&mut self, address: &IfAddress, flags: u16) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_NEWADDR, NLM_F_ACK | flags);
        put_identity(&mut request, address);
        if let Some(IpAddr::V4(broadcast)) = address.broadcast {
            request.attribute(IFA_BROADCAST, &broadcast.octets());
        }
        if let (Some(label), true) = (&address.label, address.address.is_ipv4()) {
            request.text(IFA_LABEL, label);
        }
        request.number(IFA_FLAGS, address.flags.0);
        if address.lifetime != Lifetime::FOREVER {
            let mut info = [0; 16];
            info[..4].copy_from_slice(&address.lifetime.preferred.to_ne_bytes());
            info[4..8].copy_from_slice(&address.lifetime.valid.to_ne_bytes());
            request.attribute(IFA_CACHEINFO, &info);
        }
        self.command(request, || msg!(netlink_set_address, address = address.message()))
    }

    /// Removes an address. Returns false if the address or its interface did not exist.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_address(&mut self, address: &IfAddress) -> NetlinkResult<bool> {
        let mut request = NetlinkRequest::new(RTM_DELADDR, NLM_F_ACK);
        put_identity(&mut request, address);
        match self.exchange(&mut request, |_, _| ()) {
            Ok(_) => Ok(true),
            Err(failure)
                if matches!(failure.errno, Errno::ADDRNOTAVAIL | Errno::NODEV | Errno::NXIO) =>
            {
                Ok(false)
            }
            Err(failure) => {
                Err(failure.of(msg!(netlink_remove_address, address = address.message())))
            }
        }
    }

    /// Every address of every interface.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn addresses(&mut self) -> NetlinkResult<Vec<IfAddress>> {
        self.dump(RTM_GETADDR, &[0; IFADDRMSG], || msg!(netlink_list_addresses), parse)
    }
}

/// Appends the header and the address, which both add and delete requests need.
fn put_identity(request: &mut NetlinkRequest, address: &IfAddress) {
    let mut octets = [0; 16];
    let (family, octets) = match address.address {
        IpAddr::V4(v4) => {
            octets[..4].copy_from_slice(&v4.octets());
            (libc::AF_INET as u8, &octets[..4])
        }
        IpAddr::V6(v6) => {
            octets = v6.octets();
            (libc::AF_INET6 as u8, &octets[..])
        }
    };
    let scope = match address.scope {
        Scope::Global => libc::RT_SCOPE_UNIVERSE,
        Scope::Link => libc::RT_SCOPE_LINK,
        Scope::Host => libc::RT_SCOPE_HOST,
    };
    let mut header = [family, address.prefix, 0, scope, 0, 0, 0, 0];
    header[4..].copy_from_slice(&address.index.to_ne_bytes());
    request.put(&header);
    request.attribute(IFA_LOCAL, octets);
    request.attribute(IFA_ADDRESS, octets);
}

fn parse(kind: u16, payload: &[u8]) -> Option<IfAddress> {
    if kind != RTM_NEWADDR {
        return None;
    }
    let mut result = IfAddress::new(u32_at(payload, 4)?, identity(payload)?, *payload.get(1)?);
    result.flags = Flags(u32::from(*payload.get(2)?));
    result.scope = match *payload.get(3)? {
        libc::RT_SCOPE_UNIVERSE => Scope::Global,
        libc::RT_SCOPE_LINK => Scope::Link,
        _ => Scope::Host,
    };
    for (kind, value) in attributes(payload.get(IFADDRMSG..)?) {
        match kind {
            IFA_LABEL => result.label = Some(text(value)),
            IFA_BROADCAST => result.broadcast = ip(value),
            IFA_FLAGS => result.flags = Flags(u32_at(value, 0)?),
            IFA_CACHEINFO => {
                result.lifetime =
                    Lifetime { preferred: u32_at(value, 0)?, valid: u32_at(value, 4)? };
            }
            _ => {}
        }
    }
    Some(result)
}

/// Extracts the address from an `RTM_NEWADDR` or `RTM_DELADDR` message. On a point-to-point link,
/// `IFA_ADDRESS` is the remote address and `IFA_LOCAL` the local one. IPv6 usually has only
/// `IFA_ADDRESS`.
pub(super) fn identity(payload: &[u8]) -> Option<IpAddr> {
    let (mut local, mut address) = (None, None);
    for (kind, value) in attributes(payload.get(IFADDRMSG..)?) {
        match kind {
            IFA_LOCAL => local = ip(value),
            IFA_ADDRESS => address = ip(value),
            _ => {}
        }
    }
    local.or(address)
}

/// Parses a 4-byte or 16-byte IP address.
pub(super) fn ip(bytes: &[u8]) -> Option<IpAddr> {
    if let Ok(v4) = <[u8; 4]>::try_from(bytes) {
        return Some(v4.into());
    }
    Some(<[u8; 16]>::try_from(bytes).ok()?.into())
}
