//! Volumes: directories on a DRBD disk that Latido sets up and runs (docs/volumes.md).
//!
//! In its group, a volume is a DRBD resource, the mount of its file system, and a bind mount for
//! each directory. That hides `lost+found` from the application; `initdb` would refuse it.
use crate::write::{TomlEntries, entry};
use crate::{GroupConfig, Mount, NodeConfig, ResourceSpec};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// The directory with each volume's record and, by default, its files.
pub const VOLUMES_DIR: &str = "/var/lib/latido-volumes";
/// The directory in which the file systems are mounted.
pub const VOLUMES_RUN_DIR: &str = "/run/latido-volumes";
/// The directory with stable names for the DRBD and loop devices.
pub const VOLUMES_DEV_DIR: &str = "/dev/latido";

/// One node's settings for a volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeConfig {
    /// Its name, which is also that of the DRBD resource.
    pub name: String,
    /// The group that has it.
    pub group: String,
    /// The directories that it holds.
    pub paths: Vec<PathBuf>,
    /// Where this node's copy is.
    pub backing: VolumeBacking,
    /// The interface for replication; `None`: a direct link if there is one, or else the LAN.
    pub interface: Option<String>,
    /// When writes that the application does not flush are replicated.
    pub flush: VolumeFlush,
    /// Whether to report differences between the nodes that would break its data.
    pub compare: bool,
    /// Whether its replication is encrypted on a link that is no direct cable.
    pub encrypt: bool,
}

/// The storage under a volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeBacking {
    /// Preallocated files.
    File {
        /// Their directory.
        store: PathBuf,
        /// The size of the data file.
        size: VolumeSize,
    },
    /// A partition or logical volume.
    Device(PathBuf),
}

/// The values of `flush`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VolumeFlush {
    /// Once a second.
    Second,
    /// Before each write returns.
    Always,
}

/// The size of a volume's data file, in whole MiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VolumeSize(u32);

impl VolumeSize {
    const MIN_MIB: u32 = 32;
    /// The maximum size. A larger volume's bitmap would not fit into the metadata file.
    const MAX_MIB: u32 = 1 << 20;

    /// The size in bytes.
    pub fn bytes(self) -> u64 {
        u64::from(self.0) << 20
    }
}

impl FromStr for VolumeSize {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        const FORM: &str = "write a number and MiB, GiB or TiB, such as \"4GiB\"";
        let text = text.trim().to_ascii_lowercase();
        let (number, unit) = text.split_at(text.find(char::is_alphabetic).ok_or(FORM)?);
        let factor = match unit {
            "m" | "mb" | "mib" => 1.0,
            "g" | "gb" | "gib" => 1024.0,
            "t" | "tb" | "tib" => 1024.0 * 1024.0,
            _ => return Err(FORM.to_owned()),
        };
        let mib = (number.trim().parse::<f64>().map_err(|_| FORM)? * factor).ceil();
        if !(f64::from(Self::MIN_MIB)..=f64::from(Self::MAX_MIB)).contains(&mib) {
            return Err("use 32MiB to 1TiB; a larger volume needs a `device`".to_owned());
        }
        // cast: the range has just been checked.
        Ok(VolumeSize(mib as u32))
    }
}

impl fmt::Display for VolumeSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 % 1024 {
            0 => write!(f, "{}GiB", self.0 / 1024),
            _ => write!(f, "{}MiB", self.0),
        }
    }
}

/// The link to the DRBD device of the volume `name`.
pub fn volume_device(name: &str) -> String {
    format!("{VOLUMES_DEV_DIR}/{name}")
}

/// Where a volume that is mounted at `root` keeps the directory `path`.
pub fn within_volume(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}

impl NodeConfig {
    /// The volumes of which node number `me` has a copy, each with its group.
    pub fn volumes_on(&self, me: usize) -> impl Iterator<Item = (&VolumeConfig, &GroupConfig)> {
        self.volumes.iter().filter_map(move |volume| {
            let group = self.groups.iter().find(|group| group.name == volume.group)?;
            group.prefer.contains(&me).then_some((volume, group))
        })
    }
}

impl VolumeConfig {
    /// Where the owner mounts the whole file system.
    pub fn root(&self) -> PathBuf {
        Path::new(VOLUMES_RUN_DIR).join(&self.name)
    }

    pub(crate) fn disk(&self) -> ResourceSpec {
        ResourceSpec::Drbd(self.name.clone())
    }

    /// The resources that follow [`disk`](Self::disk) in the group.
    pub(crate) fn mounts(&self) -> Vec<ResourceSpec> {
        // Without `dirsync`, SQLite's default mode loses its last commit, which is an unlink.
        let sync = if self.flush == VolumeFlush::Always { "sync" } else { "dirsync" };
        let whole = Mount {
            directory: self.root(),
            device: volume_device(&self.name),
            fs: Some("ext4".to_owned()),
            options: format!("noatime,{sync},errors=remount-ro"),
            fsck: true,
        };
        let bind = |path: &PathBuf| Mount {
            directory: path.clone(),
            device: within_volume(&self.root(), path).display().to_string(),
            options: "bind".to_owned(),
            ..Mount::default()
        };
        [whole].into_iter().chain(self.paths.iter().map(bind)).map(ResourceSpec::Mount).collect()
    }

    pub(crate) fn fields(&self) -> TomlEntries {
        let fields = entry("volume", &self.paths).put("name", &self.name);
        let fields =
            match &self.backing {
                VolumeBacking::Device(device) => fields.put("device", device),
                VolumeBacking::File { store, size } => fields
                    .put("size", size.to_string())
                    .changed("store", &**store, VOLUMES_DIR.as_ref()),
            };
        fields
            .optional("interface", self.interface.as_ref())
            .put_if(self.flush == VolumeFlush::Second, "flush", "second")
            .changed("compare", self.compare, true)
            .changed("encrypt", self.encrypt, true)
    }
}
