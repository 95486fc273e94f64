//! The properties of the three quorum rules. src/core/protocol.md shows them side by side.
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

    /// Whether an owner needs more than half of the votes. If so, ownership is an exclusive lease,
    /// which expires when the voters stop renewing their votes.
    pub(crate) const fn counts_majority(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a node that has been silent for `dead` is presumed dead, so that its groups are
    /// taken over.
    pub(crate) const fn presumes_death(self) -> bool {
        match self {
            Rule::AssumeDead => true,
            Rule::Fencing | Rule::Majority => false,
        }
    }

    /// Whether a peer's silence is enough to trigger a takeover or fencing.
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

    /// Whether a voter that has lost its saved state withholds grants until all its possible
    /// earlier grants have expired.
    pub(crate) const fn waits_without_memory(self) -> bool {
        match self {
            // Under these rules a takeover relies on the peer being presumed or proven dead, not on
            // saved votes, so waiting would add no safety.
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether claims must wait until all nodes have reported the same voter list.
    pub(crate) const fn needs_list_in_force(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a proof that a node is off releases votes granted to any of its incarnations, not
    /// only to the incarnation named in the proof.
    pub(crate) const fn proof_covers_all(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether an administrator can confirm that a node is off.
    pub(crate) const fn accepts_confirm_dead(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether a node may be fenced even if it has not been seen since this machine booted.
    pub(crate) const fn fences_unseen(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            // The fencing node has a lease, so it is not the one that was cut off.
            Rule::Majority => true,
        }
    }
}
