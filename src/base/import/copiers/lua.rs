//! A parser for the subset of Lua used in configuration files: calls with tables of literal values.
//! Computed values are skipped and reported.
use super::{At, Diagnostics};
use std::collections::BTreeMap;

/// Maximum nesting depth of tables.
const DEPTH: usize = 16;
/// Maximum length of a list.
const LIST_MAX: usize = 256;

/// A Lua value.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum LuaValue {
    Text(String),
    Bool(bool),
    /// A name, such as `default.rsync`.
    Name(String),
    Table(Vec<LuaField>),
    Number(String),
    /// A value computed at run time.
    Other,
}

/// A table entry: `key = value`, or a positional value.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct LuaField {
    pub(super) key: Option<String>,
    pub(super) value: LuaValue,
    pub(super) at: At,
}

/// A function call: `name { … }` or `name(…)`.
#[derive(Debug)]
pub(super) struct LuaCall {
    pub(super) name: String,
    pub(super) fields: Vec<LuaField>,
    pub(super) at: At,
}

#[derive(Clone, Debug, PartialEq)]
enum LuaToken {
    Name(String),
    Text(String),
    Number(String),
    /// A punctuation character; `..` becomes two `.` tokens.
    Sign(char),
}

/// Returns the calls to any of `functions`, in source order.
pub(super) fn calls(
    text: &str,
    file: usize,
    functions: &[&str],
    report: &mut Diagnostics,
) -> Vec<LuaCall> {
    let tokens = tokens(text, file, report);
    let mut reader =
        LuaParser { tokens: &tokens, next: 0, names: BTreeMap::new(), end: At::file(file) };
    let (mut calls, mut program) = (Vec::new(), None);
    while let Some(token) = reader.peek().cloned() {
        let at = reader.at();
        let LuaToken::Name(name) = &token else {
            reader.next += 1;
            if token != LuaToken::Sign(';') {
                program.get_or_insert(at);
            }
            continue;
        };
        reader.next += 1;
        if name == "local" {
            continue;
        }
        if functions.contains(&name.as_str()) {
            reader.take('=');
            if let Some(fields) = reader.arguments() {
                calls.push(LuaCall { name: name.clone(), fields, at });
                continue;
            }
        } else if reader.take('=') {
            match reader.value(0) {
                LuaValue::Table(fields) if !is_list(&fields) => _ = reader.names.remove(name),
                // Treat the file as a program: skipping the expression may also skip statements.
                LuaValue::Other => {
                    reader.names.remove(name);
                    program.get_or_insert(at);
                }
                value => _ = reader.names.insert(name.clone(), value),
            }
            continue;
        }
        program.get_or_insert(at);
    }
    if let Some(at) = program {
        let message = "this Lua code is not executed";
        let fix = "each `sync` in it is read once, literally; add computed values manually";
        report.warning(at, message, fix);
    }
    calls
}

struct LuaParser<'a> {
    tokens: &'a [(LuaToken, At)],
    next: usize,
    /// Variables that hold plain values or lists of strings.
    names: BTreeMap<String, LuaValue>,
    end: At,
}

/// Whether `fields` is a list of at most `LIST_MAX` strings. Nested lists are rejected, because
/// lists that include other lists by name could grow without bound.
fn is_list(fields: &[LuaField]) -> bool {
    let is_text =
        |field: &LuaField| field.key.is_none() && matches!(field.value, LuaValue::Text(_));
    fields.len() <= LIST_MAX && fields.iter().all(is_text)
}

impl LuaParser<'_> {
    fn peek(&self) -> Option<&LuaToken> {
        self.tokens.get(self.next).map(|(token, _)| token)
    }

    fn at(&self) -> At {
        self.tokens.get(self.next).map_or(self.end, |(_, at)| *at)
    }

    fn take(&mut self, sign: char) -> bool {
        let found = self.peek() == Some(&LuaToken::Sign(sign));
        self.next += usize::from(found);
        found
    }

    /// Parses `{ … }` or `(…)`; table arguments are flattened into their fields.
    fn arguments(&mut self) -> Option<Vec<LuaField>> {
        if self.take('{') {
            return Some(self.fields('}', 0));
        }
        if !self.take('(') {
            return None;
        }
        let mut fields = Vec::new();
        for field in self.fields(')', 0) {
            match field.value {
                LuaValue::Table(inner) if field.key.is_none() => fields.extend(inner),
                _ => fields.push(field),
            }
        }
        Some(fields)
    }

    fn fields(&mut self, end: char, depth: usize) -> Vec<LuaField> {
        let mut fields = Vec::new();
        while self.peek().is_some() && !self.take(end) {
            if self.take(',') || self.take(';') {
                continue;
            }
            let (at, from) = (self.at(), self.next);
            let key = self.key();
            let value = self.value(depth);
            fields.push(LuaField { key, value, at });
            // Always advance by at least one token.
            self.next = self.next.max(from + 1);
        }
        fields
    }

    /// Parses a key: `name =` or `["name"] =`.
    fn key(&mut self) -> Option<String> {
        let rest = &self.tokens[self.next..];
        let sign = |place: usize, sign: char| {
            rest.get(place).is_some_and(|(token, _)| *token == LuaToken::Sign(sign))
        };
        let (name, length) = match rest {
            [(LuaToken::Name(name), _), ..] if sign(1, '=') && !sign(2, '=') => (name, 2),
            [(LuaToken::Sign('['), _), (LuaToken::Text(name), _), ..]
                if sign(2, ']') && sign(3, '=') =>
            {
                (name, 4)
            }
            _ => return None,
        };
        self.next += length;
        Some(name.clone())
    }

    fn value(&mut self, depth: usize) -> LuaValue {
        if depth < DEPTH && self.take('{') {
            let fields = self.fields('}', depth + 1);
            return if self.is_over() { LuaValue::Table(fields) } else { self.computed() };
        }
        if let Some(LuaToken::Number(number)) = self.peek().cloned() {
            self.next += 1;
            return if self.is_over() { LuaValue::Number(number) } else { self.computed() };
        }
        let mut text = String::new();
        loop {
            match self.peek().cloned() {
                Some(LuaToken::Text(part)) => text.push_str(&part),
                Some(LuaToken::Name(name)) => match (name.as_str(), self.names.get(&name)) {
                    (_, Some(LuaValue::Text(part))) => text.push_str(part),
                    ("true" | "false", _) if text.is_empty() => {
                        self.next += 1;
                        let value = LuaValue::Bool(name == "true");
                        return if self.is_over() { value } else { self.computed() };
                    }
                    ("function", _) => return self.computed(),
                    _ if text.is_empty() => return self.name(name),
                    _ => return self.computed(),
                },
                _ => return self.computed(),
            }
            self.next += 1;
            if self.is_over() {
                return LuaValue::Text(text);
            }
            if !(self.take('.') && self.take('.')) {
                return self.computed();
            }
        }
    }

    /// Parses a possibly dotted name, such as `default.rsync`.
    fn name(&mut self, mut name: String) -> LuaValue {
        self.next += 1;
        while let [(LuaToken::Sign('.'), _), (LuaToken::Name(part), _), ..] =
            &self.tokens[self.next..]
        {
            name.push_str(&format!(".{part}"));
            self.next += 2;
        }
        if !self.is_over() {
            return self.computed();
        }
        self.names.get(&name).cloned().unwrap_or(LuaValue::Name(name))
    }

    /// Whether the current value ends at the next token. Outside tables, a name starts the next
    /// statement.
    fn is_over(&self) -> bool {
        let ends = |sign: &char| [',', ';', '}', ')'].contains(sign);
        match self.peek() {
            Some(LuaToken::Name(name)) => !["and", "or"].contains(&name.as_str()),
            None => true,
            Some(LuaToken::Sign(sign)) => ends(sign),
            Some(_) => false,
        }
    }

    /// Skips a computed expression, up to the end of the value.
    fn computed(&mut self) -> LuaValue {
        let mut depth = 0usize;
        while let Some(token) = self.peek() {
            match token {
                LuaToken::Sign('{' | '(' | '[') => depth += 1,
                LuaToken::Sign('}' | ')' | ']') if depth == 0 => break,
                LuaToken::Sign('}' | ')' | ']') => depth -= 1,
                LuaToken::Sign(',' | ';') if depth == 0 => break,
                LuaToken::Name(name) => match name.as_str() {
                    "function" | "if" | "do" | "repeat" => depth += 1,
                    "end" | "until" if depth == 0 => break,
                    "end" | "until" => depth -= 1,
                    // Stop at the start of the next statement.
                    "sync" | "settings" | "local" if depth == 0 => break,
                    _ => {}
                },
                _ => {}
            }
            self.next += 1;
        }
        LuaValue::Other
    }
}

fn tokens(text: &str, file: usize, report: &mut Diagnostics) -> Vec<(LuaToken, At)> {
    let mut tokens = Vec::new();
    let mut from = 0;
    while let Some(first) = text[from..].chars().next() {
        let rest = &text[from..];
        let at = |length: usize| At::span(file, from, from + length);
        let is_comment = rest.starts_with("--");
        let long = long_text(if is_comment { &rest[2..] } else { rest });
        let length = if is_comment {
            long.map_or_else(|| rest.find('\n').unwrap_or(rest.len()), |(_, length)| length + 2)
        } else if let Some((inner, length)) = long {
            let inner = inner.strip_prefix('\n').unwrap_or(inner);
            tokens.push((LuaToken::Text(inner.to_owned()), at(length)));
            length
        } else if first.is_whitespace() {
            first.len_utf8()
        } else if first == '"' || first == '\'' {
            let (inner, length, closed) = quoted(rest, first);
            if !closed {
                let fix = format!("close it with {first}");
                report.error(at(length), "unterminated string", fix);
            }
            tokens.push((LuaToken::Text(inner), at(length)));
            length
        } else if first.is_alphanumeric() || first == '_' {
            let is_number = first.is_numeric();
            let part = |c: char| !(c.is_alphanumeric() || c == '_' || is_number && c == '.');
            let length = rest.find(part).unwrap_or(rest.len());
            let token = if is_number { LuaToken::Number } else { LuaToken::Name };
            tokens.push((token(rest[..length].into()), at(length)));
            length
        } else {
            tokens.push((LuaToken::Sign(first), at(first.len_utf8())));
            first.len_utf8()
        };
        from += length;
    }
    tokens
}

/// Parses a long string, `[[…]]` or `[==[…]==]`. Returns its content and its total length.
fn long_text(text: &str) -> Option<(&str, usize)> {
    let rest = text.strip_prefix('[')?;
    let level = rest.len() - rest.trim_start_matches('=').len();
    let inner = rest[level..].strip_prefix('[')?;
    let end = format!("]{}]", "=".repeat(level));
    let length = inner.find(&end).unwrap_or(inner.len());
    Some((&inner[..length], (level + 2 + length + end.len()).min(text.len())))
}

/// Parses a quoted string. Returns its content, its length including quotes, and whether it is
/// terminated.
fn quoted(text: &str, quote: char) -> (String, usize, bool) {
    let mut inner = String::new();
    let mut letters = text.char_indices().skip(1);
    while let Some((place, letter)) = letters.next() {
        match letter {
            '\n' => return (inner, place, false),
            '\\' => match letters.next() {
                Some((_, 'n')) => inner.push('\n'),
                Some((_, 't')) => inner.push('\t'),
                Some((_, letter)) => inner.push(letter),
                None => {}
            },
            _ if letter == quote => return (inner, place + 1, true),
            _ => inner.push(letter),
        }
    }
    (inner, text.len(), false)
}
