//! The errors, warnings and losses of a conversion.
use super::version::KeepalivedVersion;
use latido_config::diagnostic::{At, Diagnostic, Diagnostics};
use latido_messages::printable;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Maximum number of notes of each kind.
const NOTES_MAX: usize = 60;
/// Maximum number of notes of each kind including duplicates. Each costs a line number lookup.
const ATTEMPTS_MAX: usize = 4000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NoteKind {
    Error,
    Loss,
    Warning,
}

#[derive(Default)]
pub(super) struct ConversionNotes(RefCell<CollectedNotes>);

#[derive(Default)]
struct CollectedNotes {
    report: Diagnostics,
    by_kind: BTreeMap<NoteKind, NoteTally>,
    losses: Vec<String>,
    unneeded: Vec<String>,
    is_private: bool,
}

#[derive(Default)]
struct NoteTally {
    /// Line numbers and problems, so that a problem common to all nodes' files is reported once.
    reported: BTreeSet<(usize, String)>,
    attempts: usize,
}

/// Appends `item` unless `list` already contains it. Used for lists that are shown in input order.
pub(super) fn add_once(list: &mut Vec<String>, item: &str) {
    if list.iter().all(|known| known != item) {
        list.push(item.to_owned());
    }
}

/// Truncates and sanitises text, so that it is safe in a TOML comment and on a terminal.
fn excerpt(text: &str) -> String {
    printable(text).chars().take(400).collect()
}

impl ConversionNotes {
    pub(super) fn file(&self, name: &str, text: &str) -> usize {
        self.0.borrow_mut().report.file(Path::new(&excerpt(name)), text)
    }

    pub(super) fn error(&self, at: At, problem: impl AsRef<str>, fix: impl AsRef<str>) {
        self.add(NoteKind::Error, at, problem.as_ref(), fix.as_ref());
    }

    /// Reports a difference that affects group ownership or clients.
    pub(super) fn loss(&self, at: At, problem: impl AsRef<str>, fix: impl AsRef<str>) {
        self.add(NoteKind::Loss, at, problem.as_ref(), fix.as_ref());
    }

    pub(super) fn warn(&self, at: At, problem: impl AsRef<str>, fix: impl AsRef<str>) {
        self.add(NoteKind::Warning, at, problem.as_ref(), fix.as_ref());
    }

    /// Reports a mistake that is converted the way [`KeepalivedVersion::MODEL`] treats it. For
    /// other versions, which may treat it differently, it is reported as a loss.
    pub(super) fn quirk(
        &self,
        version: Option<KeepalivedVersion>,
        at: At,
        problem: &str,
        fix: &str,
    ) {
        let model = KeepalivedVersion::MODEL;
        if version == Some(model) {
            return self.warn(at, problem, fix);
        }
        let own = version.map_or("your version".to_owned(), |it| format!("version {it}"));
        self.loss(at, format!("if {own} behaves like {model}: {problem}"), fix);
    }

    fn add(&self, kind: NoteKind, at: At, mut problem: &str, mut fix: &str) {
        let notes = &mut *self.0.borrow_mut();
        let tally = notes.by_kind.entry(kind).or_default();
        tally.attempts = tally.attempts.saturating_add(1);
        if tally.reported.len() > NOTES_MAX || tally.attempts > ATTEMPTS_MAX {
            return;
        } else if tally.reported.len() == NOTES_MAX || tally.attempts == ATTEMPTS_MAX {
            problem = "more messages are not shown";
            fix = "correct the others, and convert again";
        }
        let (problem, fix) = (excerpt(problem), excerpt(fix));
        if !tally.reported.insert((notes.report.line(at), problem.clone())) {
            return;
        }
        if kind == NoteKind::Loss {
            add_once(&mut notes.losses, &notes.report.hide_secrets(at, &problem));
        }
        match kind {
            NoteKind::Error => notes.report.error(at, problem, fix),
            NoteKind::Loss | NoteKind::Warning => notes.report.warning(at, problem, fix),
        }
    }

    /// Records a keyword that has no purpose in Latido.
    pub(super) fn unneeded(&self, keyword: &str) {
        add_once(&mut self.0.borrow_mut().unneeded, &excerpt(keyword));
    }

    /// Records that not everybody may read one of the files.
    pub(super) fn set_private(&self) {
        self.0.borrow_mut().is_private = true;
    }

    pub(super) fn is_private(&self) -> bool {
        self.0.borrow().is_private
    }

    pub(super) fn has_errors(&self) -> bool {
        self.0.borrow().report.errors() > 0
    }

    /// The comments at the top of the converted file.
    pub(super) fn header(&self) -> String {
        let notes = self.0.borrow();
        let mut text =
            "# Converted from keepalived.conf. Use the same file on every node.\n".to_owned();
        for keywords in notes.unneeded.chunks(4) {
            text += &format!("# Not needed: {}\n", keywords.join(", "));
        }
        for loss in &notes.losses {
            text += &format!("# Warning: {loss}\n");
        }
        text
    }

    pub(super) fn finish(self) -> (Vec<Diagnostic>, Vec<String>) {
        let notes = self.0.into_inner();
        (notes.report.finish(), notes.losses)
    }
}
