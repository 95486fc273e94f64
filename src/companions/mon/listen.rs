//! Listening sockets, each served by a bounded number of threads.
use super::watcher::{Watcher, spawn};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::connection_limit::ConnLimiter;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// Maximum number of concurrent connections per socket.
const CONNECTIONS_MAX: usize = 32;
/// The limit per client address, so that one client cannot lock out the others.
const PER_ADDRESS_MAX: usize = 8;
/// Delay between attempts to bind. The address may appear later, or mon may still be running.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// Retries until `bind` succeeds, and reports a problem meanwhile.
pub(super) fn bind_with_retry<T>(
    watcher: &Watcher,
    address: &Message,
    bind: &dyn Fn() -> io::Result<T>,
) -> T {
    let mut quiet_retries = 2_u32;
    loop {
        match bind() {
            Ok(socket) => {
                watcher.with(|scheduler, _| scheduler.clear_problem(address));
                return socket;
            }
            // The previous watcher may still be exiting.
            Err(_) if quiet_retries > 0 => quiet_retries -= 1,
            Err(error) => {
                let text = msg!(watch_cannot_listen, place = address, error);
                watcher.with(|scheduler, now| scheduler.report_problem(address, text, 60, now));
            }
        }
        std::thread::sleep(if quiet_retries > 0 { RETRY_DELAY / 10 } else { RETRY_DELAY });
    }
}

/// Serves each connection on its own thread. Connections over the limit are closed.
pub(super) fn serve<S: Send + 'static>(
    watcher: &Arc<Watcher>,
    accept: &dyn Fn() -> io::Result<(S, Option<IpAddr>)>,
    work: fn(&Watcher, S),
) {
    let limiter = ConnLimiter::new(CONNECTIONS_MAX, PER_ADDRESS_MAX);
    loop {
        let Ok((connection, from)) = accept() else {
            // Probably a temporary lack of file descriptors.
            std::thread::sleep(RETRY_DELAY / 10);
            continue;
        };
        if let Some(permit) = limiter.admit(from, None) {
            let watcher = watcher.clone();
            spawn("guest", move || {
                work(&watcher, connection);
                drop(permit);
            });
        }
    }
}
