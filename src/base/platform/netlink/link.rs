//! Network interfaces: `RTM_*LINK`.
use super::codec::{NetlinkRequest, attributes, text, u32_at};
use super::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NetlinkResult, NetlinkSocket};
use latido_messages::{Message, msg};
use rustix::fd::{AsRawFd, BorrowedFd};
use rustix::io::Errno;

pub(super) const RTM_NEWLINK: u16 = 16;
pub(super) const RTM_DELLINK: u16 = 17;
const RTM_GETLINK: u16 = 18;
pub(super) const IFF_UP: u32 = 0x1;
const IFF_LOOPBACK: u32 = 0x8;
const IFF_NOARP: u32 = 0x80;
pub(super) const IFF_LOWER_UP: u32 = 0x1_0000;
const IFLA_ADDRESS: u16 = 1;
pub(super) const IFLA_IFNAME: u16 = 3;
const IFLA_MTU: u16 = 4;
const IFLA_LINK: u16 = 5;
const IFLA_MASTER: u16 = 10;
const IFLA_OPERSTATE: u16 = 16;
const IFLA_LINKINFO: u16 = 18;
const IFLA_IFALIAS: u16 = 20;
const IFLA_AF_SPEC: u16 = 26;
const IFLA_INET_CONF: u16 = 1;
const IFLA_INET6_CONF: u16 = 2;
const IFLA_NET_NS_PID: u16 = 19;
const IFLA_NET_NS_FD: u16 = 28;
const IFLA_INFO_KIND: u16 = 1;
const IFLA_INFO_DATA: u16 = 2;
const IFLA_INFO_SLAVE_KIND: u16 = 4;
const IFLA_INFO_SLAVE_DATA: u16 = 5;
const IFLA_BRPORT_ISOLATED: u16 = 33;
const VETH_INFO_PEER: u16 = 1;
const IFLA_MACVLAN_MODE: u16 = 1;
const MACVLAN_MODE_BRIDGE: u32 = 4;
/// The size of `struct ifinfomsg`.
pub(super) const IFINFOMSG: usize = 16;
/// The maximum length of an interface name, excluding the NUL.
pub(super) const NAME_MAX: usize = 15;

/// A network interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interface {
    /// Its index, unique in its network namespace.
    pub index: u32,
    /// The interface name.
    pub name: String,
    /// The MAC address, or `None` if the interface has no 6-byte hardware address.
    pub mac: Option<[u8; 6]>,
    /// Whether the interface is administratively up (`IFF_UP`).
    pub up: bool,
    /// Has a carrier (`IFF_LOWER_UP`): the cable is plugged in and the other end is alive. Never
    /// true while it is down.
    pub carrier: bool,
    /// Its operational state (RFC 2863).
    pub oper_state: OperState,
    /// Whether this is the loopback interface.
    pub loopback: bool,
    /// Whether ARP is disabled (`IFF_NOARP`), as on a tunnel or point-to-point link.
    pub no_arp: bool,
    /// The maximum packet size in bytes.
    pub mtu: u32,
    /// The index of the bridge or bond that this interface belongs to.
    pub master: Option<u32>,
    /// The kernel's name for the interface type (`veth`, `bridge`, …), or `None` for plain
    /// hardware.
    pub kind: Option<String>,
    /// Index of its parent interface (macvlan, VLAN) or peer (veth).
    pub parent: Option<u32>,
    /// The interface alias, a free-form description.
    pub alias: Option<String>,
}

impl Interface {
    /// Whether it is a master that receives the frames that arrive at its ports. A VRF does not.
    pub fn takes_all(&self) -> bool {
        matches!(self.kind.as_deref(), Some("bridge" | "bond" | "team" | "openvswitch"))
    }

    /// Whether the interface is of a kind that VPNs use.
    pub fn is_vpn(&self) -> bool {
        let kinds = ["tun", "wireguard", "amneziawg", "ovpn", "ovpn-dco", "xfrm", "vti", "vti6"];
        self.kind.as_deref().is_some_and(|kind| kinds.contains(&kind))
    }

    /// Whether the interface may belong to a VPN. Besides the known VPN kinds, this includes any
    /// virtual interface without ARP, such as PPP (L2TP, SSTP) or a kill switch's dummy interface.
    pub fn may_be_vpn(&self) -> bool {
        self.is_vpn() || self.no_arp && self.kind.is_some()
    }
}

/// A per-interface IPv4 setting (`/proc/sys/net/ipv4/conf`), numbered as in `linux/ip.h`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u16)]
pub enum Ipv4Setting {
    /// The reverse path filter: 0 off, 1 strict, 2 loose.
    RpFilter = 8,
    /// The source address of ARP requests: 0 any local address, 2 the interface's best address.
    ArpAnnounce = 18,
    /// Which ARP requests are answered: 0 for any local address, 1 only for the interface's own
    /// addresses.
    ArpIgnore = 19,
    /// Whether secondary addresses survive the removal of the primary: 0 no, 1 yes.
    PromoteSecondaries = 20,
    /// Whether the reverse path lookup of [`RpFilter`](Self::RpFilter) uses the packet's mark: 0
    /// no, 1 yes.
    SrcValidMark = 24,
}

/// Operational state of an interface (RFC 2863; `IF_OPER_*`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OperState {
    /// The driver does not report a state.
    #[default]
    Unknown,
    /// The hardware is missing.
    NotPresent,
    /// The interface is down.
    Down,
    /// An underlying interface is down.
    LowerLayerDown,
    /// The interface is in test mode.
    Testing,
    /// Waiting for an external event, such as 802.1X authentication.
    Dormant,
    /// The interface is operational.
    Up,
}

/// The kind of virtual interface to create.
#[derive(Clone, Copy, Debug)]
pub enum LinkKind<'a> {
    /// A bridge.
    Bridge,
    /// An interface that discards all packets.
    Dummy,
    /// A veth pair.
    Veth {
        /// Name of the other end.
        peer: &'a str,
        /// The namespace of the other end; `None` for the current one.
        peer_namespace: Option<NamespaceRef<'a>>,
    },
    /// An additional MAC address on a parent interface (bridge mode).
    Macvlan {
        /// Index of the parent interface.
        parent: u32,
    },
}

/// A network namespace.
#[derive(Clone, Copy, Debug)]
pub enum NamespaceRef<'a> {
    /// An open descriptor of `/proc/PID/ns/net`, or of a bind mount of that file.
    Fd(BorrowedFd<'a>),
    /// The namespace of the process with this PID.
    Pid(u32),
}

impl NetlinkSocket {
    /// Lists all interfaces.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn links(&mut self) -> NetlinkResult<Vec<Interface>> {
        self.dump(RTM_GETLINK, &header(0, 0, 0), || msg!(netlink_list_interfaces), parse)
    }

    /// Looks up an interface by name. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn link(&mut self, name: &str) -> NetlinkResult<Option<Interface>> {
        let mut request = NetlinkRequest::new(RTM_GETLINK, NLM_F_ACK);
        request.put(&header(0, 0, 0));
        request.text(IFLA_IFNAME, name);
        self.one_link(request, || msg!(netlink_find_interface, name))
    }

    /// Looks up an interface by index. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn link_by_index(&mut self, index: u32) -> NetlinkResult<Option<Interface>> {
        let mut request = NetlinkRequest::new(RTM_GETLINK, NLM_F_ACK);
        request.put(&header(index, 0, 0));
        self.one_link(request, || msg!(netlink_find_index, index))
    }

    fn one_link(
        &mut self,
        mut request: NetlinkRequest,
        what: impl FnOnce() -> Message,
    ) -> NetlinkResult<Option<Interface>> {
        let mut found = None;
        match self.exchange(&mut request, |kind, payload| found = parse(kind, payload)) {
            Ok(_) => Ok(found),
            // ERANGE means that the name is too long for any interface.
            Err(failure) if matches!(failure.errno, Errno::NODEV | Errno::RANGE) => Ok(None),
            Err(failure) => Err(failure.of(what())),
        }
    }

    /// Brings an interface up or down.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_up(&mut self, index: u32, up: bool) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_NEWLINK, NLM_F_ACK);
        request.put(&header(index, if up { IFF_UP } else { 0 }, IFF_UP));
        self.command(request, || {
            msg!(
                netlink_switch,
                index,
                verb = msg!(netlink_verb, verb = if up { "on" } else { "off" })
            )
        })
    }

    /// Renames an interface. Older kernels require it to be down.
    ///
    /// # Errors
    /// Any error from the kernel; names have 1 to 15 bytes.
    pub fn rename(&mut self, index: u32, name: &str) -> NetlinkResult<()> {
        let mut request = change(index);
        request.text(IFLA_IFNAME, name);
        self.command(request, || msg!(netlink_rename, index, name))
    }

    /// Sets an interface's MAC address.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_mac(&mut self, index: u32, mac: [u8; 6]) -> NetlinkResult<()> {
        let mut request = change(index);
        request.attribute(IFLA_ADDRESS, &mac);
        self.command(request, || msg!(netlink_set_mac, index))
    }

    /// Sets an interface's alias; an empty string removes it.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_alias(&mut self, index: u32, alias: &str) -> NetlinkResult<()> {
        let mut request = change(index);
        request.attribute(IFLA_IFALIAS, alias.as_bytes());
        self.command(request, || msg!(netlink_set_alias, index))
    }

    /// Reads an IPv4 setting of an interface. Returns `None` if the interface has no IPv4
    /// configuration.
    ///
    /// # Errors
    /// For example `NODEV` without the interface.
    pub fn ipv4_setting(&mut self, index: u32, setting: Ipv4Setting) -> NetlinkResult<Option<u32>> {
        let mut request = NetlinkRequest::new(RTM_GETLINK, NLM_F_ACK);
        request.put(&header(index, 0, 0));
        let mut found = None;
        let read = |kind: u16, payload: &[u8]| {
            if kind == RTM_NEWLINK {
                found = ipv4_setting(payload, setting);
            }
        };
        match self.exchange(&mut request, read) {
            Ok(_) => Ok(found),
            Err(failure) => Err(failure.of(msg!(netlink_read_settings, index))),
        }
    }

    /// Whether IPv6 forwarding is enabled on an interface. This determines the router flag in the
    /// kernel's neighbour advertisements.
    ///
    /// # Errors
    /// For example `NODEV` without the interface.
    pub fn routes_ipv6(&mut self, index: u32) -> NetlinkResult<bool> {
        let mut request = NetlinkRequest::new(RTM_GETLINK, NLM_F_ACK);
        request.put(&header(index, 0, 0));
        let mut routes = false;
        let read = |kind: u16, payload: &[u8]| {
            if kind == RTM_NEWLINK {
                // The first of the settings is `forwarding`.
                let values = settings(payload, libc::AF_INET6 as u16, IFLA_INET6_CONF);
                routes = values.and_then(|values| u32_at(values, 0)).is_some_and(|value| value > 0);
            }
        };
        match self.exchange(&mut request, read) {
            Ok(_) => Ok(routes),
            Err(failure) => Err(failure.of(msg!(netlink_read_settings, index))),
        }
    }

    /// Changes an interface's IPv4 settings.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_ipv4(&mut self, index: u32, settings: &[(Ipv4Setting, u32)]) -> NetlinkResult<()> {
        let mut request = change(index);
        let families = request.nest(IFLA_AF_SPEC);
        let family = request.nest(libc::AF_INET as u16);
        // Linux 7.2 rejects this attribute without the flag; older kernels ignore the flag.
        let values = request.nest(IFLA_INET_CONF | libc::NLA_F_NESTED as u16);
        for (setting, value) in settings {
            request.number(*setting as u16, *value);
        }
        request.end(values);
        request.end(family);
        request.end(families);
        self.command(request, || {
            msg!(netlink_configure_ipv4, index, settings = format!("{settings:?}"))
        })
    }

    /// Moves an interface to another network namespace, where it arrives down and may get
    /// another index.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn move_to(&mut self, index: u32, namespace: NamespaceRef<'_>) -> NetlinkResult<()> {
        let mut request = change(index);
        put_namespace(&mut request, namespace);
        self.command(request, || msg!(netlink_move, index, namespace = format!("{namespace:?}")))
    }

    /// Makes a virtual interface (down) and returns its index.
    ///
    /// # Errors
    /// For example `EXIST` for a name that is taken, `NOTSUP` for a kind it does not know.
    pub fn add_link(&mut self, name: &str, kind: LinkKind<'_>) -> NetlinkResult<u32> {
        let what = || msg!(netlink_create, name, kind = format!("{kind:?}"));
        let mut request = NetlinkRequest::new(RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
        request.put(&header(0, 0, 0));
        request.text(IFLA_IFNAME, name);
        if let LinkKind::Macvlan { parent } = kind {
            request.number(IFLA_LINK, parent);
        }
        let info = request.nest(IFLA_LINKINFO);
        match kind {
            LinkKind::Bridge => request.text(IFLA_INFO_KIND, "bridge"),
            LinkKind::Dummy => request.text(IFLA_INFO_KIND, "dummy"),
            LinkKind::Veth { peer, peer_namespace } => {
                request.text(IFLA_INFO_KIND, "veth");
                let data = request.nest(IFLA_INFO_DATA);
                let other = request.nest(VETH_INFO_PEER);
                request.put(&header(0, 0, 0));
                request.text(IFLA_IFNAME, peer);
                if let Some(namespace) = peer_namespace {
                    put_namespace(&mut request, namespace);
                }
                request.end(other);
                request.end(data);
            }
            LinkKind::Macvlan { .. } => {
                request.text(IFLA_INFO_KIND, "macvlan");
                let data = request.nest(IFLA_INFO_DATA);
                request.number(IFLA_MACVLAN_MODE, MACVLAN_MODE_BRIDGE);
                request.end(data);
            }
        }
        request.end(info);
        self.command(request, what)?;
        match self.link(name)? {
            Some(link) => Ok(link.index),
            None => Err(super::KernelError::from(Errno::NODEV).of(what())),
        }
    }

    /// Adds an interface to a bridge or, with `None`, removes it.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_master(&mut self, index: u32, master: Option<u32>) -> NetlinkResult<()> {
        let mut request = change(index);
        request.number(IFLA_MASTER, master.unwrap_or(0));
        self.command(request, || msg!(netlink_set_master, index, master = format!("{master:?}")))
    }

    /// Sets whether a bridge port is isolated. Isolated ports cannot exchange traffic with each
    /// other.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn set_isolated(&mut self, index: u32, isolated: bool) -> NetlinkResult<()> {
        let mut request = change(index);
        let info = request.nest(IFLA_LINKINFO);
        request.text(IFLA_INFO_SLAVE_KIND, "bridge");
        let data = request.nest(IFLA_INFO_SLAVE_DATA);
        request.attribute(IFLA_BRPORT_ISOLATED, &[u8::from(isolated)]);
        request.end(data);
        request.end(info);
        self.command(request, || msg!(netlink_isolate, index))
    }

    /// Deletes a virtual interface. Deleting one end of a veth pair also deletes the other.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_link(&mut self, index: u32) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_DELLINK, NLM_F_ACK);
        request.put(&header(index, 0, 0));
        self.command(request, || msg!(netlink_delete, index))
    }
}

/// Extracts a setting from a link message, which lists the settings in numerical order from 1.
fn ipv4_setting(payload: &[u8], setting: Ipv4Setting) -> Option<u32> {
    let values = settings(payload, libc::AF_INET as u16, IFLA_INET_CONF)?;
    u32_at(values, (usize::from(setting as u16) - 1) * 4)
}

/// Extracts one address family's settings from a link message.
fn settings(payload: &[u8], family: u16, conf: u16) -> Option<&[u8]> {
    let find = |bytes, wanted: u16| {
        attributes(bytes).find(|(kind, _)| *kind == wanted).map(|(_, value)| value)
    };
    find(find(find(payload.get(IFINFOMSG..)?, IFLA_AF_SPEC)?, family)?, conf)
}

/// A request that changes an existing interface.
fn change(index: u32) -> NetlinkRequest {
    let mut request = NetlinkRequest::new(RTM_NEWLINK, NLM_F_ACK);
    request.put(&header(index, 0, 0));
    request
}

fn put_namespace(request: &mut NetlinkRequest, namespace: NamespaceRef<'_>) {
    match namespace {
        NamespaceRef::Fd(fd) => request.attribute(IFLA_NET_NS_FD, &fd.as_raw_fd().to_ne_bytes()),
        NamespaceRef::Pid(pid) => request.number(IFLA_NET_NS_PID, pid),
    }
}

/// A `struct ifinfomsg`.
fn header(index: u32, flags: u32, mask: u32) -> [u8; IFINFOMSG] {
    let mut bytes = [0; IFINFOMSG];
    bytes[4..8].copy_from_slice(&index.to_ne_bytes());
    bytes[8..12].copy_from_slice(&flags.to_ne_bytes());
    bytes[12..16].copy_from_slice(&mask.to_ne_bytes());
    bytes
}

fn parse(kind: u16, payload: &[u8]) -> Option<Interface> {
    if kind != RTM_NEWLINK || *payload.first()? != 0 {
        return None;
    }
    let flags = u32_at(payload, 8)?;
    let mut link = Interface {
        index: u32_at(payload, 4)?,
        name: String::new(),
        mac: None,
        up: flags & IFF_UP != 0,
        carrier: flags & IFF_LOWER_UP != 0,
        oper_state: OperState::Unknown,
        loopback: flags & IFF_LOOPBACK != 0,
        no_arp: flags & IFF_NOARP != 0,
        mtu: 0,
        master: None,
        kind: None,
        parent: None,
        alias: None,
    };
    for (kind, value) in attributes(payload.get(IFINFOMSG..)?) {
        match kind {
            IFLA_ADDRESS => link.mac = value.try_into().ok(),
            IFLA_IFNAME => link.name = text(value),
            IFLA_MTU => link.mtu = u32_at(value, 0).unwrap_or(0),
            IFLA_MASTER => link.master = u32_at(value, 0).filter(|index| *index != 0),
            IFLA_OPERSTATE => link.oper_state = oper_state(value.first().copied().unwrap_or(0)),
            IFLA_LINK => link.parent = u32_at(value, 0).filter(|index| *index != 0),
            IFLA_IFALIAS => link.alias = Some(text(value)),
            IFLA_LINKINFO => {
                link.kind = attributes(value)
                    .find(|(kind, _)| *kind == IFLA_INFO_KIND)
                    .map(|(_, name)| text(name));
            }
            _ => {}
        }
    }
    Some(link)
}

fn oper_state(number: u8) -> OperState {
    match number {
        1 => OperState::NotPresent,
        2 => OperState::Down,
        3 => OperState::LowerLayerDown,
        4 => OperState::Testing,
        5 => OperState::Dormant,
        6 => OperState::Up,
        _ => OperState::Unknown,
    }
}
