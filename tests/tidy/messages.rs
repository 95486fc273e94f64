//! The rules for messages: every message is used, and no code depends on a message's wording.
use super::source::{Source, before, literal_end, rest, words};
use super::{Complaints, read_sources};
use latido_testing::repository;
use std::collections::BTreeSet;
use std::fs;

/// The methods that split or search a string.
const SEARCHES: [&str; 7] =
    ["contains", "starts_with", "ends_with", "strip_prefix", "strip_suffix", "split_once", "find"];

/// All English catalogues in one text.
fn catalogue() -> String {
    let files = fs::read_dir(repository("src/base/messages/en")).expect("the catalogues");
    files.map(|file| fs::read_to_string(file.expect("listed").path()).expect("text")).collect()
}

/// Reports each search for a phrase that occurs in `english`, or for the `"; "` between two
/// messages. Single words are ignored, because states and keys are single words too.
fn check_searches(source: &Source, english: &str, complaints: &mut Complaints) {
    let (code, text) = (&source.code, &source.text);
    for (at, method) in words(code) {
        let is_search = SEARCHES.contains(&method.as_str()) && before(code, at) == Some('.');
        if !is_search || source.is_test(at) || rest(text, at + method.len(), 2) != "(\"" {
            continue;
        }
        let open = at + text[at..].iter().take_while(|c| **c != '"').count();
        let wanted: String = text[open + 1..literal_end(text, open) - 1].iter().collect();
        let is_phrase = wanted.trim().contains(' ') && english.contains(&wanted);
        if is_phrase || wanted == "; " {
            let what = format!("{wanted:?} is a part of a message: use `Message::is`, or a field");
            source.complain(complaints, at, &what);
        }
    }
}

#[test]
fn no_code_searches_the_text_of_a_message() {
    let english = catalogue().split_whitespace().collect::<Vec<_>>().join(" ");
    let mut complaints = Vec::new();
    for source in read_sources(&repository("")) {
        check_searches(&source, &english, &mut complaints);
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn a_search_for_a_phrase_is_seen() {
    let count = |code: &str| {
        let mut complaints = Vec::new();
        check_searches(&Source::new("src/a.rs", code), "its wire still beats", &mut complaints);
        complaints.len()
    };
    assert_eq!(count(r#"why.contains("still beats") || why.split_once("; ").is_some()"#), 2);
    assert_eq!(count(r#"line.contains("rsync error") // why.contains("still beats")"#), 0);
}

#[test]
fn every_message_is_used() {
    let mut used = BTreeSet::new();
    for source in read_sources(&repository("")) {
        let words = words(&source.code);
        for (index, (_, word)) in words.iter().enumerate() {
            let id = match word.as_str() {
                "msg" | "ids" => words.get(index + 1),
                // The page's `say!(language, id)`.
                "say" => words.get(index + 2),
                _ => None,
            };
            used.extend(id.map(|(_, id)| id.replace('_', "-")));
        }
    }
    let catalogue = catalogue();
    let entries = catalogue.lines().filter(|line| line.starts_with(char::is_alphabetic));
    let ids = entries.filter_map(|line| line.split(' ').next());
    let unused: Vec<&str> = ids.filter(|id| !used.contains(*id)).collect();
    assert!(unused.is_empty(), "remove these from src/base/messages/en and es: {unused:?}");
}
