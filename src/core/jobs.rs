//! Jobs, the slow operations requested from outside the core: their numbers, and which are still to
//! be requested.
use super::cluster::Cluster;
use super::group::{Job, JobKind};
use super::id::{GroupId, JobId};

/// Numbers the jobs.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Jobs {
    last: u32,
}

impl Jobs {
    /// The number of a new job.
    pub(super) fn next(&mut self) -> JobId {
        self.last = self.last.wrapping_add(1);
        JobId(self.last)
    }
}

impl Cluster {
    /// Gives `group` a new job; a former one is void.
    pub(super) fn order(&mut self, group: GroupId, kind: JobKind) {
        let job = Job { id: self.jobs.next(), kind, issued: false };
        self.groups[group.index()].job = Some(job);
    }

    /// The next job of such a kind that was not asked for yet.
    pub(super) fn unissued(
        &mut self,
        wanted: impl Fn(JobKind) -> bool,
    ) -> Option<(GroupId, JobId)> {
        for id in self.config.group_ids() {
            if let Some(job) = &mut self.groups[id.index()].job
                && !job.issued
                && wanted(job.kind)
            {
                job.issued = true;
                return Some((id, job.id));
            }
        }
        None
    }

    /// The next group whose addresses are to be announced again.
    pub(super) fn unannounced(&mut self) -> Option<GroupId> {
        let group = self.config.group_ids().find(|group| self.groups[group.index()].announce)?;
        self.groups[group.index()].announce = false;
        Some(group)
    }
}
