//! The laboratory's directory, and a process that outlives the laboratory to remove it.
use super::error::{ErrorContext, LabResult};
use std::fs;
use std::io::{Read, Write, stderr, stdin};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// The number of lines printed from the end of each log when a test fails.
const LOG_TAIL_LINES: usize = 80;

/// A temporary directory, removed on drop or when this process is killed. A sweeper process detects
/// the exit by EOF on its standard input.
#[derive(Debug)]
pub(super) struct ScratchDir {
    path: PathBuf,
    sweeper: Child,
    sweeper_stdin: Option<ChildStdin>,
}

impl ScratchDir {
    pub(super) fn new(program: &Path) -> LabResult<ScratchDir> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        let name = format!("latido-lab-{}-{count}", std::process::id());
        let path = std::env::temp_dir().join(name);
        // Never reuse an existing directory: an attacker may have created it.
        let mut builder = fs::DirBuilder::new();
        builder.mode(0o755).create(&path).doing(format!("creating {}", path.display()))?;
        let started = Command::new(program)
            .arg("lab-sweep")
            .arg(&path)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .process_group(0)
            .spawn();
        match started {
            Ok(mut sweeper) => {
                let sweeper_stdin = sweeper.stdin.take();
                Ok(ScratchDir { path, sweeper, sweeper_stdin })
            }
            Err(why) => {
                let _ = fs::remove_dir_all(&path);
                Err(why).doing(format!("starting {}", program.display()))
            }
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Writes the tail of each log to stderr, to help debug a failed test.
    pub(super) fn show_logs(&self) {
        let mut stderr = stderr().lock();
        for node in fs::read_dir(&self.path).into_iter().flatten().flatten() {
            for log in fs::read_dir(node.path().join("log")).into_iter().flatten().flatten() {
                let Ok(text) = fs::read(log.path()) else { continue };
                let text = String::from_utf8_lossy(&text);
                let lines: Vec<&str> = text.lines().collect();
                let _ = writeln!(stderr, "--- {}", log.path().display());
                for line in lines.iter().skip(lines.len().saturating_sub(LOG_TAIL_LINES)) {
                    let _ = writeln!(stderr, "{line}");
                }
            }
        }
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        self.sweeper_stdin = None;
        let _ = self.sweeper.wait();
    }
}

/// Waits for EOF on standard input, then removes the directory named by the argument.
pub(super) fn main(mut args: impl Iterator<Item = String>) -> ExitCode {
    let Some(path) = args.next() else {
        let _ = writeln!(stderr(), "latido lab-sweep: for internal use by the laboratory");
        return ExitCode::from(2);
    };
    let _ = stdin().read_to_end(&mut Vec::new());
    match fs::remove_dir_all(&path) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            let _ = writeln!(stderr(), "latido: cannot remove {path}: {why}");
            ExitCode::FAILURE
        }
    }
}
