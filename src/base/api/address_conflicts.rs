//! Address conflicts: other machines that use one of this node's floating addresses.
use super::report::{GroupReport, Report};
pub use crate::report::RivalReport;
use latido_core::io::NodeState;
use latido_messages::{Message, msg};

/// A problem for each machine that uses an address of a group that runs on this node.
pub fn problems(report: &Report) -> Vec<Message> {
    let runs = |name: &str| {
        let ours = |group: &&GroupReport| group.owner.as_ref() == Some(&report.node);
        report.groups.iter().filter(ours).any(|group| group.name == name)
    };
    let rivals = report.rivals.iter().filter(|rival| runs(&rival.group));
    let silent = report.nodes.iter().find(|node| !node.me && node.state == NodeState::Dead);
    let describe = |rival: &RivalReport| {
        let RivalReport { group, address, mac, interface, last_ms, gateway } = rival;
        if *gateway {
            let fix = msg!(rival_router_fix);
            return msg!(rival_router, address, group, mac, interface, fix);
        }
        let (last, silent) = (last_ms / 1000, silent.map(|node| &node.name));
        msg!(rival_machine, address, group, mac, interface, last, silent)
    };
    rivals.map(describe).collect()
}
