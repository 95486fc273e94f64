//! The prober's sockets: which addresses are probed on which interface.
use super::ReferenceStatus;
use super::peer_identity::{AddressRole, MacBytes, SeenClaim};
use latido_config::{AddressConfig, Link as ConfiguredLink, NodeConfig, Resource, Rule, micros};
use latido_core::id::{GroupId, LinkId};
use latido_platform::neighbour::{self, AddressHolder};
use latido_platform::netlink::{IfAddress, Interface, NetlinkSocket};
use latido_platform::subnet::subnet_v4;
use latido_platform::{neighbour_query, packet};
use log::{debug, warn};
use std::io;
use std::net::{IpAddr, Ipv4Addr};

/// Maximum number of replies kept per round.
const CLAIMS_MAX: usize = 512;
/// Number of presumably unused addresses probed on each interface.
const FREE: usize = 3;

/// The probe socket for one interface and address family.
pub(super) struct ProbeSocket {
    pub(super) index: u32,
    pub(super) name: String,
    mac: MacBytes,
    pub(super) socket: packet::PacketSocket,
    pub(super) questions: Vec<AddressProbe>,
    /// The address claims received in the current round.
    pub(super) claims: Vec<SeenClaim>,
}

/// A query for the holder of an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct AddressProbe {
    pub(super) role: AddressRole,
    /// The address's group, if it is a floating address.
    pub(super) group: Option<GroupId>,
    pub(super) address: IpAddr,
}

impl ProbeSocket {
    /// Sends the `wanted` probes. Returns false on failure, as when the interface has changed.
    /// `own`: from [`Planner::own_addresses`].
    pub(super) fn send(&self, own: &[IfAddress], wanted: impl Fn(&AddressProbe) -> bool) -> bool {
        let mut good = true;
        for question in self.questions.iter().filter(|question| wanted(question)) {
            let address = question.address;
            let frame = match question.role {
                AddressRole::Group | AddressRole::Own => Some(neighbour::probe(self.mac, address)),
                AddressRole::Peer | AddressRole::Reference | AddressRole::Free => {
                    neighbour::request(self.mac, (own, self.index), address)
                }
            };
            let Some(frame) = frame else { continue };
            if let Err(error) = self.socket.send(self.index, &frame) {
                debug!(target: "reference", "cannot probe {address}: {error}");
                good = false;
            }
        }
        good
    }

    /// Reads pending replies and returns those for probed addresses, each with its group, if any.
    /// Ignores replies from `own`, this machine's MAC addresses.
    pub(super) fn hear(&mut self, own: &[MacBytes]) -> Vec<(AddressHolder, Option<GroupId>)> {
        let mut heard = Vec::new();
        for holder in neighbour_query::claims(&self.socket) {
            if own.contains(&holder.mac) || own.contains(&holder.sender) {
                continue;
            }
            for question in self.questions.iter().filter(|one| one.address == holder.address) {
                let claim =
                    SeenClaim { address: holder.address, role: question.role, mac: holder.mac };
                if self.claims.len() < CLAIMS_MAX && !self.claims.contains(&claim) {
                    self.claims.push(claim);
                }
                heard.push((holder, question.group));
            }
        }
        heard
    }
}

/// The configuration of the address probes.
pub(super) struct ProbeSettings {
    /// Floating addresses, each with its group.
    pub(super) addresses: Vec<(GroupId, AddressConfig)>,
    pub(super) links: Vec<ConfiguredLink>,
    /// Silence after which the peer is late, in microseconds.
    pub(super) warn: u64,
    /// Whether the prober learns which machine is the peer. This is needed only if silence triggers
    /// a takeover; otherwise only the groups' addresses are probed.
    pub(super) learns: bool,
}

impl ProbeSettings {
    pub(super) fn of(config: &NodeConfig) -> ProbeSettings {
        let groups = config.groups.iter().zip(GroupId::all());
        let addresses = groups.flat_map(|(group, id)| {
            let addresses = group.resources.iter().filter_map(Resource::address);
            addresses.map(move |address| (id, address.clone()))
        });
        ProbeSettings {
            addresses: addresses.collect(),
            links: config.links.clone(),
            warn: micros(config.timing.warn),
            learns: config.rule == Rule::AssumeDead,
        }
    }
}

/// Chooses the probes and opens the sockets for all interfaces.
pub(super) struct Planner {
    addresses: Vec<ProbedAddress>,
    links: Vec<ConfiguredLink>,
    netlink: NetlinkSocket,
    references: ReferenceStatus,
    learns: bool,
    /// This machine's MAC addresses, which identify replies from its own kernel.
    pub(super) macs: Vec<MacBytes>,
    /// Whether the warning about addresses that cannot be probed has been logged.
    logged: bool,
}

/// An address of a group.
struct ProbedAddress {
    group: GroupId,
    address: AddressConfig,
    /// The detected interface, if none is configured for the address.
    found: Option<u32>,
    /// Whether a probe socket covers this address.
    placed: bool,
}

/// Probes for one interface and family.
struct ProbePlan {
    link: Interface,
    mac: MacBytes,
    v6: bool,
    questions: Vec<AddressProbe>,
}

impl Planner {
    /// # Errors
    /// A netlink socket cannot be opened.
    pub(super) fn new(settings: ProbeSettings, references: ReferenceStatus) -> io::Result<Planner> {
        let wanted =
            |(group, address)| ProbedAddress { group, address, found: None, placed: false };
        Ok(Planner {
            addresses: settings.addresses.into_iter().map(wanted).collect(),
            links: settings.links,
            netlink: NetlinkSocket::open()?,
            references,
            learns: settings.learns,
            macs: Vec::new(),
            logged: false,
        })
    }

    /// Whether any address had no usable interface at the last lookup. An interface may have
    /// appeared since.
    pub(super) fn lacks(&self) -> bool {
        self.addresses.iter().any(|wanted| !wanted.placed)
    }

    /// This machine's addresses now, without the floating ones.
    pub(super) fn own_addresses(&mut self) -> Vec<IfAddress> {
        let mut own = self.netlink.addresses().unwrap_or_default();
        own.retain(|one| self.addresses.iter().all(|it| it.address.address != one.address));
        own
    }

    /// The source MAC addresses of the peer's frames on the interface `name`.
    pub(super) fn heard_on(&self, name: &str) -> Vec<MacBytes> {
        let links = self.links.iter().zip(LinkId::all());
        let there = links.filter(|(link, _)| link.medium.interface() == Some(name));
        there.flat_map(|(_, link)| self.references.peer_addresses.macs(link)).collect()
    }

    /// Chooses the probes and opens the sockets.
    pub(super) fn places(&mut self) -> Vec<ProbeSocket> {
        let links = match self.netlink.links() {
            Ok(links) => links,
            Err(error) => {
                warn!(target: "reference", "cannot probe addresses: {error}");
                return Vec::new();
            }
        };
        self.macs = links.iter().filter_map(|link| link.mac).collect();
        let mut plans = Vec::new();
        let mut missing = self.groups(&links, &mut plans);
        if self.learns {
            self.others(&links, &mut plans);
        }
        let mut places = Vec::new();
        for plan in plans {
            match open(plan.link.index, &plan.questions) {
                Ok(socket) => places.push(ProbeSocket {
                    index: plan.link.index,
                    name: plan.link.name,
                    mac: plan.mac,
                    socket,
                    questions: plan.questions,
                    claims: Vec::new(),
                }),
                Err(error) => missing.push(format!("those on {} ({error})", plan.link.name)),
            }
        }
        // Warn only once: a missing interface is reported elsewhere, and a new interface needs no
        // report.
        if !missing.is_empty() && !std::mem::replace(&mut self.logged, true) {
            let missing = missing.join(", ");
            warn!(
                target: "reference",
                "cannot probe these addresses before a takeover (no active Ethernet interface \
                 reaches them): {missing}"
            );
        }
        places
    }

    /// Plans probes for the groups' addresses; returns those that cannot be probed.
    fn groups(&mut self, links: &[Interface], plans: &mut Vec<ProbePlan>) -> Vec<String> {
        let mut missing = Vec::new();
        for wanted in &mut self.addresses {
            let address = wanted.address.address;
            let mut ours = false;
            let found = match &wanted.address.interface {
                Some(name) => links.iter().find(|link| link.name == *name),
                None => {
                    match self.netlink.route_to(address, None) {
                        // The route is local while this node owns the address, so keep the earlier
                        // result.
                        Ok(Some(route)) if route.local => ours = true,
                        Ok(route) => wanted.found = route.map(|route| route.index),
                        Err(_) => {}
                    }
                    links.iter().find(|link| Some(link.index) == wanted.found)
                }
            };
            let question =
                AddressProbe { role: AddressRole::Group, group: Some(wanted.group), address };
            wanted.placed = found.is_some_and(|link| put(plans, link, question));
            // Addresses on this node are not probed; the lookup is repeated before probing.
            if !wanted.placed && !ours {
                missing.push(address.to_string());
            }
        }
        missing
    }

    /// Plans the probes that identify the machines on the link.
    fn others(&mut self, links: &[Interface], plans: &mut Vec<ProbePlan>) {
        for host in self.references.look().into_iter().flat_map(|seen| seen.addresses) {
            let Ok(Some(route)) = self.netlink.route_to(host, None) else { continue };
            let link = links.iter().find(|link| link.index == route.index);
            if let Some(link) = link.filter(|_| !route.local && route.gateway.is_none()) {
                put(
                    plans,
                    link,
                    AddressProbe { role: AddressRole::Reference, group: None, address: host },
                );
            }
        }
        let own = self.netlink.addresses().unwrap_or_default();
        let peers = self.references.peer_addresses.suspected();
        let moving: Vec<IpAddr> = self.addresses.iter().map(|one| one.address.address).collect();
        for plan in plans {
            let mut first = Vec::new();
            let mut ask = |role, address: IpAddr| {
                if address.is_ipv6() == plan.v6 {
                    first.push(AddressProbe { role, group: None, address });
                }
            };
            let here = own.iter().filter(|one| one.index == plan.link.index);
            let here: Vec<_> = here.filter(|one| !moving.contains(&one.address)).collect();
            here.iter().for_each(|one| ask(AddressRole::Own, one.address));
            let taken = |address: &IpAddr| {
                let known = own.iter().any(|one| one.address == *address);
                known || peers.contains(address) || moving.contains(address)
            };
            free(&here, &plan.questions, taken)
                .into_iter()
                .for_each(|one| ask(AddressRole::Free, one));
            let theirs = peers.iter().filter(|one| !own.iter().any(|own| own.address == **one));
            theirs.for_each(|one| ask(AddressRole::Peer, *one));
            // Send these probes first, to detect a proxy ARP host before it answers for a group's
            // address.
            first.append(&mut plan.questions);
            plan.questions = first;
        }
    }
}

/// Adds a probe to its interface's plan. Returns false if the interface is unusable.
fn put(plans: &mut Vec<ProbePlan>, link: &Interface, question: AddressProbe) -> bool {
    let usable = link.up && !link.no_arp && !link.loopback;
    let Some(mac) = link.mac.filter(|_| usable) else { return false };
    let v6 = question.address.is_ipv6();
    match plans.iter_mut().find(|plan| plan.link.index == link.index && plan.v6 == v6) {
        Some(plan) => plan.questions.push(question),
        None => plans.push(ProbePlan { link: link.clone(), mac, v6, questions: vec![question] }),
    }
    true
}

/// Returns addresses in the interface's networks that are probably unused.
fn free(
    own: &[&IfAddress],
    questions: &[AddressProbe],
    taken: impl Fn(&IpAddr) -> bool,
) -> Vec<IpAddr> {
    // Without a local address, use a group's network with the usual prefix length.
    let mut networks: Vec<(IpAddr, u8)> = own.iter().map(|one| (one.address, one.prefix)).collect();
    if networks.is_empty() {
        let usual = |address: IpAddr| if address.is_ipv4() { 24 } else { 64 };
        networks.extend(questions.first().map(|one| (one.address, usual(one.address))));
    }
    let asked = |address: &IpAddr| questions.iter().any(|one| one.address == *address);
    let mut found = Vec::new();
    for (address, prefix) in networks.into_iter().filter(|(_, prefix)| *prefix > 0) {
        // Step down from the top of the subnet with an odd stride: routers and DHCP pools use the
        // low addresses.
        let candidates = (1..64_u32).map(|step| member(address, prefix, step));
        let good: Vec<IpAddr> =
            candidates.flatten().filter(|one| !taken(one) && !asked(one)).collect();
        let before = found.len();
        for address in good {
            if found.len() - before < FREE && !found.contains(&address) {
                found.push(address);
            }
        }
    }
    found.truncate(2 * FREE);
    found
}

/// Candidate number `step` in the subnet of `address`; `None` for the subnet's first or last
/// address.
fn member(address: IpAddr, prefix: u8, step: u32) -> Option<IpAddr> {
    match address {
        IpAddr::V4(v4) => {
            let hosts = subnet_v4(v4, prefix).hostmask().to_bits();
            let host = hosts.checked_sub(step.wrapping_mul(37) & hosts)?;
            let whole = host != 0 && host != hosts;
            whole.then(|| Ipv4Addr::from(u32::from(v4) & !hosts | host).into())
        }
        IpAddr::V6(v6) => {
            let hosts = u128::MAX.checked_shr(prefix.into()).unwrap_or(0);
            let host = 0x4c61_7469_646f_0000_u128 | u128::from(step);
            let whole = hosts > u128::from(u32::MAX);
            whole.then(|| std::net::Ipv6Addr::from(u128::from(v6) & !hosts | host & hosts).into())
        }
    }
}

/// Opens a socket that receives only replies about these addresses.
fn open(index: u32, questions: &[AddressProbe]) -> io::Result<packet::PacketSocket> {
    neighbour_query::listen(index, &Vec::from_iter(questions.iter().map(|it| it.address)))
}
