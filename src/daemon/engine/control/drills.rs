//! The drill in progress on this node, and its effects.
use super::orders::OrderAction;
use crate::drills::{DrillAction, DrillRun, DrillView};
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::protocol::{ControlReply, ControlRequest};
use latido_api::report::Report;
use latido_core::group_input::GroupInput;
use latido_core::id::{GroupId, NodeId};
use latido_core::time::Instant;
use latido_driver::state::SensorEvent;
use latido_messages::msg;
use latido_platform::clock;

/// A drill, and the id under which a client may wait for it.
pub(super) struct OpenDrill {
    pub(super) id: u32,
    run: DrillRun,
    begun: Instant,
}

impl OpenDrill {
    pub(super) fn new(id: u32, request: &ControlRequest) -> OpenDrill {
        OpenDrill { id, run: DrillRun::new(request), begun: clock::now() }
    }

    pub(super) fn interrupt(&mut self) {
        self.run.interrupt();
    }

    /// Takes a report made at `at`. Returns whether the drill is over.
    pub(super) fn advance(
        &mut self,
        (status, at): (&Report, Instant),
        facts: &Facts,
        to: &mut Vec<OrderAction>,
    ) -> bool {
        let (mut actions, trials) = (Vec::new(), facts.trials.known());
        let now = std::time::Duration::from_micros(at.since(self.begun).micros());
        let reply = self.run.advance(DrillView { status, trials: &trials, now }, &mut actions);
        drop(trials);
        for action in actions {
            match action {
                DrillAction::Keep(group, node) => keep(group, node.as_ref(), facts),
                DrillAction::Record(group, failure) => facts.trials.note_failure(&group, failure),
                DrillAction::Refused(group, node, why) => {
                    facts.trials.known().note_refusal(group, node, why);
                    facts.trials.wake();
                }
                DrillAction::Log(text, has_passed) => {
                    let level = if has_passed { Level::Notice } else { Level::Warning };
                    to.push(OrderAction::Log(
                        level,
                        msg!(labelled, label = msg!(drill_label), text),
                    ));
                }
            }
        }
        reply.map(|reply| to.push(OrderAction::Answer(self.id, reply))).is_some()
    }
}

/// The refusal of a second drill. One at a time keeps the other groups out of it.
pub(super) fn busy() -> ControlReply {
    ControlReply::refused(msg!(drill_in_progress), msg!(refusal_see_status))
}

fn keep(group: usize, node: Option<&String>, facts: &Facts) {
    let index = |node: &String| facts.names.nodes.iter().position(|it| it == node);
    let node = node.and_then(index).and_then(NodeId::new);
    if let Some((engine, group)) = facts.obstacles.engine().zip(GroupId::new(group)) {
        engine.put(SensorEvent::Group(group, GroupInput::Drill(node)));
    }
    facts.trials.wake();
}
