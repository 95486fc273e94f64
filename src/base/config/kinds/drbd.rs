//! The resources `{ drbd = "r0" }` and `{ volume = "data" }`. A volume is a DRBD resource that
//! Latido defines itself, followed by its mounts.
use super::{GroupDraft, KindEntry, ResourceSpec};
use crate::diagnostic::Diagnostics;
use crate::latido::table::TomlTable;
use crate::latido::volume;

pub(super) const KIND: KindEntry =
    KindEntry { key: "drbd", title: "a DRBD resource", keys: &[], is_public: true, read };

pub(super) const VOLUME: KindEntry = KindEntry {
    key: "volume",
    title: "a volume",
    keys: volume::KEYS,
    is_public: true,
    read: read_volume,
};

/// The name of the condition for the state of a DRBD resource's data on a node.
pub fn drbd_condition(name: &str) -> String {
    format!("drbd:{name}")
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let name = table.string("drbd", report)?;
    let odd = |c: char| c.is_whitespace() || c.is_control() || c == '/';
    if name.value.is_empty() || name.value.starts_with('-') || name.value.contains(odd) {
        let message = format!("`{}` is not a valid DRBD resource", name.value);
        report.error(name.at, message, "use the name shown by `drbdadm status`, such as \"r0\"");
    }
    Some(ResourceSpec::Drbd(name.value))
}

fn read_volume(
    table: &TomlTable,
    group: &mut GroupDraft,
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    let volume = volume::read(table, (group.name, group.owners), group.volumes, report)?;
    let disk = volume.disk();
    group.volumes.push(volume);
    Some(disk)
}
