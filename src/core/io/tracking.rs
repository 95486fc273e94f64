//! Tracked checks, which run on every node and decide where a group may run (rule 15), and the role
//! that results for this node.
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
    /// A check has no result yet: the group may keep running here, but not start. The node keeps
    /// its rank, so that the fastest check does not decide where a group starts.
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
