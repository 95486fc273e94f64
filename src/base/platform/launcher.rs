//! The launcher (`latido programs`): a process that starts external programs for a companion.
//!
//! A companion holds secrets and cannot gain privileges. Its external programs must run as another
//! user, and some must gain privileges: `sendmail` is set-group-ID, and `ping` has a capability. So
//! before dropping root, the companion starts a launcher as that user and sends it the configured
//! command lines. Only those may gain privileges, whatever the companion requests later.
//!
//! A message on their socket is a tag byte followed by NUL-terminated words.
use super::process::{self, Child, ChildExit, Launch, TICK, wait_readable};
use super::user::User;
use super::{role, thread, user_program};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::sockopt::{Timeout, set_socket_timeout};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, ReturnFlags,
    SendAncillaryBuffer, SendAncillaryMessage, SendFlags, SocketFlags, SocketType,
};
use std::ffi::OsStr;
use std::io::{self, IoSlice, IoSliceMut, Write};
use std::mem::MaybeUninit;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

/// An allowed command line: exactly as given, or with any further arguments.
const EXACT: u8 = b'=';
const PREFIX: u8 = b'+';
/// Ends the list of allowed commands. Unlisted ones run without new privileges (`OPEN`) or are
/// refused (`CLOSED`).
const OPEN: u8 = b'o';
const CLOSED: u8 = b'c';
/// A request: environment variables, an empty word, and the command line. The reply socket and
/// standard input are attached.
const RUN: u8 = b'r';
/// Replies: the PID with the output pipe attached; a spawn error; the exit code; the fatal signal.
const STARTED: u8 = b's';
const FAILED: u8 = b'f';
const EXITED: u8 = b'x';
const SIGNALLED: u8 = b'k';
/// Maximum message length, in bytes.
const MESSAGE_MAX: usize = 128 << 10;
/// The launcher counts as hung if it takes longer to start a program.
const TIMEOUT: Duration = Duration::from_secs(20);
const STACK: usize = 128 << 10;

/// This process's connection to its launcher.
static LAUNCHER: OnceLock<OwnedFd> = OnceLock::new();

/// The programs that a companion runs.
#[derive(Debug, Default)]
pub struct ProgramList {
    /// The user to run as. If set, only the listed programs may run. The default is
    /// [`User::unprivileged`].
    pub user: Option<String>,
    /// Command lines that must match exactly.
    pub commands: Vec<Vec<String>>,
    /// Programs that may run with any arguments.
    pub programs: Vec<String>,
}

/// Starts a launcher. Afterwards, [`process::spawn`] and [`process::spawn`] go through
/// the launcher and ignore their [`Launch`]. The launcher and its programs end when this process
/// exits.
///
/// # Errors
/// There is no such user, or the process cannot be started.
pub fn start(list: &ProgramList) -> io::Result<()> {
    let user = match &list.user {
        Some(name) => Some(User::lookup(name, None)),
        None => rustix::process::geteuid().is_root().then(User::unprivileged),
    };
    let user = user.transpose().map_err(|why| io::Error::other(why.to_string()))?;
    let (ours, theirs) = socket_pair()?;
    let mut command = Command::new("/proc/self/exe");
    command.arg0("latido").arg("programs").envs(user.iter().flat_map(User::environment));
    // Do not pass the systemd unit's ambient capabilities on to these programs.
    let _ = rustix::thread::clear_ambient_capability_set();
    let (orphaned, input) = (process::Orphaned::Outlives, Some(theirs));
    let launch = Launch { user: user.as_ref(), orphaned, input, ..Launch::default() };
    process::spawn(command, launch)?;
    set_socket_timeout(&ours, Timeout::Send, Some(TIMEOUT))?;
    for words in &list.commands {
        send(ours.as_fd(), EXACT, &encode(words.iter().map(OsStr::new)), &[])?;
    }
    for program in &list.programs {
        send(ours.as_fd(), PREFIX, &encode([OsStr::new(program)]), &[])?;
    }
    send(ours.as_fd(), if list.user.is_some() { CLOSED } else { OPEN }, &[], &[])?;
    LAUNCHER.set(ours).map_err(|_| io::ErrorKind::AlreadyExists.into())
}

/// The connection to this process's launcher, if it has one.
pub(super) fn connection() -> Option<BorrowedFd<'static>> {
    LAUNCHER.get().map(AsFd::as_fd)
}

/// Starts a program through the launcher, and returns the child and its output. Exits if the
/// launcher is dead, because only a restarted companion has the privileges to start another.
pub(super) fn launch(
    launcher: BorrowedFd<'_>,
    command: &Command,
    input: &OwnedFd,
) -> io::Result<(Child, OwnedFd)> {
    let variables = command.get_envs().filter_map(|(name, value)| Some([name, value?])).flatten();
    let words = variables.chain([OsStr::new("")]).chain(user_program::words_of(command));
    let (call, theirs) = socket_pair()?;
    let sent = send(launcher, RUN, &encode(words), &[theirs.as_fd(), input.as_fd()]);
    if matches!(sent, Err(Errno::PIPE | Errno::CONNRESET | Errno::NOTCONN)) {
        let _ = writeln!(io::stderr(), "the `latido programs` process exited");
        std::process::exit(1);
    }
    sent?;
    drop(theirs);
    set_socket_timeout(&call, Timeout::Recv, Some(TIMEOUT))?;
    let mut reply = receive(call.as_fd(), RecvFlags::empty())?;
    match (reply.tag, reply.fds.pop(), reply.number()) {
        (STARTED, Some(output), Some(pid)) => Ok((Child::launched(pid, call)?, output)),
        (FAILED, _, Some(code)) => Err(io::Error::from_raw_os_error(code)),
        _ => Err(io::Error::other(String::from_utf8_lossy(&reply.body).into_owned())),
    }
}

/// The exit status of a call's program, if it has exited.
pub(super) fn ended(call: BorrowedFd<'_>) -> Option<ChildExit> {
    match receive(call, RecvFlags::DONTWAIT).map(|reply| (reply.tag, reply.number())) {
        Ok((EXITED, Some(code))) => Some(ChildExit::Exited(code)),
        Ok((SIGNALLED, Some(signal))) => Some(ChildExit::Signalled(signal)),
        Err(Errno::AGAIN) => None,
        // The launcher has died, and the kernel has killed its children.
        _ => Some(ChildExit::Signalled(libc::SIGKILL)),
    }
}

/// Kills a call's program and its session.
pub(super) fn kill(call: BorrowedFd<'_>) {
    let _ = rustix::net::shutdown(call, rustix::net::Shutdown::Write);
}

/// The launcher's main loop. Standard input is the socket to the companion.
pub fn serve() {
    role::hide_memory();
    let _ = rustix::thread::set_name(c"latido-programs");
    let input = io::stdin();
    let (mut listed, mut others) = (Vec::new(), None);
    loop {
        let message = match receive(input.as_fd(), RecvFlags::empty()) {
            Ok(message) => message,
            Err(Errno::MSGSIZE) => continue,
            Err(_) => return,
        };
        match (message.tag, others) {
            (EXACT | PREFIX, None) => listed.push(message),
            (OPEN | CLOSED, None) => others = Some(message.tag),
            (RUN, Some(others)) => {
                let Ok([call, input]) = <[OwnedFd; 2]>::try_from(message.fds) else { continue };
                let (command, is_listed) = command_of(&message.body, &listed);
                let Some(command) = command.filter(|_| is_listed || others == OPEN) else {
                    let _ = send(call.as_fd(), FAILED, b"it is not in the configuration", &[]);
                    continue;
                };
                // If the thread cannot start, the companion sees the reply socket close.
                let _ = thread::start("program", STACK, move || {
                    if !is_listed {
                        role::forbid_new_privileges();
                    }
                    let _ = run(command, input, call.as_fd());
                });
            }
            _ => return,
        }
    }
}

/// Decodes a request into a command, and returns whether that command is in `listed`.
fn command_of(request: &[u8], listed: &[LauncherMessage]) -> (Option<Command>, bool) {
    let words = request.strip_suffix(b"\0").unwrap_or_default().split(|byte| *byte == 0);
    let mut words = words.map(OsStr::from_bytes);
    let mut variables = Vec::new();
    while let Some(name) = words.next().filter(|name| !name.is_empty()) {
        variables.push((name, words.next().unwrap_or_default()));
    }
    let line = encode(words.clone());
    let fits =
        |it: &LauncherMessage| line == it.body || (it.tag == PREFIX && line.starts_with(&it.body));
    let is_listed = listed.iter().any(fits);
    // Pass only `LATIDO_` variables to a listed program: `LD_PRELOAD` could inject code.
    variables.retain(|(name, _)| !is_listed || name.as_bytes().starts_with(b"LATIDO_"));
    let mut command = words.next().map(user_program::command);
    command.iter_mut().for_each(|it| _ = it.args(words.clone()).envs(variables.clone()));
    (command, is_listed)
}

/// Runs one program until it ends, or the companion closes its side of the call.
fn run(command: Command, input: OwnedFd, call: BorrowedFd<'_>) -> Result<(), Errno> {
    let reply = |tag, number: i32, fds: &[BorrowedFd<'_>]| {
        send(call, tag, number.to_string().as_bytes(), fds)
    };
    let (mut child, output) = match process::spawn(command, Launch::reading(input)) {
        Ok(started) => started,
        Err(error) => {
            return match error.raw_os_error() {
                Some(code) => reply(FAILED, code, &[]),
                None => send(call, FAILED, error.to_string().as_bytes(), &[]),
            };
        }
    };
    let mut is_wanted = reply(STARTED, child.pid(), &[output.as_fd()]).is_ok();
    drop(output);
    while is_wanted && child.ended().is_none() {
        wait_readable(&[Some(call), child.fd()], child.fd().is_none().then_some(TICK));
        is_wanted = matches!(receive(call, RecvFlags::DONTWAIT), Err(Errno::AGAIN));
    }
    if child.ended().is_none() {
        child.kill(Duration::ZERO);
    }
    match child.ended().unwrap_or(ChildExit::Signalled(libc::SIGKILL)) {
        ChildExit::Exited(code) => reply(EXITED, code, &[]),
        ChildExit::Signalled(signal) => reply(SIGNALLED, signal, &[]),
    }
}

/// A message to or from the launcher. Tag 0 means that the connection was closed.
struct LauncherMessage {
    tag: u8,
    body: Vec<u8>,
    fds: Vec<OwnedFd>,
}

impl LauncherMessage {
    fn number(&self) -> Option<i32> {
        str::from_utf8(&self.body).ok()?.parse().ok()
    }
}

/// Encodes NUL-terminated words, dropping any NUL bytes within them.
fn encode<'a>(words: impl IntoIterator<Item = &'a OsStr>) -> Vec<u8> {
    let mut bytes = Vec::new();
    for word in words {
        bytes.extend(word.as_bytes().iter().filter(|byte| **byte != 0));
        bytes.push(0);
    }
    bytes
}

fn socket_pair() -> Result<(OwnedFd, OwnedFd), Errno> {
    rustix::net::socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)
}

fn send(socket: BorrowedFd<'_>, tag: u8, body: &[u8], fds: &[BorrowedFd<'_>]) -> Result<(), Errno> {
    if body.len() >= MESSAGE_MAX {
        return Err(Errno::TOOBIG);
    }
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    if !fds.is_empty() {
        control.push(SendAncillaryMessage::ScmRights(fds));
    }
    let tag = [tag];
    let parts = [IoSlice::new(&tag), IoSlice::new(body)];
    let send = || rustix::net::sendmsg(socket, &parts, &mut control, SendFlags::NOSIGNAL);
    rustix::io::retry_on_intr(send).map(drop)
}

fn receive(socket: BorrowedFd<'_>, flags: RecvFlags) -> Result<LauncherMessage, Errno> {
    // Peek at the length to size the buffer: most messages are tiny.
    let peek = flags | RecvFlags::PEEK | RecvFlags::TRUNC;
    let (_, length) = rustix::io::retry_on_intr(|| rustix::net::recv(socket, &mut [0_u8], peek))?;
    let (mut tag, mut body) = ([0], vec![0; length.saturating_sub(1).min(MESSAGE_MAX)]);
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut parts = [IoSliceMut::new(&mut tag), IoSliceMut::new(&mut body)];
    let flags = RecvFlags::DONTWAIT | RecvFlags::CMSG_CLOEXEC;
    let received = rustix::net::recvmsg(socket, &mut parts, &mut control, flags)?;
    let mut fds = Vec::new();
    for message in control.drain() {
        if let RecvAncillaryMessage::ScmRights(rights) = message {
            fds.extend(rights);
        }
    }
    if received.flags.contains(ReturnFlags::TRUNC) {
        return Err(Errno::MSGSIZE);
    }
    Ok(LauncherMessage { tag: tag[0], body, fds })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_configured_command_lines_count_as_listed_and_they_get_only_our_variables() {
        let packet =
            |tag, body: &[u8]| LauncherMessage { tag, body: body.to_vec(), fds: Vec::new() };
        let listed = [packet(EXACT, b"/bin/echo\0a\0"), packet(PREFIX, b"/bin/true\0")];
        let asked = |line: &str| {
            let request = format!("LATIDO_TITLE\0\0LD_PRELOAD\0x\0\0{line}\0");
            let (command, is_listed) = command_of(request.as_bytes(), &listed);
            let command = command.expect("a command");
            (is_listed, command.get_envs().count(), command.get_args().count())
        };
        assert_eq!(asked("/bin/echo\0a"), (true, 1, 1));
        assert_eq!(asked("/bin/true\0\0b"), (true, 1, 2));
        assert_eq!(asked("/bin/echo\0a\0b"), (false, 2, 2));
        assert_eq!(asked("/bin/true2"), (false, 2, 0));
        assert!(command_of(b"", &listed).0.is_none());
    }
}
