//! Tests that load the gate into the kernel.
mod frames;
mod interfaces;
mod translated;

use super::*;
