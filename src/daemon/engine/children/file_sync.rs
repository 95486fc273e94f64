//! The engine's side of `[[sync]]`: the settings of the companion `sync`, the generation records
//! that are passed to the core, and how starts, stops and switchovers wait for the companion.
use crate::state::companion_reports::CompanionReports;
use latido_api::replica::{FileTime, RecordFile, ReplicaRecord, retire_removed_groups};
use latido_api::{ControlReply, SyncSettings};
use latido_config::{
    ConfigSource, Durability, FileSync, NodeConfig, SYNC_DOOR, replace_file, sync_key,
};
use latido_core::group_input::GroupInput;
use latido_core::id::{GroupId, JobId, NodeId};
use latido_driver::state::Conditions;
use latido_driver::state::SensorEvent;
use latido_messages::msg;
use latido_node::run_dir::last_good;
use latido_node::run_dir::{RuntimeDir, uncopied_file};
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use latido_platform::threads;
use latido_resource::{DataPhase, Resources};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Interval between checks for cancellation.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The maximum time by which a hung disk can delay the start of the daemon or of a group.
const DISK: Duration = Duration::from_secs(2);
/// Upper limit for a switchover copy that keeps making progress.
const COPYING: Duration = Duration::from_secs(86_400);

/// The core's request to copy files before a switchover: the group, the next owner, and the job's
/// number.
pub(crate) type CopyOrder = (GroupId, NodeId, JobId);

/// The directory for the `sync` companion's persistent state.
fn place(state_dir: &Path, config: &NodeConfig, me: usize) -> PathBuf {
    let node = config.nodes.get(me).map_or("", String::as_str);
    state_dir.join(format!("sync-{}-{node}", config.cluster.replace('/', "_")))
}

/// The nodes that may own a group.
fn members(config: &NodeConfig, group: &str) -> Vec<String> {
    let group = config.groups.iter().find(|known| known.name == group);
    let prefer = group.into_iter().flat_map(|group| &group.prefer);
    prefer.filter_map(|node| config.nodes.get(*node).cloned()).collect()
}

/// After a boot, sets a bad condition for each group whose files were copied from another node.
/// This decides placement if the peer's release has no generation records.
pub(crate) fn recall(
    config: &NodeConfig,
    (state_dir, me): (&Path, usize),
    conditions: &Conditions,
) {
    for group in config.syncs.iter().map(|sync| &sync.group) {
        if let Some(owner) = FileSync::copied_from(&place(state_dir, config, me), group) {
            let why = msg!(sync_unverified, owner);
            // Cannot fail: the name is valid, and there are few conditions.
            let _ = conditions.set(&FileSync::condition(group), true, &why, None);
        }
    }
}

/// The hook that returns the settings of the companion `sync`.
pub(crate) fn sync_hook(
    (source, state_dir): (ConfigSource, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> Result<SyncSettings, ControlReply> + Send> {
    Box::new(move || {
        let config = in_force(&source, &runtime)?;
        let node = config.nodes.get(me).cloned().unwrap_or_default();
        let mut keys = config.keys.derived(sync_key);
        keys.retain(|_| config.keys.authenticated);
        Ok(SyncSettings {
            ok: true,
            cluster: config.cluster.clone(),
            members: config.syncs.iter().map(|sync| members(&config, &sync.group)).collect(),
            place: place(&state_dir, &config, me),
            runtime: runtime.path().to_owned(),
            nodes: config.nodes.clone(),
            syncs: config.syncs.clone(),
            keys,
            node,
        })
    })
}

/// The active configuration.
pub(crate) fn in_force(
    source: &ConfigSource,
    runtime: &RuntimeDir,
) -> Result<NodeConfig, ControlReply> {
    let none = || ControlReply::no("the saved configuration is missing", "restart Latido");
    last_good::recall(source, runtime).ok_or_else(none)
}

/// Moves the stored state of renamed groups to their new names.
fn follow_renames(syncs: &[FileSync], place: &Path, runtime: &Path) -> io::Result<()> {
    for sync in syncs {
        if let Some(old) = RecordFile::new(sync, place, runtime).follow_rename(syncs)? {
            log::info!(target: "sync", "{}: file sync: renamed from {old}", sync.group);
        }
    }
    retire_removed_groups(place, syncs)
}

/// This node's copies of the groups' files.
pub(crate) struct LocalCopies {
    groups: Vec<LocalCopy>,
    nodes: Vec<String>,
    runtime: PathBuf,
    conditions: Conditions,
    /// Locked while a record is read and sent, so that records arrive in order.
    senses: Mutex<Sender<SensorEvent>>,
}

/// The local copy of one group's files.
struct LocalCopy {
    id: GroupId,
    name: String,
    record: Arc<RecordFile>,
    /// The administrator's choices of this copy that the core knows of.
    choices: AtomicU32,
}

impl LocalCopies {
    /// Reads the generation records and sends them to the core. `first` means that the daemon has
    /// just started, so the files may have changed.
    pub(crate) fn load(
        (config, me): (&NodeConfig, usize),
        (state_dir, runtime): (&Path, &Path),
        (senses, conditions): (Sender<SensorEvent>, Conditions),
        first: bool,
    ) -> Arc<LocalCopies> {
        let (place, mut groups) = (place(state_dir, config, me), Vec::new());
        if let Err(error) = follow_renames(&config.syncs, &place, runtime) {
            log::warn!(
                target: "sync",
                "file sync: cannot update the state of a renamed or removed group in {}: {error}; \
                 check `latido sync status` before a switchover",
                place.display()
            );
        }
        for (id, group) in GroupId::all().zip(&config.groups) {
            let sync = config.syncs.iter().find(|sync| sync.group == group.name);
            let Some(sync) = sync.filter(|_| group.prefer.contains(&me)) else { continue };
            let record = Arc::new(RecordFile::new(sync, &place, runtime));
            let mut others = members(config, &sync.group);
            others.retain(|node| *node != config.nodes[me]);
            if first || !record.refresh() {
                record.load(&others);
                let file = record.clone();
                within(DISK, move || file.verify());
            }
            let choices = AtomicU32::new(record.with(|it| it.live.choices));
            groups.push(LocalCopy { id, name: sync.group.clone(), record, choices });
        }
        let (nodes, runtime) = (config.nodes.clone(), runtime.to_owned());
        let copies = Arc::new(LocalCopies {
            groups,
            nodes,
            runtime,
            conditions,
            senses: Mutex::new(senses),
        });
        copies.groups.iter().for_each(|group| copies.report(&group.name));
        copies
    }

    /// Sends a group's current record to the core.
    fn report(&self, group: &str) {
        if let Some(LocalCopy { id, record, choices, .. }) = self.of(group) {
            let senses = lock(&self.senses);
            record.refresh();
            senses.put(SensorEvent::Replica(*id, record.with(ReplicaRecord::replica)));
            let chosen = record.with(|it| it.live.choices);
            if choices.swap(chosen, Ordering::Relaxed) != chosen {
                senses.put(SensorEvent::Group(*id, GroupInput::Accept));
            }
        }
    }

    /// Makes the workers wait for the companion when one of these groups starts or has stopped.
    pub(crate) fn join(self: &Arc<Self>, resources: &Resources) {
        if self.groups.is_empty() {
            return;
        }
        let copies = self.clone();
        resources.on_carry(move |group, moment, limit, given_up| {
            let Some(copied) = copies.of(group) else { return };
            match moment {
                DataPhase::Begins => copies.begins(copied, limit, given_up),
                DataPhase::Ended => copies.ended(copied, limit, given_up),
            }
            copies.report(group);
        });
    }

    /// Forwards the companion's changes to the core, and starts the thread that copies files before
    /// a switchover. Returns the channel for the core's orders.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn follow(
        self: &Arc<Self>,
        reports: &CompanionReports,
    ) -> io::Result<SyncSender<CopyOrder>> {
        let (orders, waiting) = sync_channel::<CopyOrder>(2 * self.groups.len());
        if self.groups.is_empty() {
            return Ok(orders);
        }
        let copies = self.clone();
        reports.on_record(move |group| copies.report(group));
        let copies = self.clone();
        threads::SWITCHOVER.start(move || {
            for order @ (group, _, job) in waiting {
                let own = copies.clone();
                if threads::COPY_FIRST.start(move || own.copy_first(order)).is_err() {
                    lock(&copies.senses).put(SensorEvent::Copied(group, job, false));
                }
            }
        })?;
        Ok(orders)
    }

    fn of(&self, group: &str) -> Option<&LocalCopy> {
        self.groups.iter().find(|copied| copied.name == group)
    }

    fn copy_first(&self, (id, to, job): CopyOrder) {
        let Some(copied) = self.groups.iter().find(|copied| copied.id == id) else { return };
        let (group, node) = (&copied.name, self.nodes.get(to.index()).map_or("", String::as_str));
        let done = self.ask(&format!("copy {node} {group}"), COPYING, &|| false).flatten();
        if let Err(why) = &done {
            log::warn!(target: "sync", "{group}: file sync: {why}");
        }
        lock(&self.senses).put(SensorEvent::Copied(id, job, done.is_ok()));
    }

    fn begins(&self, copied: &LocalCopy, limit: Duration, given_up: &dyn Fn() -> bool) {
        let _ = std::fs::remove_file(uncopied_file(&self.runtime, &copied.name));
        // Clear the condition here: an owner is never behind, and the companion may not be up yet.
        let _ = self.conditions.set_reported(&FileSync::condition(&copied.name), false, "", None);
        let line = format!("begins {} {}", limit.as_millis(), copied.name);
        if self.ask(&line, limit, given_up).is_err() {
            // Update the record directly: without the companion, no peer's files are being written.
            let record = copied.record.clone();
            within(DISK, move || _ = record.update(|it| it.serve(FileTime::now())));
        }
    }

    fn ended(&self, copied: &LocalCopy, limit: Duration, given_up: &dyn Fn() -> bool) {
        let line = format!("ended {} {}", limit.as_millis(), copied.name);
        // The companion enforces the limit itself and reports what is missing. If it does not
        // respond, the record still shows this node as the last writer.
        if let Err(why) = self.ask(&line, limit + DISK, given_up).flatten() {
            let group = &copied.name;
            log::warn!(target: "sync", "{group}: file sync: {why}");
            let file = uncopied_file(&self.runtime, group);
            let _ = replace_file(&file, why.as_bytes(), 0o644, Durability::Process);
        }
    }

    /// Sends a line to the companion and waits for its reply: one line, empty on success. The outer
    /// error means that there was no reply.
    fn ask(
        &self,
        line: &str,
        limit: Duration,
        given_up: &dyn Fn() -> bool,
    ) -> Result<Result<(), String>, String> {
        let describe =
            |error: io::Error| format!("the companion `sync` is not responding: {error}");
        let end = Instant::now() + limit;
        let mut stream = UnixStream::connect(self.runtime.join(SYNC_DOOR)).map_err(describe)?;
        stream.set_read_timeout(Some(POLL_INTERVAL)).map_err(describe)?;
        stream.set_write_timeout(Some(POLL_INTERVAL)).map_err(describe)?;
        writeln!(stream, "{line}").map_err(describe)?;
        let (mut answers, mut answer) = (BufReader::new(stream), String::new());
        loop {
            match answers.read_line(&mut answer) {
                Ok(0) => return Err("the companion `sync` has exited".to_owned()),
                Ok(_) if answer.trim().is_empty() => return Ok(Ok(())),
                Ok(_) => return Ok(Err(answer.trim().to_owned())),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) => return Err(describe(error)),
            }
            if given_up() || Instant::now() >= end {
                return Err("timed out before all files were copied".to_owned());
            }
        }
    }
}

/// Runs work that may block on a disk, and waits for it up to `limit`.
fn within(limit: Duration, work: impl FnOnce() + Send + 'static) {
    let (done, ended) = sync_channel(1);
    let started = threads::RECORD.start(move || {
        work();
        let _ = done.send(());
    });
    if started.is_ok() {
        let _ = ended.recv_timeout(limit);
    }
}
