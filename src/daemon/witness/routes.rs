//! The return paths to the nodes of one cluster, learned from their authentic frames.
use super::network::{FrameOrigin, WitnessNetwork};
use latido_core::id::Incarnation;
use latido_core::limits::VOTERS_MAX;
use latido_core::wire::Header;
use latido_platform::udp_server::ReturnPath;

/// Maximum number of addresses per node, which may have several uplinks.
const PATHS_MAX: usize = 3;
/// An address is dropped after this many consecutive frames came only from the node's other
/// addresses.
const MISSED_MAX: u8 = 4;

#[derive(Default)]
pub(super) struct ReturnRoutes {
    /// Whether a node has used a `[[link]]`. Links cannot address a single node, so all nodes then
    /// receive every frame.
    shared: bool,
    /// The routes to the nodes, with the most recent sender last.
    nodes: Vec<NodeRoute>,
}

struct NodeRoute {
    incarnation: Incarnation,
    /// The sequence number of its newest frame.
    sequence: u64,
    sent: u16,
    /// The return paths, each with the number of frames that it has missed.
    paths: Vec<((usize, ReturnPath), u8)>,
}

impl ReturnRoutes {
    /// Records the sender of an authentic frame. A replayed frame cannot displace the node's real
    /// address.
    pub(super) fn learn(&mut self, header: &Header, origin: &FrameOrigin) {
        let FrameOrigin::Server(server, path) = *origin else {
            self.shared = true;
            return;
        };
        let (incarnation, path) = (header.incarnation, (server, path));
        let mut node = match self.nodes.iter().position(|it| it.incarnation == incarnation) {
            Some(place) => self.nodes.remove(place),
            None => NodeRoute { incarnation, sequence: 0, sent: 0, paths: Vec::new() },
        };
        if header.sequence > node.sequence {
            node.sequence = header.sequence;
            node.paths.iter_mut().for_each(|(_, missed)| *missed += 1);
            node.paths.retain(|(known, missed)| *known != path && *missed <= MISSED_MAX);
            node.paths.truncate(PATHS_MAX - 1);
            node.paths.insert(0, (path, 0));
        } else if let Some((_, missed)) = node.paths.iter_mut().find(|known| known.0 == path) {
            *missed = 0;
        } else if header.sequence == node.sequence && node.paths.len() < PATHS_MAX {
            node.paths.push((path, 0));
        }
        if self.nodes.len() == VOTERS_MAX {
            self.nodes.remove(0);
        }
        self.nodes.push(node);
    }

    /// Increments the count of frames sent to `node`. Returns the new count, unless other nodes
    /// also receive the frame.
    pub(super) fn count(&mut self, node: Incarnation) -> Option<u16> {
        let node = self.nodes.iter_mut().find(|known| known.incarnation == node)?;
        node.sent = node.sent.wrapping_add(1);
        (!self.shared).then_some(node.sent)
    }

    /// Sends a frame to the node `only`, or to all nodes if `only` is `None`.
    pub(super) fn send(
        &self,
        only: Option<Incarnation>,
        frame: &[u8],
        network: &mut WitnessNetwork,
    ) {
        if self.shared {
            network.send_on_links(frame);
        }
        let nodes = self.nodes.iter().filter(|it| only.is_none_or(|only| it.incarnation == only));
        nodes.flat_map(|node| &node.paths).for_each(|(path, _)| network.reply(path, frame));
    }
}
