//! A volume's state and problems, from what DRBD and the file system report.
use super::VolumeRecord;
use crate::drbd::DrbdResource;
use latido_api::volumes::VolumeState;
use latido_config::{VolumeBacking, VolumeConfig};
use latido_messages::{Message, msg};

fn peer_has_no_disk(data: &DrbdResource) -> bool {
    let mut disks = data.peers.iter().flat_map(|peer| &peer.disks);
    disks.any(|disk| disk == "Diskless" || disk == "Failed")
}

/// The state of a volume's copies. `data` is `None` if DRBD does not have it.
pub fn state_of(data: Option<&DrbdResource>) -> VolumeState {
    let Some(data) = data else { return VolumeState::Down };
    let mut theirs = data.peers.iter().flat_map(|peer| &peer.disks);
    if data.split {
        VolumeState::SplitBrain
    } else if !data.is_connected() || !data.has_disk() || peer_has_no_disk(data) {
        VolumeState::OneCopy
    } else if data.is_up_to_date() && theirs.all(|disk| disk == "UpToDate") {
        VolumeState::InSync
    } else if data.is_usable() {
        VolumeState::Syncing
    } else {
        VolumeState::NoCurrentCopy
    }
}

/// Whether DRBD has given up connecting for a reason that may have passed, as it does when its own
/// address is missing. A frozen primary is disconnected on purpose while it is released.
pub(super) fn needs_reconnect(data: &DrbdResource) -> bool {
    data.is_alone() && data.has_disk() && !data.split && data.suspended.is_none()
}

/// Why it is not replicated.
pub(super) fn replication_problem(
    record: &VolumeRecord,
    data: &DrbdResource,
    has_address: bool,
) -> Option<Message> {
    let VolumeRecord { name, own, peer, .. } = record;
    if data.split {
        Some(msg!(volume_diverged, name))
    } else if !has_address {
        Some(msg!(volume_address_lost, address = own.address.ip()))
    } else if !data.is_connected() && (data.has_disk() || data.primary) {
        Some(msg!(volume_disconnected, peer = peer.node, address = peer.address))
    } else if !data.has_disk() {
        Some(msg!(volume_disk_failed, node = own.node))
    } else if peer_has_no_disk(data) {
        Some(msg!(volume_disk_failed, node = peer.node))
    } else {
        (!data.is_usable()).then(|| msg!(volume_no_source, name))
    }
}

impl VolumeRecord {
    /// Why this node cannot use a volume as it is configured.
    pub fn objection(config: &VolumeConfig) -> Option<Message> {
        VolumeRecord::usable(&config.name).map_or_else(Some, |it| it.ignored_setting(config))
    }

    /// A warning about a setting that has no effect because the volume was created with another
    /// value.
    pub fn ignored_setting(&self, config: &VolumeConfig) -> Option<Message> {
        let name = &self.name;
        match (&self.backing, &config.backing) {
            _ if !self.matches(config) => Some(msg!(volume_settings_differ, name)),
            _ if self.interface != config.interface => Some(msg!(volume_interface_differs)),
            (VolumeBacking::File { size, .. }, VolumeBacking::File { size: wanted, .. }) => {
                let [size, wanted, larger] =
                    [size, wanted, size.max(wanted)].map(|it| it.to_string());
                (size != wanted).then(|| msg!(volume_size_differs, name, size, wanted, larger))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drbd::DrbdState;
    use VolumeState::{InSync, NoCurrentCopy, OneCopy, SplitBrain, Syncing};

    #[test]
    fn only_two_current_copies_are_in_sync_and_only_a_harmless_disconnect_is_undone() {
        let frozen = "change resource name:v suspended:fencing";
        let split = "call helper name:v helper:split-brain";
        for (disk, connection, theirs, event, expected, reconnects) in [
            ("UpToDate", "Connected", "UpToDate", "", InSync, false),
            ("UpToDate", "Connected", "Inconsistent", "", Syncing, false),
            ("Inconsistent", "Connected", "UpToDate", "", Syncing, false),
            ("Inconsistent", "Connected", "Outdated", "", NoCurrentCopy, false),
            ("UpToDate", "Connected", "Diskless", "", OneCopy, false),
            ("Diskless", "Connected", "UpToDate", "", OneCopy, false),
            ("UpToDate", "Connecting", "Outdated", "", OneCopy, false),
            ("UpToDate", "StandAlone", "Outdated", "", OneCopy, true),
            ("UpToDate", "StandAlone", "DUnknown", frozen, OneCopy, false),
            ("Diskless", "StandAlone", "DUnknown", "", OneCopy, false),
            ("UpToDate", "StandAlone", "Outdated", split, SplitBrain, false),
        ] {
            let mut state = DrbdState::default();
            state.read("exists resource name:v role:Primary");
            state.read(&format!("exists connection name:v connection:{connection}"));
            state.read(&format!("exists device name:v volume:0 disk:{disk}"));
            state.read(&format!("exists peer-device name:v volume:0 peer-disk:{theirs}"));
            state.read(event);
            let data = state.of("v").expect("it is up");
            let found = (state_of(Some(&data)), needs_reconnect(&data));
            assert_eq!(found, (expected, reconnects), "{disk} {connection} {theirs} {event}");
        }
    }
}
