//! DRBD resources, and the volumes that Latido builds on them.
//!
//! Internal to `latido`, with no stable interface.
pub mod drbd;
mod driver;
mod sensor;
pub mod volume;

pub use driver::StorageDriver;
