//! The interface between a node and a kind of resource that lives in a crate of its own.
//!
//! Such a crate exports one [`KindDriver`], which `src/daemon/resource/kinds.rs` lists. Workers and
//! the engine know the kind only through it, and through the [`KindSensor`] that it may start.
//! Every method that a kind can do without has a default.
//!
//! # Adding a kind
//!
//! 1. Create the crate. List it in the root `Cargo.toml`, `src/daemon/resource/Cargo.toml` and
//!    `ARCHITECTURE.md`, and its threads in `src/base/platform/threads.rs`.
//! 2. Implement `word`, `has`, `settings` and `act` of [`KindDriver`], and add the driver to
//!    `src/daemon/resource/kinds.rs`. Monitoring is the action [`NativeAction::Status`].
//! 3. Put its settings into `src/base/config/resource_kinds.rs`, as a variant of `ResourceSpec`.
//!    Read them in `src/base/config/latido`: `KINDS` and `read_resource` in `group.rs`, and
//!    `keys.toml`.
//!    If an OCF agent may have a parameter of that name, `read_resource` must exempt it.
//! 4. Follow the compiler's errors.
//! 5. Check the places that have a default: `check_unique`, `default_timeout`, `kill_timeout` and
//!    `PUBLIC_KINDS` in `src/base/config`, [`EarlierResources`], and `features` in
//!    `src/tools/inspect/check/hardening.rs`.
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
