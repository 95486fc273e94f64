//! A watchdog that stays open while one engine follows another.
//!
//! Whoever closes the device pets it once more, and so does whoever opens it: a daemon that is
//! killed and started again would let a machine live on that was to be reset. So the supervisor has
//! a *drawer*, a pair of sockets that every engine inherits. An engine puts the open device in, as
//! a message to its successor: as long as that lies there, nothing is closed. The kernel empties it
//! when the supervisor and the engine have both gone.
use super::WatchdogRequest;
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd, RawFd};
use rustix::fs::FileType;
use rustix::io::{FdFlags, IoSlice, IoSliceMut, fcntl_setfd};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socketpair,
};
use std::io;
use std::mem::MaybeUninit;
use std::path::Path;
use std::sync::OnceLock;

/// Tells an engine whose child it must be, and the numbers of both ends.
const ENV: &str = "LATIDO_DRAWER";

/// This process's, if it is an engine with a supervisor.
static INHERITED: OnceLock<FdStore> = OnceLock::new();

/// Holds one open device for the next engine.
#[derive(Debug)]
pub struct FdStore {
    into: OwnedFd,
    out: OwnedFd,
}

impl FdStore {
    /// An empty one, for the supervisor. Whatever it starts inherits it.
    ///
    /// # Errors
    /// Those of `socketpair(2)`.
    pub fn new() -> io::Result<FdStore> {
        let (family, flags) = (AddressFamily::UNIX, SocketFlags::NONBLOCK);
        let (into, out) = socketpair(family, SocketType::SEQPACKET, flags, None)?;
        Ok(FdStore { into, out })
    }

    /// The environment variable by which an engine finds it.
    pub fn variable(&self) -> (&'static str, String) {
        let (into, out) = (self.into.as_raw_fd(), self.out.as_raw_fd());
        (ENV, format!("{} {into} {out}", std::process::id()))
    }

    /// Puts a device in, which was asked for a timeout of so many seconds, in the place of another.
    fn keep(&self, device: BorrowedFd<'_>, asked: u32) -> io::Result<()> {
        while self.take().is_some() {}
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut rights = SendAncillaryBuffer::new(&mut space);
        let devices = [device];
        rights.push(SendAncillaryMessage::ScmRights(&devices));
        let text = asked.to_le_bytes();
        sendmsg(&self.into, &[IoSlice::new(&text)], &mut rights, SendFlags::NOSIGNAL)?;
        Ok(())
    }

    /// Takes out what is in it.
    fn take(&self) -> Option<(OwnedFd, u32)> {
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut rights = RecvAncillaryBuffer::new(&mut space);
        let mut text = [0; 4];
        let into = &mut [IoSliceMut::new(&mut text)];
        recvmsg(&self.out, into, &mut rights, RecvFlags::CMSG_CLOEXEC).ok()?;
        let device = rights.drain().find_map(|message| match message {
            RecvAncillaryMessage::ScmRights(mut devices) => devices.next(),
            _ => None,
        });
        Some((device?, u32::from_le_bytes(text)))
    }

    /// Takes `device` out, if it is that one.
    fn take_this(&self, device: &Path) -> Option<(OwnedFd, u32)> {
        let (kept, asked) = self.take()?;
        let number = rustix::fs::fstat(&kept).ok()?.st_rdev;
        if rustix::fs::stat(device).is_ok_and(|known| known.st_rdev == number) {
            return Some((kept, asked));
        }
        let _ = self.keep(kept.as_fd(), asked);
        None
    }
}

/// For an engine, before it starts anything: what it starts must not keep the device open.
pub fn inherit() {
    let Some(drawer) = std::env::var(ENV).ok().and_then(|text| found(&text)) else { return };
    let _ = INHERITED.set(drawer);
}

fn found(text: &str) -> Option<FdStore> {
    let mut numbers = text.split(' ').map(str::parse::<RawFd>);
    let mut next = || numbers.next()?.ok();
    let (parent, into, out) = (next()?, next()?, next()?);
    // A script that inherits the variable has other descriptors of these numbers.
    let ours = rustix::process::getppid()?.as_raw_nonzero().get() == parent;
    (ours && into != out).then(|| Some(FdStore { into: socket(into)?, out: socket(out)? }))?
}

#[allow(unsafe_code)]
fn socket(number: RawFd) -> Option<OwnedFd> {
    if number <= 2 {
        return None;
    }
    // SAFETY: the supervisor, our parent, has opened it for us alone, and this runs once, before
    // anything else in this process has opened or closed a descriptor of its own.
    let fd = unsafe { OwnedFd::from_raw_fd(number) };
    let mode = rustix::fs::fstat(&fd).ok()?.st_mode;
    let known = FileType::from_raw_mode(mode) == FileType::Socket;
    (known && fcntl_setfd(&fd, FdFlags::CLOEXEC).is_ok()).then_some(fd)
}

/// The device as a predecessor has left it, and the timeout that it was asked for.
pub(super) fn take(device: &Path) -> Option<(OwnedFd, u32)> {
    INHERITED.get()?.take_this(device)
}

/// It stays open from now on, whatever becomes of this engine.
pub(super) fn keep(device: BorrowedFd<'_>, wanted: &WatchdogRequest) {
    if let Some(drawer) = INHERITED.get() {
        // Without that a restart pets it, as it does without a supervisor.
        let _ = drawer.keep(device, wanted.seconds());
    }
}

/// It is to be closed.
pub(super) fn forget() {
    if let Some(drawer) = INHERITED.get() {
        drop(drawer.take());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::watchdog::tests::terminal;
    use rustix::fs::{Mode, OFlags};

    #[test]
    fn a_device_stays_open_until_it_is_taken_out() {
        let (ours, path) = terminal();
        let open = || rustix::fs::open(&path, OFlags::RDWR | OFlags::NOCTTY, Mode::empty());
        // Whoever holds one end of a terminal sees the last close of the other.
        let closed = || {
            let mut fds = [rustix::event::PollFd::new(&ours, rustix::event::PollFlags::IN)];
            let now = rustix::event::Timespec { tv_sec: 0, tv_nsec: 0 };
            rustix::event::poll(&mut fds, Some(&now)).expect("polled");
            fds[0].revents().contains(rustix::event::PollFlags::HUP)
        };
        let drawer = FdStore::new().expect("a drawer");
        drawer.keep(open().expect("opened").as_fd(), 10).expect("kept");
        assert!(!closed(), "its engine has gone, and it is open");
        let (_other, elsewhere) = terminal();
        assert!(drawer.take_this(&elsewhere).is_none());
        let (device, asked) = drawer.take_this(&path).expect("still there");
        assert_eq!(asked, 10);
        // The next engine leaves it to its own successor.
        drawer.keep(device.as_fd(), 20).expect("kept");
        drawer.keep(device.as_fd(), 30).expect("kept");
        drop(device);
        assert!(!closed());
        assert_eq!(drawer.take().expect("one").1, 30);
        assert!(drawer.take().is_none() && closed(), "it was there once");
    }

    #[test]
    fn only_a_child_of_the_supervisor_finds_it() {
        let drawer = FdStore::new().expect("a drawer");
        let (_, text) = drawer.variable();
        // This process is the supervisor, not its child.
        for text in [text.as_str(), "", "1", "x y z", "1 2 3 4"] {
            assert!(found(text).is_none(), "{text}");
        }
    }
}
