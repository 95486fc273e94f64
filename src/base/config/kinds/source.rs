//! The resource `{ source = "192.168.0.20" }`.
use super::{GroupDraft, KindEntry, ResourceSpec};
use crate::diagnostic::Diagnostics;
use crate::latido::table::TomlTable;

pub(super) const KIND: KindEntry =
    KindEntry { key: "source", title: "a source address", keys: &[], is_public: true, read };

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("source", report)?;
    match text.value.trim().parse() {
        Ok(address) => Some(ResourceSpec::Source(address)),
        Err(_) => {
            let message = format!("`{}` is not a valid address", text.value);
            report.error(
                text.at,
                message,
                "use an address of this group, such as \"192.168.0.20\"",
            );
            None
        }
    }
}
