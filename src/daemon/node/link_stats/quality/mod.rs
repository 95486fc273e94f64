//! Statistics of the links to a peer: loss, round trip, jitter, and the gaps between heartbeats.
use latido_api::link_stats::Histogram;
use latido_core::Reception;
use latido_core::id::{Incarnation, LinkId};
use latido_core::limits::LINKS_MAX;
use latido_core::time::{Duration, Instant};

/// A silence of this length is an outage, which no setting of `dead` would bridge.
pub const OUTAGE: Duration = Duration::from_millis(30_000);
/// Half the length of the window for the reported loss and maximum round-trip time.
const HALF_WINDOW: Duration = Duration::from_millis(30_000);

/// The numbers of frames that a peer has sent and that were lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Loss {
    /// The number of frames sent, according to the sender's counter.
    pub sent: u64,
    /// Not received so far.
    pub lost: u64,
}

impl Loss {
    fn add(&mut self, sent: u64) {
        self.sent = self.sent.saturating_add(sent);
        self.lost = self.lost.saturating_add(sent);
    }

    fn came(&mut self) {
        self.lost = self.lost.saturating_sub(1);
    }

    fn plus(self, other: Loss) -> Loss {
        Loss {
            sent: self.sent.saturating_add(other.sent),
            lost: self.lost.saturating_add(other.lost),
        }
    }

    /// The loss rate in parts per million; `None` if nothing was sent.
    pub fn ppm(self) -> Option<u32> {
        let ppm = self.lost.min(self.sent).saturating_mul(1_000_000).checked_div(self.sent)?;
        u32::try_from(ppm).ok()
    }
}

/// The statistics for one half of the measurement window.
#[derive(Clone, Copy, Debug, Default)]
struct Half {
    loss: Loss,
    rtt_max: Duration,
}

/// The quality statistics of a link to a peer.
#[derive(Clone, Debug, Default)]
pub struct PathQuality {
    heard: Option<Instant>,
    /// The newest frame count received, extended to 64 bits, and a bitmap of the last 64 frames.
    newest: u64,
    came: u64,
    /// The current and the previous half of the window.
    halves: [Half; 2],
    began: Instant,
    total: Loss,
    /// The last frame's arrival time (our clock) minus its send time (the peer's clock).
    transit: Option<u64>,
    /// The jitter, in sixteenths of a microsecond.
    jitter: u64,
    /// The smoothed round trip, in eighths of a microsecond.
    rtt: Option<u64>,
    gaps: Histogram,
}

/// The statistics of one link, for display.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkQuality {
    /// The time since the last frame arrived on this link.
    pub silence: Option<Duration>,
    /// The loss over the last 30 to 60 seconds.
    pub recent: Loss,
    /// The loss since the start.
    pub total: Loss,
    /// The interarrival jitter, as defined in RFC 3550, section 6.4.1.
    pub jitter: Option<Duration>,
    /// The smoothed round-trip time.
    pub rtt_mean: Option<Duration>,
    /// The longest round trip of the last 30 to 60 seconds.
    pub rtt_max: Option<Duration>,
}

impl PathQuality {
    /// The histogram of gaps between consecutive frames on this link.
    pub fn gaps(&self) -> &Histogram {
        &self.gaps
    }

    /// Mutable access to this link's gap histogram, for restoring it.
    pub fn gaps_mut(&mut self) -> &mut Histogram {
        &mut self.gaps
    }

    /// Restarts the loss count at frame `count`.
    fn restart(&mut self, count: u64) {
        (self.newest, self.came, self.transit) = (count, 1, None);
    }

    fn turn(&mut self, now: Instant) {
        let since = now.since(self.began);
        if since < HALF_WINDOW {
            return;
        }
        let [present, _] = self.halves;
        let last = if since < HALF_WINDOW.times(2) { present } else { Half::default() };
        self.halves = [Half::default(), last];
        self.began = now;
    }

    fn heard(&mut self, now: Instant, frame: &Reception, count: u64, every: u64) -> Option<usize> {
        self.turn(now);
        let before = self.heard.replace(now);
        match before {
            Some(_) => self.number(count, every),
            None => self.restart(count),
        }
        let transit = now.micros().wrapping_sub(frame.sequence);
        if let Some(last) = self.transit.replace(transit) {
            let step = transit.wrapping_sub(last).cast_signed().unsigned_abs();
            self.jitter = self.jitter.saturating_add(step) - (self.jitter / 16);
        }
        if let Some(rtt) = frame.rtt {
            self.rtt = Some(match self.rtt {
                Some(mean) => mean.saturating_add(rtt.micros()) - mean / 8,
                None => rtt.micros().saturating_mul(8),
            });
            let [present, _] = &mut self.halves;
            present.rtt_max = present.rtt_max.max(rtt);
        }
        let gap = now.since(before?);
        (gap < OUTAGE).then(|| self.gaps.record(gap))
    }

    /// Counts the arrival of frame `count`. `every`: the link carries every n-th heartbeat.
    fn number(&mut self, count: u64, every: u64) {
        let [present, _] = &mut self.halves;
        if count > self.newest {
            let step = count - self.newest;
            // Count at least one frame as sent on this link: the one that has just arrived.
            let sent = step.checked_div(every).unwrap_or(step).max(1);
            for loss in [&mut present.loss, &mut self.total] {
                loss.add(sent);
                loss.came();
            }
            self.came = if step < 64 { self.came << step | 1 } else { 1 };
            self.newest = count;
            return;
        }
        // Reordered or duplicated.
        let age = self.newest - count;
        if age < 64 && self.came >> age & 1 == 0 {
            self.came |= 1 << age;
            present.loss.came();
            self.total.came();
        }
    }

    fn summary(&self, now: Instant, count: u64, every: u64) -> LinkQuality {
        let [present, last] = self.halves;
        let old = now.since(self.began) >= HALF_WINDOW.times(2);
        // Other links show how many were sent since. The last one may still be in transit.
        let behind = count.saturating_sub(self.newest);
        let behind = behind.checked_div(every).unwrap_or(behind).saturating_sub(1);
        let behind = if self.heard.is_some() { behind } else { 0 };
        let missing = Loss { sent: behind, lost: behind };
        let recent = if old { Loss::default() } else { present.loss.plus(last.loss) };
        let rtt_max = present.rtt_max.max(last.rtt_max);
        LinkQuality {
            silence: self.heard.map(|heard| now.since(heard)),
            recent: recent.plus(missing),
            total: self.total.plus(missing),
            jitter: self.transit.map(|_| Duration::from_micros(self.jitter / 16)),
            rtt_mean: self.rtt.map(|mean| Duration::from_micros(mean / 8)),
            rtt_max: (!old && rtt_max > Duration::ZERO).then_some(rtt_max),
        }
    }
}

/// The quality statistics of all links to a peer.
#[derive(Clone, Debug, Default)]
pub struct PeerQuality {
    incarnation: Option<Incarnation>,
    /// The peer's latest frame count, extended to 64 bits.
    count: u64,
    heard: Instant,
    gaps: Histogram,
    echoes: Histogram,
    outages: u32,
    paths: [PathQuality; LINKS_MAX],
}

/// Which buckets a frame was counted in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counted {
    /// The bucket in the histogram of gaps over all links.
    pub gap: Option<usize>,
    /// The bucket in the histogram of echo ages.
    pub echo: Option<usize>,
    /// The bucket in the histogram of gaps on the frame's link.
    pub link: Option<usize>,
}

impl PeerQuality {
    /// Records a received frame. Its link carries one in `every` heartbeats.
    pub fn heard(&mut self, now: Instant, frame: &Reception, every: u8) -> Counted {
        let every = u64::from(every.max(1));
        let same = self.incarnation.replace(frame.incarnation) == Some(frame.incarnation);
        // Restart the count after a restart or a long silence, in which it may have wrapped.
        if !same || now.since(self.heard) >= OUTAGE {
            self.count = u64::from(frame.count) + (1 << 32);
            for path in &mut self.paths {
                path.restart(self.count);
            }
        }
        self.heard = now;
        // The nearest count with these low 16 bits.
        let low = (self.count & 0xffff) as u16; // cast: masked
        let step = i64::from(frame.count.wrapping_sub(low).cast_signed());
        let count = self.count.saturating_add_signed(step);
        self.count = self.count.max(count);
        let mut counted = Counted::default();
        if let Some(gap) = frame.gap.filter(|_| same) {
            match gap < OUTAGE {
                true => counted.gap = Some(self.gaps.record(gap)),
                false => self.outages = self.outages.saturating_add(1),
            }
            counted.echo = frame.echo.map(|echo| self.echoes.record(echo));
        }
        counted.link = self.paths[frame.link.index()].heard(now, frame, count, every);
        counted
    }

    /// The statistics of a link. `every`: it carries every n-th heartbeat.
    pub fn link(&self, link: LinkId, now: Instant, every: u8) -> LinkQuality {
        self.paths[link.index()].summary(now, self.count, u64::from(every.max(1)))
    }

    /// The histogram of gaps between frames across all links, as seen by the failure detector.
    pub fn gaps(&self) -> &Histogram {
        &self.gaps
    }

    /// Mutable access to the gap histogram, for restoring it.
    pub fn gaps_mut(&mut self) -> &mut Histogram {
        &mut self.gaps
    }

    /// The ages of the echoes in accepted frames.
    pub fn echoes(&self) -> &Histogram {
        &self.echoes
    }

    /// Mutable access to the echo histogram, for restoring it.
    pub fn echoes_mut(&mut self) -> &mut Histogram {
        &mut self.echoes
    }

    /// The number of gaps of [`OUTAGE`] or longer. The histograms exclude them.
    pub fn outages(&self) -> u32 {
        self.outages
    }

    /// Restores the count of outages.
    pub fn restore_outages(&mut self, outages: u32) {
        self.outages = outages;
    }

    /// The statistics of `link`.
    pub fn path(&self, link: LinkId) -> &PathQuality {
        &self.paths[link.index()]
    }

    /// Mutable access to a link's statistics, for restoring them.
    pub fn path_mut(&mut self, link: LinkId) -> &mut PathQuality {
        &mut self.paths[link.index()]
    }
}

#[cfg(test)]
mod tests;
