//! Expansion of a `mon.m4` by m4(1). A macro may loop, so m4's run time, memory and output are
//! limited.
use latido_platform::process::{ChildExit, Launch, file_of, spawn_as};
use latido_platform::runner::{CapturedOutput, ChildOutput};
use rustix::process::Resource;
use std::fs::File;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(10);
const MEMORY: u64 = 256 << 20;
/// The maximum number of bytes of m4's stderr that are shown.
const COMPLAINTS: usize = 2048;

/// Expands a file with m4, to at most `largest` bytes.
pub(super) fn expand(path: &Path, largest: u64) -> Result<Vec<u8>, String> {
    let cannot_run = |error| format!("cannot run m4: {error}");
    let errors = File::from(file_of(&[]).map_err(cannot_run)?);
    // Keep the current directory, which m4's `include` searches.
    let directory = std::env::current_dir().ok();
    let launch = Launch {
        directory: directory.as_deref(),
        limits: &[(Resource::As as u32, MEMORY), (Resource::Fsize as u32, largest)],
        errors: Some(errors.as_fd()),
        ..Launch::default()
    };
    let mut command = Command::new("m4");
    command.arg("--").arg(path);
    let (mut m4, pipe) = spawn_as(command, &launch).map_err(cannot_run)?;
    let mut made = CapturedOutput::head(pipe, usize::try_from(largest).unwrap_or(usize::MAX));
    let deadline = Instant::now() + PATIENCE;
    let check = |made: &CapturedOutput, now| Ok(if made.is_flooded() { now } else { deadline });
    let limit = match m4.supervise(&mut made, None, check) {
        _ if made.is_flooded() => format!("output exceeds {} MiB", largest >> 20),
        Ok(None) | Err(()) => format!("timed out after {} s", PATIENCE.as_secs()),
        Ok(Some(ChildExit::Exited(0))) => return Ok(made.into_bytes()),
        Ok(Some(_)) => {
            let mut said = [0; COMPLAINTS];
            let length = errors.read_at(&mut said, 0).unwrap_or(0);
            return Err(format!("m4 failed: {}", String::from_utf8_lossy(&said[..length]).trim()));
        }
    };
    m4.kill(Duration::ZERO);
    Err(format!("m4 {limit}: does a macro call itself?"))
}
