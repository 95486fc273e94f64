//! Checks that run external programs: Nagios-style plug-ins and `curl`.
use crate::connect;
use crate::outcome::{CheckError, CheckLimit, CheckResult, bad, excerpt, not_run};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::permissions::reject_untrusted_command;
use latido_platform::process::{Child, ChildExit, Launch, spawn};
use latido_platform::user::User;
use latido_platform::user_program;
use rustix::fd::{AsFd, OwnedFd};
use rustix::io::Errno;
use std::io::{self, BufRead, Read};
use std::process::Command;
use std::time::Duration;

/// A running program and its output. Dropping it kills the program and all processes that it
/// started in its session.
pub(super) struct CheckProcess {
    child: Child,
    pipe: OwnedFd,
    limit: CheckLimit,
}

impl CheckProcess {
    /// Starts the program, as `user` if given.
    pub(super) fn start(
        mut command: Command,
        user: Option<&User>,
        limit: CheckLimit,
    ) -> io::Result<CheckProcess> {
        let user = user.filter(|user| user.uid != rustix::process::geteuid().as_raw());
        if let Some(user) = user {
            command.envs(user.environment());
        }
        let (child, pipe) = spawn(command, Launch { user, ..Launch::default() })?;
        Ok(CheckProcess { child, pipe, limit })
    }

    /// Waits for the program to exit; kills it on timeout.
    fn end(&mut self) -> Result<ChildExit, CheckError> {
        let end = self.child.run_until(self.limit.deadline(), Duration::ZERO, &mut ());
        end.map_or_else(|| self.limit.timed_out(), Ok)
    }
}

impl Read for CheckProcess {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut read = || match rustix::io::read(&self.pipe, &mut *buffer) {
            Err(Errno::AGAIN | Errno::INTR) => None,
            result => Some(result.map_err(io::Error::from)),
        };
        let check = |(): &(), _| read().map_or(Ok(self.limit.deadline()), Err);
        match self.child.supervise(&mut (), Some(self.pipe.as_fd()), check) {
            Err(result) => result,
            // The program has exited. Do not wait for the pipe, which its children may keep open.
            Ok(Some(_)) => read().unwrap_or(Ok(0)),
            Ok(None) => Err(io::ErrorKind::TimedOut.into()),
        }
    }
}

impl Drop for CheckProcess {
    fn drop(&mut self) {
        if self.child.ended().is_none() {
            self.child.kill(Duration::ZERO);
        }
    }
}

/// Runs a plug-in, as `user` if given. Exit code 0 passes. Exit code 1 (warning) also passes unless
/// `strict` is set.
pub(super) fn check(
    command: &[String],
    strict: bool,
    user: Option<&User>,
    limit: CheckLimit,
) -> CheckResult {
    let Some((program, arguments)) = command.split_first() else {
        return not_run(msg!(answer_no_program));
    };
    let is_root = user.map_or_else(|| rustix::process::geteuid().as_raw(), |user| user.uid) == 0;
    if is_root && let Err(why) = reject_untrusted_command(command) {
        return not_run(Message::join([program.into(), why], " "));
    }
    let mut plugin = user_program::command(program);
    plugin.args(arguments);
    let running = match CheckProcess::start(plugin, user, limit) {
        Ok(running) => running,
        Err(error) => {
            return not_run(match user {
                Some(user) => msg!(answer_cannot_run_as, program, user = user.name, error),
                None => msg!(answer_cannot_run, program, error),
            });
        }
    };
    let mut output = connect::reader(running);
    let first = connect::line(&mut output).map_err(|error| limit.failure(&error))?;
    let summary = excerpt(&first.unwrap_or_default());
    // Read and discard the rest so that the program can exit.
    loop {
        match output.fill_buf().map(<[u8]>::len) {
            Ok(0) => break,
            Ok(length) => output.consume(length),
            Err(error) => return Err(limit.failure(&error)),
        }
    }
    let with =
        |exit| if summary.is_empty() { exit } else { msg!(answer_with_exit, said = summary, exit) };
    match output.get_mut().end()? {
        ChildExit::Exited(0) => Ok(summary.into()),
        ChildExit::Exited(1) if !strict => {
            Ok(msg!(answer_warning, answer = with(msg!(answer_exit_warning))))
        }
        ChildExit::Exited(code) => bad(with(msg!(answer_exit, code))),
        ChildExit::Signalled(signal) => bad(msg!(answer_killed, signal)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::wait_for;
    use std::time::Instant;

    fn run_check(script: &str, limit: Duration) -> CheckResult {
        let command = ["/bin/sh", "-c", script].map(str::to_owned);
        crate::mock::english(check(&command, false, None, CheckLimit::within(limit)))
    }

    #[test]
    fn the_exit_code_counts_and_the_first_line_is_the_text() {
        let soon = Duration::from_secs(20);
        assert_eq!(run_check("echo OK - fine; echo more", soon).as_deref(), Ok("OK - fine"));
        assert_eq!(
            run_check("echo WARNING - hot; exit 1", soon).as_deref(),
            Ok("WARNING - hot (exit code 1: warning, treated as success)")
        );
        assert_eq!(run_check("echo CRITICAL; exit 2", soon), bad("CRITICAL (exit code 2)"));
        assert_eq!(run_check("exit 3", soon), bad("exit code 3"));
        assert_eq!(run_check("kill -9 $$", soon), bad("killed by signal 9"));
        assert!(run_check("yes | head -c 10000000", soon).is_ok());
        let started = Instant::now();
        assert_eq!(run_check("echo fine; sleep 5 &", soon).as_deref(), Ok("fine"));
        assert!(started.elapsed() < Duration::from_secs(5), "whoever keeps the output open");
        let missing = check(&["/nowhere".to_owned()], false, None, CheckLimit::within(soon));
        assert!(matches!(missing, Err(CheckError::NotRun(_))), "{missing:?}");
    }

    #[test]
    fn a_hung_program_is_killed_with_its_children() {
        let mark = format!("6{}", std::process::id());
        let started = Instant::now();
        let script = format!("sleep {mark} & sleep {mark}");
        let answer = run_check(&script, Duration::from_millis(300));
        assert_eq!(answer, bad("no response within 300ms"));
        assert!(started.elapsed() < Duration::from_secs(20));
        let runs = || {
            let all = std::fs::read_dir("/proc").expect("procfs").flatten();
            let lines = all.filter_map(|one| std::fs::read(one.path().join("cmdline")).ok());
            lines.filter(|line| line.starts_with(format!("sleep\0{mark}").as_bytes())).count()
        };
        wait_for(Duration::from_secs(20), "all have ended", || (runs() == 0).then_some(()));
    }
}
