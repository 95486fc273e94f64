//! The simulated start, stop and probe scripts, with configurable durations and results.
use super::machine::{ADDRESS_LIFETIME, PendingInput, RunState, ScriptBehaviour, ScriptJob};
use super::setup::Setup;
use super::trace::TraceLine;
use super::worker::Recovery;
use super::world::{SimEvent, World};
use latido_core::Rule;
use latido_core::id::{GroupId, JobId};
use latido_core::io::Outcome;

impl World {
    pub(super) fn order(&mut self, node: usize, group: GroupId, job: JobId, work: ScriptJob) {
        let name = match work {
            ScriptJob::Probe => "probe",
            ScriptJob::Start => "start",
            ScriptJob::Stop => "stop",
        };
        self.trace.push(self.now, node, TraceLine::Ordered(name, group.index()));
        let now = self.now;
        let service = &mut self.machines[node].services[group.index()];
        let (behaviour, takes) = match work {
            ScriptJob::Probe => (ScriptBehaviour::Works, service.probe_takes),
            ScriptJob::Start => (service.start, service.start_takes),
            ScriptJob::Stop => (service.stop, service.stop_takes),
        };
        match work {
            ScriptJob::Probe => {}
            ScriptJob::Start => {
                // A service that is already running is adopted without a restart.
                if service.runs == RunState::Nothing {
                    service.runs = RunState::Some;
                }
                service.stuck = false;
                if self.setup.rule != Rule::Majority {
                    service.address_until = now + ADDRESS_LIFETIME.max(2 * self.setup.dead);
                }
            }
            ScriptJob::Stop if service.runs != RunState::Nothing => service.runs = RunState::Some,
            ScriptJob::Stop => {}
        }
        let takes = if behaviour == ScriptBehaviour::Hangs {
            service.limit
        } else {
            takes.min(service.limit)
        };
        let ticket = self.tickets + 1;
        (service.recovery, service.killed) = (Recovery::default(), false);
        service.work = Some((work, job, ticket));
        self.schedule(now + takes, SimEvent::Done { node, group: group.index(), ticket });
        if work == ScriptJob::Stop {
            self.limit_stop(node, group.index(), ticket);
        }
    }

    pub(super) fn done(&mut self, node: usize, group: usize, ticket: u64) {
        let (now, kills) = (self.now, self.kills());
        if self.machines[node].suspended.is_some() {
            self.machines[node].postponed.push((group, ticket));
            return;
        }
        let work = self.machines[node].services[group].work.filter(|work| work.2 == ticket);
        match work.filter(|_| group == 0 && !self.data.disks.is_empty()) {
            Some((ScriptJob::Start, ..)) => self.data_begins(node),
            Some((ScriptJob::Stop, ..)) => self.data_ended(node),
            _ => {}
        }
        let service = &mut self.machines[node].services[group];
        let Some((work, job, _)) = service.work.filter(|work| work.2 == ticket) else { return };
        service.work = None;
        let ends =
            if service.killed { service.kill } else { service.stop } == ScriptBehaviour::Works;
        if work == ScriptJob::Stop && !ends && !service.killed && kills {
            return self.kill_service(node, group, job);
        }
        let outcome = match work {
            ScriptJob::Probe => match service.runs {
                RunState::Nothing => Outcome::Stopped,
                RunState::All if now < service.address_until => Outcome::Running,
                RunState::All | RunState::Some => Outcome::Partial,
            },
            ScriptJob::Start if service.start == ScriptBehaviour::Works => {
                service.runs = RunState::All;
                service.since = now;
                Outcome::Running
            }
            ScriptJob::Stop if ends || service.runs == RunState::Nothing => {
                service.runs = RunState::Nothing;
                service.orphan = false;
                service.stuck = false;
                Outcome::Stopped
            }
            ScriptJob::Stop => {
                service.stuck = true;
                Outcome::Failed
            }
            ScriptJob::Start => Outcome::Failed,
        };
        if (work, outcome) == (ScriptJob::Start, Outcome::Running) {
            self.begin_answers(node, group);
        }
        self.enqueue(node, PendingInput::Report { group: Setup::group(group), job, outcome });
        self.supervise(node, group);
    }
}
