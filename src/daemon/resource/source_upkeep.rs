//! Maintenance of the `source` route, which is updated as soon as the machine's default route
//! changes.
//!
//! If the copy were updated only at the next status query, it could point to a router that DHCP has
//! replaced.
use super::source;
use super::worker::Worker;
use latido_config::ResourceSpec;
use latido_driver::NativeState;
use latido_platform::netlink::NetlinkMonitor;
use log::{debug, info};
use rustix::fd::BorrowedFd;
use std::time::{Duration, Instant};

/// Delay after a route change, so that the program that made it can finish.
const SETTLE: Duration = Duration::from_millis(200);
/// Polling interval without route changes, needed to renew an IPv6 copy.
const RENEW: Duration = Duration::from_secs(30);

/// Monitors route changes while a group with a `source` runs here.
pub(super) struct SourceUpkeep {
    monitor: NetlinkMonitor,
    due: Instant,
}

impl SourceUpkeep {
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.monitor.fd()
    }

    /// Drains the route events and schedules an update.
    pub(super) fn hear(&mut self) {
        while self.monitor.next().is_some() {
            self.due = self.due.min(Instant::now() + SETTLE);
        }
    }
}

impl Worker {
    /// Updates the source routes if that is due. Returns the time until the next update.
    pub(super) fn keep_sources(&mut self) -> Option<Duration> {
        let mut all = self.group.resources.iter();
        if !self.up || !all.any(|it| matches!(it.kind, ResourceSpec::Source(_))) {
            self.sources = None;
            return None;
        }
        let now = Instant::now();
        if self.sources.is_none() {
            // Without the monitor, the next status query detects a change.
            let monitor = NetlinkMonitor::routing().ok()?;
            self.sources = Some(SourceUpkeep { monitor, due: now });
        }
        let upkeep = self.sources.as_mut()?;
        if now < upkeep.due {
            return Some(upkeep.due - now);
        }
        upkeep.due = now + RENEW;
        for (index, resource) in self.group.resources.iter().enumerate() {
            let ResourceSpec::Source(address) = resource.kind else { continue };
            // In maintenance, a missing copy is not restored, but an existing one is still updated.
            let is_absent = || source::status(address) == Ok(NativeState::Stopped);
            if !self.started[index] || self.is_left_alone(index) && is_absent() {
                continue;
            }
            let label = self.label(resource);
            match source::follow(&mut self.socket, address) {
                Ok(None) => {}
                Ok(Some(news)) => info!(target: "resource", "{label}: {news}"),
                // The status query reports a persistent error.
                Err(why) => debug!(target: "resource", "{label}: {why}"),
            }
        }
        Some(RENEW)
    }
}
