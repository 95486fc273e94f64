//! Faults of a running pair: cables, power, clocks, scripts and foreign traffic.
mod cables;
mod changes;
mod clock;
mod gate;
mod heal;
mod power;
pub(crate) mod scene;
mod scripts;
mod serial;
mod strangers;
