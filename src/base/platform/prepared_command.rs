//! Commands that are prepared in advance, so that running them does not allocate.
use super::private_env;
use super::process::ChildExit;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, kill_process_group, waitpid};
use std::ffi::{CString, c_char};
use std::os::unix::ffi::OsStringExt;
use std::{io, ptr};

/// A program with its arguments and environment, ready to be run.
pub struct Prepared {
    // Owns the strings that the pointers refer to.
    _words: Vec<CString>,
    arguments: Vec<*const c_char>,
    environment: Vec<*const c_char>,
}

// SAFETY: the pointers refer to the heap buffers of `_words`, which are never changed and live as
// long as this struct.
#[allow(unsafe_code)]
unsafe impl Send for Prepared {}

impl Prepared {
    /// Prepares `command`, a full path with arguments. It gets this process's environment, plus
    /// `added`, minus the variables that are private to the daemon.
    ///
    /// # Errors
    /// The command is empty or contains a NUL byte, or a user other than root can change the
    /// program.
    pub fn new(command: &[String], added: &[(&str, &str)]) -> io::Result<Prepared> {
        let zero = |_| io::Error::from(io::ErrorKind::InvalidInput);
        let (program, args) = command.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        // `Command` would substitute a placeholder for a name with a NUL byte, instead of failing.
        CString::new(program.as_str()).map_err(zero)?;
        let mut start = super::user_program::command(program);
        // Accept a missing program here: running it then exits with 127.
        if let Err(error) = super::permissions::admit(start.args(args))
            && error.get_ref().is_some()
        {
            return Err(error);
        }
        let path = start.get_envs().find_map(|(_, value)| Some(("PATH", value?.to_str()?)));
        let added = &[added, path.as_slice()].concat();
        let start = std::iter::once(start.get_program()).chain(start.get_args());
        let mut words = Vec::new();
        for word in start {
            words.push(CString::new(word.as_encoded_bytes()).map_err(zero)?);
        }
        let count = words.len();
        for (name, value) in std::env::vars_os() {
            let private = private_env::VARIABLES.iter().any(|known| name == *known);
            if private || added.iter().any(|(added, _)| name == *added) {
                continue;
            }
            let line = [name.into_vec(), value.into_vec()].join(&b'=');
            words.push(CString::new(line).map_err(zero)?);
        }
        for (name, value) in added {
            words.push(CString::new(format!("{name}={value}")).map_err(zero)?);
        }
        let pointers = |words: &[CString]| -> Vec<*const c_char> {
            words.iter().map(|word| word.as_ptr()).chain([ptr::null()]).collect()
        };
        let (arguments, environment) = words.split_at(count);
        let (arguments, environment) = (pointers(arguments), pointers(environment));
        Ok(Prepared { _words: words, arguments, environment })
    }

    /// Runs the command in a new session. It inherits only the standard streams, and outlives this
    /// process.
    ///
    /// # Errors
    /// fork(2) fails. If exec fails, the child exits with code 127.
    #[allow(unsafe_code)]
    pub fn run(&self) -> io::Result<RunningCommand> {
        let program = self.arguments.first().copied().unwrap_or(ptr::null());
        // SAFETY: the child makes only async-signal-safe system calls until it execs or exits. All
        // pointers refer to prepared memory, of which the child has a copy.
        let pid = unsafe {
            match libc::fork() {
                0 => {
                    libc::setsid();
                    let mut none: libc::sigset_t = std::mem::zeroed();
                    libc::sigemptyset(&mut none);
                    libc::sigprocmask(libc::SIG_SETMASK, &none, ptr::null_mut());
                    for signal in 1..32 {
                        libc::signal(signal, libc::SIG_DFL);
                    }
                    libc::syscall(libc::SYS_close_range, 3, libc::c_uint::MAX, 0);
                    libc::execve(program, self.arguments.as_ptr(), self.environment.as_ptr());
                    libc::_exit(127)
                }
                pid => pid,
            }
        };
        match Pid::from_raw(pid) {
            Some(pid) if !pid.is_init() && pid.as_raw_nonzero().get() > 0 => {
                Ok(RunningCommand(pid))
            }
            _ => Err(io::Error::last_os_error()),
        }
    }
}

/// A running command.
pub struct RunningCommand(Pid);

impl RunningCommand {
    /// Its exit status, if it has exited.
    pub fn ended(&self) -> Option<ChildExit> {
        match waitpid(Some(self.0), WaitOptions::NOHANG) {
            Ok(None) => None,
            Ok(Some((_, status))) => {
                Some(match (status.exit_status(), status.terminating_signal()) {
                    (Some(code), _) => ChildExit::Exited(code),
                    (None, signal) => ChildExit::Signalled(signal.unwrap_or(0)),
                })
            }
            // It was reaped elsewhere, for example because SIGCHLD is ignored: the status is lost.
            Err(_) => Some(ChildExit::Signalled(0)),
        }
    }

    /// Kills it and its process group. Do not call this after it has been reaped.
    pub fn kill(&self) {
        // Kill the process too: its group exists only after it has called setsid.
        let _ = kill_process_group(self.0, Signal::KILL);
        let _ = kill_process(self.0, Signal::KILL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::wait_for;
    use std::time::Duration;

    fn end_of(running: &RunningCommand) -> ChildExit {
        wait_for(Duration::from_secs(10), "it has ended", || running.ended())
    }

    fn shell(script: &str) -> Prepared {
        let words = ["/bin/sh", "-c", script].map(str::to_owned);
        Prepared::new(&words, &[("LATIDO_ACTION", "reset")]).expect("prepared")
    }

    #[test]
    fn it_runs_as_often_as_wanted_and_its_end_is_seen() {
        let prepared = shell("test \"$LATIDO_ACTION\" = reset && exit 7");
        for _ in 0..2 {
            assert_eq!(end_of(&prepared.run().expect("a process")), ChildExit::Exited(7));
        }
        let hanging = shell("sleep 60").run().expect("a process");
        hanging.kill();
        assert_eq!(end_of(&hanging), ChildExit::Signalled(9));
    }

    #[test]
    fn a_missing_program_shows_in_the_exit_code() {
        let missing = Prepared::new(&["/no/such/program".to_owned()], &[]).expect("prepared");
        assert_eq!(end_of(&missing.run().expect("a process")), ChildExit::Exited(127));
        assert!(Prepared::new(&[], &[]).is_err());
    }
}
