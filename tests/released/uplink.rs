//! The released names of `latido::uplink`.

use latido::uplink;

use latido::uplink as _;

signature!(uplink::run: fn() -> u8);
