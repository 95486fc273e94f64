//! The learning and judging of one group's ports, during one ownership.
use super::listeners::{ListenerSearch, PortRules, is_bound_elsewhere};
use crate::state::facts::Facts;
use crate::state::outside::closed_port;
use crate::state::trials::bulletin::GroupBulletin;
use crate::state::trials::ports::{
    ClientPort, LearntPorts, PortProbes, PortVerdict, follow_standbys,
};
use latido_config::{GroupConfig, Resource, ServicePort, Transport, name_hash};
use latido_messages::{Message, msg};
use std::collections::BTreeSet;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// How long a host in the LAN may take to accept a connection.
const CONNECT_LIMIT: Duration = Duration::from_millis(400);
/// How long a server that already runs may take to notice a new address.
const SHORT_GRACE: Duration = Duration::from_secs(5);
/// How long a notify program may take to open the firewall, and the interval for reading it again.
const FIREWALL_GRACE: Duration = Duration::from_secs(3);
/// The intervals between samples of the listeners: until they are known, and afterwards.
const SAMPLES: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(3)];

/// The group and the node that a step is about.
#[derive(Clone, Copy)]
pub(super) struct PortContext<'a> {
    pub(super) index: usize,
    pub(super) group: &'a GroupConfig,
    pub(super) rules: &'a PortRules,
    pub(super) facts: &'a Facts,
}

impl PortContext<'_> {
    fn ask(&self, port: ClientPort) -> bool {
        let connect = |to: SocketAddr| TcpStream::connect_timeout(&to, CONNECT_LIMIT).is_ok();
        port.on(&self.rules.addresses).is_some_and(connect)
    }

    fn addresses(&self, ports: impl IntoIterator<Item = ClientPort>) -> Vec<SocketAddr> {
        ports.into_iter().filter_map(|port| port.on(&self.rules.addresses)).collect()
    }

    /// How long the group's services may take to open their ports.
    fn grace(&self) -> Duration {
        let services = self.group.resources.iter().filter(|it| !it.is_address());
        let programs = self.group.notify.iter().map(|program| program.timeout);
        services.map(|it| it.start_timeout).chain(programs).fold(SHORT_GRACE, Duration::max)
    }

    /// A problem for each port, if this node's firewall leaves clients no way in. One that closes
    /// only some ports may do so on purpose.
    fn blocked(&self, ports: &BTreeSet<ClientPort>) -> Vec<Message> {
        let problem = |port: &ClientPort| {
            let mut addresses = self.group.resources.iter().filter_map(Resource::address);
            let address = addresses.nth(port.address.into())?;
            let port = ServicePort { transport: Transport::Tcp, number: port.number };
            closed_port(&self.group.name, &self.facts.node, port, address)
        };
        let has_checked_port = !self.group.public_ports().is_empty();
        let all = ports.iter().filter(|_| !has_checked_port).map(problem);
        all.collect::<Option<_>>().unwrap_or_default()
    }
}

/// The state of one ownership.
pub(super) struct PortWatch {
    begun: Instant,
    probes: PortProbes,
    search: ListenerSearch,
    sample_at: Instant,
    firewall_at: Instant,
    /// Why this node's clients are not served.
    pub(super) failures: Vec<Message>,
    /// The ports that answer here, but no longer from a standby.
    unconfirmed: BTreeSet<ClientPort>,
}

impl PortWatch {
    pub(super) fn new() -> PortWatch {
        let now = Instant::now();
        PortWatch {
            begun: now,
            probes: PortProbes::default(),
            search: ListenerSearch::default(),
            sample_at: now,
            firewall_at: now,
            failures: Vec::new(),
            unconfirmed: BTreeSet::new(),
        }
    }

    pub(super) fn open(&self) -> Option<&BTreeSet<ClientPort>> {
        self.search.open.as_ref()
    }

    /// The warning about ports that the standbys no longer reach.
    pub(super) fn warning(&self, cx: PortContext<'_>) -> Option<Message> {
        let ports = texts(&cx.addresses(self.unconfirmed.iter().copied()));
        let (group, node) = (&cx.group.name, &cx.facts.node);
        (!ports.is_empty()).then(|| msg!(ports_unconfirmed, group, node, ports))
    }

    pub(super) fn as_standby(
        &mut self,
        cx: PortContext<'_>,
        learnt: &mut LearntPorts,
        (owner, theirs): (&str, Option<&GroupBulletin>),
    ) {
        let now = (name_hash(owner), self.begun.elapsed());
        let theirs = theirs.map(|it| (&it.learnt, it.open.as_ref()));
        self.probes.follow_owner(learnt, now, theirs, &mut |port| cx.ask(port));
    }

    /// `delay`: how long the bulletins of the `standbys` take to arrive.
    pub(super) fn as_owner(
        &mut self,
        cx: PortContext<'_>,
        learnt: &mut LearntPorts,
        (standbys, delay): (&[&LearntPorts], Duration),
        is_serving: bool,
    ) {
        let me = name_hash(&cx.facts.node);
        if learnt.owner != me {
            let is_confirmed = standbys.iter().any(|theirs| theirs.owner == me);
            let wait = (!standbys.is_empty()).then_some(SHORT_GRACE + delay);
            if !self.has_arrived(cx, learnt, is_confirmed, wait) {
                return;
            }
            learnt.owner = me;
        }
        // A service that has failed has closed its ports, which the next owner must still open.
        if is_serving && Instant::now() >= self.sample_at {
            let published = cx.facts.kinds.findings(cx.index).ports;
            let processes = || cx.facts.resource_board.processes(cx.index);
            self.search.sample(cx.rules, (&learnt.ports, &published), processes);
            self.sample_at = Instant::now() + SAMPLES[usize::from(self.open().is_some())];
        }
        if let Some(open) = &self.search.open {
            follow_standbys(learnt, open, standbys);
            let current = standbys.iter().filter(|theirs| theirs.owner == me);
            // A standby's list is still the last owner's until it has seen this node's.
            let is_reached = |port| current.clone().any(|it| it.ports.contains(port));
            let is_fresh = self.begun.elapsed() < 4 * SHORT_GRACE + 2 * delay;
            let left = self
                .unconfirmed
                .iter()
                .filter(|it| open.contains(it) && (is_fresh || !is_reached(*it)));
            self.unconfirmed = left.copied().collect();
        }
    }

    /// Judges a move to this node. `wait`: how long a standby may take to confirm it.
    fn has_arrived(
        &mut self,
        cx: PortContext<'_>,
        learnt: &LearntPorts,
        is_confirmed: bool,
        wait: Option<Duration>,
    ) -> bool {
        let now = self.begun.elapsed();
        match self.probes.judge_arrival(learnt, (now, is_confirmed), &mut |port| cx.ask(port)) {
            PortVerdict::Silent(ports) => {
                let ports = cx.addresses(ports);
                let is_late = now >= cx.grace()
                    || now >= SHORT_GRACE && ports.iter().any(|port| is_bound_elsewhere(*port));
                let (group, node, ports) = (&cx.group.name, &cx.facts.node, texts(&ports));
                self.failures =
                    Vec::from_iter(is_late.then(|| msg!(ports_silent, group, node, ports)));
                false
            }
            PortVerdict::Unconfirmed(since) => {
                if now < since + FIREWALL_GRACE {
                    self.failures.clear();
                    return false;
                }
                if Instant::now() >= self.firewall_at {
                    self.failures = cx.blocked(&learnt.ports);
                    self.firewall_at = Instant::now() + FIREWALL_GRACE;
                }
                let has_arrived =
                    self.failures.is_empty() && wait.is_none_or(|it| now >= since + it);
                if has_arrived && wait.is_some() {
                    self.unconfirmed.clone_from(&learnt.ports);
                }
                has_arrived
            }
            PortVerdict::Passed => {
                self.failures.clear();
                true
            }
        }
    }
}

fn texts(ports: &[SocketAddr]) -> Vec<String> {
    ports.iter().map(SocketAddr::to_string).collect()
}
