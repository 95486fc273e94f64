//! The files that outlive an engine or a boot, and the threads that write them.
pub(crate) mod admin_state;
pub(crate) mod adoption;
pub(crate) mod downtime;
pub(crate) mod last_writer;
pub(crate) mod leases;
pub(crate) mod notes;
pub(crate) mod recorder_dumps;
pub(crate) mod state_writer;
pub(crate) mod voters;
