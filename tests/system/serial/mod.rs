//! Serial lines: real daemons on an RS-485 bus, on a slow cable alone, with modem lines, in noise.
//! The whole program, in network namespaces; needs root.
//!
//! `LATIDO_SOAK=1` lets the cable-only pairs run for ten minutes each instead of twenty seconds.
mod bus;
mod cable;
mod check;
mod hub;
mod lines;

use crate::faults::scene;
