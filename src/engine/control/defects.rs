//! The list of local defects that an administrator can fix.
use latido_core::id::LinkId;
use latido_core::limits::LINKS_MAX;
use latido_messages::Message;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The lifetime of a brief defect, and limits for their number and length.
const BRIEF: Duration = Duration::from_secs(3);
const BRIEF_MAX: usize = 16;
const BRIEF_CHARACTERS: usize = 1000;

/// What cannot be written or used now, in words, each with its cure. Not the engine's thread's.
#[derive(Clone, Debug, Default)]
pub struct Defects(Arc<Mutex<BTreeMap<&'static str, Defect>>>, Arc<Mutex<BriefDefects>>);

/// Defects that a companion repeats every second while they last, each with its expiry.
type BriefDefects = Vec<(Message, Instant)>;

#[derive(Debug, PartialEq, Eq)]
struct Defect {
    why: Message,
    /// Clients are without service for it, whatever else is said to run.
    blocks: bool,
}

impl Defects {
    /// `what` does not work, for this reason. Whether that is news.
    pub fn add(&self, what: &'static str, why: impl Into<Message>) -> bool {
        self.put(what, Defect { why: why.into(), blocks: false })
    }

    /// The same, but clients are without service for it: it is told first.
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

    /// `what` works.
    pub fn remove(&self, what: &'static str) {
        self.lock().remove(what);
    }

    /// All of it, but for what blocks.
    pub fn list(&self) -> Vec<String> {
        self.messages(false).into_iter().map(String::from).collect()
    }

    /// What clients are without service for.
    pub fn blocking(&self) -> Vec<String> {
        self.messages(true).into_iter().map(String::from).collect()
    }

    /// Those that block, or the others.
    pub(super) fn messages(&self, blocks: bool) -> Vec<Message> {
        let (defects, brief) = (self.lock(), self.brief());
        let lasting = defects.values().filter(|it| it.blocks == blocks).map(|it| &it.why);
        lasting.chain(brief.iter().filter(|_| !blocks).map(|it| &it.0)).cloned().collect()
    }

    fn put(&self, what: &'static str, defect: Defect) -> bool {
        let mut defects = self.lock();
        let news = defects.get(what) != Some(&defect);
        defects.insert(what, defect);
        news
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<&'static str, Defect>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Why links could not be opened, in words. Rarely written, so a lock will do: the engine only
/// tries it, and moves into it what the opener has written.
#[derive(Clone, Debug, Default)]
pub struct LinkProblems(Arc<Mutex<[Option<LinkProblem>; LINKS_MAX]>>);

/// What stands in the way of a link, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkProblem {
    /// What stands in the way.
    pub why: String,
    /// What to do about it.
    pub cure: String,
    /// Both in one message.
    pub message: Message,
}

impl LinkProblems {
    /// Notes a trouble, or its end. Never waits; what cannot be noted now is told by the log.
    pub fn note(&self, link: LinkId, trouble: Option<LinkProblem>) {
        if let Ok(mut troubles) = self.0.try_lock() {
            troubles[link.index()] = trouble;
        }
    }

    /// The trouble of a link.
    pub fn of(&self, link: LinkId) -> Option<LinkProblem> {
        self.0.lock().ok()?[link.index()].clone()
    }
}
