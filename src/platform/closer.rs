//! Closing, in the supervisor, of the packet sockets of an engine that has ended.
//!
//! Closing a packet socket takes the kernel 13 ms and more, and a process has ended only when all
//! of its sockets are closed. The next engine would have to wait for that, and a peer that counts
//! in milliseconds would take this node for dead. So the supervisor has a copy of the descriptor of
//! each such socket. Then an engine ends at once, and the supervisor closes the sockets while the
//! next engine is at work already. It does nothing else with them.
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

/// The engine finds its end of the connection by this environment variable.
const ENV: &str = "LATIDO_ESTATE";
/// Bytes of a message: a number that stands for a descriptor. With the number comes the descriptor
/// that the supervisor is to hold; the number alone says that the engine has closed it.
const MESSAGE: usize = 8;
const STACK: usize = 64 << 10;

/// The engine's end of the connection; `None`: the engine closes its sockets itself.
static CLOSER: OnceLock<Option<OwnedFd>> = OnceLock::new();

/// The connection to an engine that is being started; the supervisor has it until then.
pub struct Closer {
    /// The engine's end, which it inherits.
    _theirs: OwnedFd,
    ours: Option<OwnedFd>,
    /// Whether the closing thread has a table of descriptors of its own.
    apart: Receiver<bool>,
}

/// For the supervisor: prepares the command of an engine, and starts the thread that will close the
/// engine's sockets. To be dropped when the engine was started.
///
/// # Errors
/// No descriptor or no thread is to be had.
#[allow(unsafe_code)]
pub fn prepare(command: &mut Command) -> io::Result<Closer> {
    let (ours, theirs) =
        socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
    let (say, apart) = sync_channel(1);
    let engine = ours.as_raw_fd();
    let closer = move || {
        let _ = say.send(keep_only(engine));
        sched::ordinary();
        // SAFETY: open, and from now on this thread's: either in a table of its own, or the other
        // owner forgets it (see below).
        hold(&unsafe { OwnedFd::from_raw_fd(engine) });
    };
    // The supervisor waits for its word.
    sched::inherited(|| thread::start("closer", STACK, closer))?;
    let number = theirs.as_raw_fd();
    command.env(ENV, number.to_string());
    let keep = move || {
        // SAFETY: this process has the descriptor until it runs the new program.
        let theirs = unsafe { BorrowedFd::borrow_raw(number) };
        Ok(rustix::io::fcntl_setfd(theirs, rustix::io::FdFlags::empty())?)
    };
    // SAFETY: between fork and exec the closure makes one system call.
    unsafe { command.pre_exec(keep) };
    Ok(Closer { _theirs: theirs, ours: Some(ours), apart })
}

impl Drop for Closer {
    fn drop(&mut self) {
        // Without an answer the thread has ended, and nobody else closes it.
        if let Some(ours) = self.ours.take()
            && self.apart.recv() == Ok(false)
        {
            let _ = ours.into_raw_fd();
        }
    }
}

/// Gives this thread a table of descriptors of its own, with this one and the standard ones.
/// Otherwise the next engine would inherit the sockets, and it would be the one that closes them.
#[allow(unsafe_code)]
fn keep_only(fd: RawFd) -> bool {
    // SAFETY: descriptors are only used by the threads that know them, and this one knows no other.
    if unsafe { rustix::thread::unshare_unsafe(UnshareFlags::FILES) }.is_err() {
        return false;
    }
    let close = |first: RawFd, last: libc::c_uint| {
        // SAFETY: as above, in this thread's own table.
        let done = unsafe { libc::syscall(libc::SYS_close_range, first, last, 0) == 0 };
        for number in (first..1024).take_while(|number| !done && *number as libc::c_uint <= last) {
            // SAFETY: the same for kernels before 5.9; the supervisor has few of them.
            unsafe { libc::close(number) };
        }
    };
    if fd > 3 {
        close(3, fd as libc::c_uint - 1);
    }
    close(fd + 1, libc::c_uint::MAX);
    true
}

/// Holds copies of the engine's descriptors, until the engine has closed them or has ended.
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

/// A descriptor that the supervisor holds as well, until this is dropped. To be dropped after it.
#[derive(Debug)]
pub(super) struct HeldFd(u64);

impl HeldFd {
    /// `None`: there is no supervisor, or it does not keep up; then closing takes its time here.
    pub(super) fn new(fd: impl AsFd) -> Option<HeldFd> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        send(number, Some(fd.as_fd())).then_some(HeldFd(number))
    }
}

impl Drop for HeldFd {
    fn drop(&mut self) {
        // If it cannot be told, it is closed with the rest.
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

/// For the engine: takes over its end of the connection. To be called before it starts other
/// threads or processes, which must not have that descriptor.
pub fn connect() {
    CLOSER.get_or_init(inherited);
}

#[allow(unsafe_code)]
fn inherited() -> Option<OwnedFd> {
    let number = std::env::var(ENV).ok()?.parse().ok().filter(|number| *number > 2)?;
    // SAFETY: only looked at: if it is no descriptor, the kernel says so.
    let fd = unsafe { BorrowedFd::borrow_raw(number) };
    // Whatever somebody has written into our environment, only such a socket is meant.
    let kind = rustix::net::sockopt::socket_domain(fd).ok()?;
    if kind != AddressFamily::UNIX {
        return None;
    }
    rustix::io::fcntl_setfd(fd, rustix::io::FdFlags::CLOEXEC).ok()?;
    // SAFETY: it is open, was inherited for us alone, and nobody else in this process owns it; this
    // runs once.
    Some(unsafe { OwnedFd::from_raw_fd(number) })
}
