//! Detection of lease gates whose daemon is gone: they silence addresses on this machine for good.
use super::{Diagnosis, FindingLevel};
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::gate::{Tag, places};
use latido_platform::other_daemons;
use std::path::Path;

/// What takes one away.
pub(crate) const CURE: &str = "To take it away: start Latido and stop it again (`latido stop`), or \
                               restart the machine";

/// Interfaces where the gate of this runtime directory stands although nobody works on that any
/// more; none where the kernel does not say.
pub(crate) fn left_by(tag: Tag) -> Vec<String> {
    if other_daemons::is_there(tag) {
        return Vec::new();
    }
    places(tag).unwrap_or_default()
}

pub(super) fn look(patient: &mut Diagnosis<'_>) {
    if !patient.running() {
        return;
    }
    let places = left_by(Tag::of_directory(Path::new(DEFAULT_DIR)));
    if !places.is_empty() {
        let what = format!(
            "Latido does not run, but its lease gate is still on {}: the addresses of its groups \
             are silent on this machine",
            places.join(", ")
        );
        patient.say("gate", FindingLevel::Warning, what, CURE);
    }
}
