//! The released names of `latido::witness`.

use latido::{config, witness};

use latido::witness as _;

signature!(witness::run: fn(&config::WitnessConfig, u8) -> Result<u8, String>);
