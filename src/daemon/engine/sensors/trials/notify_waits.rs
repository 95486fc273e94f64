//! The wait for the notify programs that run when this node starts or gives up a group. Until they
//! have ended, no planned move brings the group here: its start would wait for them.
use latido_config::NodeConfig;
use latido_core::group_input::GroupInput;
use latido_core::id::{GroupId, GroupSet};
use latido_driver::state::SensorEvent;
use latido_node::hooks::NotifyCall;
use latido_platform::mailbox::Sender;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

/// Extra time for the process that runs the programs.
const MARGIN: Duration = Duration::from_secs(5);

/// The groups that are waiting, each with the time after which its programs have been killed.
#[derive(Default)]
pub(super) struct NotifyWaits(BTreeMap<GroupId, Instant>);

impl NotifyWaits {
    /// Returns whether any group still waits. The event loop has told the core of those `released`.
    /// A takeover does not wait, so a group may be `running` here already.
    pub(super) fn turn(
        &mut self,
        (released, running): (GroupSet, GroupSet),
        (config, runtime): (&NodeConfig, &Path),
        engine: &Sender<SensorEvent>,
    ) -> bool {
        for id in released.iter() {
            // Those for MASTER may still be running too.
            let programs = config.groups[id.index()].notify.iter().map(|it| 2 * it.timeout);
            self.0.insert(id, Instant::now() + programs.sum::<Duration>() + MARGIN);
        }
        self.0.retain(|id, until| {
            let is_busy = Instant::now() < *until
                && (released.contains(*id) || !running.contains(*id))
                && !NotifyCall::has_stepped_down(runtime, &config.groups[id.index()].name);
            is_busy || !engine.put(SensorEvent::Group(*id, GroupInput::Busy(false)))
        });
        !self.0.is_empty()
    }
}
