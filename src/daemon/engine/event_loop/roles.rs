//! Delivery of this node's roles to the groups' notify programs.
use super::Engine;
use latido_core::group_input::GroupInput;
use latido_core::io::Input;
use latido_core::tracking::GroupRole;
use latido_node::logging::Notice;

impl Engine {
    /// Queues each role that has changed. If the queue is full, the next call tries again. A
    /// node that has just started or has been MASTER is busy until its programs have run.
    pub(super) fn report_roles(&mut self) {
        for (group, reported) in &mut self.parts.workers.roles {
            if let Some(role) = self.parts.cluster.role(*group).filter(|it| Some(*it) != *reported)
                && self.parts.writers.notices.offer(self.now, Notice::Role(*group, role))
                && reported.replace(role).is_none_or(|old| old == GroupRole::Master)
                && role != GroupRole::Master
            {
                let busy = Input::Group { group: *group, input: GroupInput::Busy(true) };
                self.parts.cluster.handle(self.now, busy);
                self.parts.sensors.trials.note_release(*group);
            }
        }
    }
}
