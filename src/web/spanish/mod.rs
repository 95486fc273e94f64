//! Translation of the daemon's messages into Spanish.
//!
//! The daemon makes its sentences in many places, in English. `es.txt` has each of them as a
//! pattern with its Spanish: names and times stand in holes. What is in a hole may be a sentence of
//! its own, and a text mostly has several; each is looked up by itself. What nobody knows stays as
//! it is: the words of a script, of the kernel, of a newer version.
mod catalogue;
#[cfg(test)]
mod tests;

use catalogue::{CATALOGUE, PatternMatch, bare};

/// Longer texts stay English, in bytes: nobody reads them on a page.
const TEXT_MAX: usize = 4 << 10;
/// So many words and patterns are looked at for one text; what is left then stays English.
const TRIES: usize = 50_000;
/// Holes in holes, and parts of parts.
const DEPTH: usize = 24;
/// A pattern can know so many parts of a sentence at once.
const RUN: usize = 6;
/// Most words of a label that no pattern knows,
const LABEL: usize = 3;
/// and how many colons are looked at for one.
const LABELS: usize = 4;

/// Where sentences end.
const ENDS: [&str; 2] = [". ", "? "];
/// Where a sentence can be taken apart, the stronger first.
const BREAKS: [&str; 2] = ["; ", ": "];

/// The same in Spanish, as far as it is known; the rest stays English.
pub(super) fn translate(english: &str) -> String {
    let mut translation = Translation { spanish: String::new(), tries: TRIES };
    match english.len() <= TEXT_MAX {
        true => translation.text(english, DEPTH),
        false => translation.spanish.push_str(english),
    }
    translation.spanish
}

/// A Spanish text while it grows.
struct Translation {
    spanish: String,
    /// So much may still be looked at.
    tries: usize,
}

impl Translation {
    /// Adds a text that stands by itself: all of it, or what is in a hole.
    fn text(&mut self, text: &str, depth: usize) {
        for sentence in split(text, &ENDS) {
            let (before, inner, after) = bare(sentence);
            self.spanish.push_str(before);
            if !self.labelled(inner, depth) {
                self.parts(inner, &BREAKS, depth);
            }
            self.spanish.push_str(after);
        }
    }

    /// Adds a text if a pattern knows it.
    fn known(&mut self, text: &str, depth: usize) -> bool {
        let found = if depth == 0 { None } else { CATALOGUE.find(text, &mut self.tries) };
        let Some(found) = found else { return false };
        let begin = self.spanish.len();
        for (fixed, hole) in catalogue::pieces(found.spanish) {
            self.spanish.push_str(fixed);
            let Some(hole) = hole else { continue };
            let value = found.value(hole);
            match catalogue::is_text(hole) {
                true => self.text(value, depth - 1),
                false => self.name(value),
            }
        }
        self.follow_case(begin, &found, text);
        true
    }

    /// The same, or if one knows what stands in front of a colon: `group www: …`. Another label
    /// stays as it is (`www/nginx: …`), if what follows is known.
    fn labelled(&mut self, text: &str, depth: usize) -> bool {
        if self.known(text, depth) {
            return true;
        }
        if depth == 0 || self.tries == 0 {
            return false;
        }
        let begin = self.spanish.len();
        for (number, (at, _)) in text.match_indices(": ").take(LABELS).enumerate() {
            let (label, rest) = (&text[..at], &text[at + 2..]);
            if label.contains(' ') && self.known(label, depth) {
                self.spanish.push_str(": ");
                self.text(rest, depth - 1);
                return true;
            }
            self.spanish.push_str(&text[..at + 2]);
            if number == 0 && label.split(' ').count() <= LABEL && self.labelled(rest, depth - 1) {
                return true;
            }
            self.spanish.truncate(begin);
        }
        false
    }

    /// A sentence begins with a capital letter, after a semicolon it does not.
    fn follow_case(&mut self, begin: usize, found: &PatternMatch<'_>, text: &str) {
        let first = |text: &str| text.chars().next().filter(char::is_ascii_alphabetic);
        let (Some(wanted), Some(usual)) = (first(text), first(found.english)) else { return };
        if wanted.is_uppercase() == usual.is_uppercase() || found.spanish.starts_with('{') {
            return;
        }
        let letter = self.spanish[begin..].char_indices().find(|(_, c)| c.is_alphabetic());
        let Some((at, letter)) = letter else { return };
        let changed: String = match wanted.is_uppercase() {
            true => letter.to_uppercase().collect(),
            false => letter.to_lowercase().collect(),
        };
        let at = begin + at;
        self.spanish.replace_range(at..at + letter.len_utf8(), &changed);
    }

    /// Takes a sentence apart, and adds its parts. Several in a row may belong to one pattern.
    fn parts(&mut self, text: &str, breaks: &[&str], depth: usize) {
        let Some((strongest, weaker)) = breaks.split_first() else {
            return self.brackets(text, depth);
        };
        let parts = split(text, &[*strongest]);
        let (mut from, mut first) = (0, 0);
        while first < parts.len() {
            let run = &parts[first..parts.len().min(first + RUN)];
            let length = |count: usize| run[..count].iter().map(|part| part.len()).sum::<usize>();
            // All parts together were looked up before.
            let most = if run.len() == parts.len() { run.len() - 1 } else { run.len() };
            let known = (1..=most)
                .rev()
                .find(|count| self.piece(&text[from..from + length(*count)], depth));
            if known.is_none() {
                let (before, inner, after) = bare(run[0]);
                self.spanish.push_str(before);
                self.parts(inner, weaker, depth);
                self.spanish.push_str(after);
            }
            from += length(known.unwrap_or(1));
            first += known.unwrap_or(1);
        }
    }

    /// Adds a part of a text if a pattern knows it. A single word says too little: it may be a
    /// name.
    fn piece(&mut self, text: &str, depth: usize) -> bool {
        let (before, inner, after) = bare(text);
        let begin = self.spanish.len();
        self.spanish.push_str(before);
        if !inner.contains(' ') || !self.labelled(inner, depth) {
            self.spanish.truncate(begin);
            return false;
        }
        self.spanish.push_str(after);
        true
    }

    /// `before (inside) after`: each by itself.
    fn brackets(&mut self, text: &str, depth: usize) {
        let open = match text.starts_with('(') {
            true => Some(0),
            false => text.find(" (").map(|at| at + 1),
        };
        let close = open.and_then(|open| closing(&text[open..]).map(|len| (open, open + len)));
        let Some((open, close)) = close.filter(|_| depth > 0) else {
            return self.list(text, depth);
        };
        let (before, inside, after) = (&text[..open], &text[open + 1..close], &text[close + 1..]);
        if !self.piece(before, depth) {
            self.list(before, depth);
        }
        self.spanish.push('(');
        self.text(inside, depth - 1);
        self.spanish.push(')');
        if !self.piece(after, depth) {
            self.parts(after, &BREAKS, depth - 1);
        }
    }

    /// What stands between commas, if all of it is known: else they are somebody's own words.
    fn list(&mut self, text: &str, depth: usize) {
        let begin = self.spanish.len();
        let mut parts = text.split(", ").enumerate();
        let known = text.contains(", ")
            && parts.all(|(number, part)| {
                self.spanish.push_str(if number == 0 { "" } else { ", " });
                self.piece(part, depth)
            });
        if !known {
            self.spanish.truncate(begin);
            self.spanish.push_str(text);
        }
    }

    /// Adds a name, a number, a time, or several of them.
    fn name(&mut self, name: &str) {
        if let Some(days) = name.strip_suffix(" days") {
            self.spanish.push_str(days);
            return self.spanish.push_str(" días");
        }
        if let Some(found) = CATALOGUE.phrase(name, &mut self.tries) {
            return self.spanish.push_str(found);
        }
        for (number, one) in name.split(" and ").enumerate() {
            let and = if one.starts_with('i') || one.starts_with("hi") { " e " } else { " y " };
            self.spanish.push_str(if number == 0 { "" } else { and });
            self.spanish.push_str(one);
        }
    }
}

/// The parts of a text, each with the break behind it; not what is in `commands` and in brackets.
fn split<'t>(text: &'t str, breaks: &[&str]) -> Vec<&'t str> {
    let mut open = 0;
    let closes = text.chars().all(|c| {
        open += nesting(c);
        open >= 0
    });
    let has_pairs = closes && open == 0;
    let (mut parts, mut from) = (Vec::new(), 0);
    let (mut open, mut quoted) = (0, false);
    for (at, c) in text.char_indices() {
        quoted ^= c == '`';
        open += nesting(c);
        if quoted || has_pairs && open > 0 {
            continue;
        }
        if let Some(end) = breaks.iter().find(|end| text[at..].starts_with(**end)) {
            parts.push(&text[from..at + end.len()]);
            from = at + end.len();
        }
    }
    parts.push(&text[from..]);
    parts
}

/// Where the bracket closes that opens a text.
fn closing(text: &str) -> Option<usize> {
    let mut open = 0;
    text.char_indices().find_map(|(at, c)| {
        open += nesting(c);
        (open == 0).then_some(at)
    })
}

fn nesting(c: char) -> i32 {
    i32::from(c == '(') - i32::from(c == ')')
}
