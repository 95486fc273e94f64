//! Tests of serial links with real daemons: an RS-485 bus, a single slow cable, modem lines and
//! noise. They run in network namespaces and need root.
//!
//! `LATIDO_SOAK=1` lets the cable-only pairs run for ten minutes each instead of twenty seconds.
mod bus;
mod cable;
mod check;
mod hub;
mod lines;

use crate::faults::scene;
