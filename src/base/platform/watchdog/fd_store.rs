//! A store that keeps the watchdog device open across engine restarts.
//!
//! Both closing and opening the device pet it, so restarting the engine could postpone a reset that
//! is due. To avoid that, the supervisor has a socket pair that every engine inherits. An engine
//! sends the device's descriptor into it, and the queued message keeps the device open for the next
//! engine. The kernel discards it when both processes have exited.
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

/// The variable that passes the supervisor's PID and both descriptors to an engine.
const ENV: &str = "LATIDO_DRAWER";

/// The store that this engine inherited from its supervisor, if any.
static INHERITED: OnceLock<FdStore> = OnceLock::new();

/// Holds one open device for the next engine.
#[derive(Debug)]
pub struct FdStore {
    into: OwnedFd,
    out: OwnedFd,
}

impl FdStore {
    /// Creates an empty store, which all children of this process inherit.
    ///
    /// # Errors
    /// `socketpair(2)` fails.
    pub fn new() -> io::Result<FdStore> {
        let (family, flags) = (AddressFamily::UNIX, SocketFlags::NONBLOCK);
        let (into, out) = socketpair(family, SocketType::SEQPACKET, flags, None)?;
        Ok(FdStore { into, out })
    }

    /// The name and value of the environment variable that passes this store to an engine.
    pub fn variable(&self) -> (&'static str, String) {
        let (into, out) = (self.into.as_raw_fd(), self.out.as_raw_fd());
        (ENV, format!("{} {into} {out}", std::process::id()))
    }

    /// Stores a device and its requested timeout in seconds, replacing any previous one.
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

    /// Removes and returns the stored device and timeout.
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

    /// Like [`Self::take`], but only if the stored device is `device`.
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

/// Adopts the supervisor's store. An engine must call this before starting children, which would
/// otherwise keep the device open.
pub fn inherit() {
    let Some(store) = std::env::var(ENV).ok().and_then(|text| from_variable(&text)) else { return };
    let _ = INHERITED.set(store);
}

fn from_variable(text: &str) -> Option<FdStore> {
    let mut numbers = text.split(' ').map(str::parse::<RawFd>);
    let mut next = || numbers.next()?.ok();
    let (parent, into, out) = (next()?, next()?, next()?);
    // Check the parent: in a script that inherited the variable, the numbers name other
    // descriptors.
    let ours = rustix::process::getppid()?.as_raw_nonzero().get() == parent;
    (ours && into != out).then(|| Some(FdStore { into: socket(into)?, out: socket(out)? }))?
}

#[allow(unsafe_code)]
fn socket(number: RawFd) -> Option<OwnedFd> {
    if number <= 2 {
        return None;
    }
    // SAFETY: the supervisor, our parent, opened the descriptor solely for this store. This code
    // runs once, before this process has opened or closed any descriptor of its own.
    let fd = unsafe { OwnedFd::from_raw_fd(number) };
    let mode = rustix::fs::fstat(&fd).ok()?.st_mode;
    let known = FileType::from_raw_mode(mode) == FileType::Socket;
    (known && fcntl_setfd(&fd, FdFlags::CLOEXEC).is_ok()).then_some(fd)
}

/// Takes the device that the previous engine stored, with its requested timeout.
pub(super) fn take(device: &Path) -> Option<(OwnedFd, u32)> {
    INHERITED.get()?.take_this(device)
}

/// Keeps the device open even if this engine dies.
pub(super) fn keep(device: BorrowedFd<'_>, wanted: &WatchdogRequest) {
    if let Some(store) = INHERITED.get() {
        // If this fails, a restart pets the device, as it does without a supervisor.
        let _ = store.keep(device, wanted.seconds());
    }
}

/// Drops the stored descriptor, so that the device can be closed.
pub(super) fn forget() {
    if let Some(store) = INHERITED.get() {
        drop(store.take());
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
        // The master gets POLLHUP when the last descriptor of the slave is closed.
        let closed = || {
            let mut fds = [rustix::event::PollFd::new(&ours, rustix::event::PollFlags::IN)];
            let now = rustix::event::Timespec { tv_sec: 0, tv_nsec: 0 };
            rustix::event::poll(&mut fds, Some(&now)).expect("polled");
            fds[0].revents().contains(rustix::event::PollFlags::HUP)
        };
        let store = FdStore::new().expect("a drawer");
        store.keep(open().expect("opened").as_fd(), 10).expect("kept");
        assert!(!closed(), "its engine has gone, and it is open");
        let (_other, elsewhere) = terminal();
        assert!(store.take_this(&elsewhere).is_none());
        let (device, asked) = store.take_this(&path).expect("still there");
        assert_eq!(asked, 10);
        // Store the device again, as the next engine would for its successor.
        store.keep(device.as_fd(), 20).expect("kept");
        store.keep(device.as_fd(), 30).expect("kept");
        drop(device);
        assert!(!closed());
        assert_eq!(store.take().expect("one").1, 30);
        assert!(store.take().is_none() && closed(), "it was there once");
    }

    #[test]
    fn only_a_child_of_the_supervisor_finds_it() {
        let store = FdStore::new().expect("a drawer");
        let (_, text) = store.variable();
        // Even the valid value is rejected, because this process is the supervisor, not its child.
        for text in [text.as_str(), "", "1", "x y z", "1 2 3 4"] {
            assert!(from_variable(text).is_none(), "{text}");
        }
    }
}
