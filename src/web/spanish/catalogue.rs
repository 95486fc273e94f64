//! The patterns of `es.txt`, and the lookup of a text among them.
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Two lines each, English and Spanish.
const TEXT: &str = include_str!("es.txt");

/// A pattern with fewer letters would fit too much,
const SHORT: usize = 12;
/// so the names in its holes have so few words.
const WORDS: usize = 2;

/// All of it, read when it is needed for the first time.
pub(super) static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| Catalogue::read(TEXT));

/// Patterns, each with its Spanish.
pub(super) struct Catalogue {
    /// Those with the most fixed letters come first: they say the most about a text.
    pub(super) pairs: Vec<(&'static str, &'static str)>,
    /// The patterns by their rarest words: only where that one stands they are tried.
    words: BTreeMap<String, Vec<usize>>,
}

/// A pattern that knows a text.
pub(super) struct PatternMatch<'t> {
    pub(super) english: &'static str,
    pub(super) spanish: &'static str,
    holes: Vec<(&'static str, &'t str)>,
}

impl<'t> PatternMatch<'t> {
    /// What stands in a hole.
    pub(super) fn value(&self, hole: &str) -> &'t str {
        self.holes.iter().find(|(name, _)| *name == hole).map_or("", |(_, value)| value)
    }
}

impl Catalogue {
    fn read(text: &'static str) -> Catalogue {
        let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        let lines: Vec<&str> = lines.collect();
        let mut pairs: Vec<_> = lines.chunks_exact(2).map(|two| (two[0], two[1])).collect();
        pairs.sort_by_key(|(english, _)| std::cmp::Reverse(weight(english)));
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        for word in pairs.iter().flat_map(|(english, _)| own_words(english)) {
            *counts.entry(word).or_default() += 1;
        }
        let mut words: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (place, (english, _)) in pairs.iter().enumerate() {
            if let Some(rarest) = own_words(english).min_by_key(|word| counts[word]) {
                words.entry(rarest).or_default().push(place);
            }
        }
        Catalogue { pairs, words }
    }

    /// The pattern that says the most about a text. `tries`: so many words and patterns may still
    /// be looked at.
    pub(super) fn find<'t>(&self, text: &'t str, tries: &mut usize) -> Option<PatternMatch<'t>> {
        let mut best: Option<(usize, Vec<(&'static str, &'t str)>)> = None;
        let mut tried: Vec<&[usize]> = Vec::new();
        for word in words(text) {
            *tries = tries.checked_sub(1)?;
            let is_lower = !word.contains(|c: char| c.is_uppercase());
            let places = match is_lower {
                true => self.words.get(word),
                false => self.words.get(word.to_lowercase().as_str()),
            };
            let Some(places) = places else { continue };
            // A word that stands there twice says no more.
            if tried.iter().any(|before| std::ptr::eq(*before, places.as_slice())) {
                continue;
            }
            tried.push(places);
            for place in places {
                if best.as_ref().is_some_and(|(best, _)| best <= place) {
                    break;
                }
                *tries = tries.checked_sub(1)?;
                let holes = fit(self.pairs[*place].0, text);
                if let Some(holes) = holes.filter(|holes| self.all_known(holes, tries)) {
                    best = Some((*place, holes));
                }
            }
        }
        let (place, holes) = best?;
        let (english, spanish) = self.pairs[place];
        Some(PatternMatch { english, spanish, holes })
    }

    /// Whether there is a pattern for what stands in each hole that asks for one.
    fn all_known(&self, holes: &[(&str, &str)], tries: &mut usize) -> bool {
        let mut strict = holes.iter().filter(|(name, _)| name.ends_with('!'));
        strict.all(|(_, value)| self.find(bare(value).1, tries).is_some())
    }

    /// The Spanish of a phrase that stands in the place of a name: `an unknown node`.
    pub(super) fn phrase(&self, text: &str, tries: &mut usize) -> Option<&'static str> {
        // A single word may be somebody's name.
        let found = if text.contains(' ') { self.find(text, tries)? } else { return None };
        (found.english == text).then_some(found.spanish)
    }
}

/// Whether a hole holds a text that is translated in its turn, not a name or a number: it is
/// written in capital letters.
pub(super) fn is_text(hole: &str) -> bool {
    hole.starts_with(|c: char| c.is_ascii_uppercase())
}

/// The fixed parts of a pattern, each with the hole behind it.
pub(super) fn pieces(pattern: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    let mut rest = Some(pattern);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let Some((fixed, behind)) = text.split_once('{') else { return Some((text, None)) };
        let (hole, behind) = behind.split_once('}').unwrap_or((behind, ""));
        rest = Some(behind);
        Some((fixed, Some(hole)))
    })
}

/// What stands in the holes if the text is of this pattern.
fn fit<'t>(pattern: &'static str, text: &'t str) -> Option<Vec<(&'static str, &'t str)>> {
    let mut pieces = pieces(pattern).peekable();
    let (begin, mut hole) = pieces.next()?;
    let mut rest = after(begin, text)?;
    let mut holes = Vec::new();
    while let Some(name) = hole {
        let (fixed, next) = pieces.next()?;
        let value = match pieces.peek() {
            None => rest.strip_suffix(fixed)?,
            // A hole is never empty.
            Some(_) => {
                let second = rest.chars().next()?.len_utf8();
                &rest[..second + rest[second..].find(fixed)?]
            }
        };
        if value.is_empty() || !is_text(name) && !is_name(value, weight(pattern) < SHORT) {
            return None;
        }
        holes.push((name, value));
        rest = &rest[value.len() + fixed.len()..];
        hole = next;
    }
    rest.is_empty().then_some(holes)
}

/// Whether something can be a name, a number or several of them, that is, says nothing. `is_short`:
/// its pattern has few letters.
fn is_name(value: &str, is_short: bool) -> bool {
    let says_something = [". ", "; ", ": "].iter().any(|end| value.contains(end));
    let is_long = is_short && !value.starts_with('`') && value.split(' ').count() > WORDS;
    !says_something && !is_long && !value.ends_with(':')
}

/// Splits what stands around the words off: blanks, and what ends a sentence.
pub(super) fn bare(text: &str) -> (&str, &str, &str) {
    let is_edge = |c: char| c.is_whitespace() || ".,;:".contains(c);
    let inner = text.trim_start_matches(is_edge);
    let (before, inner) = text.split_at(text.len() - inner.len());
    let (inner, after) = inner.split_at(inner.trim_end_matches(is_edge).len());
    (before, inner, after)
}

/// What follows the beginning of a pattern, whose first letter may be a capital one.
fn after<'t>(begin: &str, text: &'t str) -> Option<&'t str> {
    let (head, rest) = text.split_at_checked(begin.len())?;
    let same = head.eq_ignore_ascii_case(begin) && head.get(1..) == begin.get(1..);
    same.then_some(rest)
}

/// How many letters of a pattern are fixed.
fn weight(pattern: &str) -> usize {
    pieces(pattern).map(|(fixed, _)| fixed.len()).sum()
}

/// The words of a text.
fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty())
}

/// The words that stand in every text of a pattern, not those that a hole may go on with.
fn own_words(pattern: &str) -> impl Iterator<Item = String> {
    let is_letter = |c: char| c.is_alphanumeric();
    let mut behind_hole = false;
    pieces(pattern).flat_map(move |(mut fixed, hole)| {
        if std::mem::replace(&mut behind_hole, true) {
            fixed = fixed.trim_start_matches(is_letter);
        }
        if hole.is_some() {
            fixed = fixed.trim_end_matches(is_letter);
        }
        words(fixed).map(str::to_lowercase).collect::<Vec<String>>()
    })
}
