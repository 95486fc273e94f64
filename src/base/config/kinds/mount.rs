//! The resource `{ mount = "/srv/data", device = "/dev/drbd0", type = "ext4" }`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::Redacted;
use crate::diagnostic::Diagnostics;
use crate::latido::table::{TomlTable, full_path};
use crate::write::entry;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

pub(super) const KIND: KindEntry = KindEntry {
    key: "mount",
    title: "a mount",
    keys: &["device", "type", "options", "fsck"],
    is_public: true,
    read,
};

/// A file system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mount {
    /// The mount point.
    pub directory: PathBuf,
    /// The source: a device, `UUID=…`, `LABEL=…` or `host:/path`.
    pub device: String,
    /// Its type; `None`: detected.
    pub fs: Option<String>,
    /// The options for `mount -o`; may be empty.
    pub options: String,
    /// Whether to run fsck before mounting.
    pub fsck: bool,
}

impl Mount {
    /// Whether the source is a disk, which only one node may write to.
    pub(crate) fn is_disk(&self) -> bool {
        self.device.starts_with("/dev/") || self.device.contains('=')
    }

    /// The identity leaves out the device, whose name may differ between nodes.
    pub(super) fn facts(&self) -> KindFacts<'_> {
        let directory = self.directory.display();
        KindFacts {
            name: directory.to_string(),
            description: format!("mount {} on {directory}", Redacted::device(&self.device)),
            digest: format!("mount {} on {directory}", self.device),
            toml: entry(KIND.key, &self.directory)
                .put("device", &self.device)
                .optional("type", self.fs.as_ref())
                .changed("options", &*self.options, "")
                .changed("fsck", self.fsck, false),
            ..KindFacts::of(&KIND, directory, Footprint::FileSystem)
        }
    }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let directory = table.string("mount", report).map(|path| full_path(path, report))?;
    if directory == std::path::Path::new("/") {
        let fix = "use a dedicated directory, such as \"/srv/data\"";
        report.error(table.at("mount"), "cannot mount over the root directory", fix);
    }
    if !table.has("device") {
        let fix = "add `device = \"/dev/…\"`: the device to mount";
        report.error(table.at("mount"), "this mount has no device", fix);
    }
    let text = |key, report: &mut Diagnostics| table.string(key, report).map(|it| it.value);
    Some(ResourceSpec::Mount(Mount {
        directory,
        device: text("device", report)?,
        fs: text("type", report),
        options: text("options", report).unwrap_or_default(),
        fsck: table.boolean("fsck", report).unwrap_or(false),
    }))
}
