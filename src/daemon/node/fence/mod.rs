//! Fencing of other nodes, and self-tests of the fence devices.
//!
//! There is a thread for each node that has devices. It tests them periodically. To fence, it
//! aborts any test and tries the devices in order: it switches the node off, confirms that, reports
//! the result, and only then switches the node on again.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod program;
mod relay;
mod self_fence;
mod status;
mod witness;
mod worker;

#[cfg(test)]
mod tests;

pub use self_fence::SelfFencer;
pub use status::{DeviceState, FenceStatus, LastFence, NodeFencing, Test};
pub use witness::PowerMailbox;

use latido_config::{Fencing, NodeConfig};
use latido_core::id::{JobId, NodeId};
use latido_core::limits::VOTERS_MAX;
use latido_messages::Message;
use latido_platform::process::Wake;
use latido_platform::threads;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;

/// The configured fence programs that are not installed on this machine.
pub fn missing(fencing: &Fencing) -> Vec<&str> {
    programs(fencing).filter(|name| program::locate(name).is_none()).collect()
}

/// The programs of devices and of `self_fence` that are refused as untrusted, each with the reason.
pub fn rejected(config: &NodeConfig) -> Vec<(&str, Message)> {
    let devices = config.fencing.devices.iter().filter_map(|device| {
        Some((program::name(&device.kind)?, program::device_rejection(&device.kind)?))
    });
    let own =
        config.fencing.own.iter().filter_map(|own| {
            Some((own.command.first()?.as_str(), program::rejection(&own.command)?))
        });
    devices.chain(own).collect()
}

fn programs(fencing: &Fencing) -> impl Iterator<Item = &str> {
    fencing.devices.iter().filter_map(|device| program::name(&device.kind))
}

/// The bit that marks a slot as holding a request.
const ASKED: u64 = 1 << 63;

/// The result of a fence request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FenceResult {
    /// The node that was to be fenced.
    pub node: NodeId,
    /// The id of the request.
    pub request: JobId,
    /// Everything that ran on the node at the time of the request is proven to have stopped.
    pub confirmed: bool,
}

/// A thread's pending request. It is lock-free, so that the engine never blocks.
struct FenceSlot {
    request: AtomicU64,
    quit: AtomicBool,
    wake: Wake,
}

impl FenceSlot {
    fn new() -> io::Result<FenceSlot> {
        let (request, quit) = (AtomicU64::new(0), AtomicBool::new(false));
        Ok(FenceSlot { request, quit, wake: Wake::new()? })
    }

    fn take(&self) -> Option<JobId> {
        match self.request.swap(0, Ordering::AcqRel) {
            0 => None,
            // cast: the flag is in the upper half.
            word => Some(JobId(word as u32)),
        }
    }

    fn waits(&self) -> bool {
        self.request.load(Ordering::Acquire) != 0
    }

    fn quits(&self) -> bool {
        self.quit.load(Ordering::Acquire)
    }
}

/// Owns the fencing threads.
pub struct Fences {
    slots: [Option<Arc<FenceSlot>>; VOTERS_MAX],
    threads: Vec<JoinHandle<()>>,
    board: FenceStatus,
    post: Arc<PowerMailbox>,
}

impl Fences {
    /// Starts a thread for each node other than `me` that has fence devices, and begins the first
    /// self-tests.
    ///
    /// # Errors
    /// A thread or an eventfd cannot be created.
    pub fn start<R>(config: &NodeConfig, me: usize, report: R) -> io::Result<Fences>
    where
        R: Fn(FenceResult) + Clone + Send + 'static,
    {
        let board = FenceStatus::new(config, me);
        let (slots, threads, post) = (Default::default(), Vec::new(), Arc::default());
        let mut fences = Fences { slots, threads, board, post };
        for index in (0..config.nodes.len()).filter(|index| *index != me) {
            let (Some(node), Some(place)) = (NodeId::new(index), fences.slots.get_mut(index))
            else {
                continue;
            };
            if config.devices_of(index).next().is_none() {
                continue;
            }
            let slot = Arc::new(FenceSlot::new()?);
            *place = Some(slot.clone());
            let known = (fences.board.clone(), fences.post.clone());
            let mut shooter =
                worker::FenceWorker::new(config, me, node, slot, known, report.clone());
            let thread = threads::FENCE.start(move || shooter.run())?;
            fences.threads.push(thread);
        }
        Ok(fences)
    }

    /// Requests that `node` be fenced, without blocking or allocating. Returns `false` if the node
    /// has no fence device.
    pub fn fence(&self, node: NodeId, request: JobId) -> bool {
        let Some(Some(slot)) = self.slots.get(node.index()) else { return false };
        slot.request.store(ASKED | u64::from(request.0), Ordering::Release);
        slot.wake.set();
        true
    }

    /// The power requests to witnesses, and their replies.
    pub fn post(&self) -> &PowerMailbox {
        &self.post
    }

    /// The state of the devices.
    pub fn board(&self) -> &FenceStatus {
        &self.board
    }
}

impl Fences {
    /// Aborts tests and fences, and joins the threads. It waits for a running power-on, so use it
    /// only at shutdown: it would delay an engine restart too long.
    pub fn finish(&mut self) {
        self.quit();
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }

    fn quit(&self) {
        for slot in self.slots.iter().flatten() {
            slot.quit.store(true, Ordering::Release);
            slot.wake.set();
        }
    }
}

impl Drop for Fences {
    fn drop(&mut self) {
        self.quit();
    }
}
