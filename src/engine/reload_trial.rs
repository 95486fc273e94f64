//! The trial of a new configuration before a reload: a typo in a required check would stop its
//! group on all nodes. The trial runs new checks once, in a separate process.
use latido_api::ControlReply;
use latido_config::{GroupConfig, NodeConfig, Resource};
use latido_platform::process::printed_by;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// The trial's timeout, longer than any check should take. Exceeding it does not block the reload.
const LIMIT: Duration = Duration::from_secs(50);

/// Whether the new configuration has checks, real servers or addresses that the old one has not.
pub(super) fn is_needed(old: &NodeConfig, new: &NodeConfig) -> bool {
    let risks = |config: &NodeConfig| {
        let of_group = |group: &GroupConfig| {
            let addresses = group.resources.iter().filter_map(Resource::address);
            (group.tracks.clone(), addresses.map(|it| it.address).collect::<Vec<_>>())
        };
        config.groups.iter().map(of_group).collect::<Vec<_>>()
    };
    old.balance != new.balance || risks(old) != risks(new)
}

/// The refusal, if clients would lose their service with the configuration that is now on disk.
pub(super) fn run(runtime: &Path) -> Option<ControlReply> {
    let mut command = Command::new("/proc/self/exe");
    command.args(["reload", "--trial", "--runtime-dir"]).arg(runtime);
    printed_by(command, LIMIT)?.lines().find_map(|line| serde_json::from_str(line).ok())
}
