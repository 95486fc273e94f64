//! A reader for the output of `compose config`, which Compose 1 cannot print as JSON.
//!
//! That output is in block style, with one key or item on each line. All scalars become strings,
//! and those of several lines are joined with spaces.
use serde_json::{Map, Value};

/// Maximum nesting depth that is parsed.
const DEPTH_MAX: usize = 8;

pub(super) fn parse(text: &str) -> Value {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let lines = lines.map(|line| (line.len() - line.trim_start().len(), line.trim()));
    YamlReader::default().block(&lines.collect::<Vec<_>>(), 0)
}

/// The anchors that were read so far.
#[derive(Default)]
struct YamlReader(Map<String, Value>);

impl YamlReader {
    /// Parses a block. `lines` holds each line's indentation and text.
    fn block(&mut self, lines: &[(usize, &str)], depth: usize) -> Value {
        let Some(&(indent, first)) = lines.first().filter(|_| depth < DEPTH_MAX) else {
            return Value::Null;
        };
        if first.starts_with("- ") {
            let item = |part: &[(usize, &str)]| {
                let head = part[0].1.strip_prefix("- ").unwrap_or_default();
                match split_key(head) {
                    Some(_) => self.block(&[&[(indent + 2, head)], &part[1..]].concat(), depth + 1),
                    None => self.value(head, &part[1..], depth),
                }
            };
            return lines.chunk_by(|_, next| next.0 > indent).map(item).collect();
        }
        // A list may be indented like its key.
        let parts = lines.chunk_by(|_, next| next.0 > indent || next.1.starts_with("- "));
        let entry = |part: &[(usize, &str)]| {
            let (key, head) = split_key(part[0].1)?;
            Some((unquote(key), self.value(head, &part[1..], depth)))
        };
        Value::Object(parts.filter_map(entry).collect())
    }

    fn value(&mut self, head: &str, rest: &[(usize, &str)], depth: usize) -> Value {
        if let Some(name) = head.strip_prefix('&') {
            let value = self.block(rest, depth + 1);
            self.0.insert(name.to_owned(), value.clone());
            value
        } else if let Some(name) = head.strip_prefix('*') {
            self.0.get(name).cloned().unwrap_or_default()
        } else if head.is_empty() {
            self.block(rest, depth + 1)
        } else {
            unquote(&rest.iter().fold(head.to_owned(), |text, line| text + " " + line.1)).into()
        }
    }
}

fn split_key(line: &str) -> Option<(&str, &str)> {
    line.split_once(": ").or_else(|| Some((line.strip_suffix(':')?, "")))
}

fn unquote(text: &str) -> String {
    match text.strip_prefix('\'').and_then(|it| it.strip_suffix('\'')) {
        Some(inner) => inner.replace("''", "'"),
        None => serde_json::from_slice(text.as_bytes()).unwrap_or_else(|_| text.to_owned()),
    }
}
