//! The witness's firmware on an emulated board, between two nodes with the real daemon; needs root,
//! `qemu-system-arm`, and the firmware that `boards/build` has made.
mod cable;
mod fence;
pub(crate) mod qemu;
mod scene;
mod votes;
