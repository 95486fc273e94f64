//! Name resolution for servers, which also works when the machine's name server was lost with an
//! uplink.
//!
//! Mostly that name server is the first router: it fails just when a name has to be changed, and
//! people have to be told.
use latido_checks::CheckLimit;
use latido_platform::host_names;
use latido_platform::thread::lock;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::pin::pin;
use std::sync::Mutex;
use std::time::Duration;

/// The machine's own name server has so long to itself. A dead one would take ten seconds.
const FIRST: Duration = Duration::from_secs(1);
/// So long the spare one may take.
const PATIENCE: Duration = Duration::from_secs(4);

/// Like /etc/resolv.conf, it is the same for everybody in this process.
static SPARE: Mutex<Option<Ipv4Addr>> = Mutex::new(None);

/// This name server is asked for what the machine's own does not find; `None`: nobody is.
pub(super) fn set_spare(server: Option<Ipv4Addr>) {
    *lock(&SPARE) = server;
}

/// The addresses of a host.
///
/// # Errors
/// What the machine's own name server has said.
pub(super) async fn addresses(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    Ok(find(host, port).await?.0)
}

/// For a library that looks a name up itself: an address to give it instead, if it would not find
/// the name.
pub(super) async fn stand_in(host: &str) -> Option<IpAddr> {
    let (found, _) = find(host, 0).await.ok().filter(|(_, needs_help)| *needs_help)?;
    found.iter().map(SocketAddr::ip).min_by_key(IpAddr::is_ipv6)
}

/// This machine's address on the way to another one. No packet is sent.
pub(super) fn source_towards(to: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = if to.is_ipv6() { [0u16; 8].into() } else { [0u8; 4].into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(to).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// The addresses, and whether the C library alone would not have found them.
async fn find(host: &str, port: u16) -> io::Result<(Vec<SocketAddr>, bool)> {
    if let Ok(address) = host.parse() {
        return Ok((vec![SocketAddr::new(address, port)], false));
    }
    let name = host.to_owned();
    let own = tokio::task::spawn_blocking(move || host_names::resolve_and_trace(&name, port));
    let own = async { own.await? };
    let mut own = pin!(own);
    let Some(server) = *lock(&SPARE) else { return own.await };
    let failed = match tokio::time::timeout(FIRST, &mut own).await {
        Ok(Ok(found)) => return Ok(found),
        Ok(Err(error)) => Some(error),
        Err(_) => None,
    };
    let name = host.to_owned();
    let ask = move || latido_checks::look_up(server, &name, CheckLimit::within(PATIENCE));
    match (tokio::task::spawn_blocking(ask).await, failed) {
        (Ok(Ok(found)), _) => {
            Ok((found.into_iter().map(|it| SocketAddr::new(it, port)).collect(), true))
        }
        (_, Some(error)) => Err(error),
        (_, None) => own.await,
    }
}
