//! Latido: high availability for two to eight Linux machines.
//!
//! The library has three parts:
//!
//! * [`core`]: the state machine that decides who owns what. It needs no operating system and no
//!   allocator; without default features it is all there is.
//! * [`config`]: the readers of `latido.toml` and of Heartbeat's files.
//! * [`control`]: the client of a running daemon's control socket.
//!
//! The other modules are internals of the `latido` program. Code that uses their released names
//! still compiles, but they are hidden from this documentation. ARCHITECTURE.md in the repository
//! describes all crates.
//!
//! # Stability
//!
//! A program written for 0.2.0 or a later release keeps compiling. Every public name keeps its path
//! and its type. A struct that a program can build gains no field and an enum gains no variant,
//! unless it is `#[non_exhaustive]`. New things come as new methods and new types. The values of
//! constants may change.
//!
//! The promise covers only this crate. The `latido-*` crates behind it have no stable interface.
#![cfg_attr(not(feature = "config"), no_std)]

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod cli;
#[cfg(feature = "std")]
#[doc(hidden)]
pub mod linktest;
mod released;

pub use released::*;
