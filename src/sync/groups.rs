//! Who sends and who receives: for each group whose files are copied, what this node does with them
//! now.
//!
//! The engine's status says who owns a group. Its workers say it sooner: a group starts here only
//! after the last thing of another node was written, and counts as stopped only after the others
//! have what its services wrote last.
use super::kept::Shelf;
use super::outbox::Outbox;
use super::receive::{Link, Receiver};
use super::ssh;
use super::words::Hello;
use crate::config::{FileSync, Outlives, replace_file};
use crate::control::report::{GroupReport, Report};
use crate::control::{Client, SyncPeerReport, SyncReport, SyncRole, SyncSettings};
use crate::core::io::Phase;
use crate::platform::thread::lock;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// What the worker has said counts for so long, whatever a status says that may be older.
const SETTLES: Duration = Duration::from_secs(2);

/// All groups whose files are copied.
pub(super) struct Groups {
    settings: SyncSettings,
    parts: Vec<Part>,
    /// Tells people what has happened: the group, and a sentence.
    notes: Mutex<Vec<(String, String)>>,
}

/// One of them.
struct Part {
    sync: FileSync,
    /// The other nodes that may own its group.
    others: Vec<String>,
    /// Where everything is kept that must outlive a reboot.
    place: PathBuf,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    work: Work,
    /// When a worker has said last that the group starts here.
    began: Option<Instant>,
    /// When the group was stopped here, and another node had all that was written.
    handed: Option<Instant>,
    /// The other nodes that live and were set up to receive.
    heard: Vec<String>,
    troubles: Vec<String>,
}

/// What is done with the files.
#[derive(Default)]
enum Work {
    /// Nobody owns the group, or its owner is not reached.
    #[default]
    Nothing,
    /// Another node owns it, and receiving cannot begin: why, in words.
    Hindered(String),
    /// This node owns it, in this term.
    Sends(Arc<Outbox>, u32),
    /// That one does, in this term.
    Receives(String, u32, Receiver),
}

impl Part {
    fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// This node owns the group from now on.
    fn send(&self, state: &mut State, term: u32) {
        if let Work::Sends(_, known) = &mut state.work {
            *known = term.max(*known);
            return;
        }
        let (untouched, watch) = match &state.work {
            Work::Receives(.., receiver) => receiver.hand_over(),
            _ => (false, None),
        };
        self.rest(state);
        let (sync, others, place) = (self.sync.clone(), self.others.clone(), self.place.clone());
        match Outbox::open(sync, others, place, !untouched, watch) {
            Ok(outbox) => state.work = Work::Sends(outbox, term),
            Err(error) => state.troubles.push(format!(
                "the files of {} are not watched: {error}: see `latido sync status`",
                self.sync.group
            )),
        }
        let _ = std::fs::remove_file(self.copies());
    }

    /// Ends what is done. When it returns nothing of another node is written here any more.
    fn rest(&self, state: &mut State) {
        match std::mem::take(&mut state.work) {
            Work::Nothing | Work::Hindered(_) => {}
            Work::Sends(outbox, _) => outbox.close(),
            Work::Receives(.., receiver) => receiver.stop(),
        }
        state.troubles.clear();
    }
}

impl Groups {
    pub(super) fn new(settings: SyncSettings) -> Groups {
        let parts = settings.syncs.iter().zip(&settings.members).map(|(sync, members)| Part {
            sync: sync.clone(),
            others: members.iter().filter(|node| **node != settings.node).cloned().collect(),
            place: settings.place.clone(),
            state: Mutex::default(),
        });
        Groups { parts: parts.collect(), settings, notes: Mutex::default() }
    }

    fn part(&self, group: &str) -> Option<&Part> {
        self.parts.iter().find(|part| part.sync.group == group)
    }

    fn note(&self, group: &str, text: String) {
        let mut notes = lock(&self.notes);
        // Nobody takes them if the engine hangs.
        if notes.len() < 100 {
            notes.push((group.to_owned(), text));
        }
    }

    /// What there is to tell people since the last call.
    pub(super) fn notes(&self) -> Vec<(String, String)> {
        std::mem::take(&mut *lock(&self.notes))
    }

    /// The group starts here: when this returns, nothing of another node is written any more. The
    /// answer is empty if all is well.
    pub(super) fn begins(&self, group: &str) -> String {
        let Some(part) = self.part(group) else { return format!("no files of {group} are copied") };
        let mut state = part.lock();
        (state.began, state.handed) = (Some(Instant::now()), None);
        let old = match &state.work {
            Work::Nothing => part.old(),
            Work::Hindered(why) => Some(why.clone()),
            Work::Receives(node, _, receiver) => lacks(receiver, node),
            Work::Sends(..) => None,
        };
        if let Some(why) = old {
            self.note(group, format!("{group} starts here: {why}"));
        }
        part.send(&mut state, 0);
        String::new()
    }

    /// The group was stopped here: the others get what was written last.
    ///
    /// # Errors
    /// Who lacks what.
    pub(super) fn ended(
        &self,
        group: &str,
        limit: Duration,
        given_up: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let Some(part) = self.part(group) else { return Ok(()) };
        let end = Instant::now() + limit;
        let (outbox, heard) = {
            let mut state = part.lock();
            state.began = None;
            let Work::Sends(outbox, _) = &state.work else { return Ok(()) };
            (outbox.clone(), state.heard.clone())
        };
        // Not under the lock: the receivers have to come in meanwhile.
        outbox.await_arrival(&heard, limit, given_up);
        outbox.flush(end.saturating_duration_since(Instant::now()), given_up)?;
        let has_all = |peer: &SyncPeerReport| peer.connected && peer.complete;
        if outbox.peers().iter().any(has_all) {
            part.lock().handed = Some(Instant::now());
        }
        Ok(())
    }

    /// What a receiver of another node fetches from, and the term.
    ///
    /// # Errors
    /// Why it gets nothing, in words.
    pub(super) fn outbox(&self, hello: &Hello, node: &str) -> Result<(Arc<Outbox>, u32), String> {
        let me = &self.settings.node;
        if hello.node != node {
            return Err(format!("{node} calls itself {}", hello.node));
        }
        let part = self.part(&hello.group).filter(|part| part.others.iter().any(|it| it == node));
        let Some(part) = part else {
            let group = &hello.group;
            return Err(format!("by the file of {me}, {node} gets no files of {group}"));
        };
        match &part.lock().work {
            Work::Sends(outbox, term) => Ok((outbox.clone(), *term)),
            _ => Err(format!("{me} does not own {}", hello.group)),
        }
    }

    /// Whether another node may read the files that are there.
    ///
    /// # Errors
    /// Why it may not, in words.
    pub(super) fn may_read(&self, node: &str, path: &Path) -> Result<(), String> {
        let (me, shown) = (&self.settings.node, path.display());
        let of = |part: &&Part| part.sync.paths.iter().any(|root| path.starts_with(root));
        let part = self.parts.iter().find(of);
        let part = part.filter(|part| part.others.iter().any(|it| it == node));
        let Some(part) = part else {
            return Err(format!("by the file of {me}, {node} gets no files of {shown}"));
        };
        let outbox = match &part.lock().work {
            Work::Sends(outbox, _) => outbox.clone(),
            _ => return Err(format!("{me} does not own the group whose files {shown} has")),
        };
        // Where a disk is not mounted the other node would remove its files.
        outbox.unfit().map_or(Ok(()), Err)
    }

    /// Whether something may change any moment of which no event tells: what stands in the way may
    /// go, or another node may claim a group.
    pub(super) fn is_waiting(&self) -> bool {
        let waits = |state: &State| match &state.work {
            Work::Nothing | Work::Hindered(_) => true,
            Work::Receives(.., receiver) => !receiver.state().connected,
            Work::Sends(..) => !state.troubles.is_empty(),
        };
        self.parts.iter().any(|part| waits(&part.lock()))
    }

    /// Has everything compared, of this group or (empty) of all. What will be done, in words.
    pub(super) fn compare_now(&self, group: &str) -> String {
        let mut said = Vec::new();
        for part in self.parts.iter().filter(|part| group.is_empty() || part.sync.group == group) {
            let name = &part.sync.group;
            said.push(match &part.lock().work {
                Work::Nothing => format!("{name}: nobody sends its files now"),
                Work::Hindered(why) => format!("{name}: {why}"),
                Work::Sends(outbox, _) => {
                    outbox.compare_now();
                    format!("{name}: the other nodes compare everything with this one")
                }
                Work::Receives(node, _, receiver) => {
                    receiver.compare_now();
                    format!("{name}: everything is compared with {node}")
                }
            });
        }
        if said.is_empty() { format!("no files of {group} are copied") } else { said.join("; ") }
    }

    /// Does what follows from who owns what.
    pub(super) fn follow(self: &Arc<Self>, report: &Report) {
        for part in &self.parts {
            let group = report.groups.iter().find(|group| group.name == part.sync.group);
            if let Some(group) = group {
                self.follow_one(part, group, report);
            }
        }
    }

    fn follow_one(self: &Arc<Self>, part: &Part, group: &GroupReport, report: &Report) {
        let mut state = part.lock();
        let heard = report.nodes.iter().filter(|node| node.is_heard()).map(|node| &node.name);
        let receives =
            |node: &&String| part.others.contains(node) && ssh::is_known(&self.settings, node);
        state.heard = heard.filter(receives).cloned().collect();
        let (owner, term) = (group.owner.as_ref(), group.term.count);
        // What runs here may write, whoever else owns the group as well.
        let ours = owner == Some(&report.node) || group.local != Phase::Stopped;
        if state.began.is_some_and(|at| at.elapsed() < SETTLES) && !ours {
            return;
        }
        if ours {
            if owner == Some(&report.node) {
                part.send(&mut state, term);
            } else if !matches!(state.work, Work::Sends(..)) {
                // After a start of the engine it is not known yet what runs.
                part.rest(&mut state);
            }
            return;
        }
        let node = report.nodes.iter().find(|node| Some(&node.name) == owner && node.is_heard());
        let Some(node) = node else {
            // The files stay as they are, and so does what is known of their age.
            if let Work::Sends(..) = state.work {
                part.rest(&mut state);
            }
            return;
        };
        if matches!(&state.work, Work::Receives(from, by, _) if *from == node.name && *by == term) {
            return;
        }
        part.rest(&mut state);
        let owner = &node.name;
        match self.receive(part, owner, term) {
            Ok(receiver) => state.work = Work::Receives(owner.clone(), term, receiver),
            Err(why) => {
                state.work = Work::Hindered(format!("no files come from {owner}: {why}"));
                state.troubles = vec![why];
            }
        }
    }

    /// Begins to receive from the owner; else what is in the way, with the cure.
    fn receive(self: &Arc<Self>, part: &Part, owner: &str, term: u32) -> Result<Receiver, String> {
        if !ssh::is_known(&self.settings, owner) {
            return Err(ssh::unknown(&self.settings, owner));
        }
        let copies = format!("its files are copies of those on {owner}");
        let noted = std::fs::create_dir_all(&part.place).and_then(|()| {
            replace_file(&part.copies(), copies.as_bytes(), 0o600, Outlives::PowerCut)
        });
        noted.map_err(|error| format!("{}: {error}: make it writable", part.place.display()))?;
        let link = Link { node: owner.to_owned(), term, ..Link::default() };
        let (name, teller) = (part.sync.group.clone(), self.clone());
        let tell = Box::new(move |text: &str| teller.note(&name, text.to_owned()));
        let (sync, me) = (part.sync.clone(), self.settings.node.clone());
        let receiver = Receiver::start(sync, me, link, part.place.clone(), tell)
            .map_err(|error| format!("no thread is to be had: {error}"))?;
        // From the first attempt on: where the owner is may take long to find out.
        receiver.renew(self.way_to(owner.to_owned()));
        Ok(receiver)
    }

    /// Finds out how a node is reached, by what the engine knows of it then.
    fn way_to(self: &Arc<Self>, node: String) -> impl Fn() -> Result<Vec<String>, String> + use<> {
        let groups = self.clone();
        move || {
            let settings = &groups.settings;
            let report = Client::connect(&settings.runtime).and_then(|mut one| one.status());
            let report = report.map_err(|error| error.to_string())?;
            ssh::words(settings, &node, &ssh::addresses(settings, &report, &node))
        }
    }

    /// How the files of each group are.
    pub(super) fn reports(&self) -> Vec<SyncReport> {
        let report = |part: &Part| {
            let state = part.lock();
            let (role, peers, mut troubles, behind) = match &state.work {
                Work::Nothing => (SyncRole::Waits, Vec::new(), Vec::new(), part.old()),
                Work::Hindered(why) => (SyncRole::Waits, Vec::new(), Vec::new(), Some(why.clone())),
                Work::Sends(outbox, _) => {
                    (SyncRole::Sends, outbox.peers(), outbox.troubles(), None)
                }
                Work::Receives(.., receiver) => {
                    // Who has just handed over has what the new owner has.
                    let same = state.handed.is_some_and(|at| at.elapsed() < part.sync.lag);
                    let same = same && !receiver.state().complete;
                    let behind = receiver.behind(part.sync.lag).filter(|_| !same);
                    (SyncRole::Receives, vec![receiver.state()], receiver.troubles(), behind)
                }
            };
            troubles.extend(state.troubles.iter().cloned());
            SyncReport {
                group: part.sync.group.clone(),
                role: role.into(),
                peers,
                kept: Shelf::of(&part.place, &part.sync).files(),
                troubles,
                behind,
            }
        };
        self.parts.iter().map(report).collect()
    }
}

impl Part {
    /// The file that says that this node has copies of another node's files. It holds until this
    /// node owns the group, through reboots, too: the engine reads it before the first group is
    /// claimed.
    fn copies(&self) -> PathBuf {
        FileSync::copies(&self.place, &self.sync.group)
    }

    /// Why its files may be older than those of a node that is not there.
    fn old(&self) -> Option<String> {
        let noted = std::fs::read_to_string(self.copies()).ok()?;
        Some(format!("{noted}, and may be older"))
    }
}

/// What was still missing here when the owner went.
fn lacks(receiver: &Receiver, node: &str) -> Option<String> {
    let known = receiver.state();
    if !known.complete {
        return Some(format!(
            "its files may be older than those on {node}: they were not compared with them yet"
        ));
    }
    match (known.lag_s, known.files) {
        (0, 0) => None,
        (lag, 0) => Some(format!("its files are those that {node} had {lag} s ago")),
        (lag, files) => Some(format!(
            "what {node} wrote in its last {lag} s is missing: {files} files, {} KiB. It is put \
             aside there when {node} is back (`latido sync kept`)",
            known.bytes.div_ceil(1024)
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::super::scratch::Scratch;
    use super::*;

    #[test]
    fn a_node_that_has_handed_over_looks_out_for_the_next_owner() {
        let dir = Scratch::new("next-owner");
        let (files, hour) = (dir.0.join("files"), Duration::from_secs(3600));
        std::fs::create_dir(&files).expect("a directory");
        let sync = FileSync {
            group: "www".to_owned(),
            paths: vec![files],
            exclude: Vec::new(),
            full: hour,
            lag: hour,
            kept_for: hour,
            kept_mib: 1,
            hosts: Vec::new(),
        };
        let groups = Arc::new(Groups::new(SyncSettings {
            node: "pi".to_owned(),
            syncs: vec![sync],
            members: vec![vec!["pi".to_owned(), "laptop".to_owned()]],
            place: dir.0.join("state"),
            ..SyncSettings::default()
        }));
        let status = |owner: Option<&str>| {
            let owner = owner.map(str::to_owned);
            let (name, local) = ("www".to_owned(), Phase::Stopped.into());
            let group = GroupReport { name, owner, local, ..GroupReport::default() };
            Report { node: "pi".to_owned(), groups: vec![group], ..Report::default() }
        };
        groups.follow(&status(Some("pi")));
        assert!(!groups.is_waiting());
        groups.follow(&status(None));
        assert!(groups.is_waiting());
    }
}
