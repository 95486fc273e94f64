//! The versions that the nodes run, and detection of an installed version that needs a restart.
use crate::placement::rank_of;
use crate::report::Report;
use latido_core::Cluster;
use latido_core::id::NodeId;
use latido_core::limits::VOTERS_MAX;
use latido_core::shared::SharedTopic;
use latido_messages::{Message, msg};
use std::fs;
use std::os::unix::fs::MetadataExt;

/// Where `latido upgrade` keeps the program that it has replaced.
pub const PREVIOUS_PROGRAM: &str = "/usr/lib/latido/previous/latido";

/// This program's major, minor and patch numbers.
pub fn own() -> [u8; 3] {
    [
        env!("CARGO_PKG_VERSION_MAJOR"),
        env!("CARGO_PKG_VERSION_MINOR"),
        env!("CARGO_PKG_VERSION_PATCH"),
    ]
    .map(|number| number.parse().unwrap_or(u8::MAX))
}

/// The major, minor and patch numbers of each peer that has sent them.
pub type PeerVersions = [Option<[u8; 3]>; VOTERS_MAX];

/// The version in a peer's frames. Never allocates.
pub fn of_peer(cluster: &Cluster, node: NodeId) -> Option<[u8; 3]> {
    cluster.shared_by(node, SharedTopic::Version)?.first_chunk().copied()
}

/// The same for all peers.
pub fn of_peers(cluster: &Cluster) -> PeerVersions {
    std::array::from_fn(|index| of_peer(cluster, NodeId::new(index)?))
}

/// A peer's version in reports, if it differs from this program's.
pub fn other(numbers: Option<[u8; 3]>) -> Option<String> {
    let [major, minor, patch] = numbers.filter(|it| *it != own())?;
    Some(format!("{major}.{minor}.{patch}"))
}

/// One message for each reachable node that runs another version.
pub fn differences(report: &Report) -> impl Iterator<Item = Message> {
    report.nodes.iter().filter(|node| node.is_heard()).filter_map(|node| {
        let rank = report.groups.iter().find_map(|group| rank_of(group, &node.name))?;
        Some(msg!(status_other_version, node = node.name, version = rank.other_version.as_ref()?))
    })
}

/// A message if this machine's engine does not run the installed program. The client checks this
/// itself, so that the answer is current.
pub fn pending_restart(report: &Report) -> Option<Message> {
    let running = format!("/proc/{}/exe", report.pid);
    let link = fs::read_link(&running).ok()?;
    let path = link.to_str()?.trim_end_matches(" (deleted)");
    if path == PREVIOUS_PROGRAM {
        return Some(msg!(status_previous_program, path));
    }
    let file = |path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
    (file(running.as_str())? != file(path)?).then(|| msg!(status_restart_pending, path))
}
