//! The settings of the companion `tickle`.
use latido_api::tickle::TickleSettings;
use latido_config::{NodeConfig, tickle_key};
use latido_node::run_dir::RuntimeDir;
use latido_node::run_dir::last_good;
use latido_resource::kinds::KINDS;
use std::net::IpAddr;

/// Whether there are clients to wake, and a network over which the nodes can send their lists.
pub(crate) fn is_wanted(config: &NodeConfig) -> bool {
    let has_network = config.links.iter().any(|link| link.medium.interface().is_some());
    config.nodes.len() > 1 && has_network && !addresses(config).is_empty()
}

fn addresses(config: &NodeConfig) -> Vec<(IpAddr, String)> {
    let groups = config.groups.iter().filter(|group| group.tickle != Some(false));
    let each = groups.flat_map(|group| {
        let addresses = group.resources.iter().filter_map(|resource| resource.address());
        addresses.map(|it| (it.address, group.name.clone()))
    });
    each.collect()
}

/// The hook that returns the settings.
pub(crate) fn hook(
    config: &NodeConfig,
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> TickleSettings + Send> {
    let node = config.nodes.get(me).cloned().unwrap_or_default();
    let mut settings = TickleSettings {
        ok: true,
        peers: config.nodes.iter().filter(|it| **it != node).cloned().collect(),
        node,
        addresses: addresses(config),
        floating: config.addresses().map(|it| it.address).collect(),
        surviving: KINDS.iter().flat_map(|kind| kind.surviving_ports(config)).collect(),
        keys: config.keys.derived(tickle_key),
    };
    let source = config.source.clone();
    Box::new(move || {
        if let Some(config) = last_good::recall(&source, &runtime) {
            settings.keys = config.keys.derived(tickle_key);
        }
        settings.clone()
    })
}
