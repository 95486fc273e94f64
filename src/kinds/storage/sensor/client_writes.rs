//! The observation whether clients write to a copy that is used without its peer.
//!
//! A write alone proves nothing: applications write at their start, and some do so all the time.
//! It counts once a packet for one of the group's addresses has arrived from another machine.
use crate::drbd::{self, DrbdResource};
use latido_platform::client_traffic::ClientTraffic;
use std::net::IpAddr;

/// Watches one copy from the moment at which it is written alone.
pub(super) struct ClientWrites {
    minors: Vec<String>,
    /// `None` once clients have arrived. Also if that cannot be seen, so that every write counts.
    traffic: Option<ClientTraffic>,
    /// The number of sectors that had been written when no client had arrived yet.
    baseline: u64,
}

impl ClientWrites {
    pub(super) fn watch(data: &DrbdResource, addresses: &[IpAddr]) -> ClientWrites {
        let mut watch = ClientWrites {
            minors: data.volumes.iter().map(|volume| volume.minor.clone()).collect(),
            traffic: ClientTraffic::listen(addresses).ok().filter(|_| !addresses.is_empty()),
            baseline: 0,
        };
        watch.baseline = watch.written();
        watch
    }

    fn written(&self) -> u64 {
        self.minors.iter().map(|minor| drbd::sectors_written(minor)).sum()
    }

    /// Whether clients have written by now. Call it several times a second.
    pub(super) fn are_seen(&mut self) -> bool {
        let written = self.written();
        self.traffic.take_if(|traffic| traffic.has_arrived());
        if self.traffic.is_some() {
            self.baseline = written;
        }
        written != self.baseline
    }
}
