//! Listening ports, each served by threads of a bounded number.
use super::watcher::{Watcher, spawn};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::connection_limit::ConnLimiter;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// Connections that are served at once at one port.
const GUESTS_MAX: usize = 32;
/// So many of them may come from one address: it cannot keep all others out.
const EACH_MAX: usize = 8;
/// Between two tries to listen: an address may come later, and mon may still run.
const AGAIN: Duration = Duration::from_secs(2);

/// Tries until it works, and says meanwhile that it does not.
pub(super) fn insist<T>(watcher: &Watcher, place: &Message, bind: &dyn Fn() -> io::Result<T>) -> T {
    let mut patience = 2_u32;
    loop {
        match bind() {
            Ok(socket) => {
                watcher.with(|board, _| board.mended(place));
                return socket;
            }
            // The watcher before this one may still be ending.
            Err(_) if patience > 0 => patience -= 1,
            Err(error) => {
                let text = msg!(watch_cannot_listen, place, error);
                watcher.with(|board, now| board.complain(place, text, 60, now));
            }
        }
        std::thread::sleep(if patience > 0 { AGAIN / 10 } else { AGAIN });
    }
}

/// Serves each connection on a thread of its own. Whoever comes when all are taken is sent away.
pub(super) fn serve<S: Send + 'static>(
    watcher: &Arc<Watcher>,
    accept: &dyn Fn() -> io::Result<(S, Option<IpAddr>)>,
    work: fn(&Watcher, S),
) {
    let guests = ConnLimiter::new(GUESTS_MAX, EACH_MAX);
    loop {
        let Ok((connection, from)) = accept() else {
            // Out of descriptors, most likely: that passes.
            std::thread::sleep(AGAIN / 10);
            continue;
        };
        if let Some(seat) = guests.admit(from, None) {
            let watcher = watcher.clone();
            spawn("guest", move || {
                work(&watcher, connection);
                drop(seat);
            });
        }
    }
}
