//! The lease gate for this engine's addresses, or the reason why it is unavailable.
use crate::state::facts::GateFact;
use latido_api::Level;
use latido_api::problems::ProblemKind;
use latido_config::lease::{KERNEL_LIFETIME, Silencer};
use latido_config::{AddressConfig, NodeConfig, ResourceSpec, Rule};
use latido_core::time::{Duration, Instant};
use latido_driver::state::Defects;
use latido_messages::{Message, MessageTable, msg};
use latido_node::logging::Logger;
use latido_platform::gate::{Gate, Others, Tag, look_after_others};
use latido_platform::netlink::{Interface, NetlinkSocket};
use std::net::IpAddr;
use std::path::Path;

/// The gate, if the kernel supports it. Without it, only address lifetimes enforce the lease.
pub(crate) struct LeaseGate {
    gate: Option<Gate>,
    fact: GateFact,
    silencer: Silencer,
    /// Address renewal stops this long before a group's deadline.
    lifetime: Duration,
    /// The translatable messages behind the texts in `fact`.
    messages: MessageTable,
}

impl LeaseGate {
    /// Installs the gate for all groups' addresses, replacing that of the previous engine in this
    /// runtime directory. Never fails: problems are logged and shown in the status.
    pub(crate) fn open(
        config: &NodeConfig,
        runtime_dir: &Path,
        open: (latido_core::id::GroupSet, Instant),
        logger: &Logger,
        defects: &Defects,
    ) -> Self {
        let groups: Vec<Vec<IpAddr>> = config.groups.iter().map(addresses).collect();
        let mut messages = MessageTable::default();
        let (gate, fact) = if groups.iter().all(Vec::is_empty) {
            (None, GateFact::Unneeded)
        } else {
            let tag = Tag::of_directory(runtime_dir);
            match Gate::open_for(runtime_dir, &groups, open) {
                Ok(gate) => {
                    let outside = outside(config);
                    for place in gate.ungated().places().iter().chain(&outside) {
                        logger.say(Level::Warning, format!("lease gate: not active on {place}"));
                    }
                    let outside = messages.add_all(&outside);
                    let fact = GateFact::On { ungated: gate.ungated().clone(), outside };
                    let (logger, defects) = (logger.clone(), defects.clone());
                    gate.watch_others(move |others| report_others(&others, &logger, &defects));
                    (Some(gate), fact)
                }
                Err(why) => {
                    let all: Vec<IpAddr> = groups.iter().flatten().copied().collect();
                    if let Ok(others) = look_after_others(tag, &all) {
                        report_others(&others, logger, defects);
                    }
                    let text = format!(
                        "no lease gate: {why}. The addresses of a stopped daemon keep responding \
                         until they expire, after about a second"
                    );
                    logger.say(Level::Warning, text);
                    (None, GateFact::Off(messages.add(why.message())))
                }
            }
        };
        let silencer = match &fact {
            GateFact::Unneeded => Silencer::Gate,
            GateFact::On { ungated, outside }
                if ungated.list().is_empty() && outside.is_empty() =>
            {
                Silencer::Gate
            }
            GateFact::On { .. } | GateFact::Off(_) => Silencer::Lifetime,
        };
        // Stop renewing one address lifetime early, but only under `majority`: the other rules have
        // no lease that could be extended by that time.
        let waits = silencer == Silencer::Lifetime && config.rule == Rule::Majority;
        let lifetime = if waits { latido_config::span(KERNEL_LIFETIME) } else { Duration::ZERO };
        LeaseGate { gate, fact, silencer, lifetime, messages }
    }

    /// Makes the resource threads wait until the gate covers a new interface. If the gate blocks a
    /// dead engine's addresses everywhere, those threads check the engine's deadlines less often.
    pub(crate) fn guard(&self, resources: &latido_resource::Resources) {
        if let Some(gate) = &self.gate {
            resources.wait_for(gate.cover());
            if self.silencer == Silencer::Gate {
                resources.trust_gate(gate.ungated());
            }
        }
    }

    /// The mechanism that disables addresses after their deadline. Leases are calculated from it
    /// until the engine exits.
    pub(crate) fn silencer(&self) -> Silencer {
        self.silencer
    }

    /// Returns the renewal deadline for the addresses of a group whose deadline on this node is
    /// `until`.
    pub(crate) fn renewed_until(&self, until: Instant) -> Instant {
        until - self.lifetime
    }

    /// The gate's state, for the status report.
    pub(crate) fn fact(&self) -> GateFact {
        self.fact.clone()
    }

    /// The translatable messages behind the texts in [`LeaseGate::fact`].
    pub(crate) fn messages(&self) -> MessageTable {
        self.messages.clone()
    }

    /// Allows traffic for a group's addresses up to `until`; `None` blocks it immediately.
    pub(crate) fn set_deadlines(&self, group: usize, until: Option<Instant>) {
        match (&self.gate, until) {
            (Some(gate), Some(until)) => gate.vouch(group, until),
            (Some(gate), None) => gate.close(group),
            (None, _) => {}
        }
    }

    /// Removes the gate on a clean shutdown. After any other exit, the gate remains for the next
    /// engine and closes at its deadline.
    pub(crate) fn end(self, orderly: bool, logger: &Logger) {
        if let Some(gate) = self.gate.filter(|_| orderly)
            && let Err(error) = gate.remove()
        {
            logger.say(Level::Warning, format!("cannot remove the lease gate: {error}"));
        }
    }
}

/// Reports other daemons' gates, both stale and in use.
fn report_others(others: &Others, logger: &Logger, defects: &Defects) {
    const WHAT: (ProblemKind, &str) = (ProblemKind::GateConflict, "");
    if !others.removed.is_empty() {
        let places = others.removed.join(", ");
        let text = format!(
            "removed a stale lease gate that another Latido daemon left on {places}: it blocked \
             that daemon's addresses"
        );
        logger.say(Level::Notice, text);
    }
    let Some(other) = others.in_the_way.first() else { return defects.clear(WHAT) };
    let who = other.pid.map_or(msg!(gate_other_hidden), |pid| msg!(gate_other_process, pid));
    let fix = match &other.dir {
        Some(dir) => format!("`latido stop --runtime-dir {}`", dir.display()).into(),
        None => msg!(gate_other_fix),
    };
    let text = msg!(gate_other_daemon, who, address = other.address, fix);
    if defects.set(WHAT, text.clone()) {
        logger.say(Level::Error, text);
    }
}

fn addresses(group: &latido_config::GroupConfig) -> Vec<IpAddr> {
    group.resources.iter().filter_map(|one| address(one).map(|address| address.address)).collect()
}

fn address(resource: &latido_config::Resource) -> Option<&AddressConfig> {
    match &resource.kind {
        ResourceSpec::Address(address) => Some(address),
        _ => None,
    }
}

/// Addresses that the gate does not cover, because their interface has no MAC address. (Addresses
/// on the loopback are served through the other interfaces.)
fn outside(config: &NodeConfig) -> Vec<Message> {
    let links = NetlinkSocket::open().and_then(|mut socket| {
        let links = socket.links()?;
        Ok((socket, links))
    });
    let (mut socket, links) = match links {
        Ok(found) => found,
        Err(error) => {
            return vec![msg!(gate_interfaces_unknown, error)];
        }
    };
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let mut outside = Vec::new();
    for wanted in resources.filter_map(address) {
        let link = place(&mut socket, &links, wanted);
        if let Some(link) = link.filter(|link| !link.loopback && link.mac.is_none()) {
            let place = msg!(gate_no_ethernet, interface = link.name, address = wanted.address);
            outside.push(place);
        }
    }
    outside
}

/// The current interface of an address, if any.
fn place<'a>(
    socket: &mut NetlinkSocket,
    links: &'a [Interface],
    wanted: &AddressConfig,
) -> Option<&'a Interface> {
    if let Some(name) = &wanted.interface {
        return links.iter().find(|link| link.name == *name);
    }
    let index = match socket.route_to(wanted.address, None).ok()?? {
        route if !route.local => route.index,
        // Find the interface that has the address: while it is here, its route is only local.
        _ => {
            let all = socket.addresses().ok()?;
            all.iter().find(|there| there.address == wanted.address)?.index
        }
    };
    links.iter().find(|link| link.index == index)
}
