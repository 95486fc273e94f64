//! Link discovery: all machines send beacons on their ports and report which beacons arrive.
//!
//! Beacons use the same sockets and framing as heartbeats, so the same firewall rules apply. Their
//! tag differs from the cluster's, so running daemons ignore them.
use latido_config::link_of;
use latido_core::limits::FRAME_MAX;
use latido_core::wire::{FRAME_MIN, VERSION};
use latido_node::link::{Port, Received};
use latido_platform::filter::HeaderFilter;
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_millis(100);
/// The maximum number of frames read from a port between two beacons.
const BURST_MAX: usize = 256;

/// The parameters of a link probe on one machine.
#[derive(Serialize, Deserialize)]
pub(crate) struct BeaconPlan {
    /// The beacons' cluster tag, equal on all machines.
    pub(crate) tag: u32,
    pub(crate) machine: u8,
    /// The links to probe, as `[[link]]` tables.
    pub(crate) links: Vec<String>,
    pub(crate) seconds: u32,
}

/// A frame received during a probe.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeardBeacon {
    /// An index into this machine's links.
    pub(crate) link: u8,
    /// The indices of the sending machine and of its link. `None` for a frame from a running daemon
    /// on a serial line.
    pub(crate) from: Option<(u8, u8)>,
}

/// The result of a link probe on one machine.
#[derive(Serialize, Deserialize)]
pub(crate) struct ProbeOutcome {
    pub(crate) received: Vec<HeardBeacon>,
    /// One error for each port that could not be opened.
    pub(crate) errors: Vec<String>,
}

pub(super) fn probe(plan: &BeaconPlan) -> ProbeOutcome {
    let filter = HeaderFilter::new(VERSION, &[plan.tag]);
    let open = |table| Port::open(&link_of(table)?, &filter).map_err(|error| error.to_string());
    let (mut ports, mut errors) = (Vec::new(), Vec::new());
    for (index, table) in (0..=u8::MAX).zip(&plan.links) {
        match open(table) {
            Ok(port) => ports.push((index, port)),
            Err(error) => errors.push(error),
        }
    }
    let (begun, mut received) = (Instant::now(), Vec::new());
    while begun.elapsed().as_secs() < plan.seconds.into() {
        for (index, port) in &mut ports {
            exchange(plan, *index, port, &mut received);
        }
        std::thread::sleep(INTERVAL);
    }
    ProbeOutcome { received, errors }
}

fn exchange(plan: &BeaconPlan, link: u8, port: &mut Port, received: &mut Vec<HeardBeacon>) {
    let [a, b, c, d] = plan.tag.to_le_bytes();
    let mut beacon = [0; FRAME_MIN];
    beacon[..8].copy_from_slice(&[VERSION, 0, a, b, c, d, plan.machine, link]);
    // A lost beacon is followed by another.
    let _ = (port.flush(), port.send(&beacon));
    let mut buffer = [0; FRAME_MAX];
    for _ in 0..BURST_MAX {
        let Received::Frame(length) = port.receive(&mut buffer) else { break };
        let from = match buffer[..length].strip_prefix(&beacon[..6]) {
            Some([machine, link, ..]) => Some((*machine, *link)),
            _ => None,
        };
        let reception = HeardBeacon { link, from };
        if !received.contains(&reception) {
            received.push(reception);
        }
    }
}
