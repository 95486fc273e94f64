//! The generic netlink family `IPVS`. Every command needs CAP_NET_ADMIN; there are no transactions.
use super::codec::{NetlinkRequest, attributes, text, u16_at, u32_at};
use super::{KernelError, NLM_F_ACK, NLM_F_DUMP, NetlinkResult, NetlinkSocket};
use crate::ipvs::{
    Forwarding, IpvsServer, IpvsService, Persistence, SchedulerFlags, ServiceKey, TrafficCounts,
};
use latido_messages::{Message, msg};
use rustix::io::Errno;
use std::net::{IpAddr, SocketAddr};

/// The controller of generic netlink, and its command and attributes for finding a family.
const CONTROLLER: u16 = 0x10;
const GET_FAMILY: u8 = 3;
const FAMILY_ID: u16 = 1;
const FAMILY_NAME: u16 = 2;
/// `IPVS_CMD_*`. For services and servers, the change command is `NEW` + 1 and the delete command
/// is `NEW` + 2.
const NEW_SERVICE: u8 = 1;
const GET_SERVICE: u8 = 4;
const NEW_SERVER: u8 = 5;
const GET_SERVER: u8 = 8;
const NEW_DAEMON: u8 = 9;
const DELETE_DAEMON: u8 = 10;
const GET_DAEMON: u8 = 11;
const SET_CONFIG: u8 = 12;
/// `IPVS_CMD_ATTR_*`.
const SERVICE: u16 = 1;
const SERVER: u16 = 2;
const DAEMON: u16 = 3;
const TIMEOUTS: [u16; 3] = [4, 5, 6];
/// `IP_VS_SVC_F_*`.
const PERSISTENT: u32 = 1;
const ONE_PACKET: u32 = 4;
const SCHEDULER_FLAGS: [u32; 3] = [8, 16, 32];
const INET: u16 = 2;
const INET6: u16 = 10;
const TCP: u16 = 6;
const UDP: u16 = 17;

/// `IPVS_SVC_ATTR_*`.
mod service {
    pub(super) const FAMILY: u16 = 1;
    pub(super) const PROTOCOL: u16 = 2;
    pub(super) const ADDRESS: u16 = 3;
    pub(super) const PORT: u16 = 4;
    pub(super) const MARK: u16 = 5;
    pub(super) const SCHEDULER: u16 = 6;
    pub(super) const FLAGS: u16 = 7;
    pub(super) const TIMEOUT: u16 = 8;
    pub(super) const NETMASK: u16 = 9;
}

/// `IPVS_DEST_ATTR_*`, and `IPVS_STATS_ATTR_*` within `STATS64`.
mod server {
    pub(super) const ADDRESS: u16 = 1;
    pub(super) const PORT: u16 = 2;
    pub(super) const METHOD: u16 = 3;
    pub(super) const WEIGHT: u16 = 4;
    pub(super) const UPPER: u16 = 5;
    pub(super) const LOWER: u16 = 6;
    pub(super) const ACTIVE: u16 = 7;
    pub(super) const INACTIVE: u16 = 8;
    pub(super) const FAMILY: u16 = 11;
    pub(super) const STATS64: u16 = 12;
    pub(super) const CONNECTIONS: u16 = 1;
    pub(super) const BYTES_IN: u16 = 4;
    pub(super) const BYTES_OUT: u16 = 5;
}

/// `IPVS_DAEMON_ATTR_*`.
mod daemon {
    pub(super) const ROLE: u16 = 1;
    pub(super) const INTERFACE: u16 = 2;
    pub(super) const ID: u16 = 3;
}

/// What to do with an entry of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TableEdit {
    /// Adds the entry. Fails with `EXIST` if it already exists.
    Add = 0,
    /// Replaces the entry's settings and keeps its connections.
    Change = 1,
    /// Deletes the entry with this key or address; its other fields are ignored.
    Delete = 2,
}

impl TableEdit {
    fn verb(self) -> Message {
        msg!(netlink_verb, verb = ["add", "change", "delete"][self as usize])
    }
}

/// The two connection sync daemons of a network namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncDaemon {
    /// Sends this machine's connections.
    Master = 1,
    /// Receives other machines' connections.
    Backup = 2,
}

/// A connection to IPVS in the network namespace in which it was opened.
pub struct IpvsSocket {
    socket: NetlinkSocket,
    family: u16,
}

impl IpvsSocket {
    /// Connects, which makes the kernel load the module `ip_vs`.
    ///
    /// # Errors
    /// `NOENT`: the kernel has no IPVS.
    pub fn open() -> NetlinkResult<IpvsSocket> {
        let what = || msg!(netlink_connect_ipvs);
        let mut socket =
            NetlinkSocket::of(Some(rustix::net::netlink::GENERIC)).map_err(|error| {
                KernelError::from(Errno::from_io_error(&error).unwrap_or(Errno::IO)).of(what())
            })?;
        let mut request = request(CONTROLLER, GET_FAMILY, NLM_F_ACK);
        request.text(FAMILY_NAME, "IPVS");
        let mut family = 0;
        let read = |_, reply: &[u8]| family = IpvsFields::of_message(reply).short(FAMILY_ID);
        socket.exchange(&mut request, read).map_err(|error| error.of(what()))?;
        Ok(IpvsSocket { socket, family })
    }

    /// All virtual services for TCP, UDP and firewall marks, including those of other programs.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn services(&mut self) -> NetlinkResult<Vec<IpvsService>> {
        let mut found = Vec::new();
        let request = request(self.family, GET_SERVICE, NLM_F_DUMP);
        self.dump(request, SERVICE, &mut |fields| found.extend(fields.service()))?;
        Ok(found)
    }

    /// The real servers of a service.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn servers(&mut self, key: ServiceKey) -> NetlinkResult<Vec<(IpvsServer, TrafficCounts)>> {
        let mut found = Vec::new();
        let mut request = request(self.family, GET_SERVER, NLM_F_DUMP);
        put_service(&mut request, key, None);
        self.dump(request, SERVER, &mut |fields| found.extend(fields.server()))?;
        Ok(found)
    }

    /// Adds, changes or deletes a service.
    ///
    /// # Errors
    /// `NOENT`: no such scheduler. `SRCH`: no such service. `AFNOSUPPORT`: no IPv6.
    pub fn edit_service(&mut self, edit: TableEdit, rule: &IpvsService) -> NetlinkResult<()> {
        let mut request = request(self.family, NEW_SERVICE + edit as u8, NLM_F_ACK);
        put_service(&mut request, rule.key, Some(rule));
        self.socket.command(request, || {
            msg!(netlink_edit_service, verb = edit.verb(), key = rule.key.to_string())
        })
    }

    /// Adds, changes or deletes a real server.
    ///
    /// # Errors
    /// `NOENT`: no such server. `SRCH`: no such service.
    pub fn edit_server(
        &mut self,
        edit: TableEdit,
        key: ServiceKey,
        rule: &IpvsServer,
    ) -> NetlinkResult<()> {
        let mut request = request(self.family, NEW_SERVER + edit as u8, NLM_F_ACK);
        put_service(&mut request, key, None);
        let nest = request.nest(SERVER);
        put_family(&mut request, server::FAMILY, rule.address.is_ipv6());
        put_address(&mut request, (server::ADDRESS, server::PORT), rule.address);
        request.number(server::METHOD, rule.method as u32);
        request.number(server::WEIGHT, rule.weight);
        request.number(server::UPPER, rule.max_connections);
        request.number(server::LOWER, rule.resume_connections);
        request.end(nest);
        self.socket.command(request, || {
            msg!(
                netlink_edit_server,
                verb = edit.verb(),
                address = rule.address,
                key = key.to_string()
            )
        })
    }

    /// The interface and the ID of a sync daemon, if it runs.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn daemon(&mut self, role: SyncDaemon) -> NetlinkResult<Option<(String, u32)>> {
        let mut found = None;
        self.dump(request(self.family, GET_DAEMON, NLM_F_DUMP), DAEMON, &mut |fields| {
            if fields.number(daemon::ROLE) == role as u32 {
                found = Some((text(fields.bytes(daemon::INTERFACE)), fields.number(daemon::ID)));
            }
        })?;
        Ok(found)
    }

    /// Starts a sync daemon with the interface and ID in `on`, or stops the daemon if `on` is
    /// `None`.
    ///
    /// # Errors
    /// `NODEV`: no such interface. `EXIST`: the daemon is already running. `SRCH`: the daemon is
    /// not running.
    pub fn set_daemon(&mut self, role: SyncDaemon, on: Option<(&str, u8)>) -> NetlinkResult<()> {
        let (command, verb) = on.map_or((DELETE_DAEMON, "stop"), |_| (NEW_DAEMON, "start"));
        let mut request = request(self.family, command, NLM_F_ACK);
        let nest = request.nest(DAEMON);
        request.number(daemon::ROLE, role as u32);
        if let Some((interface, id)) = on {
            request.text(daemon::INTERFACE, interface);
            request.number(daemon::ID, id.into());
        }
        request.end(nest);
        self.socket.command(request, || msg!(netlink_sync_daemon, verb = msg!(netlink_verb, verb)))
    }

    /// Sets the seconds after which an idle TCP connection, a half-closed one and a UDP flow are
    /// forgotten, like `ipvsadm --set`. `None` leaves a value unchanged.
    ///
    /// # Errors
    /// `INVAL`: a value is too large.
    pub fn set_timeouts(&mut self, seconds: [Option<u32>; 3]) -> NetlinkResult<()> {
        let mut request = request(self.family, SET_CONFIG, NLM_F_ACK);
        for (attribute, seconds) in TIMEOUTS.into_iter().zip(seconds) {
            request.number(attribute, seconds.unwrap_or(0));
        }
        self.socket.command(request, || msg!(netlink_ipvs_timeouts))
    }

    fn dump(
        &mut self,
        mut request: NetlinkRequest,
        entry: u16,
        each: &mut dyn FnMut(IpvsFields<'_>),
    ) -> NetlinkResult<()> {
        let read = |_, reply: &[u8]| each(IpvsFields::of_message(reply).nested(entry));
        let done = self.socket.exchange(&mut request, read);
        done.map(drop).map_err(|error| error.of(msg!(netlink_read_ipvs)))
    }
}

fn request(family: u16, command: u8, flags: u16) -> NetlinkRequest {
    const VERSION: u8 = 1;
    let mut request = NetlinkRequest::new(family, flags);
    request.put(&[command, VERSION, 0, 0]);
    request
}

fn put_service(request: &mut NetlinkRequest, key: ServiceKey, settings: Option<&IpvsService>) {
    let nest = request.nest(SERVICE);
    put_family(request, service::FAMILY, key.is_ipv6());
    match key {
        ServiceKey::Mark(mark) | ServiceKey::Mark6(mark) => request.number(service::MARK, mark),
        ServiceKey::Tcp(listen) | ServiceKey::Udp(listen) => {
            let protocol = if matches!(key, ServiceKey::Tcp(_)) { TCP } else { UDP };
            request.attribute(service::PROTOCOL, &protocol.to_ne_bytes());
            put_address(request, (service::ADDRESS, service::PORT), listen);
        }
    }
    if let Some(rule) = settings {
        let general = [(PERSISTENT, rule.persistence.is_some()), (ONE_PACKET, rule.one_packet)];
        let all = SCHEDULER_FLAGS.into_iter().zip(rule.flags.0).chain(general);
        let flags: u32 = all.filter_map(|(bit, is_set)| is_set.then_some(bit)).sum();
        request.text(service::SCHEDULER, &rule.scheduler);
        // The second word is the mask of the flags to change.
        request.attribute(service::FLAGS, [flags.to_ne_bytes(), [0xff; 4]].as_flattened());
        let off = Persistence { seconds: 0, prefix: key.address_bits() };
        let persistence = rule.persistence.unwrap_or(off);
        request.number(service::TIMEOUT, persistence.seconds);
        match key.is_ipv6() {
            true => request.number(service::NETMASK, persistence.prefix.into()),
            false => request.attribute(service::NETMASK, &persistence.netmask().octets()),
        }
    }
    request.end(nest);
}

fn put_family(request: &mut NetlinkRequest, kind: u16, is_ipv6: bool) {
    request.attribute(kind, &if is_ipv6 { INET6 } else { INET }.to_ne_bytes());
}

fn put_address(request: &mut NetlinkRequest, (ip, port): (u16, u16), address: SocketAddr) {
    match address.ip() {
        IpAddr::V4(address) => request.attribute(ip, &address.octets()),
        IpAddr::V6(address) => request.attribute(ip, &address.octets()),
    }
    request.attribute(port, &address.port().to_be_bytes());
}

/// The attributes of a reply, indexed by type. A missing attribute reads as empty or 0.
struct IpvsFields<'a>([&'a [u8]; 16]);

impl<'a> IpvsFields<'a> {
    fn of(bytes: &'a [u8]) -> Self {
        let mut fields = [&[][..]; 16];
        for (kind, payload) in attributes(bytes) {
            fields.get_mut(usize::from(kind)).into_iter().for_each(|field| *field = payload);
        }
        IpvsFields(fields)
    }

    /// Parses the attributes that follow `struct genlmsghdr`.
    fn of_message(payload: &'a [u8]) -> Self {
        IpvsFields::of(payload.get(4..).unwrap_or_default())
    }

    fn bytes(&self, kind: u16) -> &'a [u8] {
        self.0[usize::from(kind)]
    }

    fn nested(&self, kind: u16) -> Self {
        IpvsFields::of(self.bytes(kind))
    }

    fn short(&self, kind: u16) -> u16 {
        u16_at(self.bytes(kind), 0).unwrap_or(0)
    }

    fn number(&self, kind: u16) -> u32 {
        u32_at(self.bytes(kind), 0).unwrap_or(0)
    }

    fn address(&self, family: u16, ip: u16, port: u16) -> Option<SocketAddr> {
        let ip = match self.short(family) {
            INET6 => IpAddr::from(*self.bytes(ip).first_chunk::<16>()?),
            _ => IpAddr::from(*self.bytes(ip).first_chunk::<4>()?),
        };
        Some(SocketAddr::new(ip, u16::from_be(self.short(port))))
    }

    fn service(&self) -> Option<IpvsService> {
        let listen = || self.address(service::FAMILY, service::ADDRESS, service::PORT);
        let key = match (self.number(service::MARK), self.short(service::PROTOCOL)) {
            (0, TCP) => ServiceKey::Tcp(listen()?),
            (0, UDP) => ServiceKey::Udp(listen()?),
            (0, _) => return None,
            (mark, _) if self.short(service::FAMILY) == INET6 => ServiceKey::Mark6(mark),
            (mark, _) => ServiceKey::Mark(mark),
        };
        let has = |flag| self.number(service::FLAGS) & flag != 0;
        let (seconds, netmask) = (self.number(service::TIMEOUT), self.number(service::NETMASK));
        let prefix = if key.is_ipv6() { netmask } else { netmask.count_ones() }.try_into().ok()?;
        Some(IpvsService {
            key,
            scheduler: text(self.bytes(service::SCHEDULER)),
            flags: SchedulerFlags(SCHEDULER_FLAGS.map(has)),
            persistence: has(PERSISTENT).then_some(Persistence { seconds, prefix }),
            one_packet: has(ONE_PACKET),
        })
    }

    fn server(&self) -> Option<(IpvsServer, TrafficCounts)> {
        let is_it = |method: &Forwarding| *method as u32 == self.number(server::METHOD);
        let rule = IpvsServer {
            address: self.address(server::FAMILY, server::ADDRESS, server::PORT)?,
            method: Forwarding::ALL.into_iter().find(is_it).unwrap_or(Forwarding::Direct),
            weight: self.number(server::WEIGHT),
            max_connections: self.number(server::UPPER),
            resume_connections: self.number(server::LOWER),
        };
        let stats = self.nested(server::STATS64);
        let total = |kind| stats.bytes(kind).try_into().map_or(0, u64::from_ne_bytes);
        let counts = TrafficCounts {
            active: self.number(server::ACTIVE),
            inactive: self.number(server::INACTIVE),
            connections: total(server::CONNECTIONS),
            bytes_in: total(server::BYTES_IN),
            bytes_out: total(server::BYTES_OUT),
        };
        Some((rule, counts))
    }
}
