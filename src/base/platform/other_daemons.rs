//! Discovery of the other daemons in this network namespace: those whose addresses could collide
//! with ours.
//!
//! The supervisor and the engine each listen on an abstract socket (unix(7)) named after their
//! runtime directory. The name is visible throughout the network namespace, even in other
//! containers. It cannot go stale, because it disappears with the process, and `SO_PEERCRED`
//! exposes an impostor under another user.
use super::gate::Tag;
use rustix::fd::{AsRawFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketAddrUnix, SocketFlags, SocketType};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The listen backlog. Connections are never accepted, so each lookup uses up a slot. That is
/// harmless: a full backlog also proves that the process is alive.
const BACKLOG: i32 = 1024;
/// The control socket's name when it is bound, and after it is renamed.
const SOCKETS: [&str; 2] = ["control.sock.new", "control.sock"];

/// The role of a process within a daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessRole {
    /// The `latido run` process.
    Supervisor,
    /// Its child, which runs the event loop.
    Engine,
}

/// The socket by which a process advertises that it uses a runtime directory.
#[derive(Debug)]
pub struct Presence(#[allow(dead_code)] OwnedFd);

impl Presence {
    /// Advertises that this process uses the directory with this tag.
    ///
    /// # Errors
    /// `EADDRINUSE` if another process already does.
    pub fn show(tag: Tag, role: ProcessRole) -> io::Result<Presence> {
        let socket = socket()?;
        rustix::net::bind(&socket, &name(tag, role)?)?;
        rustix::net::listen(&socket, BACKLOG)?;
        Ok(Presence(socket))
    }
}

/// A process that holds a [`Presence`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DaemonProcess {
    /// Its PID; `None` if it is unknown, for example in another container.
    pub pid: Option<u32>,
}

/// Finds the supervisor that uses the runtime directory with this tag, or else the engine.
pub fn of(tag: Tag) -> Option<DaemonProcess> {
    [ProcessRole::Supervisor, ProcessRole::Engine].into_iter().find_map(|role| probe(tag, role))
}

/// Whether a daemon uses the directory with this tag, judging by a [`Presence`] or a control
/// socket.
pub fn is_there(tag: Tag) -> bool {
    of(tag).is_some()
        || directories()
            .iter()
            .any(|dir| Tag::of_directory(dir) == tag || Tag::of(dir.as_os_str().as_bytes()) == tag)
}

/// The directories of all control sockets in this network namespace. Treat them as hints: any user
/// can bind such a name, and the path may belong to another container.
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

fn probe(tag: Tag, role: ProcessRole) -> Option<DaemonProcess> {
    let socket = socket().ok()?;
    match rustix::net::connect(&socket, &name(tag, role).ok()?) {
        Ok(()) => {}
        // A full backlog means that the process is alive.
        Err(Errno::AGAIN) => return Some(DaemonProcess { pid: None }),
        Err(_) => return None,
    }
    let peer = peer_credentials(&socket).ok()?;
    let trusted = [0, rustix::process::geteuid().as_raw()].contains(&peer.uid);
    trusted.then(|| DaemonProcess { pid: u32::try_from(peer.pid).ok().filter(|pid| *pid != 0) })
}

fn socket() -> io::Result<OwnedFd> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    Ok(rustix::net::socket_with(AddressFamily::UNIX, SocketType::STREAM, flags, None)?)
}

fn name(tag: Tag, role: ProcessRole) -> io::Result<SocketAddrUnix> {
    let role = match role {
        ProcessRole::Supervisor => "run",
        ProcessRole::Engine => "engine",
    };
    Ok(SocketAddrUnix::new_abstract_name(format!("{tag}.{role}").as_bytes())?)
}

/// Reads `SO_PEERCRED` through libc, because rustix cannot represent the PID 0 of a process in
/// another PID namespace.
#[allow(unsafe_code)]
fn peer_credentials(socket: &OwnedFd) -> io::Result<libc::ucred> {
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
    fn a_control_socket_reveals_an_engine() {
        let dir = TempDir::new();
        let socket = std::os::unix::net::UnixListener::bind(dir.join("control.sock.new"));
        assert!(directories().contains(&dir.to_path_buf()));
        assert!(is_there(Tag::of_directory(&dir)));
        drop(socket);
        assert!(!directories().contains(&dir.to_path_buf()));
    }
}
