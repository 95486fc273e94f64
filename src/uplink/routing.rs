//! The routes, rules and marks that put the choice of an uplink into force.
//!
//! Wherever the machine's own default route already leads the right way, no rule stands in front of
//! it. So in normal operation a crash leaves nothing that DHCP or a VPN could make wrong.
use super::local_route::{NetSnapshot, contains, is_strict};
use super::scheduler::{UplinkLoop, UplinkSlot};
use latido_api::UplinkState;
use latido_messages::{Message, msg};
use latido_platform::netlink::{Interface, NetlinkResult, NetlinkSocket, TableRoute};
use latido_platform::uplink_replies::{ReplyMarks, UplinkEntrance};
use latido_platform::uplink_routes::{self, USED, UplinkRules};
use std::net::Ipv4Addr;
use std::time::Instant;

/// Seconds that our IPv6 routes live, since routers and prefixes change without us.
const LIFETIME: u32 = 60;
/// They are renewed when they have fewer left.
const RENEW: u32 = 45;
/// With more routes by one interface, a strict filter gets no help: each takes a rule.
const NEAR_MAX: usize = 32;

/// What the kernel may refuse.
#[derive(Clone, Copy)]
enum RoutingStep {
    Tables,
    Choice,
    Marks,
}

/// What is known of the routing.
#[derive(Default)]
pub(super) struct UplinkRouter {
    marks: ReplyMarks,
    /// Why the kernel refuses each [`RoutingStep`].
    pub(super) refused: [Option<Message>; 3],
    /// What else decides where packets go.
    pub(super) notes: Vec<Message>,
}

impl UplinkRouter {
    /// Says a new refusal once.
    fn note(&mut self, step: RoutingStep, why: Option<Message>) {
        let known = &mut self.refused[step as usize];
        if let Some(why) = why.as_ref().filter(|why| known.as_ref() != Some(*why)) {
            println!("{why}");
        }
        *known = why;
    }
}

fn cannot_switch(result: NetlinkResult<()>) -> Option<Message> {
    result.err().map(|why| msg!(uplink_cannot_switch, why = why.to_string()))
}

/// Has `wanted` as our only route of one family in a table.
fn put(
    socket: &mut NetlinkSocket,
    machine: &NetSnapshot,
    (table, ipv4): (u32, bool),
    wanted: Option<&TableRoute>,
) -> NetlinkResult<()> {
    let lasts = |found: &TableRoute| found.seconds_left().is_none_or(|left| left >= RENEW);
    match (machine.ours(table, ipv4), wanted) {
        (Some(found), Some(wanted)) if found.is_like(wanted) && lasts(found) => Ok(()),
        (_, Some(wanted)) if ipv4 => socket.replace_route(&wanted.moved(table)),
        (found, Some(wanted)) => {
            // The kernel replaces an IPv6 route that has a router only by another such one.
            let has_router = wanted.gateway().is_some();
            if let Some(found) = found.filter(|found| found.gateway().is_some() != has_router) {
                socket.delete_route(found)?;
            }
            socket.replace_route(&wanted.moved(table).expiring(LIFETIME))
        }
        (Some(found), None) => socket.delete_route(found).map(drop),
        (None, None) => Ok(()),
    }
}

impl UplinkSlot {
    fn route(&self, ipv4: bool) -> Option<&TableRoute> {
        match ipv4 {
            true => self.place.as_ref().map(|place| &place.route),
            false => self.place6.as_ref().map(|place| &place.route),
        }
    }
}

/// Whether the main table's default route leads exactly this way.
fn is_machines(machine: &NetSnapshot, route: &TableRoute) -> bool {
    let best = machine.best_defaults(route.to().0.is_ipv4());
    !best.is_empty() && best.iter().all(|best| best.leads_like(route))
}

impl UplinkLoop {
    /// Finds where each uplink begins now, and keeps its table.
    pub(super) fn look(&mut self) {
        let result = self.keep_tables();
        self.router.note(RoutingStep::Tables, cannot_switch(result));
    }

    fn is_shared(&self, number: usize) -> bool {
        let interface = &self.lines[number].uplink.interface;
        self.lines.iter().filter(|line| line.uplink.interface == *interface).count() > 1
    }

    fn keep_tables(&mut self) -> NetlinkResult<()> {
        let machine = NetSnapshot::look(&mut self.socket)?;
        let (now, mut result) = (Instant::now(), Ok(()));
        for number in 0..self.lines.len() {
            let shared = self.is_shared(number);
            let (line, socket) = (&mut self.lines[number], &mut self.socket);
            line.set_place(machine.place(socket, &line.uplink), now);
            let link = socket.link(&line.uplink.interface)?;
            line.place6 = link.and_then(|link| machine.place6(&link, &line.uplink, shared));
            for ipv4 in [true, false] {
                let table = (uplink_routes::table(number), ipv4);
                result = result.and(put(socket, &machine, table, line.route(ipv4)));
            }
        }
        result
    }

    /// Puts the route of the chosen uplink into force.
    pub(super) fn steer(&mut self) {
        let result = NetSnapshot::look(&mut self.socket).and_then(|machine| {
            self.router.notes.clear();
            let entrances = self.entrances(&machine);
            let ipv4 = self.steer_ipv4(&machine, &entrances);
            let ipv6 = self.steer_ipv6(&machine, &entrances);
            let marked = self.router.marks.keep(&mut self.socket, &entrances);
            let why = marked.err().map(|why| msg!(uplink_no_reply_marks, why = why.to_string()));
            self.router.note(RoutingStep::Marks, why);
            ipv4.and(ipv6)
        });
        self.router.note(RoutingStep::Choice, cannot_switch(result));
        self.lines.iter_mut().for_each(|line| line.listen(&mut self.socket));
    }

    /// The interface of the machine's own default route, if no uplink has it.
    fn other_way(&mut self, machine: &NetSnapshot, ipv4: bool) -> Option<Interface> {
        let index = machine.best_defaults(ipv4).first()?.index()?;
        let link = self.socket.link_by_index(index).ok()??;
        self.lines.iter().all(|line| line.uplink.interface != link.name).then_some(link)
    }

    /// Where all uplinks are down the last one stays, since they may only seem to be, unless the
    /// machine has a way of its own.
    fn steer_ipv4(&mut self, machine: &NetSnapshot, all: &[UplinkEntrance]) -> NetlinkResult<()> {
        let other = self.other_way(machine, true);
        let is_known = |found: &&TableRoute| {
            self.lines.iter().filter_map(|line| line.route(true)).any(|it| it.is_like(found))
        };
        let found = machine.ours(USED, true);
        let wanted = match self.used.map(|used| &self.lines[used]) {
            _ if self.is_lost() && other.is_some() => None,
            // Before anything has answered the machine's own routes decide.
            Some(line) if found.is_none() && line.standing.state == UplinkState::Unknown => None,
            // What is found may be that of an uplink that the configuration does not have any more.
            line => line.and_then(|line| line.route(true)).or(found.filter(is_known)),
        };
        let put = put(&mut self.socket, machine, (USED, true), wanted);
        let is_vpn = other.as_ref().is_some_and(Interface::may_be_vpn);
        let steers = !is_vpn && wanted.is_some_and(|wanted| !is_machines(machine, wanted));
        self.router.notes.extend(other.map(|link| match is_vpn {
            true => msg!(uplink_vpn_first, name = link.name),
            false => msg!(uplink_route_overridden, name = link.name),
        }));
        let needs = self.needs(machine, (true, steers), all);
        put.and(uplink_routes::set_family_rules(&mut self.socket, &needs, true, steers))
    }

    /// IPv6 follows the verdict of IPv4, unless its default route leads by no uplink at all.
    fn steer_ipv6(&mut self, machine: &NetSnapshot, all: &[UplinkEntrance]) -> NetlinkResult<()> {
        let wanted = match self.other_way(machine, false) {
            Some(_) => None,
            None => self.choose_ipv6(machine),
        };
        let put = put(&mut self.socket, machine, (USED, false), wanted.as_ref());
        // On a shared interface the source address matters, too.
        let steers = wanted.is_some_and(|it| {
            let best = machine.best_defaults(false);
            let is_source_kept =
                it.source().is_none() || best.iter().all(|it| it.source().is_some());
            !(is_machines(machine, &it) && is_source_kept)
        });
        let needs = self.needs(machine, (false, steers), all);
        put.and(uplink_routes::set_family_rules(&mut self.socket, &needs, false, steers))
    }

    fn choose_ipv6(&mut self, machine: &NetSnapshot) -> Option<TableRoute> {
        let mut unsure = false;
        for (number, line) in self.lines.iter().enumerate() {
            let has_router = |index| machine.own_default(index, false, None).is_some();
            if self.is_shared(number)
                && line.uplink.gateway6.is_none()
                && line.place.as_ref().is_some_and(|place| has_router(place.index))
            {
                let (name, interface) = (&line.uplink.name, &line.uplink.interface);
                self.router.notes.push(msg!(uplink_ipv6_shared, name, interface));
                unsure |= self.used == Some(number);
            }
        }
        let line = &self.lines[self.used?];
        match line.standing.state {
            UplinkState::Unknown => return machine.ours(USED, false).cloned(),
            UplinkState::Down => return None,
            UplinkState::Up if unsure || line.place6.is_some() => {
                return line.route(false).cloned();
            }
            UplinkState::Up => {}
        }
        let used = &line.uplink.name;
        let with_ipv6 = self.order().into_iter().map(|number| &self.lines[number]);
        let mut with_ipv6 = with_ipv6.filter(|line| line.place6.is_some());
        if let Some(other) = with_ipv6.find(|line| line.standing.state != UplinkState::Down) {
            self.router.notes.push(msg!(uplink_ipv6_by, name = other.uplink.name, used));
            return other.route(false).cloned();
        }
        // The machine's own route leads to a dead line, where each connection would time out.
        machine.best_defaults(false).first()?.index()?;
        self.router.notes.push(msg!(uplink_ipv6_refused, used));
        Some(TableRoute::unreachable6())
    }

    /// What each uplink needs of the rules of one family. Two uplinks in one network cannot be told
    /// apart by the address that a packet comes from.
    fn needs(
        &self,
        machine: &NetSnapshot,
        (ipv4, steers): (bool, bool),
        entrances: &[UplinkEntrance],
    ) -> Vec<UplinkRules> {
        let network = |line: &UplinkSlot| line.place.as_ref().map(|place| place.network);
        let networks6 = |line: &UplinkSlot| line.place6.clone().map(|place| place.networks);
        let overlap = |one: (Ipv4Addr, u8), other: (Ipv4Addr, u8)| {
            contains((one.0, one.1.min(other.1)), other.0)
        };
        let need = |(number, line): (usize, &UplinkSlot)| {
            let Some(route) = line.route(ipv4) else { return UplinkRules::default() };
            if !steers && is_machines(machine, route) {
                return UplinkRules::default();
            }
            let others = self.lines.iter().enumerate().filter(|(other, _)| *other != number);
            let others = others.map(|(_, other)| other);
            // After a refusal the kernel picks a source and looks again: it must find no dead line.
            let answers = line.uplink.policy && line.standing.state != UplinkState::Down;
            let mut own6 = networks6(line).filter(|_| answers).unwrap_or_default();
            own6.retain(|own| others.clone().filter_map(networks6).all(|it| !it.contains(own)));
            UplinkRules {
                network: network(line)
                    .filter(|own| others.filter_map(network).all(|other| !overlap(*own, other))),
                // A strict rp_filter drops the answers to our probes where no rule leads back.
                only_to: match line.uplink.policy {
                    true => Vec::new(),
                    // The page may have any address.
                    false if line.uplink.http.is_some() && is_strict(&line.uplink.interface) => {
                        Vec::new()
                    }
                    false => line.uplink.targets.iter().chain(&line.uplink.dns).copied().collect(),
                },
                networks6: own6,
                forwards: entrances.iter().any(|entrance| entrance.way == number),
            }
        };
        self.lines.iter().enumerate().map(need).collect()
    }

    /// The uplinks from which this machine forwards connections.
    fn entrances(&mut self, machine: &NetSnapshot) -> Vec<UplinkEntrance> {
        let mut all = Vec::new();
        for way in 0..self.lines.len() {
            let shared = self.is_shared(way);
            let line = &mut self.lines[way];
            let interface = &line.uplink.interface;
            let Some(place) = line.place.as_ref().filter(|_| line.uplink.policy) else { continue };
            if !forwards(interface) {
                continue;
            }
            if let Some(router) = place.gateway.filter(|_| shared) {
                let mac = self.socket.neighbour_mac(place.index, router.into());
                line.router_mac = mac.ok().flatten().or(line.router_mac);
            }
            if shared && line.router_mac.is_none() {
                continue;
            }
            let near = is_strict(interface).then(|| machine.near(place.index));
            let strict = near.filter(|near| near.len() <= NEAR_MAX);
            all.push(UplinkEntrance { way, index: place.index, router: line.router_mac, strict });
        }
        all
    }
}

/// Whether this machine forwards what comes in by an interface, in either address family.
fn forwards(interface: &str) -> bool {
    [format!("ipv4/conf/{interface}"), "ipv6/conf/all".to_owned()].iter().any(|place| {
        let text = std::fs::read_to_string(format!("/proc/sys/net/{place}/forwarding"));
        text.is_ok_and(|text| text.trim() != "0")
    })
}
