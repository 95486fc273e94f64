//! Restriction of a process's file system access to what it is to read: landlock(7), Linux 5.13.
use rustix::fd::{AsRawFd, FromRawFd, OwnedFd};
use rustix::fs::{FileType, Mode, OFlags, fstat, open};
use std::io;
use std::path::Path;

const EXECUTE: u64 = 1 << 0;
const READ_FILE: u64 = 1 << 2;
const READ_DIR: u64 = 1 << 3;
/// Everything that the first version knows: besides these three, all ways to write, to make and to
/// remove.
const EVERYTHING: u64 = (1 << 13) - 1;
/// Known from the third version on.
const TRUNCATE: u64 = 1 << 14;
/// Asks for the version instead of making anything.
const VERSION: u32 = 1;
/// A rule about what is below a directory.
const PATH_BENEATH: u32 = 1;

/// `struct landlock_ruleset_attr`, as the first version has it.
#[repr(C)]
struct Ruleset {
    handled: u64,
}

/// `struct landlock_path_beneath_attr`.
#[repr(C, packed)]
struct PathBeneath {
    allowed: u64,
    parent: i32,
}

/// From now on the calling thread, and the program that it becomes, can open only what is in these
/// directories, and these files: to read and to run them. Those that are not there are left out.
///
/// # Errors
/// [`io::ErrorKind::Unsupported`]: the kernel does not have it, or it is switched off.
#[allow(unsafe_code)]
pub fn read_only(paths: &[&Path]) -> io::Result<()> {
    let none = std::ptr::null::<Ruleset>();
    // SAFETY: with this flag the kernel reads nothing, and returns a number.
    let version =
        unsafe { libc::syscall(libc::SYS_landlock_create_ruleset, none, 0usize, VERSION) };
    if version < 1 {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let handled = EVERYTHING | if version >= 3 { TRUNCATE } else { 0 };
    let ruleset = Ruleset { handled };
    let size = size_of::<Ruleset>();
    // SAFETY: the structure is plain data of this size, and outlives the call.
    let made = unsafe { libc::syscall(libc::SYS_landlock_create_ruleset, &ruleset, size, 0u32) };
    let made = i32::try_from(made).ok().filter(|made| *made >= 0);
    let made = made.ok_or_else(io::Error::last_os_error)?;
    // SAFETY: the kernel has just made this descriptor, for us alone.
    let rules = unsafe { OwnedFd::from_raw_fd(made) };
    for path in paths {
        let Ok(place) = open(*path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()) else {
            continue;
        };
        let is_dir = FileType::from_raw_mode(fstat(&place)?.st_mode) == FileType::Directory;
        let allowed = EXECUTE | READ_FILE | if is_dir { READ_DIR } else { 0 };
        let rule = PathBeneath { allowed, parent: place.as_raw_fd() };
        // SAFETY: the structure is plain data of the kind that is named, and outlives the call;
        // both descriptors are open.
        let added =
            unsafe { libc::syscall(libc::SYS_landlock_add_rule, made, PATH_BENEATH, &rule, 0u32) };
        if added != 0 {
            return Err(io::Error::last_os_error());
        }
    }
    rustix::thread::set_no_new_privs(true)?;
    // SAFETY: the descriptor is open; no memory is read.
    let done = unsafe { libc::syscall(libc::SYS_landlock_restrict_self, rules.as_raw_fd(), 0u32) };
    if done == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn what_is_not_named_cannot_be_opened_even_through_a_link() {
        let dir = std::env::temp_dir().join(format!("latido-landlock-{}", std::process::id()));
        let (inside, outside) = (dir.join("inside"), dir.join("outside"));
        fs::create_dir_all(&inside).expect("a directory");
        fs::write(&outside, "secret").expect("written");
        fs::write(inside.join("page"), "hello").expect("written");
        std::os::unix::fs::symlink(&outside, inside.join("link")).expect("a link");
        // Only the thread is confined.
        let seen = std::thread::spawn(move || match read_only(&[&inside, Path::new("/none")]) {
            Err(error) => Err(error.kind()),
            Ok(()) => Ok([
                fs::read(inside.join("page")).is_ok(),
                fs::read_dir(&inside).is_ok(),
                fs::read(inside.join("link")).is_ok(),
                fs::write(inside.join("page"), "changed").is_ok(),
                fs::remove_file(inside.join("page")).is_ok(),
            ]),
        });
        let seen = seen.join().expect("no panic");
        fs::remove_dir_all(&dir).expect("removed");
        // A kernel without it says so.
        if seen != Err(io::ErrorKind::Unsupported) {
            assert_eq!(seen, Ok([true, true, false, false, false]));
        }
    }
}
