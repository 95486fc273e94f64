//! The invariants of a node's tables between two inputs. Checked in debug builds, and so in every
//! run of the simulator; a release build has none of it. No bytes from outside can break any of
//! these: whoever finds one broken has found a mistake in the core.
use super::cluster::Cluster;
use super::id::GroupId;
use super::io::Phase;

impl Cluster {
    /// To be called at the end of a turn.
    pub(super) fn check_invariants(&self) {
        // A deliberate mistake is to be found by what it does to the cluster, not here.
        if cfg!(debug_assertions) && !cfg!(feature = "_mutate") {
            self.config.group_ids().for_each(|id| self.check_group(id));
        }
    }

    fn check_group(&self, id: GroupId) {
        let group = &self.groups[id.index()];
        debug_assert!(
            !group.is_up() || group.claim.is_some(),
            "group {id:?} is up without a claim: no frame tells the others that it is ours"
        );
        let working = matches!(group.phase, Phase::Unknown | Phase::Starting | Phase::Stopping);
        debug_assert!(
            !working || group.job.is_some(),
            "group {id:?} waits for the end of a job that nobody was asked for"
        );
        if let Some(claim) = group.claim {
            debug_assert!(
                claim.term <= group.term,
                "group {id:?} is claimed by a term that is not known: it could come again (rule 12)"
            );
            debug_assert!(
                claim.number.is_none_or(|number| number <= self.outbox.sent),
                "the claim of group {id:?} has the number of a frame that was not sent (rule 2)"
            );
        }
    }
}
