//! Tracked checks, which run on every node and decide where a group may run (rule 15), and the role
//! that results for this node.
use super::cluster::Cluster;
use super::id::GroupId;
use super::io::Phase;
use super::mutation::{Mutation, on};
use super::time::Instant;
use serde::{Deserialize, Serialize};

/// The result of a group's tracked checks on this node. Of several results, the greatest counts.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Tracking {
    /// All pass, or there are none.
    #[default]
    Passing,
    /// One fails: the group runs here only if no node is better.
    Failing,
    /// One has no result yet: the group does not start here, but keeps running. The node keeps its
    /// place in line, so that the quickest check does not decide where a group starts.
    Pending,
    /// A required one fails: the group does not run here, even if it then runs nowhere.
    Forbidden,
}

/// What this node is for a group, in keepalived's terms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupRole {
    /// It runs the group.
    Master,
    /// It could run the group.
    Backup,
    /// It cannot run the group.
    Fault,
    /// Its daemon is shutting down, and has stopped the group.
    Stop,
}

impl GroupRole {
    /// All roles.
    pub const ALL: [GroupRole; 4] = [Self::Master, Self::Backup, Self::Fault, Self::Stop];

    /// keepalived's name for it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Master => "MASTER",
            Self::Backup => "BACKUP",
            Self::Fault => "FAULT",
            Self::Stop => "STOP",
        }
    }

    /// The role with this name, in either case.
    pub fn from_word(word: &str) -> Option<GroupRole> {
        Self::ALL.into_iter().find(|role| role.word().eq_ignore_ascii_case(word))
    }
}

impl Cluster {
    /// Takes a new result, and returns whether it has changed. The others hear that at once.
    pub(super) fn track(&mut self, id: GroupId, result: Tracking, since: Instant) -> bool {
        let changed =
            core::mem::replace(&mut self.tracking[id.index()], (result, since)).0 != result;
        self.outbox.urgent |= changed;
        changed
    }

    /// This node's role for a group; `None` while that is changing or not yet known.
    pub fn role(&self, id: GroupId) -> Option<GroupRole> {
        let (group, tracking) = (&self.groups[id.index()], self.tracking[id.index()].0);
        let has_failed = group.placement.failure.is_remembered() && group.claim.is_none();
        Some(match group.phase {
            Phase::Unknown | Phase::Starting | Phase::Stopping => return None,
            Phase::Running => GroupRole::Master,
            _ if self.parting.begun => GroupRole::Stop,
            Phase::Blocked => GroupRole::Fault,
            _ if !group.able || has_failed || tracking == Tracking::Forbidden => GroupRole::Fault,
            _ if tracking == Tracking::Pending => return None,
            Phase::Stopped => GroupRole::Backup,
        })
    }

    /// Whether a tracked check of `id` fails here.
    pub(super) fn fails_tracking(&self, id: GroupId) -> bool {
        matches!(self.tracking[id.index()].0, Tracking::Failing | Tracking::Forbidden)
    }

    /// Whether a start of `id` must wait for the first result of a check.
    pub(super) fn awaits_tracking(&self, id: GroupId) -> bool {
        self.tracking[id.index()].0 == Tracking::Pending && !on(Mutation::StartsUnchecked)
    }

    /// Whether `id` must stop here, with or without a successor.
    pub(super) fn is_forbidden(&self, id: GroupId) -> bool {
        let is_forbidden = self.tracking[id.index()].0 == Tracking::Forbidden;
        is_forbidden && !self.maintained && !on(Mutation::StaysWhereForbidden)
    }
}
