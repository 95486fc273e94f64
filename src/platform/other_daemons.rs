//! Discovery of the other daemons in this network namespace: those whose addresses could collide
//! with ours.
//!
//! Supervisor and engine each hold a socket with an abstract name (unix(7)) that says on which
//! runtime directory they work. The kernel takes it away with the process, however that ends, and
//! knows it in the whole network namespace, in other containers too; whoever connects is told by
//! the kernel who listens. So it can neither be left behind nor be borrowed by another user.
use super::gate::Tag;
use rustix::fd::{AsRawFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketAddrUnix, SocketFlags, SocketType};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Room in the listener's queue. Each look leaves a connection there, because none is ever
/// accepted. A full queue does no harm: it shows, too, that the process lives.
const QUEUE: i32 = 1024;
/// What the control socket was called when it was made, and is called.
const SOCKETS: [&str; 2] = ["control.sock.new", "control.sock"];

/// Which process of a daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessRole {
    /// The one that `latido run` is.
    Supervisor,
    /// The one that does the work.
    Engine,
}

/// Held for as long as a process works on a runtime directory.
#[derive(Debug)]
pub struct Presence(#[allow(dead_code)] OwnedFd);

impl Presence {
    /// Shows that this process works on the directory with this tag.
    ///
    /// # Errors
    /// `ADDRINUSE`: another process does already.
    pub fn show(tag: Tag, part: ProcessRole) -> io::Result<Presence> {
        let socket = socket()?;
        rustix::net::bind(&socket, &name(tag, part)?)?;
        rustix::net::listen(&socket, QUEUE)?;
        Ok(Presence(socket))
    }
}

/// A process that shows its presence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DaemonProcess {
    /// Its number; `None` if it is not to be seen from here (another container).
    pub pid: Option<u32>,
}

/// The process that works on the directory with this tag: the supervisor, else the engine.
pub fn of(tag: Tag) -> Option<DaemonProcess> {
    [ProcessRole::Supervisor, ProcessRole::Engine].into_iter().find_map(|part| look(tag, part))
}

/// Whether somebody works on the directory with this tag: also a Latido that does not show its
/// presence yet, but has a control socket.
pub fn is_there(tag: Tag) -> bool {
    of(tag).is_some()
        || directories()
            .iter()
            .any(|dir| Tag::of_directory(dir) == tag || Tag::of(dir.as_os_str().as_bytes()) == tag)
}

/// Runtime directories of engines in this network namespace, as they were named. What is there has
/// to be looked at: any user may call a socket so, and another container has other files.
pub fn directories() -> Vec<PathBuf> {
    let table = std::fs::read("/proc/thread-self/net/unix").unwrap_or_default();
    let mut found = Vec::new();
    for line in table.split(|byte| *byte == b'\n') {
        let Some(at) = line.iter().position(|byte| *byte == b'/') else { continue };
        let path = Path::new(std::ffi::OsStr::from_bytes(&line[at..]));
        if let (Some(dir), Some(name)) = (path.parent(), path.file_name())
            && SOCKETS.iter().any(|socket| name == *socket)
            && !found.iter().any(|known| known == dir)
        {
            found.push(dir.to_owned());
        }
    }
    found
}

fn look(tag: Tag, part: ProcessRole) -> Option<DaemonProcess> {
    let socket = socket().ok()?;
    match rustix::net::connect(&socket, &name(tag, part).ok()?) {
        Ok(()) => {}
        // Its queue is full: it lives.
        Err(Errno::AGAIN) => return Some(DaemonProcess { pid: None }),
        Err(_) => return None,
    }
    let peer = listener(&socket).ok()?;
    let trusted = [0, rustix::process::geteuid().as_raw()].contains(&peer.uid);
    trusted.then(|| DaemonProcess { pid: u32::try_from(peer.pid).ok().filter(|pid| *pid != 0) })
}

fn socket() -> io::Result<OwnedFd> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    Ok(rustix::net::socket_with(AddressFamily::UNIX, SocketType::STREAM, flags, None)?)
}

fn name(tag: Tag, part: ProcessRole) -> io::Result<SocketAddrUnix> {
    let part = match part {
        ProcessRole::Supervisor => "run",
        ProcessRole::Engine => "engine",
    };
    Ok(SocketAddrUnix::new_abstract_name(format!("{tag}.{part}").as_bytes())?)
}

/// Who listens at the other end (`SO_PEERCRED`). By hand: a process that cannot be seen from here
/// has the number 0, which is none for the library.
#[allow(unsafe_code)]
fn listener(socket: &OwnedFd) -> io::Result<libc::ucred> {
    let mut peer = libc::ucred { pid: 0, uid: u32::MAX, gid: u32::MAX };
    let mut length = size_of::<libc::ucred>() as libc::socklen_t;
    // SAFETY: the kernel writes at most `length` bytes to a plain C value of that size.
    let result = unsafe {
        libc::getsockopt(
            socket.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_PEERCRED,
            (&raw mut peer).cast(),
            &raw mut length,
        )
    };
    if result == 0 { Ok(peer) } else { Err(io::Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn a_presence_is_seen_while_it_lasts() {
        let tag = Tag::of(format!("presence {}", std::process::id()).as_bytes());
        assert_eq!(of(tag), None);
        let shown = Presence::show(tag, ProcessRole::Engine).expect("free");
        assert_eq!(of(tag), Some(DaemonProcess { pid: Some(std::process::id()) }));
        assert!(Presence::show(tag, ProcessRole::Engine).is_err(), "one at a time");
        let other = Presence::show(tag, ProcessRole::Supervisor).expect("free");
        drop(shown);
        assert!(is_there(tag));
        drop(other);
        assert!(!is_there(tag));
    }

    #[test]
    fn a_control_socket_tells_of_an_engine() {
        let dir = TempDir::new();
        let socket = std::os::unix::net::UnixListener::bind(dir.join("control.sock.new"));
        assert!(directories().contains(&dir.to_path_buf()));
        assert!(is_there(Tag::of_directory(&dir)));
        drop(socket);
        assert!(!directories().contains(&dir.to_path_buf()));
    }
}
