//! The parser of `witness.toml`.
use super::table::TomlTable;
use super::{link, syntax, web};
use crate::characters::Syntax;
use crate::diagnostic::Diagnostics;
use crate::{EtcdConfig, InlinedFile, Medium, UrlParts, files, values};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Maximum file size, enough for one table per cluster.
const FILE_MAX: u64 = 4 << 20;
/// The witness's metrics port. It differs from a node's, because one machine may run both.
const METRICS_PORT: u16 = 7697;
/// The keys at the top of the file.
pub(super) const TOP_KEYS: [&str; 7] =
    ["name", "listen", "cluster_dir", "cluster", "link", "metrics", "etcd"];
/// The keys of `[etcd]`.
pub(super) const ETCD_KEYS: [&str; 7] =
    ["seat", "endpoints", "user", "password_file", "ca", "certificate", "key"];

/// The witness configuration before validation.
#[derive(Default)]
pub(crate) struct RawWitness {
    pub(crate) name: Option<String>,
    /// Each cluster's name and key file.
    pub(crate) clusters: Vec<(String, PathBuf)>,
    pub(crate) cluster_dir: Option<PathBuf>,
    pub(crate) links: Vec<Medium>,
    pub(crate) listen: Vec<SocketAddr>,
    pub(crate) metrics: Vec<SocketAddr>,
    pub(crate) etcd: Option<EtcdConfig>,
}

/// Whether a file configures a witness: it lists clusters, and has no nodes or groups.
pub fn is_witness_file(path: &Path) -> bool {
    let Ok(content) = files::read_up_to(path, FILE_MAX) else { return false };
    let text = String::from_utf8_lossy(&content.bytes);
    let has = |word: &str| {
        text.lines().any(|line| line.trim_start_matches(['\u{feff}', ' ', '\t']).starts_with(word))
    };
    (has("[[cluster]]") || has("cluster_dir") || has("[etcd]"))
        && !has("[[group]]")
        && !has("nodes")
}

/// Reads the file; reports an error and returns `None` if it cannot be read or parsed.
pub(crate) fn read(path: &Path, report: &mut Diagnostics) -> Option<RawWitness> {
    let fix = "see docs/witness.md for the format";
    let (file, text) = files::text_up_to(report, path, FILE_MAX, Syntax::Toml, fix)?;
    // Paths are relative to this file, not to the working directory.
    let base = path.parent().unwrap_or(Path::new(""));
    let document = syntax::parse(&text, file, report)?;
    let document = TomlTable::document(document.get_ref(), file);
    document.only(&TOP_KEYS, report);
    let name = document.string("name", report).map(|name| name.value);
    let mut clusters = Vec::new();
    for table in document.tables("cluster", "[[cluster]]", report) {
        table.only(&["name", "keys"], report);
        for (key, fix) in [
            ("name", "add `name = \"…\"`, matching [cluster] on the nodes"),
            ("keys", "add `keys = \"/etc/latido/keys\"`, a copy of the nodes' file"),
        ] {
            if !table.has(key) {
                report.error(table.at, format!("this cluster has no `{key}`"), fix);
            }
        }
        let (name, keys) = (table.string("name", report), table.string("keys", report));
        if let (Some(name), Some(keys)) = (name, keys) {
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
    if let Some((_, name)) = links.to_witnesses.first() {
        report.warning(name.at, "`witness` has an effect only on a node's link", "remove it");
    }
    if let Some((link, _)) = links.nodes.first() {
        report.warning(*link, "`nodes` has an effect only on a node's link", "remove it");
    }
    let metrics = document.table("metrics", "[metrics]", report).map(|table| {
        table.only(&["listen"], report);
        let everywhere = || vec![SocketAddr::from(([0; 4], METRICS_PORT))];
        web::listen(&table, METRICS_PORT, report).unwrap_or_else(everywhere)
    });
    Some(RawWitness {
        name,
        clusters,
        cluster_dir: document.string("cluster_dir", report).map(|dir| base.join(dir.value)),
        links: links.media.into_iter().map(|link| link.value).collect(),
        listen: web::listen(&document, link::PORT, report).unwrap_or_default(),
        metrics: metrics.unwrap_or_default(),
        etcd: document.table("etcd", "[etcd]", report).map(|table| etcd(&table, report)),
    })
}

fn etcd(table: &TomlTable, report: &mut Diagnostics) -> EtcdConfig {
    table.only(&ETCD_KEYS, report);
    let seat = table.string("seat", report);
    match seat.as_ref().map(|seat| values::node_name(&seat.value)) {
        Some(Ok(())) => {}
        Some(Err(fix)) => report.error(table.at("seat"), "invalid name for a seat", fix),
        None => {
            let fix = "add `seat = \"shops\"`, with the same name on every candidate";
            report.error(table.at, "[etcd] has no `seat`", fix);
        }
    }
    let mut login = web::login(table, report);
    if let Some(login) = &mut login {
        let text = content(table, "password_file", &login.password_file, report);
        login.password = text.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']).into();
    }
    let [ca, certificate, key] = ["ca", "certificate", "key"].map(|key| {
        let file = web::path(table, key, report)?;
        Some(InlinedFile { text: content(table, key, &file, report), file })
    });
    if certificate.is_some() != key.is_some() {
        report.error(table.at, "`certificate` and `key` must be set together", "set both, or none");
    }
    EtcdConfig {
        seat: seat.map(|seat| seat.value.to_ascii_lowercase()).unwrap_or_default(),
        endpoints: endpoints(table, report),
        login,
        ca,
        identity: certificate.zip(key),
    }
}

fn endpoints(table: &TomlTable, report: &mut Diagnostics) -> Vec<String> {
    let fix = "list etcd's client URLs: `endpoints = [\"https://etcd1.example.org:2379\"]`";
    let written = table.strings("endpoints", report).unwrap_or_default();
    if written.is_empty() {
        report.error(table.at("endpoints"), "[etcd] has no `endpoints`", fix);
    }
    let mut endpoints = Vec::new();
    for written in written {
        let text = written.value.trim_end_matches('/');
        let url = UrlParts::of(text);
        let is_plain = text == format!("{}://{}", url.scheme, url.server) && !text.contains(' ');
        if !matches!(url.scheme, "http" | "https") || url.host_and_port().is_none() || !is_plain {
            report.error(written.at, "an endpoint must have the form https://HOST:PORT", fix);
        } else if url.scheme == "http" {
            let message = "without TLS, others on the network can read the password and give the \
                           seat to two candidates";
            report.warning(written.at, message, "use https://");
        }
        endpoints.push(text.to_owned());
    }
    endpoints
}

/// The text of the file that `key` names.
fn content(table: &TomlTable, key: &str, path: &Path, report: &mut Diagnostics) -> String {
    let (at, name) = (table.at(key), path.display());
    let content = match files::read_up_to(path, FILE_MAX) {
        Ok(content) => content,
        Err(why) => {
            report.error(at, format!("{name}: {why}"), "create the file, or correct the path");
            return String::new();
        }
    };
    let text = String::from_utf8_lossy(&content.bytes).into_owned();
    if text.trim().is_empty() {
        report.error(at, format!("{name} is empty"), "restore its content");
    } else if key != "password_file" && !text.contains("-----BEGIN ") {
        report.error(at, format!("{name} is not in PEM format"), "convert it with openssl");
    }
    if matches!(key, "password_file" | "key") && content.mode & 0o007 != 0 {
        report.warning(at, files::NOT_PRIVATE, format!("chmod 600 {name}"));
    }
    text
}
