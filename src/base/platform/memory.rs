//! Memory locking, which keeps paging and swapping from delaying heartbeats.
use super::sched::SchedError;
use latido_messages::msg;
use rustix::io::Errno;
use rustix::mm::{Advice, MapFlags, MlockAllFlags, ProtFlags};
use rustix::param::page_size;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};

/// Whether memory is locked under a limit, so that new mappings need [`lock_new_memory`].
static IS_LIMITED: AtomicBool = AtomicBool::new(false);
/// The error number of the last [`lock_new_memory`]; 0 if it succeeded.
static OVER_LIMIT: AtomicI32 = AtomicI32::new(0);

/// Locks the process's memory (mlock(2)).
///
/// The whole executable is faulted in, so that a takeover works even if the disk has failed. Unused
/// stack and later mappings are locked on first use. If `RLIMIT_MEMLOCK` limits the process, later
/// mappings are locked only when a thread starts or the status is read, because `MCL_FUTURE` would
/// make allocations fail at the limit.
pub fn lock_memory() -> Result<(), SchedError> {
    // Raise the limit as far as permitted: the soft limit is often below the hard one.
    let limit = getrlimit(Resource::Memlock);
    let unlimited = Rlimit { current: None, maximum: None };
    if setrlimit(Resource::Memlock, unlimited).is_err() {
        let raised = Rlimit { current: limit.maximum, maximum: limit.maximum };
        // If this fails and it matters, mlockall reports it.
        let _ = setrlimit(Resource::Memlock, raised);
    }
    let is_limited = is_limited();
    let future = if is_limited { MlockAllFlags::empty() } else { MlockAllFlags::FUTURE };
    lock_mappings(future).map_err(refusal)?;
    IS_LIMITED.store(is_limited, Ordering::Release);
    lock_all_except(&super::thread::unused());
    Ok(())
}

/// Releases the stack that start-up has used, and locks what it has mapped since [`lock_memory`].
pub fn finish_start_up() {
    give_back_stack(STACK_BYTES);
    lock_new_memory();
}

/// Locks what was mapped since [`lock_memory`], where the kernel does not. [`memory_lock_lapse`]
/// reports a failure.
pub(super) fn lock_new_memory() {
    if IS_LIMITED.load(Ordering::Acquire) {
        let error = lock_mappings(MlockAllFlags::empty()).err();
        OVER_LIMIT.store(error.map_or(0, Errno::raw_os_error), Ordering::Release);
    }
}

/// Locks what the heap has gained, and returns why some memory is not locked although
/// [`lock_memory`] succeeded: the process has outgrown its limit.
pub fn memory_lock_lapse() -> Option<SchedError> {
    lock_new_memory();
    let error = OVER_LIMIT.load(Ordering::Acquire);
    (error != 0).then(|| refusal(Errno::from_raw_os_error(error)))
}

/// Locks the pages that are in use, and the other pages of their mappings on first use.
fn lock_mappings(more: MlockAllFlags) -> Result<(), Errno> {
    let flags = MlockAllFlags::CURRENT | more;
    match rustix::mm::mlockall(flags | MlockAllFlags::ONFAULT) {
        // Kernels before 4.4 lack `MCL_ONFAULT`, so whole stacks are locked.
        Err(Errno::INVAL) => rustix::mm::mlockall(flags),
        result => result,
    }
}

/// Whether `RLIMIT_MEMLOCK` limits this process. `CAP_IPC_LOCK` lifts the limit, but not in a user
/// namespace, so this asks the kernel for more than the limit.
#[allow(unsafe_code)]
fn is_limited() -> bool {
    let Some(limit) = getrlimit(Resource::Memlock).current else { return false };
    let len = usize::try_from(limit).unwrap_or(usize::MAX).saturating_add(page_size());
    let flags = MapFlags::PRIVATE | MapFlags::NORESERVE | MapFlags::LOCKED;
    // SAFETY: the kernel chooses an unused address. The mapping is inaccessible, takes no memory,
    // and is removed at once.
    unsafe {
        rustix::mm::mmap_anonymous(std::ptr::null_mut(), len, ProtFlags::empty(), flags)
            .and_then(|at| rustix::mm::munmap(at, len))
            .is_err()
    }
}

fn refusal(why: Errno) -> SchedError {
    let limit = getrlimit(Resource::Memlock).current;
    let limit = limit.map_or("unlimited".into(), |bytes| format!("{} KiB", bytes / 1024));
    SchedError::new(msg!(sched_memory_lock), why, msg!(sched_memory_lock_fix, limit))
}

/// Faults in and locks all readable mappings except `parts`.
#[allow(unsafe_code)]
fn lock_all_except(parts: &[Range<usize>]) {
    // Without procfs, pages are only locked on first use.
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    let page = page_size();
    for mapping in maps.lines().filter_map(mapping) {
        for part in without(mapping, parts, page) {
            let at = std::ptr::with_exposed_provenance_mut(part.start);
            // SAFETY: locking does not change memory contents. It fails harmlessly on ranges that
            // have been unmapped and on the kernel's special pages.
            let _ = unsafe { rustix::mm::mlock(at, part.len()) };
        }
    }
}

/// The address range in a line of `/proc/self/maps`, if the mapping is readable; proc(5).
fn mapping(line: &str) -> Option<Range<usize>> {
    let mut words = line.split(' ');
    let (from, to) = words.next()?.split_once('-')?;
    let readable = words.next()?.starts_with('r');
    let address = |digits| usize::from_str_radix(digits, 16).ok();
    readable.then_some(address(from)?..address(to)?)
}

/// Subtracts `parts` from `whole`, keeping pages that are only partly covered.
fn without(whole: Range<usize>, parts: &[Range<usize>], page: usize) -> Vec<Range<usize>> {
    let inside = |part: &Range<usize>| {
        let from = part.start.max(whole.start).next_multiple_of(page);
        let to = part.end.min(whole.end) / page * page;
        (from < to).then_some(from..to)
    };
    let mut parts: Vec<_> = parts.iter().filter_map(inside).collect();
    parts.sort_by_key(|part| part.start);
    let ends = parts.iter().map(|part| part.start).chain([whole.end]);
    let starts = [whole.start].into_iter().chain(parts.iter().map(|part| part.end));
    starts.zip(ends).map(|(from, to)| from..to).filter(|left| !left.is_empty()).collect()
}

/// Bytes of stack that [`prefault_stack`] touches.
pub const STACK_BYTES: usize = 64 * 1024;

/// The minimum that [`give_back_stack`] keeps.
const KEPT_MIN: usize = 32 * 1024;

/// Touches 64 KiB of the calling thread's stack to avoid page faults later. Call it before
/// [`lock_memory`].
#[inline(never)]
pub fn prefault_stack() {
    let mut pages = [0u8; STACK_BYTES];
    // Keeps the compiler from optimizing the array away.
    std::hint::black_box(&mut pages);
}

/// Releases the main thread's stack beyond the next `kept` bytes (at least 32 KiB). Call it after a
/// stack-heavy start-up, whose pages would otherwise stay [locked](lock_memory). A released page is
/// locked again on its next use. Does nothing on other threads, whose stack bounds cannot be read
/// from the mappings.
#[allow(unsafe_code)]
#[inline(never)]
pub fn give_back_stack(kept: usize) {
    if rustix::thread::gettid() != rustix::process::getpid() {
        return;
    }
    let kept = kept.max(KEPT_MIN);
    // This function is never inlined, so its frame is below those of all callers.
    let here = 0u8;
    let here = std::ptr::from_ref(&here).addr();
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    let Some(stack) = maps.lines().filter_map(mapping).find(|stack| stack.contains(&here)) else {
        return;
    };
    let page = page_size();
    let end = here.saturating_sub(kept) / page * page;
    let Some(len) = end.checked_sub(stack.start).filter(|len| *len > 0) else { return };
    let at = std::ptr::with_exposed_provenance_mut(stack.start);
    // SAFETY: the main thread's stack is a separate mapping. These whole pages are at least `kept`
    // bytes below the current frame, so they hold no live data.
    //
    // This fails harmlessly before Linux 5.18.
    let _ = unsafe { rustix::mm::madvise(at, len, Advice::LinuxDontneedLocked) };
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads one of this process's memory statistics from proc_pid_status(5).
    fn kilobytes(field: &str) -> usize {
        let status = std::fs::read_to_string("/proc/self/status").expect("procfs");
        let line = status.lines().find_map(|line| line.strip_prefix(field)).expect(field);
        line.trim().trim_end_matches(" kB").parse().expect("a number")
    }

    /// The size of the executable in kB. All of it may be paged in.
    fn program() -> usize {
        let file = std::env::current_exe().and_then(std::fs::metadata).expect("this program");
        usize::try_from(file.len() / 1024).expect("small")
    }

    #[test]
    fn parts_are_left_out_by_whole_pages() {
        let left = |parts: &[(usize, usize)]| {
            let parts: Vec<_> = parts.iter().map(|(from, to)| *from..*to).collect();
            let left = without(100..200, &parts, 10);
            left.into_iter().map(|part| (part.start, part.end)).collect::<Vec<_>>()
        };
        assert_eq!(left(&[]), [(100, 200)]);
        assert_eq!(left(&[(0, 90), (210, 300)]), [(100, 200)]);
        assert_eq!(left(&[(121, 149)]), [(100, 130), (140, 200)]);
        assert_eq!(left(&[(160, 180), (90, 120)]), [(120, 160), (180, 200)]);
        assert_eq!(left(&[(0, 300)]), []);
        assert_eq!(mapping("1000-2000 r--p 0 0:0 0 /x"), Some(0x1000..0x2000));
        assert_eq!(mapping("1000-2000 ---p 0 0:0 0"), None);
    }

    mod as_root {
        use super::*;

        /// Reruns `test` in a child process, because locking affects all threads. Returns true in
        /// the child.
        fn run_in_child(test: &str) -> bool {
            const ASKED: &str = "LATIDO_TEST_LOCK_MEMORY";
            if std::env::var_os(ASKED).is_some() {
                return true;
            }
            let child = std::process::Command::new(std::env::current_exe().expect("this program"))
                .args(["--exact", &format!("memory::tests::as_root::{test}"), "--nocapture"])
                .env(ASKED, "1")
                .output()
                .expect("starts");
            assert!(child.status.success(), "{}", String::from_utf8_lossy(&child.stderr));
            assert!(String::from_utf8_lossy(&child.stdout).contains("1 passed"));
            false
        }

        #[test]
        fn what_is_reserved_is_locked_but_no_unused_stack() {
            if !run_in_child("what_is_reserved_is_locked_but_no_unused_stack") {
                return;
            }
            const ROOMY: usize = 8 << 20;
            let (sender, receiver) = std::sync::mpsc::channel();
            let _waits = crate::thread::start("roomy", ROOMY, move || {
                sender.send(()).expect("somebody listens");
                std::thread::park();
            });
            receiver.recv().expect("it runs");
            let reserved: Vec<u8> = Vec::with_capacity(ROOMY);
            prefault_stack();
            let before = kilobytes("VmRSS:");
            lock_memory().expect("this test needs CAP_IPC_LOCK");
            let more = kilobytes("VmRSS:").saturating_sub(before);
            let (least, most) = (ROOMY / 1024, ROOMY / 1024 * 3 / 2);
            assert!(more >= least, "what is reserved is there: {more} kB more");
            assert!(more < most + program(), "the stack that nobody uses is not: {more} kB more");
            drop(reserved);
            assert!(kilobytes("VmLck:") > 1000, "only {} kB are locked", kilobytes("VmLck:"));
        }

        #[test]
        fn later_memory_is_locked_without_a_limit() {
            if !run_in_child("later_memory_is_locked_without_a_limit") {
                return;
            }
            lock_memory().expect("this test needs CAP_IPC_LOCK");
            let before = kilobytes("VmLck:");
            let later = std::hint::black_box(vec![1u8; 64 << 20]);
            assert!(kilobytes("VmLck:") >= before + later.len() / 1024);
        }

        #[test]
        fn outgrowing_the_limit_is_reported_and_fails_no_allocation() {
            if !run_in_child("outgrowing_the_limit_is_reported_and_fails_no_allocation") {
                return;
            }
            let limit = Rlimit { current: Some(64 << 10), maximum: Some(64 << 10) };
            setrlimit(Resource::Memlock, limit).expect("a lower limit");
            assert!(!is_limited(), "this test needs CAP_IPC_LOCK");
            IS_LIMITED.store(true, Ordering::Release);
            let run_thread = || crate::thread::start("later", 1 << 20, || ()).map(|it| it.join());
            run_thread().expect("starts").expect("ends");
            assert!(kilobytes("VmLck:") > 1000 && memory_lock_lapse().is_none());
            let nobody = rustix::process::Uid::from_raw(65534);
            rustix::thread::set_thread_uid(nobody).expect("this test needs root");
            assert!(is_limited());
            run_thread().expect("starts").expect("ends");
            assert!(memory_lock_lapse().expect("over the limit").to_string().contains("64 KiB"));
        }

        #[test]
        fn a_refusal_names_the_limit() {
            if !run_in_child("a_refusal_names_the_limit") {
                return;
            }
            let limit = Rlimit { current: Some(64 << 10), maximum: Some(64 << 10) };
            setrlimit(Resource::Memlock, limit).expect("a lower limit");
            let nobody = rustix::process::Uid::from_raw(65534);
            rustix::thread::set_thread_uid(nobody).expect("this test needs root");
            let text = lock_memory().expect_err("no right to").to_string();
            assert!(text.contains("CAP_IPC_LOCK") && text.contains("64 KiB"), "{text}");
            assert_eq!(kilobytes("VmLck:"), 0, "nothing changed");
        }
    }
}
