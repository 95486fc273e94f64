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

/// Reads the file; reports an error and returns `None` if it cannot be read or parsed.
pub(in super::super) fn read(path: &Path, report: &mut Diagnostics) -> Option<RawWitness> {
    let cure = "see docs/witness.md for the format";
    let (file, text) = files::text(report, path, Syntax::Toml, cure)?;
    let document = syntax::parse(&text, file, report)?;
    let document = TomlTable::document(document.get_ref(), file);
    document.only(&["name", "cluster", "link"], report);
    let name = document.string("name", report).map(|name| name.value);
    let mut clusters = Vec::new();
    for table in document.tables("cluster", "[[cluster]]", report) {
        table.only(&["name", "keys"], report);
        for (key, cure) in [
            ("name", "add `name = \"…\"`, matching [cluster] on the nodes"),
            ("keys", "add `keys = \"/etc/latido/keys\"`, a copy of the nodes' file"),
        ] {
            if !table.has(key) {
                report.error(table.at, format!("this cluster has no `{key}`"), cure);
            }
        }
        let (name, keys) = (table.string("name", report), table.string("keys", report));
        if let (Some(name), Some(keys)) = (name, keys) {
            // The path is relative to this file, not to the working directory.
            let base = path.parent().unwrap_or(Path::new(""));
            clusters.push((name.value, base.join(keys.value)));
        }
    }
    let links = link::read(&document, report);
    if let Some(wire) = links.wires.first() {
        report.error(wire.at, "a heartbeat wire cannot carry votes", "use a serial line");
    }
    if let Some(direct) = links.direct.first() {
        let message = "`direct` has no effect here: a witness never takes over";
        report.warning(*direct, message, "remove it");
    }
    let links = links.media.into_iter().map(|link| link.value).collect();
    Some((name, clusters, links))
}
