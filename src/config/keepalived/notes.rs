//! The errors, warnings and losses of a conversion.
//!
//! Texts have the form `problem|fix`, with `{}` for each argument; that is smaller than `format!`.
use super::super::diagnostic::{At, Diagnostic, Diagnostics};
use std::cell::RefCell;
use std::path::Path;

/// The most notes of each kind.
const NOTES_MAX: usize = 60;
/// The same including repetitions, each of which costs a search for its line number.
const ATTEMPTS_MAX: usize = 4000;

#[derive(Clone, Copy, PartialEq)]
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
    /// Each message with its line number, so that what is in all nodes' files is said once.
    said: [Vec<String>; 3],
    attempts: [usize; 3],
    losses: Vec<String>,
    unneeded: Vec<String>,
}

/// Replaces each `{}` by the next argument.
pub(super) fn fill(template: &str, arguments: &[&str]) -> String {
    let mut text = String::new();
    for (index, part) in template.split("{}").enumerate() {
        text += arguments.get(index.wrapping_sub(1)).unwrap_or(&"");
        text += part;
    }
    text
}

/// Appends `item` unless the list has it; returns whether it is new.
pub(super) fn add_once(list: &mut Vec<String>, item: &str) -> bool {
    let is_new = list.iter().all(|known| known != item);
    if is_new {
        list.push(item.to_owned());
    }
    is_new
}

/// Text that can neither end a comment nor control a terminal.
fn printable(text: &str) -> String {
    text.chars().take(400).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

impl ConversionNotes {
    pub(super) fn file(&self, name: &str, text: &str) -> usize {
        self.0.borrow_mut().report.file(Path::new(&printable(name)), text)
    }

    pub(super) fn error(&self, at: At, text: &str, arguments: &[&str]) {
        self.add(NoteKind::Error, &at, text, arguments);
    }

    /// A warning about a change in who owns a group or in what clients get.
    pub(super) fn loss(&self, at: At, text: &str, arguments: &[&str]) {
        self.add(NoteKind::Loss, &at, text, arguments);
    }

    pub(super) fn warn(&self, at: At, text: &str, arguments: &[&str]) {
        self.add(NoteKind::Warning, &at, text, arguments);
    }

    fn add(&self, kind: NoteKind, at: &At, mut text: &str, arguments: &[&str]) {
        let notes = &mut *self.0.borrow_mut();
        let said = &mut notes.said[kind as usize];
        let attempts = &mut notes.attempts[kind as usize];
        *attempts = attempts.saturating_add(1);
        if said.len() > NOTES_MAX || *attempts > ATTEMPTS_MAX {
            return;
        } else if said.len() == NOTES_MAX || *attempts == ATTEMPTS_MAX {
            text = "more messages are not shown|correct the others, and convert again";
        }
        let (problem, fix) = text.split_once('|').unwrap_or((text, ""));
        let rest = arguments.get(problem.split("{}").count() - 1..).unwrap_or_default();
        let (problem, fix) = (printable(&fill(problem, arguments)), printable(&fill(fix, rest)));
        if !add_once(said, &(notes.report.line(*at).to_string() + &problem)) {
            return;
        }
        if kind == NoteKind::Loss {
            add_once(&mut notes.losses, &problem);
        }
        match kind {
            NoteKind::Error => notes.report.error(*at, problem, fix),
            NoteKind::Loss | NoteKind::Warning => notes.report.warning(*at, problem, fix),
        }
    }

    /// Records a keyword that has no purpose in Latido.
    pub(super) fn unneeded(&self, keyword: &str) {
        add_once(&mut self.0.borrow_mut().unneeded, &printable(keyword));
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
            text += &fill("# Not needed: {}\n", &[&keywords.join(", ")]);
        }
        notes.losses.iter().for_each(|loss| text += &fill("# Warning: {}\n", &[loss]));
        text
    }

    pub(super) fn finish(self) -> (Vec<Diagnostic>, Vec<String>) {
        let notes = self.0.into_inner();
        (notes.report.finish(), notes.losses)
    }
}
