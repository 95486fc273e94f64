//! Expansion of a `mon.m4` by m4(1). A macro may loop, so m4's run time, memory and output are
//! limited.
use latido_platform::process::{ChildExit, Launch, Printed, file_of, output};
use rustix::process::Resource;
use std::fs::File;
use std::io::ErrorKind;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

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
    let limit = match output(command, launch, PATIENCE, largest.try_into().unwrap_or(usize::MAX)) {
        Ok(Printed { exit: ChildExit::Exited(0), bytes }) => return Ok(bytes),
        Ok(_) => {
            let mut said = [0; COMPLAINTS];
            let length = errors.read_at(&mut said, 0).unwrap_or(0);
            return Err(format!("m4 failed: {}", String::from_utf8_lossy(&said[..length]).trim()));
        }
        Err(error) => match error.kind() {
            ErrorKind::FileTooLarge => format!("output exceeds {} MiB", largest >> 20),
            ErrorKind::TimedOut => format!("timed out after {} s", PATIENCE.as_secs()),
            _ => return Err(cannot_run(error)),
        },
    };
    Err(format!("m4 {limit}: does a macro call itself?"))
}
