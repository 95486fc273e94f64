//! The preprocessor: comments, `$NAME`, `@id` and `include`.
use super::KeepalivedNode;
use super::host::NAMES_MAX;
use super::notes::ConversionNotes;
use super::syntax::ConfStatement;
use latido_config::diagnostic::At;
use latido_config::{PerlRegex, files};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Maximum nesting depth of `include` and of `$` expansion.
const DEPTH_MAX: usize = 8;
/// Maximum number of files read and directories listed per node.
const FILES_MAX: usize = 256;
/// Maximum number of bytes read and substituted per node.
const BYTES_MAX: usize = 1 << 20;
const STATEMENTS_MAX: usize = 20_000;
const STATEMENT_BYTES_MAX: usize = 2048;
const DEFINITIONS_MAX: usize = 256;

const INCLUDES: &[&str] = &["include", "includer", "includem", "includew", "includeb", "includea"];

struct Preprocessor<'a> {
    node: &'a KeepalivedNode<'a>,
    id: &'a str,
    notes: &'a ConversionNotes,
    definitions: BTreeMap<String, String>,
    output: ConfStatement,
    files: usize,
    bytes: usize,
    /// The line that is being read.
    at: At,
}

/// A result whose error names the exceeded limit.
type WithinLimits<T = ()> = Result<T, &'static str>;

fn limit(amount: usize, most: usize, what: &'static str) -> WithinLimits {
    if amount > most { Err(what) } else { Ok(()) }
}

/// Reads all statements of a node into one flat block. Each brace is a separate statement.
pub(super) fn read(node: &KeepalivedNode, notes: &ConversionNotes) -> ConfStatement {
    let id = node.id.as_deref().or(node.name.split('.').next()).unwrap_or_default();
    let mut reader = Preprocessor {
        node,
        id,
        notes,
        definitions: BTreeMap::new(),
        output: ConfStatement::default(),
        files: 0,
        bytes: 0,
        at: At::default(),
    };
    if let Err(what) = reader.file(&node.path, 0) {
        let problem = format!("the limit of {what} is exceeded");
        let fix =
            "shorten the configuration, and look for a file or definition that refers to itself";
        notes.error(reader.at, problem, fix);
    }
    reader.output
}

impl Preprocessor<'_> {
    fn spend(&mut self, files: usize, bytes: usize) -> WithinLimits {
        self.files += files;
        self.bytes += bytes;
        limit(self.files, FILES_MAX, "256 files and directories")?;
        limit(self.bytes, BYTES_MAX, "1 MiB after `include` and `$` expansion")
    }

    fn file(&mut self, path: &Path, depth: usize) -> WithinLimits {
        limit(depth, DEPTH_MAX, "8 levels of `include`")?;
        let mut content = self.node.files.read(path);
        if content.as_ref().is_ok_and(|bytes| bytes.len() as u64 > files::FILE_MAX) {
            content = Err("the file is larger than 128 KiB".to_owned());
        }
        let text = String::from_utf8_lossy(content.as_deref().unwrap_or_default());
        self.spend(1, text.len())?;
        let name = format!("{}:{}", self.node.name, path.display());
        let file = self.notes.file(&name, &without_secrets(&text));
        if depth == 0 {
            self.output.at = At::file(file);
        }
        if let Err(why) = &content {
            self.notes.error(At::file(file), why, "name a readable keepalived.conf");
        }
        if self.node.files.is_private(path) {
            self.notes.set_private();
        }
        let dir = path.parent().unwrap_or(path);
        let (mut offset, mut pending) = (0, String::new());
        for line in text.split('\n').chain([""]) {
            let code = without_comment(line.trim_ascii());
            if pending.is_empty() {
                let start = offset + line.len() - line.trim_ascii_start().len();
                self.at = At::span(file, start, start + code.trim_ascii().len());
            }
            offset += line.len() + 1;
            pending += &code;
            // Only a definition can continue on the next line.
            if line.trim_ascii().ends_with('\\') && pending.starts_with(['$', '@']) {
                pending.truncate(pending.trim_end_matches('\\').len());
                pending.push('\n');
            } else {
                self.line(&std::mem::take(&mut pending), dir, depth)?;
            }
        }
        Ok(())
    }

    /// The line without its `@id` conditions; empty if it is for another node.
    fn own_part<'t>(&self, line: &'t str) -> &'t str {
        let mut line = line.trim_ascii();
        while let Some(rest) = line.strip_prefix('@') {
            let (id, rest) = first_word(rest);
            let applies = id.strip_prefix('^').map_or(id == self.id, |id| id != self.id);
            line = if applies { rest } else { "" };
        }
        line
    }

    /// Records a `$NAME=value` definition. Returns whether the line is a definition.
    fn define(&mut self, line: &str) -> WithinLimits<bool> {
        let (name, rest) = identifier(line.strip_prefix('$').unwrap_or_default());
        let Some(value) = rest.trim_ascii().strip_prefix('=') else { return Ok(false) };
        self.definitions.insert(name.to_owned(), value.trim_ascii().to_owned());
        limit(self.definitions.len(), DEFINITIONS_MAX, "256 `$` definitions").map(|()| true)
    }

    fn line(&mut self, line: &str, dir: &Path, depth: usize) -> WithinLimits {
        let line = self.own_part(line);
        if self.define(line)? {
            return Ok(());
        }
        let (mut expanded, at) = (String::new(), self.at);
        self.expand(&line.replace('\n', " "), dir, 0, &mut expanded)?;
        for line in expanded.split('\n') {
            self.at = at;
            let line = self.own_part(line);
            let (keyword, rest) = first_word(line);
            if self.define(line)? {
                self.refuse("a definition within a definition");
            } else if keyword.starts_with("~SEQ") || keyword.starts_with("~LST") {
                self.refuse(&keyword[..4]);
            } else if INCLUDES.contains(&keyword) {
                for path in self.glob(dir, rest.trim_matches('"'))? {
                    self.file(&path, depth + 1)?;
                }
            } else {
                self.split_at_braces(line)?;
            }
        }
        Ok(())
    }

    fn refuse(&self, what: &str) {
        let problem = format!("{what} is not supported");
        self.notes.error(self.at, problem, "write out what it stands for in a copy of the file");
    }

    fn expand(
        &mut self,
        mut text: &str,
        dir: &Path,
        depth: usize,
        out: &mut String,
    ) -> WithinLimits {
        limit(depth, DEPTH_MAX, "8 levels of `$` expansion")?;
        while let Some((before, after)) = text.split_once('$') {
            *out += before;
            let braced = after.strip_prefix('{');
            let (name, rest) = identifier(braced.unwrap_or(after));
            let rest = match braced {
                Some(_) => rest.strip_prefix('}'),
                None => rest.bytes().next().is_none_or(|c| b" \t\n,)".contains(&c)).then_some(rest),
            };
            let value = match (self.definitions.get(name), name) {
                (Some(value), _) => Some(value.clone()),
                (None, "_INSTANCE") => Some(self.id.to_owned()),
                (None, "_PWD") => {
                    std::path::absolute(dir.join(".")).ok().map(|it| it.display().to_string())
                }
                (None, "_HASH") => Some("#".to_owned()),
                (None, "_BANG") => Some("!".to_owned()),
                (None, "_RANDOM" | "_ENV") => {
                    self.refuse(name);
                    None
                }
                (None, _) => None,
            };
            if let (Some(value), Some(rest)) = (value, rest) {
                self.spend(0, value.len())?;
                self.expand(&value, dir, depth + 1, out)?;
                text = rest;
            } else {
                out.push('$');
                text = after;
            }
        }
        *out += text;
        Ok(())
    }

    fn split_at_braces(&mut self, line: &str) -> WithinLimits {
        let (mut start, mut secret_end, mut quoted) = (0, 0, false);
        for (place, byte) in line.bytes().enumerate() {
            quoted ^= byte == b'"';
            if !quoted && matches!(byte, b'{' | b'}') {
                self.push(&line[start.max(secret_end).min(place)..place])?;
                self.push(&line[place..=place])?;
                // If a password contains a brace, the text after the brace must not be shown as an
                // unknown keyword.
                if line[start..place].contains("auth_pass") && !line[..place].ends_with([' ', '\t'])
                {
                    secret_end = place + first_word(&line[place..]).0.len();
                }
                start = place + 1;
            }
        }
        self.push(&line[start.max(secret_end)..])
    }

    fn push(&mut self, text: &str) -> WithinLimits {
        limit(text.len(), STATEMENT_BYTES_MAX, "2048 bytes in a statement")?;
        let (text, all) = (text.trim_ascii(), &mut self.output.body);
        if !text.is_empty() {
            all.push(ConfStatement::new(text, self.at, all.len()));
        }
        limit(all.len(), STATEMENTS_MAX, "20,000 statements and braces")
    }

    /// The files that match a pattern of glob(7), sorted.
    fn glob(&mut self, dir: &Path, pattern: &str) -> WithinLimits<Vec<PathBuf>> {
        limit(pattern.len(), STATEMENT_BYTES_MAX, "2048 bytes in a statement")?;
        if pattern.contains('{') {
            self.refuse("`{` in a file name");
        }
        let mut paths = vec![dir.join(if pattern.starts_with('/') { "/" } else { "" })];
        let last = pattern.split('/').count() - 1;
        for (index, part) in pattern.split('/').enumerate() {
            if index < last && !part.contains(['*', '?', '[']) {
                paths.iter_mut().for_each(|path| path.push(part));
                continue;
            }
            let regex = PerlRegex::new(&glob_regex(part), "");
            for parent in std::mem::take(&mut paths) {
                self.spend(1, 0)?;
                let is_here = parent.as_os_str().is_empty();
                let mut names =
                    self.node.files.list(if is_here { Path::new(".") } else { &parent });
                limit(names.len(), NAMES_MAX, "4096 names in a directory")?;
                names.sort();
                for name in &names {
                    if name.starts_with('.') == part.starts_with('.')
                        && regex.as_ref().is_ok_and(|it| it.is_in(name.as_bytes()))
                    {
                        paths.push(parent.join(name));
                    }
                }
                limit(paths.len(), FILES_MAX, "256 files and directories")?;
            }
        }
        if paths.is_empty() {
            let problem = format!("`include {pattern}` matches no file");
            self.notes.warn(self.at, problem, "if this is a copy, copy the included files too");
        }
        Ok(paths)
    }
}

fn glob_regex(pattern: &str) -> String {
    let mut regex = "^".to_owned();
    for c in pattern.chars() {
        match c {
            '*' => regex += ".*",
            '?' => regex += ".",
            '!' | '^' if regex.ends_with('[') => regex += "^",
            '[' | ']' | '-' => regex.push(c),
            _ => regex += &regex_lite::escape(c.encode_utf8(&mut [0; 4])),
        }
    }
    regex + "$"
}

fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_at(text.bytes().take_while(|c| !c.is_ascii_whitespace()).count());
    (word, rest.trim_ascii())
}

fn identifier(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(|c| c.is_ascii_alphanumeric() || *c == b'_').count())
}

/// Strips a comment. `#` and `!` start one even within a word, unless escaped or in double quotes.
fn without_comment(line: &str) -> String {
    let (mut code, mut quoted, mut escaped) = (String::new(), false, false);
    for c in line.chars() {
        match c {
            '#' | '!' if !quoted && escaped => _ = code.pop(),
            '#' | '!' if !quoted => break,
            '"' if !escaped => quoted = !quoted,
            _ => {}
        }
        escaped = c == '\\' && !escaped;
        code.push(c);
    }
    code
}

/// Masks secrets for diagnostics, preserving offsets. It hides the values of definitions, and the
/// text after any word that may introduce a password, even a misspelt one.
fn without_secrets(text: &str) -> String {
    let mut shown = String::new();
    for line in text.split('\n') {
        let (lower, mut public) = (line.to_ascii_lowercase(), line.len());
        for hint in ["auth", "pass", "key", "$"] {
            if let Some(place) = lower.find(hint).filter(|_| hint != "$" || line.contains('=')) {
                public = public.min(line.len() - identifier(&line[place + 1..]).1.len());
            }
        }
        shown += &line[..public];
        shown.extend(line[public..].bytes().map(|c| if c <= b' ' { ' ' } else { '*' }));
        shown.push('\n');
    }
    shown
}
