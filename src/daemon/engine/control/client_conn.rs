//! One connection to the control socket. Nothing here blocks.
use super::history;
use latido_api::history::Journal;
use latido_api::protocol::{ControlReply, Order, REQUEST_MAX};
use rustix::event::PollFlags;
use serde::Serialize;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::Instant;

/// What a client waits for.
#[derive(Debug, PartialEq)]
pub(super) enum ClientWait {
    Nothing,
    Snapshot(Instant),
    Reply(u32, Instant),
    /// The completion of a reload that stops or starts resources. Their scripts may take a long
    /// time.
    Change,
}

/// A client connection and the state of its pending request.
pub(super) struct ClientConn {
    pub(super) stream: UnixStream,
    input: Vec<u8>,
    pub(super) output: Vec<u8>,
    pub(super) waiting: ClientWait,
    pub(super) active: Instant,
    pub(super) gone: bool,
    /// The commands that the client may send, or `None` if all are allowed.
    pub(super) may: Option<&'static [Order]>,
    /// For a client that follows events: the number of the last event sent, and when.
    pub(super) follows: Option<(u64, Instant)>,
}

impl ClientConn {
    pub(super) fn new(stream: UnixStream) -> ClientConn {
        ClientConn {
            stream,
            input: Vec::new(),
            output: Vec::new(),
            waiting: ClientWait::Nothing,
            active: Instant::now(),
            gone: false,
            may: None,
            follows: None,
        }
    }

    pub(super) fn reply(&mut self, reply: &impl Serialize) {
        self.waiting = ClientWait::Nothing;
        self.send_line(reply);
    }

    pub(super) fn reply_with(&mut self, reply: Result<impl Serialize, ControlReply>) {
        match reply {
            Ok(report) => self.reply(&report),
            Err(refusal) => self.reply(&refusal),
        }
    }

    pub(super) fn reply_events(
        &mut self,
        (since, follow): (u64, bool),
        journal: Option<&Journal>,
        now: Instant,
    ) {
        let report = history::events(journal, since);
        let last = report.events.last().map_or(since, |event| event.number);
        self.reply(&report);
        self.follows = follow.then_some((last, now));
    }

    /// Sends a line without changing what the client waits for.
    pub(super) fn send_line(&mut self, reply: &impl Serialize) {
        self.output = serde_json::to_vec(reply).unwrap_or_default();
        self.output.push(b'\n');
        self.push();
    }

    /// Writes as much as the socket accepts.
    pub(super) fn push(&mut self) {
        while !self.output.is_empty() {
            match self.stream.write(&self.output) {
                Ok(0) => return self.gone = true,
                Ok(len) => {
                    self.output.drain(..len);
                    self.active = Instant::now();
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(_) => return self.gone = true,
            }
        }
    }

    /// Reads available input; an overlong line closes the connection.
    pub(super) fn pull(&mut self) {
        let mut buffer = [0u8; 1024];
        match self.stream.read(&mut buffer) {
            Ok(0) => self.gone = true,
            Ok(len) => {
                self.input.extend_from_slice(&buffer[..len]);
                if self.input.len() > REQUEST_MAX {
                    self.gone = true;
                }
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(_) => self.gone = true,
        }
    }

    /// Returns the next complete input line, unless a request is still in progress.
    pub(super) fn line(&mut self) -> Option<Vec<u8>> {
        if self.waiting != ClientWait::Nothing || !self.output.is_empty() || self.gone {
            return None;
        }
        let end = self.input.iter().position(|byte| *byte == b'\n')?;
        let rest = self.input.split_off(end + 1);
        self.active = Instant::now();
        Some(std::mem::replace(&mut self.input, rest))
    }

    pub(super) fn events(&self) -> PollFlags {
        if !self.output.is_empty() {
            PollFlags::OUT
        } else if self.waiting == ClientWait::Nothing {
            PollFlags::IN
        } else {
            PollFlags::empty()
        }
    }
}
