//! DRBD resources, and the volumes that Latido builds on them.
pub mod drbd;
mod driver;
mod sensor;
pub mod volume;

pub use driver::StorageDriver;
