//! The peers' addresses on each link, and their report.
use super::engine_channel::Snapshot;
use super::facts::Facts;
use super::own_links::LinkInterface;
use latido_api::dial::PeerPath;
use latido_core::id::{LinkId, NodeId};
use latido_core::limits::{LINKS_MAX, VOTERS_MAX};
use latido_platform::thread::lock;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex};

/// The source address of each node's frames, per link.
pub(crate) type FrameSources = [[Option<SocketAddr>; LINKS_MAX]; VOTERS_MAX];

/// The peers' addresses, as other threads have found them.
#[derive(Clone, Debug, Default)]
pub struct KnownPaths {
    heard: Arc<Mutex<FrameSources>>,
    /// For each cable that has its automatic address here, the addresses of all nodes on it.
    cables: Arc<Mutex<[Vec<Ipv6Addr>; LINKS_MAX]>>,
}

impl KnownPaths {
    /// Never blocks: the next snapshot repeats it.
    pub(crate) fn show_heard(&self, sources: &FrameSources) {
        if let Ok(mut heard) = self.heard.try_lock() {
            *heard = *sources;
        }
    }

    pub(crate) fn set_cable(&self, link: usize, nodes: Vec<Ipv6Addr>) {
        lock(&self.cables)[link] = nodes;
    }

    fn on(&self, node: NodeId, link: LinkId) -> Option<String> {
        let heard = lock(&self.heard)[node.index()][link.index()];
        let cable = || lock(&self.cables)[link.index()].get(node.index()).map(Ipv6Addr::to_string);
        heard.map(address).or_else(cable)
    }
}

/// The paths to a node or witness.
pub(crate) fn report(node: NodeId, snapshot: &Snapshot, facts: &Facts) -> Vec<PeerPath> {
    let path = |(link, card): (LinkId, &Option<LinkInterface>)| {
        let card =
            card.as_ref().filter(|_| node != snapshot.status.me && facts.leads_to(link, node))?;
        Some(PeerPath {
            link: facts.names.link(link).to_owned(),
            interface: card.name()?.to_owned(),
            address: facts.paths.on(node, link)?,
            state: snapshot.status.nodes[node.index()].links[link.index()].state.into(),
            direct: card.is_direct(),
        })
    };
    (0..LINKS_MAX).filter_map(LinkId::new).zip(&facts.cards).filter_map(path).collect()
}

/// `192.168.0.11`, or `fe80::1%2` for a scoped address.
pub(crate) fn address(source: SocketAddr) -> String {
    match (source.ip().to_canonical(), source) {
        (IpAddr::V6(ip), SocketAddr::V6(whole)) if whole.scope_id() > 0 => {
            format!("{ip}%{}", whole.scope_id())
        }
        (ip, _) => ip.to_string(),
    }
}
