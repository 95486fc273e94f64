//! Measurement, from this machine, of how long an address did not answer.
use latido_platform::echoes::Echoes;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Between two requests.
const EVERY: Duration = Duration::from_millis(1);

/// Asks an address until it is ended.
pub(super) struct OutageMeter {
    address: IpAddr,
    stop: Arc<AtomicBool>,
    thread: JoinHandle<Option<Duration>>,
}

impl OutageMeter {
    /// `None`: this machine does not permit it (raw sockets are root's).
    pub(super) fn start(address: IpAddr) -> Option<OutageMeter> {
        let mut echoes = Echoes::open(address).ok()?;
        let stop = Arc::new(AtomicBool::new(false));
        let ended = Arc::clone(&stop);
        let thread = std::thread::Builder::new().name("listener".into()).spawn(move || {
            let (mut last, mut longest) = (None::<Instant>, Duration::ZERO);
            while !ended.load(Ordering::Acquire) {
                echoes.ask();
                std::thread::sleep(EVERY);
                if echoes.answered() {
                    let now = Instant::now();
                    longest = longest.max(last.map_or(Duration::ZERO, |last| now - last));
                    last = Some(now);
                }
            }
            // What is silent at the end has been so since its last answer.
            last.map(|last| longest.max(last.elapsed()))
        });
        Some(OutageMeter { address, stop, thread: thread.ok()? })
    }

    /// The longest time without an answer, in words.
    pub(super) fn end(self) -> String {
        self.stop.store(true, Ordering::Release);
        match self.thread.join().ok().flatten() {
            Some(longest) => format!(
                "{} was silent for {:.1} ms at most, asked from here",
                self.address,
                longest.as_secs_f64() * 1e3
            ),
            None => format!("{} answers no ping, so its silence was not measured", self.address),
        }
    }
}
