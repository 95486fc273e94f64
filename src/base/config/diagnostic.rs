//! Configuration diagnostics: the location, the problem, and the fix.
//!
//! Parsers report to a [`Diagnostics`], which holds the files' text and collects all problems
//! instead of stopping at the first error. Whatever they quote from a file has no secrets.
use super::{FileSecrets, characters, values};
use annotate_snippets::{AnnotationKind, Level, Renderer, Snippet};
use std::cell::OnceCell;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// The most diagnostics kept for one configuration.
const DIAGNOSTICS_MAX: usize = 200;
/// The maximum number of bytes shown of a source line.
const SOURCE_MAX: usize = 400;

/// The severity of a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The configuration is accepted.
    Warning,
    /// The configuration is refused.
    Error,
}

impl Severity {
    /// `warning` or `error`.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// An error or a warning about a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// Its severity.
    pub severity: Severity,
    /// The file that the diagnostic refers to.
    pub file: PathBuf,
    /// The 1-based line number, or 0 for the whole file.
    pub line: usize,
    /// The 1-based column in characters, or 0 for the whole file.
    pub column: usize,
    /// The length of the marked text, in characters.
    pub length: usize,
    /// The source line with secrets redacted. Empty if the diagnostic refers to the whole file.
    pub source: String,
    /// What is wrong.
    pub message: String,
    /// The suggested fix, which may be empty.
    pub fix: String,
    /// No node can serve the affected group. The daemon treats this as a warning and serves the
    /// other groups; `latido check` shows it as an error.
    pub stops_group: bool,
}

impl Diagnostic {
    /// A diagnostic without a line.
    pub fn whole(severity: Severity, file: &Path, message: &str, fix: &str) -> Self {
        Diagnostic {
            severity,
            file: file.to_path_buf(),
            line: 0,
            column: 0,
            length: 0,
            source: String::new(),
            message: message.to_string(),
            fix: fix.to_string(),
            stops_group: false,
        }
    }

    /// The diagnostic with its line, a caret and the fix; in colour if `styled`.
    pub fn render(&self, styled: bool) -> String {
        let level = match self.severity {
            Severity::Warning => Level::WARNING,
            Severity::Error => Level::ERROR,
        };
        let path = self.file.to_string_lossy();
        let renderer = if styled { Renderer::styled() } else { Renderer::plain() };
        let mut group;
        if self.line == 0 {
            group = level.primary_title(format!("{path}: {}", self.message)).elements(NOTHING);
        } else {
            let start = byte_of(&self.source, self.column.saturating_sub(1));
            let end = byte_of(&self.source, self.column.saturating_sub(1) + self.length.max(1));
            let snippet = Snippet::source(self.source.as_str())
                .line_start(self.line)
                .path(path.as_ref())
                .annotation(AnnotationKind::Primary.span(start..end));
            group = level.primary_title(self.message.as_str()).element(snippet);
        }
        if !self.fix.is_empty() {
            group = group.element(Level::HELP.message(self.fix.as_str()));
        }
        renderer.render(&[group])
    }

    /// Whether the configuration is refused because of it.
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }

    /// Whether it concerns the file's permissions rather than its contents.
    pub fn is_about_permissions(&self) -> bool {
        self.message.starts_with(super::files::NOT_PRIVATE)
    }

    /// The diagnostic as JSON.
    pub fn json(&self) -> serde_json::Value {
        serde_json::json!({
            "severity": self.severity.name(),
            "file": self.file.to_string_lossy(),
            "line": self.line,
            "column": self.column,
            "source": self.source,
            "message": self.message,
            "cure": self.fix,
        })
    }
}

/// Formats the diagnostic as one line for logs: `ha.cf:3:5: message; fix`.
impl std::fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:", self.file.display())?;
        if self.line > 0 {
            write!(f, "{}:{}:", self.line, self.column)?;
        }
        write!(f, " {}", self.message)?;
        if !self.fix.is_empty() {
            write!(f, "; {}", self.fix)?;
        }
        Ok(())
    }
}

/// Prints diagnostics and their source lines to stderr. Uses colours on a terminal, unless NO_COLOR
/// is set (no-color.org).
pub fn print_all(diagnostics: &[Diagnostic]) {
    let styled = colours(&std::io::stderr());
    for diagnostic in diagnostics {
        // There is nowhere to report a failure.
        let _ = writeln!(std::io::stderr(), "{}\n", diagnostic.render(styled));
    }
}

/// Sends diagnostics to the log, one line each.
pub fn log_all(diagnostics: &[Diagnostic]) {
    for diagnostic in diagnostics {
        match diagnostic.severity {
            Severity::Warning => log::warn!("{diagnostic}"),
            Severity::Error => log::error!("{diagnostic}"),
        }
    }
}

/// Whether to print colours: on a terminal, unless NO_COLOR is set (no-color.org).
pub fn colours(stream: &impl std::io::IsTerminal) -> bool {
    let unwanted = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    stream.is_terminal() && !unwanted
}

const NOTHING: [annotate_snippets::Message<'static>; 0] = [];

/// The byte offset of the `index`-th character, or `text.len()` if `index` is out of range.
fn byte_of(text: &str, index: usize) -> usize {
    text.char_indices().nth(index).map_or(text.len(), |(byte, _)| byte)
}

/// A source location in a file registered with [`Diagnostics`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct At {
    file: usize,
    /// The byte range; `None`: the whole file.
    span: Option<(usize, usize)>,
}

impl At {
    /// The file as a whole.
    pub fn file(file: usize) -> Self {
        At { file, span: None }
    }

    /// The bytes `start..end` of a file.
    pub fn span(file: usize, start: usize, end: usize) -> Self {
        At { file, span: Some((start, end)) }
    }

    /// The subrange of `length` bytes that starts at `offset`.
    pub fn part(self, offset: usize, length: usize) -> Self {
        let span = self.span.map(|(start, end)| {
            let from = (start + offset).min(end);
            (from, (from + length).min(end))
        });
        At { file: self.file, span }
    }
}

/// A value with its source location.
#[derive(Clone, Debug)]
pub struct Located<T> {
    /// The parsed value.
    pub value: T,
    /// Its location.
    pub at: At,
}

impl<T> Located<T> {
    /// Attaches a location to a value.
    pub fn new(value: T, at: At) -> Self {
        Located { value, at }
    }
}

struct SourceFile {
    path: PathBuf,
    /// The text, in which its parser may have masked secrets. Its offsets match the original.
    text: String,
    /// The remaining secrets, which are looked for at the first diagnostic.
    secrets: OnceCell<FileSecrets>,
    /// The offset of each line's end.
    line_ends: Vec<usize>,
}

/// The files that were read, and their diagnostics.
#[derive(Default)]
pub struct Diagnostics {
    files: Vec<SourceFile>,
    items: Vec<(At, Diagnostic)>,
    errors: usize,
    /// The number of diagnostics over the limit.
    omitted: usize,
}

impl Diagnostics {
    /// Registers a file and returns its index. Diagnostics quote from `text`.
    pub fn file(&mut self, path: &Path, text: &str) -> usize {
        let (path, text) = (path.to_path_buf(), text.to_string());
        let line_ends = text.match_indices('\n').map(|(at, _)| at).collect();
        self.files.push(SourceFile { path, text, secrets: OnceCell::new(), line_ends });
        self.files.len() - 1
    }

    /// Masks a secret in all later diagnostics.
    pub fn hide(&mut self, at: At) {
        let Some(file) = self.files.get_mut(at.file) else { return };
        let Some((start, end)) = at.span else { return };
        let hidden = |(place, c): (usize, char)| {
            let stars = (start..end).contains(&place) && !c.is_whitespace();
            if stars { "*".repeat(c.len_utf8()) } else { c.to_string() }
        };
        file.text = file.text.char_indices().map(hidden).collect();
    }

    /// Reports an error with its fix.
    pub fn error(&mut self, at: At, message: impl Into<String>, fix: impl Into<String>) {
        self.add((Severity::Error, false), at, message.into(), fix.into());
    }

    /// Reports a warning with its fix.
    pub fn warning(&mut self, at: At, message: impl Into<String>, fix: impl Into<String>) {
        self.add((Severity::Warning, false), at, message.into(), fix.into());
    }

    /// Reports a warning with [`Diagnostic::stops_group`] set.
    pub fn stops_group(&mut self, at: At, message: impl std::fmt::Display, fix: impl Into<String>) {
        let message = format!("{message}: no node can serve this group");
        self.add((Severity::Warning, true), at, message, fix.into());
    }

    /// Reports a warning even if the limit on diagnostics has been reached.
    pub fn essential_warning(&mut self, at: At, message: &str, fix: &str) {
        let others = std::mem::take(&mut self.items);
        self.warning(at, message, fix);
        self.items.extend(others);
    }

    /// Removes the warnings at exactly this location.
    pub fn withdraw_warnings(&mut self, at: At) {
        self.items.retain(|(place, found)| *place != at || found.is_error());
    }

    /// The numbers of files and errors so far, for [`Self::confine_errors`].
    pub fn progress(&self) -> (usize, usize) {
        (self.files.len(), self.errors)
    }

    /// Turns the errors in the files registered since [`Self::progress`] into warnings with
    /// [`Diagnostic::stops_group`]. Returns whether there were any.
    pub fn confine_errors(&mut self, (files, errors): (usize, usize)) -> bool {
        for (at, found) in &mut self.items {
            if at.file >= files && found.is_error() {
                (found.severity, found.stops_group) = (Severity::Warning, true);
            }
        }
        std::mem::replace(&mut self.errors, errors) > errors
    }

    /// How many errors there are so far.
    pub fn errors(&self) -> usize {
        self.errors
    }

    /// The 1-based line number of a location, for messages that refer to an earlier line.
    pub fn line(&self, at: At) -> usize {
        self.locate(at).0
    }

    /// The text at a location.
    pub fn text(&self, at: At) -> &str {
        let text = self.files.get(at.file).map_or("", |file| &file.text);
        at.span.and_then(|(start, end)| text.get(start..end)).unwrap_or("")
    }

    /// Returns all diagnostics, sorted by file, then severity (errors first), then position.
    pub fn finish(mut self) -> Vec<Diagnostic> {
        self.items.sort_by_key(|(at, found)| (at.file, !found.is_error(), at.span));
        if let Some((_, last)) = self.items.last_mut().filter(|_| self.omitted > 0) {
            let more = self.omitted;
            last.fix += &format!(" ({more} more are not shown until these are corrected)");
        }
        self.items.into_iter().map(|item| item.1).collect()
    }

    /// Adds a diagnostic. `weight`: the severity, and [`Diagnostic::stops_group`].
    fn add(&mut self, weight: (Severity, bool), at: At, message: String, fix: String) {
        let (severity, stops_group) = weight;
        let is_error = severity == Severity::Error;
        if is_error {
            self.errors += 1;
        }
        // The first error is exempt from the limit, so that a refusal always has a reason.
        let first = (is_error && self.errors == 1)
            || (stops_group && !self.items.iter().any(|(_, known)| known.stops_group));
        if self.items.len() >= DIAGNOSTICS_MAX && !first {
            self.omitted += 1;
            return;
        }
        let (line, column, length, source) = self.locate(at);
        let file = self.files.get(at.file).map(|file| file.path.clone()).unwrap_or_default();
        // Look for causes that are hard to see: look-alike characters or leading zeros.
        let written: String = source.chars().skip(column.saturating_sub(1)).take(length).collect();
        let written = written.trim_matches(['"', '\'']);
        let why = characters::explain(written).or_else(|| values::explain_zeros(written));
        let fix = match why {
            Some(why) if (is_error || stops_group) && message.contains(written) => {
                if fix.is_empty() { why } else { format!("{why}; {fix}") }
            }
            _ => fix,
        };
        let mut found =
            Diagnostic { severity, file, line, column, length, source, message, fix, stops_group };
        self.redact(at, &mut found);
        if !self.items.iter().any(|(_, known)| *known == found) {
            self.items.push((at, found));
        }
    }

    /// A message about `at`, without the secrets of that file.
    pub fn hide_secrets(&self, at: At, message: &str) -> String {
        match self.files.get(at.file) {
            Some(file) => file.secrets.get_or_init(|| FileSecrets::of(&file.text)).hide(message),
            None => message.to_owned(),
        }
    }

    /// Removes the secrets of the file from a diagnostic.
    fn redact(&self, at: At, found: &mut Diagnostic) {
        let Some(SourceFile { text, secrets, .. }) = self.files.get(at.file) else { return };
        let secrets = secrets.get_or_init(|| FileSecrets::of(text));
        let before = &text[..floor_boundary(text, at.span.unwrap_or_default().0)];
        let start = before.rfind('\n').map_or(0, |end| end + 1);
        // The line may have been cut off in the middle of a secret.
        found.source = secrets.mask(start, &format!("{}…", found.source));
        found.source.pop();
        (found.message, found.fix) = (secrets.hide(&found.message), secrets.hide(&found.fix));
    }

    /// Returns the line number, column, length in characters and source line of `at`.
    fn locate(&self, at: At) -> (usize, usize, usize, String) {
        let (Some((start, end)), Some(file)) = (at.span, self.files.get(at.file)) else {
            return (0, 0, 0, String::new());
        };
        let text = &file.text;
        let start = floor_boundary(text, start);
        let end = floor_boundary(text, end).max(start);
        let from = text[..start].rfind('\n').map_or(0, |at| at + 1);
        let to = text[start..].find('\n').map_or(text.len(), |at| start + at);
        let line = file.line_ends.partition_point(|end| *end < from) + 1;
        let source = text[from..to].trim_end_matches('\r');
        let source = &source[..floor_boundary(source, SOURCE_MAX)];
        let column = text[from..start].chars().count() + 1;
        let length = text[start..end.min(to)].chars().count();
        (line, column, length, source.to_string())
    }
}

/// The largest character boundary of `text` that is not beyond `index`.
fn floor_boundary(text: &str, index: usize) -> usize {
    let mut index = index.min(text.len());
    while !text.is_char_boundary(index) {
        index -= 1;
    }
    index
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report() -> (Diagnostics, usize) {
        let mut report = Diagnostics::default();
        let file = report.file(Path::new("dir/ha.cf"), "node a\nkeepalive é2 x\r\n");
        (report, file)
    }

    #[test]
    fn places_are_lines_and_columns_of_characters() {
        let (mut report, file) = report();
        report.error(At::span(file, 20, 21), "bad", "");
        let found = report.finish().remove(0);
        assert_eq!((found.line, found.column, found.length), (2, 13, 1));
        assert_eq!(found.source, "keepalive é2 x\u{0}".trim_end_matches('\u{0}'));
    }

    #[test]
    fn rendered_with_place_line_caret_and_fix() {
        let (mut report, file) = report();
        report.error(At::span(file, 17, 20), "no such time", "write `2`");
        let text = report.finish().remove(0).render(false);
        assert!(text.contains("error: no such time"), "{text}");
        assert!(text.contains("dir/ha.cf:2:11"), "{text}");
        assert!(text.contains("^^"), "{text}");
        assert!(text.contains("help: write `2`"), "{text}");
        assert!(!text.contains('\u{1b}'), "{text}");
    }

    #[test]
    fn sorted_by_place_errors_first_and_never_twice() {
        let (mut report, file) = report();
        report.error(At::span(file, 12, 13), "what stops it", "");
        report.warning(At::span(file, 7, 9), "second", "");
        report.warning(At::span(file, 0, 4), "first", "");
        report.warning(At::span(file, 0, 4), "first", "");
        let messages: Vec<_> = report.finish().into_iter().map(|item| item.message).collect();
        assert_eq!(messages, ["what stops it", "first", "second"]);
    }

    #[test]
    fn bounded_but_an_error_always_gets_in() {
        let (mut report, file) = report();
        for number in 0..DIAGNOSTICS_MAX + 10 {
            report.warning(At::file(file), format!("{number}"), "");
        }
        report.error(At::file(file), "the reason", "");
        let items = report.finish();
        assert_eq!(items.len(), DIAGNOSTICS_MAX + 1);
        assert!(items.iter().any(|item| item.message == "the reason"));
        assert!(items[DIAGNOSTICS_MAX].fix.contains("10 more are not shown"));
    }
}
