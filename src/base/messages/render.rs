//! The interpreter of compiled patterns.
use super::message::JOINED;
use super::syntax::{CLOSE, END, SELECT, VALUE, VARIANT};
use super::{Argument, Message, MessageSource, Reader, Template, ids};

/// The maximum number of nested messages to translate. Messages can come from other processes, and
/// a pattern that uses an argument twice doubles the work at each level.
const NESTED_MAX: usize = 200;

/// The arguments that are one word of a command that a message advises.
const COMMAND_WORDS: [&str; 8] =
    ["group", "name", "disk", "resource", "label", "program", "path", "device"];

/// A piece of a rendered message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextPiece<'a> {
    /// Text from the catalogue.
    Words(&'a str),
    /// A name, a number or external text.
    Value(&'a str),
}

impl<'a> TextPiece<'a> {
    /// The piece's text.
    pub fn text(self) -> &'a str {
        let (TextPiece::Words(text) | TextPiece::Value(text)) = self;
        text
    }
}

pub(super) struct Renderer<'a> {
    reader: Reader<'a>,
    left: usize,
    /// Between backticks: whether that is a command.
    code: Option<bool>,
    out: &'a mut dyn FnMut(TextPiece<'_>),
}

/// In these methods, `is_shown` says that the reader may see any text of the argument at hand.
impl<'a> Renderer<'a> {
    pub(super) fn of(reader: Reader<'a>, out: &'a mut dyn FnMut(TextPiece<'_>)) -> Renderer<'a> {
        Renderer { reader, left: NESTED_MAX, code: None, out }
    }

    pub(super) fn message(&mut self, message: &Message, is_shown: bool) {
        self.left = self.left.saturating_sub(1);
        let Some(source) = message.source() else {
            return self.outside(TextPiece::Value(message), is_shown);
        };
        let pattern =
            if source.id == JOINED { Some("") } else { (self.reader.pattern)(&source.id) };
        // Translate only if the arguments fit: another release may use others for the same id.
        match pattern.filter(|pattern| self.left > 0 && fits(source, pattern)) {
            Some(pattern) => self.source(source, pattern, is_shown),
            None => self.outside(TextPiece::Words(message), false),
        }
    }

    /// Passes on text that is not from the catalogue.
    fn outside(&mut self, piece: TextPiece<'_>, is_shown: bool) {
        match is_shown || self.reader.may_see(piece.text()) {
            true => (self.out)(piece),
            false => self.words(const { ids::hidden_from_visitors }),
        }
    }

    fn words(&mut self, template: Template) {
        let translated = (self.reader.pattern)(template.id());
        (self.out)(TextPiece::Words(translated.unwrap_or(template.english())));
    }

    pub(super) fn source(&mut self, source: &MessageSource, mut pattern: &str, is_shown: bool) {
        if source.id == JOINED
            && let Some(Argument::List(parts)) = source.argument("parts")
            && let Some(Argument::Text(separator)) = source.argument("separator")
        {
            return self.list(parts, separator, is_shown);
        }
        self.pattern(source, &mut pattern, true);
    }

    /// Consumes `rest` up to the end of the current variant, and renders it if `chosen`.
    fn pattern(&mut self, source: &MessageSource, rest: &mut &str, chosen: bool) {
        loop {
            let words;
            let mark = rest.find([VALUE, SELECT, VARIANT, END]).unwrap_or(rest.len());
            (words, *rest) = rest.split_at(mark);
            if chosen && !words.is_empty() {
                for after in words.split('`').skip(1) {
                    let is_command = after.starts_with("latido ") || after.starts_with("sudo ");
                    self.code = self.code.xor(Some(is_command));
                }
                (self.out)(TextPiece::Words(words));
            }
            if let Some(name) = take(rest, VALUE) {
                let is_shown = self.reader.may_see_argument(&source.id, name);
                match source.argument(name).filter(|_| chosen) {
                    Some(Argument::Text(text))
                        if self.code == Some(true) && COMMAND_WORDS.contains(&name) =>
                    {
                        let is_shown = is_shown || self.reader.may_see(text);
                        self.outside(TextPiece::Value(&super::shell_words([&**text])), is_shown);
                    }
                    value => _ = value.inspect(|it| self.value(it, is_shown)),
                }
            } else if let Some(name) = take(rest, SELECT) {
                let mut open = chosen;
                while let Some(key) = take(rest, VARIANT) {
                    let fits = source.argument(name).is_some_and(|value| value.chooses(key));
                    let this = open && (fits || key.is_empty());
                    open &= !this;
                    self.pattern(source, rest, this);
                }
                *rest = rest.strip_prefix(END).unwrap_or(rest);
            } else {
                return;
            }
        }
    }

    fn value(&mut self, value: &Argument, is_shown: bool) {
        match value {
            Argument::None | Argument::Flag(_) => {}
            Argument::Number(number) => (self.out)(TextPiece::Value(&number.to_string())),
            Argument::Text(text) => self.outside(TextPiece::Value(text), is_shown),
            Argument::Message(message) => self.message(message, is_shown),
            Argument::List(all) => {
                let Some((last, others)) = all.split_last() else { return };
                self.list(others, ", ", is_shown);
                if !others.is_empty() {
                    self.words(const { ids::list_and });
                }
                self.value(last, is_shown);
            }
        }
    }

    fn list(&mut self, all: &[Argument], separator: &str, is_shown: bool) {
        for (number, one) in all.iter().enumerate() {
            if number > 0 {
                (self.out)(TextPiece::Words(separator));
            }
            self.value(one, is_shown);
        }
    }
}

/// If `rest` starts with `mark`, consumes and returns the name or key that follows.
fn take<'a>(rest: &mut &'a str, mark: char) -> Option<&'a str> {
    let name;
    (name, *rest) = rest.strip_prefix(mark)?.split_once(CLOSE)?;
    Some(name)
}

/// Whether `source` has every argument that `pattern` uses.
fn fits(source: &MessageSource, pattern: &str) -> bool {
    let mut names = pattern.split([VALUE, SELECT]).skip(1).filter_map(|it| it.split(CLOSE).next());
    names.all(|name| source.argument(name).is_some())
}
