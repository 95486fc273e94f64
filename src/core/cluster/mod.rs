//! One node of the cluster: the routing of inputs to the parts, and the collection of their
//! outputs.
//!
//! The rules are in the parts; ARCHITECTURE.md has a drawing. This file fixes the order in which
//! they run, and `frames.rs` does the same for a frame.
pub(crate) mod accessors;
#[cfg(test)]
mod disk_tests;
mod frames;
mod group_inputs;
#[cfg(test)]
mod key_tests;
#[cfg(feature = "_record")]
pub(crate) mod snapshot;

use crate::config::{Config, Identity};
use crate::context::base_context;
use crate::disks::DiskTable;
use crate::effects::Effects;
use crate::evidence::{EvidenceTable, evidence_context};
use crate::fencing::FenceTable;
use crate::groups::context::group_context;
use crate::groups::{GroupTable, JobKind};
use crate::guard::{Guard, expects_takeover};
use crate::health::HealthMonitor;
use crate::id::{Incarnation, JobId, LinkId, NodeId};
use crate::io::{
    Command, Deadline, Event, Fenced, Input, Output, Phase, Refusal, Reply, Timer, Watchdog,
};
use crate::local::LocalNode;
use crate::ownership::{OwnershipRules, ownership_rules};
use crate::peers::{PeerTable, peer_context};
use crate::placement::{PlacementContext, PlacementTable, placement_context};
use crate::quorum::VoteTable;
use crate::replicas::Replicas;
use crate::sending::FrameSchedule;
use crate::sending::shared::SharedPieces;
use crate::time::Instant;
use crate::wire::FrameBuf;

/// The state machine of one node.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Cluster {
    config: Config,
    /// The time of the latest input.
    now: Instant,
    /// The parts' earliest deadline as of the last turn, without heartbeats.
    due: Deadline,
    /// The reply to the last command, until it is polled.
    reply: Option<(u32, Reply)>,
    fx: Effects,

    local: LocalNode,
    fences: FenceTable,
    peers: PeerTable,
    groups: GroupTable,
    guard: Guard,
    quorum: VoteTable,
    disks: DiskTable,
    health: HealthMonitor,
    replicas: Replicas,
    evidence: EvidenceTable,
    placement: PlacementTable,
    schedule: FrameSchedule,
    shared: SharedPieces,
}

impl Cluster {
    /// Creates the state machine of a node that starts at `now`.
    pub fn new(config: Config, identity: &Identity<'_>, now: Instant) -> Cluster {
        let mut cluster = Cluster::blank(config, identity.incarnation, identity.seed, now);
        if let Some(memory) = identity.memory {
            cluster.memory_reader().recall(memory, &identity.held_until);
        }
        cluster.health.begin_periods(identity, now);
        cluster.turn();
        cluster
    }

    fn blank(config: Config, incarnation: Incarnation, seed: u64, now: Instant) -> Cluster {
        Cluster {
            now,
            due: Deadline { at: now, timer: Timer::InitialDead },
            reply: None,
            fx: Effects::new(seed),
            local: LocalNode::new(incarnation, now),
            fences: FenceTable::default(),
            peers: PeerTable::default(),
            groups: GroupTable::default(),
            guard: Guard::default(),
            quorum: VoteTable::new(&config, now),
            disks: DiskTable::default(),
            health: HealthMonitor::default(),
            replicas: Replicas::default(),
            evidence: EvidenceTable::default(),
            placement: PlacementTable::default(),
            schedule: FrameSchedule::new(now),
            shared: SharedPieces::default(),
            config,
        }
    }

    fn cx(&self) -> PlacementContext<'_> {
        placement_context!(self)
    }

    fn ownership(&mut self) -> OwnershipRules<'_> {
        ownership_rules!(self)
    }

    /// Handles one input. Never fails, and does a bounded amount of work. Drain
    /// [`poll`](Self::poll) afterwards.
    pub fn handle(&mut self, now: Instant, input: Input<'_>) {
        self.handle_showing(now, input, |_| {});
    }

    /// Like `handle`, and passes a frame's plaintext to `show` if one of our keys decrypts it.
    pub fn handle_showing(&mut self, now: Instant, input: Input<'_>, show: impl FnOnce(&[u8])) {
        let now = now.max(self.now);
        self.quorum.end_recall();
        self.detect_stall(now);
        // A frame that changes nothing causes no turn, so that a flood costs little.
        let is_later = now > self.now && !matches!(input, Input::Frame { .. });
        self.now = now;
        let is_saved = !matches!(input, Input::NotRemembered) && self.confirm_save();
        if self.route(input, show) || is_later || is_saved || now >= self.due.at {
            self.turn();
        }
    }

    /// Passes an input to its part. Returns whether it needs a turn.
    fn route(&mut self, input: Input<'_>, show: impl FnOnce(&[u8])) -> bool {
        // These change nothing that a decision reads.
        let mut needs_turn = !matches!(
            input,
            Input::Tick
                | Input::Power { .. }
                | Input::Beat { .. }
                | Input::NotRemembered
                | Input::Share { .. }
                | Input::Keys { .. }
        );
        let cx = &group_context!(self);
        match input {
            Input::Tick => {}
            Input::Frame { link, bytes } => needs_turn = self.receive(link, bytes, show),
            Input::Link { link, up } => needs_turn = self.route_link(link, up),
            Input::HungUp { link } => {
                needs_turn = self.peers.hang_up(&peer_context!(self), link, &mut self.fx)
            }
            Input::CarrierLost { link } => {
                needs_turn = self.peers.lose_carrier(&peer_context!(self), link, &mut self.fx)
            }
            Input::Beat { node } => self.peers.note_wire_beat(node, self.now),
            Input::Able { group, able } => self.health.set_network(group, able, &mut self.fx),
            Input::Health { group, health } => {
                self.health.set_local_health(group, health, &mut self.fx)
            }
            Input::Tracked { group, result, since } => {
                needs_turn = self.health.set_tracking(group, result, since, &mut self.fx)
            }
            Input::Maintained { on } => needs_turn = self.route_maintenance(on),
            Input::Failing { group, failing } => {
                needs_turn = self.placement.set_failing(cx, group, failing, &mut self.fx)
            }
            Input::Suits { group, suits } => {
                needs_turn = self.placement.set_conditions(group, suits, &mut self.fx)
            }
            Input::Report { group, job, outcome } => self.ownership().report(group, job, outcome),
            Input::Contested { group } => needs_turn = self.ownership().contested(group),
            Input::Fenced { node, request, outcome } => self.route_fenced(node, request, outcome),
            Input::Power { request } => self.fences.set_power_request(request, &mut self.fx),
            Input::References { reached } => self.guard.set_references(cx, reached, &mut self.fx),
            Input::Apart { reached, of } => self.guard.set_apart(cx, reached, of),
            Input::Confirmed { references } => self.guard.set_confirmed(cx, references),
            Input::PeerAnswered => self.guard.note_peer_answer(cx),
            Input::Answered { group } => self.guard.note_answer(group, self.now),
            Input::Disk { step } => {
                needs_turn = self.disks.apply_step(
                    &self.config,
                    step,
                    self.schedule.last_sequence(),
                    &mut self.fx,
                )
            }
            Input::NotRemembered => self.fx.fail_save(self.now + self.config.interval),
            Input::Noted { number } => self.quorum.record_written(number, &mut self.fx),
            Input::Replica { group, replica } => {
                self.replicas.set_replica(cx, group, replica, &mut self.fx)
            }
            Input::Copied { group, job, all } => {
                self.replicas.copied(group, job, all, &mut self.fx)
            }
            Input::Share { place, bytes } => {
                let is_urgent = self.shared.set(place, bytes, self.fx.counters().sent);
                self.fx.send_if(is_urgent);
            }
            Input::Observed { group, what, holds } => {
                self.health.observe(cx, group, what, holds, &mut self.fx)
            }
            Input::Group { group, input } => self.route_group(group, input),
            Input::DiskCopy { disk, input } => self.route_disk_copy(disk, input),
            Input::Keys { keys } => {
                // The incarnation and the sequence numbers continue, so no nonce repeats.
                self.config.rekey(keys.clone());
                self.schedule.end_trial();
            }
            Input::Command { id, command } => self.reply = Some((id, self.route_command(command))),
        }
        needs_turn
    }

    fn route_link(&mut self, link: LinkId, up: bool) -> bool {
        let has_changed = self.peers.set_link(&peer_context!(self), link, up, &mut self.fx);
        if has_changed && up {
            self.local.link_opened(self.now);
        }
        has_changed
    }

    fn route_maintenance(&mut self, on: bool) -> bool {
        let has_changed = self.local.set_maintenance(on);
        if has_changed {
            self.health.note_maintenance(on, &mut self.fx);
        }
        has_changed
    }

    fn route_fenced(&mut self, node: NodeId, request: JobId, outcome: Fenced) {
        if let Some(off) =
            self.fences.fenced(&base_context!(self), node, request, outcome, &mut self.fx)
        {
            self.quorum.void_votes(&group_context!(self), off, &mut self.fx);
        }
    }

    fn route_command(&mut self, command: Command) -> Reply {
        match command {
            Command::Standby => self.ownership().order_standby()?,
            Command::HandOver(groups) => self.ownership().order_switchover(groups)?,
            Command::Takeover(groups) => self.ownership().order_takeover(groups)?,
            Command::Failback(groups) => self.ownership().order_failback(groups)?,
            Command::KeepStopped(groups) => self.ownership().stop_or_start(groups, true)?,
            Command::Start(groups) => self.ownership().stop_or_start(groups, false)?,
            Command::Force(groups) => self.ownership().force(groups),
            Command::CallOff(groups) => self.ownership().call_off(groups),
            Command::Everywhere(order) => {
                let repaired = self.health.order_all(&group_context!(self), order, &mut self.fx);
                self.ownership().clear_failures(repaired);
            }
            Command::Fence(node) | Command::ConfirmDead(node)
                if self.config.others().all(|other| other != node) =>
            {
                return Err(Refusal::NoSuchNode(node));
            }
            Command::Fence(node) => {
                let known = self.cx().peers.get(node).incarnation();
                self.fences.fence_by_hand(node, known, &mut self.fx)?;
            }
            Command::ConfirmDead(node) => self.confirm_dead(node)?,
            Command::TryKey(key) => self.schedule.try_key(&base_context!(self), key)?,
            Command::Shutdown => self.local.shut_down(&mut self.fx),
        }
        Ok(())
    }

    fn confirm_dead(&mut self, node: NodeId) -> Reply {
        self.quorum.may_confirm_dead(&self.cx(), node)?;
        if self.config.rule.accepts_confirm_dead() {
            let known = self.cx().peers.get(node).incarnation();
            let off = self.fences.prove_by_hand(&base_context!(self), node, known, &mut self.fx);
            self.quorum.void_votes(&group_context!(self), off, &mut self.fx);
        } else {
            // This frees no vote. It only rules out that the node runs with other voters.
            self.quorum.accepts_list(&group_context!(self), node, &mut self.fx);
            if self.quorum.is_list_in_force() {
                self.local.end_startup_wait(&mut self.fx);
            }
        }
        Ok(())
    }

    /// Notifies the parts if this input comes much later than the deadline.
    fn detect_stall(&mut self, now: Instant) {
        let late = now.since(self.deadline().at.max(self.now));
        if late < self.config.dead.ratio(1, 2) {
            return;
        }
        self.fx.emit(Event::Stalled(late));
        self.health.note_stall(&group_context!(self), now, late);
        self.local.ignore_silence_until(now + self.cx().peers.longest_dead());
        self.schedule.set_next_beat(now);
        self.peers.discount_stall(late, now);
        self.quorum.note_stall(&group_context!(self), now.since(self.now), &mut self.fx);
    }

    /// Counts the last [`Output::Remember`] as done. Returns whether a vote was waiting for it.
    fn confirm_save(&mut self) -> bool {
        self.fx.finish_save() && self.quorum.mark_saved()
    }

    /// Lets each part act on the current state and time.
    fn turn(&mut self) {
        if self.peers.watch_peers(&peer_context!(self), &mut self.fx) {
            // Announce our addresses again: the peer may have announced them while it was not
            // heard.
            self.groups.announce_all();
        }
        self.peers.watch_names(&peer_context!(self), &mut self.fx);
        let is_shut_out = self.cx().peers.is_shut_out();
        self.local.watch_renewal(&base_context!(self), is_shut_out, &mut self.fx);
        if !self.local.is_ready() && self.cx().peers.may_end_startup_wait() {
            self.local.end_startup_wait(&mut self.fx);
        }
        self.peers.watch_deaf_peers(&peer_context!(self), &mut self.fx);
        self.config.others().for_each(|node| self.turn_fence(node));
        let is_expected = expects_takeover(&self.cx(), |id| self.placement.is_able(&self.cx(), id));
        self.guard.watch_probes(&group_context!(self), is_expected);
        self.quorum.watch_leases(&group_context!(self));
        self.health.watch_observations(&group_context!(self), &self.guard, &mut self.fx);
        self.health.watch_lans(&group_context!(self));
        self.turn_drills();
        self.turn_copies();
        let contested = self.health.watch_address_conflicts(&group_context!(self));
        contested.iter().for_each(|id| self.groups.announce(id));
        for id in self.config.group_ids() {
            self.ownership().decide(id);
        }
        let served = self.health.watch_health(&group_context!(self), &self.guard, &mut self.fx);
        served.iter().for_each(|id| self.placement.note_served(id));
        self.turn_shutdown();
        self.due = self.next_due();
        // Skip the assertions in mutation builds: the simulator must catch a bug by its effects.
        if cfg!(debug_assertions) && !cfg!(feature = "_mutate") {
            for id in self.config.group_ids() {
                self.groups.check_invariants(id, self.schedule.last_sequence());
            }
        }
    }

    fn turn_copies(&mut self) {
        for id in self.replicas.replicated().iter() {
            self.replicas.watch_following(&group_context!(self), id, &mut self.fx);
        }
        self.disks.watch_copies(&group_context!(self), &mut self.fx);
        self.evidence.watch(&evidence_context!(self), &mut self.fx);
        let faults = self.evidence.faults(&evidence_context!(self));
        self.health.set_copies(faults, &mut self.fx);
    }

    fn turn_fence(&mut self, node: NodeId) {
        let cx = &self.cx();
        if self.quorum.must_fence(cx, node, |id| self.placement.is_able(cx, id)) {
            let (known, delay) =
                (cx.peers.get(node).incarnation(), self.quorum.fence_delay(cx, node));
            self.fences.want_fence(&base_context!(self), node, known, delay, &mut self.fx);
        } else {
            self.fences.want_no_fence(node);
        }
    }

    fn turn_shutdown(&mut self) {
        let is_over = |id| matches!(self.groups.get(id).phase(), Phase::Stopped | Phase::Blocked);
        if self.local.is_stopping_groups()
            && self.config.group_ids().all(is_over)
            && !self.evidence.delays_goodbye(&group_context!(self))
        {
            self.local.begin_goodbyes(&mut self.fx);
            self.schedule.set_next_beat(self.now);
            for node in NodeId::all() {
                let heard_at = self.cx().peers.get(node).heard_at();
                self.fences.forget_goodbye(&base_context!(self), node, heard_at, &mut self.fx);
            }
        }
    }

    /// Returns the next output, or `None` if there is nothing to do until the next input.
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        if let Some(output) = self.local.poll_restart(self.now).or_else(|| self.poll_watchdog()) {
            return Some(output);
        }
        if self.confirm_save() {
            self.turn();
        }
        if self.fx.begin_save(self.now) {
            return Some(Output::Remember);
        }
        self.poll_group_job(|kind| matches!(kind, JobKind::Stop(_)))
            .or_else(|| self.transmit(frame))
            .or_else(|| self.fences.poll_fence(&base_context!(self)))
            .or_else(|| self.fences.poll_power())
            .or_else(|| self.guard.poll_probes(&group_context!(self)))
            .or_else(|| self.poll_group_job(|kind| matches!(kind, JobKind::Start | JobKind::Adopt)))
            .or_else(|| self.poll_group_job(|kind| kind == JobKind::Probe))
            .or_else(|| self.replicas.poll_copy())
            .or_else(|| self.groups.poll_announcement(&base_context!(self)))
            .or_else(|| self.quorum.poll_list())
            .or_else(|| self.quorum.poll_record(&mut self.fx).map(|number| Output::Note { number }))
            .or_else(|| self.health.poll_order())
            .or_else(|| self.reply.take().map(|(id, reply)| Output::Reply { id, reply }))
            .or_else(|| self.fx.poll_event().map(Output::Event))
            .or_else(|| self.local.poll_exit())
    }

    fn poll_group_job(&mut self, wanted: impl Fn(JobKind) -> bool) -> Option<Output> {
        self.groups.poll_job(&base_context!(self), wanted)
    }

    fn poll_watchdog(&mut self) -> Option<Output> {
        if let Some(id) = self.groups.poll_reset(&base_context!(self)) {
            return Some(Output::Watchdog(Watchdog::Reset(id)));
        }
        (self.schedule.take_pet() && self.quorum.may_pet(&self.cx()))
            .then_some(Output::Watchdog(Watchdog::Pet))
    }

    /// When [`Input::Tick`] is due, and why.
    pub fn deadline(&self) -> Deadline {
        let at = self.schedule.next_frame_at(self.now, self.fx.is_urgent());
        // A clone sends nothing, so it has no heartbeat deadline.
        if self.local.is_cloned() || self.due.at < at {
            self.due
        } else {
            Deadline { at, timer: Timer::Heartbeat }
        }
    }

    /// The earliest deadline of any part, without heartbeats.
    fn next_due(&mut self) -> Deadline {
        let (now, mut soonest) =
            (self.now, Deadline { at: Instant::NEVER, timer: Timer::Heartbeat });
        let mut consider = |at: Option<Instant>, timer: Timer| {
            if let Some(at) = at.filter(|at| now < *at && *at < soonest.at) {
                soonest = Deadline { at, timer };
            }
        };
        let cx = &self.cx();
        consider(
            (!self.local.is_ready()).then(|| self.local.ready_at(cx.config)),
            Timer::InitialDead,
        );
        consider(Some(self.local.silence_counts_from()), Timer::Silence);
        consider(self.fx.save_retry_at(), Timer::Lease);
        consider(self.quorum.old_leases_end(cx), Timer::Lease);
        consider(self.guard.first_probe_at(cx), Timer::Silence);
        consider(self.evidence.deadline(&evidence_context!(self)), Timer::Silence);
        for node in self.config.voters() {
            let fence_at = self.fences.fence_at(node, || self.quorum.fence_delay(cx, node));
            consider(fence_at.or(self.fences.spared_until(node, now)), Timer::Fence);
            for at in cx.peers.silence_deadlines(node) {
                consider(at, Timer::Silence);
            }
        }
        for id in self.config.group_ids() {
            for (at, timer) in self.ownership().deadlines(id).into_iter().flatten() {
                consider(Some(at), timer);
            }
        }
        soonest
    }
}
