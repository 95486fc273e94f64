//! The control characters in a compiled pattern. `build.rs` writes them, and `render.rs` reads
//! them.
//!
//! ```text
//! pattern = (text | VALUE name CLOSE | SELECT name CLOSE (VARIANT key CLOSE pattern)+ END)*
//! ```

/// Inserts the value of the named argument.
pub(crate) const VALUE: char = '\u{1}';
/// Ends a name or a key.
pub(crate) const CLOSE: char = '\u{2}';
/// Starts a selection, in which an argument's value chooses a variant.
pub(crate) const SELECT: char = '\u{3}';
/// Starts a variant. The default variant comes last and has an empty key.
pub(crate) const VARIANT: char = '\u{4}';
/// Ends a selection.
pub(crate) const END: char = '\u{5}';
/// Starts each `id CLOSE pattern` entry in a compiled catalogue.
pub(crate) const ENTRY: char = '\u{6}';
