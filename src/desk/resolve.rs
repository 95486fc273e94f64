//! Finds the addresses of servers, also when the machine's name server has died with a way out.
//!
//! Mostly that name server is the first router: it fails just when a name has to be changed, and
//! people have to be told.
use crate::platform::thread::lock;
use crate::probe::{self, Limit};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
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
    let mut own = pin!(async { Ok(tokio::net::lookup_host((host, port)).await?.collect()) });
    let Some(server) = *lock(&SPARE) else { return own.await };
    let failed = match tokio::time::timeout(FIRST, &mut own).await {
        Ok(Ok(found)) => return Ok(found),
        Ok(Err(error)) => Some(error),
        Err(_) => None,
    };
    let name = host.to_owned();
    let ask = move || probe::look_up(server, &name, Limit::within(PATIENCE));
    match (tokio::task::spawn_blocking(ask).await, failed) {
        (Ok(Ok(found)), _) => Ok(found.into_iter().map(|it| SocketAddr::new(it, port)).collect()),
        (_, Some(error)) => Err(error),
        (_, None) => own.await,
    }
}
