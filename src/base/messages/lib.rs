//! User-facing messages. Each is an id with arguments, rendered from a per-language catalogue.
//!
//! The catalogues are the [Fluent](https://projectfluent.org) files in `en/` and `es/`. [`msg!`]
//! makes a [`Message`]; a wrong id, a wrong argument or a missing translation does not compile.
//!
//! ```text
//! node-dead = { $node } is dead: no heartbeat for { $silence }
//!
//! msg!(node_dead, node = name, silence)
//! ```
//!
//! The supported Fluent syntax is text, `{ $argument }`, `{ "literal" }` and selectors. A variant's
//! key is the argument's text or number, `true` or `false`, `none` for `None`, or `one` for the
//! number 1 and for a list of one. Line breaks become spaces.
mod argument;
mod language;
mod message;
mod printable;
mod reader;
mod render;
mod secrets;
mod syntax;
mod table;
mod template;
#[cfg(test)]
mod tests;

pub use argument::{Argument, ToArgument};
pub use language::Language;
pub use message::{Message, MessageSource};
pub use printable::{printable, printable_with, shell_words};
pub use reader::Reader;
pub use render::TextPiece;
pub use secrets::{HIDDEN, Secrets};
pub use table::MessageTable;
pub use template::Template;

/// One constant for each message, named after its id with `-` replaced by `_`.
#[allow(non_upper_case_globals, missing_docs)]
pub mod ids {
    use super::Template;
    include!(concat!(env!("OUT_DIR"), "/ids.rs"));
}

/// Creates the [`Message`] with the given id. Each argument is `name = value`, or just `name` to
/// use the variable of that name. Values are borrowed and must implement [`ToArgument`].
#[macro_export]
macro_rules! msg {
    ($id:ident $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        const _: () = assert!(
            $crate::ids::$id.takes(&[$(stringify!($name)),*]),
            concat!("the catalogue has other arguments for ", stringify!($id)),
        );
        $crate::Message::new(
            const { $crate::ids::$id.id() },
            const { $crate::ids::$id.english() },
            &[$((stringify!($name), &$crate::msg!(@value $name $($value)?))),*],
        )
    }};
    (@value $name:ident) => { &$name };
    (@value $name:ident $value:expr) => { &$value };
}
