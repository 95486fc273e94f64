//! Execution of a program whose output is read line by line, until it ends or is cancelled.
use super::protocol::LINE_MAX;
use latido_platform::process::{ChildExit, Launch, Wake, spawn, wait_readable};
use latido_platform::runner::ChildOutput;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use std::io;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The duration of one wait when there is no inactivity timeout.
const RECHECK: Duration = Duration::from_secs(3600);
/// How long a program's children may take to exit after it.
const GONE: Duration = Duration::from_millis(300);

/// A cancellation signal that wakes all waiters and cannot be reset.
pub(super) struct Halt {
    wake: Wake,
    requested: AtomicBool,
}

impl Halt {
    pub(super) fn new() -> io::Result<Halt> {
        Ok(Halt { wake: Wake::new()?, requested: AtomicBool::new(false) })
    }

    pub(super) fn request(&self) {
        self.requested.store(true, Ordering::Release);
        self.wake.set();
    }

    pub(super) fn is_requested(&self) -> bool {
        self.requested.load(Ordering::Acquire)
    }

    /// Waits until cancellation, an event on `other`, or the timeout.
    pub(super) fn wait(&self, other: Option<BorrowedFd<'_>>, limit: Duration) {
        wait_readable(&[Some(self.wake.as_fd()), other], Some(limit));
    }
}

/// A line without its newline.
#[derive(Clone, Copy, Debug)]
pub(super) enum OutputLine<'a> {
    /// On standard output.
    Stdout(&'a [u8]),
    /// On standard error.
    Stderr(&'a [u8]),
}

/// Why a subprocess's output ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OutputEnd {
    Exited(i32),
    Signalled(i32),
    /// The operation was cancelled.
    Halted,
    /// It was silent for too long, or printed too long a line.
    Stuck,
}

/// Runs a program until it exits or `on_line` returns false. None of its processes outlive the
/// call.
///
/// # Errors
/// The program cannot be started.
pub(super) fn read_lines(
    command: Command,
    input: Option<OwnedFd>,
    halt: &Halt,
    silence: Duration,
    on_line: &mut dyn FnMut(OutputLine<'_>) -> bool,
) -> io::Result<OutputEnd> {
    let (errors, end) = rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?;
    rustix::fs::fcntl_setfl(&errors, rustix::fs::OFlags::NONBLOCK)?;
    let launch = Launch { input, errors: Some(end.as_fd()), ..Launch::default() };
    let (mut child, output) = spawn(command, launch)?;
    drop(end);
    let (output, errors) = (Pipe::new(output), Pipe::new(errors));
    let (heard, last) = (Instant::now(), PipeRead::Nothing);
    let mut lines = OutputLines { output, errors, halt, on_line, heard, last };
    let end = child.supervise(&mut lines, Some(halt.wake.as_fd()), |lines, now| {
        let stop = halt.is_requested() || lines.last >= PipeRead::Endless;
        // Guard against overflow: `silence` may be `Duration::MAX`.
        if stop { Err(()) } else { Ok(lines.heard.checked_add(silence).unwrap_or(now + RECHECK)) }
    });
    if matches!(end, Ok(Some(_))) {
        lines.finish();
    }
    let OutputLines { mut output, mut errors, last, .. } = lines;
    let ended = match end {
        _ if halt.is_requested() || last == PipeRead::Enough => OutputEnd::Halted,
        Ok(Some(ChildExit::Exited(code))) => OutputEnd::Exited(code),
        Ok(Some(ChildExit::Signalled(signal))) => OutputEnd::Signalled(signal),
        Ok(None) | Err(()) => OutputEnd::Stuck,
    };
    if ended != OutputEnd::Exited(0) {
        child.kill(Duration::ZERO);
        // Wait for the pipes to close, which shows that the program's children have exited too.
        let end = Instant::now() + GONE;
        while (output.fd().is_some() || errors.fd().is_some()) && Instant::now() < end {
            output.skip();
            errors.skip();
            wait_readable(&[output.fd(), errors.fd()], Some(Duration::from_millis(10)));
        }
    }
    Ok(ended)
}

/// A program's stdout and stderr pipes, and the callback for their lines.
struct OutputLines<'a> {
    output: Pipe,
    errors: Pipe,
    halt: &'a Halt,
    on_line: &'a mut dyn FnMut(OutputLine<'_>) -> bool,
    heard: Instant,
    last: PipeRead,
}

impl OutputLines<'_> {
    /// Passes on any unterminated last lines after the program's exit. Its pipes may still be open:
    /// a child that another thread has just forked holds them until its `exec`.
    fn finish(&mut self) {
        let Self { output, errors, halt, on_line, last, .. } = self;
        if halt.is_requested() || *last >= PipeRead::Endless {
            return;
        }
        let wants_more = output.last_line(&mut |line| on_line(OutputLine::Stdout(line)))
            && errors.last_line(&mut |line| on_line(OutputLine::Stderr(line)));
        if !wants_more {
            *last = PipeRead::Enough;
        }
    }
}

impl ChildOutput for OutputLines<'_> {
    fn read(&mut self) {
        let Self { output, errors, halt, on_line, .. } = self;
        let said = output.read(halt, &mut |line| on_line(OutputLine::Stdout(line)));
        self.last = said.max(errors.read(halt, &mut |line| on_line(OutputLine::Stderr(line))));
        if self.last == PipeRead::Some {
            self.heard = Instant::now();
        }
    }

    fn pipes(&self) -> [Option<BorrowedFd<'_>>; 2] {
        [self.output.fd(), self.errors.fd()]
    }
}

/// The result of reading a pipe. When two are combined, the variant declared later wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum PipeRead {
    Nothing,
    Some,
    Endless,
    Enough,
}

struct Pipe {
    /// The pipe's read end; `None` once the write end is closed.
    end: Option<OwnedFd>,
    begun: Vec<u8>,
}

impl Pipe {
    fn new(end: OwnedFd) -> Pipe {
        Pipe { end: Some(end), begun: Vec::new() }
    }

    fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.end.as_ref().map(AsFd::as_fd)
    }

    /// Reads the available output, and passes each line to `on_line`.
    fn read(&mut self, halt: &Halt, on_line: &mut dyn FnMut(&[u8]) -> bool) -> PipeRead {
        let mut read = PipeRead::Nothing;
        let mut part = vec![0; 1 << 16];
        while !halt.is_requested()
            && let Some(end) = &self.end
        {
            let count = match rustix::io::read(end, &mut part) {
                Ok(0) => {
                    self.end = None;
                    return if self.last_line(on_line) { read } else { PipeRead::Enough };
                }
                Ok(count) => count,
                Err(rustix::io::Errno::INTR) => continue,
                Err(_) => break,
            };
            read = PipeRead::Some;
            let mut lines = part[..count].split(|byte| *byte == b'\n');
            let last = lines.next_back().unwrap_or_default();
            for line in lines {
                let whole = if self.begun.is_empty() {
                    on_line(line)
                } else {
                    self.begun.extend_from_slice(line);
                    on_line(&std::mem::take(&mut self.begun))
                };
                if !whole {
                    return PipeRead::Enough;
                }
            }
            self.begun.extend_from_slice(last);
            if self.begun.len() as u64 > LINE_MAX {
                return PipeRead::Endless;
            }
        }
        read
    }

    /// Passes an unterminated last line to `on_line`, and returns its result.
    fn last_line(&mut self, on_line: &mut dyn FnMut(&[u8]) -> bool) -> bool {
        let last = std::mem::take(&mut self.begun);
        last.is_empty() || on_line(&last)
    }

    fn skip(&mut self) {
        let mut part = [0; 4096];
        while let Some(end) = &self.end {
            match rustix::io::read(end, &mut part) {
                Ok(0) => self.end = None,
                Ok(_) => {}
                Err(_) => break,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(script: &str, halt: &Halt, silence: Duration) -> (OutputEnd, Vec<String>) {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]);
        let mut lines = Vec::new();
        let mut on_line = |line: OutputLine<'_>| {
            let (mark, bytes) = match line {
                OutputLine::Stdout(bytes) => ("1:", bytes),
                OutputLine::Stderr(bytes) => ("2:", bytes),
            };
            lines.push(format!("{mark}{}", String::from_utf8_lossy(bytes)));
            !bytes.ends_with(b"enough")
        };
        let ended = read_lines(command, None, halt, silence, &mut on_line).expect("a shell");
        lines.sort();
        (ended, lines)
    }

    #[test]
    fn lines_come_whole_and_apart_from_complaints() {
        let halt = Halt::new().expect("an eventfd");
        let long = Duration::from_secs(60);
        let (ended, lines) =
            run("printf 'a\\nb'; echo c; echo d >&2; printf e; exit 3", &halt, long);
        assert_eq!(
            (ended, lines),
            (OutputEnd::Exited(3), vec!["1:a".into(), "1:bc".into(), "1:e".into(), "2:d".into()])
        );
        let held_open = run("printf e; printf f >&2; sleep 60 & exit 3", &halt, long);
        assert_eq!(held_open, (OutputEnd::Exited(3), vec!["1:e".into(), "2:f".into()]));
        assert_eq!(run("sleep 0.05", &halt, Duration::MAX).0, OutputEnd::Exited(0));
        assert_eq!(run("kill -9 $$", &halt, long).0, OutputEnd::Signalled(9));
        assert_eq!(run("echo enough; sleep 60", &halt, long).0, OutputEnd::Halted);
        assert_eq!(run("sleep 60", &halt, Duration::from_millis(50)).0, OutputEnd::Stuck);
        assert_eq!(
            run("exec tr '\\0' x </dev/zero", &halt, long).0,
            OutputEnd::Stuck,
            "without end"
        );
    }

    #[test]
    fn a_halt_ends_it_with_all_that_it_has_started() {
        let halt = std::sync::Arc::new(Halt::new().expect("an eventfd"));
        let other = std::sync::Arc::clone(&halt);
        let ender = std::thread::spawn(move || {
            std::thread::sleep(Duration::from_millis(100));
            other.request();
        });
        let start = Instant::now();
        let (ended, lines) = run("sleep 61 & echo $!; wait", &halt, Duration::from_secs(60));
        assert!(ended == OutputEnd::Halted && start.elapsed() < Duration::from_secs(5));
        let child = lines[0].trim_start_matches("1:");
        let state = std::fs::read_to_string(format!("/proc/{child}/stat")).unwrap_or_default();
        assert!(state.is_empty() || state.contains(") Z "), "{state}");
        ender.join().expect("no panic");
    }
}
