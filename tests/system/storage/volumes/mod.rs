//! Volumes, set up and changed only with `latido volume`.
mod commands;
mod encryption;
mod failures;
mod figures;
mod no_witness;
mod paths;
mod recipes;
mod resync;
pub(super) mod scene;
mod small_site;
