//! Source checks for rules that neither the compiler nor clippy enforces.
//!
//! Each complaint has the form `file:line: problem and fix`. The rules themselves are tested on
//! small good and bad samples.
mod layers;
mod links;
mod messages;
mod names;
mod parts;
mod permissions;
mod protocol;
mod samples;
mod source;
mod threads;
mod wall_clock;

use latido_testing::repository;
use source::{Source, before, body, rest, test_files, words};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

/// The maximum line length, in characters.
const COLUMNS_MAX: usize = 100;
/// The maximum number of code lines in a file, excluding `#[cfg(test)]` modules.
const FILE_LINES_MAX: usize = 600;
/// The maximum number of lines in a function, from `fn` to the closing brace.
const FUNCTION_LINES_MAX: usize = 80;

/// The directories in which `unsafe` is allowed.
const UNSAFE_ALLOWED: [&str; 3] = ["src/base/platform/", "src/tools/lab/", "tests/support/"];
/// Module names that are forbidden because they do not describe the contents.
const EMPTY_NAMES: [&str; 5] = ["util", "utils", "common", "helper", "helpers"];

type Complaints = Vec<String>;

/// Checks one file against all rules.
fn check(source: &Source) -> Complaints {
    let mut complaints = Vec::new();
    check_names(source, &mut complaints);
    check_roots_tests(source, &mut complaints);
    if source.is_library() {
        check_lines(source, &mut complaints);
        check_functions(source, &mut complaints);
        check_leftovers(source, &mut complaints);
        check_unsafe(source, &mut complaints);
        check_imports(source, &mut complaints);
    }
    if source.is_core() {
        check_core(source, &mut complaints);
    }
    complaints
}

fn check_imports(source: &Source, complaints: &mut Complaints) {
    for (index, line) in Source::lines(&source.code).iter().enumerate() {
        if line.contains("super::super") {
            let (path, number) = (&source.path, index + 1);
            complaints.push(format!("{path}:{number}: super::super: start the path with `crate`"));
        }
    }
}

fn check_lines(source: &Source, complaints: &mut Complaints) {
    let lines = Source::lines(&source.text);
    for (number, line) in lines.iter().enumerate() {
        let columns = line.chars().count();
        if columns > COLUMNS_MAX {
            let path = &source.path;
            complaints.push(format!(
                "{path}:{}: {columns} columns, at most {COLUMNS_MAX}: break the line",
                number + 1
            ));
        }
    }
    let code = Source::lines(&source.code);
    let count = code
        .iter()
        .enumerate()
        .filter(|(number, line)| !line.trim().is_empty() && !source.test_lines.contains(number))
        .count();
    if count > FILE_LINES_MAX {
        let path = &source.path;
        complaints.push(format!(
            "{path}:1: {count} lines of code, at most {FILE_LINES_MAX}: split it by what it does"
        ));
    }
}

fn check_functions(source: &Source, complaints: &mut Complaints) {
    for (at, _) in words(&source.code).iter().filter(|(_, word)| word == "fn") {
        if rest(&source.code, at + 2, 1) == "(" {
            continue; // a type
        }
        let Some((_, end)) = body(&source.code, *at) else { continue };
        let length = source.line(end) - source.line(*at) + 1;
        if length > FUNCTION_LINES_MAX {
            let what = format!("a function of {length} lines, at most {FUNCTION_LINES_MAX}");
            source.complain(complaints, *at, &format!("{what}: split it"));
        }
    }
}

fn check_leftovers(source: &Source, complaints: &mut Complaints) {
    let mut both = source.code.clone();
    for (at, c) in source.comments.iter().enumerate().filter(|(_, c)| !c.is_whitespace()) {
        both[at] = *c;
    }
    for (at, word) in words(&both) {
        if matches!(word.as_str(), "FIXME" | "TODO" | "XXX") {
            source.complain(complaints, at, &format!("{word}: do it, or file an issue"));
        }
    }
    for (at, word) in words(&source.code) {
        let called = rest(&source.code, at + word.chars().count(), 1) == "!";
        if called && matches!(word.as_str(), "todo" | "unimplemented" | "dbg") {
            source.complain(complaints, at, &format!("{word}! does not belong into a release"));
        }
    }
}

fn check_names(source: &Source, complaints: &mut Complaints) {
    let advice = "names nothing: call it after what it does";
    for part in source.path.trim_end_matches(".rs").split('/') {
        if EMPTY_NAMES.contains(&part) {
            complaints.push(format!("{}:1: a module `{part}` {advice}", source.path));
        }
    }
    let words = words(&source.code);
    for pair in words.windows(2).filter(|pair| pair[0].1 == "mod") {
        let (at, name) = (pair[1].0, pair[1].1.as_str());
        let next = rest(&source.code, at + name.chars().count(), 1);
        if EMPTY_NAMES.contains(&name) && (next == "{" || next == ";") {
            source.complain(complaints, at, &format!("a module `{name}` {advice}"));
        }
    }
}

fn check_unsafe(source: &Source, complaints: &mut Complaints) {
    let comments = Source::lines(&source.comments);
    let code = Source::lines(&source.code);
    for (at, _) in words(&source.code).iter().filter(|(_, word)| word == "unsafe") {
        // `unsafe fn(…)` and `unsafe extern "C" fn(…)` are types; `#[unsafe(…)]` is an attribute.
        let to = rest(&source.code, at + 6, 10);
        if to.starts_with('(') || to.starts_with("fn(") || to.starts_with("externfn(") {
            continue;
        }
        if !UNSAFE_ALLOWED.iter().any(|place| source.path.starts_with(place)) {
            let places = UNSAFE_ALLOWED.join(" and ");
            source.complain(complaints, *at, &format!("unsafe outside {places}"));
        } else if !is_justified(source.line(*at), &code, &comments) {
            let what = "unsafe without a `// SAFETY:` comment that says why it is sound";
            source.complain(complaints, *at, what);
        }
    }
}

/// Whether a SAFETY comment is on `line` or right above the statement that it belongs to.
fn is_justified(line: usize, code: &[String], comments: &[String]) -> bool {
    let says =
        |line: usize| comments[line].contains("SAFETY:") || comments[line].contains("# Safety");
    for above in (0..=line).rev() {
        if says(above) {
            return true;
        }
        let text = code[above].trim();
        let is_comment = text.is_empty() && !comments[above].trim().is_empty();
        let is_attribute = text.starts_with("#[");
        let continues = !text.is_empty() && !text.ends_with([';', '{', '}']);
        if above != line && !is_comment && !is_attribute && !continues {
            return false;
        }
    }
    false
}

/// Rejects constructs in the core that a microcontroller lacks, or that could let a frame cause a
/// panic.
fn check_core(source: &Source, complaints: &mut Complaints) {
    let code = &source.code;
    let comments = Source::lines(&source.comments);
    let words = words(code);
    for (index, (at, word)) in words.iter().enumerate().filter(|(_, (at, _))| !source.is_test(*at))
    {
        let to = rest(code, at + word.chars().count(), 2);
        let next = words.get(index + 1).map_or("", |next| next.1.as_str());
        let what = match word.as_str() {
            "std" | "alloc" if to == "::" => "not there without an operating system: use `core`",
            "crate" if matches!(next, "std" | "alloc") && before(code, *at) == Some('n') => {
                "not there without an operating system"
            }
            // Match only calls, because `expect(…)` is also a lint attribute.
            "unwrap" | "expect"
                if to.starts_with('(') && matches!(before(code, *at), Some('.' | ':')) =>
            {
                "stops the core: handle the other case"
            }
            "panic" if to.starts_with('!') => "stops the core: handle the case",
            "println" | "print" | "eprintln" | "eprint" if to.starts_with('!') => {
                "the core does not talk: make it an Event"
            }
            "HashMap" | "HashSet" => "its order is random: use an array or a bit set",
            "f32" | "f64" => "no floats: a Cortex-M0+ has none, and they round",
            "as" if NARROW.contains(&next) && !is_marked(source, *at, &comments) => {
                "may cut bits off: use `from` or `try_from`, or say why it fits: `// cast: …`"
            }
            _ if is_float(code, *at, word) => "no floats: a Cortex-M0+ has none, and they round",
            _ => continue,
        };
        source.complain(complaints, *at, &format!("`{word}` in the core: {what}"));
    }
}

/// Cast targets that may truncate. `usize` is exempt because it is used for indexing, which is
/// bounds-checked.
const NARROW: [&str; 7] = ["u8", "u16", "u32", "i8", "i16", "i32", "isize"];

/// Whether a comment on this line or the previous line contains `cast:`.
fn is_marked(source: &Source, position: usize, comments: &[String]) -> bool {
    let line = source.line(position);
    comments[line].contains("cast:") || line > 0 && comments[line - 1].contains("cast:")
}

/// Whether `word` starts a float literal such as `1.5`, as opposed to a tuple index as in
/// `pair.0.1`.
fn is_float(code: &[char], at: usize, word: &str) -> bool {
    let end = at + word.chars().count();
    word.starts_with(|c: char| c.is_ascii_digit())
        && code.get(end) == Some(&'.')
        && code.get(end + 1).is_some_and(char::is_ascii_digit)
        && (at == 0 || code[at - 1] != '.')
}

/// Rejects tests that return early without root, because they would report "ok" without having run.
fn check_roots_tests(source: &Source, complaints: &mut Complaints) {
    let words = words(&source.code);
    for (index, (at, word)) in words.iter().enumerate() {
        let asks = matches!(word.as_str(), "is_root" | "geteuid" | "getuid" | "is_superuser");
        let is_definition = index > 0 && words[index - 1].1 == "fn";
        if !source.is_test(*at) || !asks || is_definition {
            continue;
        }
        let Some((open, close)) = body(&source.code, *at) else { continue };
        for (inner, _) in
            words.iter().filter(|(inner, word)| (open..close).contains(inner) && word == "return")
        {
            let to = rest(&source.code, inner + 6, 4);
            if to.starts_with([';', '}']) || to.starts_with("Ok(") {
                let what = "a test that passes without root has tested nothing: panic with the fix";
                source.complain(complaints, *inner, what);
            }
        }
    }
}

/// Counts the second-level headings of a Markdown text, outside code blocks.
fn headings(text: &str) -> usize {
    let mut in_code = false;
    let mut count = 0;
    for line in text.lines() {
        if line.starts_with("```") {
            in_code = !in_code;
        }
        count += usize::from(!in_code && line.starts_with("## "));
    }
    count
}

/// Checks that the English and Spanish READMEs have the same number of sections.
fn check_readmes(english: Option<&str>, spanish: Option<&str>) -> Complaints {
    match (english, spanish) {
        (None, None) => Vec::new(),
        (Some(_), None) => vec!["README.es.md:1: missing, while README.md exists".to_owned()],
        (None, Some(_)) => vec!["README.md:1: missing, while README.es.md exists".to_owned()],
        (Some(english), Some(spanish)) => {
            let (english, spanish) = (headings(english), headings(spanish));
            let text = format!("README.es.md:1: {spanish} sections (##), README.md has {english}");
            if english == spanish { Vec::new() } else { vec![text] }
        }
    }
}

fn rust_files(folder: &Path, found: &mut Vec<PathBuf>) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("readable").path()).collect();
    paths.sort();
    for path in paths {
        if path.is_dir() {
            rust_files(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

fn read_sources(root: &Path) -> Vec<Source> {
    let mut paths = Vec::new();
    rust_files(&root.join("src"), &mut paths);
    rust_files(&root.join("tests"), &mut paths);
    let mut sources: Vec<Source> = paths
        .iter()
        .map(|path| {
            let text = fs::read_to_string(path).unwrap_or_else(|e| panic!("{path:?}: {e}"));
            let name = path.strip_prefix(root).expect("below the root").to_string_lossy();
            Source::new(&name, &text)
        })
        .collect();
    let tests: BTreeSet<String> = sources.iter().flat_map(test_files).collect();
    for source in &mut sources {
        let module = source.path.trim_end_matches(".rs").trim_end_matches("/mod").to_owned();
        let is_within = |test: &String| module == *test || module.starts_with(&format!("{test}/"));
        if tests.iter().any(is_within) {
            source.test_lines = (0..=source.line(source.text.len())).collect();
        }
    }
    sources
}

#[test]
fn the_sources_are_tidy() {
    let root = &repository("");
    let sources = read_sources(root);
    assert!(sources.iter().any(|source| source.path == "src/lib.rs"), "no sources in {root:?}");
    assert!(sources.iter().any(|source| source.is_core()), "no core in {root:?}");
    let mut complaints: Complaints = sources.iter().flat_map(check).collect();
    let readme = |name: &str| fs::read_to_string(root.join(name)).ok();
    complaints
        .extend(check_readmes(readme("README.md").as_deref(), readme("README.es.md").as_deref()));
    complaints.extend(protocol::check(&sources, readme("src/core/protocol.md").as_deref()));
    let mut report = String::new();
    for complaint in &complaints {
        writeln!(report, "{complaint}").expect("a string takes everything");
    }
    assert!(complaints.is_empty(), "{} complaints:\n{report}", complaints.len());
}
