//! Locked memory: heartbeats must not wait for a disk or for the swap device.
use super::sched::SchedError;
use latido_messages::msg;
use rustix::io::Errno;
use rustix::mm::{Advice, MlockAllFlags};
use rustix::param::page_size;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::ops::Range;

/// Keeps everything that the process uses in memory; mlock(2). Call it when all threads run and
/// everything is allocated.
///
/// The whole program is read in: when the disk is what failed, the code that takes over must not
/// come from it. The unused part of each stack is locked only once it is used.
/// Memory mapped later is not locked (no `MCL_FUTURE`): under a limit, every later allocation could
/// fail, and the engine allocates nothing anyway.
pub fn lock_memory() -> Result<(), SchedError> {
    // The soft limit is often below the hard one; where neither may be raised, mlockall decides.
    let limit = getrlimit(Resource::Memlock);
    let unlimited = Rlimit { current: None, maximum: None };
    if setrlimit(Resource::Memlock, unlimited).is_err() {
        let raised = Rlimit { current: limit.maximum, maximum: limit.maximum };
        // A refusal changes nothing and is seen below.
        let _ = setrlimit(Resource::Memlock, raised);
    }
    let locked = match rustix::mm::mlockall(MlockAllFlags::CURRENT | MlockAllFlags::ONFAULT) {
        Ok(()) => {
            read_in_all_but(&super::thread::unused());
            Ok(())
        }
        // Before Linux 4.4: the stacks are kept whole.
        Err(Errno::INVAL) => rustix::mm::mlockall(MlockAllFlags::CURRENT),
        Err(why) => Err(why),
    };
    locked.map_err(|why| {
        let limit = getrlimit(Resource::Memlock).current;
        let limit = limit.map_or("unlimited".into(), |bytes| format!("{} KiB", bytes / 1024));
        SchedError::new(msg!(sched_memory_lock), why, msg!(sched_memory_lock_fix, limit))
    })
}

/// Reads in and keeps whatever is mapped, but for these parts.
#[allow(unsafe_code)]
fn read_in_all_but(parts: &[Range<usize>]) {
    // Without procfs pages are kept as they are used.
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    let page = page_size();
    for mapping in maps.lines().filter_map(mapping) {
        for part in without(mapping, parts, page) {
            let at = std::ptr::with_exposed_provenance_mut(part.start);
            // SAFETY: locking changes nothing that the program can see. A range that is gone by now
            // is refused, and so is what is no memory (the kernel's own pages): as with mlockall,
            // that is no fault.
            let _ = unsafe { rustix::mm::mlock(at, part.len()) };
        }
    }
}

/// The addresses of a line of `/proc/self/maps`, if they may be read; proc(5).
fn mapping(line: &str) -> Option<Range<usize>> {
    let mut words = line.split(' ');
    let (from, to) = words.next()?.split_once('-')?;
    let readable = words.next()?.starts_with('r');
    let address = |digits| usize::from_str_radix(digits, 16).ok();
    readable.then_some(address(from)?..address(to)?)
}

/// What is left of `whole` without these parts; a page that is only partly in one stays.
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

/// What [`give_back_stack`] leaves at least.
const KEPT_LEAST: usize = 32 * 1024;

/// Touches the calling thread's stack 64 KiB deep, so that growing into it later causes no page
/// fault. Before [`lock_memory`], which then keeps it.
#[inline(never)]
pub fn prefault_stack() {
    let mut pages = [0u8; STACK_BYTES];
    // Without this the compiler sees that nobody reads the array, and drops it.
    std::hint::black_box(&mut pages);
}

/// Gives back what a start has used of the main thread's stack, but for the next `kept` bytes, at
/// least 32 KiB: for a program that builds much at first and then stays in one loop. What was
/// [locked](lock_memory) there would be kept for ever. A page that is needed again is empty, and is
/// kept from then on. For other threads it does nothing: where their stacks end, no mapping tells.
#[allow(unsafe_code)]
#[inline(never)]
pub fn give_back_stack(kept: usize) {
    if rustix::thread::gettid() != rustix::process::getpid() {
        return;
    }
    let kept = kept.max(KEPT_LEAST);
    // In a frame of its own, which lies below those of all callers.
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
    // SAFETY: this is the main thread, whose stack is a mapping of its own. These whole pages of it
    // lie `kept` bytes below this function's frame, which is not part of a caller's: nobody has
    // anything there.
    //
    // Before Linux 5.18 it is refused: then the pages stay as they are.
    let _ = unsafe { rustix::mm::madvise(at, len, Advice::LinuxDontneedLocked) };
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A figure of this process's memory; proc_pid_status(5).
    fn kilobytes(field: &str) -> usize {
        let status = std::fs::read_to_string("/proc/self/status").expect("procfs");
        let line = status.lines().find_map(|line| line.strip_prefix(field)).expect(field);
        line.trim().trim_end_matches(" kB").parse().expect("a number")
    }

    /// The size of the program's file, which may be read in as a whole, in kB.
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

        /// Whether this is the process of its own that the test has started for itself: a lock
        /// holds for all threads, and for as long as they live.
        fn is_alone(test: &str) -> bool {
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
            if !is_alone("what_is_reserved_is_locked_but_no_unused_stack") {
                return;
            }
            const ROOMY: usize = 8 << 20;
            let (tell, told) = std::sync::mpsc::channel();
            let _waits = crate::thread::start("roomy", ROOMY, move || {
                tell.send(()).expect("somebody listens");
                std::thread::park();
            });
            told.recv().expect("it runs");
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
        fn a_refusal_names_the_limit() {
            if !is_alone("a_refusal_names_the_limit") {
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
