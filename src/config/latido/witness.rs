//! The file of `latido witness`: `name`, `[[cluster]]` with `name` and `keys`, and `[[link]]` as
//! in a `latido.toml`.
use super::super::characters::Syntax;
use super::super::diagnostic::Diagnostics;
use super::super::{Medium, files};
use super::table::TomlTable;
use super::{link, syntax};
use std::path::{Path, PathBuf};

/// The name, the clusters with their key files, and the links.
type RawWitness = (Option<String>, Vec<(String, PathBuf)>, Vec<Medium>);

/// Reads it; `None` if nothing could be made of it, which is then reported.
pub(in super::super) fn read(path: &Path, report: &mut Diagnostics) -> Option<RawWitness> {
    let cure = "docs/witness.md shows how to write it";
    let (file, text) = files::text(report, path, Syntax::Toml, cure)?;
    let document = syntax::parse(&text, file, report)?;
    let document = TomlTable::document(document.get_ref(), file);
    document.only(&["name", "cluster", "link"], report);
    let name = document.string("name", report).map(|name| name.value);
    let mut clusters = Vec::new();
    for table in document.tables("cluster", "[[cluster]]", report) {
        table.only(&["name", "keys"], report);
        for (key, cure) in [
            ("name", "add `name = \"…\"`, as the nodes have it under [cluster]"),
            ("keys", "add `keys = \"/etc/latido/keys\"`, a copy of the nodes' file"),
        ] {
            if !table.has(key) {
                report.error(table.at, format!("this cluster has no `{key}`"), cure);
            }
        }
        let (name, keys) = (table.string("name", report), table.string("keys", report));
        if let (Some(name), Some(keys)) = (name, keys) {
            // A relative path starts at the file, wherever the witness was started.
            let base = path.parent().unwrap_or(Path::new(""));
            clusters.push((name.value, base.join(keys.value)));
        }
    }
    let links = link::read(&document, report);
    if let Some(wire) = links.wires.first() {
        report.error(wire.at, "a heartbeat wire carries no votes", "use a serial line");
    }
    if let Some(direct) = links.direct.first() {
        let message = "`direct` changes nothing here: a witness takes nothing over";
        report.warning(*direct, message, "remove it");
    }
    let links = links.media.into_iter().map(|link| link.value).collect();
    Some((name, clusters, links))
}
