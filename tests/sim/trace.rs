//! The most recent steps of a run, which are printed after a violation.
use super::fault::Fault;
use latido_core::health::LocalHealth;
use latido_core::id::LinkSet;
use latido_core::io::{Command, Event, Fenced, Outcome, Reply};
use std::collections::VecDeque;
use std::fmt;

const KEPT: usize = 300;

/// One line of the trace.
#[derive(Clone, Copy, Debug)]
pub(super) enum TraceLine {
    Fault(Fault),
    Sent(LinkSet),
    Heard(usize, usize),
    Link(usize, bool),
    Able(usize, bool),
    Report(usize, Outcome),
    Service(usize, &'static str),
    Health(usize, LocalHealth),
    Fenced(usize, Fenced),
    Command(Command),
    Reply(Reply),
    Ordered(&'static str, usize),
    Event(Event),
    Noted(latido_core::witness::WitnessEvent),
    Files(&'static str, u128),
    Note(&'static str),
}

/// A ring buffer of trace lines.
#[derive(Clone, Debug, Default)]
pub(super) struct Trace {
    ring: VecDeque<(u64, usize, TraceLine)>,
    /// Omit frames, which would push everything else out of the ring in slow scenarios.
    pub(super) quiet: bool,
}

impl Trace {
    pub(super) fn push(&mut self, now: u64, node: usize, line: TraceLine) {
        if self.quiet && matches!(line, TraceLine::Sent(_) | TraceLine::Heard(..)) {
            return;
        }
        if self.ring.len() == KEPT {
            self.ring.pop_front();
        }
        self.ring.push_back((now, node, line));
    }
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, node, line) in &self.ring {
            let (seconds, micros) = (at / 1_000_000, at % 1_000_000);
            write!(f, "{seconds:>6}.{micros:06}  ")?;
            match line {
                TraceLine::Fault(fault) => writeln!(f, "** {fault:?}")?,
                TraceLine::Sent(links) => writeln!(f, "n{node} sends on {:#b}", links.0)?,
                TraceLine::Heard(link, len) => writeln!(f, "n{node} reads {len} bytes on l{link}")?,
                TraceLine::Link(link, up) => writeln!(f, "n{node} l{link} up: {up}")?,
                TraceLine::Able(group, able) => writeln!(f, "n{node} g{group} able: {able}")?,
                TraceLine::Report(group, outcome) => {
                    writeln!(f, "n{node} g{group} is {outcome:?}")?
                }
                TraceLine::Service(group, what) => writeln!(f, "n{node} g{group} {what}")?,
                TraceLine::Health(group, health) => writeln!(f, "n{node} g{group} {health:?}")?,
                TraceLine::Fenced(target, outcome) => {
                    writeln!(f, "n{node} learns: the fence of n{target} is {outcome:?}")?;
                }
                TraceLine::Command(command) => writeln!(f, "n{node} is asked: {command:?}")?,
                TraceLine::Reply(reply) => writeln!(f, "n{node} answers: {reply:?}")?,
                TraceLine::Ordered(what, group) => writeln!(f, "n{node} g{group}: {what}")?,
                TraceLine::Event(event) => writeln!(f, "n{node} tells {event:?}")?,
                TraceLine::Noted(event) => writeln!(f, "n{node} notes {event:?}")?,
                TraceLine::Files(what, writes) => writeln!(f, "n{node} {what} {writes:#b}")?,
                TraceLine::Note(note) => writeln!(f, "n{node} {note}")?,
            }
        }
        Ok(())
    }
}
