//! The reasons why links could not be opened.
use latido_core::id::LinkId;
use latido_core::limits::LINKS_MAX;
use latido_messages::Message;
use std::sync::{Arc, Mutex};

/// Why links could not be opened. The event loop only uses `try_lock` and moves in texts that the
/// opener has built, so it neither blocks nor allocates.
#[derive(Clone, Debug, Default)]
pub struct LinkProblems(Arc<Mutex<[Option<LinkProblem>; LINKS_MAX]>>);

/// Why a link cannot be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkProblem {
    /// The cause.
    pub why: String,
    /// The remedy.
    pub fix: String,
    /// The cause and the remedy in one message.
    pub message: Message,
}

impl LinkProblems {
    /// Sets or clears a link's problem. Does nothing if the lock is busy; the log still has it.
    pub fn note(&self, link: LinkId, problem: Option<LinkProblem>) {
        if let Ok(mut problems) = self.0.try_lock() {
            problems[link.index()] = problem;
        }
    }

    /// The current problem of a link.
    pub fn of(&self, link: LinkId) -> Option<LinkProblem> {
        self.0.lock().ok()?[link.index()].clone()
    }
}
