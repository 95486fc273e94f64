//! Refusal of reloads and switchovers that would leave a working virtual service without servers.
use crate::cli::check::now::ask_servers;
use crate::cli::command::CommandError;
use latido_api::balance::{RealServerState, VirtualServiceReport};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, Order};
use latido_config::{VirtualService, load_as, source_of};
use latido_core::io::NodeState;
use std::path::Path;

fn ask(runtime_dir: &Path) -> Result<(Report, Vec<VirtualServiceReport>), CommandError> {
    let mut client = Client::connect(runtime_dir)?;
    let status = client.status()?;
    let services = if status.balance.is_some() { client.balance()?.services } else { Vec::new() };
    Ok((status, services))
}

/// Refuses to move groups (none: all) to nodes that cannot reach their servers.
pub(in crate::cli) fn refuse_move(
    order: Order,
    groups: &[String],
    runtime_dir: &Path,
) -> Result<(), CommandError> {
    let (status, services) = ask(runtime_dir)?;
    for group in status.groups.iter().filter(|it| groups.is_empty() || groups.contains(&it.name)) {
        let Some(service) = services.iter().find(|it| it.group == group.name) else { continue };
        let nodes = destinations(order, group, &status);
        if !nodes.is_empty() && nodes.iter().all(|node| service.worse_nodes.contains(node)) {
            return Err(CommandError::Failed(format!(
                "refused: a virtual service of {} would have no server on {}; run \
                 `latido balance status` there, or add --force",
                group.name,
                nodes.join(", ")
            )));
        }
    }
    Ok(())
}

fn destinations(order: Order, group: &GroupReport, status: &Report) -> Vec<String> {
    let is_peer = |name: &&String| {
        status.nodes.iter().any(|it| it.name == **name && !it.me && it.state == NodeState::Alive)
    };
    match order {
        Order::Takeover => vec![status.node.clone()],
        Order::Failback => Vec::from_iter(group.prefer.first().cloned()),
        _ => group.prefer.iter().filter(is_peer).cloned().collect(),
    }
}

/// Tries the checks of the new file: one typing mistake would take all servers out.
pub(in crate::cli) fn refuse_reload(runtime_dir: &Path) -> Result<(), CommandError> {
    let (status, running) = ask(runtime_dir)?;
    if running.is_empty() {
        return Ok(());
    }
    // The daemon reports an invalid file.
    let new = load_as(&source_of(&status.config.source), Some(&status.node)).config;
    for service in new.iter().flat_map(|config| &config.balance.services) {
        let name = service.rule.key.to_string();
        let Some(now) = running.iter().find(|it| it.name == name) else { continue };
        if let Some(why) = outage(now, service) {
            return Err(CommandError::Failed(format!(
                "nothing was changed: with this file, {name} would have no available server \
                 ({why}); correct it and try `latido check --now`, or use `latido reload --force`"
            )));
        }
    }
    Ok(())
}

fn outage(now: &VirtualServiceReport, new: &VirtualService) -> Option<String> {
    let up =
        &now.servers.iter().find(|it| it.state == RealServerState::Up && it.weight > 0)?.address;
    let is_drained = |address: String| {
        now.servers.iter().any(|it| it.address == address && it.state == RealServerState::Drained)
    };
    let mut usable = new.servers.clone();
    usable.retain(|it| it.rule.weight > 0 && !is_drained(it.rule.address.to_string()));
    if usable.is_empty() {
        return Some("all are drained or have weight 0".to_owned());
    }
    // Usually one quick check settles it.
    if let Some(same) = usable.iter().find(|it| it.rule.address.to_string() == *up) {
        ask_servers(new, std::slice::from_ref(same))?;
    }
    ask_servers(new, &usable)
}
