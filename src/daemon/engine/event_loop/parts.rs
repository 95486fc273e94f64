//! The components of the event loop, by their job.
use super::group_ids;
use crate::children::file_sync::CopyOrder;
use crate::children::programs::NotifiedGroups;
use crate::protection::gate::LeaseGate;
use crate::protection::watchdog::WatchdogFeeder;
use crate::reload::keys::KeyInbox;
use crate::sensors::own_network::RouterQueries;
use crate::sensors::wires::Wires;
use crate::state::config_differences::OtherFiles;
use crate::state::duplicate_cluster::CopySender;
use crate::state::engine_channel::EnginePort;
use crate::state::link_problems::LinkProblems;
use crate::state::paths::KnownPaths;
use crate::state::trials::board::TrialBoard;
use crate::store::admin_state::AdminStopWriter;
use crate::store::last_writer::WriterRecorder;
use crate::store::leases::LeaseWriter;
use crate::store::recorder_dumps::DumpSender;
use crate::store::state_writer::WriteQueue;
use latido_core::id::NodeId;
use latido_core::limits::LINKS_MAX;
use latido_core::time::{Duration, Instant};
use latido_driver::KindSensors;
use latido_driver::state::SensorEvent;
use latido_node::fence::{FenceResult, Fences, SelfFencer};
use latido_node::link::Ports;
use latido_node::link_stats::StatsRecorder;
use latido_node::logging::NoticeSender;
use latido_node::logging::systemd::SdNotify;
use latido_node::reachability::{Diagnoser, GuardFinding, Guards};
use latido_node::run_dir::SharedDeadlines;
use latido_platform::mailbox::Mailbox;
use latido_platform::signal::Signals;
use latido_recorder::RecordedCluster;
use latido_resource::{JobResult, Resources};
use rustix::fd::OwnedFd;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::SyncSender;

/// The components of the event loop, built at start-up. They are dropped in this order.
pub(crate) struct EngineParts {
    pub(crate) cluster: RecordedCluster,
    pub(crate) groups: usize,
    /// Ownership is limited by leases.
    pub(crate) leased: bool,
    pub(crate) interval: Duration,
    pub(crate) dead: Duration,
    pub(crate) workers: WorkerParts,
    pub(crate) links: LinkParts,
    pub(crate) sensors: SensorParts,
    pub(crate) control: ControlParts,
    pub(crate) writers: WriterParts,
    pub(crate) protection: ProtectionParts,
}

/// The groups' threads, and what the loop tells them.
pub(crate) struct WorkerParts {
    pub(crate) resources: Resources,
    pub(crate) reports: Mailbox<JobResult>,
    pub(crate) shared: Arc<[AtomicU64]>,
    pub(crate) deadlines: SharedDeadlines,
    /// Requests the file copy before a switchover.
    pub(crate) copier: SyncSender<CopyOrder>,
    pub(crate) roles: NotifiedGroups,
}

/// The open links, and what the loop learns from their frames.
pub(crate) struct LinkParts {
    pub(crate) ports: Ports,
    /// The floating addresses. None of them identifies a peer.
    pub(crate) floating: Vec<IpAddr>,
    /// For each link with a vote-only key, its witness.
    pub(crate) link_witnesses: [Option<NodeId>; LINKS_MAX],
    pub(crate) recorder: StatsRecorder,
    /// The peers' configurations.
    pub(crate) files: OtherFiles,
    /// The sender of frames from another cluster with our name.
    pub(crate) copy: CopySender,
    pub(crate) paths: KnownPaths,
    pub(crate) problems: LinkProblems,
}

/// The threads that observe for the core.
pub(crate) struct SensorParts {
    pub(crate) senses: Mailbox<SensorEvent>,
    // Dropped before the threads that write to it, so that they cannot block on it at shutdown.
    pub(crate) findings: Mailbox<GuardFinding>,
    pub(crate) guards: Guards,
    pub(crate) diagnoser: Diagnoser,
    pub(crate) wires: Wires,
    pub(crate) kinds: KindSensors,
    pub(crate) trials: Arc<TrialBoard>,
    pub(crate) routers: Arc<RouterQueries>,
}

/// The ways in which people and the service manager reach the loop.
pub(crate) struct ControlParts {
    pub(crate) port: EnginePort,
    pub(crate) signals: Signals,
    pub(crate) guardian: Option<OwnedFd>,
    pub(crate) notify: SdNotify,
    pub(crate) ring: KeyInbox,
}

/// The threads that write for the loop.
pub(crate) struct WriterParts {
    /// Requests saving the active voter list.
    pub(crate) voters: WriteQueue<()>,
    /// Saves the longest leases.
    pub(crate) leases: LeaseWriter,
    /// Saves the administrative state.
    pub(crate) wishes: AdminStopWriter,
    /// Saves the groups of which this node is the last writer.
    pub(crate) last_writer: WriterRecorder,
    pub(crate) notices: NoticeSender,
    /// Writes flight recorder dumps.
    pub(crate) flight: DumpSender,
}

/// Everything that silences this node or a peer.
pub(crate) struct ProtectionParts {
    pub(crate) gate: LeaseGate,
    pub(crate) fences: Fences,
    pub(crate) fenced: Mailbox<FenceResult>,
    pub(crate) own: Option<SelfFencer>,
    pub(crate) watchdog: WatchdogFeeder,
}

impl EngineParts {
    /// Shuts down all parts except the gate, which is returned. `orderly` means no engine follows.
    pub(super) fn dismiss(mut self, orderly: bool) -> LeaseGate {
        if orderly {
            self.protection.fences.finish();
            self.protection.watchdog.finish(self.cluster.not_stopped().1);
            self.writers.flight.finish();
            self.sensors.kinds.iter().for_each(|kind| kind.end());
        }
        self.protection.gate
    }

    /// Passes the previous engine's leases to the workers. A group whose lease has expired is not
    /// adopted, and there is no time for an orderly stop.
    pub(super) fn inherit_leases(&self) {
        for group in group_ids(self.groups).filter(|_| self.leased) {
            let end = Instant::from_micros(self.workers.deadlines.get(group.index()));
            if end != Instant::from_micros(0) {
                self.workers.resources.set_lease(group, self.cluster.must_end(group, end));
            }
        }
    }

    /// Publishes each group's deadline, extended by `longer`, to the lease gate, the resource
    /// threads and the next engine.
    pub(super) fn publish_deadlines(&mut self, longer: Duration) {
        let (gate, workers) = (&mut self.protection.gate, &self.workers);
        for group in group_ids(self.groups) {
            let until = self.cluster.vouched_until(group).map(|until| until + longer);
            gate.set_deadlines(group.index(), until);
            if self.leased && until.is_some() {
                workers.resources.set_lease(group, self.cluster.stopped_until(group));
            }
            workers.deadlines.set(group.index(), until.map_or(0, Instant::micros));
            if let Some(word) = workers.shared.get(group.index()) {
                let until = until.map(|until| gate.renewed_until(until));
                word.store(until.map_or(0, Instant::micros), Ordering::Release);
            }
        }
    }
}
