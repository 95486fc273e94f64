//! The comparison of generated parts of the manual with their sources.
use crate::repository;

const END: &str = "<!-- End of generated text. -->";

/// Asserts that `page` has `text` between the markers that name `source`. With
/// `LATIDO_REGENERATE=1`, it writes the text there instead.
///
/// # Panics
/// If the page lacks the markers, or has another text between them.
pub fn assert_generated(page: &str, source: &str, text: &str) {
    let path = repository(page);
    let old = std::fs::read_to_string(&path).expect(page);
    let start = format!("<!-- Generated from {source}. Do not edit. -->");
    let (head, rest) = old.split_once(&start).unwrap_or_else(|| panic!("{page} lacks {start}"));
    let (_, tail) = rest.split_once(END).unwrap_or_else(|| panic!("{page} lacks {END}"));
    let new = format!("{head}{start}\n\n{}\n\n{END}{tail}", text.trim());
    assert_generated_file(page, source, &new);
}

/// Like [`assert_generated`], for a whole file.
///
/// # Panics
/// If the file has another text.
pub fn assert_generated_file(page: &str, source: &str, new: &str) {
    let path = repository(page);
    let old = std::fs::read_to_string(&path).unwrap_or_default();
    if new == old {
        return;
    }
    if std::env::var_os("LATIDO_REGENERATE").is_some_and(|value| value == "1") {
        return std::fs::write(&path, new).expect(page);
    }
    let (has, wanted) = old.lines().zip(new.lines()).find(|(a, b)| a != b).unwrap_or_default();
    panic!(
        "{page} differs from {source}. Change the source, not the page, and run this test with \
         LATIDO_REGENERATE=1.\n- {has}\n+ {wanted}"
    );
}
