//! One node of the cluster: everything comes in by `handle` and goes out by `poll`.
//!
//! ```text
//!  handle ─► frame ─► peer (fresh? newest?) ─► grants ─┐
//!         ├► report ─► group ──────────────────────────┤
//!         ├► command ──────────────────────────────────┼─► turn: silence, votes, ownership
//!         └► tick, link, able ─────────────────────────┘            │
//!  poll  ◄── Remember ◄ Stop ◄ Transmit ◄ Start ◄ … ◄───────────────┘
//! ```
//!
//! This file only says what is called, and in which order. The rules of ownership are in
//! `ownership`, `voter` and `quorum`.
use super::back_off::BackOff;
use super::config::{Config, Identity};
use super::duplicate_names::OwnName;
use super::events::Events;
use super::fence::Fence;
use super::foreign_frames::Strangers;
use super::group::{Group, JobKind};
use super::guard::Guard;
use super::hangup::HungUp;
use super::health::HealthTable;
use super::id::LinkSet;
use super::io::{Counters, Deadline, Input, Output, Reply, Timer};
use super::jobs::Jobs;
use super::last_reported::Told;
use super::leases::Leases;
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::outbox::Outbox;
use super::outdating::Disks;
use super::peer::Peer;
use super::peer_configs::PeerConfigs;
use super::power::PowerRequest;
use super::quality::Reception;
use super::rekey::Trying;
use super::replicas::Replicas;
use super::save_state::Saving;
use super::shutdown::Parting;
use super::startup_wait::Patience;
use super::time::Instant;
use super::voter_lists::VoterList;
use super::wire::FrameBuf;

/// The state machine of one node.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Cluster {
    pub(super) config: Config,
    /// Who this node is to the others.
    pub(super) own: OwnName,
    /// The latest time that the caller has told.
    pub(super) now: Instant,
    /// What falls due next by the tables, since the last turn.
    pub(super) due: Deadline,

    // What is known of the others.
    pub(super) peers: [Peer; VOTERS_MAX],
    pub(super) fences: [Fence; VOTERS_MAX],
    /// Saved apart: `snapshot.rs`.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) disks: Disks,
    pub(super) peer_configs: PeerConfigs,
    pub(super) list: VoterList,
    pub(super) leases: Leases,
    pub(super) guard: Guard,
    pub(super) strangers: Strangers,
    /// All nodes' copies of the groups' files. Saved apart: `snapshot.rs`.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) replicas: Replicas,
    /// Saved apart, too.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) health: HealthTable,
    /// Likewise.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) balance: super::balance::BalanceNotes,
    /// The results of this node's tracked checks, and since when. Saved apart, too.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) tracking: [(super::tracking::Tracking, Instant); GROUPS_MAX],
    /// Saved apart, too.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) observations: super::observations::ObservationTable,

    // What this node does.
    pub(super) groups: [Group; GROUPS_MAX],
    pub(super) standby: bool,
    /// People are at work on this machine.
    pub(super) maintained: bool,
    pub(super) links_up: LinkSet,
    pub(super) hung_up: HungUp,

    // How far it trusts what it knows.
    pub(super) started: Instant,
    pub(super) patience: Patience,
    /// Claims may be made: the others were seen, or waited for.
    pub(super) ready: bool,
    /// After a pause of this node, the silence of others means nothing before then.
    pub(super) silence_counts_from: Instant,

    // What is still to be said.
    pub(super) outbox: Outbox,
    pub(super) saving: Saving,
    pub(super) parting: Parting,
    pub(super) jobs: Jobs,
    pub(super) back_off: BackOff,
    pub(super) trying: Option<Trying>,
    /// What this node asks a witness to switch.
    pub(super) power_request: PowerRequest,
    pub(super) reply: Option<(u32, Reply)>,

    // For people.
    pub(super) events: Events,
    pub(super) told: Told,
    pub(super) counters: Counters,
    /// What the last frame has shown.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) reception: Option<Reception>,
}

impl Cluster {
    /// A node that has just started at `now`.
    pub fn new(config: Config, identity: &Identity<'_>, now: Instant) -> Cluster {
        let mut cluster = Cluster {
            own: OwnName::new(identity.incarnation),
            now,
            due: Deadline { at: now, timer: Timer::InitialDead },
            peers: Default::default(),
            fences: Default::default(),
            disks: Disks::new(),
            peer_configs: PeerConfigs::default(),
            list: VoterList::new(&config),
            leases: Leases::EMPTY,
            guard: Guard::default(),
            strangers: Strangers::default(),
            replicas: Replicas::default(),
            health: HealthTable::default(),
            balance: Default::default(),
            tracking: Default::default(),
            observations: Default::default(),
            groups: Default::default(),
            standby: false,
            maintained: false,
            links_up: LinkSet::EMPTY,
            hung_up: HungUp::default(),
            started: now,
            patience: Patience::new(now),
            ready: false,
            silence_counts_from: now,
            outbox: Outbox::new(now),
            saving: Saving::new(),
            parting: Parting::new(),
            jobs: Jobs::default(),
            back_off: BackOff::new(identity.seed),
            trying: None,
            power_request: PowerRequest::default(),
            reply: None,
            events: Events::default(),
            told: Told::default(),
            counters: Counters::default(),
            reception: None,
            config,
        };
        cluster.know_own_leases();
        for group in &mut cluster.groups {
            group.able = true;
            group.forgotten = cluster.config.rule.waits_without_memory().then_some(now);
        }
        if let Some(memory) = identity.memory {
            cluster.recall(memory, &identity.held_until);
        }
        cluster.turn();
        cluster
    }

    /// Takes one input. Never fails, does bounded work; drain [`poll`](Self::poll) afterwards.
    pub fn handle(&mut self, now: Instant, input: Input<'_>) {
        self.handle_showing(now, input, |_| {});
    }

    /// The same; `show` is given what stands in a frame that one of our keys opens.
    pub fn handle_showing(&mut self, now: Instant, input: Input<'_>, show: impl FnOnce(&[u8])) {
        let now = now.max(self.now);
        self.leases.awake = true;
        self.notice_pause(now);
        let later = now > self.now;
        self.now = now;
        let saved = !matches!(input, Input::NotRemembered) && self.remembered();
        if self.take_input(input, later, show) || saved || now >= self.due.at {
            self.turn();
        }
    }

    /// Brings an input into the tables. Whether anything has changed; `changed`: the time has.
    fn take_input(
        &mut self,
        input: Input<'_>,
        mut changed: bool,
        show: impl FnOnce(&[u8]),
    ) -> bool {
        match input {
            Input::Tick => {}
            // Frames that change nothing cause no decisions before some are due: a flood costs
            // little.
            Input::Frame { link, bytes } => changed = self.frame(link, bytes, show),
            Input::Link { link, up } => changed |= self.link(link, up),
            Input::HungUp { link } => changed |= self.hang_up(link),
            Input::CarrierLost { link } => changed |= self.lose_carrier(link),
            Input::Able { group, able } => {
                // The others count on it: told at once.
                let before = core::mem::replace(&mut self.groups[group.index()].able, able);
                self.outbox.urgent |= before != able;
                changed = true;
            }
            Input::Failing { group, failing } => changed |= self.set_failing(group, failing),
            Input::Suits { group, suits } => changed |= self.set_conditions(group, suits),
            Input::Tracked { group, result, since } => changed |= self.track(group, result, since),
            Input::Maintained { on } => changed |= self.maintain(on),
            Input::Health { group, health } => {
                self.take_health(group, health);
                changed = true;
            }
            Input::Report { group, job, outcome } => {
                self.report(group, job, outcome);
                changed = true;
            }
            Input::Fenced { node, request, outcome } => {
                self.fenced(node, request, outcome);
                changed = true;
            }
            Input::References { reached } => {
                self.reaches(reached);
                changed = true;
            }
            Input::Apart { reached, of } => {
                self.tell_apart(reached, of);
                changed = true;
            }
            Input::Confirmed { references } => {
                self.confirmed(references);
                changed = true;
            }
            Input::Answered { group } => changed |= self.answered(group),
            Input::Contested { group } => changed |= self.contested(group),
            Input::Disk { step } => changed |= self.take_disk_step(step),
            Input::Power { request } => self.ask_witness(request),
            Input::Beat { node } => self.peers[node.index()].beat = Some(self.now),
            Input::NotRemembered => self.not_remembered(),
            Input::Noted { number } => {
                self.noted(number);
                changed = true;
            }
            Input::Replica { group, replica } => {
                self.take_replica(group, replica);
                changed = true;
            }
            Input::Copied { group, job, all } => {
                self.copied(group, job, all);
                changed = true;
            }
            Input::Balance { note } => self.balance[self.config.me.index()] = Some(note),
            Input::Keys { keys } => self.rekey(keys),
            Input::Command { id, command } => {
                self.reply = Some((id, self.command(command)));
                changed = true;
            }
        }
        changed
    }

    /// The next thing to do, or `None`: wait for the next input.
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<Output> {
        if let Some(output) = self.own.news(self.now) {
            return Some(output);
        }
        if let Some(watchdog) = self.watchdog() {
            return Some(Output::Watchdog(watchdog));
        }
        if self.remembered() {
            self.turn();
        }
        if self.saving.begins(self.now) {
            return Some(Output::Remember);
        }
        if let Some((group, job)) = self.unissued(|kind| matches!(kind, JobKind::Stop(_))) {
            return Some(Output::Stop { group, job });
        }
        if let Some(transmit) = self.transmit(frame) {
            return Some(transmit);
        }
        if let Some((node, request)) = self.unissued_fence() {
            return Some(Output::Fence { node, request });
        }
        if let Some(output) = self.power_news().or_else(|| self.ask()) {
            return Some(output);
        }
        if let Some((group, job)) =
            self.unissued(|kind| matches!(kind, JobKind::Start | JobKind::Adopt))
        {
            return Some(Output::Start { group, job });
        }
        if let Some((group, job)) = self.unissued(|kind| kind == JobKind::Probe) {
            return Some(Output::Probe { group, job });
        }
        if let Some(copy) = self.unissued_copy() {
            return Some(copy);
        }
        if let Some(group) = self.unannounced() {
            return Some(Output::Announce { group });
        }
        if core::mem::take(&mut self.list.untold) {
            return Some(Output::InForce);
        }
        if let Some(number) = self.unwritten_note() {
            return Some(Output::Note { number });
        }
        if let Some(order) = self.health.orders.unissued.take() {
            return Some(Output::Obey(order));
        }
        if let Some((id, reply)) = self.reply.take() {
            return Some(Output::Reply { id, reply });
        }
        if let Some(event) = self.events.pop() {
            return Some(Output::Event(event));
        }
        self.parting.ends().then_some(Output::Exit)
    }

    /// When [`Input::Tick`] is due, and why.
    pub fn deadline(&self) -> Deadline {
        if self.own.cloned {
            // Nothing is sent any more.
            return self.due;
        }
        let beat = self.outbox.due_at(self.now);
        let beat = Deadline { at: self.trial_at().min(beat), timer: Timer::Heartbeat };
        if self.due.at < beat.at { self.due } else { beat }
    }

    /// What falls due next, heartbeats left aside.
    pub(super) fn next_due(&self) -> Deadline {
        let mut soonest = Deadline { at: Instant::NEVER, timer: Timer::Heartbeat };
        let mut consider = |at: Instant, timer: Timer| {
            if at > self.now && at < soonest.at {
                soonest = Deadline { at, timer };
            }
        };
        if !self.ready {
            consider(self.ready_at(), Timer::InitialDead);
        }
        consider(self.silence_counts_from, Timer::Silence);
        if let Some(at) = self.saving.deadline() {
            consider(at, Timer::Lease);
        }
        if let Some(end) = self.leases_due() {
            consider(end, Timer::Lease);
        }
        if let Some(window) = self.asks_before_ready() {
            consider(window, Timer::Silence);
        }
        for node in self.config.voters() {
            if let Some((at, timer)) = self.fence_deadline(node) {
                consider(at, timer);
            }
            let peer = &self.peers[node.index()];
            for at in peer.deadlines(self.warn(node), self.dead(node)).into_iter().flatten() {
                consider(at, Timer::Silence);
            }
        }
        for group in self.config.group_ids() {
            for (at, timer) in self.group_deadlines(group).into_iter().flatten() {
                consider(at, timer);
            }
        }
        soonest
    }

    fn turn(&mut self) {
        self.watch_peers();
        self.watch_names();
        self.watch_ready();
        self.watch_voices();
        for node in self.config.others() {
            self.watch_fence(node);
        }
        self.watch_guard();
        self.watch_leases();
        self.watch_observations();
        for group in self.config.group_ids() {
            self.decide(group);
        }
        self.watch_health();
        self.watch_end();
        self.due = self.next_due();
        self.check_invariants();
    }
}
