//! The released names of `latido::sync`.

use std::path::Path;

use latido::sync;

use latido::sync as _;

signature!(sync::run: fn() -> u8);
signature!(sync::serve: fn(&str, &Path, &Path) -> u8);
