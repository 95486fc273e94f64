//! Ports at which others speak, each served by threads of a bounded number.
use super::watcher::{Watcher, spawn};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Connections that are served at once at one port.
const GUESTS_MAX: usize = 32;
/// Between two tries to listen: an address may come later, and mon may still run.
const AGAIN: Duration = Duration::from_secs(2);

/// Tries until it works, and says meanwhile that it does not.
pub(super) fn insist<T>(watcher: &Watcher, place: &str, bind: &dyn Fn() -> io::Result<T>) -> T {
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
                let text =
                    format!("watches cannot listen at {place}: {error}; does mon still run?");
                watcher.with(|board, now| board.complain(place, text, 60, now));
            }
        }
        std::thread::sleep(if patience > 0 { AGAIN / 10 } else { AGAIN });
    }
}

/// Serves each connection on a thread of its own. Whoever comes when all are taken is sent away.
pub(super) fn serve<S: Send + 'static>(
    watcher: &Arc<Watcher>,
    accept: &dyn Fn() -> io::Result<S>,
    work: fn(&Watcher, S),
) {
    let guests = Arc::new(AtomicUsize::new(0));
    loop {
        let Ok(connection) = accept() else {
            // Out of descriptors, most likely: that passes.
            std::thread::sleep(AGAIN / 10);
            continue;
        };
        if guests.load(Ordering::Relaxed) < GUESTS_MAX {
            let (watcher, seat) = (watcher.clone(), Seat::take(&guests));
            spawn("guest", move || {
                work(&watcher, connection);
                drop(seat);
            });
        }
    }
}

/// Counts as long as it lives, also if its thread was never started.
struct Seat(Arc<AtomicUsize>);

impl Seat {
    fn take(guests: &Arc<AtomicUsize>) -> Seat {
        guests.fetch_add(1, Ordering::Relaxed);
        Seat(guests.clone())
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}
