//! The interface between a node and a kind of resource that lives in a crate of its own.
//!
//! Such a crate exports one [`KindDriver`], which `src/daemon/resource/kinds.rs` lists. Workers and
//! the engine know the kind only through it, and through the [`KindSensor`] that it may start.
//! Every method that a kind can do without has a default.
//!
//! Only a kind with threads or processes of its own needs a driver. Its settings are in
//! `src/base/config/kinds`, like those of every kind, and its threads in
//! `src/base/platform/threads.rs`.
mod action;
mod driver;
pub mod machine;
mod readiness;
mod sensor;
pub mod state;

pub use action::{
    ACTION_RUNTIME_DIR, ActionDeadline, NativeAction, NativeResult, NativeState, RECORDS,
    print_reason, reason_record,
};
pub use driver::KindDriver;
pub use readiness::{EarlierResources, Inspection, Readiness, group_provides, resolved};
pub use sensor::{KindFindings, KindSensor, KindSensors, NodeLog, SensorContext};
