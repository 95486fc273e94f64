//! Upkeep of `source`: its route follows the machine's default route as soon as that changes.
//!
//! A copy that waited for the next status would lead to a router that DHCP has replaced.
use super::native::NativeState;
use super::source;
use super::worker::Worker;
use latido_config::ResourceSpec;
use latido_platform::netlink::NetlinkMonitor;
use log::{debug, info};
use rustix::fd::BorrowedFd;
use std::time::{Duration, Instant};

/// A program that changes routes is done after this time, and is not disturbed in between.
const SETTLE: Duration = Duration::from_millis(200);
/// Between two looks without any change: an IPv6 copy has to be renewed.
const RENEW: Duration = Duration::from_secs(30);

/// Hears of changed routes while a group with a `source` runs here.
pub(super) struct SourceUpkeep {
    monitor: NetlinkMonitor,
    due: Instant,
}

impl SourceUpkeep {
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.monitor.fd()
    }

    /// Reads what has changed.
    pub(super) fn hear(&mut self) {
        while self.monitor.next().is_some() {
            self.due = self.due.min(Instant::now() + SETTLE);
        }
    }
}

impl Worker {
    /// Does what is due; when to come again at the latest.
    pub(super) fn keep_sources(&mut self) -> Option<Duration> {
        let mut all = self.group.resources.iter();
        if !self.up || !all.any(|it| matches!(it.kind, ResourceSpec::Source(_))) {
            self.sources = None;
            return None;
        }
        let now = Instant::now();
        if self.sources.is_none() {
            // Without it the status still notices, only later.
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
            // Maintenance puts nothing back, but a copy that is there must not go stale.
            let is_absent = || source::status(address) == Ok(NativeState::Stopped);
            if !self.started[index] || self.is_left_alone(index) && is_absent() {
                continue;
            }
            let label = self.label(resource);
            match source::follow(&mut self.socket, address) {
                Ok(None) => {}
                Ok(Some(news)) => info!(target: "resource", "{label}: {news}"),
                // Its status reports what lasts.
                Err(why) => debug!(target: "resource", "{label}: {why}"),
            }
        }
        Some(RENEW)
    }
}
