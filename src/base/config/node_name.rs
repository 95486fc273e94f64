//! The name under which this machine has run as a node. It counts when the host name is no node's.
//!
//! A copy of the card must not start under that name. So the record also has the card's serial
//! number and the machine ID, and counts only where both are the same.
use crate::{Durability, StateFile, position_of};
use latido_platform::disk_serial::disk_serial;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The default directory for state that must survive a reboot.
pub const STATE_DIR: &str = "/var/lib/latido";

static DIRECTORY: OnceLock<PathBuf> = OnceLock::new();

#[derive(PartialEq, Serialize, Deserialize)]
struct NameRecord {
    node: String,
    card: String,
    machine: String,
}

impl NameRecord {
    fn file() -> StateFile<NameRecord> {
        let directory = DIRECTORY.get().map_or(Path::new(STATE_DIR), PathBuf::as_path);
        StateFile::json(directory.join("node-name"), 0o644, Durability::PowerCut)
    }

    fn here(node: &str) -> NameRecord {
        let machine = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
        let (node, card) = (node.to_owned(), disk_serial(Self::file().path()));
        NameRecord { node, card, machine: machine.trim().to_owned() }
    }
}

/// Makes this process use the record in another state directory.
pub fn keep_node_name_in(state_dir: &Path) {
    DIRECTORY.get_or_init(|| state_dir.to_owned());
}

/// Records that this machine is `node`, if its host name says so.
pub fn remember_node_name(node: &str) {
    let (file, record) = (NameRecord::file().creating_directory(), NameRecord::here(node));
    if position_of(&[node.to_owned()], &host_name()).is_some()
        && file.load().as_ref() != Some(&record)
    {
        // Ignore a failure: a node without a writable disk only needs its host name.
        let _ = file.write(&record);
    }
}

/// This machine's name among `nodes`, or else its host name.
pub fn machine_name(nodes: &[String]) -> String {
    let host = host_name();
    let is_ours = |it: &NameRecord| nodes.contains(&it.node) && *it == NameRecord::here(&it.node);
    match position_of(nodes, &host) {
        Some(_) => host,
        None => NameRecord::file().load().filter(is_ours).map_or(host, |it| it.node),
    }
}

fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}
