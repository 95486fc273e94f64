//! Small state files that the engine writes for the commands.
use super::RuntimeDir;
use latido_config::{Durability, StateFile};
use rustix::fd::OwnedFd;
use rustix::process::{Pid, PidfdFlags, pidfd_open};
use std::io;
use std::path::{Path, PathBuf};

const SUPERVISOR: &str = "supervisor";
const NOT_STOPPED: &str = "not-stopped";
const UNCOPIED: &str = "uncopied-";

impl RuntimeDir {
    /// Records the supervisor's PID, for [`supervisor`]. Not for the real-time loop.
    ///
    /// # Errors
    /// The file cannot be written, or there is no such process.
    pub fn note_supervisor(&self, pid: u32) -> io::Result<()> {
        let started = start_time(pid).ok_or(io::ErrorKind::NotFound)?;
        note(self.path(), SUPERVISOR).write(&format!("{pid} {started}\n"))
    }

    /// Records what the engine leaves running, one line each, for [`not_stopped`]. An empty list
    /// removes the file. Not for the real-time loop.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn note_not_stopped(&self, lines: &[String]) -> io::Result<()> {
        let file = note(self.path(), NOT_STOPPED);
        if lines.is_empty() { file.remove() } else { file.write(&(lines.join("\n") + "\n")) }
    }
}

/// A world-readable file in the runtime directory.
pub(super) fn note(dir: &Path, name: &str) -> StateFile<String> {
    StateFile::text(dir.join(name), 0o644, Durability::Process)
}

/// The PID and a pidfd of the last engine's supervisor, if it is still running.
pub fn supervisor(dir: &Path) -> Option<(u32, OwnedFd)> {
    let text = note(dir, SUPERVISOR).load()?;
    let (pid, started) = text.trim().split_once(' ')?;
    let (pid, started): (u32, u64) = (pid.parse().ok()?, started.parse().ok()?);
    let process = pidfd_open(Pid::from_raw(i32::try_from(pid).ok()?)?, PidfdFlags::empty()).ok()?;
    // Check after opening the pidfd, because the PID may have been reused.
    (start_time(pid) == Some(started)).then_some((pid, process))
}

/// The resources that the last engine in `dir` could not stop, one line each.
pub fn not_stopped(dir: &Path) -> Vec<String> {
    note(dir, NOT_STOPPED).load().unwrap_or_default().lines().map(str::to_owned).collect()
}

/// The file that lists what was not copied to the peers when a group last stopped here.
pub fn uncopied_file(dir: &Path, group: &str) -> PathBuf {
    dir.join(format!("{UNCOPIED}{}", group.replace('/', "_")))
}

/// Reads and removes a group's `uncopied_file`.
pub fn take_uncopied(dir: &Path, group: &str) -> Option<String> {
    let file = uncopied_file(dir, group);
    std::fs::read_to_string(&file).ok().inspect(|_| _ = std::fs::remove_file(file))
}

/// A process's start time in clock ticks since boot (proc_pid_stat(5), field 22), or `None` if it
/// has exited.
pub(super) fn start_time(pid: u32) -> Option<u64> {
    let stat = latido_platform::process_list::stat(pid.try_into().ok()?)?;
    (!matches!(stat.state, 'Z' | 'X')).then_some(stat.starttime)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn a_recycled_process_number_is_not_the_supervisor() {
        let scratch = TempDir::new();
        let runtime = RuntimeDir::open(&scratch).expect("runtime");
        assert!(supervisor(&scratch).is_none());
        runtime.note_supervisor(std::process::id()).expect("noted");
        let (pid, _) = supervisor(&scratch).expect("this process");
        assert_eq!(pid, std::process::id());
        std::fs::write(scratch.join(SUPERVISOR), format!("{pid} 1\n")).expect("write");
        assert!(supervisor(&scratch).is_none());
        assert!(runtime.note_supervisor(u32::MAX).is_err());
    }

    #[test]
    fn what_was_not_stopped_is_read_back_and_forgotten() {
        let scratch = TempDir::new();
        let runtime = RuntimeDir::open(&scratch).expect("runtime");
        runtime.note_not_stopped(&["web: blocked".into()]).expect("noted");
        assert_eq!(not_stopped(&scratch), ["web: blocked"]);
        runtime.note_not_stopped(&[]).expect("forgotten");
        runtime.note_not_stopped(&[]).expect("nothing to forget");
        assert!(not_stopped(&scratch).is_empty());
    }

    #[test]
    fn a_removed_directory_is_made_again_and_locked() {
        let scratch = TempDir::new();
        let dir = scratch.join("run");
        let first = RuntimeDir::open(&dir).expect("runtime");
        let mut second = first.share().expect("shared");
        assert!(!second.restore().expect("nothing to do"));
        std::fs::remove_dir_all(&dir).expect("removed");
        assert!(second.restore().expect("made again"));
        assert!(crate::run_dir::is_locked(&dir));
        assert!(!second.restore().expect("nothing to do"));
    }
}
