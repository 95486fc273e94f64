//! Builder of the reports on other machines that have one of our addresses.
use crate::state::engine_channel::Snapshot;
use crate::state::facts::Facts;
use latido_api::address_conflicts::RivalReport;
use latido_api::report::NodeReport;
use latido_core::health::HealthState;
use latido_core::time::Duration;
use latido_node::reachability::Rival;
use latido_platform::neighbour;
use latido_platform::netlink::NetlinkSocket;

/// A claim is recorded up to this long after it has arrived.
const RECORDING_DELAY: Duration = Duration::from_millis(10_000);

/// Whether a standby watches the address, and the group has recovered since the last claim.
fn has_left(rival: &Rival, snapshot: &Snapshot) -> bool {
    let health = &snapshot.status.groups[rival.group.index()].health;
    health.state == HealthState::Serving
        && !health.confirmed_by.is_empty()
        && health.lasts < snapshot.at.since(rival.at) + RECORDING_DELAY
}

/// The current address conflicts.
pub(super) fn known(nodes: &[NodeReport], snapshot: &Snapshot, facts: &Facts) -> Vec<RivalReport> {
    let heard = nodes.iter().all(|node| node.me || node.is_heard());
    // If the conflicting host may be the peer, report the conflict only while no heartbeats arrive
    // from the peer.
    let lasts = |rival: &Rival| rival.certain || !heard;
    let mut rivals = facts.references.rivals(snapshot.at);
    rivals.retain(|rival| lasts(rival) && !has_left(rival, snapshot));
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
