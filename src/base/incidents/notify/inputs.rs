//! The plain values from which the notifier decides.
use super::ChannelReport;
use latido_api::history::Record;
use latido_api::report::Report;

/// The readings of this machine's clocks.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NotifierTime {
    /// Seconds on a clock that never goes back, also across restarts.
    pub now: f64,
    /// Unix time in seconds, or `None` if the system clock has not been set.
    pub unix: Option<f64>,
    /// The machine has just booted, and a time server may still set its clock forward.
    pub is_provisional: bool,
    /// The local time in minutes after midnight.
    pub minute: Option<u16>,
    /// This machine's boot id.
    pub boot: String,
    /// Microseconds since the boot.
    pub up_us: u64,
    /// Seconds since this notifier was created.
    pub running: f64,
}

/// The last news from a peer's notifier.
#[derive(Clone, Copy, Debug, Default)]
pub struct PeerNews<'a> {
    /// The peer's name.
    pub name: &'a str,
    /// Its history, converted to our clock, oldest first.
    pub records: &'a [Record],
    /// It has replied recently.
    pub is_reachable: bool,
    /// What it has sent.
    pub channels: &'a [ChannelReport],
    /// Its status.
    pub status: Option<&'a Report>,
    /// How old that was when it was sent, in seconds.
    pub status_age: f64,
    /// The age of `channels`, in seconds.
    pub ago: f64,
}

/// Everything that this node knows.
#[derive(Clone, Debug, Default)]
pub struct NotifierInputs<'a> {
    /// The present time.
    pub time: NotifierTime,
    /// The engine's status, and its age in seconds.
    pub status: Option<(&'a Report, f64)>,
    /// This node's history as far as it has been read, oldest first.
    pub own: &'a [Record],
    /// The number of this node's last event, or `None` before the engine has said it.
    pub last_own: Option<u64>,
    /// The other nodes.
    pub peers: Vec<PeerNews<'a>>,
}

impl NotifierTime {
    /// The age of a record in seconds, or `None` if its node's clock was not set.
    pub(super) fn age(&self, record: &Record, me: &str) -> Option<f64> {
        if record.node == me && !record.boot.is_empty() && self.boot.starts_with(&record.boot) {
            return Some(self.up_us.saturating_sub(record.up_us) as f64 / 1e6);
        }
        (record.time != 0.0).then(|| (self.unix.unwrap_or(0.0) - record.time).max(0.0))
    }
}
