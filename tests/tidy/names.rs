//! The rules for names: one meaning for each type name, and headers that say what a file is.
use crate::read_sources;
use crate::source::Source;
use latido_testing::repository;
use std::collections::BTreeMap;

/// The types that a file defines at its top level, outside tests.
fn types(source: &Source) -> Vec<String> {
    let lines = Source::lines(&source.code).into_iter().enumerate();
    let lines = lines.filter(|(number, _)| !source.test_lines.contains(number));
    let defined = |line: &str| {
        let item = match line.strip_prefix("pub(") {
            Some(restricted) => restricted.split_once(") ")?.1,
            None => line.strip_prefix("pub ").unwrap_or(line),
        };
        let mut words = item.split(' ');
        words.next().filter(|word| ["struct", "enum", "trait", "type"].contains(word))?;
        Some(words.next()?.chars().take_while(char::is_ascii_alphanumeric).collect())
    };
    lines.filter_map(|(_, line)| defined(&line)).collect()
}

#[test]
fn types_of_every_visibility_are_found() {
    let text = "struct A;\npub enum B {}\npub(crate) type C = A;\npub(in crate::a) struct D(A);\n";
    assert_eq!(types(&Source::new("src/a.rs", text)), ["A", "B", "C", "D"]);
}

#[test]
fn no_two_types_share_a_name() {
    let sources = read_sources(&repository(""));
    let mut files: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for source in sources.iter().filter(|source| source.is_library()) {
        types(source)
            .into_iter()
            .for_each(|name| files.entry(name).or_default().push(&source.path));
    }
    assert_eq!(files["Cluster"], ["src/core/cluster/mod.rs"]);
    files.retain(|_, files| files.len() > 1);
    assert!(files.is_empty(), "give each a name that says what it is: {files:#?}");
}

#[test]
fn every_file_has_a_header_that_begins_with_no_question_word() {
    const QUESTIONS: [&str; 9] =
        ["What", "How", "Who", "Whose", "Whether", "Where", "When", "Which", "Why"];
    let mut wrong = read_sources(&repository(""));
    wrong.retain(|source| {
        let start: String = source.text.iter().take(20).collect();
        let first = start.strip_prefix("//! ").and_then(|header| header.split(' ').next());
        first.is_none_or(|word| QUESTIONS.contains(&word))
    });
    let wrong: Vec<&str> = wrong.iter().map(|source| source.path.as_str()).collect();
    assert!(wrong.is_empty(), "begin `//!` with a noun phrase that says what it is: {wrong:#?}");
}
