//! Known secrets, and their removal from text that others have written, such as a program's output
//! or a server's reply.
use super::Message;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::sync::{PoisonError, RwLock, RwLockReadGuard};

/// What is shown in place of a secret.
pub const HIDDEN: &str = "***";
/// The shortest secret, in bytes. Shorter ones occur in ordinary text.
const LENGTH_MIN: usize = 4;
/// A secret that has only letters, and fewer than this, is not looked for inside other words.
const DISTINCTIVE: usize = 8;

static REGISTERED: RwLock<Secrets> = RwLock::new(Secrets(BTreeSet::new()));

/// A set of secrets. It never prints them.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secrets(BTreeSet<String>);

impl Secrets {
    /// Adds a secret, also as it looks inside a quoted string.
    pub fn insert(&mut self, secret: &str) {
        if secret.len() >= LENGTH_MIN {
            self.0.insert(secret.replace('\\', r"\\").replace('"', "\\\""));
            self.0.insert(secret.to_owned());
        }
    }

    /// Adds all secrets of another set.
    pub fn merge(&mut self, mut other: Secrets) {
        self.0.append(&mut other.0);
    }

    /// Adds these secrets to those of the process, which are removed from all output of its
    /// children.
    pub fn register(self) {
        REGISTERED.write().unwrap_or_else(PoisonError::into_inner).merge(self);
    }

    /// The secrets of the process.
    pub fn registered() -> RwLockReadGuard<'static, Secrets> {
        REGISTERED.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// The byte ranges of the secrets in `text`, which may overlap. They include the start of a
    /// secret that was cut off by `…`.
    pub fn places(&self, text: &str) -> Vec<Range<usize>> {
        let cuts = Vec::from_iter(text.match_indices('…').map(|(at, _)| at));
        let mut places = Vec::new();
        for secret in &self.0 {
            let is_word = secret.len() < DISTINCTIVE && secret.chars().all(char::is_alphabetic);
            let stands_alone = |place: &Range<usize>| {
                !text[..place.start].ends_with(char::is_alphabetic)
                    && !text[place.end..].starts_with(char::is_alphabetic)
            };
            let found = text.match_indices(secret).map(|(at, _)| at..at + secret.len());
            places.extend(found.filter(|place| !is_word || stands_alone(place)));
            for &cut in &cuts {
                let mut starts = (LENGTH_MIN..secret.len()).rev().filter_map(|it| secret.get(..it));
                let start = starts.find(|start| text[..cut].ends_with(start));
                places.extend(start.map(|start| cut - start.len()..cut));
            }
        }
        places
    }

    /// `text` with [`HIDDEN`] in place of each secret.
    pub fn hide(&self, text: &str) -> String {
        let mut places = self.places(text);
        places.sort_by_key(|place| place.start);
        let (mut shown, mut done) = (String::new(), 0);
        for place in places {
            if place.start >= done {
                shown.extend([&text[done..place.start], HIDDEN]);
            }
            done = done.max(place.end);
        }
        shown + &text[done..]
    }

    /// Like [`Self::hide`], for a message in all languages.
    pub fn hide_in(&self, mut message: Message) -> Message {
        message.change_texts(&|text| self.hide(text));
        message
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secrets({})", self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Language, msg};

    fn secrets() -> Secrets {
        let mut secrets = Secrets::default();
        ["hunter2", "ter2go", "admin", "pi", "a\"bñcd"].iter().for_each(|it| secrets.insert(it));
        secrets
    }

    #[test]
    fn secrets_are_hidden_whole_overlapping_quoted_or_cut_off() {
        for (text, shown) in [
            ("usage: db -phunter2 on pi", "usage: db -p*** on pi"),
            ("hunter2go, hunter2", "***, ***"),
            ("admin is no administrator", "*** is no administrator"),
            (r#"{"key":"a\"bñcd"}"#, r#"{"key":"***"}"#),
            ("denied for hunt…", "denied for ***…"),
        ] {
            assert_eq!(secrets().hide(text), shown);
        }
    }

    #[test]
    fn a_message_has_no_secret_in_any_language() {
        let inner = msg!(labelled, label = "db", text = "bad hunter2");
        let message = secrets().hide_in(Message::join([inner.clone(), inner], "; "));
        assert_eq!(message, "db: bad ***; db: bad ***");
        assert_eq!(message.render(Language::Spanish), "db: bad ***; db: bad ***");
    }
}
