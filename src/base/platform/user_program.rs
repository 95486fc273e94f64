//! Commands for the programs that a configuration names: scripts, checks, hooks, fence agents.
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const SHELL: &str = "/bin/sh";

/// Builds the command that runs a program. A script without a `#!` line is run by `/bin/sh`, as in
/// a shell and with glibc's execvp(3). musl's `execvp` would reject such a script.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let program = program.as_ref();
    match find(program, &[]).filter(|path| is_bare_script(path)) {
        Some(script) => {
            let mut shell = Command::new(SHELL);
            shell.arg("--").arg(script);
            shell
        }
        None => Command::new(program),
    }
}

/// The program of a [`command`]: the script, not the shell that runs it.
pub fn program_of(command: &Command) -> &OsStr {
    words_of(command).next().unwrap_or(command.get_program())
}

/// The original command line of a [`command`], without the shell that runs a script.
pub(super) fn words_of(command: &Command) -> impl Iterator<Item = &OsStr> {
    let is_script = command.get_program() == SHELL
        && command.get_args().next().is_some_and(|first| first == "--");
    let all = [command.get_program()].into_iter().chain(command.get_args());
    all.skip(if is_script { 2 } else { 0 })
}

/// Finds an executable in `PATH`, or else in `also`. Relative paths are ignored, because they
/// depend on the child's working directory.
pub fn find(program: &OsStr, also: &[&str]) -> Option<PathBuf> {
    if program.as_encoded_bytes().contains(&b'/') {
        return Some(PathBuf::from(program)).filter(|path| is_executable(path));
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::env::split_paths(&path).chain(also.iter().map(PathBuf::from));
    dirs.map(|dir| dir.join(program)).find(|path| is_executable(path))
}

/// Whether `path` is absolute and refers to an executable file.
pub(super) fn is_executable(path: &Path) -> bool {
    let file = path.metadata().ok().filter(|_| path.is_absolute());
    file.is_some_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

/// Whether a file is text without a `#!` line. Like a shell, this examines only the start of the
/// file.
fn is_bare_script(path: &Path) -> bool {
    let mut head = Vec::new();
    let read = File::open(path).and_then(|file| file.take(80).read_to_end(&mut head));
    // Exclude empty files, which a full disk can leave behind: as checks they would always pass.
    read.is_ok_and(|len| len > 0) && !head.starts_with(b"#!") && !head.contains(&0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn only_executable_text_without_an_interpreter_goes_to_the_shell() {
        let dir = TempDir::new();
        let made = |text: &str, mode| {
            let path = dir.join("script");
            std::fs::write(&path, text).expect("written");
            std::fs::set_permissions(&path, PermissionsExt::from_mode(mode)).expect("its mode");
            command(path)
        };
        let mut bare = made("echo \"$1\"\n", 0o755);
        assert_eq!(bare.get_program(), "/bin/sh");
        assert_eq!(program_of(&bare), dir.join("script"));
        assert_eq!(bare.arg("start").output().expect("it runs").stdout, b"start\n");
        for (text, mode) in [("#!/bin/sh\n", 0o755), ("\0", 0o755), ("", 0o755), ("true", 0o644)] {
            assert_eq!(made(text, mode).get_program(), dir.join("script"), "{text:?}");
        }
        assert_eq!(command("true").get_program(), "true");
    }
}
