//! Signal delivery through a self-pipe, so that one `poll` can wait for both signals and other
//! events.
//!
//! Handlers are used instead of a signalfd because `exec` resets them. A signalfd requires blocked
//! signals, which would stay blocked in every script that a child starts.
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use rustix::pipe::{PipeFlags, pipe_with};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicI32, Ordering};

/// Requests a clean shutdown.
pub const TERMINATE: i32 = libc::SIGTERM;
/// Ctrl-C: requests a clean shutdown.
pub const INTERRUPT: i32 = libc::SIGINT;
/// Reload the configuration.
pub const HANGUP: i32 = libc::SIGHUP;
/// Restart the engine with another program.
pub const REPLACE: i32 = libc::SIGUSR2;
/// A child has exited.
pub const CHILD: i32 = libc::SIGCHLD;

/// The pipe's write end, used by the handler, or -1 before initialization.
static WRITER: AtomicI32 = AtomicI32::new(-1);

/// A queue of received signals, in order of arrival.
#[derive(Debug)]
pub struct Signals {
    reader: OwnedFd,
}

/// Retries a system call that was interrupted.
///
/// A socket with a timeout fails with `EINTR` after any signal, and after the process was stopped
/// or the machine suspended. `read_exact`, `read_line` and `write_all` retry automatically, but a
/// single `read`, `peek` or `recv` needs this wrapper.
///
/// # Errors
/// Any other error of `call`.
pub fn uninterrupted<T>(mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match call() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}

impl Signals {
    /// Installs process-wide handlers for `signals`, and unblocks them (see [`hold_back_in`]). Call
    /// it once, at start-up.
    pub fn install(signals: &[i32]) -> io::Result<Signals> {
        let (reader, writer) = pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?;
        WRITER.store(writer.as_raw_fd(), Ordering::SeqCst);
        // Leak the write end, because the handler may run at any time.
        std::mem::forget(writer);
        for &signal in signals {
            handle(signal)?;
        }
        mask(libc::SIG_UNBLOCK, signals);
        Ok(Signals { reader })
    }

    /// A queue that is fed from the returned pipe instead of the kernel, one signal number per
    /// byte.
    pub fn from_pipe() -> io::Result<(Signals, OwnedFd)> {
        let (reader, writer) = pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?;
        Ok((Signals { reader }, writer))
    }

    /// Removes and returns the oldest pending signal.
    pub fn take(&self) -> Option<i32> {
        let mut byte = [0u8; 1];
        match rustix::io::retry_on_intr(|| rustix::io::read(&self.reader, &mut byte)) {
            Ok(1) => Some(i32::from(byte[0])),
            Ok(_) | Err(_) => None,
        }
    }
}

impl AsFd for Signals {
    /// Readable when a signal is pending.
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.reader.as_fd()
    }
}

/// Starts the child with `signals` blocked, so that none is lost before it calls
/// [`Signals::install`]. By default, the standard library clears a child's mask.
#[allow(unsafe_code)]
pub fn hold_back_in(command: &mut Command, signals: &'static [i32]) {
    let hold = move || {
        mask(libc::SIG_BLOCK, signals);
        Ok(())
    };
    // SAFETY: between fork and exec the closure calls only what signal-safety(7) allows
    // (sigemptyset, sigaddset, sigprocmask) and allocates nothing.
    unsafe { command.pre_exec(hold) };
}

/// Writes `text` to standard error when Ctrl-C ends this process. The process still dies of the
/// signal, so that a shell ends its script and restores the terminal.
#[allow(unsafe_code)]
pub fn explain_interrupt(text: String) {
    static TEXT: OnceLock<String> = OnceLock::new();
    extern "C" fn explain(signal: libc::c_int) {
        let text = TEXT.get().map_or("", String::as_str);
        // SAFETY: signal-safety(7) allows these calls, and the text is never changed or freed.
        unsafe {
            libc::write(libc::STDERR_FILENO, text.as_ptr().cast(), text.len());
            libc::signal(signal, libc::SIG_DFL);
            libc::raise(signal);
        }
    }
    TEXT.get_or_init(|| text);
    // SAFETY: the handler has the signature that signal(2) expects.
    unsafe {
        if libc::signal(INTERRUPT, explain as *const () as libc::sighandler_t) == libc::SIG_IGN {
            libc::signal(INTERRUPT, libc::SIG_IGN);
        }
    }
}

/// The PID of a child that has exited but has not been reaped.
#[allow(unsafe_code)]
pub fn ended_child() -> Option<i32> {
    let options = libc::WEXITED | libc::WNOHANG | libc::WNOWAIT;
    // SAFETY: waitid writes only to `info`, and `si_pid` is a valid member for the events it
    // reports. If no child has exited, WNOHANG leaves `si_pid` zero.
    let pid = unsafe {
        let mut info: libc::siginfo_t = std::mem::zeroed();
        if libc::waitid(libc::P_ALL, 0, &mut info, options) != 0 {
            return None;
        }
        info.si_pid()
    };
    (pid > 0).then_some(pid)
}

#[allow(unsafe_code)]
fn mask(how: libc::c_int, signals: &[i32]) {
    // SAFETY: `set` is initialised by sigemptyset before it is read; pthread_sigmask only reads it.
    unsafe {
        let mut set: libc::sigset_t = std::mem::zeroed();
        libc::sigemptyset(&mut set);
        for &signal in signals {
            libc::sigaddset(&mut set, signal);
        }
        libc::pthread_sigmask(how, &set, std::ptr::null_mut());
    }
}

#[allow(unsafe_code)]
fn handle(signal: i32) -> io::Result<()> {
    // SAFETY: the structure is fully initialised; `on_signal` does only what signal-safety(7)
    // allows.
    let result = unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = on_signal as *const () as libc::sighandler_t;
        action.sa_flags = libc::SA_RESTART | libc::SA_NOCLDSTOP;
        libc::sigemptyset(&mut action.sa_mask);
        libc::sigaction(signal, &action, std::ptr::null_mut())
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[allow(unsafe_code)]
extern "C" fn on_signal(signal: libc::c_int) {
    let byte = signal as u8;
    // SAFETY: write(2) is async-signal-safe and reads one byte from this stack. errno is restored,
    // because the interrupted code may be about to read it.
    unsafe {
        let errno = libc::__errno_location();
        let before = *errno;
        libc::write(WRITER.load(Ordering::SeqCst), (&raw const byte).cast(), 1);
        *errno = before;
    }
}
