//! The owner's search for what a group uses of its machine, and the standby's for what it lacks.
use super::listeners::{EPHEMERAL, PORTS_MAX};
use crate::state::facts::Facts;
use crate::state::trials::needs::{MachineNeed, StandbyLack, collides};
use latido_config::{GroupConfig, Resource, ResourceSpec};
use latido_core::observations::Observation;
use latido_driver::machine::has_module;
use latido_driver::state::{Observer, ResourceHealth};
use latido_platform::netlink::{NetlinkSocket, tcp_listeners};
use latido_platform::process_list::ListedProcess;
use latido_platform::sysctl;
use latido_resource::ResourceDefinition;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

/// The intervals between the owner's samples: the first two, and later ones.
const SAMPLES: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(30)];
/// The intervals between the standby's comparisons: while it lacks nothing, and otherwise.
const COMPARISONS: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(2)];

/// The group that a step is about.
#[derive(Clone, Copy)]
pub(super) struct NeedsContext<'a> {
    pub(super) index: usize,
    pub(super) group: &'a GroupConfig,
    pub(super) definitions: &'a [ResourceDefinition],
    pub(super) facts: &'a Facts,
}

/// The state of both searches for one group.
#[derive(Default)]
pub(super) struct NeedsWatch {
    /// The owner's last sample since the group was started, and when the next is due.
    sample: Option<(BTreeSet<MachineNeed>, Instant)>,
    /// The needs of the standby's last comparison, and when the next is due.
    compared: Option<(BTreeSet<MachineNeed>, Instant)>,
    pub(super) lack: Option<StandbyLack>,
}

impl NeedsWatch {
    /// Makes the next comparison due at once.
    pub(super) fn hurry(&mut self) {
        self.compared = None;
    }

    pub(super) fn note_start(&mut self) {
        self.sample = None;
    }

    /// Brings `needs` up to date while the group serves here.
    pub(super) fn as_owner(&mut self, cx: NeedsContext<'_>, needs: &mut BTreeSet<MachineNeed>) {
        if self.sample.as_ref().is_some_and(|(_, due)| Instant::now() < *due) {
            return;
        }
        let (mut now, last) = (cx.sample(), self.sample.take().map(|it| it.0));
        // Running containers do without the chains, but no start does.
        now.extend(last.iter().filter_map(|it| it.get(&MachineNeed::FirewallChains)).cloned());
        // A port that is open for a moment must not cause a write.
        let lasts =
            |it: &&MachineNeed| needs.contains(it) || last.as_ref().is_none_or(|l| l.contains(it));
        let lasting: BTreeSet<_> = now.iter().filter(lasts).cloned().collect();
        let is_settled = last.is_some() && lasting == now;
        *needs = lasting;
        self.sample = Some((now, Instant::now() + SAMPLES[usize::from(is_settled)]));
    }

    /// Compares this machine with `needs`, which are `None` unless the group is stopped here. What
    /// it lacks is a warning in the ranking: that holds back a failback, and refuses no order.
    pub(super) fn compare(&mut self, cx: NeedsContext<'_>, needs: Option<&BTreeSet<MachineNeed>>) {
        let is_current = |(last, due): &(_, Instant)| needs == Some(last) && Instant::now() < *due;
        if self.compared.as_ref().is_some_and(is_current) {
            return;
        }
        self.lack = needs.and_then(|all| all.iter().find_map(|need| cx.lack(need)));
        let due = Instant::now() + COMPARISONS[usize::from(self.lack.is_some())];
        self.compared = needs.map(|needs| (needs.clone(), due));
        cx.observe(Observation::Warning, self.lack.is_some());
        cx.observe(Observation::Replacement, false);
    }
}

fn is_on(need: &MachineNeed) -> bool {
    need.setting().is_some_and(|name| sysctl::get(name).is_ok_and(|it| it != "0"))
}

fn offers_module(name: &str) -> bool {
    Path::new("/sys/module").join(name).exists() || has_module(name)
}

impl NeedsContext<'_> {
    /// Before the first status, the group may be running here, and a warning would move it away.
    /// This observation only puts the node last in `prefer`, and the core drops it on an owner.
    pub(super) fn hold_failback(&self, needs: &BTreeSet<MachineNeed>) {
        self.observe(Observation::Replacement, needs.iter().any(|it| self.lack(it).is_some()));
    }

    fn observe(&self, what: Observation, holds: bool) {
        self.facts.obstacles.set_bare(self.index, (what, Observer::Needs), holds);
    }

    fn sample(&self) -> BTreeSet<MachineNeed> {
        let own = self.facts.resource_board.processes(self.index);
        let own = Vec::from_iter(own.into_iter().filter_map(ListedProcess::of));
        let sockets = BTreeSet::from_iter(own.iter().flat_map(ListedProcess::sockets));
        let listeners = if sockets.is_empty() { Ok(Vec::new()) } else { tcp_listeners() };
        let listeners = listeners.into_iter().flatten().filter(|it| sockets.contains(&it.inode));
        let findings = self.facts.kinds.findings(self.index);
        let ports = listeners.map(|it| it.local).chain(findings.ports);
        let ports = BTreeSet::from_iter(ports.filter(|it| it.port() < EPHEMERAL));
        let mut needs =
            BTreeSet::from_iter(ports.into_iter().take(PORTS_MAX).map(MachineNeed::Port));
        needs.extend((findings.has_chains == Some(true)).then_some(MachineNeed::FirewallChains));
        let tunnels = self.tunnel_modules(&own);
        if !tunnels.is_empty() || self.is_router() {
            needs.extend(
                [MachineNeed::Forwarding4, MachineNeed::Forwarding6].into_iter().filter(is_on),
            );
        }
        // A standby is asked only what the owner passes too.
        needs.extend(tunnels.into_iter().filter(|it| offers_module(it)).map(MachineNeed::Module));
        needs
    }

    /// The modules of the tunnels that a process of the group holds, or that a unit is named after.
    fn tunnel_modules(&self, own: &[ListedProcess]) -> BTreeSet<String> {
        let instances = self.group.resources.iter().filter_map(|it| match &it.kind {
            ResourceSpec::Service { name, .. } => Some(name.split_once('@')?.1),
            _ => None,
        });
        let link = |name: &str| {
            NetlinkSocket::open().ok()?.link(name.trim_end_matches(".service")).ok()?
        };
        let kinds = instances.filter_map(|name| link(name)?.kind);
        let has_tun = own.iter().any(|process| process.has_open("/dev/net/tun"));
        let kinds = kinds.filter(|kind| ["wireguard", "tun"].contains(&kind.as_str()));
        kinds.chain(has_tun.then(|| "tun".to_owned())).collect()
    }

    /// Whether the group has a route, or addresses on several interfaces and no service.
    fn is_router(&self) -> bool {
        let all = || self.group.resources.iter();
        let cards =
            BTreeSet::from_iter(all().filter_map(Resource::address).map(|it| &it.interface));
        all().any(|it| matches!(it.kind, ResourceSpec::Route(_)))
            || cards.len() > 1 && all().all(Resource::is_address)
    }

    fn lack(&self, need: &MachineNeed) -> Option<StandbyLack> {
        let mut holder = None;
        let is_met = match need {
            MachineNeed::Port(port) => {
                let all = tcp_listeners().unwrap_or_default();
                let socket = all.iter().find(|it| collides(it.local, *port))?.inode;
                let process = ListedProcess::all().find(|it| it.sockets().contains(&socket));
                let is_own = self.has_strays() || process.as_ref().is_some_and(|it| self.owns(it));
                holder = process.map(|it| it.name);
                is_own
            }
            MachineNeed::Module(name) => offers_module(name),
            MachineNeed::FirewallChains => {
                self.facts.kinds.findings(self.index).has_chains != Some(false)
            }
            MachineNeed::Forwarding4 | MachineNeed::Forwarding6 => is_on(need),
        };
        (!is_met).then(|| StandbyLack { need: need.clone(), holder })
    }

    /// Whether a part of the group runs here, or has begun to since the status was read.
    fn has_strays(&self) -> bool {
        let known = self.facts.resource_board.of(self.index);
        let is_beside = [ResourceHealth::Stray, ResourceHealth::Unpromoted];
        known.iter().any(|it| it.is_up() || is_beside.contains(&it.health))
            || !self.facts.kinds.findings(self.index).strays.is_empty()
    }

    /// Whether a start takes the process's sockets over: systemd's, or those of the group's units.
    fn owns(&self, process: &ListedProcess) -> bool {
        process.pid == 1 || self.definitions.iter().any(|it| it.has_process(process.pid))
    }
}
