//! Expansion of a `mon.m4` by m4(1). A macro may loop, so its time, memory and output are limited.
use latido_platform::permissions;
use rustix::process::{Pid, Resource, Rlimit, Signal, kill_process_group, prlimit};
use std::io::Read;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(10);
const MEMORY: u64 = 256 << 20;
/// So much of its complaints is read, in bytes.
const COMPLAINTS: u64 = 2048;
/// Between two looks whether it has ended, after it has closed its output.
const LOOK: Duration = Duration::from_millis(2);

/// What m4 makes of a file: at most `largest` bytes.
pub(super) fn expand(path: &Path, largest: u64) -> Result<Vec<u8>, String> {
    let mut command = Command::new("m4");
    command.arg("--").arg(path).process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let m4 = permissions::admit(&mut command).and_then(|()| command.spawn());
    let mut m4 = m4.map_err(|error| format!("m4 cannot be run: {error}"))?;
    let (pid, end) = (Pid::from_child(&m4), Instant::now() + PATIENCE);
    let _ =
        prlimit(Some(pid), Resource::As, Rlimit { current: Some(MEMORY), maximum: Some(MEMORY) });
    let made = head(Box::new(m4.stdout.take().ok_or("m4 has no output")?), largest + 1);
    let complaints = head(Box::new(m4.stderr.take().ok_or("m4 has no output")?), COMPLAINTS);
    let made = made.recv_timeout(PATIENCE).ok();
    let is_endless = made.as_ref().is_some_and(|made| made.len() as u64 > largest);
    let mut status = None;
    while status.is_none() && made.is_some() && !is_endless && Instant::now() < end {
        std::thread::sleep(LOOK);
        status = m4.try_wait().ok().flatten();
    }
    let (Some(status), Some(made)) = (status, made) else {
        let _ = kill_process_group(pid, Signal::KILL);
        let _ = m4.wait();
        let limit = match is_endless {
            true => format!("makes more than {} MiB of it", largest >> 20),
            false => format!("is not done after {} s", PATIENCE.as_secs()),
        };
        return Err(format!("m4 {limit}: does a macro call itself?"));
    };
    if status.success() {
        return Ok(made);
    }
    let said = complaints.recv_timeout(end.saturating_duration_since(Instant::now()));
    Err(format!("m4 says: {}", String::from_utf8_lossy(&said.unwrap_or_default()).trim()))
}

/// The first bytes of a pipe. The rest is read and dropped, so that its writer is not held up.
fn head(mut pipe: Box<dyn Read + Send>, length: u64) -> Receiver<Vec<u8>> {
    let (sender, bytes) = channel();
    let _ = std::thread::Builder::new().spawn(move || {
        let mut bytes = Vec::new();
        let _ = pipe.by_ref().take(length).read_to_end(&mut bytes);
        let _ = sender.send(bytes);
        let _ = std::io::copy(&mut pipe, &mut std::io::sink());
    });
    bytes
}
