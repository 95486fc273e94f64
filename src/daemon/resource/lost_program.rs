//! Services whose script or program has vanished, as with a disk that drops off.
//!
//! Such a service can neither report its status nor stop. If it consists of processes that Latido
//! has started, they decide instead, so that the group can leave this node.
use super::events::log_warning;
use super::liveness::StatusSource;
use super::script::ScriptKind;
use super::service_processes::{ServiceProcesses, is_kept, top_level};
use super::stop_wait::ServiceStop;
use super::worker::Worker;
use latido_messages::{Message, msg};
use latido_platform::process::ChildExit;
use latido_platform::process_list::ListedProcess;

impl Worker {
    /// Whether processes from the start of a resource still run.
    pub(super) fn has_own_processes(&self, index: usize) -> bool {
        let pids = self.watched[index].family.processes().into_iter();
        pids.filter_map(ListedProcess::of).any(|process| !is_kept(&process))
    }

    /// Whether a service is known to be a daemon. Any other may have left anything behind, such as
    /// a mounted disk or a virtual machine.
    fn is_daemon(&self, index: usize) -> bool {
        self.watched.get(index).is_some_and(|watched| {
            watched.source != StatusSource::Systemd
                && (watched.had_daemon || self.has_own_processes(index))
        })
    }

    /// Whether both the script of a service and its daemon are gone.
    pub(super) fn has_vanished(&self, index: usize) -> bool {
        self.is_daemon(index)
            && !self.has_own_processes(index)
            && ScriptKind::vanished(&self.group.resources[index].kind).is_some()
    }

    /// Whether the script of a daemon has ended like a shell that cannot run a command.
    pub(super) fn lacks_command(&self, stop: &ServiceStop<'_>, end: ChildExit) -> bool {
        matches!(end, ChildExit::Exited(126 | 127))
            && matches!(stop.program, ScriptKind::Script { unit: None, .. })
            && stop.index.is_some_and(|index| self.is_daemon(index))
    }

    /// Stops a daemon by signals, because its stop action cannot run for the reason `why`. Fails
    /// with that reason for any other resource.
    pub(super) fn stop_by_signals(
        &mut self,
        stop: &ServiceStop<'_>,
        why: Message,
    ) -> Result<(), Message> {
        let Some(index) = stop.index.filter(|index| self.is_daemon(*index)) else {
            return Err(why);
        };
        let watched = &mut self.watched[index];
        // A failed restart is followed by another stop, which finds no processes.
        watched.had_daemon = true;
        let mut processes =
            ServiceProcesses::new(watched.family.clone(), Vec::new(), watched.outside.clone());
        log_warning(stop.label, &msg!(action_stopped_by_signals, why));
        top_level(&processes.list()).for_each(|process| processes.terminate(process));
        self.end_processes(stop, &mut processes)
    }
}
