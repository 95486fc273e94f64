//! Host name resolution from the same sources as the rest of the system.
//!
//! The static binary's C library (musl) supports only /etc/hosts and DNS. The other sources in
//! nsswitch.conf(5) are queried through `getent`: mDNS, systemd-resolved, WINS, LDAP.
use super::{process, thread, user_program};
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Duration;

/// Timeout of `getent`; longer than the five seconds after which Avahi gives up.
const GETENT_TIMEOUT: Duration = Duration::from_secs(6);

/// Resolves `host`, which is a name or an IP address. Blocks until the name servers reply or time
/// out.
///
/// # Errors
/// The C library's error, if no source can resolve the name.
pub fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    Ok(resolve_and_trace(host, port)?.0)
}

/// Like [`resolve`], and also returns whether `getent` was needed. If so, a library that looks the
/// name up itself would fail.
///
/// # Errors
/// As [`resolve`].
pub fn resolve_and_trace(host: &str, port: u16) -> io::Result<(Vec<SocketAddr>, bool)> {
    let by_library = || (host, port).to_socket_addrs().map(|found| (found.collect(), false));
    let by_getent = || {
        let switch = std::fs::read_to_string("/etc/nsswitch.conf").ok()?;
        Some((getent(&other_sources(&switch, host), host, port)?, true))
    };
    // Try `getent` first for an mDNS name (RFC 6762, 3): DNS could hang on a dead router.
    if is_multicast_name(host) && super::local_addresses::listed(host).is_empty() {
        return by_getent().map_or_else(by_library, Ok);
    }
    by_library().or_else(|error| by_getent().ok_or(error))
}

/// Why [`resolve_within`] has no result.
#[derive(Debug)]
pub enum LookupError {
    /// The error of [`resolve`].
    Failed(io::Error),
    /// The time limit has passed.
    TimedOut,
    /// Too many earlier lookups are still waiting for a name server.
    Busy,
    /// Its thread cannot be started.
    NoThread(io::Error),
}

/// As [`resolve`], with a time limit. getaddrinfo(3) has none, so it runs in a thread, which may
/// outlive this call.
///
/// # Errors
/// See [`LookupError`].
pub fn resolve_within(
    host: &str,
    port: u16,
    limit: Duration,
) -> Result<Vec<SocketAddr>, LookupError> {
    // A large stack, for `getaddrinfo`.
    const STACK: usize = 256 << 10;
    // Limit the threads: an unresponsive name server holds each for half a minute.
    const THREADS_MAX: usize = 32;
    static THREADS: AtomicUsize = AtomicUsize::new(0);
    let release = || THREADS.fetch_sub(1, Ordering::AcqRel);
    if THREADS.fetch_add(1, Ordering::AcqRel) >= THREADS_MAX {
        release();
        return Err(LookupError::Busy);
    }
    let (host, (sender, result)) = (host.to_owned(), mpsc::channel());
    let look_up = move || {
        let found = resolve(&host, port);
        release();
        // This fails only after the timeout.
        let _ = sender.send(found);
    };
    if let Err(error) = thread::start("look-up", STACK, look_up) {
        release();
        return Err(LookupError::NoThread(error));
    }
    result.recv_timeout(limit).map_err(|_| LookupError::TimedOut)?.map_err(LookupError::Failed)
}

fn is_multicast_name(host: &str) -> bool {
    host.trim_end_matches('.').to_ascii_lowercase().ends_with(".local")
}

/// The host name sources in nsswitch.conf that musl does not support and that might resolve `host`.
fn other_sources<'a>(switch: &'a str, host: &str) -> Vec<&'a str> {
    let mut lines = switch.lines().filter_map(|line| line.split('#').next()?.split_once(':'));
    let line = lines.find(|(database, _)| database.trim() == "hosts").unwrap_or_default().1;
    // Skip the actions in brackets, such as `[NOTFOUND=return]`.
    let outside = line.split('[').filter_map(|part| part.rsplit(']').next());
    let is_useful = |source: &&str| {
        !["files", "dns"].contains(source)
            && (is_multicast_name(host) || !source.ends_with("_minimal"))
    };
    outside.flat_map(str::split_whitespace).filter(is_useful).collect()
}

fn getent(sources: &[&str], host: &str, port: u16) -> Option<Vec<SocketAddr>> {
    sources.first()?;
    let mut command = Command::new(user_program::find("getent".as_ref(), &["/usr/bin", "/bin"])?);
    command.args(["-s", &format!("hosts:{}", sources.join(" ")), "--", "ahosts", host]);
    let text = process::printed_by(command, GETENT_TIMEOUT)?;
    let mut found = Vec::new();
    // Remove duplicates: each address is listed once per socket type.
    for address in text.lines().filter_map(|line| line.split(' ').next()?.parse::<IpAddr>().ok()) {
        let address = SocketAddr::new(address, port);
        found.extend((!found.contains(&address)).then_some(address));
    }
    (!found.is_empty()).then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sources_that_musl_lacks_are_left_to_getent() {
        let switch = "# hosts: nis\npasswd: files sss\nhosts:\tfiles mdns4_minimal \
                      [NOTFOUND=return UNAVAIL=continue]resolve [!UNAVAIL=return] dns # wins\n";
        assert_eq!(other_sources(switch, "nas.LOCAL."), ["mdns4_minimal", "resolve"]);
        assert_eq!(other_sources(switch, "nas.example.org"), ["resolve"]);
        for switch in ["hosts: files dns", "", "hosts"] {
            assert!(other_sources(switch, "nas.local").is_empty(), "{switch}");
        }
    }

    #[test]
    fn the_answer_of_the_real_getent_is_understood() {
        let found = getent(&["absent", "files"], "localhost", 25).expect("it is in /etc/hosts");
        let loopback = SocketAddr::from(([127, 0, 0, 1], 25));
        assert_eq!(found.iter().filter(|one| **one == loopback).count(), 1, "{found:?}");
        for unknown in ["nobody.invalid", "--version", "a\0b"] {
            assert_eq!(getent(&["files"], unknown, 25), None, "{unknown}");
        }
    }
}
