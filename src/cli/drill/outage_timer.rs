//! Measurement, from this machine, of how long an address did not answer.
use latido_platform::echoes::Echoes;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Interval between pings.
const EVERY: Duration = Duration::from_millis(1);
/// How long the first reply may take.
const FIRST_REPLY: Duration = Duration::from_secs(2);

/// Pings an address until stopped.
pub(super) struct OutageMeter {
    address: IpAddr,
    stop: Arc<AtomicBool>,
    thread: JoinHandle<Option<Duration>>,
}

impl OutageMeter {
    /// Waits for the first reply: an outage that begins before it would not be measured.
    /// Returns `None` if not permitted: raw sockets require root.
    pub(super) fn start(address: IpAddr) -> Option<OutageMeter> {
        let mut echoes = Echoes::open(address).ok()?;
        let stop = Arc::new(AtomicBool::new(false));
        let ended = Arc::clone(&stop);
        let (replied, first_reply) = std::sync::mpsc::sync_channel(1);
        let thread = std::thread::Builder::new().name("listener".into()).spawn(move || {
            let (mut last, mut longest) = (None::<Instant>, Duration::ZERO);
            while !ended.load(Ordering::Acquire) {
                echoes.ask();
                std::thread::sleep(EVERY);
                if echoes.answered() {
                    let now = Instant::now();
                    longest = longest.max(last.map_or(Duration::ZERO, |last| now - last));
                    last = Some(now);
                    let _ = replied.try_send(());
                }
            }
            // Include an outage that is still going on.
            last.map(|last| longest.max(last.elapsed()))
        });
        let _ = first_reply.recv_timeout(FIRST_REPLY);
        Some(OutageMeter { address, stop, thread: thread.ok()? })
    }

    /// Stops, and describes the longest time without a reply.
    pub(super) fn end(self) -> String {
        self.stop.store(true, Ordering::Release);
        match self.thread.join().ok().flatten() {
            Some(longest) => format!(
                "{} was unreachable from here for at most {:.1} ms",
                self.address,
                longest.as_secs_f64() * 1e3
            ),
            None => format!("{} does not answer pings, so downtime was not measured", self.address),
        }
    }
}
