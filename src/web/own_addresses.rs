//! The addresses at which this node serves the page whether or not it owns a group.
use super::state::WebState;
use latido_platform::netlink::{NetlinkSocket, Scope};
use latido_platform::thread::lock;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// An open page tries at most so many for each node.
const MOST: usize = 6;
/// Addresses seldom change.
const AGAIN: Duration = Duration::from_secs(60);

/// Keeps [`WebState::own_pages`] up to date. `listen`: where the page listens.
pub(super) async fn follow(desk: Arc<WebState>, listen: Vec<SocketAddr>) {
    while !listen.iter().all(|at| at.ip().is_loopback()) {
        let Some((status, _)) = desk.status() else {
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let resources = status.groups.iter().flat_map(|group| &group.resources);
        let moving: Vec<IpAddr> =
            resources.filter_map(|it| it.name.split('/').next()?.parse().ok()).collect();
        let all = NetlinkSocket::open().ok().and_then(|mut socket| socket.addresses().ok());
        let global = all.iter().flatten().filter(|it| it.scope == Scope::default());
        let own = global.map(|it| it.address).filter(|address| !moving.contains(address));
        let served = own.filter_map(|address| {
            Some(SocketAddr::new(address, listen.iter().find(|at| takes(at, address))?.port()))
        });
        *lock(&desk.own_pages) = served.take(MOST).collect();
        desk.changed();
        tokio::time::sleep(AGAIN).await;
    }
}

/// Whether a listener takes connections to this address. `[::]` takes IPv4, too.
pub(super) fn takes(listener: &SocketAddr, address: IpAddr) -> bool {
    let ip = listener.ip();
    ip == address || ip.is_unspecified() && (ip.is_ipv6() || address.is_ipv4())
}
