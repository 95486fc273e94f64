//! Routing of a forwarded connection's replies through the uplink on which the connection arrived.
//!
//! A reply's address does not identify the uplink, so conntrack must store it. An nftables table
//! marks each forwarded connection that arrives on an uplink, and gives its replies the same mark.
//! A rule in [`uplink_routes`](super::uplink_routes) routes by that mark. Packet and connection
//! marks set by other programs are preserved.
use super::netlink::{
    Ipv4Setting, NetlinkSocket, NftHook, NftRule, NftStep, Nftables, RoutingRule,
};
use super::uplink_routes::reply_mark;
use std::io;
use std::net::IpAddr;

/// The table's name, as in `nft list table inet latido_uplink`.
const TABLE: &str = "latido_uplink";
/// An empty table whose lowest-priority rules only store state. Each rule's mark is the index of an
/// interface whose `src_valid_mark` we set, so that it can be reset after a crash.
pub(super) const STATE_TABLE: u32 = 7610;
const STATE_PRIORITY: u32 = 32768;

/// The interface and router through which an uplink's connections arrive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UplinkEntrance {
    /// The zero-based index of the uplink.
    pub uplink: usize,
    /// The index of the uplink's interface.
    pub index: u32,
    /// The MAC address of the uplink's router, if another uplink shares the interface.
    pub router: Option<[u8; 6]>,
    /// Set if `rp_filter` is strict: the networks on this side of the router. Packets from other
    /// sources are marked too, so that the filter finds their return route.
    pub strict: Option<Vec<(IpAddr, u8)>>,
}

/// The nftables table, as this process has set it.
#[derive(Default)]
pub struct ReplyMarks {
    /// `None` before the first update, when an earlier process may have left rules behind.
    set: Option<Vec<NftRule>>,
    socket: Option<Nftables>,
}

impl ReplyMarks {
    /// Marks the connections of exactly these uplinks. Restores the table if it was removed, as
    /// happens when a firewall reload runs `flush ruleset`.
    ///
    /// # Errors
    /// The kernel reports an error, for example without nftables or conntrack.
    pub fn keep(&mut self, routes: &mut NetlinkSocket, all: &[UplinkEntrance]) -> io::Result<()> {
        let wanted = rules(all);
        let unchanged = self.set.as_ref() == Some(&wanted);
        if wanted.is_empty() {
            if !unchanged {
                remove(routes)?;
            }
        } else {
            let socket = match &mut self.socket {
                Some(socket) => socket,
                none => none.insert(Nftables::open()?),
            };
            if !unchanged || socket.count(TABLE)? != wanted.len() {
                socket.replace(TABLE, &wanted)?;
            }
        }
        self.set = Some(wanted);
        for entrance in all.iter().filter(|entrance| entrance.strict.is_some()) {
            if routes.ipv4_setting(entrance.index, Ipv4Setting::SrcValidMark)? == Some(0) {
                let mark = Some(entrance.index);
                let note = RoutingRule { mark, ..RoutingRule::new(STATE_PRIORITY, STATE_TABLE) };
                if !routes.own_rules()?.contains(&note) {
                    routes.add_rule(&note)?;
                }
                routes.set_ipv4(entrance.index, &[(Ipv4Setting::SrcValidMark, 1)])?;
            }
        }
        Ok(())
    }
}

fn rules(all: &[UplinkEntrance]) -> Vec<NftRule> {
    use NftStep::*;
    let (mut rules, mut for_filter) = (Vec::new(), Vec::new());
    for entrance in all {
        let (mark, came_by) = (reply_mark(entrance.uplink), InputInterface(entrance.index));
        let from: Vec<_> = [came_by].into_iter().chain(entrance.router.map(FromMac)).collect();
        let new = [IsReply(false), HasConnectionMark(0), SetConnectionMark(mark)];
        rules.push((NftHook::Forward, [&from[..], &new].concat()));
        let reply = vec![IsReply(true), HasConnectionMark(mark), HasMark(0), SetMark(mark)];
        rules.push((NftHook::Prerouting, reply));
        let Some(near) = &entrance.strict else { continue };
        for (network, bits) in near {
            let steps = vec![came_by, FromNetwork(*network, *bits), Accept];
            for_filter.push((NftHook::Prerouting, steps));
        }
        for_filter.push((NftHook::Prerouting, [&from[..], &[HasMark(0), SetMark(mark)]].concat()));
    }
    rules.extend(for_filter);
    rules
}

/// Removes the table, and resets the `src_valid_mark` settings that were enabled for it.
pub(super) fn remove(routes: &mut NetlinkSocket) -> super::netlink::NetlinkResult<()> {
    // A kernel without nftables has no table either.
    if let Ok(mut socket) = Nftables::open()
        && socket.count(TABLE).is_ok_and(|rules| rules > 0)
    {
        socket.replace(TABLE, &[])?;
    }
    for note in routes.own_rules()?.iter().filter(|rule| rule.table == STATE_TABLE) {
        if let Some(link) = routes.link_by_index(note.mark.unwrap_or(0)).ok().flatten() {
            routes.set_ipv4(link.index, &[(Ipv4Setting::SrcValidMark, 0)])?;
        }
        routes.delete_rule(note)?;
    }
    Ok(())
}
