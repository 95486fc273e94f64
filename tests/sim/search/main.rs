//! An exhaustive search of small clusters with the real core, as described in tests/sim/proof.md.
//! `LATIDO_SEARCH_FAULTS=2` allows any two faults, which takes much longer.
// The properties do not hold while a mutation is active.
#[cfg(not(feature = "mutate"))]
mod bounds;
mod machine;
#[cfg_attr(feature = "mutate", allow(dead_code))]
mod model;
#[cfg_attr(feature = "mutate", allow(dead_code))]
mod setup;
#[cfg(feature = "mutate")]
mod teeth;
mod world;
