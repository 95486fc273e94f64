//! The converter of `keepalived.conf` (docs/from-keepalived.md).
//!
//! `lines` and `syntax` turn each node's files into statements. The other modules convert them to
//! the tables that this node would need, and `tables` merges those of all nodes. Whatever no module
//! has read by then is reported by `leftovers`.
mod addresses;
mod arguments;
mod cluster;
mod election;
mod groups;
mod host;
mod instance;
mod leftovers;
mod lines;
mod notes;
mod scripts;
mod server_checks;
mod syntax;
mod tables;
mod trackers;
mod version;
mod virtual_mac;
mod virtual_server;

use host::KeepalivedHost;
use latido_config::diagnostic::{At, Diagnostic, Diagnostics};
use latido_config::{KeyRing, files, load_text, values};
use notes::ConversionNotes;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

pub use host::{HostFiles, LocalFiles};
pub use version::KeepalivedVersion;

/// One node's keepalived configuration.
pub struct KeepalivedNode<'a> {
    /// The node's name in Latido.
    pub name: String,
    /// keepalived's `--config-id`, for `@id` lines. Defaults to the node's name up to its first
    /// dot.
    pub id: Option<String>,
    /// The path of the node's `keepalived.conf`.
    pub path: PathBuf,
    /// The version of its keepalived; `None`: unknown.
    pub version: Option<KeepalivedVersion>,
    /// Access to that node's files.
    pub files: &'a dyn HostFiles,
}

/// The result of [`convert_keepalived`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeepalivedConversion {
    /// A valid `latido.toml`; `None` if there are errors.
    pub toml: Option<String>,
    /// The converted text if it failed validation, for manual correction. `toml` is then `None`.
    pub invalid: Option<String>,
    /// All errors and warnings. Their files are named `NODE:PATH`.
    pub diagnostics: Vec<Diagnostic>,
    /// The warnings about differences that affect group ownership or clients, one line each.
    pub losses: Vec<String>,
    /// Not everybody may read the files. The result may contain their passwords, in commands.
    pub is_private: bool,
}

/// Converts the files of all nodes to one `latido.toml` that names `keys` as its key file. The
/// order of `nodes` does not matter.
pub fn convert_keepalived(nodes: &[KeepalivedNode], keys: &Path) -> KeepalivedConversion {
    let notes = ConversionNotes::default();
    let text = convert(nodes, keys, &notes).filter(|_| !notes.has_errors());
    let mut toml = text.map(|text| notes.header() + &text);
    let is_private = notes.is_private();
    let (mut diagnostics, losses) = notes.finish();
    let mut invalid = None;
    if let Some(text) = &toml {
        // Warnings are left to `latido check`, because some depend on the machine.
        let errors = errors_in(text);
        invalid = toml.take_if(|_| !errors.is_empty());
        diagnostics.extend(errors);
    }
    KeepalivedConversion { toml, invalid, diagnostics, losses, is_private }
}

/// The virtual addresses of all VRRP instances, as far as the files can be read.
pub fn keepalived_addresses(node: &KeepalivedNode) -> Vec<IpAddr> {
    let (notes, mut found) = (ConversionNotes::default(), Vec::new());
    for block in KeepalivedHost::read(node, &notes).root.all("vrrp_instance") {
        let is_ipv6 = addresses::is_ipv6_instance(block);
        for list in block.all(addresses::LISTS) {
            let all = list.body.iter().filter_map(|line| Some(addresses::address_in(line)?.0));
            found.extend(all.filter(|it| addresses::fits(list.word(0), *it, is_ipv6)));
        }
    }
    found
}

fn convert(nodes: &[KeepalivedNode], keys: &Path, notes: &ConversionNotes) -> Option<String> {
    let whole = At::file(notes.file("--keepalived", ""));
    if !(1..=latido_core::limits::VOTERS_MAX).contains(&nodes.len()) {
        notes.error(whole, "a cluster has 2 to 8 nodes", "give one NODE=FILE for each");
        return None;
    }
    let mut nodes = Vec::from_iter(nodes);
    nodes.sort_by_key(|node| node.name.to_ascii_lowercase());
    let mut hosts: Vec<KeepalivedHost> = Vec::new();
    for node in nodes {
        if let Err(fix) = values::node_name(&node.name) {
            notes.error(whole, format!("`{}` is not a valid node name", node.name), fix);
        } else if hosts.iter().any(|host| host.name.eq_ignore_ascii_case(&node.name)) {
            let problem = format!("node {} appears twice", node.name);
            notes.error(whole, problem, "give one file for each node");
        }
        hosts.push(KeepalivedHost::read(node, notes));
    }
    if notes.has_errors() {
        return None;
    }
    let routers = instance::routers(&hosts);
    if notes.has_errors() {
        return None;
    }
    let groups = groups::convert(&hosts, &routers);
    let mut text = cluster::tables(&hosts, &routers, &groups, keys);
    for group in &groups {
        text += &group.text;
    }
    text += &virtual_server::tables(&hosts, &groups);
    text += &cluster::mail(&hosts);
    for host in &hosts {
        leftovers::report(host, &host.globals);
        leftovers::report(host, &host.root);
    }
    Some(text)
}

fn errors_in(text: &str) -> Vec<Diagnostic> {
    let (mut report, path) = (Diagnostics::default(), Path::new("the converted file"));
    let file = report.file(path, text);
    if text.len() as u64 > files::FILE_MAX {
        report.error(At::file(file), "it is larger than 128 KiB", "split the cluster");
    } else {
        let text = files::plain(&mut report, file, text, latido_config::characters::Syntax::Toml);
        load_text(path, (file, &text), Some(""), KeyRing::Elsewhere, &mut report);
    }
    let mut found = report.finish();
    found.retain(Diagnostic::is_error);
    found
}
