//! The permission check for programs that run as root: nobody else may be able to change them.
//!
//! [`crate::process`] applies it to every child that runs as root. Code that spawns a [`Command`]
//! directly must call [`admit`] first.
use super::user_program;
use latido_messages::{Message, msg};
use rustix::process::{getegid, geteuid};
use std::ffi::{OsStr, OsString};
use std::fs::{self, Metadata};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const GROUP_MAY_WRITE: u32 = 0o020;
const ALL_MAY_WRITE: u32 = 0o002;
const STICKY: u32 = 0o1000;
/// The kernel's limits on symbolic links in a path, and on nested `#!` interpreters.
const LINKS_MAX: usize = 40;
const INTERPRETERS_MAX: usize = 5;
/// The overflow UID, shown for owners that are unmapped in a user namespace (user_namespaces(7)).
const UNMAPPED: u32 = 65534;
/// The names, without version suffix, of programs whose first argument is a script.
const INTERPRETERS: [&str; 9] =
    ["sh", "ash", "bash", "dash", "perl", "php", "python", "ruby", "node"];
/// Interpreter options that take a value, by their last letter, as in `-eo pipefail`.
const TAKE_A_VALUE: &[u8] = b"oOWXdI";
/// Programs that run another command as the same user.
const WRAPPERS: [&str; 10] =
    ["env", "nice", "ionice", "nohup", "setsid", "timeout", "chrt", "taskset", "stdbuf", "flock"];
/// The running executable, even if its file was replaced or deleted.
const THIS_PROGRAM: &str = "/proc/self/exe";
/// The search path if `PATH` is not set.
const USUAL_PATH: &str = "/usr/local/bin:/usr/bin:/bin";

/// Rejects a program, or a file that names programs, if a user other than root can modify it. The
/// check covers the file, its ancestor directories, symlinks in its path, and the interpreter in
/// its `#!` line. A non-root process also trusts its own user. A missing file passes.
///
/// # Errors
/// A message that names who can modify which file, and the command that fixes the permissions.
pub fn reject_untrusted(path: &Path) -> Result<(), Message> {
    let mut next = Some(path.to_owned());
    for _ in 0..INTERPRETERS_MAX {
        let Some(path) = next.filter(|path| path.exists()) else { break };
        check_path(&path)?;
        next = interpreter(&path);
    }
    Ok(())
}

/// Applies [`reject_untrusted`] to a command line. Checks the program, which may be a name in
/// `PATH`, and any script passed to an interpreter such as `sh`, even through a wrapper such as
/// `env`.
///
/// # Errors
/// As [`reject_untrusted`].
pub fn reject_untrusted_command(words: &[impl AsRef<OsStr>]) -> Result<(), Message> {
    reject_untrusted_command_in(words, Path::new("/"))
}

/// Like [`reject_untrusted_command`], for a command that starts in `dir`.
///
/// # Errors
/// As [`reject_untrusted`].
pub fn reject_untrusted_command_in(words: &[impl AsRef<OsStr>], dir: &Path) -> Result<(), Message> {
    let words: Vec<&OsStr> = words.iter().map(AsRef::as_ref).collect();
    check_command(&words, &own_path(), dir)
}

/// Whether a program's first argument is a script.
pub fn is_interpreter(program: &Path) -> bool {
    let name = program.file_name().unwrap_or_default().to_string_lossy();
    INTERPRETERS.contains(&name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '.'))
}

/// The directories that [`admit`] removes from this process's `PATH`, each with the reason.
pub fn untrusted_in_path() -> Vec<(PathBuf, Message)> {
    let path = own_path();
    let dirs = std::env::split_paths(&path).filter(|dir| dir.is_absolute());
    dirs.filter_map(|dir| check_path(&dir).err().map(|why| (dir, why))).collect()
}

/// Checks a command that this process is about to start as root. Also removes directories that
/// other users can modify from the command's `PATH`, to protect the tools that the command calls.
///
/// # Errors
/// `PermissionDenied` with the reason and the fix, or `NotFound` if the program's file is missing.
pub fn admit(command: &mut Command) -> io::Result<()> {
    if !geteuid().is_root() {
        return Ok(());
    }
    let set = command.get_envs().find(|(name, _)| *name == "PATH").and_then(|(_, value)| value);
    let path = set.map_or_else(own_path, OsStr::to_owned);
    let words: Vec<&OsStr> =
        [command.get_program()].into_iter().chain(command.get_args()).collect();
    let directory = command.get_current_dir().unwrap_or(Path::new("."));
    // Require the file to exist, or it could be planted in /tmp after the check.
    if words[0].as_bytes().contains(&b'/') && words[0] != THIS_PROGRAM {
        directory.join(words[0]).metadata()?;
    }
    check_command(&words, &path, directory).map_err(|why| {
        let program = user_program::program_of(command).display();
        io::Error::new(io::ErrorKind::PermissionDenied, format!("{program} {why}"))
    })?;
    let trusted = trusted_dirs(&path);
    if trusted.len() < std::env::split_paths(&path).count() {
        // An empty `PATH` would mean the working directory.
        let kept = std::env::join_paths(trusted).ok().filter(|kept| !kept.is_empty());
        command.env("PATH", kept.unwrap_or_else(|| "/dev/null".into()));
    }
    Ok(())
}

/// The weaker check for a program that does not run as root: it must not be world-writable.
///
/// # Errors
/// A message that names the world-writable path and the command that fixes its permissions.
pub fn reject_world_writable(path: &Path) -> Result<(), Message> {
    let open = |path: &Path, harmless: u32| {
        let mode = path.metadata().map_or(0, |meta| meta.mode());
        mode & ALL_MAY_WRITE != 0 && mode & harmless == 0
    };
    let found = [(Some(path), 0), (path.parent(), STICKY)]
        .into_iter()
        .find_map(|(path, harmless)| path.filter(|path| open(path, harmless)));
    found.map_or(Ok(()), |path| {
        let path = path.display();
        Err(msg!(program_world_writable, path))
    })
}

fn own_path() -> OsString {
    std::env::var_os("PATH").unwrap_or_else(|| USUAL_PATH.into())
}

fn trusted_dirs(path: &OsStr) -> Vec<PathBuf> {
    std::env::split_paths(path).filter(|dir| dir.is_absolute() && check_path(dir).is_ok()).collect()
}

/// Checks a command line that will run with `path` as its `PATH`, starting in `directory`.
fn check_command(words: &[&OsStr], path: &OsStr, directory: &Path) -> Result<(), Message> {
    let Some((program, arguments)) = words.split_first() else { return Ok(()) };
    if *program == THIS_PROGRAM {
        return Ok(());
    }
    let find = |program: &OsStr| match program.as_bytes().contains(&b'/') {
        true => Some(directory.join(program)),
        // Search untrusted directories last, because `admit` removes them from `PATH`.
        false => (trusted_dirs(path).into_iter().chain(std::env::split_paths(path)))
            .map(|dir| dir.join(program))
            .find(|file| user_program::is_executable(file)),
    };
    find(program).map_or(Ok(()), |file| reject_untrusted(&file))?;
    let program = Path::new(program);
    if WRAPPERS.iter().any(|name| program.ends_with(name)) {
        let runs = |word: &&OsStr| find(word).is_some_and(|it| user_program::is_executable(&it));
        let first = arguments.iter().position(runs).unwrap_or(arguments.len());
        return check_command(&arguments[first..], path, directory);
    }
    // Other programs' arguments are not examined: they may be on a hung network share.
    let script = is_interpreter(program).then(|| script_among(arguments, directory)).flatten();
    script.map_or(Ok(()), |script| reject_untrusted(&script))
}

/// The file that an interpreter with these arguments runs.
fn script_among(arguments: &[&OsStr], directory: &Path) -> Option<PathBuf> {
    let mut may_be_value = false;
    for word in arguments {
        if let [b'-', .., last] = word.as_bytes() {
            may_be_value = TAKE_A_VALUE.contains(last);
        } else if directory.join(word).is_file() {
            return Some(directory.join(word));
        } else if !std::mem::take(&mut may_be_value) {
            break;
        }
    }
    None
}

/// The program that a file's `#!` line names.
fn interpreter(path: &Path) -> Option<PathBuf> {
    let mut head = Vec::new();
    // Open only a regular file: a FIFO would block.
    path.is_file().then(|| fs::File::open(path))?.ok()?.take(256).read_to_end(&mut head).ok()?;
    let line = head.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    let word = line.trim_ascii().split(u8::is_ascii_whitespace).next()?;
    Some(OsStr::from_bytes(word).into())
}

/// Resolves a path as the kernel does, and checks every component.
fn check_path(path: &Path) -> Result<(), Message> {
    let parts = |path: &Path| path.iter().rev().map(OsStr::to_owned).collect::<Vec<_>>();
    let Ok(path) = std::path::absolute(path) else { return Ok(()) };
    let (mut ahead, mut here, mut links) = (parts(&path), PathBuf::new(), 0);
    while let Some(part) = ahead.pop() {
        if part == ".." {
            here.pop();
            continue;
        }
        let next = here.join(part);
        // Anybody who can write to the directory could create a missing entry.
        let Ok(found) = next.symlink_metadata() else { break };
        check_entry(&next, &found, true)?;
        if !found.is_symlink() {
            here = next;
        } else if links < LINKS_MAX {
            links += 1;
            ahead.extend(parts(&fs::read_link(&next).unwrap_or_default()));
        }
    }
    here.metadata().map_or(Ok(()), |found| check_entry(&here, &found, false))
}

/// Checks one entry. `passed` means that the path continues below it, so that a sticky bit protects
/// the rest.
fn check_entry(path: &Path, found: &Metadata, passed: bool) -> Result<(), Message> {
    let (mode, owner) = (found.mode(), found.uid());
    let is_protected = found.is_symlink() || (passed && found.is_dir() && mode & STICKY != 0);
    if !is_protected && mode & ALL_MAY_WRITE != 0 {
        return Err(msg!(program_world_writable, path = path.display()));
    }
    if !is_trusted(owner) {
        return Err(msg!(program_foreign_owner, path = path.display(), uid = owner));
    }
    if !is_protected && mode & GROUP_MAY_WRITE != 0 && !is_private_group(path, found.gid()) {
        return Err(msg!(program_group_writable, path = path.display()));
    }
    Ok(())
}

fn is_trusted(owner: u32) -> bool {
    owner == 0 || owner == geteuid().as_raw() || (owner == UNMAPPED && !is_mapped(UNMAPPED))
}

/// Whether a UID is mapped in this user namespace. In `latido demo`, the real root's is not.
fn is_mapped(uid: u32) -> bool {
    let Ok(map) = fs::read_to_string("/proc/self/uid_map") else { return true };
    map.lines().any(|line| {
        let numbers: Vec<u64> = line.split_whitespace().flat_map(str::parse).collect();
        matches!(numbers[..], [first, _, count] if (first..first + count).contains(&uid.into()))
    })
}

/// Whether group write permission is harmless: the file has no ACL (acl(5)), and its group is
/// either root's without other members, or this process's own.
fn is_private_group(path: &Path, gid: u32) -> bool {
    // The fourth field is the primary group in passwd, and the member list in group.
    let has = |file: &str, fits: fn(&[&str]) -> bool| {
        let text = fs::read_to_string(file).unwrap_or_default();
        text.lines().any(|line| fits(&line.split(':').collect::<Vec<_>>()))
    };
    let is_shared = || {
        has("/etc/passwd", |user| matches!(user, [_, _, uid, "0", ..] if *uid != "0"))
            || has("/etc/group", |it| matches!(it, [_, _, "0", all] if !["", "root"].contains(all)))
    };
    let has_list = rustix::fs::getxattr(path, c"system.posix_acl_access", &mut [0_u8; 0]).is_ok();
    !has_list && if gid == 0 { !is_shared() } else { gid == getegid().as_raw() }
}

#[cfg(test)]
mod tests {
    mod as_root {
        use crate::permissions::*;
        use crate::process::{Launch, printed_by, spawn};
        use latido_testing::{TempDir, write_script};
        use std::time::Duration;

        /// Creates a temporary directory that contains `top/bin/tool`, and runs `commands` in that
        /// directory.
        fn tree(commands: &str) -> TempDir {
            let dir = TempDir::new();
            let all = format!("umask 022; mkdir -p top/bin; cp /bin/true top/bin/tool; {commands}");
            let done = Command::new("sh").args(["-ec", &all]).current_dir(&dir).status();
            assert!(done.expect("a shell").success(), "these tests need root: {commands}");
            dir
        }

        #[test]
        fn each_way_to_change_a_program_is_refused_and_the_named_fix_works() {
            let script = "printf '#!%s -e\\n' $PWD/top/bin/tool >script; chmod 755 script";
            for (commands, program, fix) in [
                ("chmod o+w top/bin/tool", "top/bin/tool", "chmod o-w {}/top/bin/tool"),
                ("chmod o+w top", "top/bin/tool", "chmod o-w {}/top"),
                ("chown daemon top/bin/tool", "top/bin/tool", "chown -h root {}/top/bin/tool"),
                ("chown nobody top", "top/bin/tool", "chown -h root {}/top"),
                ("chgrp daemon top; chmod g+w top", "top/bin/tool", "chmod g-w {}/top"),
                ("ln -s top/bin/tool link; chmod o+w top/bin", "link", "chmod o-w {}/top/bin"),
                ("ln -s /bin/true top/link; chmod o+w top", "top/link", "chmod o-w {}/top"),
                ("ln -s top/bin in; chown daemon top", "in/../bin/tool", "chown -h root {}/top"),
                (
                    "chmod 1777 top; ln -s /bin/true top/link; chown -h daemon top/link",
                    "top/link",
                    "chown -h root {}/top/link",
                ),
                (&format!("{script}; chmod o+w top"), "script", "chmod o-w {}/top"),
            ] {
                let dir = tree(commands);
                let (path, fix) = (dir.join(program), fix.replace("{}", &dir.to_string_lossy()));
                let why = reject_untrusted(&path).expect_err(commands).to_string();
                assert!(why.ends_with(&fix), "{commands}: {why}");
                let error =
                    spawn(Command::new(&path), Launch::default()).err().expect("it is not started");
                assert!(error.to_string().ends_with(&fix), "{commands}: {error}");
                assert!(Command::new("sh").args(["-c", &fix]).status().expect("sh").success());
                assert_eq!(reject_untrusted(&path), Ok(()), "{commands}");
            }
        }

        #[test]
        fn what_only_root_can_change_passes() {
            for commands in ["chmod 1777 top/bin", "chmod -R g+w top", "chgrp -R daemon top"] {
                assert_eq!(reject_untrusted(&tree(commands).join("top/bin/tool")), Ok(()));
            }
            assert_eq!(reject_untrusted(&tree("ln -s loop loop").join("loop")), Ok(()));
        }

        #[test]
        fn an_access_control_list_that_lets_a_user_write_is_refused() {
            let dir = tree("true");
            let path = dir.join("top/bin/tool");
            // A version 2 ACL with entries for the owner, user 1, the group, the mask and others.
            let entries =
                [(0x01, 7, !0), (0x02, 7, 1), (0x04, 5, !0), (0x10, 7, !0), (0x20, 5, !0)];
            let words = entries.iter().flat_map(|(tag, rights, id)| [tag | rights << 16, *id]);
            let list: Vec<u8> =
                [2_u32].into_iter().chain(words).flat_map(u32::to_le_bytes).collect();
            let flags = rustix::fs::XattrFlags::empty();
            rustix::fs::setxattr(&path, c"system.posix_acl_access", &list, flags).expect("set");
            assert!(reject_untrusted(&path).expect_err("open").contains("chmod g-w"));
        }

        #[test]
        fn the_script_of_an_interpreter_is_checked_too() {
            let dir = tree("echo true >script; chmod 666 script; install -m 777 script program");
            let script = dir.join("script").display().to_string();
            assert!(reject_untrusted_command(&["/bin/sh", "-e", &script]).is_err());
            assert!(reject_untrusted_command(&["/usr/bin/python3.11", &script]).is_err());
            let check_entry = |line: &str| {
                let words: Vec<&str> = line.split(' ').collect();
                reject_untrusted_command_in(&words, &dir)
            };
            for line in [
                "python3 -W ignore script",
                "bash -eo pipefail script",
                "/usr/bin/env X=1 ./program",
                "nice -n 5 timeout 9 sh script",
            ] {
                assert!(check_entry(line).is_err(), "{line}");
            }
            for line in ["cat script", "nice cat ./program", "python3 -m app script", "env X=1"] {
                assert_eq!(check_entry(line), Ok(()), "{line}");
            }
        }

        #[test]
        fn nothing_is_taken_from_a_directory_in_path_that_others_can_change() {
            let dir = tree("chmod 1777 top/bin");
            write_script(&dir.join("top/bin/uname"), "#!/bin/sh\necho planted\n");
            let command = |words: &[&str]| {
                let mut command = Command::new(words[0]);
                command.args(&words[1..]).env("PATH", format!("{}/top/bin:/bin", dir.display()));
                command
            };
            for words in [&["uname"][..], &["sh", "-c", "uname"]] {
                let printed = printed_by(command(words), Duration::from_secs(30));
                assert_eq!(printed.as_deref(), Some("Linux\n"), "{words:?}");
            }
            assert!(spawn(command(&["tool"]), Launch::default()).is_err());
        }
    }
}
