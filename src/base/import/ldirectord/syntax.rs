//! The lines and sections of `ldirectord.cf`.
use super::directives::{self, DirectiveScope, DirectiveValue};
use latido_config::characters::{self, Syntax};
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::files;
use std::path::Path;

/// Maximum length of a value, in bytes. Limited because a value may be copied for every server.
const VALUE_MAX: usize = 2048;

/// The valid directives of the global section or of one virtual service. A service's first
/// directive is `virtual`.
#[derive(Default)]
pub(super) struct CfSection(pub(super) Vec<(&'static str, Located<String>)>);

impl CfSection {
    /// The last value of a directive.
    pub(super) fn get(&self, name: &str) -> Option<&Located<String>> {
        self.0.iter().rev().find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.get(name).map(|it| &*it.value)
    }

    pub(super) fn number(&self, name: &str) -> Option<u32> {
        self.text(name)?.parse().ok()
    }

    /// The location of a directive, or else of the section.
    pub(super) fn at(&self, name: &str) -> At {
        self.get(name).or(self.0.first().map(|it| &it.1)).map(|it| it.at).unwrap_or_default()
    }
}

#[derive(Default)]
struct CfParser {
    globals: CfSection,
    sections: Vec<CfSection>,
    /// Whether the last section is still open, so that indented lines belong to it.
    is_open: bool,
}

/// The global directives and the virtual services of a file.
pub(super) fn read(path: &Path, report: &mut Diagnostics) -> (CfSection, Vec<CfSection>) {
    let content = match files::read(path) {
        Ok(content) => content,
        Err(message) => {
            let at = At::file(report.file(path, ""));
            report.error(at, message, "check the path; each node needs a copy of ldirectord.cf");
            return Default::default();
        }
    };
    let text = without_secrets(&String::from_utf8_lossy(&content.bytes));
    let file = report.file(path, &text);
    files::say_converted(report, file, &content);
    let (mut parser, mut offset) = (CfParser::default(), 0);
    for line in files::plain(report, file, &text, Syntax::Words).split('\n') {
        let code = line.split('#').next().unwrap_or_default().trim_end();
        if !code.is_empty() {
            let indent = code.len() - code.trim_start().len();
            let at = At::span(file, offset + indent, offset + code.len());
            parser.line(code.trim_start(), indent > 0, at, report);
        } else if !line.contains('#') {
            parser.is_open = false;
        }
        offset += line.len() + 1;
    }
    if parser.sections.is_empty() {
        let fix = "restore the file, add `virtual=ADDRESS:PORT`, or remove it from haresources";
        report.error(At::file(file), "no virtual services", fix);
    }
    (parser.globals, parser.sections)
}

/// Splits a line after its first word.
fn split_name(line: &str) -> (&str, &str) {
    line.split_at(line.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(line.len()))
}

/// Masks passwords, which no check uses. An unknown directive may be a misspelt `passwd`.
fn without_secrets(text: &str) -> String {
    let mut masked = String::new();
    for line in text.split_inclusive('\n') {
        let (name, rest) = split_name(line.trim_start_matches(|c: char| !c.is_alphanumeric()));
        if directives::find(name).is_some_and(|(name, ..)| !["passwd", "secret"].contains(&name)) {
            masked += line;
            continue;
        }
        let secret = rest.trim_start_matches(|c: char| c == '=' || c.is_whitespace());
        masked += &line[..line.len() - secret.len()];
        masked += if secret.is_empty() { "" } else { "********\n" };
    }
    masked
}

impl CfParser {
    fn line(&mut self, code: &str, is_indented: bool, at: At, report: &mut Diagnostics) {
        let (word, rest) = split_name(code);
        let name_at = at.part(0, word.len());
        let Some((name, scope, kind)) = directives::find(word) else {
            return match word {
                "" => report.error(at, "expected `name=value`", "start a comment with `#`"),
                _ => {
                    let fix = directives::suggestion(word);
                    report.error(name_at, format!("unknown directive `{word}`"), fix);
                }
            };
        };
        if matches!(name, "virtual" | "virtual6") {
            self.sections.push(CfSection::default());
            self.is_open = true;
        } else if scope == DirectiveScope::Virtual || (is_indented && !self.sections.is_empty()) {
            if scope == DirectiveScope::Global {
                let fix = "move it above the first `virtual=`, without indentation";
                return report.error(name_at, format!("`{name}` is a global directive"), fix);
            }
            if !(self.is_open && is_indented) {
                let fix = "indent it below `virtual=`; an empty or unindented line ends a service";
                report.error(name_at, format!("`{name}` is outside a virtual service"), fix);
            }
            // Avoid repeating the error for the following lines.
            self.is_open = true;
        } else {
            self.is_open = false;
        }
        let Some(text) = rest.trim_start().strip_prefix('=').map(str::trim_start) else {
            if (name, rest) != ("supervised", "") {
                report.error(name_at, format!("`{name}` has no `=`"), format!("write `{name}=…`"));
            }
            return;
        };
        let at = at.part(code.len() - text.len(), text.len());
        let text = match kind {
            DirectiveValue::Ignored(_) => Some(String::new()),
            _ => unquoted(text, at, report),
        };
        let Some(value) = text.and_then(|text| kind.read(name, &text, at, report)) else { return };
        let open = self.sections.last_mut().filter(|_| self.is_open);
        let section = open.unwrap_or(&mut self.globals);
        if let Some(old) = section.get(name).filter(|_| !name.starts_with("real")) {
            let message = format!("this `{name}` has no effect: a later one replaces it");
            report.warning(old.at, message, "remove one of them");
        }
        section.0.push((name, Located::new(value, at)));
    }
}

/// Strips the quotes from a value. There are no escape sequences, and the value ends at the last
/// quote.
fn unquoted(text: &str, at: At, report: &mut Diagnostics) -> Option<String> {
    let is_other_quote = |c| c == '\'' || matches!(characters::odd(c), Some((_, Some('"' | '\''))));
    let (message, fix) = if text.len() > VALUE_MAX {
        ("this value is longer than 2048 bytes", "shorten it")
    } else if text.contains(|c: char| c.is_control() && c != '\t') {
        ("this value contains a control character", "retype it")
    } else if text.starts_with(is_other_quote) {
        ("wrong kind of quotes", "type straight double quotes: \"")
    } else if !text.starts_with('"') {
        return Some(text.to_owned());
    } else if let Some((inner, _)) = text[1..].rsplit_once('"') {
        // Use the original text, to preserve no-break spaces inside quotes.
        return Some(report.text(at.part(1, inner.len())).to_owned());
    } else {
        ("the closing quote is missing", "add a straight \"; `#` starts a comment even in quotes")
    };
    report.error(at, message, fix);
    None
}
