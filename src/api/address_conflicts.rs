//! Other machines that have an address which is in service here.
use super::report::{GroupReport, Report};
use latido_core::io::NodeState;
use serde::{Deserialize, Serialize};

/// Another machine that has an address of a group that runs here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RivalReport {
    /// The group.
    pub group: String,
    /// The address.
    pub address: String,
    /// The Ethernet address that it says the address lives at.
    pub mac: String,
    /// The interface by which that was heard.
    pub interface: String,
    /// How long ago it said so last.
    pub last_ms: u64,
    /// The address is that of this machine's default gateway.
    pub gateway: bool,
}

/// What needs somebody.
pub(super) fn problems(report: &Report) -> Vec<String> {
    let runs = |name: &str| {
        let ours = |group: &&GroupReport| group.owner.as_ref() == Some(&report.node);
        report.groups.iter().filter(ours).any(|group| group.name == name)
    };
    let rivals = report.rivals.iter().filter(|rival| runs(&rival.group));
    let silent = report.nodes.iter().find(|node| !node.me && node.state == NodeState::Dead);
    let say = |rival: &RivalReport| {
        let RivalReport { group, address, mac, interface, last_ms, gateway } = rival;
        if *gateway {
            return format!(
                "{address} of {group} is the address of this network's router: {mac} on \
                 {interface} has it, too; {LEAVE_IT}."
            );
        }
        let last = last_ms / 1000;
        let perhaps = match silent {
            Some(node) => format!(" (it may be {}, which is not heard)", node.name),
            None => String::new(),
        };
        format!(
            "another machine has {address} of {group}, too: {mac} on {interface} says so (last \
             {last} s ago); clients may reach the wrong one. Find it{perhaps}, and take the \
             address away there; or give the group another one."
        )
    };
    rivals.map(say).collect()
}

/// What to do where a group's address is a router's: nobody is to take it from that.
pub const LEAVE_IT: &str = "leave the router as it is, write an address that no machine \
                                   has into the files of all nodes, then `latido reload` on each";
