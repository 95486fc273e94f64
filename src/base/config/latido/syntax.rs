//! TOML parsing, and diagnosis of common syntax mistakes.
use crate::diagnostic::{At, Diagnostics};
use toml::Spanned;
use toml::de::DeTable;

/// Parses the text registered as `file`. Returns `None` for invalid TOML, and reports at most one
/// error per line, with a suggested correction.
pub(super) fn parse<'a>(
    text: &'a str,
    file: usize,
    report: &mut Diagnostics,
) -> Option<Spanned<DeTable<'a>>> {
    let errors = report.errors();
    let (document, faults) = DeTable::parse_recoverable(text);
    let mut lines = Vec::new();
    // The keys of a duplicate table are duplicates too; report only the table.
    let mut table_twice = false;
    for fault in &faults {
        let Some(span) = fault.span() else {
            report.error(At::file(file), format!("{NOT}{}", fault.message()), SEE);
            continue;
        };
        let start = text[..span.start].rfind('\n').map_or(0, |at| at + 1);
        if lines.contains(&start) {
            continue;
        }
        lines.push(start);
        let line = text[start..].lines().next().unwrap_or("");
        if fault.message() == "duplicate key" {
            let table = line.trim_start().starts_with('[');
            if table_twice && !table {
                continue;
            }
            table_twice = table;
        }
        if let Some((message, fix, last)) = list(text, start, span.start, fault.message()) {
            report.error(At::span(file, span.start, span.end), format!("{NOT}{message}"), fix);
            if last {
                break;
            }
            continue;
        }
        let (message, fix) = meant(line, fault.message())
            .unwrap_or_else(|| (fault.message().to_owned(), SEE.to_owned()));
        report.error(At::span(file, span.start, span.end), format!("{NOT}{message}"), fix);
    }
    (faults.is_empty() && report.errors() == errors).then_some(document)
}

const NOT: &str = "invalid TOML: ";
const SEE: &str = "see docs/configuration.md for the syntax";

/// Diagnoses an error in a list: the message, the fix, and whether all later errors result from it.
/// `start` is the offset of the line where the parser noticed it, `at` the offset of the error.
fn list(text: &str, start: usize, at: usize, fault: &str) -> Option<(String, String, bool)> {
    let line = text[start..].lines().next().unwrap_or("").trim_start();
    // A line that starts with a key or a table header indicates an unclosed list above it.
    let first = text[start..at].trim().is_empty();
    let say = |message: &str, fix: &str, last| Some((message.into(), fix.into(), last));
    let key = line.split_once('=').is_some_and(|(key, _)| !key.contains(['"', '{', ',', '[']));
    let apart = fault.starts_with("missing comma between array");
    if fault.starts_with("unclosed array,") || apart && first && (key || line.starts_with('[')) {
        return say("a list opened above is not closed", "close it with `]`", true);
    }
    if apart {
        let fix = match text[at..].chars().next() {
            Some(';') => "write `,` instead of `;`",
            _ => "add `,` after the previous item",
        };
        return say("list items must be separated by commas", fix, false);
    }
    if fault.starts_with("missing assignment between key-value") {
        return say("`=` is missing between key and value", "use `=`, not `:`", false);
    }
    if fault.starts_with("missing key for inline table") {
        let fix = "use `[` and `]` for a list; `{` and `}` enclose key-value pairs";
        return say("expected a key", fix, true);
    }
    None
}

/// Diagnoses a line: the message and a suggested correction.
fn meant(line: &str, fault: &str) -> Option<(String, String)> {
    let say = |message: &str, fix: String| Some((message.to_owned(), fix));
    let line = line.trim();
    if line.starts_with("//") || line.starts_with(';') || line.starts_with("--") {
        let comment = line.trim_start_matches(['/', ';', '-', ' ']);
        return say("a comment starts with `#`", format!("write `# {comment}`"));
    }
    if line.starts_with("```") {
        return say("this line is markup from a web page", "remove it".to_owned());
    }
    if fault == "duplicate key" {
        return duplicate(line);
    }
    let line = code(line);
    if let Some(rest) = line.strip_prefix('[') {
        let name = rest.trim_matches(['[', ']', ' ']);
        let brackets = if rest.starts_with('[') { 2 } else { 1 };
        let (open, close) = ("[".repeat(brackets), "]".repeat(brackets));
        let corrected = format!("{open}{name}{close}");
        return (line != corrected)
            .then(|| ("a table name must be in brackets".into(), format!("write `{corrected}`")));
    }
    let Some((key, value)) = line.split_once('=') else {
        let end = line.find(|c: char| !c.is_ascii_alphanumeric() && c != '_')?;
        let (key, value) = (&line[..end], line[end..].trim_start_matches([' ', '\t', ':']));
        let known = !key.is_empty() && !value.is_empty() && !key.starts_with(char::is_numeric);
        return known.then(|| {
            (
                "`=` is missing between key and value".into(),
                format!("write `{key} = {}`", quoted(value)),
            )
        });
    };
    let (key, value) = (key.trim(), value.trim());
    let whole = quoted(value);
    if value.is_empty() {
        return say("this key has no value", format!("give `{key}` a value, or remove the line"));
    }
    if whole != value && !key.contains([' ', '"', '{']) {
        return say("a string must be in quotes", format!("write `{key} = {whole}`"));
    }
    None
}

/// Strips the comment from a line.
fn code(line: &str) -> &str {
    let mut quote = None;
    for (at, c) in line.char_indices() {
        match (c, quote) {
            ('#', None) => return line[..at].trim_end(),
            ('"' | '\'', None) => quote = Some(c),
            (_, Some(open)) if c == open => quote = None,
            _ => {}
        }
    }
    line
}

/// Adds missing quotes to a simple value; returns any other value unchanged.
fn quoted(value: &str) -> String {
    if let Some(list) = value.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'))
        && !list.contains(['{', '['])
    {
        let items: Vec<String> =
            list.split(',').map(str::trim).filter(|one| !one.is_empty()).map(quoted).collect();
        return format!("[{}]", items.join(", "));
    }
    let bare = value.trim_matches(['"', '\'']);
    match bare.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "si" | "sí" if bare == value => return "true".to_owned(),
        "false" | "no" | "off" if bare == value => return "false".to_owned(),
        _ => {}
    }
    let whole = value.len() >= 2 && value.starts_with(['"', '\'']) && value.ends_with(&value[..1]);
    let plain = bare.parse::<f64>().is_ok() && bare == value;
    if whole || plain || bare.contains(['"', '\'', '{', '}', '[', ']']) {
        return value.to_owned();
    }
    format!("\"{bare}\"")
}

/// Diagnoses a duplicate key or table, including `[link]` written for `[[link]]`.
fn duplicate(line: &str) -> Option<(String, String)> {
    let line = code(line);
    if let Some(rest) = line.strip_prefix('[') {
        let name = rest.trim_matches(['[', ']', ' ']);
        let fix = if ["link", "group", "witness", "fence"].contains(&name) {
            format!("to define several, write `[[{name}]]` with double brackets for each")
        } else {
            format!("put all its keys under one `[{name}]`")
        };
        return Some((format!("`[{name}]` appears twice"), fix));
    }
    let key = line.split_once('=')?.0.trim();
    let fix = "remove one of the two lines, or add a missing `[[…]]` above this one";
    Some((format!("`{key}` appears twice"), fix.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(line: &str, message: &str, fix: &str) {
        let mut report = Diagnostics::default();
        let file = report.file(std::path::Path::new("latido.toml"), line);
        assert!(parse(line, file, &mut report).is_none(), "{line}");
        let found = report.finish();
        assert!(found[0].message.contains(message), "{line}: {:?}", found[0]);
        assert!(found[0].fix.contains(fix), "{line}: {:?}", found[0]);
        assert_eq!(found.len(), 1, "{line}: {found:?}");
    }

    #[test]
    fn what_was_meant() {
        for (line, message, fix) in [
            ("interface = eth0", "quotes", "`interface = \"eth0\"`"),
            ("dead = 1s # short", "quotes", "`dead = \"1s\"`"),
            ("address = 10.0.0.1/24", "quotes", "`address = \"10.0.0.1/24\"`"),
            ("interface = \"eth0", "quotes", "`interface = \"eth0\"`"),
            ("nodes = [pi, debian]", "quotes", "`nodes = [\"pi\", \"debian\"]`"),
            ("probe = True", "quotes", "`probe = true`"),
            ("name: shop", "`=` is missing", "`name = \"shop\"`"),
            ("interface \"eth0\"", "`=` is missing", "`interface = \"eth0\"`"),
            ("name =", "no value", "give `name` a value"),
            ("// a note", "comment", "`# a note`"),
            ("```toml", "web page", "remove"),
            ("; a note", "comment", "`# a note`"),
            ("[[link]\na = 1", "brackets", "`[[link]]`"),
            ("[link\na = 1", "brackets", "`[link]`"),
            ("[a b]", "invalid TOML", SEE),
            ("[link]\na = 1\n[link]\na = 2", "`[link]` appears twice", "`[[link]]`"),
            ("[log]\n[log]", "`[log]` appears twice", "under one `[log]`"),
            ("a = 1\na = 2", "`a` appears twice", "remove one"),
            ("a = [1,", "is not closed", "`]`"),
            ("a = [\"b\"\nc = 1\n[d]\ne = 1", "is not closed", "`]`"),
            ("a = [\"b\"; \"c\"]", "commas", "instead of `;`"),
            ("a = [\n{ b = 1 }\n{ b = 2 }\n]", "commas", "after the previous item"),
            ("a = { b: 1 }", "`=` is missing", "not `:`"),
            ("a = {\n{ b = 1 },\n}", "expected a key", "`[`"),
        ] {
            check(line, message, fix);
        }
    }
}
