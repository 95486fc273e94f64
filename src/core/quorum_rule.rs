//! The properties of the three quorum rules. docs/protocol.md shows them side by side.
use crate::config::Rule;
use crate::limits::VOTERS_MAX;
use crate::time::{Duration, Instant};

impl Rule {
    /// Whether the rule works with this number of nodes and voters.
    pub(crate) const fn fits(self, nodes: usize, voters: usize) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => nodes == 2 && voters == 2,
            Rule::Majority => nodes >= 2 && voters >= 3 && voters <= VOTERS_MAX,
        }
    }

    /// The rule's number in frames.
    pub(crate) const fn number(self) -> u8 {
        match self {
            Rule::AssumeDead => 1,
            Rule::Fencing => 2,
            Rule::Majority => 3,
        }
    }

    /// Whether an owner needs more than half of the votes. Then an ownership is a lease, which ends
    /// when the voters no longer renew their votes, and no two nodes can have it at once.
    pub(crate) const fn counts_majority(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a node that was silent for `dead` is taken for dead, and its groups are taken over.
    pub(crate) const fn presumes_death(self) -> bool {
        match self {
            Rule::AssumeDead => true,
            Rule::Fencing | Rule::Majority => false,
        }
    }

    /// Whether silence alone has consequences: a takeover, or a fence.
    pub(crate) const fn acts_on_silence(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether a vote expires. Otherwise only a release by its holder or a proof ends it.
    pub(crate) const fn votes_expire(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Majority => true,
            Rule::Fencing => false,
        }
    }

    /// When a vote that was renewed at `renewed` stops binding its voter.
    pub(crate) fn vote_ends(self, renewed: Instant, lease: Duration) -> Instant {
        if self.votes_expire() { renewed + lease } else { Instant::NEVER }
    }

    /// Until when a claimant counts a vote, given its expiry by earlier frames (`before`) and by
    /// the newest one (`now`).
    pub(crate) fn counted_until(
        self,
        before: Option<Instant>,
        now: Option<Instant>,
    ) -> Option<Instant> {
        match self {
            Rule::AssumeDead | Rule::Fencing => now,
            // A later frame cannot shorten a grant already given to this claim.
            Rule::Majority => now.max(before),
        }
    }

    /// Whether a vote still counts after the voter's process has ended. The restarted voter then
    /// either remembers it or abstains until it has expired.
    pub(crate) const fn vote_outlives_voter(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a voter that has lost its memory grants nothing until every vote that it may have
    /// given has ended.
    pub(crate) const fn waits_without_memory(self) -> bool {
        match self {
            // Here a node takes a group because it presumes the other one dead or has a proof, not
            // because of remembered votes: waiting would not make that safer.
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether nothing is claimed before all nodes have shown the same list of voters.
    pub(crate) const fn needs_list_in_force(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a proof that a node is off frees a vote for any incarnation of it, not only for the
    /// one that the proof names.
    pub(crate) const fn proof_covers_all(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether an operator can vouch that a node is off.
    pub(crate) const fn accepts_confirm_dead(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether a node may be fenced that was not seen since this machine's start.
    pub(crate) const fn fences_unseen(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            // The fencing node has a lease, so it is not the one that was cut off.
            Rule::Majority => true,
        }
    }
}
