//! Tests that load the gate into the kernel.
mod frames;
mod interfaces;

use super::*;
