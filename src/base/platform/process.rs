//! Child processes that cannot disturb the daemon: starting them and waiting for them.
use super::process_tree::{self, Family};
use super::runner::{CapturedOutput, ChildOutput};
use super::user::User;
use super::{launcher, permissions, private_env};
use crate::process_list::{self, ListedProcess};
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::fs::OFlags;
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, kill_process_group};
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::{Duration, Instant};

/// `CLOSE_RANGE_CLOEXEC`.
const CLOSE_RANGE_CLOEXEC: libc::c_uint = 4;
/// The output limit of [`printed_by`], in bytes.
const PRINTED_MAX: usize = 1 << 20;
/// The interval for polling a child's exit on kernels without pidfd (before 5.3).
pub(super) const TICK: Duration = Duration::from_millis(20);

/// An eventfd(2) that wakes a thread waiting in `poll`. It stays readable until it is cleared.
#[derive(Debug)]
pub struct Wake(OwnedFd);

impl Wake {
    /// Creates an eventfd that is not yet readable.
    ///
    /// # Errors
    /// The eventfd cannot be created.
    pub fn new() -> io::Result<Self> {
        Ok(Wake(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?))
    }

    /// Makes the eventfd readable, without blocking or allocating.
    pub fn set(&self) {
        // The write fails only if the counter is at its maximum, and then the eventfd is already
        // readable.
        let _ = rustix::io::write(&self.0, &1u64.to_ne_bytes());
    }

    /// Clears a pending wake-up.
    pub fn clear(&self) {
        let _ = rustix::io::read(&self.0, &mut [0u8; 8]);
    }
}

impl AsFd for Wake {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// The exit status of a child process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChildExit {
    /// The child exited with this code.
    Exited(i32),
    /// The child was killed by this signal.
    Signalled(i32),
}

/// A child's process group, shared with a thread that may have to kill it.
#[derive(Debug, Default)]
pub struct ProcessGroup(AtomicI32);

impl ProcessGroup {
    /// Tracks this child's group.
    pub fn set(&self, child: &Child) {
        self.0.store(child.pid(), Ordering::Release);
    }

    /// Forgets the group. Call it before or immediately after reaping the child.
    pub fn clear(&self) {
        self.0.store(0, Ordering::Release);
    }

    /// Whether a group is tracked.
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Acquire) != 0
    }

    /// Kills the tracked group, if any, without waiting.
    pub fn cut_off(&self) {
        if let Some(group) = Pid::from_raw(self.0.load(Ordering::Acquire)) {
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// A child process that runs in its own session and writes its output to a pipe.
pub struct Child {
    /// `None` if the launcher started it. `pidfd` is then the launcher's reply socket.
    inner: Option<std::process::Child>,
    pid: Pid,
    pidfd: Option<OwnedFd>,
    end: Option<ChildExit>,
}

/// What becomes of a child when the thread that has started it exits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Orphaned {
    /// It is killed, though its descendants are not (PR_SET_PDEATHSIG). Otherwise a dead daemon's
    /// start script could finish after the next daemon has stopped the resource.
    #[default]
    Killed,
    /// It gets SIGTERM.
    Terminated,
    /// It runs on.
    Outlives,
    /// It runs on, and ignores SIGHUP, SIGINT and SIGTERM, which are used to stop daemons. It has
    /// neither an environment nor a standard error.
    Stays,
}

/// Options for starting a child.
#[derive(Debug, Default)]
pub struct Launch<'a> {
    /// The process tree that the child and its descendants join.
    pub family: Option<&'a Family>,
    /// The user to run as; `None` keeps the current one.
    pub user: Option<&'a User>,
    /// The working directory; `None` for `/`.
    pub directory: Option<&'a Path>,
    /// Resource limits as (resource, value); see setrlimit(2).
    pub limits: &'a [(u32, u64)],
    /// What becomes of it without its parent.
    pub orphaned: Orphaned,
    /// Its standard input; `None` is empty.
    pub input: Option<OwnedFd>,
    /// Its standard output; `None` is the pipe that [`spawn`] returns.
    pub output: Option<OwnedFd>,
    /// Its standard error; `None` is that pipe too.
    pub errors: Option<BorrowedFd<'a>>,
}

impl Launch<'_> {
    /// The default options, with this standard input.
    pub fn reading(input: impl Into<OwnedFd>) -> Self {
        Launch { input: Some(input.into()), ..Launch::default() }
    }

    /// The options of a child that [stays](Orphaned::Stays).
    pub fn staying(input: OwnedFd, output: OwnedFd) -> Self {
        Launch { orphaned: Orphaned::Stays, output: Some(output), ..Launch::reading(input) }
    }
}

/// Starts a child in a new session, and returns it with a non-blocking pipe of its output. It
/// inherits no descriptors, signal mask, real-time priority, memory locks or private variables.
///
/// In a companion that has a [`launcher`], that starts it, and applies only the option `input`.
///
/// # Errors
/// The program is missing (`ENOENT`) or not executable (`EACCES`), it would run as root and
/// [`permissions::admit`] rejects it, or an option cannot be applied.
pub fn spawn(command: Command, launch: Launch<'_>) -> io::Result<(Child, OwnedFd)> {
    let Some(launcher) = launcher::connection() else { return spawn_here(command, launch) };
    launcher::launch(launcher, &command, &launch.input.map_or_else(|| file_of(&[]), Ok)?)
}

/// An anonymous file that contains `bytes`. Unlike a pipe, it does not block if a child never reads
/// its input.
///
/// # Errors
/// The file cannot be created or written.
pub fn file_of(bytes: &[u8]) -> io::Result<OwnedFd> {
    use std::io::{Seek, Write};
    let file = rustix::fs::memfd_create(c"input", rustix::fs::MemfdFlags::CLOEXEC)?;
    let mut file = std::fs::File::from(file);
    file.write_all(bytes)?;
    file.rewind()?;
    Ok(file.into())
}

#[allow(unsafe_code)]
fn spawn_here(mut command: Command, launch: Launch<'_>) -> io::Result<(Child, OwnedFd)> {
    let (output, input) = rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?;
    rustix::fs::fcntl_setfl(&output, OFlags::NONBLOCK)?;
    if let Some(user) = launch.user {
        // Lets the user open /dev/stdout. If this fails, changing the user will fail too.
        let _ = std::os::unix::fs::fchown(&output, Some(user.uid), None);
    }
    let errors = launch.errors.unwrap_or(input.as_fd()).try_clone_to_owned()?;
    command.stdin(launch.input.map_or_else(Stdio::null, Stdio::from));
    command.stdout(launch.output.unwrap_or(input)).stderr(errors);
    let stays = launch.orphaned == Orphaned::Stays;
    if stays {
        command.stderr(Stdio::null()).env_clear();
    }
    command.current_dir(launch.directory.unwrap_or(Path::new("/")));
    if launch.user.is_none_or(|user| user.uid == 0) {
        permissions::admit(&mut command)?;
    }
    private_env::VARIABLES.iter().for_each(|name| _ = command.env_remove(name));
    if let Some(mark) = launch.family.and_then(Family::mark) {
        command.env(process_tree::MARK, mark);
    }
    let parent = rustix::process::getpid();
    let procs_file = launch.family.and_then(Family::procs_file);
    let death_signal = match launch.orphaned {
        Orphaned::Killed => Some(Signal::KILL),
        Orphaned::Terminated => Some(Signal::TERM),
        Orphaned::Outlives | Orphaned::Stays => None,
    };
    let end_with_parent = move || -> io::Result<()> {
        let Some(signal) = death_signal else { return Ok(()) };
        rustix::process::set_parent_process_death_signal(Some(signal))?;
        // The parent may have died before the signal was set.
        let alive = rustix::process::getppid() == Some(parent);
        if alive { Ok(()) } else { Err(rustix::io::Errno::SRCH.into()) }
    };
    let user = launch.user.cloned();
    let limits = launch.limits.to_vec();
    let mark = launch.family.and_then(Family::limit);
    let begin = move || {
        end_with_parent()?;
        reset_inherited_state()?;
        for signal in [libc::SIGHUP, libc::SIGINT, libc::SIGTERM].into_iter().filter(|_| stays) {
            // SAFETY: signal(2) is async-signal-safe, and SIG_IGN, which survives exec, runs no
            // handler.
            unsafe { libc::signal(signal, libc::SIG_IGN) };
        }
        procs_file.iter().for_each(|procs_file| process_tree::join(procs_file));
        // If this fails, the process is found by its environment.
        let _ = mark.map(set_limit);
        limits.iter().try_for_each(|limit| set_limit(*limit))?;
        let Some(user) = &user else { return Ok(()) };
        // Change the user last, because the other steps may need privileges. It clears the
        // parent-death signal (prctl(2)), so set that again.
        user.switch_to()?;
        end_with_parent()
    };
    // SAFETY: between fork and exec the closure makes only system calls.
    unsafe { command.pre_exec(begin) };
    // Dropping `command` closes this process's copies of the pipe's write end.
    Ok((Child::new(command.spawn()?), output))
}

/// Sets the soft and hard limit. `u64::MAX` means unlimited.
#[allow(unsafe_code)]
fn set_limit((which, value): (u32, u64)) -> io::Result<()> {
    let limit = libc::rlimit64 { rlim_cur: value, rlim_max: value };
    let none = std::ptr::null_mut::<libc::rlimit64>();
    // SAFETY: `limit` outlives the call, and the pointer for the old limit may be null.
    let result = unsafe { libc::syscall(libc::SYS_prlimit64, 0, which, &limit, none) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// What a program has printed, and how it has ended.
pub struct Printed {
    /// Its exit status.
    pub exit: ChildExit,
    /// What has arrived through the pipe of [`spawn`].
    pub bytes: Vec<u8>,
}

/// Runs a program to its end, never through a launcher. It blocks, so do not call it from the event
/// loop.
///
/// # Errors
/// As [`spawn`]; `TimedOut` after `limit`, and `FileTooLarge` after more than `largest` bytes. The
/// program is then killed.
pub fn output(
    command: Command,
    launch: Launch<'_>,
    limit: Duration,
    largest: usize,
) -> io::Result<Printed> {
    let (mut child, pipe) = spawn_here(command, launch)?;
    let (deadline, mut output) = (Instant::now() + limit, CapturedOutput::head(pipe, largest));
    let check = |output: &CapturedOutput, now| Ok(if output.is_flooded() { now } else { deadline });
    let why = match child.supervise(&mut output, None, check) {
        _ if output.is_flooded() => io::ErrorKind::FileTooLarge,
        Ok(Some(exit)) => return Ok(Printed { exit, bytes: output.into_bytes() }),
        Ok(None) | Err(()) => io::ErrorKind::TimedOut,
    };
    child.kill(Duration::ZERO);
    Err(why.into())
}

/// The text that a program prints, up to 1 MiB; `None` if it or [`output`] fails.
pub fn printed_by(command: Command, limit: Duration) -> Option<String> {
    let Printed { exit, bytes } = output(command, Launch::default(), limit, PRINTED_MAX).ok()?;
    (exit == ChildExit::Exited(0)).then(|| String::from_utf8_lossy(&bytes).into_owned())
}

/// Runs in the child before exec, so it may only make system calls.
#[allow(unsafe_code)]
fn reset_inherited_state() -> io::Result<()> {
    rustix::process::setsid()?;
    // SAFETY: the structures are plain data on the stack and outlive the calls. Descriptors marked
    // close-on-exec stay valid until exec. Errors are harmless: older kernels lack close_range, but
    // all our descriptors are already close-on-exec.
    unsafe {
        let parameter = libc::sched_param { ..std::mem::zeroed() };
        libc::syscall(libc::SYS_sched_setscheduler, 0, libc::SCHED_OTHER, &parameter);
        let mut none: libc::sigset_t = std::mem::zeroed();
        libc::sigemptyset(&mut none);
        libc::sigprocmask(libc::SIG_SETMASK, &none, std::ptr::null_mut());
        for signal in 1..32 {
            libc::signal(signal, libc::SIG_DFL);
        }
        libc::syscall(libc::SYS_close_range, 3, libc::c_uint::MAX, CLOSE_RANGE_CLOEXEC);
    }
    reset_oom_score(c"/proc/self/oom_score_adj");
    Ok(())
}

/// Resets a negative `oom_score_adj`, which Latido's unit sets (`OOMScoreAdjust=`). If a database
/// inherited it, the kernel would kill other processes instead.
fn reset_oom_score(file: &std::ffi::CStr) {
    let flags = OFlags::RDWR | OFlags::CLOEXEC;
    // The score cannot be reset without /proc.
    let Ok(file) = rustix::fs::open(file, flags, rustix::fs::Mode::empty()) else { return };
    let mut score = [0; 8];
    if rustix::io::read(&file, &mut score).is_ok() && score[0] == b'-' {
        let _ = rustix::io::pwrite(&file, b"0\n", 0);
    }
}

impl Child {
    fn new(inner: std::process::Child) -> Child {
        let pid = Pid::from_child(&inner);
        let pidfd = rustix::process::pidfd_open(pid, PidfdFlags::empty()).ok();
        Child { inner: Some(inner), pid, pidfd, end: None }
    }

    /// A child that the launcher started.
    pub(super) fn launched(pid: i32, call: OwnedFd) -> io::Result<Child> {
        let pid = Pid::from_raw(pid.max(0)).ok_or(io::ErrorKind::InvalidData)?;
        Ok(Child { inner: None, pid, pidfd: Some(call), end: None })
    }

    /// The reply socket, if the launcher started this child.
    fn call(&self) -> Option<BorrowedFd<'_>> {
        self.fd().filter(|_| self.inner.is_none())
    }

    /// The child's PID, which is also the id of its process group and session.
    pub fn pid(&self) -> i32 {
        self.pid.as_raw_nonzero().get()
    }

    /// A descriptor that becomes readable when the child exits, or `None` on kernels before 5.3.
    pub fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.pidfd.as_ref().map(AsFd::as_fd)
    }

    /// Reaps the child and returns its exit status, if it has exited.
    pub fn ended(&mut self) -> Option<ChildExit> {
        if let (None, Some(call)) = (self.end, self.call()) {
            self.end = launcher::ended(call);
        } else if let (None, Some(inner)) = (self.end, &mut self.inner) {
            self.end = match inner.try_wait() {
                Ok(None) => None,
                Ok(Some(status)) => Some(match (status.code(), status.signal()) {
                    (Some(code), _) => ChildExit::Exited(code),
                    (None, signal) => ChildExit::Signalled(signal.unwrap_or(0)),
                }),
                // It was reaped elsewhere, for example because SIGCHLD is ignored: the status is
                // lost.
                Err(_) => Some(ChildExit::Signalled(0)),
            };
        }
        self.end
    }

    /// Sends SIGTERM to its process group and session, and SIGKILL after `grace`. Reaps the child,
    /// and returns whether it has exited.
    pub fn kill(&mut self, grace: Duration) -> bool {
        let start = Instant::now();
        if self.ended().is_none() && !grace.is_zero() {
            self.signal_all(Signal::TERM);
            while self.ended().is_none() && start.elapsed() < grace {
                wait_readable(&[self.fd()], Some(TICK));
            }
        }
        // Signal twice, because a process may fork during the first pass.
        for _ in 0..2 {
            self.signal_all(Signal::KILL);
        }
        let start = Instant::now();
        while self.ended().is_none() && start.elapsed() < Duration::from_secs(1) {
            wait_readable(&[self.fd()], Some(TICK));
        }
        self.ended().is_some()
    }

    /// Kills its process group, without searching its session for other groups.
    pub fn kill_group(&self) {
        match self.call() {
            Some(call) => launcher::kill(call),
            None => _ = kill_process_group(self.pid, Signal::KILL),
        }
    }

    /// Signals all process groups in the child's session.
    fn signal_all(&self, signal: Signal) {
        if let Some(call) = self.call() {
            return launcher::kill(call);
        }
        // The id is not reused while a zombie, group or session has it. If the child is reaped and
        // its group is empty, the call fails with ESRCH.
        let _ = kill_process_group(self.pid, signal);
        for pid in session_members(self.pid()) {
            let _ = kill_process(pid, signal);
        }
    }
}

/// The processes of a session.
fn session_members(session: i32) -> Vec<Pid> {
    let all = process_list::has_our_pids().then(ListedProcess::in_all_namespaces);
    let members = all.into_iter().flatten().filter(|it| it.session == session);
    members.filter_map(|it| Pid::from_raw(it.pid)).collect()
}

/// Waits until one of the descriptors is readable or hung up, or until `limit`, if given.
pub fn wait_readable(fds: &[Option<BorrowedFd<'_>>], limit: Option<Duration>) {
    let mut polled: Vec<PollFd<'_>> =
        fds.iter().flatten().map(|fd| PollFd::from_borrowed_fd(*fd, PollFlags::IN)).collect();
    let limit = limit.and_then(|limit| Timespec::try_from(limit).ok());
    // Callers recheck their condition, so EINTR needs no handling.
    let _ = poll(&mut polled, limit.as_ref());
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::io::Read;

    /// Runs a shell command and returns its output.
    fn output_of(script: &str) -> String {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]);
        output_of_command(command)
    }

    fn output_of_command(command: Command) -> String {
        let (mut child, pipe) = spawn(command, Launch::default()).expect("a shell");
        let start = Instant::now();
        while child.ended().is_none() {
            assert!(start.elapsed() < Duration::from_secs(5), "it hangs");
            wait_readable(&[child.fd()], Some(TICK));
        }
        assert_eq!(child.ended(), Some(ChildExit::Exited(0)));
        let mut text = String::new();
        let _ = std::fs::File::from(pipe).read_to_string(&mut text);
        text
    }

    #[test]
    fn children_do_not_inherit_private_variables() {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "env"]).env("NOTIFY_SOCKET", "/run/systemd/notify");
        command.env("LISTEN_FDS", "1").env("LATIDO_NODE", "pi").env("LANG", "es_ES.UTF-8");
        let text = output_of_command(command);
        assert!(text.contains("LATIDO_NODE=pi") && text.contains("LANG=es_ES.UTF-8"), "{text}");
        assert!(!text.contains("NOTIFY_SOCKET") && !text.contains("LISTEN_FDS"), "{text}");
    }

    #[test]
    fn children_do_not_inherit_oom_protection() {
        let temp = TempDir::new();
        let path = temp.path("oom_score_adj");
        let name = std::ffi::CString::new(path.display().to_string()).expect("no zero in it");
        for (before, after) in [("-900\n", "0"), ("500\n", "500"), ("0\n", "0")] {
            std::fs::write(&path, before).expect("written");
            reset_oom_score(&name);
            let now = std::fs::read_to_string(&path).expect("still there");
            assert_eq!(now.lines().next(), Some(after), "{before}");
        }
        assert!(!output_of("cat /proc/self/oom_score_adj").starts_with('-'));
    }

    #[test]
    fn what_a_program_prints_is_read_unless_it_fails_or_hangs() {
        let run = |script: &str, limit| {
            let mut command = Command::new("/bin/sh");
            command.args(["-c", script]);
            printed_by(command, Duration::from_millis(limit))
        };
        assert_eq!(run("echo all well", 5000).as_deref(), Some("all well\n"));
        assert_eq!(run("echo no; exit 1", 5000), None);
        assert_eq!(run("sleep 60", 20), None);
        assert_eq!(run("exec yes", 60_000), None, "without end");
    }

    #[test]
    fn death_by_signal_is_distinguished_from_an_exit() {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "kill -9 $$"]);
        let (mut child, _pipe) = spawn(command, Launch::default()).expect("a shell");
        while child.ended().is_none() {
            wait_readable(&[child.fd()], Some(TICK));
        }
        assert_eq!(child.ended(), Some(ChildExit::Signalled(9)));
        let missing =
            spawn(Command::new("/no/such/program"), Launch::default()).err().expect("refused");
        assert_eq!(missing.kind(), io::ErrorKind::NotFound);
    }

    #[test]
    fn a_wake_up_ends_a_wait_and_is_not_lost() {
        let wake = Wake::new().expect("an eventfd");
        wake.set();
        let start = Instant::now();
        wait_readable(&[Some(wake.as_fd())], Some(Duration::from_secs(5)));
        assert!(start.elapsed() < Duration::from_secs(1));
        wake.clear();
        wait_readable(&[Some(wake.as_fd())], Some(Duration::from_millis(30)));
        assert!(start.elapsed() >= Duration::from_millis(30), "cleared");
    }

    mod as_root {
        use super::*;

        #[test]
        #[allow(unsafe_code)]
        fn children_inherit_neither_priority_nor_blocked_signals() {
            // Let grep read its own masks: a shell blocks signals while it starts programs.
            let status =
                "cut -d' ' -f41 /proc/$$/stat; exec grep -E '^Sig(Blk|Ign)' /proc/self/status";
            let text = std::thread::spawn(move || {
                crate::sched::realtime(1).expect("these tests need root: run them as root");
                // SAFETY: the signal set is plain data on the stack. The calls change only this
                // thread's mask and the disposition of SIGUSR2, which these tests never send.
                unsafe {
                    libc::signal(libc::SIGUSR2, libc::SIG_IGN);
                    let mut all: libc::sigset_t = std::mem::zeroed();
                    libc::sigfillset(&mut all);
                    libc::pthread_sigmask(libc::SIG_SETMASK, &all, std::ptr::null_mut());
                }
                output_of(status)
            })
            .join()
            .expect("no panic");
            let lines: Vec<&str> = text.lines().collect();
            assert_eq!(lines.len(), 3, "{text}");
            assert_eq!(lines[0], "0", "ordinary scheduling");
            assert!(lines[1].ends_with("\t0000000000000000"), "blocked: {text}");
            // Skip signals 32 and above, which the C library manages.
            let ignored =
                lines[2].rsplit('\t').next().and_then(|hex| u64::from_str_radix(hex, 16).ok());
            assert_eq!(ignored.map(|set| set & 0x7fff_ffff), Some(0), "ignored: {text}");
        }
    }
}
