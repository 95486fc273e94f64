//! A child process that is restarted after it exits: a companion, or a `[[program]]`.
//!
//! These methods allocate and may block, so the event loop must not call them.
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit};
use rustix::fd::BorrowedFd;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

/// How long to wait before a restart. Each restart takes the back-off one step further.
#[derive(Clone, Copy)]
pub(crate) struct RespawnPolicy {
    /// The pause at each step.
    pub(crate) pause: fn(u32) -> Duration,
    /// The step if the very first run fails early.
    pub(crate) first_step: u32,
    /// A run of this length resets the back-off to step 0.
    pub(crate) stable_after: Duration,
}

/// The process, if it is running, and its back-off.
pub(crate) struct SupervisedChild {
    policy: RespawnPolicy,
    step: u32,
    start_at: Instant,
    run: Option<ActiveRun>,
}

struct ActiveRun {
    child: Child,
    output: ScriptOutput,
    started: Instant,
}

/// A run that has ended.
pub(crate) struct FinishedRun {
    pub(crate) uptime: Duration,
    /// The last line of its output, or empty.
    pub(crate) last_line: String,
}

impl FinishedRun {
    /// Appends the last line, which is usually the program's own error message.
    pub(crate) fn explain(&self, how: Message) -> Message {
        match self.last_line.as_str() {
            "" => how,
            text => msg!(labelled, label = how, text),
        }
    }
}

/// The command `latido SUBCOMMAND`, whose words are separated by spaces.
pub(crate) fn own_command(subcommand: &str) -> Command {
    // Use /proc/self/exe, not the program's path: an upgrade may have replaced that file.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("latido").args(subcommand.split(' '));
    command
}

impl SupervisedChild {
    /// A child whose first start is due.
    pub(crate) fn new(policy: RespawnPolicy) -> SupervisedChild {
        SupervisedChild { policy, step: policy.first_step, start_at: Instant::now(), run: None }
    }

    /// When to start it; `None` while it is running.
    pub(crate) fn start_at(&self) -> Option<Instant> {
        self.run.is_none().then_some(self.start_at)
    }

    pub(crate) fn is_due(&self) -> bool {
        self.start_at().is_some_and(|at| at <= Instant::now())
    }

    pub(crate) fn is_running(&self) -> bool {
        self.run.is_some()
    }

    /// From when the current run counts as stable.
    pub(crate) fn stable_at(&self) -> Option<Instant> {
        Some(self.run.as_ref()?.started + self.policy.stable_after)
    }

    /// Takes over a process that has just been spawned.
    pub(crate) fn started(&mut self, child: Child, output: ScriptOutput) {
        self.run = Some(ActiveRun { child, output, started: Instant::now() });
    }

    /// Readable after an exit. `None` also on kernels before 5.3.
    pub(crate) fn exit_fd(&self) -> Option<BorrowedFd<'_>> {
        self.run.as_ref()?.child.fd()
    }

    pub(crate) fn output_fd(&self) -> Option<BorrowedFd<'_>> {
        self.run.as_ref()?.output.fd()
    }

    /// Logs its output. Returns whether there was any.
    pub(crate) fn read_output(&mut self) -> bool {
        let waiting = self.output_fd().and_then(|pipe| rustix::io::ioctl_fionread(pipe).ok());
        self.run.iter_mut().for_each(|run| run.output.read());
        waiting.is_some_and(|bytes| bytes > 0)
    }

    /// The last record in its output, if that is read [with records](ScriptOutput::with_records).
    pub(crate) fn record(&self) -> &[u8] {
        self.run.as_ref().map_or(&[], |run| run.output.record())
    }

    /// Ends the run if the process has exited.
    pub(crate) fn reap(&mut self) -> Option<(ChildExit, FinishedRun)> {
        Some((self.run.as_mut()?.child.ended()?, self.finish()?))
    }

    /// Kills the process with its descendants, if it is running.
    pub(crate) fn kill(&mut self) -> Option<FinishedRun> {
        self.run.as_mut()?.child.kill(Duration::ZERO);
        self.finish()
    }

    fn finish(&mut self) -> Option<FinishedRun> {
        let ActiveRun { mut output, started, .. } = self.run.take()?;
        output.read();
        output.finish();
        Some(FinishedRun { uptime: started.elapsed(), last_line: output.last().to_owned() })
    }

    /// Resets the back-off if a run was long enough, and returns whether it was.
    pub(crate) fn reset_if_stable(&mut self, uptime: Duration) -> bool {
        let is_stable = uptime >= self.policy.stable_after;
        if is_stable {
            self.step = 0;
        }
        is_stable
    }

    /// The step that the next [`back_off`](Self::back_off) uses.
    pub(crate) fn step(&self) -> u32 {
        self.step
    }

    /// Schedules the next start after a failure. Returns the pause.
    pub(crate) fn back_off(&mut self) -> Duration {
        let pause = (self.policy.pause)(self.step);
        self.step = self.step.saturating_add(1);
        self.start_in(pause);
        pause
    }

    /// Schedules the next start without counting a failure.
    pub(crate) fn start_in(&mut self, pause: Duration) {
        self.start_at = Instant::now() + pause;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_reaped_or_killed_and_its_last_line_is_kept() {
        const MINUTE: Duration = Duration::from_secs(60);
        let policy =
            RespawnPolicy { pause: |step| MINUTE * step, first_step: 1, stable_after: MINUTE };
        let start = |script| {
            let (mut command, mut supervised) =
                (Command::new("/bin/sh"), SupervisedChild::new(policy));
            command.args(["-c", script]);
            assert!(supervised.is_due());
            let (child, pipe) = latido_platform::process::spawn(command).expect("a shell");
            supervised
                .started(child, ScriptOutput::new(pipe, "test", String::new(), log::Level::Debug));
            supervised
        };
        let mut child = start("echo first; printf broken; exit 3");
        let (exit, run) = latido_testing::wait_for(MINUTE, "its exit", || child.reap());
        assert_eq!((exit, run.last_line.as_str()), (ChildExit::Exited(3), "broken"));
        assert_eq!([child.back_off(), child.back_off()], [MINUTE, 2 * MINUTE]);
        assert!(!child.is_due() && !child.is_running());

        let mut child = start("exec sleep 60");
        assert!(child.reap().is_none() && !child.is_due());
        assert!(child.kill().is_some() && !child.is_running());
    }
}
