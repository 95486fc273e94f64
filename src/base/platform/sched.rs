//! Real-time scheduling, which keeps system load from delaying heartbeats.
//!
//! A heartbeat delayed by the scheduler or by swapping makes a node look dead. If the kernel
//! refuses a step, the daemon continues and logs how to fix it.
pub use super::memory::{STACK_BYTES, give_back_stack, prefault_stack};
pub use super::memory::{finish_start_up, lock_memory, memory_lock_lapse};
use latido_messages::{Message, msg};
use rustix::io::Errno;

/// The error for a request that the kernel refused. The request had no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SchedError {
    /// A description of the request, such as `real-time priority 50`.
    pub what: String,
    /// The kernel's error.
    pub why: Errno,
    /// The suggested fix.
    pub fix: String,
    message: Message,
}

impl SchedError {
    pub(super) fn new(what: Message, why: Errno, fix: Message) -> SchedError {
        let message = msg!(sched_refused, what, why = why.to_string(), fix);
        SchedError { what: what.into(), why, fix: fix.into(), message }
    }

    /// What was refused, why, and the fix.
    pub fn message(&self) -> &Message {
        &self.message
    }
}

impl std::fmt::Display for SchedError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.message.fmt(f)
    }
}

impl std::error::Error for SchedError {}

/// Switches the calling thread to `SCHED_RR` at `priority`, from 1 (lowest) to 99. See sched(7).
///
/// Its later threads and children get ordinary scheduling (`SCHED_RESET_ON_FORK`), so that a
/// resource script cannot starve the machine.
pub fn realtime(priority: u8) -> Result<(), SchedError> {
    set_round_robin(0, priority).map_err(|why| {
        let fix = match why {
            Errno::INVAL => msg!(sched_priority_range),
            _ => msg!(sched_priority_fix),
        };
        SchedError::new(msg!(sched_priority, priority), why, fix)
    })
}

/// Gives the calling thread ordinary scheduling.
pub fn ordinary() {
    // Every thread may give up its real-time priority, so there is no error to handle.
    let _ = set(0, libc::SCHED_OTHER | libc::SCHED_RESET_ON_FORK, 0);
}

/// Sets the real-time priority of any thread by its id; `None` selects ordinary scheduling.
///
/// # Errors
/// `PERM` for another user's process without CAP_SYS_NICE, or `SRCH` if the thread does not exist.
pub fn lend(thread: u32, priority: Option<u8>) -> Result<(), Errno> {
    let thread = libc::pid_t::try_from(thread).map_err(|_| Errno::SRCH)?;
    match priority {
        Some(priority) => set_round_robin(thread, priority),
        None => set(thread, libc::SCHED_OTHER, 0),
    }
}

/// Gives all threads of a process this priority to speed up its exit. Even a killed thread must be
/// scheduled before it is gone.
pub fn hurry(process: u32, priority: u8) {
    let tasks = std::fs::read_dir(format!("/proc/{process}/task"));
    for task in tasks.into_iter().flatten().flatten() {
        if let Some(thread) = task.file_name().to_str().and_then(|name| name.parse().ok()) {
            // Ignore errors, because the thread may already have exited.
            let _ = lend(thread, Some(priority));
        }
    }
}

/// Runs `start` so that the threads and processes it creates inherit this thread's real-time
/// priority. To raise their own priority, they would first have to be scheduled.
pub fn inherited<T>(start: impl FnOnce() -> T) -> T {
    let Some(priority) = own() else { return start() };
    // If this fails, they start with ordinary scheduling.
    let _ = set(0, libc::SCHED_RR, priority);
    let started = start();
    let _ = set_round_robin(0, priority);
    started
}

/// Stops a process that was started through [`inherited`] from passing its priority on.
pub fn keep_for_myself() {
    if let Some(priority) = own() {
        // The thread already has this priority, so this is permitted.
        let _ = set_round_robin(0, priority);
    }
}

/// The calling thread's real-time priority, if it has one.
#[allow(unsafe_code)]
pub fn own() -> Option<u8> {
    let mut parameters = SchedParam { priority: 0 };
    // SAFETY: the kernel fills a `struct sched_param` that lives until the call returns.
    unsafe { libc::syscall(libc::SYS_sched_getparam, 0, &raw mut parameters) };
    // Ordinary threads have priority 0.
    u8::try_from(parameters.priority).ok().filter(|priority| *priority > 0)
}

/// The kernel's `struct sched_param`, which is smaller than musl's.
#[repr(C)]
struct SchedParam {
    priority: libc::c_int,
}

fn set_round_robin(thread: libc::pid_t, priority: u8) -> Result<(), Errno> {
    set(thread, libc::SCHED_RR | libc::SCHED_RESET_ON_FORK, priority)
}

/// Uses the raw system call, because musl's wrapper always fails with ENOSYS. Thread 0 is the
/// caller.
#[allow(unsafe_code)]
fn set(thread: libc::pid_t, policy: libc::c_int, priority: u8) -> Result<(), Errno> {
    let parameters = SchedParam { priority: libc::c_int::from(priority) };
    // SAFETY: the pointer refers to a `struct sched_param` that has the kernel's layout and
    // outlives the call.
    let result = unsafe {
        libc::syscall(libc::SYS_sched_setscheduler, thread, policy, &raw const parameters)
    };
    if result == 0 {
        return Ok(());
    }
    let code = std::io::Error::last_os_error().raw_os_error();
    Err(Errno::from_raw_os_error(code.unwrap_or(libc::EPERM)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The policy and priority of the calling thread, as the kernel shows them: proc(5) `stat`,
    /// fields 41 and 40.
    fn scheduling() -> (u32, u32) {
        let stat = std::fs::read_to_string("/proc/thread-self/stat").expect("procfs");
        let fields: Vec<_> = stat.rsplit(") ").next().expect("fields").split(' ').collect();
        (fields[38].parse().expect("policy"), fields[37].parse().expect("priority"))
    }

    #[test]
    fn real_time_is_for_this_thread_and_not_for_its_children() {
        std::thread::spawn(|| match realtime(7) {
            Ok(()) => {
                assert_eq!(scheduling(), (2, 7), "SCHED_RR at 7");
                let child = std::thread::spawn(scheduling).join().expect("child");
                assert_eq!(child, (0, 0), "ordinary");
            }
            Err(refused) => {
                assert_eq!(refused.why, Errno::PERM);
                assert_eq!(scheduling(), (0, 0), "nothing changed");
                assert!(refused.to_string().contains("CAP_SYS_NICE"), "{refused}");
            }
        })
        .join()
        .expect("thread");
    }

    #[test]
    fn a_priority_out_of_range_names_the_range() {
        for priority in [0, 100] {
            let refused = realtime(priority).expect_err("out of range");
            assert_eq!(refused.why, Errno::INVAL);
            assert!(refused.to_string().contains("1 to 99"), "{refused}");
        }
    }
}
