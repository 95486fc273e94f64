//! The invariants of a node's tables between two inputs. They are checked only in debug builds,
//! which includes every simulator run. No external input can break them: a violation is a bug in
//! the core.
use super::cluster::Cluster;
use super::id::GroupId;
use super::io::Phase;

impl Cluster {
    /// To be called at the end of a turn.
    pub(super) fn check_invariants(&self) {
        // A mutation must be caught by its effect on the cluster, not here.
        if cfg!(debug_assertions) && !cfg!(feature = "_mutate") {
            self.config.group_ids().for_each(|id| self.check_group(id));
        }
    }

    fn check_group(&self, id: GroupId) {
        let group = &self.groups[id.index()];
        debug_assert!(
            !group.is_up() || group.claim.is_some(),
            "group {id:?} is up without a claim: no frame announces its owner"
        );
        let working = matches!(group.phase, Phase::Unknown | Phase::Starting | Phase::Stopping);
        debug_assert!(
            !working || group.job.is_some(),
            "group {id:?} is waiting for a job that was never requested"
        );
        if let Some(claim) = group.claim {
            debug_assert!(
                claim.term <= group.term,
                "group {id:?} is claimed with an unknown term, which could be reused (rule 12)"
            );
            debug_assert!(
                claim.number.is_none_or(|number| number <= self.outbox.sent),
                "the claim of group {id:?} has the number of a frame that was not sent (rule 2)"
            );
        }
    }
}
