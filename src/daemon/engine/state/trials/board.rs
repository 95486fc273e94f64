//! The trials of all nodes, shared by their thread, the event loop and the control socket's server.
use super::bulletin::BulletinPiece;
use super::bulletin::{BulletinInbox, DrillFailure, FileBulletin, GroupBulletin};
use super::files::SharedScanner;
use crate::state::doorbell::Doorbell;
use latido_config::name_hash;
use latido_core::id::{GroupId, GroupSet, NodeId};
use latido_core::limits::VOTERS_MAX;
use latido_messages::Message;
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, MutexGuard};

/// The bulletins that are known, and what belongs to them.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownTrials {
    /// This node's name.
    pub(crate) me: String,
    /// The bulletin of each node that is heard, and this node's own.
    pub(crate) bulletins: BTreeMap<String, Vec<GroupBulletin>>,
    /// What the same nodes say of their services' files.
    pub(crate) files: BTreeMap<String, FileBulletin>,
    /// The floating addresses of each group, to which ports refer.
    pub(crate) addresses: Vec<Vec<IpAddr>>,
    /// For each group that runs here: its ports that no standby reaches any more.
    pub(crate) warnings: BTreeMap<usize, Message>,
    /// The groups that have notify programs.
    pub(crate) notifying: GroupSet,
    /// The groups that have data.
    pub(crate) with_data: GroupSet,
    /// The groups that a drill may move together with others.
    pub(crate) independent: GroupSet,
    /// The scheduled drills that this node could not run, by group and standby.
    pub(crate) refusals: Vec<ScheduleRefusal>,
}

/// The refusals in a row of one scheduled trip.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ScheduleRefusal {
    pub(crate) group: String,
    pub(crate) node: String,
    /// That node's `served_at` then. Another one ends the row.
    pub(crate) served_at: Option<u64>,
    pub(crate) count: u32,
    pub(crate) why: Message,
}

impl KnownTrials {
    pub(crate) fn of(&self, node: &str, group: &str) -> Option<&GroupBulletin> {
        self.bulletins.get(node)?.iter().find(|entry| entry.name == name_hash(group))
    }

    /// This node's entry, which is created if the node is not listed for the group.
    pub(crate) fn own(&mut self, group: &str) -> &mut GroupBulletin {
        let (own, name) = (self.bulletins.entry(self.me.clone()).or_default(), name_hash(group));
        let place = own.iter().position(|entry| entry.name == name).unwrap_or_else(|| {
            own.push(GroupBulletin { name, ..GroupBulletin::default() });
            own.len() - 1
        });
        &mut own[place]
    }

    /// Whether the node of a failure has served the group since.
    pub(crate) fn is_over(&self, failure: &DrillFailure, group: &str) -> bool {
        let served_at = self.of(&failure.node, group).and_then(|entry| entry.served_at);
        served_at.is_some() && served_at != failure.served_at
    }

    /// Counts a scheduled trip that has not tried its standby.
    pub(crate) fn note_refusal(&mut self, group: String, node: String, why: Message) {
        let earlier =
            self.refusals.extract_if(.., |it| it.group == group && it.node == node).last();
        let known = earlier.as_ref().and_then(|it| it.served_at);
        let served_at = self.of(&node, &group).map_or(known, |it| it.served_at);
        let count = earlier.map_or(1, |it| it.count.saturating_add(1));
        self.refusals.push(ScheduleRefusal { group, node, served_at, count, why });
    }

    /// Forgets the refusals whose standby has been tried since, and those that `is_gone`.
    pub(crate) fn review_refusals(&mut self, is_gone: impl Fn(&ScheduleRefusal) -> bool) {
        let mut all = std::mem::take(&mut self.refusals);
        all.retain(|it| {
            let has_served = |entry: &GroupBulletin| entry.served_at != it.served_at;
            let is_over = self.of(&it.node, &it.group).is_some_and(has_served);
            !is_over && !is_gone(it) && self.failure(&it.node, &it.group).is_none()
        });
        self.refusals = all;
    }

    /// The failure of the last drill on `node`, with the node that ran it.
    pub(crate) fn failure(&self, node: &str, group: &str) -> Option<(&String, &DrillFailure)> {
        let by = |driver| Some((driver, &self.of(String::as_str(driver), group)?.failures));
        let all = self.bulletins.keys().filter_map(by);
        let mut all = all.flat_map(|(driver, all)| all.iter().map(move |it| (driver, it)));
        all.find(|(_, failure)| failure.node == node && !self.is_over(failure, group))
    }
}

/// A handle to the trials.
#[derive(Debug, Default)]
pub struct TrialBoard {
    known: Mutex<KnownTrials>,
    pub(crate) inboxes: Mutex<[BulletinInbox; VOTERS_MAX]>,
    /// The groups that this node has just given up, and whose notify programs must now run.
    released: AtomicU32,
    pub(crate) bell: Doorbell,
    pub(crate) scanner: Mutex<SharedScanner>,
}

impl TrialBoard {
    pub(crate) fn known(&self) -> MutexGuard<'_, KnownTrials> {
        lock(&self.known)
    }

    /// Makes the thread read the status again. Never blocks or allocates.
    pub(crate) fn wake(&self) {
        self.bell.ring();
    }

    /// Stores a piece of a peer's bulletin. Never blocks or allocates: a piece is sent again.
    pub(crate) fn put_piece(&self, node: NodeId, piece: &BulletinPiece) {
        if self.inboxes.try_lock().is_ok_and(|mut all| all[node.index()].put(piece)) {
            self.wake();
        }
    }

    /// Never blocks or allocates.
    pub(crate) fn note_release(&self, group: GroupId) {
        self.released.fetch_or(GroupSet::EMPTY.with(group).0, Ordering::AcqRel);
        self.wake();
    }

    pub(crate) fn take_releases(&self) -> GroupSet {
        GroupSet(self.released.swap(0, Ordering::AcqRel))
    }

    /// Records the verdict of a drill that this node has run.
    pub(crate) fn note_failure(&self, group: &str, failure: DrillFailure) {
        let mut known = self.known();
        let failures = &mut known.own(group).failures;
        failures.retain(|old| old.node != failure.node);
        failures.push(failure);
        self.wake();
    }
}
