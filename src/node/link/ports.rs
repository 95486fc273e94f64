//! The open links of one event loop: the engine's and the witness's work the same way.
//!
//! A loop feeds the core what was received, carries out what it says, and then drops the links that
//! were lost meanwhile: a port is never closed while something is still being sent. Nothing here
//! blocks or allocates.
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
    /// The loop waits with it, for the ports and for everything else. A port's token is the number
    /// of its link.
    epoll: OwnedFd,
    ports: [Option<Port>; LINKS_MAX],
    /// Links to be closed as soon as the core has nothing more to say.
    lost: LinkSet,
    /// Why, where the port itself said so.
    losses: [Option<LossCause>; LINKS_MAX],
}

impl Ports {
    /// No link is open yet: `opener` hands them over.
    ///
    /// # Errors
    /// No descriptor is to be had.
    pub fn new(opener: Opener) -> io::Result<Ports> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        let (ports, losses) = (Default::default(), Default::default());
        Ok(Ports { opener, epoll, ports, lost: LinkSet::EMPTY, losses })
    }

    /// Has the loop woken when `fd` is readable, too. `token`: none of a link.
    pub fn watch(&self, token: u64, fd: BorrowedFd<'_>) -> io::Result<()> {
        Ok(epoll::add(&self.epoll, fd, EventData::new_u64(token), EventFlags::IN)?)
    }

    /// The opposite of [`Ports::watch`].
    pub fn forget(&self, fd: BorrowedFd<'_>) {
        let _ = epoll::delete(&self.epoll, fd);
    }

    /// Sleeps until something is readable; how many of `events` were filled in.
    pub fn wait(&self, events: &mut [Event]) -> rustix::io::Result<usize> {
        epoll::wait(&self.epoll, events, None)
    }

    /// Readable when [`Ports::take_opened`] has something.
    pub fn opener_fd(&self) -> BorrowedFd<'_> {
        self.opener.fd()
    }

    /// The link of an event's token, if it is one's.
    pub fn link_of(token: u64) -> Option<LinkId> {
        usize::try_from(token).ok().and_then(LinkId::new)
    }

    /// A link that was opened, or why it could not be. Call until `None`.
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
            // Not for room to write: a port that has something left becomes readable by itself.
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

    /// What `ask` says of each link that is open.
    pub fn each<T>(&self, ask: impl Fn(&Port) -> Option<T>) -> [Option<T>; LINKS_MAX] {
        self.ports.each_ref().map(|port| port.as_ref().and_then(&ask))
    }

    /// Links that are worth a look where those in `read` have woken the loop. A peer sends each
    /// frame on all links, one after the other: the copies have mostly come by now, and taken here
    /// they do not wake the loop again. A serial line is slower than that.
    pub fn with_copies(&self, read: LinkSet) -> LinkSet {
        let quick = |link: &LinkId| self.get(*link).is_some_and(|port| !port.is_serial());
        let others = LinkId::all().filter(|link| !read.is_empty() && !read.contains(*link));
        others.filter(quick).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// Takes one frame, if one has come. A link that is lost is closed by [`Ports::drop_lost`].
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

    /// The link cannot be used any more. `loss`: why, unless that was told already.
    pub fn lose(&mut self, link: LinkId, loss: Option<LossCause>) {
        self.lost.set(link, true);
        self.losses[link.index()] = loss.or(self.losses[link.index()]);
    }

    /// Whether [`Ports::drop_lost`] has something to do.
    pub fn has_lost(&self) -> bool {
        !self.lost.is_empty()
    }

    /// Hands a lost port back to be opened again. Of this link the core is to be told, and people
    /// of the reason. Call until `None`.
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
