//! A child process that is restarted after it exits: a companion, or a `[[program]]`.
//!
//! These methods allocate and may block, so the event loop must not call them.
use crate::output::ScriptOutput;
use crate::process::{Child, ChildExit};
use latido_messages::{Message, msg};
use rustix::fd::BorrowedFd;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

/// How long to wait before a restart. Each restart takes the back-off one step further.
#[derive(Clone, Copy)]
pub struct RespawnPolicy {
    /// The pause at each step.
    pub pause: fn(u32) -> Duration,
    /// The step if the very first run fails early.
    pub first_step: u32,
    /// A run of this length resets the back-off to step 0.
    pub stable_after: Duration,
    /// A child that prints nothing for this long is killed.
    pub silence: Option<Duration>,
}

/// The process, if it is running, and its back-off.
pub struct SupervisedChild {
    policy: RespawnPolicy,
    step: u32,
    start_at: Instant,
    run: Option<ActiveRun>,
}

struct ActiveRun {
    child: Child,
    output: ScriptOutput,
    started: Instant,
    last_output: Instant,
}

/// A run that has ended.
pub struct FinishedRun {
    /// `None` if it was killed.
    pub exit: Option<ChildExit>,
    /// How long it has lasted.
    pub uptime: Duration,
    /// The last line of its output, or empty.
    pub last_line: String,
}

/// What [`SupervisedChild::poll`] has found.
#[derive(Default)]
pub struct ChildNews {
    /// It has printed something.
    pub has_output: bool,
    /// It has exited, or was silent for too long.
    pub ended: Option<FinishedRun>,
}

impl FinishedRun {
    /// Appends the last line, which is usually the program's own error message.
    pub fn explain(&self, how: Message) -> Message {
        match self.last_line.as_str() {
            "" => how,
            text => msg!(labelled, label = how, text),
        }
    }
}

/// The command `latido SUBCOMMAND`, whose words are separated by spaces.
pub fn own_command(subcommand: &str) -> Command {
    // Use /proc/self/exe, not the program's path: an upgrade may have replaced that file.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("latido").args(subcommand.split(' '));
    command
}

impl SupervisedChild {
    /// A child whose first start is due.
    pub fn new(policy: RespawnPolicy) -> SupervisedChild {
        SupervisedChild { policy, step: policy.first_step, start_at: Instant::now(), run: None }
    }

    /// When to start it; `None` while it is running.
    pub fn start_at(&self) -> Option<Instant> {
        self.run.is_none().then_some(self.start_at)
    }

    /// Whether it is time to start it.
    pub fn is_due(&self) -> bool {
        self.start_at().is_some_and(|at| at <= Instant::now())
    }

    /// Whether it was started, and has not been reaped.
    pub fn is_running(&self) -> bool {
        self.run.is_some()
    }

    /// From when the current run counts as stable.
    pub fn stable_at(&self) -> Option<Instant> {
        Some(self.run.as_ref()?.started + self.policy.stable_after)
    }

    /// Takes over a process that has just been spawned.
    pub fn started(&mut self, child: Child, output: ScriptOutput) {
        let now = Instant::now();
        self.run = Some(ActiveRun { child, output, started: now, last_output: now });
    }

    /// Readable after an exit. `None` also on kernels before 5.3.
    pub fn exit_fd(&self) -> Option<BorrowedFd<'_>> {
        self.run.as_ref()?.child.fd()
    }

    /// Readable when it has printed something.
    pub fn output_fd(&self) -> Option<BorrowedFd<'_>> {
        self.run.as_ref()?.output.fd()
    }

    /// When it must be started, or would have been silent for too long.
    pub fn deadline(&self) -> Option<Instant> {
        self.start_at().or_else(|| Some(self.run.as_ref()?.last_output + self.policy.silence?))
    }

    /// Logs its output, and ends the run if the process has exited or is silent.
    pub fn poll(&mut self) -> ChildNews {
        let waiting = self.output_fd().and_then(|pipe| rustix::io::ioctl_fionread(pipe).ok());
        let has_output = waiting.is_some_and(|bytes| bytes > 0);
        let Some(run) = &mut self.run else { return ChildNews::default() };
        run.output.read();
        if has_output {
            run.last_output = Instant::now();
        }
        let is_silent = self.policy.silence.is_some_and(|limit| run.last_output.elapsed() >= limit);
        let ended = match run.child.ended() {
            Some(exit) => self.finish(Some(exit)),
            None if is_silent => self.kill(),
            None => None,
        };
        ChildNews { has_output, ended }
    }

    /// The last record in its output, if that is read [with records](ScriptOutput::with_records).
    pub fn record(&self) -> &[u8] {
        self.run.as_ref().map_or(&[], |run| run.output.record())
    }

    /// Kills the process with its descendants, if it is running.
    pub fn kill(&mut self) -> Option<FinishedRun> {
        self.run.as_mut()?.child.kill(Duration::ZERO);
        self.finish(None)
    }

    fn finish(&mut self, exit: Option<ChildExit>) -> Option<FinishedRun> {
        let ActiveRun { mut output, started, .. } = self.run.take()?;
        output.read();
        output.finish();
        Some(FinishedRun { exit, uptime: started.elapsed(), last_line: output.last().to_owned() })
    }

    /// Resets the back-off if a run was long enough, and returns whether it was.
    pub fn reset_if_stable(&mut self, uptime: Duration) -> bool {
        let is_stable = uptime >= self.policy.stable_after;
        if is_stable {
            self.step = 0;
        }
        is_stable
    }

    /// The step that the next [`back_off`](Self::back_off) uses.
    pub fn step(&self) -> u32 {
        self.step
    }

    /// Schedules the next start after a failure. Returns the pause.
    pub fn back_off(&mut self) -> Duration {
        let pause = (self.policy.pause)(self.step);
        self.step = self.step.saturating_add(1);
        self.start_in(pause);
        pause
    }

    /// Schedules the next start without counting a failure.
    pub fn start_in(&mut self, pause: Duration) {
        self.start_at = Instant::now() + pause;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_reaped_or_killed_and_its_last_line_is_kept() {
        const MINUTE: Duration = Duration::from_secs(60);
        let policy = RespawnPolicy {
            pause: |step| MINUTE * step,
            first_step: 1,
            stable_after: MINUTE,
            silence: None,
        };
        let start = |script| {
            let (mut command, mut supervised) =
                (Command::new("/bin/sh"), SupervisedChild::new(policy));
            command.args(["-c", script]);
            assert!(supervised.is_due());
            let (child, pipe) =
                crate::process::spawn(command, Default::default()).expect("a shell");
            supervised
                .started(child, ScriptOutput::new(pipe, "test", String::new(), log::Level::Debug));
            supervised
        };
        let mut child = start("echo first; printf broken; exit 3");
        let run = latido_testing::wait_for(MINUTE, "its exit", || child.poll().ended);
        assert_eq!((run.exit, run.last_line.as_str()), (Some(ChildExit::Exited(3)), "broken"));
        assert_eq!([child.back_off(), child.back_off()], [MINUTE, 2 * MINUTE]);
        assert!(!child.is_due() && !child.is_running());

        let mut child = start("exec sleep 60");
        assert!(child.poll().ended.is_none() && !child.is_due());
        child.policy.silence = Some(Duration::ZERO);
        assert!(child.poll().ended.is_some_and(|run| run.exit.is_none()) && !child.is_running());
    }
}
