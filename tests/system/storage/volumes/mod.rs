//! Volumes, set up and changed only with `latido volume`.
mod commands;
mod failures;
mod figures;
mod recipes;
mod resync;
mod scene;
