//! The resource `{ ipvs = "table" }`, which stands for a group's `[[balance]]`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::IpvsPart;
use crate::diagnostic::Diagnostics;
use crate::latido::balance::choice;
use crate::latido::table::TomlTable;

pub(super) const KIND: KindEntry =
    KindEntry { key: "ipvs", title: "an ipvs resource", keys: &[], is_public: true, read };

pub(super) fn facts(part: IpvsPart) -> KindFacts<'static> {
    let name = match part {
        IpvsPart::Table => "balance",
        IpvsPart::Sync => "connection sync",
    };
    let plain = KindFacts::of(&KIND, part.word(), Footprint::Network);
    KindFacts { name: name.to_owned(), description: name.to_owned(), ..plain }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    if table.has("check") {
        let message = "`check` does not apply to an ipvs resource";
        report.error(table.at("check"), message, "move it to [[balance]]");
    }
    let parts = [IpvsPart::Table, IpvsPart::Sync];
    Some(ResourceSpec::Ipvs(parts[choice(table, "ipvs", &parts.map(IpvsPart::word), report)?]))
}
