//! The arguments of a message.
use super::Message;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use std::fmt;

/// The value of a message argument. In JSON, a nested message is an object and anything else is a
/// plain value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Argument {
    /// An absent value. It renders as empty text and selects the variant `none`.
    None,
    /// A boolean, used only to select a variant.
    Flag(bool),
    /// A count.
    Number(i64),
    /// A name or external text, which is not translated.
    Text(String),
    /// A nested message, which is translated too.
    Message(Box<Message>),
    /// A list, rendered as "a, b and c".
    List(Vec<Argument>),
}

/// A type that can be passed as an argument to [`msg!`](crate::msg).
pub trait ToArgument {
    /// Converts the value to a message argument.
    fn to_argument(&self) -> Argument;
}

macro_rules! arguments {
    ($value:ident: $($type:ty),+ => $argument:expr) => {
        $(impl ToArgument for $type {
            fn to_argument(&self) -> Argument {
                let $value = self;
                $argument
            }
        })+
    };
}

arguments!(it: str, String, std::borrow::Cow<'_, str>, char, fmt::Arguments<'_>,
    std::net::IpAddr, std::net::Ipv4Addr, std::net::Ipv6Addr, std::net::SocketAddr,
    std::path::Display<'_> => Argument::Text(it.to_string()));
arguments!(it: std::io::Error => Message::from(it).to_argument());
arguments!(it: std::path::Path, std::path::PathBuf => it.display().to_argument());
arguments!(it: u8, u16, u32, i32 => Argument::Number(i64::from(*it)));
arguments!(it: i64 => Argument::Number(*it));
arguments!(it: u64, usize => i64::try_from(*it)
    .map_or_else(|_| Argument::Text(it.to_string()), Argument::Number));
arguments!(it: bool => Argument::Flag(*it));
arguments!(it: Argument => it.clone());
arguments!(it: Message => match it.source() {
    Some(_) => Argument::Message(Box::new(it.clone())),
    None => it.as_str().to_argument(),
});

impl<T: ToArgument + ?Sized> ToArgument for &T {
    fn to_argument(&self) -> Argument {
        (**self).to_argument()
    }
}

impl<T: ToArgument> ToArgument for Option<T> {
    fn to_argument(&self) -> Argument {
        self.as_ref().map_or(Argument::None, T::to_argument)
    }
}

impl<T: ToArgument> ToArgument for [T] {
    fn to_argument(&self) -> Argument {
        Argument::List(self.iter().map(T::to_argument).collect())
    }
}

impl<T: ToArgument> ToArgument for Vec<T> {
    fn to_argument(&self) -> Argument {
        self.as_slice().to_argument()
    }
}

impl Argument {
    /// Whether this value selects the variant `key`. English and Spanish have the same plural rule.
    pub(super) fn chooses(&self, key: &str) -> bool {
        let counts = |count: i64| key.parse() == Ok(count) || key == "one" && count == 1;
        match self {
            Argument::None => key == "none",
            Argument::Flag(flag) => key.parse() == Ok(*flag),
            Argument::Number(number) => counts(*number),
            Argument::Text(text) => text == key,
            Argument::Message(_) => false,
            Argument::List(list) => i64::try_from(list.len()).is_ok_and(counts),
        }
    }

    /// Whether it equals `name` or contains it at any depth.
    pub(super) fn mentions(&self, name: &str) -> bool {
        match self {
            Argument::Text(text) => text == name,
            Argument::Message(message) => message.mentions(name),
            Argument::List(list) => list.iter().any(|one| one.mentions(name)),
            Argument::None | Argument::Flag(_) | Argument::Number(_) => false,
        }
    }
}

// Implemented by hand: `untagged` would copy each nested message once for every level above it.
impl<'de> Deserialize<'de> for Argument {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Argument, D::Error> {
        from.deserialize_any(ArgumentVisitor)
    }
}

struct ArgumentVisitor;

impl<'de> Visitor<'de> for ArgumentVisitor {
    type Value = Argument;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an argument of a message")
    }

    fn visit_unit<E: Error>(self) -> Result<Argument, E> {
        Ok(Argument::None)
    }

    fn visit_bool<E: Error>(self, flag: bool) -> Result<Argument, E> {
        Ok(flag.to_argument())
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Argument, E> {
        Ok(number.to_argument())
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Argument, E> {
        Ok(number.to_argument())
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Argument, E> {
        Ok(text.to_argument())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Argument, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(list)).map(Argument::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Argument, A::Error> {
        Box::deserialize(MapAccessDeserializer::new(map)).map(Argument::Message)
    }
}
