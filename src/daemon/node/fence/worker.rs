//! The fencing thread for one node: tests its devices, and fences it.
use super::program::{self, BuiltinDevice, FenceAction, FenceProgram};
use super::relay::{ActionResult, GpioRelay};
use super::status::{FenceStatus, Test};
use super::witness::{PowerMailbox, WitnessRelay};
use super::{FenceResult, FenceSlot};
use latido_api::Level;
use latido_api::event_log::{log_event, log_node_event};
use latido_config::{DeviceKind, NodeConfig, Rule};
use latido_core::id::{JobId, NodeId};
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{ChildExit, Launch, file_of, spawn, wait_readable};

use rustix::fd::AsFd;
use std::cell::RefCell;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The longest pause between attempts. It counts towards the previous attempt's time.
const PAUSE: Duration = Duration::from_secs(1);
/// The polling interval while waiting for the power to go off.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum time between SIGTERM and SIGKILL; it counts towards the timeout.
const GRACE: Duration = Duration::from_millis(500);
/// The longest delay before a failed self-test is repeated.
const TEST_AGAIN: Duration = Duration::from_secs(60);

/// The events that abort a running program.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FenceAbort {
    /// A pending request or daemon shutdown.
    Any,
    /// Only daemon shutdown.
    OnQuit,
    /// Only a pending request, so that daemon shutdown does not leave a node without power.
    OnRequest,
}

/// The failure of a fence program.
enum AgentError {
    Because(Message),
    Aborted,
}

struct AgentOutput {
    end: ChildExit,
    head: Vec<u8>,
    last: String,
}

/// The state of the thread that fences one node.
pub(super) struct FenceWorker<R> {
    node: NodeId,
    name: String,
    programs: Vec<FenceProgram>,
    /// The time of each device's next self-test.
    due: Vec<Instant>,
    /// For each device that does not know the node, the explanation. Its results prove nothing.
    unknown_node: Vec<Option<Message>>,
    /// A confirmed fence allows a takeover.
    proves: bool,
    slot: Arc<FenceSlot>,
    board: FenceStatus,
    report: R,
}

impl<R: Fn(FenceResult)> FenceWorker<R> {
    pub(super) fn new(
        config: &NodeConfig,
        me: usize,
        node: NodeId,
        slot: Arc<FenceSlot>,
        (board, post): (FenceStatus, Arc<PowerMailbox>),
        report: R,
    ) -> Self {
        let name = |index: usize| config.nodes.get(index).cloned().unwrap_or_default();
        let programs: Vec<FenceProgram> = config
            .devices_of(node.index())
            .map(|device| FenceProgram {
                device: device.clone(),
                me: name(me),
                node: name(node.index()),
                hand: match &device.kind {
                    DeviceKind::Gpio(relay) => {
                        Some(BuiltinDevice::Relay(RefCell::new(GpioRelay::new(relay.clone()))))
                    }
                    DeviceKind::Witness(name) => {
                        let place = config.witnesses.iter().position(|known| known == name);
                        place.and_then(latido_core::Config::witness).map(|witness| {
                            BuiltinDevice::Remote(WitnessRelay {
                                witness,
                                node,
                                post: post.clone(),
                            })
                        })
                    }
                    _ => None,
                },
            })
            .collect();
        let due = vec![Instant::now(); programs.len()];
        let (unknown_node, name) = (vec![None; programs.len()], name(node.index()));
        let proves = config.rule != Rule::AssumeDead;
        FenceWorker { node, name, programs, due, unknown_node, proves, slot, board, report }
    }

    pub(super) fn run(&mut self) {
        while !self.slot.quits() {
            if let Some(request) = self.slot.take() {
                self.fence(request);
                continue;
            }
            let now = Instant::now();
            let first = self.due.iter().enumerate().min_by_key(|(_, due)| **due);
            match first.map(|(index, due)| (index, *due)) {
                Some((index, due)) if due <= now => self.test(index),
                due => self.wait(due.map(|(_, due)| due - now)),
            }
        }
    }

    fn wait(&self, limit: Option<Duration>) {
        wait_readable(&[Some(self.slot.wake.as_fd())], limit);
        self.slot.wake.clear();
    }

    /// Sleeps until `until`, or until the daemon exits.
    fn pause(&self, until: Instant) {
        while !self.slot.quits() {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return;
            }
            self.wait(Some(left));
        }
    }

    fn fence(&mut self, request: JobId) {
        let (node, name) = (self.node, self.name.clone());
        self.board.begun(node);
        let mut last = Message::default();
        for index in 0..self.programs.len() {
            let device = self.programs[index].device.name();
            let tries = self.programs[index].device.tries;
            if let Some(why) = self.skip_reason(index) {
                log_event(Level::Warning, &device, &msg!(fence_device_skipped, name, why));
                last = msg!(labelled, label = device, text = why);
                continue;
            }
            for attempt in 1..=tries {
                let deadline = Instant::now() + self.programs[index].device.timeout;
                match self.off(&self.programs[index], deadline) {
                    Ok(()) => {
                        (self.report)(FenceResult { node, request, confirmed: true });
                        log_event(Level::Info, &device, &msg!(fence_confirmed, name));
                        self.board.ended(node, Ok(device));
                        self.on(index);
                        return;
                    }
                    Err(AgentError::Aborted) => return,
                    Err(AgentError::Because(why)) => {
                        log_event(
                            Level::Warning,
                            &device,
                            &msg!(fence_try_failed, name, attempt, tries, why),
                        );
                        last = msg!(labelled, label = device, text = why);
                    }
                }
                if attempt < tries {
                    self.pause((Instant::now() + PAUSE).min(deadline));
                }
                if self.slot.quits() {
                    return;
                }
            }
            // Test a failed device soon, so that the status shows its recovery.
            self.due[index] = Instant::now();
        }
        log_node_event(Level::Error, msg!(fence_failed, name, last));
        self.board.ended(node, Err(last));
        (self.report)(FenceResult { node, request, confirmed: false });
    }

    /// The reason to skip a device whose result would prove nothing. Under `assume-dead`, fencing
    /// is only manual and needs no proof.
    fn skip_reason(&self, index: usize) -> Option<Message> {
        let device = &self.programs[index].device;
        let hollow = device.why_no_proof().filter(|_| self.proves && !device.counts());
        hollow.or_else(|| self.unknown_node[index].clone())
    }

    /// Switches the node off and confirms that it is off.
    fn off(&self, program: &FenceProgram, deadline: Instant) -> Result<(), AgentError> {
        let action = program.fencing_action();
        let ran = self.act(program, action, deadline, FenceAbort::OnQuit);
        if !program.needs_status() {
            return match ran? {
                AgentOutput { end: ChildExit::Exited(0), .. } => Ok(()),
                ran => Err(AgentError::Because(failure(action, &ran))),
            };
        }
        // The following status decides, not the result of the action.
        let mut why = match ran {
            Ok(AgentOutput { end: ChildExit::Exited(0), .. }) => {
                msg!(fence_still_on)
            }
            Ok(ran) => failure(action, &ran),
            Err(AgentError::Because(why)) => why,
            Err(AgentError::Aborted) => return Err(AgentError::Aborted),
        };
        while Instant::now() < deadline {
            let ran = match self.act(program, FenceAction::Status, deadline, FenceAbort::OnQuit) {
                Err(AgentError::Because(_)) => break,
                ran => ran?,
            };
            match FenceProgram::power(ran.end) {
                Some(false) => return Ok(()),
                Some(true) => {}
                None => why = Message::join([why, failure(FenceAction::Status, &ran)], "; "),
            }
            self.pause((Instant::now() + POLL_INTERVAL).min(deadline));
            if self.slot.quits() {
                return Err(AgentError::Aborted);
            }
            if FenceProgram::power(ran.end).is_none() {
                break;
            }
        }
        Err(AgentError::Because(why))
    }

    /// Switches the node on again. A failure does not invalidate the fence.
    fn on(&mut self, index: usize) {
        let program = &self.programs[index];
        if !program.device.on || program.fencing_action() == FenceAction::Reset {
            return;
        }
        let (device, name) = (program.device.name(), &self.name);
        let mut why = Message::default();
        for _ in 0..program.device.tries {
            let deadline = Instant::now() + program.device.timeout;
            match self.act(program, FenceAction::On, deadline, FenceAbort::OnRequest) {
                Ok(AgentOutput { end: ChildExit::Exited(0), .. }) => {
                    log_event(Level::Info, &device, &msg!(fence_switched_on, name));
                    self.due[index] = Instant::now() + program.device.test_every;
                    return;
                }
                Ok(ran) => why = failure(FenceAction::On, &ran),
                Err(AgentError::Because(because)) => why = because,
                Err(AgentError::Aborted) => return,
            }
            if self.slot.quits() || self.slot.waits() {
                break;
            }
            self.pause((Instant::now() + PAUSE).min(deadline));
        }
        log_event(Level::Warning, &device, &msg!(fence_stays_off, name, why));
        self.board.dark(self.node, &why);
    }

    fn test(&mut self, index: usize) {
        let result = match self.monitor(index) {
            Ok(power) => Ok(power),
            Err(AgentError::Because(why)) => Err(why),
            // A fence request has priority; the test is repeated afterwards.
            Err(AgentError::Aborted) => return,
        };
        let program = &self.programs[index];
        let every = program.device.test_every;
        let next = if result.is_ok() { every } else { every.min(TEST_AGAIN) };
        let (device, name) = (program.device.name(), &self.name);
        let before = self.board.tested(self.node, index, result.clone());
        match (&result, before) {
            (Ok(_), Test::Pending) => {
                log_event(Level::Info, &device, &msg!(fence_test_passed, name));
            }
            (Ok(_), Test::Failed(_)) => {
                log_event(Level::Info, &device, &msg!(fence_test_passed_again, name));
            }
            (Err(_), Test::Failed(_)) | (Ok(_), Test::Good) => {}
            (Err(why), _) => log_event(Level::Error, &device, &msg!(fence_test_failed, name, why)),
        }
        self.due[index] = Instant::now() + next;
    }

    /// Runs a self-test. Returns whether the node has power, if the device reports that.
    fn monitor(&mut self, index: usize) -> Result<Option<bool>, AgentError> {
        let program = &self.programs[index];
        let deadline = Instant::now() + program.device.timeout;
        let ran = self.act(program, FenceAction::Monitor, deadline, FenceAbort::Any)?;
        if ran.end != ChildExit::Exited(0) {
            return Err(AgentError::Because(failure(FenceAction::Monitor, &ran)));
        }
        let unknown = program.unknown(&ran.head);
        self.unknown_node[index].clone_from(&unknown);
        if let Some(why) = unknown {
            return Err(AgentError::Because(why));
        }
        let program = &self.programs[index];
        if !program.needs_status() {
            return Ok(None);
        }
        let ran = self.act(program, FenceAction::Status, deadline, FenceAbort::Any)?;
        match FenceProgram::power(ran.end) {
            None => Err(AgentError::Because(failure(FenceAction::Status, &ran))),
            power => Ok(power),
        }
    }

    /// Runs a program until it exits, times out or is aborted.
    fn act(
        &self,
        program: &FenceProgram,
        action: FenceAction,
        deadline: Instant,
        abort: FenceAbort,
    ) -> Result<AgentOutput, AgentError> {
        if let Some(hand) = &program.hand {
            let ran = |code| AgentOutput {
                end: ChildExit::Exited(code),
                head: Vec::new(),
                last: String::new(),
            };
            return match hand.act(action, deadline, &|| self.aborts(abort)) {
                ActionResult::Done(Some(false)) if action == FenceAction::Status => Ok(ran(2)),
                ActionResult::Done(_) => Ok(ran(0)),
                ActionResult::Failed(why) => Err(AgentError::Because(why)),
                ActionResult::Aborted => Err(AgentError::Aborted),
            };
        }
        if let Some(why) = program::device_rejection(&program.device.kind) {
            return Err(AgentError::Because(why));
        }
        let grace = GRACE.min(program.device.timeout / 4);
        let left = deadline.saturating_duration_since(Instant::now());
        let (command, input) = program.command(action, left);
        let started = file_of(&input).and_then(|it| spawn(command, Launch::reading(it)));
        let (mut child, pipe) = started.map_err(|error| {
            AgentError::Because(msg!(fence_action_cannot_run, action = action.word(), error))
        })?;
        let label = format!("fence {} {}", self.name, action.word());
        let quiet = matches!(action, FenceAction::Monitor | FenceAction::Status);
        let level = if quiet { log::Level::Debug } else { log::Level::Info };
        let mut output = ScriptOutput::new(pipe, "fence", label, level);
        let end = child.supervise(&mut output, Some(self.slot.wake.as_fd()), |_, _| {
            self.slot.wake.clear();
            if self.aborts(abort) { Err(AgentError::Aborted) } else { Ok(deadline - grace) }
        });
        if !matches!(end, Ok(Some(_))) {
            // An exit during the grace period does not count as success.
            child.kill(grace);
        }
        let end = end?;
        output.read();
        output.finish();
        let last = output.last().to_owned();
        match end {
            Some(end) => Ok(AgentOutput { end, head: output.head().to_vec(), last }),
            None => {
                let limit = latido_config::format_duration(program.device.timeout);
                let text = if last.is_empty() { msg!(fence_action_no_output) } else { last.into() };
                let word = action.word();
                Err(AgentError::Because(msg!(fence_action_timeout, word, limit, said = text)))
            }
        }
    }

    fn aborts(&self, abort: FenceAbort) -> bool {
        match abort {
            FenceAbort::Any => self.slot.waits() || self.slot.quits(),
            FenceAbort::OnQuit => self.slot.quits(),
            FenceAbort::OnRequest => self.slot.waits(),
        }
    }
}

/// The error message for an unsuccessful program.
fn failure(action: FenceAction, ran: &AgentOutput) -> Message {
    let word = action.word();
    let how = match ran.end {
        ChildExit::Exited(code) => msg!(fence_action_exit_code, word, code),
        ChildExit::Signalled(signal) => msg!(fence_action_signal, word, signal),
    };
    if ran.last.is_empty() { how } else { msg!(labelled, label = how, text = ran.last) }
}
