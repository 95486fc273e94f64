//! The list of local defects that an administrator can fix.
use latido_core::id::LinkId;
use latido_core::limits::LINKS_MAX;
use latido_messages::Message;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The lifetime of a brief defect, followed by the maximum number and length of such defects.
const BRIEF: Duration = Duration::from_secs(3);
const BRIEF_MAX: usize = 16;
const BRIEF_CHARACTERS: usize = 1000;

/// The current defects, each with its remedy. It takes locks, so the event loop must not use it.
#[derive(Clone, Debug, Default)]
pub struct Defects(Arc<Mutex<BTreeMap<&'static str, Defect>>>, Arc<Mutex<BriefDefects>>);

/// Defects that a companion repeats every second while they last, each with its expiry.
type BriefDefects = Vec<(Message, Instant)>;

#[derive(Debug, PartialEq, Eq)]
struct Defect {
    why: Message,
    /// It leaves clients without service, even if the groups appear to run.
    blocks: bool,
}

impl Defects {
    /// Sets the defect named `what`. Returns whether it is new or has changed.
    pub fn add(&self, what: &'static str, why: impl Into<Message>) -> bool {
        self.put(what, Defect { why: why.into(), blocks: false })
    }

    /// Like [`Defects::add`], for a defect that leaves clients without service. It is listed first.
    pub fn block(&self, what: &'static str, why: impl Into<Message>) -> bool {
        self.put(what, Defect { why: why.into(), blocks: true })
    }

    /// Adds a defect that expires unless it is repeated.
    pub(super) fn add_briefly(&self, why: Message) {
        let (why, expires, mut all) =
            (why.one_line(BRIEF_CHARACTERS), Instant::now() + BRIEF, self.brief());
        if let Some(known) = all.iter_mut().find(|known| known.0 == why) {
            known.1 = expires;
        } else if all.len() < BRIEF_MAX {
            all.push((why, expires));
        }
    }

    fn brief(&self) -> MutexGuard<'_, BriefDefects> {
        let mut all = self.1.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|(_, expires)| *expires > Instant::now());
        all
    }

    /// Clears the defect named `what`.
    pub fn remove(&self, what: &'static str) {
        self.lock().remove(what);
    }

    /// The defects that do not block service.
    pub fn list(&self) -> Vec<String> {
        self.messages(false).into_iter().map(String::from).collect()
    }

    /// The defects that block service.
    pub fn blocking(&self) -> Vec<String> {
        self.messages(true).into_iter().map(String::from).collect()
    }

    /// The blocking or the non-blocking defects.
    pub(super) fn messages(&self, blocks: bool) -> Vec<Message> {
        let (defects, brief) = (self.lock(), self.brief());
        let lasting = defects.values().filter(|it| it.blocks == blocks).map(|it| &it.why);
        lasting.chain(brief.iter().filter(|_| !blocks).map(|it| &it.0)).cloned().collect()
    }

    fn put(&self, what: &'static str, defect: Defect) -> bool {
        let mut defects = self.lock();
        let changed = defects.get(what) != Some(&defect);
        defects.insert(what, defect);
        changed
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<&'static str, Defect>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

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
    pub cure: String,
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
