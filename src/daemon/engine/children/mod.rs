//! The processes beside the engine: companions with their settings, and `[[program]]`.
pub(crate) mod child_roles;
pub(crate) mod companion_dirs;
pub(crate) mod companions;
pub(crate) mod file_sync;
pub(crate) mod mon;
pub(crate) mod programs;
pub(crate) mod tickle;
pub(crate) mod uplinks;
pub(crate) mod web;
