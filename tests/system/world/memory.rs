//! The memory mappings of a process. See proc_pid_smaps(5).
use std::fs;

/// One mapping. Sizes are in KiB.
#[derive(Debug, Default)]
pub struct MemoryMapping {
    /// The file, a name such as `[heap]`, or nothing.
    pub name: String,
    pub size: u64,
    pub resident: u64,
    pub is_locked: bool,
}

/// The mappings of a process, without the kernel's own pages, which cannot be locked or swapped.
pub fn mappings(pid: i32) -> Vec<MemoryMapping> {
    let smaps = fs::read_to_string(format!("/proc/{pid}/smaps")).expect("it runs");
    let (mut found, mut next) = (Vec::new(), MemoryMapping::default());
    for line in smaps.lines() {
        let words: Vec<&str> = line.split_whitespace().collect();
        match words[0] {
            "Size:" => next.size = words[1].parse().expect("a number"),
            "Rss:" => next.resident = words[1].parse().expect("a number"),
            "VmFlags:" => {
                next.is_locked = words.contains(&"lo");
                let is_special = ["io", "pf", "de", "mm"].iter().any(|flag| words.contains(flag));
                let is_kernels = is_special || ["[vsyscall]", "[vectors]"].contains(&&*next.name);
                found.extend(Some(std::mem::take(&mut next)).filter(|_| !is_kernels));
            }
            key if key.ends_with(':') => {}
            _ => next.name = words[5..].join(" "),
        }
    }
    found
}

/// Asserts that no page of a process can be swapped out or dropped.
#[track_caller]
pub fn assert_all_locked(pid: i32) {
    let unlocked = mappings(pid).into_iter().filter(|it| !it.is_locked && it.resident > 0);
    let unlocked = Vec::from_iter(unlocked);
    assert!(unlocked.is_empty(), "not locked: {unlocked:#?}");
}
