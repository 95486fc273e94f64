//! The addresses at which this node serves the page whether or not it owns a group, and which
//! clients are on this machine.
use super::state::WebState;
use latido_platform::netlink::{Interface, NetlinkSocket, Scope};
use latido_platform::thread::lock;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;

/// Maximum number of fallback addresses per node.
const ADDRESSES_MAX: usize = 6;
/// The interval for rereading this node's addresses, which seldom change.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);

/// Keeps [`WebState::own_pages`] up to date for a page that listens on `listen`.
pub(super) async fn follow(web: Arc<WebState>, listen: Vec<SocketAddr>) {
    while !listen.iter().all(|at| at.ip().is_loopback()) {
        let Some((status, _)) = web.status() else {
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let resources = status.groups.iter().flat_map(|group| &group.resources);
        let moving: Vec<IpAddr> =
            resources.filter_map(|it| it.name.split('/').next()?.parse().ok()).collect();
        let all = NetlinkSocket::open().ok().and_then(|mut socket| socket.addresses().ok());
        let global = all.iter().flatten().filter(|it| it.scope == Scope::default());
        let own = global.map(|it| it.address).filter(|address| !moving.contains(address));
        let own = own.filter(|address| !latido_config::is_cable_address(*address));
        let served = own.filter_map(|address| {
            Some(SocketAddr::new(address, listen.iter().find(|at| accepts(at, address))?.port()))
        });
        *lock(&web.own_pages) = served.take(ADDRESSES_MAX).collect();
        web.changed();
        tokio::time::sleep(REFRESH_INTERVAL).await;
    }
}

/// Whether a connection comes from this machine, or from one of its containers.
pub(super) fn is_local(stream: &TcpStream) -> bool {
    let (Ok(from), Ok(to)) = (stream.peer_addr(), stream.local_addr()) else { return false };
    let from = from.ip().to_canonical();
    let is_ours = || {
        let mut netlink = NetlinkSocket::open().ok()?;
        let own = netlink.addresses().ok()?;
        let card = own.iter().find(|it| it.address == from || it.subnet_contains(from))?;
        let is_bridge =
            |link: &Interface| link.index == card.index && is_container_bridge(&link.name);
        Some(own.iter().any(|it| it.address == from) || netlink.links().ok()?.iter().any(is_bridge))
    };
    from.is_loopback() || from == to.ip().to_canonical() || is_ours() == Some(true)
}

/// The names that Docker and Podman give to their bridges.
fn is_container_bridge(name: &str) -> bool {
    let is_id = |id: &str| id.len() == 12 && id.bytes().all(|it| it.is_ascii_hexdigit());
    name == "docker0" || name.starts_with("podman") || name.strip_prefix("br-").is_some_and(is_id)
}

/// Whether a listener accepts connections to this address. `[::]` includes IPv4.
pub(super) fn accepts(listener: &SocketAddr, address: IpAddr) -> bool {
    let ip = listener.ip();
    ip == address || ip.is_unspecified() && (ip.is_ipv6() || address.is_ipv4())
}
