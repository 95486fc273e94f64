//! A message: its id and arguments, and its English text.
use super::render::{Renderer, TextPiece};
use super::{Argument, Reader, Template, ToArgument};
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;

/// The id of messages created by [`Message::join`]. It needs no translation.
pub(super) const JOINED: &str = "joined";

type Name = Cow<'static, str>;

/// A user-facing message. It dereferences to its English text, and can be rendered in any language.
///
/// A message made from a string is external text, such as a script's output or a kernel error, and
/// is not translated. Neither is another release's message with an unknown id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Message {
    text: String,
    #[serde(rename = "message", skip_serializing_if = "Option::is_none")]
    source: Option<Box<MessageSource>>,
}

/// The id and arguments from which a message was rendered:
/// `{"id":"node-dead","args":{"node":"pi"}}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MessageSource {
    pub(super) id: Name,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_map", deserialize_with = "read_map")]
    args: Vec<(Name, Argument)>,
}

impl MessageSource {
    pub(super) fn argument(&self, name: &str) -> Option<&Argument> {
        self.args.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }
}

impl Message {
    /// The constructor that [`msg!`](crate::msg) calls.
    #[doc(hidden)]
    pub fn new(id: &'static str, english: &str, args: &[(&'static str, &dyn ToArgument)]) -> Self {
        let args = args.iter().map(|(name, value)| ((*name).into(), value.to_argument()));
        let source = MessageSource { id: id.into(), args: args.collect() };
        let mut text = String::new();
        Renderer::of(Reader::ENGLISH, &mut |piece| text.push_str(piece.text()))
            .source(&source, english, true);
        Message { text, source: Some(Box::new(source)) }
    }

    /// Joins `parts` with a separator such as `"; "`.
    pub fn join<T: ToArgument>(parts: impl IntoIterator<Item = T>, separator: &str) -> Message {
        let parts: Vec<Argument> = parts.into_iter().map(|part| part.to_argument()).collect();
        match &parts[..] {
            [] => Message::default(),
            [Argument::Message(one)] => (**one).clone(),
            _ => Message::new(JOINED, "", &[("parts", &parts), ("separator", &separator)]),
        }
    }

    /// Reassembles a message whose text and source were stored separately.
    pub fn from_parts(text: &str, source: Option<&MessageSource>) -> Message {
        Message { text: text.to_owned(), source: source.cloned().map(Box::new) }
    }

    /// The English text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Its id and arguments; `None` for external text.
    pub fn source(&self) -> Option<&MessageSource> {
        self.source.as_deref()
    }

    /// Its id; empty for external text.
    pub fn id(&self) -> &str {
        self.source().map_or("", |source| &source.id)
    }

    /// Whether the message has the id of `template`, regardless of its arguments.
    pub fn is(&self, template: Template) -> bool {
        self.id() == template.id()
    }

    /// The names and values of the message's arguments.
    pub fn arguments(&self) -> impl Iterator<Item = (&str, &Argument)> {
        self.source.iter().flat_map(|source| &source.args).map(|(name, value)| (&**name, value))
    }

    /// The argument of this name, if it is a text or a message.
    pub fn part(&self, name: &str) -> Option<Message> {
        match self.source()?.argument(name)? {
            Argument::Text(text) => Some(text.into()),
            Argument::Message(message) => Some((**message).clone()),
            _ => None,
        }
    }

    /// Whether `name` occurs among the argument values, including nested ones.
    pub fn mentions(&self, name: &str) -> bool {
        self.arguments().any(|(_, value)| value.mentions(name))
    }

    /// Renders the message in a language, or for a visitor.
    pub fn render<'a>(&self, reader: impl Into<Reader<'a>>) -> String {
        let mut text = String::new();
        self.render_pieces(reader.into(), &mut |piece| text.push_str(piece.text()));
        text
    }

    /// Like [`Self::render`], but passes each piece to `out`.
    pub fn render_pieces(&self, reader: Reader<'_>, out: &mut dyn FnMut(TextPiece<'_>)) {
        Renderer::of(reader, out).message(self, false);
    }

    /// Replaces control characters, and truncates the text and each argument to `longest`
    /// characters. If the total is still eight times that, only the English text is kept.
    #[must_use]
    pub fn one_line(mut self, longest: usize) -> Message {
        let mut left = 8 * longest;
        self.clean(longest, &mut left);
        if left == 0 {
            self.source = None;
        }
        self
    }

    /// Applies `change` to the English text and to all texts among the arguments.
    pub(super) fn change_texts(&mut self, change: &dyn Fn(&str) -> String) {
        self.text = change(&self.text);
        for (_, value) in self.source.iter_mut().flat_map(|source| &mut source.args) {
            change_argument(value, change);
        }
    }

    fn clean(&mut self, longest: usize, left: &mut usize) {
        clean_text(&mut self.text, longest, left);
        for (name, value) in self.source.iter_mut().flat_map(|source| &mut source.args) {
            *left = left.saturating_sub(name.len());
            clean_argument(value, longest, left);
        }
        *left = left.saturating_sub(self.id().len());
    }
}

fn change_argument(value: &mut Argument, change: &dyn Fn(&str) -> String) {
    match value {
        Argument::Text(text) => *text = change(text),
        Argument::Message(message) => message.change_texts(change),
        Argument::List(all) => all.iter_mut().for_each(|one| change_argument(one, change)),
        Argument::None | Argument::Flag(_) | Argument::Number(_) => {}
    }
}

fn clean_argument(value: &mut Argument, longest: usize, left: &mut usize) {
    *left = left.saturating_sub(1);
    match value {
        Argument::Text(text) => clean_text(text, longest, left),
        Argument::Message(message) => message.clean(longest, left),
        Argument::List(all) => all.iter_mut().for_each(|one| clean_argument(one, longest, left)),
        Argument::None | Argument::Flag(_) | Argument::Number(_) => {}
    }
}

fn clean_text(text: &mut String, longest: usize, left: &mut usize) {
    let printable = crate::printable(text);
    let mut letters = printable.chars();
    let mut clean: String = letters.by_ref().take(longest).collect();
    if letters.next().is_some() {
        clean.pop();
        clean.push('…');
    }
    *left = left.saturating_sub(clean.len());
    *text = clean;
}

fn write_map<S: Serializer>(args: &[(Name, Argument)], to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(args.iter().map(|(name, value)| (name, value)))
}

fn read_map<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(Name, Argument)>, D::Error> {
    from.deserialize_map(ArgumentsVisitor)
}

struct ArgumentsVisitor;

impl<'de> Visitor<'de> for ArgumentsVisitor {
    type Value = Vec<(Name, Argument)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the arguments of a message")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

impl Deref for Message {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl std::error::Error for Message {}

impl From<String> for Message {
    fn from(text: String) -> Message {
        Message { text, source: None }
    }
}

impl From<&str> for Message {
    fn from(text: &str) -> Message {
        text.to_owned().into()
    }
}

impl From<&String> for Message {
    fn from(text: &String) -> Message {
        text.clone().into()
    }
}

/// Extracts the message that the error wraps, or falls back to the error's text.
impl From<&std::io::Error> for Message {
    fn from(error: &std::io::Error) -> Message {
        let inner = error.get_ref().and_then(|inner| {
            inner.downcast_ref::<Message>().or_else(|| inner.source()?.downcast_ref())
        });
        inner.cloned().unwrap_or_else(|| error.to_string().into())
    }
}

impl From<Message> for String {
    fn from(message: Message) -> String {
        message.text
    }
}

impl PartialEq<&str> for Message {
    fn eq(&self, text: &&str) -> bool {
        self.text == *text
    }
}
