//! The read-only arguments that every part needs.
use crate::config::Config;
use crate::time::Instant;

/// The configuration and the time of the current input.
#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Instant,
}

/// Borrows a [`Context`] from the fields of `$parts`. Unlike a method, a macro leaves the other
/// fields free to be borrowed mutably.
macro_rules! base_context {
    ($parts:ident) => {
        $crate::context::Context { config: &$parts.config, now: $parts.now }
    };
}
pub(crate) use base_context;
