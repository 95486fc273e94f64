//! This node's current role, sender or receiver, for each synced group.
//!
//! Ownership comes from the engine's status, but its workers report it sooner: a group starts here
//! only after receiving has stopped, and counts as stopped only after the peers have its last
//! writes.
mod answers;
mod late_files;
mod reports;

use super::area::StagingArea;
use super::conflict_store::ConflictStore;
use super::differences::Differences;
use super::outbox::{SyncOutbox, frozen_files};
use super::protocol::Hello;
use super::receive::{OwnerLink, Receiver};
use super::record::RecordWriter;
use super::restore::restart_if_interrupted;
use super::ssh;
use late_files::LateDelivery;
use latido_api::placement::rank_of;
use latido_api::replica::FileTime;
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, CopyReport, SyncSettings};
use latido_config::{Durability, FileSync, replace_file};
use latido_core::generation::Relation;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::Phase;
use latido_core::replica::Integrity;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use latido_replication::role::{self, CopyRole, RoleFacts};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// For this long, a worker's report overrides a possibly older status.
const SETTLES: Duration = Duration::from_secs(2);
/// Delay before services start with missing files, so that the engine can cancel the start if a
/// peer has them.
const CALLED_OFF: Duration = Duration::from_secs(1);
/// The cause of an event that needs an administrator; it triggers notifications.
const CONFLICT: &str = "conflict";

/// An event to report.
pub(super) struct SyncNotice {
    pub(super) group: String,
    pub(super) cause: Option<&'static str>,
    pub(super) text: Message,
}

/// All groups with replicated files.
pub(super) struct SyncGroups {
    settings: SyncSettings,
    parts: Vec<SyncGroup>,
    notes: Mutex<Vec<SyncNotice>>,
}

/// One synced group.
struct SyncGroup {
    sync: FileSync,
    /// The other nodes that may own the group.
    others: Vec<String>,
    /// The directory for persistent state.
    place: PathBuf,
    recorder: Arc<RecordWriter>,
    state: Mutex<SyncGroupState>,
    counts: Mutex<DifferenceCounts>,
    delivery: Mutex<LateDelivery>,
    /// Held during a restore, so that another one cannot start the group meanwhile.
    restoring: Mutex<()>,
}

/// What the list of differences has, as long as its length stays the same.
#[derive(Clone, Copy, Default)]
struct DifferenceCounts {
    length: u64,
    undeleted: u64,
    created: u64,
}

#[derive(Default)]
struct SyncGroupState {
    work: SyncMode,
    /// When a worker last reported that the group starts here.
    began: Option<Instant>,
    /// When the group was stopped here with all its writes delivered to another node.
    handed: Option<Instant>,
    /// The peers that are alive.
    heard: Vec<String>,
    /// When this node began sending.
    sends_since: Option<Instant>,
    owns: bool,
    /// Files awaiting a decision have been reported.
    held_reported: bool,
    problems: Vec<Message>,
}

/// This node's role for the files.
#[derive(Default)]
enum SyncMode {
    /// The group has no owner, or the owner is unreachable.
    #[default]
    Nothing,
    /// A peer owns the group, but receiving cannot begin for this reason.
    Hindered(Message),
    /// This node owns the group in this term, or has the best copy while the group has no owner.
    Sends(Arc<SyncOutbox>, u32),
    /// This node receives from the named peer, in this term.
    Receives(String, u32, Receiver),
}

impl SyncGroup {
    fn lock(&self) -> MutexGuard<'_, SyncGroupState> {
        lock(&self.state)
    }

    fn outbox(&self) -> Option<Arc<SyncOutbox>> {
        if let SyncMode::Sends(outbox, _) = &self.lock().work { Some(outbox.clone()) } else { None }
    }

    /// Makes this node the sender. `serves`: the group is starting or running here.
    fn send(&self, state: &mut SyncGroupState, term: u32, serves: bool) {
        let is_new = serves && !std::mem::replace(&mut state.owns, true);
        if let SyncMode::Sends(outbox, known) = &mut state.work {
            *known = term.max(*known);
            if is_new {
                outbox.resume();
                self.recorder.update(|record| record.serve(FileTime::now()));
            }
            return;
        }
        let received = match &state.work {
            SyncMode::Receives(.., receiver) => Some(receiver.hand_over()),
            _ => None,
        };
        let (untouched, watch) = received.unwrap_or_default();
        self.rest(state);
        self.recorder.recover();
        StagingArea::existing(&self.sync.paths).iter().for_each(StagingArea::remove_entirely);
        state.owns = serves;
        self.recorder.update(|record| {
            if untouched {
                record.unseen_by.clear();
            } else if record.live.watched_until.is_none() {
                // Changes may have gone unseen. (If `watched_until` is set, only this companion
                // restarted, and the services kept running.)
                record.unseen_by.clone_from(&self.others);
            }
            if serves {
                record.serve(FileTime::now());
            }
        });
        let (sync, others, place) = (self.sync.clone(), self.others.clone(), self.place.clone());
        match SyncOutbox::open(sync, others, place, self.recorder.clone(), watch) {
            Ok(outbox) => state.work = SyncMode::Sends(outbox, term),
            Err(error) => state.problems.push(msg!(sync_unwatched, group = self.sync.group, error)),
        }
        state.sends_since = Some(Instant::now());
        let _ = std::fs::remove_file(self.copies());
    }

    /// Stops sending or receiving. After it returns, no peer's files are written here.
    fn rest(&self, state: &mut SyncGroupState) {
        match std::mem::take(&mut state.work) {
            SyncMode::Nothing | SyncMode::Hindered(_) => {}
            SyncMode::Sends(outbox, _) => outbox.close(),
            SyncMode::Receives(.., receiver) => receiver.stop(),
        }
        state.owns = false;
        state.problems.clear();
    }
}

impl SyncGroups {
    pub(super) fn new(settings: SyncSettings) -> SyncGroups {
        let all = settings.syncs.iter().zip(&settings.members);
        let parts = all.map(|(sync, members)| {
            ConflictStore::of(&settings.place, sync).count_unfinished();
            SyncGroup {
                sync: sync.clone(),
                others: members.iter().filter(|node| **node != settings.node).cloned().collect(),
                place: settings.place.clone(),
                recorder: Arc::new(RecordWriter::open(sync, &settings.place, &settings.runtime)),
                state: Mutex::default(),
                counts: Mutex::default(),
                delivery: Mutex::default(),
                restoring: Mutex::default(),
            }
        });
        SyncGroups { parts: parts.collect(), settings, notes: Mutex::default() }
    }

    fn part(&self, group: &str) -> Option<&SyncGroup> {
        self.parts.iter().find(|part| part.sync.group == group)
    }

    fn note(&self, group: &str, cause: Option<&'static str>, text: Message) {
        let mut notes = lock(&self.notes);
        // Limit the queue: nothing consumes the notices if the engine hangs.
        if notes.len() < 100 {
            notes.push(SyncNotice { group: group.to_owned(), cause, text });
        }
    }

    /// The events to report since the last call.
    pub(super) fn notes(&self) -> Vec<SyncNotice> {
        std::mem::take(&mut *lock(&self.notes))
    }

    /// Prepares the group's start: after it returns, no peer's files are written here. The reply is
    /// empty on success.
    pub(super) fn begins(&self, group: &str) -> String {
        let Some(part) = self.part(group) else { return format!("{group} has no synced files") };
        let mut state = part.lock();
        (state.began, state.handed) = (Some(Instant::now()), None);
        let old = match &state.work {
            SyncMode::Nothing => part.old(),
            SyncMode::Hindered(why) => Some(why.clone()),
            SyncMode::Receives(node, _, receiver) => reports::lacks(receiver, node),
            SyncMode::Sends(..) => None,
        };
        if let Some(why) = old {
            self.note(group, None, msg!(sync_starts_on_old_files, group, why));
        }
        state.owns = false;
        part.send(&mut state, 0, true);
        drop(state);
        if part.recorder.replica().integrity == Integrity::Damaged {
            std::thread::sleep(CALLED_OFF);
        }
        String::new()
    }

    /// Copies the files to `node` before a switchover, while the group still runs.
    ///
    /// # Errors
    /// Which files `node` is missing, and why.
    pub(super) fn copy_first(&self, group: &str, node: &str) -> Result<(), String> {
        let Some(part) = self.part(group) else { return Ok(()) };
        if !ssh::is_known(&self.settings, node) {
            return Err(ssh::unknown(&self.settings, node).into());
        }
        let not_yet = || format!("{} does not own {group}", self.settings.node);
        part.outbox().ok_or_else(not_yet)?.copy_first(node)
    }

    /// Sends the last writes to the peers after the group has stopped here.
    ///
    /// # Errors
    /// Which peers are missing files.
    pub(super) fn ended(
        &self,
        group: &str,
        limit: Duration,
        given_up: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let Some(part) = self.part(group) else { return Ok(()) };
        let (outbox, heard) = {
            let mut state = part.lock();
            state.began = None;
            let SyncMode::Sends(outbox, _) = &state.work else { return Ok(()) };
            (outbox.clone(), state.heard.clone())
        };
        // Flush without holding the lock, so that receivers can connect meanwhile.
        let (recorded, late) = outbox.flush(limit, given_up);
        part.recorder.update(|record| {
            record.live.watched_until.take_if(|_| recorded);
            // A node that stops with no peer alive remains the last writer.
            record.change(|replica| replica.last_owner &= !recorded || heard.is_empty());
        });
        let mut state = part.lock();
        if outbox.peers().iter().any(|peer| peer.connected && peer.complete && peer.files == 0) {
            state.handed = Some(Instant::now());
        }
        if late.is_empty() { Ok(()) } else { Err(late.join("; ")) }
    }

    /// The outbox that a peer's receiver fetches from, and the term.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(super) fn outbox(
        &self,
        hello: &Hello,
        node: &str,
    ) -> Result<(Arc<SyncOutbox>, u32), Message> {
        let me = &self.settings.node;
        if hello.node != node {
            return Err(msg!(sync_wrong_name, node, name = hello.node));
        }
        let part = self.part(&hello.group).filter(|part| part.others.iter().any(|it| it == node));
        let Some(part) = part else {
            let group = &hello.group;
            return Err(msg!(sync_not_a_receiver, me, node, group));
        };
        match &part.lock().work {
            SyncMode::Sends(outbox, term) => Ok((outbox.clone(), *term)),
            _ => Err(msg!(sync_not_owner, me, group = hello.group)),
        }
    }

    /// Whether a peer may read the files at `path`.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(super) fn may_read(&self, node: &str, path: &Path) -> Result<(), String> {
        let (me, shown) = (&self.settings.node, path.display());
        let has_saved = |part: &SyncGroup| {
            let stores = [
                ConflictStore::of(&part.place, &part.sync),
                Differences::of(&part.place, &part.sync).store,
            ];
            let is_batch = |store: &ConflictStore| {
                path.parent() == Some(&store.dir) && path.file_name().is_some()
            };
            // Allow only the frozen copy of an entry of `paths`: a symlink below it may lead
            // anywhere.
            let name = path.strip_prefix(frozen_files(&part.place, &part.sync.group));
            let is_frozen = name.map(Path::components).is_ok_and(|mut name| {
                matches!(name.next(), Some(Component::Normal(_session)))
                    && part.sync.paths.contains(&Path::new("/").join(name))
            });
            (is_frozen || stores.iter().any(is_batch)) && part.others.iter().any(|it| it == node)
        };
        if self.parts.iter().any(has_saved) {
            return Ok(());
        }
        let of = |part: &&SyncGroup| part.sync.paths.iter().any(|root| path.starts_with(root));
        let part = self.parts.iter().find(of);
        let part = part.filter(|part| part.others.iter().any(|it| it == node));
        let Some(part) = part else {
            return Err(format!("{me} is not configured to send {shown} to {node}"));
        };
        let outbox = match &part.lock().work {
            SyncMode::Sends(outbox, _) => outbox.clone(),
            _ => return Err(format!("{me} does not own the group that {shown} belongs to")),
        };
        // Refuse if files are missing here (an unmounted disk), or the peer would delete its own.
        outbox.unfit().map_or(Ok(()), |why| Err(why.into()))
    }

    /// Whether the state may change without an event: an obstacle may clear, or a peer may claim a
    /// group.
    pub(super) fn is_waiting(&self) -> bool {
        let waits = |state: &SyncGroupState| match &state.work {
            SyncMode::Nothing | SyncMode::Hindered(_) => true,
            SyncMode::Receives(.., receiver) => !receiver.state().connected,
            SyncMode::Sends(..) => !state.problems.is_empty() || !state.owns,
        };
        self.parts.iter().any(|part| waits(&part.lock()) || lock(&part.counts).created > 0)
    }

    /// Starts a full comparison of `group`, or of all groups if the name is empty. Returns a
    /// description.
    pub(super) fn compare_now(&self, group: &str) -> String {
        let mut said = Vec::new();
        for part in self.parts.iter().filter(|part| group.is_empty() || part.sync.group == group) {
            let name = &part.sync.group;
            said.push(match &part.lock().work {
                SyncMode::Nothing => format!("{name}: no node is sending its files"),
                SyncMode::Hindered(why) => format!("{name}: {why}"),
                SyncMode::Sends(outbox, _) => {
                    outbox.compare_now();
                    format!("{name}: the peers are comparing all files with this node")
                }
                SyncMode::Receives(node, _, receiver) => {
                    receiver.compare_now();
                    format!("{name}: comparing all files with {node}")
                }
            });
        }
        if said.is_empty() { format!("{group} has no synced files") } else { said.join("; ") }
    }

    /// Updates each group's role from its ownership.
    pub(super) fn follow(self: &Arc<Self>, report: &Report) {
        ssh::leave_failed_paths(&self.settings, report);
        for part in &self.parts {
            let group = report.groups.iter().find(|group| group.name == part.sync.group);
            if let Some(group) = group {
                self.follow_one(part, group, report);
                self.deliver_late_files(part, group, report);
                if let (true, Ok(_no_restore)) = (report.ready, part.restoring.try_lock()) {
                    restart_if_interrupted(&self.settings, &group.name);
                }
            }
        }
    }

    fn follow_one(self: &Arc<Self>, part: &SyncGroup, group: &GroupReport, report: &Report) {
        let mut state = part.lock();
        let heard = report.nodes.iter().filter(|node| node.is_heard()).map(|node| &node.name);
        state.heard = heard.filter(|node| part.others.contains(node)).cloned().collect();
        if let SyncMode::Sends(outbox, _) = &state.work {
            // Files do not travel over a serial cable. Heartbeats alone could just be filtered.
            let offline = Handicaps::of(&[Handicap::NoNetwork]);
            let own = rank_of(group, &report.node).and_then(|it| it.heaviest_of(offline));
            let is_cut_off =
                |node: &str| own.is_some() && !report.paths_to(node).iter().any(|it| it.is_up());
            outbox.set_reachable(|node| state.heard.contains(node) && !is_cut_off(node));
        }
        let (me, owner) = (&report.node, group.owner.as_ref());
        let own = group.copy_on(me);
        if let Some(own) = own {
            part.learn(own, owner == Some(me));
        }
        if let SyncMode::Sends(outbox, _) = &state.work {
            outbox.set_stopped(group.stopped_by_hand);
            let differs = |it: &&CopyReport| it.relation != Relation::Equal;
            let copies = state.heard.iter().filter_map(|node| group.copy_on(node));
            copies.filter(differs).for_each(|copy| outbox.doubt(&copy.node));
        }
        let facts = RoleFacts {
            me,
            owner,
            is_stopped: group.local == Phase::Stopped,
            better: own.and_then(|own| own.better.as_ref()),
            is_better: group.copies.iter().any(|it| it.better.as_ref() == Some(me)),
        };
        if facts.is_stopped && owner != Some(me) {
            if state.began.is_some_and(|at| at.elapsed() < SETTLES) {
                return;
            }
            state.owns = false;
        }
        let term = if owner.is_some() { group.term.count } else { 0 };
        let sends = matches!(state.work, SyncMode::Sends(..));
        let source = match role::choose(facts, |node| state.heard.contains(node)) {
            // If the group runs but we are not sending yet, an earlier companion saw its start.
            CopyRole::Send => {
                return part.send(&mut state, term, group.local == Phase::Running && !sends);
            }
            CopyRole::StopReceiving if !sends => return part.rest(&mut state),
            CopyRole::StopReceiving | CopyRole::Unchanged => return,
            CopyRole::Receive(source) => source,
        };
        let yields = own.is_some_and(|own| own.yields);
        if let SyncMode::Receives(from, by, receiver) = &state.work
            && from == source
            && (*by == term || owner.is_none())
        {
            return receiver.set_yields(yields);
        }
        part.rest(&mut state);
        match self.receive(part, OwnerLink { node: source.clone(), term, yields, ssh: Vec::new() })
        {
            Ok(receiver) => state.work = SyncMode::Receives(source.clone(), term, receiver),
            Err(why) => {
                state.work = SyncMode::Hindered(msg!(sync_not_receiving, owner = source, why));
                state.problems = vec![why];
            }
        }
    }

    /// Starts receiving from the owner. The error includes the remedy.
    fn receive(self: &Arc<Self>, part: &SyncGroup, link: OwnerLink) -> Result<Receiver, Message> {
        let owner = &link.node.clone();
        if !ssh::is_known(&self.settings, owner) {
            return Err(ssh::unknown(&self.settings, owner));
        }
        let copies = FileSync::copies_note(owner);
        let noted = std::fs::create_dir_all(&part.place).and_then(|()| {
            replace_file(&part.copies(), copies.as_bytes(), 0o600, Durability::PowerCut)
        });
        noted.map_err(|error| msg!(sync_make_writable, place = part.place, error))?;
        let (name, groups) = (part.sync.group.clone(), self.clone());
        let notify =
            Box::new(move |text: &Message| groups.note(&name, Some(CONFLICT), text.clone()));
        let (sync, me) = (part.sync.clone(), self.settings.node.clone());
        let receiver =
            Receiver::start(sync, me, link, (part.place.clone(), part.recorder.clone()), notify)
                .map_err(|error| msg!(sync_no_thread, error))?;
        // Resolve the owner in the receiver, even the first time, because it may be slow.
        receiver.renew(self.ssh_command_for(owner.to_owned()));
        Ok(receiver)
    }

    /// Returns a function that builds the ssh command for a node from the engine's current status.
    fn ssh_command_for(
        self: &Arc<Self>,
        node: String,
    ) -> impl Fn() -> Result<Vec<String>, Message> + use<> {
        let groups = self.clone();
        move || {
            let settings = &groups.settings;
            let report = Client::connect(&settings.runtime).and_then(|mut one| one.status());
            let report = report.map_err(|error| error.to_string())?;
            ssh::words(settings, &report, &node)
        }
    }
}

impl SyncGroup {
    /// The marker that this node's files are copies from a peer. It persists across reboots until
    /// this node owns the group; the engine reads it before the first claim.
    fn copies(&self) -> PathBuf {
        FileSync::copies(&self.place, &self.sync.group)
    }

    /// Why the local files may be older than those of an unreachable node.
    fn old(&self) -> Option<Message> {
        let owner = FileSync::copied_from(&self.place, &self.sync.group)?;
        Some(msg!(sync_may_be_older, owner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn after_a_switchover_a_node_watches_for_the_next_owner() {
        let dir = TempDir::new();
        let files = dir.join("files");
        std::fs::create_dir(&files).expect("a directory");
        let sync = FileSync { group: "www".to_owned(), kept_mib: 1, ..FileSync::of(files) };
        let groups = Arc::new(SyncGroups::new(SyncSettings {
            node: "pi".to_owned(),
            syncs: vec![sync],
            members: vec![vec!["pi".to_owned(), "laptop".to_owned()]],
            place: dir.join("state"),
            runtime: dir.to_path_buf(),
            ..SyncSettings::default()
        }));
        let status = |owner: Option<&str>| {
            let local = if owner.is_some() { Phase::Running } else { Phase::Stopped };
            let (name, owner, local) = ("www".to_owned(), owner.map(str::to_owned), local.into());
            let group = GroupReport { name, owner, local, ..GroupReport::default() };
            Report { node: "pi".to_owned(), groups: vec![group], ..Report::default() }
        };
        groups.follow(&status(Some("pi")));
        assert!(!groups.is_waiting());
        groups.follow(&status(None));
        assert!(groups.is_waiting());
    }

    #[test]
    fn a_peer_may_read_only_the_frozen_copy_of_one_of_the_paths() {
        let dir = TempDir::new();
        let groups = SyncGroups::new(SyncSettings {
            syncs: vec![FileSync { group: "www".to_owned(), ..FileSync::of("/no/www".into()) }],
            members: vec![vec!["pi".to_owned()]],
            place: dir.to_path_buf(),
            runtime: dir.to_path_buf(),
            ..SyncSettings::default()
        });
        let may = |name| groups.may_read("pi", &frozen_files(&dir, "www").join(name)).is_ok();
        assert_eq!(["7/no/www", "7/no/www/link", "../no/www"].map(may), [true, false, false]);
    }
}
