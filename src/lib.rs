//! Latido: high availability for two to eight Linux machines.
//!
//! The library has three parts:
//!
//! * [`core`]: the state machine that decides who owns what. It needs no operating system and no
//!   allocator; without default features it is all there is.
//! * [`config`]: the readers of `latido.toml` and of Heartbeat's files.
//! * [`control`]: the client of a running daemon's control socket.
//!
//! The other modules are the inside of the `latido` program. Their released names keep compiling,
//! but they are hidden here. ARCHITECTURE.md in the repository is the map of all crates.
#![cfg_attr(not(feature = "std"), no_std)]

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod cli;
#[cfg(feature = "std")]
#[doc(hidden)]
pub mod linktest;
mod released;
#[cfg(feature = "std")]
mod setup;

pub use released::*;
