//! Routing of this machine's Internet traffic through one of several routers, without changing the
//! existing routes.
//!
//! As wg-quick(8) does it: rules before that of the main table look there for everything but the
//! default route, and then into a table that has nothing else. To change the way is to replace that
//! one route, which the kernel does at once. Each way has a table of its own, too: for packets with
//! its mark, which ask what is beyond it, and for those that come from an address in its network.
//!
//! All rules have the priority right before the main table's and stand behind those that have it
//! already, so that a VPN's come first. Rules and routes bear this program's number
//! (`ip rule show protocol 76`), and outlive it: whoever comes next finds them by it. IPv4 only.
use super::netlink::{NetlinkResult, NetlinkSocket, RoutingRule, TableRoute};
use std::net::Ipv4Addr;

/// The table with the default route in use.
const USED: u32 = 7600;
/// More ways than these have no table.
pub const WAYS_MAX: usize = 8;
/// Right before the main table's rule, which has 32766.
const PRIORITY: u32 = 32765;

/// What a way needs of the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UplinkRules {
    /// What comes from this network (address, prefix length) leaves by this way.
    pub network: Option<(Ipv4Addr, u8)>,
    /// But only if it goes to one of these; empty: wherever it goes.
    pub only_to: Vec<Ipv4Addr>,
}

/// The table of the way with this number, from 0; it is the mark of its packets, too.
pub fn table(way: usize) -> u32 {
    // There are no more than a handful.
    USED + 1 + way as u32
}

/// The rules for these ways, in the order in which they count.
fn rules(ways: &[UplinkRules]) -> Vec<RoutingRule> {
    let marked = (0..ways.len()).map(|way| {
        let mark = Some(table(way));
        RoutingRule { mark, ..RoutingRule::new(PRIORITY, table(way)) }
    });
    let known =
        RoutingRule { longer_than: Some(0), ..RoutingRule::new(PRIORITY, TableRoute::MAIN) };
    let mut rules: Vec<RoutingRule> = marked.chain([known]).collect();
    for (number, way) in ways.iter().enumerate() {
        let Some(from) = way.network else { continue };
        let rule = RoutingRule {
            from: Some(from),
            own: true,
            ..RoutingRule::new(PRIORITY, table(number))
        };
        match way.only_to.is_empty() {
            true => rules.push(rule),
            false => {
                let to = way.only_to.iter().map(|to| Some((*to, 32)));
                rules.extend(to.map(|to| RoutingRule { to, ..rule }));
            }
        }
    }
    rules.push(RoutingRule::new(PRIORITY, USED));
    rules
}

/// Has the rules for these ways, and no others. What is there already stays.
///
/// # Errors
/// The kernel's.
pub fn set_rules(socket: &mut NetlinkSocket, ways: &[UplinkRules]) -> NetlinkResult<()> {
    let (wanted, found) = (rules(ways), own(socket)?);
    if wanted == found {
        return Ok(());
    }
    // The new ones stand behind the old ones, and count as soon as those go: no packet finds none.
    wanted.iter().try_for_each(|rule| socket.add_rule(rule))?;
    delete(socket, &found)
}

/// What is there. A kernel before 4.17 does not know whose a rule is: ours are known by their
/// tables, too.
fn own(socket: &mut NetlinkSocket) -> NetlinkResult<Vec<RoutingRule>> {
    let tables = USED..=table(WAYS_MAX);
    let is_ours = |rule: &RoutingRule| {
        let known = rule.table == TableRoute::MAIN && rule.longer_than == Some(0);
        rule.priority == PRIORITY && (known || tables.contains(&rule.table))
    };
    let mut rules = socket.own_rules()?;
    rules.retain(is_ours);
    Ok(rules)
}

/// Backwards: as long as any of them is there, the one that knows this machine's own networks is.
fn delete(socket: &mut NetlinkSocket, rules: &[RoutingRule]) -> NetlinkResult<()> {
    rules.iter().rev().try_for_each(|rule| socket.delete_rule(rule).map(drop))
}

/// The route by which packets leave now; `None`: the machine's own routes decide.
///
/// # Errors
/// The kernel's.
pub fn used(socket: &mut NetlinkSocket) -> NetlinkResult<Option<TableRoute>> {
    Ok(socket.routes(true)?.into_iter().find(is_used))
}

fn is_used(route: &TableRoute) -> bool {
    route.is_ours() && route.table() == USED
}

/// Has packets leave by this default route from now on.
///
/// # Errors
/// The kernel's: `NETUNREACH` for a gateway that is on no network of its interface.
pub fn use_route(socket: &mut NetlinkSocket, route: &TableRoute) -> NetlinkResult<()> {
    socket.replace_route(&route.moved(USED))
}

/// Gives a way its default route; `None`: it has none.
///
/// # Errors
/// As [`use_route`].
pub fn set_route(
    socket: &mut NetlinkSocket,
    way: usize,
    route: Option<&TableRoute>,
) -> NetlinkResult<()> {
    let table = table(way);
    if let Some(route) = route {
        return socket.replace_route(&route.moved(table));
    }
    let all = socket.routes(true)?;
    let old = all.iter().filter(|old| old.is_ours() && old.table() == table);
    old.cloned().collect::<Vec<_>>().iter().try_for_each(|old| socket.delete_route(old).map(drop))
}

/// Removes everything: the machine's own routes decide again. True: there was something.
///
/// # Errors
/// The kernel's.
pub fn remove(socket: &mut NetlinkSocket) -> NetlinkResult<bool> {
    let rules = own(socket)?;
    delete(socket, &rules)?;
    let tables = USED..=table(WAYS_MAX);
    let mut routes = socket.routes(true)?;
    routes.retain(|route| route.is_ours() && tables.contains(&route.table()));
    routes.iter().try_for_each(|route| socket.delete_route(route).map(drop))?;
    Ok(!rules.is_empty() || !routes.is_empty())
}
