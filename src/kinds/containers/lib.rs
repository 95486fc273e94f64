//! The containers of a Compose file, and those that services start by themselves.
pub mod compose;
mod driver;
mod image_note;
mod releases;
mod sensor;
mod strays;

pub use driver::ContainerDriver;
