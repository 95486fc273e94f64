//! The marks in a compiled pattern. `build.rs` writes them, and `render.rs` reads them.
//!
//! ```text
//! pattern = (text | VALUE name CLOSE | SELECT name CLOSE (VARIANT key CLOSE pattern)+ END)*
//! ```

/// Inserts the value of the named argument.
pub(crate) const VALUE: char = '\u{1}';
/// Ends a name or a key.
pub(crate) const CLOSE: char = '\u{2}';
/// A choice among variants by an argument.
pub(crate) const SELECT: char = '\u{3}';
/// One variant. The default comes last, with an empty key.
pub(crate) const VARIANT: char = '\u{4}';
/// Ends a choice.
pub(crate) const END: char = '\u{5}';
/// Stands before each `id CLOSE pattern` of a whole catalogue.
pub(crate) const ENTRY: char = '\u{6}';
