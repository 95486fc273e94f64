//! Detection of stale lease gates, which keep blocking addresses after their daemon has exited.
use super::Diagnosis;
use crate::FindingLevel;
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::gate::{Tag, places};
use latido_platform::other_daemons;
use std::path::Path;

/// How to remove a stale gate.
pub const FIX: &str = "To remove it, start Latido and stop it again (`latido stop`), or reboot";

/// The interfaces that still have this runtime directory's gate although no daemon uses it; empty
/// if the kernel query fails.
pub fn left_by(tag: Tag) -> Vec<String> {
    if other_daemons::is_there(tag) {
        return Vec::new();
    }
    places(tag).unwrap_or_default()
}

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    if !diagnosis.running() {
        return;
    }
    let places = left_by(Tag::of_directory(Path::new(DEFAULT_DIR)));
    if !places.is_empty() {
        let what = format!(
            "no daemon is running, but its lease gate is still on {}: the floating addresses are \
             blocked on this machine",
            places.join(", ")
        );
        diagnosis.report("gate", FindingLevel::Warning, what, FIX);
    }
}
