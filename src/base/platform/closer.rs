//! Deferred closing of the engine's packet sockets in the supervisor.
//!
//! Closing a packet socket takes 13 ms or more, and a process exits only when all its sockets are
//! closed. That would delay the engine's restart, and a peer with a short dead time would declare
//! this node dead. So the supervisor holds a duplicate of each packet socket, and closes it while
//! the next engine is already running.
use super::sched;
use crate::thread;
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, IntoRawFd, OwnedFd, RawFd};
use rustix::io::{Errno, IoSlice, IoSliceMut};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, ReturnFlags,
    SendAncillaryBuffer, SendAncillaryMessage, SendFlags, SocketFlags, SocketType, recvmsg,
    sendmsg, socketpair,
};
use rustix::thread::UnshareFlags;
use std::collections::BTreeMap;
use std::io;
use std::mem::MaybeUninit;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, sync_channel};

/// The environment variable that identifies the engine's end of the connection.
const ENV: &str = "LATIDO_ESTATE";
/// The size of a message, which is a socket's id. With a descriptor attached it means "hold this";
/// without, "release it".
const MESSAGE: usize = 8;
const STACK: usize = 64 << 10;

/// The engine's end of the connection. If `None`, the engine closes its sockets itself.
static CLOSER: OnceLock<Option<OwnedFd>> = OnceLock::new();

/// The supervisor's handle on the connection while it spawns an engine.
pub struct Closer {
    /// The end of the connection that the engine inherits.
    _theirs: OwnedFd,
    ours: Option<OwnedFd>,
    /// Whether the closing thread has its own descriptor table.
    unshared: Receiver<bool>,
}

/// Called by the supervisor: passes the connection to `command`, and starts the thread that will
/// close the engine's sockets. Drop the result after spawning the engine.
///
/// # Errors
/// The socket pair or the thread cannot be created.
#[allow(unsafe_code)]
pub fn prepare(command: &mut Command) -> io::Result<Closer> {
    let (ours, theirs) =
        socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
    let (report, unshared) = sync_channel(1);
    let engine = ours.as_raw_fd();
    let closer = move || {
        let _ = report.send(keep_only(engine));
        sched::ordinary();
        // SAFETY: the descriptor is open and now owned by this thread: either its table is
        // unshared, or `Closer::drop` gives up the other owner.
        hold(&unsafe { OwnedFd::from_raw_fd(engine) });
    };
    // Keep the priority, because the supervisor waits for the thread's first message.
    sched::inherited(|| thread::start("closer", STACK, closer))?;
    let number = theirs.as_raw_fd();
    command.env(ENV, number.to_string());
    let keep = move || {
        // SAFETY: the descriptor stays open in this process until exec.
        let theirs = unsafe { BorrowedFd::borrow_raw(number) };
        Ok(rustix::io::fcntl_setfd(theirs, rustix::io::FdFlags::empty())?)
    };
    // SAFETY: between fork and exec the closure makes one system call.
    unsafe { command.pre_exec(keep) };
    Ok(Closer { _theirs: theirs, ours: Some(ours), unshared })
}

impl Drop for Closer {
    fn drop(&mut self) {
        // If the descriptor table is still shared, the thread owns `ours`. Otherwise, or if the
        // thread has died, close it here.
        if let Some(ours) = self.ours.take()
            && self.unshared.recv() == Ok(false)
        {
            let _ = ours.into_raw_fd();
        }
    }
}

/// Unshares this thread's descriptor table, keeping only `fd` and the standard streams. Otherwise
/// the next engine would inherit the sockets and be delayed by closing them.
#[allow(unsafe_code)]
fn keep_only(fd: RawFd) -> bool {
    // SAFETY: this thread uses no other descriptor, and passes none to other threads.
    if unsafe { rustix::thread::unshare_unsafe(UnshareFlags::FILES) }.is_err() {
        return false;
    }
    let close = |first: RawFd, last: libc::c_uint| {
        // SAFETY: as above, in this thread's own table.
        let done = unsafe { libc::syscall(libc::SYS_close_range, first, last, 0) == 0 };
        for number in (first..1024).take_while(|number| !done && *number as libc::c_uint <= last) {
            // SAFETY: as above. A fallback before Linux 5.9; the supervisor has few descriptors.
            unsafe { libc::close(number) };
        }
    };
    if fd > 3 {
        close(3, fd as libc::c_uint - 1);
    }
    close(fd + 1, libc::c_uint::MAX);
    true
}

/// Holds copies of the engine's descriptors until the engine closes them or exits.
fn hold(engine: &OwnedFd) {
    let mut held = BTreeMap::new();
    while let Some((number, fd)) = receive(engine) {
        match fd {
            Some(fd) => _ = held.insert(number, fd),
            None => _ = held.remove(&number),
        }
    }
}

fn receive(engine: &OwnedFd) -> Option<(u64, Option<OwnedFd>)> {
    let mut number = [0; MESSAGE];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let received = loop {
        let into = &mut [IoSliceMut::new(&mut number)];
        match recvmsg(engine, into, &mut control, RecvFlags::CMSG_CLOEXEC) {
            Err(Errno::INTR) => {}
            other => break other.ok()?,
        }
    };
    if received.bytes != MESSAGE || received.flags.contains(ReturnFlags::CTRUNC) {
        return None;
    }
    let fd = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut fds) => fds.next(),
        _ => None,
    });
    Some((u64::from_ne_bytes(number), fd))
}

/// A guard for the supervisor's duplicate of a descriptor. Drop it after the descriptor.
#[derive(Debug)]
pub(super) struct HeldFd(u64);

impl HeldFd {
    /// Returns `None` if there is no supervisor or its queue is full. Closing is then slow.
    pub(super) fn new(fd: impl AsFd) -> Option<HeldFd> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        send(number, Some(fd.as_fd())).then_some(HeldFd(number))
    }
}

impl Drop for HeldFd {
    fn drop(&mut self) {
        // If this fails, the duplicate is closed when the engine exits.
        send(self.0, None);
    }
}

fn send(number: u64, fd: Option<BorrowedFd<'_>>) -> bool {
    let Some(Some(inherited)) = CLOSER.get() else { return false };
    let fds: Vec<BorrowedFd<'_>> = fd.into_iter().collect();
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    if !fds.is_empty() && !control.push(SendAncillaryMessage::ScmRights(&fds)) {
        return false;
    }
    let flags = SendFlags::DONTWAIT | SendFlags::NOSIGNAL;
    let bytes = number.to_ne_bytes();
    sendmsg(inherited, &[IoSlice::new(&bytes)], &mut control, flags) == Ok(MESSAGE)
}

/// Called by the engine: adopts its end of the connection. Call it before starting threads or
/// processes, which must not inherit the descriptor.
pub fn connect() {
    CLOSER.get_or_init(inherited);
}

#[allow(unsafe_code)]
fn inherited() -> Option<OwnedFd> {
    let number = std::env::var(ENV).ok()?.parse().ok().filter(|number| *number > 2)?;
    // SAFETY: the descriptor is only queried, and the kernel rejects an invalid one.
    let fd = unsafe { BorrowedFd::borrow_raw(number) };
    // The variable may be stale or wrong, so accept only a Unix socket.
    let kind = rustix::net::sockopt::socket_domain(fd).ok()?;
    if kind != AddressFamily::UNIX {
        return None;
    }
    rustix::io::fcntl_setfd(fd, rustix::io::FdFlags::CLOEXEC).ok()?;
    // SAFETY: the descriptor is open, was inherited for this purpose, and has no other owner in
    // this process. This code runs only once.
    Some(unsafe { OwnedFd::from_raw_fd(number) })
}
