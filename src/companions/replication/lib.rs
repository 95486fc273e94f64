//! The decisions of file replication, without I/O. The companion `sync` and the simulator run them.
pub mod cut;
pub mod file;
pub mod rewind;
pub mod role;
pub mod room;
pub mod source;
