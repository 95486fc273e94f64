//! Executable files for tests.
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Writes a world-executable file, and waits until it can be executed.
///
/// If another thread forks meanwhile, its child holds the file open for writing until `exec`, and
/// running the file fails with `ETXTBSY`. That child also holds the lock, so this waits for the
/// lock.
#[track_caller]
pub fn write_script(path: &Path, text: &str) {
    let write = || -> io::Result<()> {
        let mut file = File::create(path)?;
        file.write_all(text.as_bytes())?;
        file.set_permissions(Permissions::from_mode(0o755))?;
        file.lock()?;
        drop(file);
        File::open(path)?.lock_shared()
    };
    if let Err(error) = write() {
        panic!("{}: {error}", path.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TempDir;
    use std::process::Command;

    #[test]
    fn a_script_runs_at_once_while_other_threads_fork() {
        let write_and_run = || {
            let dir = TempDir::new();
            for code in 0..50 {
                let path = dir.path(&code.to_string());
                write_script(&path, &format!("#!/bin/sh\nexit {code}\n"));
                assert_eq!(Command::new(path).status().expect("it runs").code(), Some(code));
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(write_and_run);
            }
        });
    }
}
