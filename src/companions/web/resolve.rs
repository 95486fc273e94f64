//! Name resolution with a fallback name server.
//!
//! The system's name server is often the first uplink's router, so it fails exactly when DNS
//! updates and notifications must be sent.
use latido_checks::CheckLimit;
use latido_platform::host_names;
use latido_platform::thread::lock;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::pin::pin;
use std::sync::Mutex;
use std::time::Duration;

/// How long to wait for the system resolver before trying the fallback. A dead one takes 10 s.
const FALLBACK_DELAY: Duration = Duration::from_secs(1);
/// Timeout for the fallback server.
const TIMEOUT: Duration = Duration::from_secs(4);

/// The fallback server. Like /etc/resolv.conf, it applies to the whole process.
static FALLBACK: Mutex<Option<Ipv4Addr>> = Mutex::new(None);

pub(super) fn set_fallback(server: Option<Ipv4Addr>) {
    *lock(&FALLBACK) = server;
}

/// The addresses of a host.
///
/// # Errors
/// The system resolver's error, if the fallback also fails.
pub(super) async fn addresses(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    Ok(find(host, port).await?.0)
}

/// An address to pass to a library instead of `host`, if the library's own lookup would fail.
pub(super) async fn substitute_address(host: &str) -> Option<IpAddr> {
    let (found, _) = find(host, 0).await.ok().filter(|(_, needs_help)| *needs_help)?;
    found.iter().map(SocketAddr::ip).min_by_key(IpAddr::is_ipv6)
}

/// The source address for packets to `to`. No packet is sent.
pub(super) fn source_towards(to: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = if to.is_ipv6() { [0u16; 8].into() } else { [0u8; 4].into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(to).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// Resolves `host`. Also returns whether the C library alone would have failed to resolve it.
async fn find(host: &str, port: u16) -> io::Result<(Vec<SocketAddr>, bool)> {
    if let Ok(address) = host.parse() {
        return Ok((vec![SocketAddr::new(address, port)], false));
    }
    let name = host.to_owned();
    let own = tokio::task::spawn_blocking(move || host_names::resolve_and_trace(&name, port));
    let own = async { own.await? };
    let mut own = pin!(own);
    let Some(server) = *lock(&FALLBACK) else { return own.await };
    let failed = match tokio::time::timeout(FALLBACK_DELAY, &mut own).await {
        Ok(Ok(found)) => return Ok(found),
        Ok(Err(error)) => Some(error),
        Err(_) => None,
    };
    let name = host.to_owned();
    let ask = move || latido_checks::look_up(server, &name, CheckLimit::within(TIMEOUT));
    match (tokio::task::spawn_blocking(ask).await, failed) {
        (Ok(Ok(found)), _) => {
            Ok((found.into_iter().map(|it| SocketAddr::new(it, port)).collect(), true))
        }
        (_, Some(error)) => Err(error),
        (_, None) => own.await,
    }
}
