//! The state that the threads of a node share: the engine's, and those of each kind of resource.
//!
//! Each table takes a lock, so the event loop uses none of them. It learns of changes through
//! [`SensorEvent`]s.
mod conditions;
mod defects;
mod engine_handle;
mod observations;
mod resource_table;
mod sensor_event;

pub use conditions::Conditions;
pub use defects::{DefectKey, Defects};
pub use engine_handle::{EngineCall, EngineHandle};
pub use observations::{Observations, Observer, log_readiness};
pub use resource_table::{
    CheckStatus, ProcessPlaces, ResourceHealth, ResourceNote, ResourceStatus, ResourceTable,
};
pub use sensor_event::{SensorEvent, SharedPiece};
