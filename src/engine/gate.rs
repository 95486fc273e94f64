//! The lease gate in front of this engine's addresses, or the reason why there is none.
use crate::control::Defects;
use crate::control::facts::GateFact;
use latido_api::Level;
use latido_config::lease::{KERNEL_LIFETIME, Silencer};
use latido_config::{AddressConfig, NodeConfig, ResourceSpec, Rule};
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, MessageTable, msg};
use latido_node::logging::Logger;
use latido_platform::gate::{Gate, Others, Tag, look_after_others};
use latido_platform::netlink::{Interface, NetlinkSocket};
use std::net::IpAddr;
use std::path::Path;

/// The gate, if the kernel gives one. Without it the addresses' lifetimes stand alone.
pub(super) struct LeaseGate {
    gate: Option<Gate>,
    fact: GateFact,
    silencer: Silencer,
    /// So long before the end of a group's right its addresses are no longer renewed.
    lifetime: Duration,
    /// The messages of the texts in `fact`.
    messages: MessageTable,
}

impl LeaseGate {
    /// Opens the gate for the addresses of all groups, as the successor of the engine that ran on
    /// the same runtime directory. Nothing fails: what is not to be had is told and reported.
    pub(super) fn open(
        config: &NodeConfig,
        runtime_dir: &Path,
        teller: &Logger,
        defects: &Defects,
    ) -> Self {
        let groups: Vec<Vec<IpAddr>> = config.groups.iter().map(addresses).collect();
        let mut messages = MessageTable::default();
        let (gate, fact) = if groups.iter().all(Vec::is_empty) {
            (None, GateFact::Unneeded)
        } else {
            let tag = Tag::of_directory(runtime_dir);
            match Gate::open_in(runtime_dir, &groups) {
                Ok(gate) => {
                    let outside = outside(config);
                    for place in gate.ungated().places().iter().chain(&outside) {
                        teller.say(Level::Warning, format!("lease gate: not on {place}"));
                    }
                    let outside = messages.add_all(&outside);
                    let fact = GateFact::On { ungated: gate.ungated().clone(), outside };
                    let (teller, defects) = (teller.clone(), defects.clone());
                    gate.watch_others(move |others| tell_others(&others, &teller, &defects));
                    (Some(gate), fact)
                }
                Err(why) => {
                    let all: Vec<IpAddr> = groups.iter().flatten().copied().collect();
                    if let Ok(others) = look_after_others(tag, &all) {
                        tell_others(&others, teller, defects);
                    }
                    let text = format!(
                        "no lease gate: {why}. An address of a stopped daemon answers until its \
                         lifetime ends, about a second"
                    );
                    teller.say(Level::Warning, text);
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
        // The other rules have no lease that could be made longer for it.
        let waits = silencer == Silencer::Lifetime && config.rule == Rule::Majority;
        let lifetime = if waits { latido_config::span(KERNEL_LIFETIME) } else { Duration::ZERO };
        LeaseGate { gate, fact, silencer, lifetime, messages }
    }

    /// Lets the resources' threads wait until the gate covers an interface that has just come. If
    /// the gate silences the addresses of a dead engine everywhere, those threads look less often
    /// whether this engine still vouches.
    pub(super) fn guard(&self, resources: &latido_node::resource::Resources) {
        if let Some(gate) = &self.gate {
            resources.wait_for(gate.cover());
            if self.silencer == Silencer::Gate {
                resources.trust_gate(gate.ungated());
            }
        }
    }

    /// What ends the addresses when nobody vouches for them; the leases are counted by it until the
    /// engine ends.
    pub(super) fn silencer(&self) -> Silencer {
        self.silencer
    }

    /// Until when the addresses of a group may be renewed that may run here `until` then.
    pub(super) fn renewed_until(&self, until: Instant) -> Instant {
        until - self.lifetime
    }

    /// For the status report.
    pub(super) fn fact(&self) -> GateFact {
        self.fact.clone()
    }

    /// The messages of the texts in [`LeaseGate::fact`].
    pub(super) fn messages(&self) -> MessageTable {
        self.messages.clone()
    }

    /// Lets a group's addresses speak until then; `None`: they are silent from now on.
    pub(super) fn vouch(&self, group: usize, until: Option<Instant>) {
        match (&self.gate, until) {
            (Some(gate), Some(until)) => gate.vouch(group, until),
            (Some(gate), None) => gate.close(group),
            (None, _) => {}
        }
    }

    /// The end of the engine. An orderly one takes the gate away, after any other it stays for the
    /// next engine, and closes in time.
    pub(super) fn end(self, orderly: bool, teller: &Logger) {
        if let Some(gate) = self.gate.filter(|_| orderly)
            && let Err(error) = gate.remove()
        {
            teller.say(Level::Warning, format!("the lease gate was not removed: {error}"));
        }
    }
}

/// Gates that others have left, and those of others who live.
fn tell_others(others: &Others, teller: &Logger, defects: &Defects) {
    const WHAT: &str = "another gate";
    if !others.removed.is_empty() {
        let places = others.removed.join(", ");
        let text = format!(
            "removed the lease gate that another Latido, which does not run any more, has left on \
             {places}: it silenced its addresses"
        );
        teller.say(Level::Notice, text);
    }
    let Some(other) = others.in_the_way.first() else { return defects.remove(WHAT) };
    let who = other.pid.map_or(msg!(gate_other_hidden), |pid| msg!(gate_other_process, pid));
    let fix = match &other.dir {
        Some(dir) => format!("`latido stop --runtime-dir {}`", dir.display()).into(),
        None => msg!(gate_other_fix),
    };
    let text = msg!(gate_other_daemon, who, address = other.address, fix);
    if defects.block(WHAT, text.clone()) {
        teller.say(Level::Error, text);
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

/// Addresses that are served where the gate does not stand: through interfaces without Ethernet
/// addresses. (What is on the loopback is served through the other interfaces.)
fn outside(config: &NodeConfig) -> Vec<Message> {
    let links = NetlinkSocket::open().and_then(|mut socket| {
        let links = socket.links()?;
        Ok((socket, links))
    });
    let (mut socket, links) = match links {
        Ok(found) => found,
        Err(error) => {
            return vec![msg!(gate_interfaces_unknown, error = error.to_string())];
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

/// The interface of an address, as far as there is one now.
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
        // While it is ours, the way to it ends here.
        _ => {
            let all = socket.addresses().ok()?;
            all.iter().find(|there| there.address == wanted.address)?.index
        }
    };
    links.iter().find(|link| link.index == index)
}
