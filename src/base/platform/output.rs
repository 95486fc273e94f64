//! Script output, logged line by line: bounded in length and in rate, and without the
//! [registered](Secrets::register) secrets.
use super::runner::ChildOutput;
use latido_messages::{Secrets, printable};
use log::{Level, log};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use std::time::{Duration, Instant};

/// Longest line that is logged, in bytes.
const LINE_MAX: usize = 400;
/// How many bytes of the output's start are kept, to search for words such as `running`.
const HEAD_MAX: usize = 4096;
/// The first byte of a record: a line that is data for the caller, not log text (RFC 7464).
pub const RECORD_MARK: u8 = 0x1e;
const RECORD_MAX: usize = 16 * 1024;
/// The rate limit in lines: the initial burst, and the sustained rate per second.
const BURST: u32 = 100;
const PER_SECOND: u32 = 10;
/// The maximum number of bytes per call, so that endless output cannot block the caller.
const READ_MAX: usize = 64 * 1024;

/// The output of one script.
pub struct ScriptOutput {
    pipe: Option<OwnedFd>,
    target: &'static str,
    label: String,
    level: Level,
    line: Vec<u8>,
    cut: bool,
    head: Vec<u8>,
    last: String,
    /// The last record; `None` if records are not enabled.
    record: Option<Vec<u8>>,
    budget: u32,
    refilled: Instant,
    dropped: u64,
}

impl ScriptOutput {
    /// Creates a reader for a non-blocking pipe. Each line is logged to `target` as `label: line`.
    pub fn new(pipe: OwnedFd, target: &'static str, label: String, level: Level) -> Self {
        ScriptOutput {
            pipe: Some(pipe),
            target,
            label,
            level,
            line: Vec::new(),
            cut: false,
            head: Vec::new(),
            last: String::new(),
            record: None,
            budget: BURST,
            refilled: Instant::now(),
            dropped: 0,
        }
    }

    /// Enables records, for Latido's own programs: lines that begin with [`RECORD_MARK`] are not
    /// logged.
    #[must_use]
    pub fn with_records(self) -> Self {
        ScriptOutput { record: Some(Vec::new()), ..self }
    }

    /// The last record, without its mark.
    pub fn record(&self) -> &[u8] {
        self.record.as_deref().unwrap_or_default()
    }

    fn is_in_record(&self) -> bool {
        self.record.is_some() && self.line.first() == Some(&RECORD_MARK)
    }

    /// The pipe, until it reaches end of file.
    pub fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.pipe.as_ref().map(AsFd::as_fd)
    }

    /// The pipe, for passing to another process that continues to read it.
    pub fn pipe(&self) -> Option<&OwnedFd> {
        self.pipe.as_ref()
    }

    /// The first few kilobytes of the output.
    pub fn head(&self) -> &[u8] {
        &self.head
    }

    /// The last line.
    pub fn last(&self) -> &str {
        &self.last
    }

    /// Reads and logs the available output.
    pub fn read(&mut self) {
        let mut buffer = [0; 2048];
        let mut total = 0;
        while let Some(pipe) = &self.pipe {
            match rustix::io::read(pipe, &mut buffer) {
                Ok(0) => self.pipe = None,
                Ok(length) => {
                    self.feed(&buffer[..length]);
                    total += length;
                    if total > READ_MAX {
                        break;
                    }
                }
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => break,
                Err(_) => self.pipe = None,
            }
        }
    }

    /// Logs any unterminated last line, and the number of suppressed lines.
    pub fn finish(&mut self) {
        if !self.line.is_empty() {
            self.end_line();
        }
        if self.dropped > 0 {
            let (label, dropped) = (&self.label, self.dropped);
            log!(target: self.target, self.level, "{label}: {dropped} more lines were left out");
            self.dropped = 0;
        }
    }

    fn feed(&mut self, bytes: &[u8]) {
        let room = HEAD_MAX.saturating_sub(self.head.len()).min(bytes.len());
        self.head.extend_from_slice(&bytes[..room]);
        for &byte in bytes {
            if byte == b'\n' {
                self.end_line();
            } else if self.line.len() < if self.is_in_record() { RECORD_MAX } else { LINE_MAX } {
                self.line.push(byte);
            } else {
                self.cut = true;
            }
        }
    }

    fn end_line(&mut self) {
        if self.is_in_record() {
            // This empties `line`, so nothing is logged below.
            (self.record, self.cut) = (Some(self.line.drain(..).skip(1).collect()), false);
        }
        let mut text = printable(&String::from_utf8_lossy(&self.line));
        if self.cut {
            text.push('…');
        }
        self.line.clear();
        self.cut = false;
        let text = text.trim_end();
        if text.is_empty() {
            return;
        }
        self.last = Secrets::registered().hide(text);
        if self.refilled.elapsed() >= Duration::from_secs(1) {
            self.refilled = Instant::now();
            self.budget = self.budget.max(PER_SECOND);
        }
        if self.budget == 0 {
            self.dropped += 1;
            return;
        }
        self.budget -= 1;
        log!(target: self.target, self.level, "{}: {}", self.label, self.last);
    }
}

impl ChildOutput for ScriptOutput {
    fn read(&mut self) {
        ScriptOutput::read(self);
    }

    fn pipes(&self) -> [Option<BorrowedFd<'_>>; 2] {
        [self.fd(), None]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output() -> (ScriptOutput, OwnedFd) {
        let (reader, writer) = rustix::pipe::pipe().expect("a pipe");
        rustix::io::ioctl_fionbio(&reader, true).expect("non-blocking");
        (ScriptOutput::new(reader, "test", "test".into(), Level::Debug), writer)
    }

    #[test]
    fn lines_are_cut_cleaned_and_remembered() {
        let (mut output, writer) = output();
        rustix::io::write(&writer, b"first\nsec\x1b[31mond").expect("written");
        output.read();
        assert_eq!(output.last(), "first");
        rustix::io::write(&writer, &[b'x'; 1000]).expect("written");
        drop(writer);
        output.read();
        output.finish();
        assert!(output.last().starts_with("sec [31mondx") && output.last().ends_with("x…"));
        assert!(output.last().len() <= LINE_MAX + 3);
        assert!(output.head().starts_with(b"first\nsec"));
        assert!(output.fd().is_none(), "closed at the end of the file");
    }

    #[test]
    fn a_flood_is_dropped_and_counted() {
        let (mut output, writer) = output();
        for _ in 0..30 {
            rustix::io::write(&writer, &b"y\n".repeat(1000)).expect("written");
            output.read();
        }
        assert!(output.dropped >= 30_000 - u64::from(BURST + 2 * PER_SECOND), "{}", output.dropped);
        assert!(output.head().len() <= HEAD_MAX);
    }
}
