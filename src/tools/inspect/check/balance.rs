//! Checks of this machine's prerequisites for load balancing.
use crate::Finding;
use latido_balance::{forwarding_problem, obstacle, real_server_problem};
use latido_config::NodeConfig;
use latido_platform::netlink::NetlinkSocket;

pub(super) fn check(config: &NodeConfig, node: usize) -> Vec<Finding> {
    let (balance, name, mut found) = (&config.balance, &config.nodes[node], Vec::new());
    let word = if config.source.is_heartbeat() { "ldirectord" } else { "[[balance]]" };
    for group in config.groups.iter().filter(|it| it.prefer.contains(&node)).map(|it| &it.name) {
        if let Some(why) = forwarding_problem(balance, group) {
            let message = format!("node {name} cannot forward the connections of group {group}");
            found.push(Finding::warning(word, message, why));
        }
        let Some(why) = obstacle(balance, group) else { continue };
        let is_unknown = why.is(latido_messages::ids::balance_not_permitted)
            && !rustix::process::geteuid().is_root();
        found.push(match is_unknown {
            true => Finding::warning(word, "IPVS cannot be checked without root", "use sudo"),
            false => Finding::warning(word, format!("node {name} cannot run group {group}"), why),
        });
    }
    if let Some(why) = real_server_problem(balance) {
        found.push(Finding::warning(word, format!("node {name} lacks a virtual address"), why));
    }
    if let Some(interface) = balance.sync.as_ref().map(|sync| &sync.interface)
        && NetlinkSocket::open().is_ok_and(|mut socket| matches!(socket.link(interface), Ok(None)))
    {
        let message = format!("the interface {interface} for connection sync does not exist");
        let fix = "name another one; otherwise a takeover breaks the open connections";
        found.push(Finding::warning(interface, message, fix));
    }
    found
}
