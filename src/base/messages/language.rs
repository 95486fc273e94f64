//! The supported languages, and language selection.
use super::syntax::{CLOSE, ENTRY};
use std::sync::LazyLock;

/// Ids and patterns, sorted by id.
type Catalogue = LazyLock<Vec<(&'static str, &'static str)>>;

static ENGLISH: Catalogue =
    LazyLock::new(|| entries(include_str!(concat!(env!("OUT_DIR"), "/en"))));
static SPANISH: Catalogue =
    LazyLock::new(|| entries(include_str!(concat!(env!("OUT_DIR"), "/es"))));

fn entries(compiled: &str) -> Vec<(&str, &str)> {
    compiled.split(ENTRY).filter_map(|entry| entry.split_once(CLOSE)).collect()
}

fn find(catalogue: &Catalogue, id: &str) -> Option<&'static str> {
    catalogue.binary_search_by_key(&id, |entry| entry.0).ok().map(|at| catalogue[at].1)
}

/// A language in which messages can be rendered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Language {
    /// English, which is also the language of the log and of JSON.
    #[default]
    English,
    /// Spanish, with the formal form of address («usted»).
    Spanish,
}

impl Language {
    /// The language code: `en` or `es`.
    pub fn code(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::Spanish => "es",
        }
    }

    /// The language of a tag or a locale: `es`, `es-MX;q=0.9`, `es_ES.UTF-8`.
    pub fn of(tag: &str) -> Option<Language> {
        let code = tag.trim().split(|c: char| !c.is_ascii_alphabetic()).next()?;
        let all = [Language::English, Language::Spanish];
        all.into_iter().find(|language| code.eq_ignore_ascii_case(language.code()))
    }

    /// The language that this process's environment asks for, by the rules of gettext(3).
    pub fn of_locale() -> Language {
        Language::of_environment(|name| std::env::var(name).ok())
    }

    pub(super) fn of_environment(get: impl Fn(&str) -> Option<String>) -> Language {
        let set = |name| get(name).filter(|value| !value.is_empty());
        let locale = ["LC_ALL", "LC_MESSAGES", "LANG"].into_iter().find_map(set);
        let is_plain = |locale: &String| matches!(locale.split('.').next(), Some("C" | "POSIX"));
        let Some(locale) = locale.filter(|locale| !is_plain(locale)) else {
            return Language::English;
        };
        set("LANGUAGE").unwrap_or(locale).split(':').find_map(Language::of).unwrap_or_default()
    }

    pub(super) fn english_pattern(id: &str) -> Option<&'static str> {
        find(&ENGLISH, id)
    }

    pub(super) fn spanish_pattern(id: &str) -> Option<&'static str> {
        find(&SPANISH, id)
    }
}
