//! The state of a volume in a report (docs/volumes.md).
use crate::report::Report;
pub use crate::report::{VolumeReport, VolumeState};
use latido_messages::{Message, msg};

impl VolumeReport {
    /// A volume in an unknown state.
    pub fn named(name: &str) -> VolumeReport {
        VolumeReport { name: name.to_owned(), ..VolumeReport::default() }
    }

    /// `volume vault: in sync, 3.1 GiB of 3.9 GiB free`
    pub fn summary(&self) -> Message {
        let state = match self.state {
            VolumeState::InSync => msg!(volume_in_sync),
            VolumeState::Syncing => msg!(volume_syncing, left = byte_size(self.behind_bytes)),
            VolumeState::OneCopy => msg!(volume_one_copy),
            VolumeState::SplitBrain => msg!(volume_split_brain),
            VolumeState::NoCurrentCopy => msg!(volume_no_current_copy),
            VolumeState::Down => msg!(volume_down),
            VolumeState::Unknown => msg!(volume_unknown),
        };
        let space = self.free_bytes.map(byte_size).zip(self.size_bytes.map(byte_size));
        let space = space.map(|(free, size)| msg!(volume_space, free, size));
        let text = Message::join([state].into_iter().chain(space), ", ");
        msg!(volume_labelled, name = self.name, text)
    }
}

/// The volumes of which the reporting node has a copy.
pub fn volumes_of(report: &Report) -> impl Iterator<Item = &VolumeReport> {
    report.groups.iter().flat_map(|group| &group.health.volumes)
}

/// A number of bytes for people: `1.5 GiB`.
pub fn byte_size(bytes: u64) -> String {
    let mut units = [("GiB", 1_u64 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)].into_iter();
    match units.find(|(_, size)| bytes >= *size) {
        Some((unit, size)) => format!("{:.1} {unit}", bytes as f64 / size as f64),
        None => format!("{bytes} B"),
    }
}
