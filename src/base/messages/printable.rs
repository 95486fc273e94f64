//! The removal of control characters from untrusted text.

/// Replaces control characters with spaces, so that the text stays on one line of a log, a header
/// or a comment, and cannot send escape sequences to a terminal.
pub fn printable(text: &str) -> String {
    printable_with(text, " ")
}

/// As [`printable`], with another replacement.
pub fn printable_with(text: &str, replacement: &str) -> String {
    text.replace(char::is_control, replacement)
}

/// The words of an advised command, quoted so that it can be pasted into a shell.
pub fn shell_words<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    shlex::Quoter::new().allow_nul(true).join(words).unwrap_or_default()
}
