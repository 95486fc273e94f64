//! Detection of look-alike and invisible characters. They come with text that was pasted from a web
//! page or a word processor.
//!
//! Look-alike spaces are read as spaces. Invisible characters that change the meaning are reported.
//! `plain` preserves byte offsets, so that messages can show the original line.

/// The syntax of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    /// `latido.toml`: quoted strings, which may contain any character.
    Toml,
    /// Whitespace-separated words; `#` starts a comment anywhere.
    Words,
}

/// A byte offset and the character there.
pub(super) type CharAt = (usize, char);

/// Text normalised for the parsers.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct PlainText {
    /// The normalised text, with the same length in bytes as the original.
    pub(super) text: String,
    /// Typographic quotes used in place of straight ones.
    pub(super) quotes: Vec<CharAt>,
    /// Invisible characters within a word or a string.
    pub(super) hidden: Vec<CharAt>,
}

/// The name of a look-alike or invisible character, and the intended character, if any.
pub fn odd(c: char) -> Option<(&'static str, Option<char>)> {
    Some(match c {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => ("a no-break space", Some(' ')),
        '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => {
            ("a non-standard space", Some(' '))
        }
        '\u{2028}' | '\u{2029}' | '\u{85}' => ("an invisible line break", Some(' ')),
        '\u{200b}' => ("a zero-width space", None),
        '\u{feff}' => ("a byte-order mark", None),
        '\u{ad}' => ("an invisible soft hyphen", None),
        '\u{200c}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2064}'
        | '\u{2066}'..='\u{2069}' => ("an invisible character", None),
        '\u{300}'..='\u{36f}' => ("a combining accent (common on macOS)", None),
        '\u{b}' | '\u{c}' => ("a form feed or vertical tab", Some(' ')),
        c if c.is_control() && !matches!(c, '\t' | '\n') => ("a control character", None),
        '“' | '”' | '„' | '‟' | '«' | '»' | '″' | '＂' => {
            ("a typographic quote", Some('"'))
        }
        '‘' | '’' | '‚' | '‛' | '′' | '´' | '＇' => ("a typographic quote", Some('\'')),
        '–' => ("an en dash", Some('-')),
        '—' | '―' => ("an em dash", Some('-')),
        '‐' | '‑' | '‒' | '−' | '﹣' | '－' => ("a non-ASCII hyphen", Some('-')),
        '！'..='～' => {
            ("a full-width character", char::from_u32(u32::from(c).wrapping_sub(0xfee0)))
        }
        '\u{400}'..='\u{4ff}' => ("a Cyrillic letter", Some(c)),
        _ => return None,
    })
}

/// Describes the first look-alike or invisible character in `text`, for example
/// `the – in it is an en dash (U+2013): type -`.
pub(super) fn explain(text: &str) -> Option<String> {
    let (c, (name, meant)) = text.chars().find_map(|c| Some((c, odd(c)?)))?;
    let code = u32::from(c);
    Some(match meant {
        Some(' ') | None => format!("it contains {name} (U+{code:04X}): retype it"),
        Some(meant) if meant == c => format!("the {c} in it is {name} (U+{code:04X}): retype it"),
        Some(meant) => format!("the {c} in it is {name} (U+{code:04X}): type {meant}"),
    })
}

/// Whether `c` is a look-alike space or an invisible character.
fn unseen(c: char) -> bool {
    hidden(c).is_some()
}

/// The name of a look-alike space or invisible character.
pub(super) fn hidden(c: char) -> Option<&'static str> {
    odd(c).filter(|(_, meant)| matches!(meant, None | Some(' '))).map(|(name, _)| name)
}

/// The length of the look-alike space or invisible character that `bytes` starts with, if any.
pub(super) fn false_blank(bytes: &[u8]) -> Option<usize> {
    let first = |length: usize| std::str::from_utf8(bytes.get(..length)?).ok()?.chars().next();
    (2..=3).find(|length| first(*length).is_some_and(unseen))
}

/// The scanner's state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ScanState {
    Between,
    Comment,
    /// In a string that ends at this quote or at the end of the line.
    Text(char),
    /// In a string opened by a typographic quote; either style closes it.
    Typographic(char),
    /// In a multi-line string that ends with three of this quote.
    Long(char),
}

/// Replaces look-alike spaces with spaces, and typographic quotes with straight ones where they
/// cannot be intended.
pub(super) fn plain(text: &str, syntax: Syntax) -> PlainText {
    let mut reader = CharScanner {
        text,
        syntax,
        state: ScanState::Between,
        last: None,
        plain: PlainText::default(),
    };
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        let rest = &text[at..];
        if let (ScanState::Between | ScanState::Long(_), '"' | '\'') = (reader.state, c)
            && syntax == Syntax::Toml
            && rest.chars().take(3).eq([c; 3])
            && !matches!(reader.state, ScanState::Long(quote) if quote != c)
        {
            let inside = reader.state != ScanState::Between;
            reader.state = if inside { ScanState::Between } else { ScanState::Long(c) };
            reader.plain.text.push_str(&rest[..3]);
            chars.nth(1);
            continue;
        }
        if c == '\\' && matches!(reader.state, ScanState::Text('"') | ScanState::Long('"')) {
            reader.plain.text.push(c);
            if let Some((_, escaped)) = chars.next() {
                reader.plain.text.push(escaped);
            }
            continue;
        }
        reader.take(at, c);
    }
    reader.end_of_line();
    reader.plain
}

struct CharScanner<'a> {
    text: &'a str,
    syntax: Syntax,
    state: ScanState,
    /// The last typographic quote within a string.
    last: Option<CharAt>,
    plain: PlainText,
}

impl CharScanner<'_> {
    fn take(&mut self, at: usize, c: char) {
        let quote = odd(c).and_then(|(_, meant)| meant).filter(|meant| matches!(meant, '"' | '\''));
        match (self.state, c) {
            (
                ScanState::Between
                | ScanState::Text(_)
                | ScanState::Typographic(_)
                | ScanState::Comment,
                '\n',
            ) => {
                self.end_of_line();
                self.state = ScanState::Between;
            }
            (ScanState::Between, '#') => self.state = ScanState::Comment,
            (ScanState::Between, '"' | '\'') if self.syntax == Syntax::Toml => {
                (self.state, self.last) = (ScanState::Text(c), None);
            }
            (ScanState::Between, _) if self.syntax == Syntax::Toml && quote.is_some() => {
                let straight = quote.unwrap_or('"');
                self.state = ScanState::Typographic(straight);
                // Padding before an opening quote or after a closing one is harmless.
                self.fill(c.len_utf8() - 1);
                self.plain.text.push(straight);
                self.plain.quotes.push((at, c));
                return;
            }
            (ScanState::Typographic(open), _) if quote == Some(open) || c == open => {
                self.state = ScanState::Between;
                self.plain.text.push(open);
                self.fill(c.len_utf8() - 1);
                return;
            }
            (ScanState::Text(open), _) if c == open => self.state = ScanState::Between,
            (ScanState::Text(open), _) if quote == Some(open) => self.last = Some((at, c)),
            (ScanState::Comment, _) if c.is_control() && c != '\t' => {
                return self.fill(c.len_utf8());
            }
            _ => {}
        }
        if self.state != ScanState::Comment && self.is_hidden(at, c) {
            let word = self.state == ScanState::Between;
            if word && (odd(c).is_some_and(|(_, meant)| meant.is_some()) || self.at_edge(at, c)) {
                return self.fill(c.len_utf8());
            }
            self.plain.hidden.push((at, c));
        }
        self.plain.text.push(c);
    }

    /// Closes an unterminated string at its last typographic quote.
    fn end_of_line(&mut self) {
        if let (ScanState::Text(open), Some((at, c))) = (self.state, self.last.take()) {
            let pad = " ".repeat(c.len_utf8() - 1);
            self.plain.text.replace_range(at..at + c.len_utf8(), &format!("{open}{pad}"));
            self.plain.quotes.push((at, c));
        }
    }

    fn fill(&mut self, bytes: usize) {
        self.plain.text.extend(std::iter::repeat_n(' ', bytes));
    }

    fn is_hidden(&self, at: usize, c: char) -> bool {
        // These joiners are legitimate in non-Latin scripts and emoji.
        let joins = matches!(c, '\u{200c}' | '\u{200d}')
            && self.text[..at].chars().next_back().is_some_and(|before| !before.is_ascii());
        !joins && (unseen(c) || c == char::REPLACEMENT_CHARACTER)
    }

    /// Whether the character `c` at offset `at` is next to whitespace or to either end of the line.
    fn at_edge(&self, at: usize, c: char) -> bool {
        let blank = |c: Option<char>| c.is_none_or(|c| c.is_whitespace() || unseen(c));
        let after = self.text[at + c.len_utf8()..].chars().next();
        // Replacement characters and combining accents are not spaces.
        let letter = matches!(c, char::REPLACEMENT_CHARACTER | '\u{300}'..='\u{36f}');
        !(letter || c.is_control()) && (blank(self.text[..at].chars().next_back()) || blank(after))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(syntax: Syntax, text: &str, expected: &str, quotes: usize, hidden: usize) {
        let found = plain(text, syntax);
        assert_eq!(found.text, expected);
        assert_eq!(found.text.len(), text.len());
        assert_eq!((found.quotes.len(), found.hidden.len()), (quotes, hidden), "{text}");
    }

    #[test]
    fn toml() {
        let toml = |text, expected, quotes, hidden| {
            check(Syntax::Toml, text, expected, quotes, hidden);
        };
        toml("a = “b”\n", "a =   \"b\"  \n", 1, 0);
        toml("a = ‘b’", "a =   'b'  ", 1, 0);
        toml("a = \"b”\nc = 1", "a = \"b\"  \nc = 1", 1, 0);
        toml("a\u{a0}= 1\u{200b}\n", "a  = 1   \n", 0, 0);
        // Strings are left unchanged; invisible characters in them are reported.
        toml("a = \"O’Brien – “B”\" # “\n", "a = \"O’Brien – “B”\" # “\n", 0, 0);
        toml("a = \"b\u{200b}\" # \u{200b}", "a = \"b\u{200b}\" # \u{200b}", 0, 1);
        toml("a = \"\\\"“\"\n", "a = \"\\\"“\"\n", 0, 0);
        toml("a = \"\"\"\n“ # \"x\n\"\"\" # ñ", "a = \"\"\"\n“ # \"x\n\"\"\" # ñ", 0, 0);
        toml("a = '''\n’\u{a0}'''", "a = '''\n’\u{a0}'''", 0, 1);
        toml("# a\u{c}b\n", "# a b\n", 0, 0);
        toml("na\u{200b}me = 1", "na\u{200b}me = 1", 0, 1);
        toml("a = \"👨\u{200d}🔧\"", "a = \"👨\u{200d}🔧\"", 0, 0);
    }

    #[test]
    fn words() {
        let words = |text, expected, hidden| check(Syntax::Words, text, expected, 0, hidden);
        words("keepalive\u{a0}2 # \u{a0}", "keepalive  2 # \u{a0}", 0);
        words("\u{feff}node a\u{200b}\nb", "   node a   \nb", 0);
        words("10.0.0.1/24/\u{200b}eth0", "10.0.0.1/24/\u{200b}eth0", 1);
        words("it's “so”", "it's “so”", 0);
        words("\u{1b}[32mnode pin\u{303}a", "\u{1b}[32mnode pin\u{303}a", 2);
    }

    #[test]
    fn explained() {
        let said = explain("assume–dead").expect("odd");
        assert_eq!(said, "the – in it is an en dash (U+2013): type -");
        assert!(
            explain("a\u{200b}").expect("odd").contains("contains a zero-width space (U+200B)")
        );
        assert_eq!(explain("contraseña"), None);
    }
}
