//! A witness's links and `listen` addresses.
use super::floods::{Floods, FrameWorth};
use latido_api::witness::WitnessReport;
use latido_config::WitnessConfig;
use latido_core::id::{LinkId, LinkSet};
use latido_core::time::Instant;
use latido_core::wire::{FrameBuf, VERSION};
use latido_node::link::{Opener, Port, Ports, Received};
use latido_platform::filter::HeaderFilter;
use latido_platform::udp_server::{ReturnPath, UdpQueue, UdpServer};
use log::{info, warn};
use std::io;
use std::net::SocketAddr;

/// The epoll token of the first `listen` address.
const FIRST_SERVER: u64 = 1_000;

/// A queue of received frames.
#[derive(Clone, Copy)]
pub(super) enum FrameSource {
    Link(LinkId),
    Server(usize, UdpQueue),
}

impl FrameSource {
    pub(super) fn of(token: u64) -> FrameSource {
        let server = || usize::try_from(token - FIRST_SERVER).unwrap_or(usize::MAX);
        Ports::link_of(token).map_or_else(|| Self::Server(server(), UdpQueue::Main), Self::Link)
    }
}

/// The sender of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FrameOrigin {
    Link(LinkId, Option<SocketAddr>),
    Server(usize, ReturnPath),
}

impl FrameOrigin {
    pub(super) fn address(&self) -> Option<SocketAddr> {
        match self {
            FrameOrigin::Link(_, address) => *address,
            FrameOrigin::Server(_, path) => Some(path.remote),
        }
    }
}

pub(super) struct WitnessNetwork {
    pub(super) ports: Ports,
    link_names: Vec<String>,
    servers: Vec<UdpServer>,
    floods: Floods,
    received: u64,
    sent: u64,
}

impl WitnessNetwork {
    pub(super) fn open(config: &WitnessConfig) -> Result<WitnessNetwork, String> {
        let filter = HeaderFilter::any_cluster(VERSION);
        let ports = Opener::new(config.links.clone(), filter, Some(super::PRIORITY))
            .and_then(Ports::new)
            .map_err(|error| format!("cannot open links: {error}"))?;
        let mut servers = Vec::new();
        for (address, token) in config.listen.iter().zip(FIRST_SERVER..) {
            let describe = |error: io::Error| {
                let fix = match error.kind() {
                    io::ErrorKind::AddrInUse => "stop the program that has it (`ss -ulpn`)",
                    io::ErrorKind::PermissionDenied => "run the witness as root",
                    _ => "check this machine's network settings",
                };
                format!("cannot listen on UDP {address}: {error}; {fix}, or change `listen`")
            };
            let server = UdpServer::bind(*address, &filter).map_err(describe)?;
            ports.watch(token, server.fd()).map_err(describe)?;
            servers.push(server);
        }
        let link_names = config.links.iter().map(|link| link.name.clone()).collect();
        let floods = Floods::new();
        Ok(WitnessNetwork { ports, link_names, servers, floods, received: 0, sent: 0 })
    }

    /// Receives the next frame, and returns its length and sender.
    pub(super) fn receive(
        &mut self,
        source: FrameSource,
        buffer: &mut FrameBuf,
    ) -> Option<(usize, FrameOrigin)> {
        let frame = match source {
            FrameSource::Server(server, queue) => {
                let (len, path) = self.servers.get(server)?.receive(queue, buffer)?;
                (len, FrameOrigin::Server(server, path))
            }
            FrameSource::Link(link) => loop {
                match self.ports.receive(link, buffer) {
                    Received::Frame(len) => {
                        let address = self.ports.get(link).and_then(Port::source);
                        break (len, FrameOrigin::Link(link, address));
                    }
                    // Votes depend only on frames, so a witness ignores the serial control lines.
                    Received::Lines(_) => {}
                    Received::Nothing | Received::Lost(_) => return None,
                }
            },
        };
        self.received += 1;
        Some(frame)
    }

    pub(super) fn send_on_links(&mut self, frame: &[u8]) {
        self.ports.send(LinkId::all().fold(LinkSet::EMPTY, LinkSet::with), frame);
        self.sent += 1;
    }

    pub(super) fn reply(&mut self, (server, path): &(usize, ReturnPath), frame: &[u8]) {
        self.sent += u64::from(self.servers.get(*server).is_some_and(|it| it.reply(path, frame)));
    }

    /// Counts a frame for its sender, which is throttled if it floods.
    pub(super) fn account(&mut self, now: Instant, origin: &FrameOrigin, worth: FrameWorth) {
        if let FrameOrigin::Server(_, path) = origin
            && self.floods.count(now, path.remote, worth)
        {
            self.steer();
        }
    }

    pub(super) fn is_throttling(&self) -> bool {
        self.floods.senders().next().is_some()
    }

    pub(super) fn overflow_queues(&self) -> impl Iterator<Item = FrameSource> + use<> {
        (0..self.servers.len()).map(|server| FrameSource::Server(server, UdpQueue::Overflow))
    }

    fn steer(&self) {
        let senders: Vec<_> = self.floods.senders().collect();
        if let Err(error) = self.servers.iter().try_for_each(|server| server.steer(&senders)) {
            warn!("cannot throttle a flood: {error}; raise net.core.optmem_max");
        }
    }

    /// Stops throttling senders whose floods have ended. Also detects removed interfaces, whose
    /// sockets report no error until they send.
    pub(super) fn upkeep(&mut self, now: Instant) {
        if self.floods.review(now) {
            self.steer();
        }
        for link in LinkId::all() {
            if self.ports.get(link).is_some_and(|port| !port.still_valid()) {
                self.ports.lose(link, None);
            }
        }
    }

    pub(super) fn take_opened(&mut self) {
        while let Some((link, opened)) = self.ports.take_opened() {
            // The opener has logged any failure.
            if opened.is_ok() {
                info!("link {} is open", self.link_name(link));
            }
        }
    }

    /// Closes lost links and schedules them for reopening.
    pub(super) fn drop_lost(&mut self) {
        while let Some((link, loss)) = self.ports.drop_lost() {
            if let Some(loss) = loss {
                warn!("link {} lost: {loss}; reopening", self.link_name(link));
            }
        }
    }

    /// The sender's address, or else its link.
    pub(super) fn name_of(&self, origin: &FrameOrigin) -> String {
        match origin {
            FrameOrigin::Link(link, None) => self.link_name(*link).to_owned(),
            FrameOrigin::Link(_, Some(address)) => address.to_string(),
            FrameOrigin::Server(_, path) => path.remote.to_string(),
        }
    }

    fn link_name(&self, link: LinkId) -> &str {
        self.link_names.get(link.index()).map_or("?", String::as_str)
    }

    /// The network's part of the status.
    pub(super) fn report(&self) -> WitnessReport {
        let links = LinkId::all().zip(&self.link_names);
        let down = links.filter(|(link, _)| self.ports.get(*link).is_none());
        WitnessReport {
            links_down: down.map(|(_, name)| name.clone()).collect(),
            received: self.received,
            sent: self.sent,
            throttled: self.floods.senders().map(|sender| sender.to_string()).collect(),
            ..WitnessReport::default()
        }
    }
}
