//! Latido: high availability for two to eight Linux machines.
//!
//! `core` decides everything and knows nothing of Linux; the other modules move its frames, carry
//! out its decisions and talk to people. Each module uses only those to the right of an arrow:
//! `cli → {engine, witness, watch, monitor, desk, sync, uplink, linktest, lab} → control →
//! {supervisor, quality, board, probe} → runtime → tell → {link, resource, reference, fence,
//! flight, history} → {platform, config, sim} → core`.
//!
//! `control` knows nothing of the engine: the engine opens the control socket and holds one end of
//! the queues behind it ([`control::EnginePort`]); commands and programs hold the other end.
#![cfg_attr(not(any(feature = "_record", test)), no_std)]

pub mod core;

#[cfg(feature = "std")]
pub mod board;
#[cfg(feature = "std")]
pub mod cli;
// The fuzzer builds it alone; what uses the rest of it is above.
#[cfg(feature = "config")]
#[cfg_attr(not(feature = "std"), allow(dead_code, unused_imports))]
pub mod config;
#[cfg(feature = "std")]
pub mod control;
#[cfg(feature = "desk")]
pub mod desk;
#[cfg(feature = "std")]
pub mod engine;
#[cfg(feature = "std")]
pub mod fence;
#[cfg(feature = "_record")]
pub mod flight;
#[cfg(feature = "std")]
pub mod history;
#[cfg(feature = "std")]
pub mod lab;
#[cfg(feature = "std")]
pub mod link;
#[cfg(feature = "std")]
pub mod linktest;
#[cfg(feature = "monitor")]
pub mod monitor;
#[cfg(feature = "std")]
pub mod platform;
#[cfg(feature = "std")]
pub mod probe;
#[cfg(feature = "std")]
pub mod quality;
#[cfg(feature = "std")]
pub mod reference;
#[cfg(feature = "std")]
pub mod resource;
#[cfg(feature = "std")]
pub mod runtime;
#[cfg(any(test, feature = "_sim"))]
pub mod sim;
#[cfg(feature = "std")]
pub mod supervisor;
#[cfg(feature = "std")]
pub mod sync;
#[cfg(feature = "std")]
pub mod tell;
#[cfg(feature = "std")]
pub mod uplink;
#[cfg(feature = "std")]
pub mod watch;
#[cfg(feature = "std")]
pub mod witness;
