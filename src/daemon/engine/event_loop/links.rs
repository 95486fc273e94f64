//! The loop's link handling: receiving and sending frames, and opening and closing ports.
use super::Engine;
use crate::state::link_problems::LinkProblem;
use latido_core::id::NodeId;
use latido_core::id::{LinkId, LinkSet};
use latido_core::io::{Input, LinkState, Status};
use latido_core::limits::{FRAME_MAX, VOTERS_MAX};
use latido_core::shared::SharedTopic;
use latido_node::link::OpenError;
use latido_node::link::{LossCause, Received};
use latido_node::logging::Notice;
use latido_node::reachability::Origin;
use latido_node::run_dir::MemoryFile;
use std::net::SocketAddr;

/// Maximum number of frames read from one link before other links and timers are handled.
const FRAMES_PER_TURN: usize = 64;

impl Engine {
    /// Passes a link's pending input to the core.
    pub(super) fn read_link(&mut self, link: LinkId, memory: &mut MemoryFile) {
        for _ in 0..FRAMES_PER_TURN {
            match self.parts.links.ports.receive(link, &mut self.received) {
                Received::Frame(len) => self.take_frame(link, len, memory),
                Received::Lines(up) => {
                    self.lines_down.set(link, !up);
                    let up = up && self.carrier.contains(link);
                    let lines = if up { Input::Link { link, up } } else { Input::HungUp { link } };
                    self.parts.cluster.handle(self.now, lines);
                    self.act(memory);
                }
                Received::Nothing | Received::Lost(_) => break,
            }
        }
        self.note_noise(link);
        self.drop_lost(memory);
    }

    /// Each node's address on the first link that works, or else on the first that ever did.
    pub(super) fn best_sources(&self, status: &Status) -> [Option<SocketAddr>; VOTERS_MAX] {
        std::array::from_fn(|node| {
            let links = self.sources[node].iter().zip(&status.nodes[node].links);
            let known = links.filter_map(|(source, link)| Some(((*source)?, link.state)));
            known.min_by_key(|(_, state)| *state != LinkState::Up).map(|(source, _)| source)
        })
    }

    fn take_frame(&mut self, link: LinkId, len: usize, memory: &mut MemoryFile) {
        let len = match self.parts.links.link_witnesses[link.index()] {
            Some(from) => self.parts.cluster.admit_from_witness(from, &mut self.received, len),
            None => Some(len),
        };
        let Some(bytes) = len.and_then(|len| self.received.get(..len)) else { return };
        let port = self.parts.links.ports.get(link);
        let is_own = |source: &std::net::SocketAddr| {
            let address = source.ip().to_canonical();
            !address.is_unspecified() && !self.parts.links.floating.contains(&address)
        };
        let address = port.and_then(|port| port.source()).filter(is_own);
        let origin = Origin { address, mac: port.and_then(|port| port.source_mac()) };
        self.parts.cluster.handle(self.now, Input::Frame { link, bytes });
        if let Some(heard) = self.parts.cluster.received() {
            let known = &mut self.sources[heard.node.index()][link.index()];
            *known = address.or(*known);
            self.parts.links.recorder.heard(self.now, &heard);
            self.parts.sensors.guards.heard(self.now, link, origin, true);
            self.take_shared(heard.node);
        } else if self.parts.cluster.is_worthless(link) {
            self.parts.sensors.guards.heard(self.now, link, origin, false);
        }
        if self.parts.cluster.is_copy() {
            self.parts.links.copy.note(origin);
            self.parts.writers.notices.log(self.now, Notice::CopyFrom(link, origin));
        }
        if let Some((node, piece)) = self.parts.cluster.piece() {
            self.parts.links.files.put(node, piece);
        }
        self.act(memory);
    }

    /// Passes on what a peer's frame has carried for this engine.
    fn take_shared(&self, from: NodeId) {
        let (cluster, sensors) = (&self.parts.cluster, &self.parts.sensors);
        sensors.kinds.iter().for_each(|kind| kind.observe_frame(cluster, from));
        if let Some(Ok(piece)) =
            cluster.shared_by(from, SharedTopic::Bulletin).map(postcard::from_bytes)
        {
            sensors.trials.put_piece(from, &piece);
        }
    }

    pub(super) fn take_opened(&mut self, memory: &mut MemoryFile) {
        while let Some((link, opened)) = self.parts.links.ports.take_opened() {
            match opened {
                Ok(()) => {
                    self.link_errno[link.index()] = 0;
                    self.parts.links.problems.note(link, None);
                    let up = self.carrier.contains(link);
                    self.feed(Input::Link { link, up }, memory);
                }
                Err(OpenError { why, fix, message, .. }) => {
                    let problem = LinkProblem { why, fix, message };
                    self.parts.links.problems.note(link, Some(problem));
                }
            }
        }
    }

    /// Sends the frame that the core has just built.
    pub(super) fn transmit(&mut self, links: LinkSet, len: usize) {
        self.parts.sensors.wires.beat();
        self.leave.sent = self.now;
        let Some(frame) = self.frame.get(..len) else { return };
        for link in links.iter() {
            let only = LinkSet::EMPTY.with(link);
            let Some(to) = self.parts.links.link_witnesses[link.index()] else {
                self.parts.links.ports.send(only, frame);
                continue;
            };
            if let Some(frame) = self.parts.cluster.seal_for_witness(to, frame, &mut [0; FRAME_MAX])
            {
                self.parts.links.ports.send(only, frame);
            }
        }
    }

    /// Closes lost links and schedules them for reopening.
    pub(super) fn drop_lost(&mut self, memory: &mut MemoryFile) {
        while let Some((link, loss)) = self.parts.links.ports.drop_lost() {
            if let Some(loss) = loss {
                self.link_errno[link.index()] = errno(loss);
                self.parts.writers.notices.log(self.now, Notice::LinkProblem(link, errno(loss)));
            }
            self.feed(Input::Link { link, up: false }, memory);
        }
    }
}

fn errno(loss: LossCause) -> i32 {
    match loss {
        LossCause::Interface => rustix::io::Errno::NODEV.raw_os_error(),
        LossCause::HangUp => rustix::io::Errno::NXIO.raw_os_error(),
        LossCause::Failed(error) => error.raw_os_error(),
    }
}
