//! The listener on [`SYNC_PORT`]. Each connection is either passed to its own sshd or handled as a
//! setup request.
//!
//! File sync therefore works however the machine's own sshd is configured, and even if it is not
//! running.
use super::{identity, programs, setup};
use latido_api::{Client, SyncSettings};
use latido_config::SYNC_PORT;
use latido_messages::{Message, msg};
use latido_platform::connection_limit::{ConnLimiter, ConnPermit, network};
use latido_platform::process::{Launch, spawn, wait_readable};
use latido_platform::signal::uninterrupted;
use latido_platform::thread::{self, lock};
use rustix::fs::OFlags;
use rustix::net::sockopt::set_tcp_user_timeout;
use socket2::{Domain, Protocol, Socket, Type};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::os::unix::fs::DirBuilderExt;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const STACK: usize = 256 << 10;
/// The most concurrent unauthenticated connections, in total and per address.
const UNAUTHENTICATED_MAX: usize = 64;
const SAME_MAX: usize = 8;
/// The listen(2) backlog.
const BACKLOG: i32 = 32;
/// The pause between attempts to open the port.
const PAUSE: Duration = Duration::from_secs(2);
/// The interval between checks for missing programs and keys.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The timeout for a client's first byte. After that, sshd's timeouts apply.
const GREETING: Duration = Duration::from_secs(5);
/// The timeout for unacknowledged data. sshd's ClientAliveInterval does not cover a connection that
/// always has data to send.
const GONE: Duration = Duration::from_secs(10);
/// The maximum length of an sshd log line that is read in one piece, in bytes.
const LINE_MAX: u64 = 1024;
/// sshd's message if its privilege separation directory is missing.
const NO_DIRECTORY: &str = "Missing privilege separation directory:";

/// The listener on the sync port. It stays open until the process exits.
#[derive(Clone)]
pub(super) struct SyncPort(Arc<PortShared>);

struct PortShared {
    settings: Mutex<Arc<SyncSettings>>,
    /// When the settings were last requested from the engine.
    asked: Mutex<Option<Instant>>,
    /// Why no connection is accepted.
    closed: Mutex<Option<Message>>,
    /// Why no sshd can be started.
    unfit: Mutex<Option<Message>>,
    /// Why sshd refuses all logins.
    refuses: Mutex<Option<Message>>,
    /// The connections that have not authenticated yet.
    unauthenticated: ConnLimiter,
}

impl SyncPort {
    /// Opens the port, retrying until that succeeds.
    ///
    /// # Errors
    /// A thread cannot be started.
    pub(super) fn open(settings: SyncSettings) -> io::Result<SyncPort> {
        let port = SyncPort(Arc::new(PortShared {
            settings: Mutex::new(Arc::new(settings)),
            asked: Mutex::default(),
            closed: Mutex::default(),
            unfit: Mutex::default(),
            refuses: Mutex::default(),
            unauthenticated: ConnLimiter::new(UNAUTHENTICATED_MAX, SAME_MAX),
        }));
        let listening = port.clone();
        thread::start("port", STACK, move || listening.listen())?;
        Ok(port)
    }

    /// Why peers cannot fetch files here, with the fix.
    pub(super) fn problems(&self) -> Vec<Message> {
        let of = |place: &Mutex<Option<Message>>| lock(place).clone();
        let all = [of(&self.0.closed), of(&self.0.unfit), of(&self.0.refuses)];
        all.into_iter().flatten().collect()
    }

    fn settings(&self) -> Arc<SyncSettings> {
        Arc::clone(&lock(&self.0.settings))
    }

    /// Refreshes the settings, because cluster keys can change at run time. Rate-limited, because
    /// unauthenticated clients can trigger it.
    fn renewed(&self) -> Arc<SyncSettings> {
        let known = self.settings();
        let mut asked = lock(&self.0.asked);
        if asked.is_none_or(|at| at.elapsed() >= PAUSE) {
            *asked = Some(Instant::now());
            let now = Client::connect(&known.runtime).and_then(|mut engine| engine.sync_settings());
            if let Ok(now) = now {
                *lock(&self.0.settings) = Arc::new(now);
            }
        }
        self.settings()
    }

    fn listen(&self) {
        loop {
            self.prepare();
            match listener() {
                Ok(listener) => {
                    *lock(&self.0.closed) = None;
                    self.accept(&listener);
                }
                Err(error) => {
                    let why = msg!(sync_port_taken, port = SYNC_PORT, error);
                    *lock(&self.0.closed) = Some(why);
                    std::thread::sleep(PAUSE);
                }
            }
        }
    }

    /// Accepts connections, and periodically checks again for what was missing.
    fn accept(&self, listener: &TcpListener) {
        loop {
            wait_readable(&[Some(listener.as_fd())], Some(POLL_INTERVAL));
            match listener.accept() {
                Ok((stream, from)) => self.admit(stream, from.ip()),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    if lock(&self.0.unfit).is_some() {
                        self.prepare();
                    }
                }
                // The client has disconnected, or descriptors are temporarily exhausted.
                Err(_) => std::thread::sleep(Duration::from_millis(20)),
            }
        }
    }

    /// Creates the key and sshd's files, and checks that sshd can read them.
    fn prepare(&self) {
        let settings = self.settings();
        let unfit = identity::own_key(&settings)
            .and_then(|_| identity::lay_out(&settings))
            .and_then(|()| check(&settings))
            .err();
        *lock(&self.0.unfit) = unfit.map(|why| msg!(sync_not_sending, why));
    }

    fn admit(&self, stream: TcpStream, from: IpAddr) {
        let Some(pass) = self.0.unauthenticated.admit(Some(network(from)), None) else { return };
        let port = self.clone();
        // If the thread cannot be spawned, the connection closes and the peer retries.
        let _ = thread::start("caller", STACK, move || match first(&stream) {
            Some(b'S') => port.hand_over(stream, pass, &port.settings()),
            Some(setup::FIRST) => {
                if let Some(node) = setup::answer(&stream, || port.renewed()) {
                    println!("{node} has a new key: it was set up from there");
                }
            }
            _ => {}
        });
    }

    /// Runs sshd on the connection and waits for it. The kernel kills sshd if this thread exits.
    fn hand_over(&self, stream: TcpStream, pass: ConnPermit, settings: &SyncSettings) {
        let Some(sshd) = programs::find("sshd") else { return };
        if identity::lay_out(settings).is_err() || stream.set_read_timeout(None).is_err() {
            return;
        }
        let _ = set_tcp_user_timeout(&stream, GONE.as_millis() as u32);
        let mut command = Command::new(sshd);
        command.args(["-i", "-e", "-f"]).arg(settings.place.join("sshd_config"));
        let Ok(input) = stream.try_clone() else { return };
        let spawned =
            spawn(command, Launch { output: Some(stream.into()), ..Launch::reading(input) });
        let Ok((mut child, pipe)) = spawned else { return };
        let _ = rustix::fs::fcntl_setfl(&pipe, OFlags::empty());
        self.listen_to(File::from(pipe), pass);
        while child.ended().is_none() {
            wait_readable(&[child.fd()], Some(Duration::from_millis(200)));
        }
    }

    /// Reads an sshd's log until it exits.
    fn listen_to(&self, pipe: File, pass: ConnPermit) {
        let (mut lines, mut pass) = (BufReader::new(pipe), Some(pass));
        let (mut line, mut silent) = (Vec::new(), true);
        while matches!(lines.by_ref().take(LINE_MAX).read_until(b'\n', &mut line), Ok(1..)) {
            let text = String::from_utf8_lossy(&line);
            if text.starts_with("Accepted ") {
                *lock(&self.0.refuses) = None;
                pass = None;
            } else if text.starts_with(NO_DIRECTORY) {
                // Recreate the directory, which stopping the system's sshd removes. The peer
                // retries.
                self.prepare();
            } else if let Some(why) = obstacle(text.trim()) {
                *lock(&self.0.refuses) = Some(why);
            }
            line.clear();
            silent = false;
        }
        // If sshd logged nothing, suspect hosts.deny: it logs every client not rejected there.
        let denied = std::fs::read_to_string("/etc/hosts.deny").unwrap_or_default();
        if silent && denies(&denied) {
            let why = msg!(sync_hosts_deny);
            *lock(&self.0.refuses) = Some(why);
        }
        drop(pass);
    }
}

/// Whether `text`, in the format of hosts_access(5), contains any rule.
fn denies(text: &str) -> bool {
    text.lines().any(|line| !line.trim().is_empty() && !line.starts_with('#'))
}

/// Recognises a log line that means that sshd refuses all logins.
fn obstacle(line: &str) -> Option<Message> {
    let (_, why) = line.strip_prefix("User root ")?.split_once("not allowed because ")?;
    let fix = match why {
        why if why.contains("locked") => msg!(sync_unlock_root),
        why if why.contains("shell") => "`usermod -s /bin/sh root`".into(),
        _ => msg!(sync_see_sshd_config),
    };
    Some(msg!(sync_root_denied, why, fix))
}

/// Validates the configuration with `sshd -t`. On some systems, the privilege separation directory
/// exists only while the system's sshd runs.
fn check(settings: &SyncSettings) -> Result<(), Message> {
    let missing = programs::missing();
    if !missing.is_empty() {
        return Err(Message::join(missing, "; "));
    }
    shell(&std::fs::read_to_string("/etc/passwd").unwrap_or_default())?;
    let test = || {
        let mut command = Command::new(programs::find("sshd").unwrap_or_default());
        command.arg("-t").arg("-f").arg(settings.place.join("sshd_config"));
        programs::output_of(command)
    };
    let Err(why) = test() else { return Ok(()) };
    let dir = why.lines().find_map(|line| line.strip_prefix(NO_DIRECTORY));
    if let Some(dir) = dir {
        let _ = std::fs::DirBuilder::new().recursive(true).mode(0o755).create(dir.trim());
    }
    test().map(drop).map_err(|why| msg!(sync_sshd_config, why))
}

/// Fails if root's login shell (passwd(5)) cannot run sshd's forced command.
fn shell(accounts: &str) -> Result<(), Message> {
    let root = accounts.lines().find(|line| line.starts_with("root:"));
    let shell = root.and_then(|line| line.rsplit(':').next()).unwrap_or_default();
    match shell.rsplit('/').next() {
        Some("nologin" | "false") => Err(msg!(sync_root_shell, shell)),
        _ => Ok(()),
    }
}

/// Listens on IPv4 and IPv6, or only on IPv4 if the kernel has no IPv6.
fn listener() -> io::Result<TcpListener> {
    let open = |domain, address: IpAddr| -> io::Result<TcpListener> {
        let socket = Socket::new(domain, Type::STREAM, Some(Protocol::TCP))?;
        socket.set_reuse_address(true)?;
        if domain == Domain::IPV6 {
            socket.set_only_v6(false)?;
        }
        socket.bind(&SocketAddr::from((address, SYNC_PORT)).into())?;
        socket.listen(BACKLOG)?;
        socket.set_nonblocking(true)?;
        Ok(socket.into())
    };
    match open(Domain::IPV6, Ipv6Addr::UNSPECIFIED.into()) {
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
            open(Domain::IPV4, Ipv4Addr::UNSPECIFIED.into())
        }
        other => other,
    }
}

/// Peeks at a client's first byte.
fn first(stream: &TcpStream) -> Option<u8> {
    let mut byte = [0];
    stream.set_read_timeout(Some(GREETING)).ok()?;
    (uninterrupted(|| stream.peek(&mut byte)).ok()? == 1).then_some(byte[0])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_obstacle_to_all_logins_is_reported_with_a_fix() {
        assert!(denies("# nobody\nALL: ALL\n") && !denies("# ALL: PARANOID\n\n"));
        assert!(shell("root:x:0:0:root:/root:/usr/sbin/nologin\n").is_err());
        assert_eq!(shell("root:x:0:0:root:/root:/bin/ash\nftp:x:9:9::/:/bin/false\n"), Ok(()));
        let line = "User root not allowed because account is locked";
        assert!(obstacle(line).is_some_and(|why| why.contains("usermod -p '*' root")));
        let line = "User root from 10.0.0.2 not allowed because shell /bin/nosh does not exist";
        assert!(obstacle(line).is_some_and(|why| why.contains("usermod -s")), "{line}");
        assert_eq!(obstacle("Connection closed by 10.0.0.2 port 3344 [preauth]"), None);
    }
}
