//! Tracked checks, which run on every node and decide where a group may run (rule 15), and the role
//! that results for this node.
use serde::{Deserialize, Serialize};

/// The result of a group's tracked checks on this node. Several results are combined by taking the
/// maximum.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Tracking {
    /// All checks pass, or the group has no tracked checks.
    #[default]
    Passing,
    /// A check fails. The group runs on this node only if no other node is better.
    Failing,
    /// A check has no result yet: the group may keep running here, but not start. This does not
    /// lower the node's rank; otherwise the group would start on whichever node finished its checks
    /// first.
    Pending,
    /// A required check fails. The group must not run on this node, even if no other node can run
    /// it.
    Forbidden,
}

/// This node's role for a group, in keepalived's terms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupRole {
    /// This node runs the group.
    Master,
    /// This node could run the group.
    Backup,
    /// This node cannot run the group.
    Fault,
    /// This node's daemon is shutting down, and has stopped the group.
    Stop,
}

impl GroupRole {
    /// All roles.
    pub const ALL: [GroupRole; 4] = [Self::Master, Self::Backup, Self::Fault, Self::Stop];

    /// keepalived's name for the role.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Master => "MASTER",
            Self::Backup => "BACKUP",
            Self::Fault => "FAULT",
            Self::Stop => "STOP",
        }
    }

    /// Parses a role name, ignoring case.
    pub fn from_word(word: &str) -> Option<GroupRole> {
        Self::ALL.into_iter().find(|role| role.word().eq_ignore_ascii_case(word))
    }
}
