//! The state of a volume in a report (docs/volumes.md).
use crate::report::Report;
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};

/// A volume, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct VolumeReport {
    /// The volume's name.
    pub name: String,
    /// The state of its copies.
    pub state: VolumeState,
    /// The size of its file system; only where it is mounted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    /// The free space in it; only where it is mounted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub free_bytes: Option<u64>,
    /// What a running resync still has to compare.
    pub behind_bytes: u64,
    /// Its replication passes only in IPsec's ESP.
    pub encrypted: bool,
    /// What needs attention, each with its fix. The reason for a missing copy comes first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
}

/// The state of a volume's two copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeState {
    /// Both have every write.
    InSync,
    /// One is being brought up to date.
    Syncing,
    /// The peer is not connected, or a disk has failed.
    OneCopy,
    /// They are connected, but neither is known to be current.
    NoCurrentCopy,
    /// Both have writes that the other lacks.
    SplitBrain,
    /// It is not created or not attached on this node.
    Down,
    /// There is no current information.
    #[default]
    #[serde(other)]
    Unknown,
}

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
