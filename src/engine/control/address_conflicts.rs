//! Builder of the reports on other machines that have one of our addresses.
use super::Snapshot;
use super::facts::Facts;
use latido_api::address_conflicts::RivalReport;
use latido_api::report::NodeReport;
use latido_node::reachability::Rival;
use latido_platform::neighbour;
use latido_platform::netlink::NetlinkSocket;

/// The current address conflicts.
pub(super) fn known(nodes: &[NodeReport], snapshot: &Snapshot, facts: &Facts) -> Vec<RivalReport> {
    let heard = nodes.iter().all(|node| node.me || node.is_heard());
    // If the conflicting host may be the peer, report the conflict only while no heartbeats arrive
    // from the peer.
    let lasts = |rival: &Rival| rival.certain || !heard;
    let mut rivals = facts.references.rivals(snapshot.at);
    rivals.retain(lasts);
    // Query the kernel only if there is a conflict. While a command waits, up to a hundred reports
    // are built each second.
    let Some(mut socket) = (!rivals.is_empty()).then(NetlinkSocket::open).and_then(Result::ok)
    else {
        return Vec::new();
    };
    let routers = socket.gateways();
    let mut report = |rival: Rival| {
        let link = socket.link_by_index(rival.interface).ok().flatten();
        RivalReport {
            group: facts.names.group(rival.group).to_owned(),
            address: rival.holder.address.to_string(),
            mac: neighbour::show(rival.holder.mac),
            interface: link.map_or_else(|| rival.interface.to_string(), |link| link.name),
            last_ms: snapshot.at.since(rival.at).millis(),
            gateway: routers.contains(&rival.holder.address),
        }
    };
    rivals.into_iter().map(&mut report).collect()
}
