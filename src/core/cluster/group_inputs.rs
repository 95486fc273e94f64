//! The inputs and queries about single groups and their disks.
use crate::cluster::Cluster;
use crate::disks::Disk;
use crate::evidence::evidence_context;
use crate::id::{GroupId, GroupSet, LinkSet};
use crate::io::disk_copies::CopyInput;
use crate::io::evidence::{RouterDemand, WriterRecord};
use crate::io::group_input::GroupInput;
use crate::wire::NameHash;

impl Cluster {
    pub(super) fn route_group(&mut self, id: GroupId, input: GroupInput) {
        match input {
            GroupInput::LanLinks(links) => self.health.set_lan_links(id, links),
            GroupInput::Lan(reach) => {
                self.health.set_lan_reach((id, self.config.me), reach, &mut self.fx);
            }
            GroupInput::Busy(is_busy) => {
                self.placement.set_busy(id, is_busy);
                self.fx.send_now();
            }
            GroupInput::Router(reach, asked_at) => self.evidence.set_router(id, reach, asked_at),
            GroupInput::Withdrawn(round) => self.evidence.note_withdrawn(id, round),
            GroupInput::Accept => self.evidence.accept(id, self.now),
            GroupInput::TurnLength(length) => self.placement.set_turn_length(id, length),
            GroupInput::Drill(to) => {
                // As for any order, a copy that has just failed is tried again.
                self.replicas.end_retry_pause(id);
                self.health.set_drill(id, to, &mut self.fx);
            }
        }
    }

    pub(super) fn route_disk_copy(&mut self, disk: NameHash, input: CopyInput) {
        self.disks.apply_to_copy(disk, input, &mut self.fx);
        let is_chosen = |it: &&Disk| it.name == disk && input == CopyInput::Accept;
        let groups = self.disks.list().iter().filter(is_chosen).flat_map(|it| it.groups.iter());
        groups.for_each(|id| self.evidence.accept(id, self.now));
    }

    /// The groups for which the router must be asked now, every second or so. Pass the results
    /// as [`GroupInput::Lan`].
    pub fn lan_queries(&self) -> GroupSet {
        self.health.lan_queries(self.config.me)
    }

    /// The groups whose router must be asked, because their data needs a proof.
    pub fn router_demand(&self) -> RouterDemand {
        self.evidence.router_demand(&evidence_context!(self))
    }

    /// Names the serial and direct cables among the links. Call it before the first input.
    pub fn name_cables(&mut self, cables: LinkSet) {
        self.evidence.set_cables(cables);
    }

    /// What must be on the disk about the groups of which this node is the last writer.
    pub fn writer_record(&self) -> WriterRecord {
        self.evidence.record(self.config.me)
    }

    /// Restores that record. `is_first`: the daemon has just started, and not only its engine. Call
    /// it before the first input.
    pub fn recall_writer_record(&mut self, groups: GroupSet, is_first: bool) {
        self.evidence.recall(self.config.me, groups, is_first);
    }

    /// Ends a drill that another order has replaced. The target of a drill counts as repaired, or a
    /// failed drill could not be repeated.
    pub(super) fn turn_drills(&mut self) {
        for id in self.config.group_ids() {
            if self.health.own_drill(id).is_some() && self.placement.has_order(&self.cx(), id) {
                self.health.set_drill(id, None, &mut self.fx);
            }
            let is_arriving = self.placement.is_drilled_here(&self.cx(), id);
            if self.health.note_drill_arrival(id, is_arriving) {
                self.ownership().clear_failures(GroupSet::EMPTY.with(id));
            }
        }
    }
}
