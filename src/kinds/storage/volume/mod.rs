//! Volumes on one node: their record, their attachment, and the process that keeps them running.
//!
//! `latido volume` creates and changes them (`src/tools/deploy/volume`). Nothing here formats or
//! resizes a disk.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod attachment;
mod backing_files;
mod comparison;
mod drbd_conf;
mod encryption;
mod following;
mod health;
mod keeper;
mod portability;
mod record;
mod stalls;
mod stamp;

pub use attachment::{VolumeLock, attach_ready, missing_software, shut_down};
pub use encryption::try_encryption;
pub use health::state_of;
pub use keeper::{KeeperInput, KeeperReport, KeeperTask, run_keeper};
pub use portability::{DataNeeds, MachineTraits, uses_host_system};
pub use record::{VolumeHost, VolumeRecord, VolumeStage};

use latido_messages::{Message, msg};
use std::path::Path;

/// Turns an I/O error into a message that names the file.
pub fn about<E: Into<std::io::Error>>(path: &Path) -> impl Fn(E) -> Message {
    move |error| msg!(labelled, label = path, text = error.into())
}
