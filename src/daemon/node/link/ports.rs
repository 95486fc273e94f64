//! The open links of an event loop, for the engine and the witness.
//!
//! A loop passes received frames to the core, handles its outputs, and only then drops lost links,
//! so a port is never closed during a send. Nothing here blocks or allocates.
use super::{LossCause, OpenError, Opener, Port, Received, Sent};
use latido_core::id::{LinkId, LinkSet};
use latido_core::limits::{FRAME_MAX, LINKS_MAX};
use rustix::event::epoll::{self, CreateFlags, Event, EventData, EventFlags};
use rustix::fd::{BorrowedFd, OwnedFd};
use std::io;

/// The ports of all links that are open now.
#[derive(Debug)]
pub struct Ports {
    opener: Opener,
    /// Polls the ports and the loop's other descriptors. A port's token is its link's number.
    epoll: OwnedFd,
    ports: [Option<Port>; LINKS_MAX],
    /// Links to close after the core's outputs are handled.
    lost: LinkSet,
    /// The causes that the ports reported.
    losses: [Option<LossCause>; LINKS_MAX],
}

impl Ports {
    /// Creates an empty set, to which `opener` delivers the ports.
    ///
    /// # Errors
    /// The epoll descriptor cannot be created.
    pub fn new(opener: Opener) -> io::Result<Ports> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        let (ports, losses) = (Default::default(), Default::default());
        Ok(Ports { opener, epoll, ports, lost: LinkSet::EMPTY, losses })
    }

    /// Also wakes the loop when `fd` is readable. `token` must not be a link's number.
    pub fn watch(&self, token: u64, fd: BorrowedFd<'_>) -> io::Result<()> {
        Ok(epoll::add(&self.epoll, fd, EventData::new_u64(token), EventFlags::IN)?)
    }

    /// Stops polling a descriptor that was added with [`Ports::watch`].
    pub fn forget(&self, fd: BorrowedFd<'_>) {
        let _ = epoll::delete(&self.epoll, fd);
    }

    /// Blocks until a descriptor is readable. Returns the number of `events` filled in.
    pub fn wait(&self, events: &mut [Event]) -> rustix::io::Result<usize> {
        epoll::wait(&self.epoll, events, None)
    }

    /// A descriptor that is readable when [`Ports::take_opened`] has a result.
    pub fn opener_fd(&self) -> BorrowedFd<'_> {
        self.opener.fd()
    }

    /// The link that an event's token refers to, if any.
    pub fn link_of(token: u64) -> Option<LinkId> {
        usize::try_from(token).ok().and_then(LinkId::new)
    }

    /// Returns the next result of opening a link. Call this until it returns `None`.
    pub fn take_opened(&mut self) -> Option<(LinkId, Result<(), OpenError>)> {
        loop {
            let (link, port) = match self.opener.take()? {
                (link, Ok(port)) => (link, port),
                (link, Err(error)) => return Some((link, Err(error))),
            };
            if let Some(old) = self.ports[link.index()].take() {
                self.forget(old.fd());
            }
            let token = link.index() as u64; // lossless: below LINKS_MAX
            // No need to poll for writing: a port with pending output becomes readable.
            if self.watch(token, port.fd()).is_err() {
                self.opener.reopen(link, port);
                continue;
            }
            self.ports[link.index()] = Some(port);
            return Some((link, Ok(())));
        }
    }

    /// The port of a link that is open.
    pub fn get(&self, link: LinkId) -> Option<&Port> {
        self.ports[link.index()].as_ref()
    }

    /// Applies `ask` to each open link.
    pub fn each<T>(&self, ask: impl Fn(&Port) -> Option<T>) -> [Option<T>; LINKS_MAX] {
        self.ports.each_ref().map(|port| port.as_ref().and_then(&ask))
    }

    /// The other links to read after those in `read` woke the loop. A peer sends each frame on all
    /// links, so the copies have usually arrived, and reading them now saves a wake-up. Serial
    /// lines are too slow for this.
    pub fn with_copies(&self, read: LinkSet) -> LinkSet {
        let quick = |link: &LinkId| self.get(*link).is_some_and(|port| !port.is_serial());
        let others = LinkId::all().filter(|link| !read.is_empty() && !read.contains(*link));
        others.filter(quick).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// Receives one frame, if available. A lost link stays open until [`Ports::drop_lost`] closes
    /// it.
    pub fn receive(&mut self, link: LinkId, buffer: &mut [u8; FRAME_MAX]) -> Received {
        let Some(port) = &mut self.ports[link.index()] else { return Received::Nothing };
        let received = port.receive(buffer);
        if let Received::Lost(loss) = received {
            self.lose(link, Some(loss));
        }
        received
    }

    /// Sends a frame on each of `links` that is open.
    pub fn send(&mut self, links: LinkSet, frame: &[u8]) {
        for link in links.iter() {
            let Some(port) = &mut self.ports[link.index()] else { continue };
            if let Sent::Lost(loss) = port.send(frame) {
                self.lose(link, Some(loss));
            }
        }
    }

    /// Marks a link as lost. `loss`: the cause, unless it was already reported.
    pub fn lose(&mut self, link: LinkId, loss: Option<LossCause>) {
        self.lost.set(link, true);
        self.losses[link.index()] = loss.or(self.losses[link.index()]);
    }

    /// Whether any lost port is waiting for [`Ports::drop_lost`].
    pub fn has_lost(&self) -> bool {
        !self.lost.is_empty()
    }

    /// Returns a lost port to the opener. The caller must inform the core and log the cause. Call
    /// until `None`.
    pub fn drop_lost(&mut self) -> Option<(LinkId, Option<LossCause>)> {
        let link = self.lost.iter().next()?;
        self.lost.set(link, false);
        if let Some(port) = self.ports[link.index()].take() {
            self.forget(port.fd());
            self.opener.reopen(link, port);
        }
        Some((link, self.losses[link.index()].take()))
    }
}
