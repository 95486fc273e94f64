//! x
pub mod cli;
pub mod linktest;
mod released;
mod setup;

pub use released::*;
