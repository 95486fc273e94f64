//! The routes, rules and marks that send traffic through the selected uplink.
//!
//! No rule overrides the system's default route while that already uses the selected uplink. So in
//! normal operation a crash leaves no rule that could later conflict with DHCP or a VPN.
use super::local_route::{NetSnapshot, contains, has_strict_rp_filter};
use super::scheduler::{UplinkLoop, UplinkSlot};
use latido_api::UplinkState;
use latido_messages::{Message, msg};
use latido_platform::netlink::{Interface, NetlinkResult, NetlinkSocket, TableRoute};
use latido_platform::uplink_replies::{ReplyMarks, UplinkEntrance};
use latido_platform::uplink_routes::{self, USED, UplinkRules};
use std::net::Ipv4Addr;
use std::time::Instant;

/// Lifetime of our IPv6 routes, in seconds. Routers and prefixes may change after a crash.
const LIFETIME: u32 = 60;
/// A route is renewed when it has fewer seconds left than this.
const RENEW_BELOW: u32 = 45;
/// The workaround for a strict rp_filter needs one rule per route, so it is skipped on interfaces
/// with more routes than this.
const RP_FILTER_ROUTES_MAX: usize = 32;

/// A routing change that the kernel may refuse.
#[derive(Clone, Copy)]
enum RoutingStep {
    Tables,
    Choice,
    Marks,
}

/// The reply marks, and the routing problems to report.
#[derive(Default)]
pub(super) struct UplinkRouter {
    marks: ReplyMarks,
    /// The kernel's error, if any, for each [`RoutingStep`].
    pub(super) refused: [Option<Message>; 3],
    /// Notes for the status about other influences on routing, such as a VPN.
    pub(super) notes: Vec<Message>,
}

impl UplinkRouter {
    /// Stores the error of a step, and logs it if it is new.
    fn set_error(&mut self, step: RoutingStep, why: Option<Message>) {
        let known = &mut self.refused[step as usize];
        if let Some(why) = why.as_ref().filter(|why| known.as_ref() != Some(*why)) {
            println!("{why}");
        }
        *known = why;
    }
}

fn cannot_switch(result: NetlinkResult<()>) -> Option<Message> {
    result.err().map(|why| msg!(uplink_cannot_switch, why = why.message()))
}

/// Makes `wanted` our only route of one address family in a table.
fn set_route(
    socket: &mut NetlinkSocket,
    snapshot: &NetSnapshot,
    (table, ipv4): (u32, bool),
    wanted: Option<&TableRoute>,
) -> NetlinkResult<()> {
    let lasts = |found: &TableRoute| found.seconds_left().is_none_or(|left| left >= RENEW_BELOW);
    match (snapshot.our_route(table, ipv4), wanted) {
        (Some(found), Some(wanted)) if found.is_like(wanted) && lasts(found) => Ok(()),
        (_, Some(wanted)) if ipv4 => socket.replace_route(&wanted.moved(table)),
        (found, Some(wanted)) => {
            // Delete the old route first if only one has a gateway: IPv6 would not replace it.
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
            true => self.next_hop.as_ref().map(|next_hop| &next_hop.route),
            false => self.next_hop6.as_ref().map(|next_hop| &next_hop.route),
        }
    }
}

/// Whether the main table's default route has the same next hop as `route`.
fn is_system_default(snapshot: &NetSnapshot, route: &TableRoute) -> bool {
    let best = snapshot.best_defaults(route.to().0.is_ipv4());
    !best.is_empty() && best.iter().all(|best| best.leads_like(route))
}

impl UplinkLoop {
    /// Updates the next hop and the routing table of each uplink.
    pub(super) fn refresh(&mut self) {
        let result = self.update_tables();
        self.router.set_error(RoutingStep::Tables, cannot_switch(result));
    }

    fn is_shared(&self, number: usize) -> bool {
        let interface = &self.slots[number].uplink.interface;
        self.slots.iter().filter(|slot| slot.uplink.interface == *interface).count() > 1
    }

    fn update_tables(&mut self) -> NetlinkResult<()> {
        let snapshot = NetSnapshot::read(&mut self.socket)?;
        let (now, mut result) = (Instant::now(), Ok(()));
        for number in 0..self.slots.len() {
            let shared = self.is_shared(number);
            let (slot, socket) = (&mut self.slots[number], &mut self.socket);
            slot.set_next_hop(snapshot.next_hop(socket, &slot.uplink), now);
            let link = socket.link(&slot.uplink.interface)?;
            slot.next_hop6 = link.and_then(|link| snapshot.next_hop6(&link, &slot.uplink, shared));
            for ipv4 in [true, false] {
                let table = (uplink_routes::table(number), ipv4);
                result = result.and(set_route(socket, &snapshot, table, slot.route(ipv4)));
            }
        }
        result
    }

    /// Routes traffic through the selected uplink.
    pub(super) fn apply_routes(&mut self) {
        let result = NetSnapshot::read(&mut self.socket).and_then(|snapshot| {
            self.router.notes.clear();
            let entrances = self.entrances(&snapshot);
            let ipv4 = self.apply_ipv4(&snapshot, &entrances);
            let ipv6 = self.apply_ipv6(&snapshot, &entrances);
            let marked = self.router.marks.keep(&mut self.socket, &entrances);
            let why = marked.err().map(|why| msg!(uplink_no_reply_marks, why));
            self.router.set_error(RoutingStep::Marks, why);
            ipv4.and(ipv6)
        });
        self.router.set_error(RoutingStep::Choice, cannot_switch(result));
        self.slots.iter_mut().for_each(|slot| slot.check_rp_filter(&mut self.socket));
    }

    /// The interface of the system's default route, unless it belongs to an uplink.
    fn foreign_default(&mut self, snapshot: &NetSnapshot, ipv4: bool) -> Option<Interface> {
        let index = snapshot.best_defaults(ipv4).first()?.index()?;
        let link = self.socket.link_by_index(index).ok()??;
        self.slots.iter().all(|slot| slot.uplink.interface != link.name).then_some(link)
    }

    /// Applies the IPv4 selection. If all uplinks are down, the last route stays because the probes
    /// may be wrong, unless the system has a default route through another interface.
    fn apply_ipv4(&mut self, snapshot: &NetSnapshot, all: &[UplinkEntrance]) -> NetlinkResult<()> {
        let other = self.foreign_default(snapshot, true);
        let is_known = |found: &&TableRoute| {
            self.slots.iter().filter_map(|slot| slot.route(true)).any(|it| it.is_like(found))
        };
        let found = snapshot.our_route(USED, true);
        let wanted = match self.used.map(|used| &self.slots[used]) {
            _ if self.are_all_down() && other.is_some() => None,
            // Leave the system's routes alone until the first probe result.
            Some(slot) if found.is_none() && slot.health.state == UplinkState::Unknown => None,
            // Fall back to the existing route only if its uplink is still configured.
            slot => slot.and_then(|slot| slot.route(true)).or(found.filter(is_known)),
        };
        let route_result = set_route(&mut self.socket, snapshot, (USED, true), wanted);
        let is_vpn = other.as_ref().is_some_and(Interface::may_be_vpn);
        let overrides =
            !is_vpn && wanted.is_some_and(|wanted| !is_system_default(snapshot, wanted));
        self.router.notes.extend(other.map(|link| match is_vpn {
            true => msg!(uplink_vpn_first, name = link.name),
            false => msg!(uplink_route_overridden, name = link.name),
        }));
        let rules = self.rules(snapshot, (true, overrides), all);
        route_result.and(uplink_routes::set_family_rules(&mut self.socket, &rules, true, overrides))
    }

    /// IPv6 follows the IPv4 selection, unless its default route uses none of the uplinks.
    fn apply_ipv6(&mut self, snapshot: &NetSnapshot, all: &[UplinkEntrance]) -> NetlinkResult<()> {
        let wanted = match self.foreign_default(snapshot, false) {
            Some(_) => None,
            None => self.choose_ipv6(snapshot),
        };
        let route_result = set_route(&mut self.socket, snapshot, (USED, false), wanted.as_ref());
        // On a shared interface the source address matters, too.
        let overrides = wanted.is_some_and(|it| {
            let best = snapshot.best_defaults(false);
            let is_source_kept =
                it.source().is_none() || best.iter().all(|it| it.source().is_some());
            !(is_system_default(snapshot, &it) && is_source_kept)
        });
        let rules = self.rules(snapshot, (false, overrides), all);
        route_result.and(uplink_routes::set_family_rules(
            &mut self.socket,
            &rules,
            false,
            overrides,
        ))
    }

    fn choose_ipv6(&mut self, snapshot: &NetSnapshot) -> Option<TableRoute> {
        let mut unsure = false;
        for (number, slot) in self.slots.iter().enumerate() {
            let has_router = |index| snapshot.own_default(index, false, None).is_some();
            if self.is_shared(number)
                && slot.uplink.gateway6.is_none()
                && slot.next_hop.as_ref().is_some_and(|next_hop| has_router(next_hop.index))
            {
                let (name, interface) = (&slot.uplink.name, &slot.uplink.interface);
                self.router.notes.push(msg!(uplink_ipv6_shared, name, interface));
                unsure |= self.used == Some(number);
            }
        }
        let slot = &self.slots[self.used?];
        match slot.health.state {
            UplinkState::Unknown => return snapshot.our_route(USED, false).cloned(),
            UplinkState::Down => return None,
            UplinkState::Up if unsure || slot.next_hop6.is_some() => {
                return slot.route(false).cloned();
            }
            UplinkState::Up => {}
        }
        let used = &slot.uplink.name;
        let with_ipv6 = self.order().into_iter().map(|number| &self.slots[number]);
        let mut with_ipv6 = with_ipv6.filter(|slot| slot.next_hop6.is_some());
        if let Some(other) = with_ipv6.find(|slot| slot.health.state != UplinkState::Down) {
            self.router.notes.push(msg!(uplink_ipv6_by, name = other.uplink.name, used));
            return other.route(false).cloned();
        }
        // Reject IPv6: the system's route uses a dead uplink, where connections would time out.
        snapshot.best_defaults(false).first()?.index()?;
        self.router.notes.push(msg!(uplink_ipv6_refused, used));
        Some(TableRoute::unreachable6())
    }

    /// The policy rules of each uplink for one address family. Uplinks in the same subnet get no
    /// source rule, because the source address does not distinguish them.
    fn rules(
        &self,
        snapshot: &NetSnapshot,
        (ipv4, overrides): (bool, bool),
        entrances: &[UplinkEntrance],
    ) -> Vec<UplinkRules> {
        let network = |slot: &UplinkSlot| slot.next_hop.as_ref().map(|next_hop| next_hop.network);
        let networks6 =
            |slot: &UplinkSlot| slot.next_hop6.clone().map(|next_hop| next_hop.networks);
        let overlap = |one: (Ipv4Addr, u8), other: (Ipv4Addr, u8)| {
            contains((one.0, one.1.min(other.1)), other.0)
        };
        let rules_of = |(number, slot): (usize, &UplinkSlot)| {
            let Some(route) = slot.route(ipv4) else { return UplinkRules::default() };
            if !overrides && is_system_default(snapshot, route) {
                return UplinkRules::default();
            }
            let others = self.slots.iter().enumerate().filter(|(other, _)| *other != number);
            let others = others.map(|(_, other)| other);
            // After an `unreachable` route the kernel picks a source address and repeats the
            // lookup, which must not match a dead uplink.
            let answers = slot.uplink.policy && slot.health.state != UplinkState::Down;
            let mut own6 = networks6(slot).filter(|_| answers).unwrap_or_default();
            own6.retain(|own| others.clone().filter_map(networks6).all(|it| !it.contains(own)));
            UplinkRules {
                network: network(slot)
                    .filter(|own| others.filter_map(network).all(|other| !overlap(*own, other))),
                // Without a rule for the return path, a strict rp_filter drops probe replies.
                only_to: match slot.uplink.policy {
                    true => Vec::new(),
                    // The address of the HTTP target is not known in advance.
                    false
                        if slot.uplink.http.is_some()
                            && has_strict_rp_filter(&slot.uplink.interface) =>
                    {
                        Vec::new()
                    }
                    false => slot.uplink.targets.iter().chain(&slot.uplink.dns).copied().collect(),
                },
                networks6: own6,
                forwards: entrances.iter().any(|entrance| entrance.uplink == number),
            }
        };
        self.slots.iter().enumerate().map(rules_of).collect()
    }

    /// The uplinks from which this machine forwards connections.
    fn entrances(&mut self, snapshot: &NetSnapshot) -> Vec<UplinkEntrance> {
        let mut all = Vec::new();
        for position in 0..self.slots.len() {
            let shared = self.is_shared(position);
            let slot = &mut self.slots[position];
            let interface = &slot.uplink.interface;
            let Some(next_hop) = slot.next_hop.as_ref().filter(|_| slot.uplink.policy) else {
                continue;
            };
            if !forwards(interface) {
                continue;
            }
            if let Some(router) = next_hop.gateway.filter(|_| shared) {
                let mac = self.socket.neighbour_mac(next_hop.index, router.into());
                slot.router_mac = mac.ok().flatten().or(slot.router_mac);
            }
            if shared && slot.router_mac.is_none() {
                continue;
            }
            let near =
                has_strict_rp_filter(interface).then(|| snapshot.routed_networks(next_hop.index));
            let strict = near.filter(|near| near.len() <= RP_FILTER_ROUTES_MAX);
            all.push(UplinkEntrance {
                uplink: position,
                index: next_hop.index,
                router: slot.router_mac,
                strict,
            });
        }
        all
    }
}

/// Whether IPv4 or IPv6 forwarding is enabled for an interface.
fn forwards(interface: &str) -> bool {
    [format!("ipv4/conf/{interface}"), "ipv6/conf/all".to_owned()].iter().any(|conf| {
        let text = std::fs::read_to_string(format!("/proc/sys/net/{conf}/forwarding"));
        text.is_ok_and(|text| text.trim() != "0")
    })
}
