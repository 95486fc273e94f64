//! The commands of the `latido` program.
//!
//! This library exists so that the tests and the generator of the manual pages can call them. It
//! has no stable interface. ARCHITECTURE.md describes all crates.

pub mod cli;
