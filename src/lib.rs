//! Latido: high availability for two to eight Linux machines.
//!
//! `core` decides everything and knows nothing of Linux; the other modules move its frames, carry
//! out its decisions and talk to people. Each module uses only those to the right of an arrow:
//! `cli → {engine, witness, watch, monitor, desk, sync, uplink, linktest, lab} → control →
//! {supervisor, quality, board, probe} → runtime → tell → {link, resource, replica, reference,
//! fence, flight, history} → {platform, config, sim} → core`.
//!
//! `control` knows nothing of the engine: the engine opens the control socket and holds one end of
//! the queues behind it ([`control::EnginePort`]); commands and programs hold the other end.
#![cfg_attr(not(any(feature = "_record", test)), no_std)]

pub mod core;

// With `core_apart` these are parts of the program instead: src/main.rs.
#[cfg(all(feature = "std", not(core_apart)))]
pub mod board;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod cli;
// The fuzzer builds it alone; what uses the rest of it is above.
#[cfg(all(feature = "config", not(core_apart)))]
#[cfg_attr(not(feature = "std"), allow(dead_code, unused_imports))]
pub mod config;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod control;
#[cfg(all(feature = "desk", not(core_apart)))]
pub mod desk;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod engine;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod fence;
#[cfg(all(feature = "_record", not(core_apart)))]
pub mod flight;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod history;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod lab;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod link;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod linktest;
#[cfg(all(feature = "monitor", not(core_apart)))]
pub mod monitor;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod platform;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod probe;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod quality;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod reference;
#[cfg(all(feature = "std", not(core_apart)))]
mod replica;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod resource;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod runtime;
#[cfg(any(test, feature = "_sim"))]
pub mod sim;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod supervisor;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod sync;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod tell;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod uplink;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod watch;
#[cfg(all(feature = "std", not(core_apart)))]
pub mod witness;
