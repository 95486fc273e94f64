//! Routing of this machine's Internet traffic through one of several routers, without changing the
//! existing routes.
//!
//! As in wg-quick(8), rules ahead of the main table's rule first consult the main table, ignoring
//! its default route, and then a table with only a default route. Switching uplinks replaces that
//! one route, which is atomic. Each uplink also has its own table, for packets with its marks or
//! with a source address in its network.
//!
//! The rules use the priority just before the main table's and follow existing rules of that
//! priority, so that a VPN's rules come first. Rules and routes outlive the process. They carry
//! this program's protocol number (`ip rule show protocol 76`), so the next process can find them.
use super::netlink::{NetlinkResult, NetlinkSocket, RoutingRule, TableRoute};
use std::net::{Ipv4Addr, Ipv6Addr};

/// The routing table that holds the active default route.
pub const USED: u32 = 7600;
/// The maximum number of uplinks that get a table.
pub const WAYS_MAX: usize = 8;
/// The priority of our rules: just before the main table's rule, which has priority 32766.
const PRIORITY: u32 = 32765;
/// The mark of the first uplink's forwarded replies.
const REPLIES: u32 = 7611;

/// The routing rules that an uplink needs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UplinkRules {
    /// Traffic from this network (address, prefix length) uses this uplink.
    pub network: Option<(Ipv4Addr, u8)>,
    /// Limits the `network` rule to these destinations; empty means any destination.
    pub only_to: Vec<Ipv4Addr>,
    /// Traffic from these IPv6 networks uses this uplink.
    pub networks6: Vec<(Ipv6Addr, u8)>,
    /// Whether replies on forwarded connections with its [`reply_mark`] use this uplink.
    pub forwards: bool,
}

/// The table of the uplink with this zero-based index, which is also the mark of its probes.
pub fn table(uplink: usize) -> u32 {
    // The cast is safe: there are only a few uplinks.
    USED + 1 + uplink as u32
}

/// The mark of forwarded connections that arrived on the uplink with this index.
pub fn reply_mark(uplink: usize) -> u32 {
    REPLIES + uplink as u32
}

/// The rules for these uplinks, in evaluation order.
fn rules(uplinks: &[UplinkRules], ipv4: bool, steers: bool) -> Vec<RoutingRule> {
    let to_table = |table| RoutingRule { ipv6: !ipv4, ..RoutingRule::new(PRIORITY, table) };
    let marked = |mark, uplink| RoutingRule { mark: Some(mark), ..to_table(table(uplink)) };
    let mut rules: Vec<RoutingRule> = Vec::new();
    if ipv4 {
        rules.extend((0..uplinks.len()).map(|uplink| marked(table(uplink), uplink)));
    }
    // Match all packets by negating an unused mark: `wg-quick down` would remove a plain "from all"
    // rule of this kind.
    let all = RoutingRule { mark: Some(USED), inverted: true, ..to_table(TableRoute::MAIN) };
    rules.push(RoutingRule { longer_than: Some(0), ..all });
    let forwarding = uplinks.iter().enumerate().filter(|(_, uplink)| uplink.forwards);
    rules.extend(forwarding.map(|(uplink, _)| marked(reply_mark(uplink), uplink)));
    for (number, uplink) in uplinks.iter().enumerate() {
        let own = RoutingRule { own: true, ..to_table(table(number)) };
        let rule = RoutingRule { from: uplink.network, ..own };
        if !ipv4 {
            rules.extend(uplink.networks6.iter().map(|it| RoutingRule { from6: Some(*it), ..own }));
        } else if uplink.network.is_some() && uplink.only_to.is_empty() {
            rules.push(rule);
        } else if uplink.network.is_some() {
            rules.extend(
                uplink.only_to.iter().map(|to| RoutingRule { to: Some((*to, 32)), ..rule }),
            );
        }
    }
    rules.extend(steers.then(|| to_table(USED)));
    if rules.len() == 1 {
        // No rules are needed: the main table decides everything.
        rules.clear();
    }
    rules
}

/// Returns rules for marked packets that another program's rule sends to the main table, as
/// Tailscale does with its own packets. Such packets would otherwise bypass our rules and stay on a
/// failed uplink.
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

/// Replaces our rules of one address family with those for these uplinks, unless they match. If
/// `steers` is set, the table [`USED`] overrides the main table's default route.
///
/// # Errors
/// Any error from the kernel.
pub fn set_family_rules(
    socket: &mut NetlinkSocket,
    uplinks: &[UplinkRules],
    ipv4: bool,
    steers: bool,
) -> NetlinkResult<()> {
    let (mut found, others) = socket.rules(ipv4)?;
    found.retain(|rule| rule.table != super::uplink_replies::STATE_TABLE);
    let mut wanted = if steers { for_marked(&others) } else { Vec::new() };
    wanted.extend(rules(uplinks, ipv4, steers));
    if wanted == found {
        return Ok(());
    }
    // The new rules follow the old ones and take effect once those are deleted, leaving no gap.
    wanted.iter().try_for_each(|rule| socket.add_rule(rule))?;
    // Delete the catch-all rules first, and those that exempt the local networks last.
    found.sort_by_key(|rule| (rule.longer_than.is_some(), rule.table != USED));
    found.iter().try_for_each(|rule| socket.delete_rule(rule).map(drop))
}

/// The IPv4 route of the active uplink, or `None` if none has been selected.
///
/// # Errors
/// Any error from the kernel.
pub fn used(socket: &mut NetlinkSocket) -> NetlinkResult<Option<TableRoute>> {
    Ok(socket.routes(true)?.into_iter().find(|route| route.is_ours() && route.table() == USED))
}

/// Sets an uplink's default route. `None` removes it in both address families.
///
/// # Errors
/// Any error from the kernel: `NETUNREACH` if the gateway is outside its interface's subnets.
pub fn set_route(
    socket: &mut NetlinkSocket,
    uplink: usize,
    route: Option<&TableRoute>,
) -> NetlinkResult<()> {
    match route {
        Some(route) => socket.replace_route(&route.moved(table(uplink))),
        None => clear(socket, table(uplink)..=table(uplink)).map(drop),
    }
}

/// Removes our routes from these tables. Returns true if there were any.
fn clear(socket: &mut NetlinkSocket, tables: std::ops::RangeInclusive<u32>) -> NetlinkResult<bool> {
    let mut routes = socket.routes(true)?;
    routes.extend(socket.routes(false)?);
    routes.retain(|route| route.is_ours() && tables.contains(&route.table()));
    routes.iter().try_for_each(|route| socket.delete_route(route).map(drop))?;
    Ok(!routes.is_empty())
}

/// Removes all our routes and rules, restoring the system's routing. Returns true if any existed.
///
/// # Errors
/// Any error from the kernel.
pub fn remove(socket: &mut NetlinkSocket) -> NetlinkResult<bool> {
    // Remove the routes first: without them the rules have no effect.
    let routes = clear(socket, USED..=table(WAYS_MAX))?;
    let marks = super::uplink_replies::remove(socket);
    let mut rules = socket.rules(true)?.0;
    rules.extend(socket.rules(false)?.0);
    rules.iter().try_for_each(|rule| socket.delete_rule(rule).map(drop))?;
    marks.map(|()| routes || !rules.is_empty())
}
