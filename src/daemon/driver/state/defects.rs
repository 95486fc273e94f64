//! The list of local defects that an administrator can fix.
use latido_api::problems::{NodeProblem, ProblemKind};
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
pub struct Defects(Arc<Mutex<BTreeMap<DefectKey, Message>>>, Arc<Mutex<BriefDefects>>);

/// Defects that a companion repeats every second while they last, each with its expiry.
type BriefDefects = Vec<(Message, Instant)>;

/// A defect's kind, and its subject.
pub type DefectKey = (ProblemKind, &'static str);

impl Defects {
    /// Sets a defect. Returns whether it is new or has changed.
    pub fn set(&self, key: DefectKey, why: impl Into<Message>) -> bool {
        let why = why.into();
        self.lock().insert(key, why.clone()) != Some(why)
    }

    /// Clears a defect.
    pub fn clear(&self, key: DefectKey) {
        self.lock().remove(&key);
    }

    /// Clears the defects of every kind that have this subject.
    pub fn remove(&self, subject: &str) {
        self.lock().retain(|key, _| key.1 != subject);
    }

    /// All defects.
    pub fn problems(&self) -> Vec<NodeProblem> {
        let mut all = Vec::from_iter(
            self.lock().iter().map(|((kind, subject), why)| kind.about(subject, why.clone())),
        );
        all.extend(ProblemKind::Check.each("", self.brief().iter().map(|(why, _)| why.clone())));
        all
    }

    /// Adds a defect that expires unless it is repeated.
    pub fn add_briefly(&self, why: Message) {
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

    fn lock(&self) -> MutexGuard<'_, BTreeMap<DefectKey, Message>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
