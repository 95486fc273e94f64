//! The process that keeps one volume attached, connected and flushed, and reports its state.
//!
//! It is not a thread of the engine, which could then not exit while the disk is frozen.
use super::backing_files::BackingFiles;
use super::comparison::{CopyComparison, CopyMark};
use super::encryption::{self, EncryptionState};
use super::following::AddressFollower;
use super::stalls::PeerStalls;
use super::stamp::StampWriter;
use super::{DataNeeds, MachineTraits, VolumeLock, VolumeRecord, health};
use crate::drbd::{self, DrbdEvents, DrbdResource};
use latido_api::volumes::{VolumeReport, VolumeState};
use latido_config::{VOLUMES_RUN_DIR, VolumeConfig};
use latido_core::outdating::{CopyState, Stamp, StampVerdict};
use latido_messages::{Message, msg};
use latido_platform::output::RECORD_MARK;
use latido_platform::thread;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const STACK: usize = 256 << 10;
/// The interval of flushes, and the longest one between two reports.
const TICK: Duration = Duration::from_secs(1);
/// DRBD's events come in bursts, which end after this much silence.
const QUIET: Duration = Duration::from_millis(100);
/// The interval between attempts to attach or connect.
const RETRY: Duration = Duration::from_secs(5);
/// A released volume has its disk again within this time.
const REJOIN: Duration = Duration::from_secs(20);
/// `latido volume create` ends within this time of the reload that has started the keeper.
const FINISH: Duration = Duration::from_secs(300);
/// The interval between comparisons of the nodes.
const COMPARE: Duration = Duration::from_secs(60);
/// The warning about space begins above the first percentage, and ends below the second.
const FULL: (u64, u64) = (90, 88);

/// What the engine gives the process on its standard input. A [`KeeperInput`] follows at once, and
/// whenever that changes.
#[derive(Clone, Serialize, Deserialize)]
pub struct KeeperTask {
    /// The volume.
    pub volume: VolumeConfig,
    /// See [`uses_host_system`](super::uses_host_system).
    pub uses_host_system: bool,
    /// The interfaces of direct cables.
    pub cables: Vec<String>,
}

/// What changes while the process runs.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeeperInput {
    /// A stamp, and the core's verdict about it.
    pub verdict: (Stamp, StampVerdict),
    /// The keys for volumes with their numbers, the active one first.
    pub keys: Vec<(u8, [u8; 32])>,
    /// The peer's heartbeats name a version that cannot encrypt.
    pub is_peer_too_old: bool,
}

/// What the process prints as a record, at least once a second unless it waits for a program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct KeeperReport {
    /// The volume, without its problems.
    pub volume: VolumeReport,
    /// Its problems, without its name.
    pub problems: Vec<Message>,
    /// The stamp of this copy, for the peer.
    pub stamp: Stamp,
}

/// What the keeper shares with the threads that use the file system, and so may block.
#[derive(Default)]
struct FileSystemFacts {
    /// The size and the free space in bytes, while it is mounted.
    space: Option<(u64, u64)>,
    is_full: bool,
    conflicts: Vec<Message>,
    /// From the main thread: the device's minor number, and when its writes last reached the peer.
    replicated: Option<(String, Instant)>,
    /// Why the stamp cannot be written.
    stamp_error: Option<Message>,
}

struct VolumeKeeper {
    config: VolumeConfig,
    started: Instant,
    events: Option<DrbdEvents>,
    /// `None` before the first attempt to attach it.
    last_attempt: Option<Instant>,
    attach_error: Option<Message>,
    stalls: PeerStalls,
    files: BackingFiles,
    comparison: CopyComparison,
    follower: AddressFollower,
    /// The engine's last message.
    input: Arc<Mutex<KeeperInput>>,
    encryption: Arc<Mutex<EncryptionState>>,
    /// When it last had its disk or a connection.
    in_use_at: Instant,
    file_system: Arc<Mutex<FileSystemFacts>>,
}

/// Reads a line of JSON from the engine.
fn next_line<T: serde::de::DeserializeOwned>() -> std::io::Result<T> {
    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    Ok(serde_json::from_slice(line.as_bytes())?)
}

/// The entry point of the process. It returns only with an error.
pub fn run_keeper() -> std::io::Result<()> {
    let task: KeeperTask = next_line()?;
    let mut keeper = VolumeKeeper {
        config: task.volume.clone(),
        started: Instant::now(),
        events: None,
        last_attempt: None,
        attach_error: None,
        stalls: PeerStalls::default(),
        files: BackingFiles::default(),
        comparison: CopyComparison::default(),
        follower: AddressFollower::new(),
        input: Arc::new(Mutex::new(next_line()?)),
        encryption: Arc::default(),
        in_use_at: Instant::now(),
        file_system: Arc::default(),
    };
    let _lock = VolumeLock::share_among_keepers()?;
    let latest = keeper.input.clone();
    thread::start("volume-input", STACK, move || {
        while let Ok(new) = next_line() {
            *thread::lock(&latest) = new;
        }
    })?;
    let (own, latest, state) = (task.clone(), keeper.input.clone(), keeper.encryption.clone());
    thread::start("volume-keys", STACK, move || encryption::keep_forever(&own, &latest, &state))?;
    let (config, facts) = (task.volume.clone(), keeper.file_system.clone());
    thread::start("volume-flush", STACK, move || flush_forever(&config, &facts))?;
    if task.volume.compare {
        let facts = keeper.file_system.clone();
        thread::start("volume-compare", STACK, move || compare_forever(&task, &facts))?;
    }
    loop {
        let report = serde_json::to_string(&keeper.turn())?;
        println!("{}{report}", char::from(RECORD_MARK));
        keeper.wait(TICK);
    }
}

impl VolumeKeeper {
    /// Waits for DRBD's events, and reads them all.
    fn wait(&mut self, mut limit: Duration) {
        if self.events.is_none() && drbd::is_loaded() {
            self.events = DrbdEvents::open().ok();
        }
        while let Some(events) = &mut self.events {
            match events.read(limit) {
                Some(true) => limit = QUIET,
                Some(false) => self.events = None,
                None if events.state().is_complete() => return,
                None => {}
            }
        }
        std::thread::sleep(limit);
    }

    fn data(&self) -> Option<DrbdResource> {
        self.events.as_ref()?.state().of(&self.config.name)
    }

    fn turn(&mut self) -> KeeperReport {
        let name = self.config.name.clone();
        let mut volume = VolumeReport::named(&name);
        volume.state = VolumeState::Down;
        let mut record = match VolumeRecord::usable(&name) {
            Ok(record) => record,
            Err(why) => {
                return KeeperReport { volume, problems: vec![why], stamp: Stamp::Unavailable };
            }
        };
        if self.data().is_some_and(|data| self.follower.advance(&record, &data)) {
            self.wait(QUIET);
            record = VolumeRecord::usable(&name).unwrap_or(record);
        }
        let has_address = record.has_address();
        let is_paused = self.pause_after_stall(&record);
        let needs_repair = self.data().is_none_or(|it| {
            !is_paused
                && (has_address && self.needs_reconnect(&record, &it) || record.has_old_file())
        });
        if self.last_attempt.is_none_or(|at| needs_repair && at.elapsed() >= RETRY)
            && let Some(_lock) = VolumeLock::try_take(&name)
        {
            self.attach_error = self.repair().err().map(|why| msg!(volume_attach_failed, why));
            self.last_attempt = Some(Instant::now());
            self.wait(QUIET);
        }
        let data = self.data();
        let verdict = thread::lock(&self.input).verdict;
        self.comparison.advance(&record, data.as_ref(), verdict);
        volume.state = match self.comparison.has_diverged() {
            true => VolumeState::SplitBrain,
            false => health::state_of(data.as_ref()),
        };
        if volume.state == VolumeState::Syncing {
            let now = drbd::picture().ok().and_then(|state| state.of(&name));
            let peers = now.iter().flat_map(|data| &data.peers);
            volume.behind_bytes = peers.map(|peer| peer.behind << 10).sum();
        }
        let mut problems = Vec::from_iter(match &data {
            Some(_) if is_paused => Some(msg!(volume_peer_stalls, peer = record.peer.node)),
            Some(data) if self.may_be_rejoining(data) => Some(msg!(
                volume_disconnected,
                peer = record.peer.node,
                address = record.peer.address
            )),
            Some(data) if has_address && !data.split => (self.comparison.problem(&record))
                .or_else(|| health::replication_problem(&record, data, has_address)),
            Some(data) => health::replication_problem(&record, data, has_address),
            None => self.attach_error.clone(),
        });
        problems.extend(record.stage.unfinished().filter(|_| self.started.elapsed() > FINISH));
        problems.extend(self.follower.failure.clone());
        problems.extend(record.ignored_setting(&self.config));
        problems.extend(data.as_ref().and_then(|data| self.comparison.error(data)));
        problems.extend(data.as_ref().and_then(|_| self.files.problem(&record)));
        volume.encrypted = record.is_encrypted;
        problems.extend(self.encryption_problem(data.as_ref()));
        let mut facts = thread::lock(&self.file_system);
        let is_replicated = data.is_some_and(|data| data.copy_state() == CopyState::Connected);
        facts.replicated = is_replicated.then(|| (record.minor.to_string(), Instant::now()));
        problems.extend(facts.stamp_error.as_ref().map(|why| msg!(volume_not_compared, why)));
        (volume.size_bytes, volume.free_bytes) = facts.space.unzip();
        problems.extend(facts.is_full.then(|| msg!(volume_nearly_full, name, percent = FULL.0)));
        if !facts.conflicts.is_empty() {
            problems.push(msg!(volume_unlike, why = Message::join(&facts.conflicts, "; ")));
        }
        KeeperReport { volume, problems, stamp: self.comparison.stamp }
    }

    fn encryption_problem(&self, data: Option<&DrbdResource>) -> Option<Message> {
        let mut state = thread::lock(&self.encryption);
        let since = state.connected_since.unwrap_or_else(Instant::now);
        state.connected_since = data.is_some_and(DrbdResource::is_connected).then_some(since);
        state.problem.clone()
    }

    /// Whether it may lack its disk only because it was released, or is being attached.
    fn may_be_rejoining(&mut self, data: &DrbdResource) -> bool {
        let is_in_use = data.has_disk() || data.is_connected();
        if is_in_use {
            self.in_use_at = Instant::now();
        }
        !is_in_use && self.in_use_at.elapsed() < REJOIN
    }

    /// Keeps it disconnected for a while if the peer has stalled the writes. Returns whether it is.
    fn pause_after_stall(&mut self, record: &VolumeRecord) -> bool {
        let disconnect = || record.drbdadm(&["--", "--force", "disconnect"]).is_ok();
        self.data().is_some_and(|data| {
            self.stalls.pauses(&data, Instant::now())
                && (data.is_alone()
                    || VolumeLock::try_take(&record.name).is_some_and(|_lock| disconnect()))
        })
    }

    fn needs_reconnect(&self, record: &VolumeRecord, data: &DrbdResource) -> bool {
        let has_waited = self.stalls.has_waited(Instant::now());
        (health::needs_reconnect(data) || has_waited && data.is_alone() && data.has_disk())
            && !record.is(CopyMark::Held)
    }

    /// Attaches or connects it. Everything is read again, because the lock was not held before.
    fn repair(&self) -> Result<(), Message> {
        let record = VolumeRecord::usable(&self.config.name)?;
        match drbd::picture()?.of(&record.name) {
            None => record.attach(),
            // The previous keeper may have been killed in the middle of an attach.
            Some(data) if self.last_attempt.is_none() && !data.primary && !data.has_disk() => {
                record.attach()
            }
            Some(data) => {
                let written = record.renew_settings();
                if self.needs_reconnect(&record, &data) {
                    record.start_connecting()?;
                }
                written
            }
        }
    }
}

/// The root of the volume's file system, while it is mounted. An unmount waits until it is closed.
fn open_root(config: &VolumeConfig) -> Option<File> {
    let root = File::open(config.root()).ok()?;
    (root.metadata().ok()?.dev() != std::fs::metadata(VOLUMES_RUN_DIR).ok()?.dev()).then_some(root)
}

/// Flushes the file system periodically. Many applications do not flush their commits, which would
/// stay in the owner's memory for 30 s. Also advances the stamp.
fn flush_forever(config: &VolumeConfig, facts: &Mutex<FileSystemFacts>) {
    let mut stamps = StampWriter::default();
    loop {
        let root = open_root(config);
        // Ignore errors: the mount's monitoring reports a failed file system.
        let is_flushed = root.as_ref().is_some_and(|root| rustix::fs::syncfs(root).is_ok());
        let replicated = thread::lock(facts).replicated.clone();
        let stamped = match root.as_ref().zip(replicated) {
            Some((root, (minor, at))) if is_flushed && at.elapsed() < 2 * TICK => {
                stamps.advance(root, || drbd::sectors_written(&minor))
            }
            // The main thread is busy, so the connection may have been lost.
            Some(_) => Ok(()),
            None => {
                stamps.pause();
                Ok(())
            }
        };
        let usage = root.and_then(|root| rustix::fs::fstatvfs(&root).ok());
        {
            let mut facts = thread::lock(facts);
            facts.stamp_error = stamped.err().map(|error| Message::from(&error));
            let limit = if facts.is_full { FULL.1 } else { FULL.0 };
            let exceeds = |free: u64, all: u64| free * 100 < all * (100 - limit);
            facts.is_full = usage.as_ref().is_some_and(|it| {
                exceeds(it.f_bavail, it.f_blocks) || exceeds(it.f_favail, it.f_files)
            });
            facts.space = usage.map(|it| (it.f_blocks * it.f_frsize, it.f_bavail * it.f_frsize));
        }
        std::thread::sleep(TICK);
    }
}

/// Periodically compares this machine with the peer's recorded traits. The application may create
/// its database long after the volume, and a machine may be upgraded.
fn compare_forever(task: &KeeperTask, facts: &Mutex<FileSystemFacts>) {
    let name = &task.volume.name;
    loop {
        let mut compared = VolumeRecord::usable(name).ok();
        if let Some(record) = &mut compared {
            let own = MachineTraits::read();
            let is_mounted = || open_root(&task.volume).is_some();
            let search = || DataNeeds::of(&[task.volume.root()], &[&own, &record.peer.traits]).0;
            if let Some(needs) = is_mounted().then(search).filter(|it| *it != record.needs)
                && is_mounted()
                && let Some(_lock) = VolumeLock::try_take(name)
                && VolumeRecord::usable(name).as_ref() == Ok(record)
            {
                record.needs = needs;
                // If this fails, the search is only repeated sooner.
                let _ = record.save();
            }
            let machines = [(&*record.own.node, &own), (&*record.peer.node, &record.peer.traits)];
            thread::lock(facts).conflicts = record.needs.conflicts(machines, task.uses_host_system);
        }
        let begun = Instant::now();
        std::thread::sleep(RETRY);
        while begun.elapsed() < COMPARE && VolumeRecord::usable(name).ok() == compared {
            std::thread::sleep(RETRY);
        }
    }
}
