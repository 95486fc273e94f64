//! A node's record of a volume: all that is needed to attach it, and how far its set-up has got.
use super::comparison::CopyMark;
use super::{DataNeeds, MachineTraits, about};
use latido_config::{Durability, StateFile, VOLUMES_DIR, VolumeBacking, VolumeConfig};
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

/// The file `NAME.json` in [`VOLUMES_DIR`]. It is written before any other file of the volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeRecord {
    /// [`VolumeRecord::VERSION`].
    pub version: u32,
    /// The volume's name.
    pub name: String,
    /// Its group at the last `latido volume create`.
    pub group: String,
    /// How far it has got on this node.
    pub stage: VolumeStage,
    /// DRBD's shared secret, which also identifies the volume. It is not derived from the
    /// cluster's key, so that a key rotation does not interrupt replication.
    pub secret: String,
    /// Identifies this copy in the metadata file's name, so that a disk with an earlier copy is not
    /// mistaken for it.
    pub copy_id: String,
    /// This copy was made for a volume that already had data.
    pub is_replacement: bool,
    /// The `interface` that was configured when the addresses were chosen.
    pub interface: Option<String>,
    /// The number in `/dev/drbdN`.
    pub minor: u32,
    /// This node.
    pub own: VolumeHost,
    /// The node with the other copy.
    pub peer: VolumeHost,
    /// Where this node's copy is.
    pub backing: VolumeBacking,
    /// The directories that it holds.
    pub paths: Vec<PathBuf>,
    /// What is appended to the names of the directories that it has replaced.
    pub suffix: String,
    /// The daemon's runtime directory, for the fence-peer handler.
    pub runtime_dir: String,
    /// What its data needed when this node last saw it.
    pub needs: DataNeeds,
    /// This node's number in DRBD 9's metadata, 0 or 1, once the addresses may have changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_id: Option<u8>,
    /// The interface on which heartbeats have used the same two addresses. The volume follows them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub followed_interface: Option<String>,
    /// DRBD's packets pass only in ESP.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_encrypted: bool,
}

/// One of a volume's two nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeHost {
    /// Its name in the cluster.
    pub node: String,
    /// Its end of the replication link.
    pub address: SocketAddr,
    /// The machine at the last `latido volume create`.
    pub traits: MachineTraits,
}

/// The stages of a volume on a node, in their order. The node without the data goes from `Empty`
/// to `Ready`, and DRBD fills it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeStage {
    /// Its files and DRBD's metadata are being created.
    Allocating,
    /// It can be attached, and has no data.
    Empty,
    /// The directories are being renamed and copied. Only in this stage is it ever formatted.
    Filling,
    /// It has the data, but DRBD does not know that yet.
    Filled,
    /// It may be used, but its group has not been started on it.
    Starting,
    /// It is in use.
    Ready,
    /// Its data is being copied back to plain directories.
    Removing,
    /// The plain directories are back, but the configuration may still have the volume.
    Removed,
}

impl VolumeStage {
    /// Whether the daemon may attach and mount it.
    pub fn is_usable(self) -> bool {
        matches!(self, VolumeStage::Starting | VolumeStage::Ready)
    }

    /// Names the unfinished command that must be repeated; `None` if the volume is ready.
    pub fn unfinished(self) -> Option<Message> {
        let command = if self < VolumeStage::Ready { "create" } else { "remove" };
        (self != VolumeStage::Ready).then(|| msg!(volume_unfinished, command))
    }
}

fn file(name: &str) -> StateFile<VolumeRecord> {
    let path = Path::new(VOLUMES_DIR).join(format!("{name}.json"));
    StateFile::json(path, 0o600, Durability::PowerCut).at_most(4 << 20).creating_directory()
}

impl VolumeRecord {
    /// The version of this format.
    pub const VERSION: u32 = 1;

    /// Whether the DRBD resource `name` is a volume on this node.
    pub fn exists(name: &str) -> bool {
        file(name).path().exists()
    }

    /// The names of all volumes on this node.
    pub fn names() -> Vec<String> {
        let entries = std::fs::read_dir(VOLUMES_DIR).into_iter().flatten().flatten();
        let name = |entry: std::fs::DirEntry| {
            entry.file_name().to_str()?.strip_suffix(".json").map(str::to_owned)
        };
        entries.filter_map(name).collect()
    }

    /// Reads the record of a volume.
    ///
    /// # Errors
    /// It does not exist, is damaged, or is from a later release.
    pub fn read(name: &str) -> Result<VolumeRecord, Message> {
        let file = file(name);
        let error = match file.read() {
            Ok(Some(mut record)) if record.version == Self::VERSION => {
                record.is_encrypted |= record.is(CopyMark::Encrypted);
                return Ok(record);
            }
            Ok(Some(_)) => std::io::ErrorKind::Unsupported.into(),
            Ok(None) => return Err(msg!(volume_not_created)),
            Err(error) => error,
        };
        Err(msg!(volume_record_damaged, path = file.path(), error))
    }

    /// Saves it, so that it survives a power cut. Hold the [`VolumeLock`](super::VolumeLock).
    pub fn save(&self) -> Result<(), Message> {
        let file = file(&self.name);
        file.write(self).map_err(about(file.path()))?;
        self.set_mark(CopyMark::Encrypted, false)
    }

    /// Saves it with a new stage.
    pub fn advance(&mut self, stage: VolumeStage) -> Result<(), Message> {
        self.stage = stage;
        self.save()
    }

    /// Deletes the record.
    pub fn delete(&self) -> Result<(), Message> {
        let file = file(&self.name);
        file.remove().map_err(about(file.path()))
    }

    /// The addresses of this node and its peer.
    pub(super) fn addresses(&self) -> [IpAddr; 2] {
        [&self.own, &self.peer].map(|host| host.address.ip())
    }

    /// Whether this node has its address, or that is unknown.
    pub(super) fn has_address(&self) -> bool {
        let addresses = latido_platform::local_addresses::addresses();
        addresses.map_or(true, |all| all.contains(&self.own.address.ip()))
    }

    /// The file or device that has the file system of the volume `name`.
    pub fn data_of(name: &str, backing: &VolumeBacking) -> PathBuf {
        match backing {
            VolumeBacking::File { store, .. } => store.join(format!("{name}.data")),
            VolumeBacking::Device(device) => device.clone(),
        }
    }

    /// The file or device that has the file system.
    pub fn data(&self) -> PathBuf {
        Self::data_of(&self.name, &self.backing)
    }

    /// The separate file with DRBD's metadata; inside the data file, an interrupted growth would
    /// misplace it. `None` for a device, which holds its own so that no other disk is mistaken for
    /// it.
    pub fn metadata(&self) -> Option<PathBuf> {
        let is_file = matches!(self.backing, VolumeBacking::File { .. });
        is_file.then(|| self.data().with_extension(format!("{}.meta", self.copy_id)))
    }

    /// Whether the configuration names the directories and the storage that it was created with.
    pub fn matches(&self, config: &VolumeConfig) -> bool {
        self.data() == Self::data_of(&config.name, &config.backing)
            && self.paths.len() == config.paths.len()
            && self.paths.iter().all(|path| config.paths.contains(path))
    }
}
