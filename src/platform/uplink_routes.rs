//! Routing of this machine's Internet traffic through one of several routers, without changing the
//! existing routes.
//!
//! As wg-quick(8) does it: rules before that of the main table look there for everything but the
//! default route, and then into a table that has nothing else. To change the way is to replace that
//! one route, which the kernel does at once. Each way has a table of its own, too: for packets with
//! its marks, and for those that come from an address in its network.
//!
//! The rules have the priority right before the main table's and stand behind those that have it
//! already, so that a VPN's come first. Rules and routes bear this program's number
//! (`ip rule show protocol 76`), and outlive it: whoever comes next finds them by it.
use super::netlink::{NetlinkResult, NetlinkSocket, RoutingRule, TableRoute};
use crate::sort::SharedSort;
use std::net::{Ipv4Addr, Ipv6Addr};

/// The table with the default route in use.
pub const USED: u32 = 7600;
/// More ways than these have no table.
pub const WAYS_MAX: usize = 8;
/// Right before the main table's rule, which has 32766.
const PRIORITY: u32 = 32765;
/// The mark of the first way's forwarded replies.
const REPLIES: u32 = 7611;

/// What a way needs of the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UplinkRules {
    /// What comes from this network (address, prefix length) leaves by this way.
    pub network: Option<(Ipv4Addr, u8)>,
    /// But only if it goes to one of these; empty: wherever it goes.
    pub only_to: Vec<Ipv4Addr>,
    /// What comes from these IPv6 networks leaves by this way.
    pub networks6: Vec<(Ipv6Addr, u8)>,
    /// The replies of forwarded connections that have its [`reply_mark`] leave by this way.
    pub forwards: bool,
}

/// The table of the way with this number, from 0; it is the mark of its probes, too.
pub fn table(way: usize) -> u32 {
    // There are no more than a handful.
    USED + 1 + way as u32
}

/// The mark of the forwarded connections that came in by the way with this number.
pub fn reply_mark(way: usize) -> u32 {
    REPLIES + way as u32
}

/// The rules for these ways, in the order in which they count.
fn rules(ways: &[UplinkRules], ipv4: bool, steers: bool) -> Vec<RoutingRule> {
    let to_table = |table| RoutingRule { ipv6: !ipv4, ..RoutingRule::new(PRIORITY, table) };
    let marked = |mark, way| RoutingRule { mark: Some(mark), ..to_table(table(way)) };
    let mut rules: Vec<RoutingRule> = Vec::new();
    if ipv4 {
        rules.extend((0..ways.len()).map(|way| marked(table(way), way)));
    }
    // `wg-quick down` removes each rule like this one that is "from all". No packet has this mark.
    let all = RoutingRule { mark: Some(USED), inverted: true, ..to_table(TableRoute::MAIN) };
    rules.push(RoutingRule { longer_than: Some(0), ..all });
    let forwarding = ways.iter().enumerate().filter(|(_, way)| way.forwards);
    rules.extend(forwarding.map(|(way, _)| marked(reply_mark(way), way)));
    for (number, way) in ways.iter().enumerate() {
        let own = RoutingRule { own: true, ..to_table(table(number)) };
        let rule = RoutingRule { from: way.network, ..own };
        if !ipv4 {
            rules.extend(way.networks6.iter().map(|it| RoutingRule { from6: Some(*it), ..own }));
        } else if way.network.is_some() && way.only_to.is_empty() {
            rules.push(rule);
        } else if way.network.is_some() {
            rules.extend(way.only_to.iter().map(|to| RoutingRule { to: Some((*to, 32)), ..rule }));
        }
    }
    rules.extend(steers.then(|| to_table(USED)));
    if rules.len() == 1 {
        // The main table decides everything anyway.
        rules.clear();
    }
    rules
}

/// Rules for packets that somebody else's rule sends to the main table by their mark, as Tailscale
/// does with its own. They would never reach our rules, and stay on a dead line.
fn for_marked(others: &[RoutingRule]) -> Vec<RoutingRule> {
    let skips_ours = |rule: &&RoutingRule| {
        let whole = rule.table == TableRoute::MAIN && rule.longer_than.is_none();
        whole && rule.mark.is_some() && !rule.inverted && (2..=PRIORITY).contains(&rule.priority)
    };
    let pair = |rule: &RoutingRule| {
        let before = RoutingRule { priority: rule.priority - 1, ..*rule };
        [RoutingRule { longer_than: Some(0), ..before }, RoutingRule { table: USED, ..before }]
    };
    others.iter().filter(skips_ours).flat_map(pair).collect()
}

/// Has the IPv4 rules for these ways, and no others. What is there already stays.
///
/// # Errors
/// The kernel's.
pub fn set_rules(socket: &mut NetlinkSocket, ways: &[UplinkRules]) -> NetlinkResult<()> {
    set_family_rules(socket, ways, true, true)
}

/// The same for either address family. `steers`: the table [`USED`] decides instead of the main
/// table's default route.
///
/// # Errors
/// The kernel's.
pub fn set_family_rules(
    socket: &mut NetlinkSocket,
    ways: &[UplinkRules],
    ipv4: bool,
    steers: bool,
) -> NetlinkResult<()> {
    let (mut found, others) = socket.rules(ipv4)?;
    found.retain(|rule| rule.table != super::uplink_replies::NOTES);
    let mut wanted = if steers { for_marked(&others) } else { Vec::new() };
    wanted.extend(rules(ways, ipv4, steers));
    if wanted == found {
        return Ok(());
    }
    // The new ones stand behind the old ones, and count as soon as those go: no packet finds none.
    wanted.iter().try_for_each(|rule| socket.add_rule(rule))?;
    // Those for all packets first, and last those that keep this machine's networks from the rest.
    found.shared_sort_by_key(|rule| (rule.longer_than.is_some(), rule.table != USED));
    found.iter().try_for_each(|rule| socket.delete_rule(rule).map(drop))
}

/// The IPv4 route of the way that is used; `None`: none was chosen.
///
/// # Errors
/// The kernel's.
pub fn used(socket: &mut NetlinkSocket) -> NetlinkResult<Option<TableRoute>> {
    Ok(socket.routes(true)?.into_iter().find(|route| route.is_ours() && route.table() == USED))
}

/// Has packets leave by this default route from now on.
///
/// # Errors
/// The kernel's: `NETUNREACH` for a gateway that is on no network of its interface.
pub fn use_route(socket: &mut NetlinkSocket, route: &TableRoute) -> NetlinkResult<()> {
    socket.replace_route(&route.moved(USED))
}

/// Gives a way its default route; `None`: it has none in either address family.
///
/// # Errors
/// As [`use_route`].
pub fn set_route(
    socket: &mut NetlinkSocket,
    way: usize,
    route: Option<&TableRoute>,
) -> NetlinkResult<()> {
    match route {
        Some(route) => socket.replace_route(&route.moved(table(way))),
        None => clear(socket, table(way)..=table(way)).map(drop),
    }
}

/// Removes our routes in these tables. True: there were some.
fn clear(socket: &mut NetlinkSocket, tables: std::ops::RangeInclusive<u32>) -> NetlinkResult<bool> {
    let mut routes = socket.routes(true)?;
    routes.extend(socket.routes(false)?);
    routes.retain(|route| route.is_ours() && tables.contains(&route.table()));
    routes.iter().try_for_each(|route| socket.delete_route(route).map(drop))?;
    Ok(!routes.is_empty())
}

/// Removes everything: the machine's own routes decide again. True: there was something.
///
/// # Errors
/// The kernel's.
pub fn remove(socket: &mut NetlinkSocket) -> NetlinkResult<bool> {
    // The routes first: without them no rule has any effect.
    let routes = clear(socket, USED..=table(WAYS_MAX))?;
    let marks = super::uplink_replies::remove(socket);
    let mut rules = socket.rules(true)?.0;
    rules.extend(socket.rules(false)?.0);
    rules.iter().try_for_each(|rule| socket.delete_rule(rule).map(drop))?;
    marks.map(|()| routes || !rules.is_empty())
}
