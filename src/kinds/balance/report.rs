//! Reports, problems and log events about the virtual services.
use super::plan::{Exclusion, ServerPlan, ServicePlan, position};
use super::{BalanceState, BalancedGroup, Balancer, DirectorRole, peers};
use latido_api::Level;
use latido_api::balance::{
    BalanceReport, BalanceSummary, RealServerReport, RealServerState, VirtualServiceReport,
};
use latido_config::VirtualService;
use latido_core::id::GroupId;
use latido_core::io::NodeState;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::ipvs::{Forwarding, IpvsServer, TrafficCounts};
use latido_platform::thread::lock;

/// The maximum number of servers named in a message, and of services named in the status.
const NAMED_MAX: usize = 4;

/// A subset of a service's servers, to be named in one message.
struct ServerList {
    service: String,
    names: String,
    count: usize,
    /// The reason for the first server's state.
    why: Message,
}

fn list(
    (plan, service): (&ServicePlan, &VirtualService),
    wanted: fn(&ServerPlan) -> bool,
) -> Option<ServerList> {
    let those = plan.servers.iter().zip(&service.servers).filter(|(it, _)| wanted(it));
    let (why, count) = (those.clone().next()?.0.why(), those.clone().count());
    let names = Vec::from_iter(those.take(NAMED_MAX).map(|(_, it)| it.rule.address.to_string()));
    let names = names.join(", ") + if count > NAMED_MAX { ", …" } else { "" };
    Some(ServerList { service: service.rule.key.to_string(), names, count, why })
}

fn is_down(server: &ServerPlan) -> bool {
    server.state() == RealServerState::Down
}

fn down(ServerList { service, names, count, why }: ServerList) -> Message {
    msg!(balance_servers_down, service, names, count, why)
}

fn unanswered(ServerList { service, names, .. }: ServerList, config: &VirtualService) -> Message {
    let nat = config.servers.iter().all(|it| it.rule.method == Forwarding::Nat);
    msg!(balance_unanswered, service, names, nat)
}

/// Returns a problem if no server of the service accepts connections.
pub(super) fn unserved(plan: &ServicePlan, service: &VirtualService) -> Option<Message> {
    let used = plan.servers.iter().zip(plan.weights(service)).filter(|it| it.1 > 0);
    let all_full = used.map(|(it, _)| it.is_full).min();
    if all_full == Some(true) {
        return Some(msg!(balance_full, service = service.rule.key.to_string()));
    }
    all_full.is_none().then(|| {
        let fallback = service.fallback.map(|it| it.address.to_string());
        let is_spare = |it: &ServerPlan| {
            it.exclusion == Some(Exclusion::Drained) && it.healthy() == Some(true)
        };
        let drained = list((plan, service), is_spare).map(|it| it.names);
        msg!(balance_no_server, service = service.rule.key.to_string(), fallback, drained)
    })
}

/// The problem, if no server in use completes a connection with the clients.
pub(super) fn silent(plan: &ServicePlan, service: &VirtualService) -> Option<Message> {
    let mut used = plan.servers.iter().zip(plan.weights(service)).filter(|it| it.1 > 0);
    let those = list((plan, service), ServerPlan::fails_clients)?;
    used.all(|(server, _)| server.fails_clients()).then(|| unanswered(those, service))
}

/// The servers that have failed or recovered since the last call, with their groups. Only the
/// director logs them.
pub(super) fn changes(
    shared: &Balancer,
    state: &mut BalanceState,
) -> Vec<(Level, String, Message)> {
    let mut events = Vec::new();
    for (plan, service) in state.services.iter_mut().zip(&shared.config.services) {
        let group = &state.groups[plan.group];
        if group.applied != DirectorRole::Director {
            continue;
        }
        let failed = list((plan, service), |it| is_down(it) && !it.logged_down);
        events.extend(failed.map(|those| (Level::Warning, group.name.clone(), down(those))));
        let back = list((plan, service), |it| it.logged_down && it.state() == RealServerState::Up);
        events.extend(back.map(|ServerList { service, names, count, .. }| {
            (Level::Notice, group.name.clone(), msg!(balance_servers_up, service, names, count))
        }));
        plan.servers.iter_mut().for_each(|server| server.logged_down = is_down(server));
    }
    events
}

impl Balancer {
    /// The running nodes that have healthy servers for fewer services than the group's director.
    pub(super) fn worse_nodes(&self, state: &BalanceState, group: usize) -> Vec<usize> {
        let Some(id) = GroupId::new(group) else { return Vec::new() };
        let own = &state.groups[group];
        let mut all = vec![(self.me, own.applied == DirectorRole::Director, own.served)];
        for (node, note) in peers::running(&lock(&self.peers)) {
            all.push((node, note.directed >> group & 1 == 1, note.served_in(id)));
        }
        let best = all.iter().find(|(_, directs, _)| *directs).and_then(|it| it.2);
        all.iter()
            .filter(|(.., served)| served.is_some() && *served < best)
            .map(|it| it.0)
            .collect()
    }

    fn names(&self, nodes: &[usize]) -> Vec<String> {
        nodes.iter().filter_map(|node| self.nodes.get(*node).cloned()).collect()
    }

    fn problems(&self, state: &BalanceState) -> Vec<Message> {
        let all = || state.services.iter().zip(&self.config.services);
        let mut problems = state.problems.clone();
        let dark = all().filter_map(|(plan, service)| unserved(plan, service)).take(NAMED_MAX);
        for failure in state.groups.iter().filter_map(|group| group.failure.clone()).chain(dark) {
            problems.extend((!problems.contains(&failure)).then_some(failure));
        }
        problems.extend(all().filter_map(|it| list(it, is_down)).take(NAMED_MAX).map(down));
        let silent = all().filter_map(|it| Some((list(it, ServerPlan::fails_clients)?, it.1)));
        for problem in silent.take(NAMED_MAX).map(|(those, service)| unanswered(those, service)) {
            problems.extend((!problems.contains(&problem)).then_some(problem));
        }
        let broken = all().filter_map(|it| list(it, ServerPlan::has_broken_check)).take(NAMED_MAX);
        problems.extend(broken.map(|it| {
            msg!(balance_check_broken, service = it.service, names = it.names, why = it.why)
        }));
        for (index, BalancedGroup { name: group, applied, .. }) in state.groups.iter().enumerate() {
            let nodes = self.names(&self.worse_nodes(state, index)).join(", ");
            if *applied == DirectorRole::Director && !nodes.is_empty() {
                problems.push(msg!(balance_peer_isolated, nodes, group));
            }
        }
        let peers = *lock(&self.peers);
        for (index, (node, (state, note))) in self.nodes.iter().zip(peers).enumerate() {
            problems.extend(match note {
                _ if index == self.me || !matches!(state, NodeState::Alive | NodeState::Late) => {
                    None
                }
                Some(note) => {
                    (note.rules != self.rules_digest).then(|| msg!(balance_differs, node))
                }
                None => Some(msg!(balance_peer_without, node)),
            });
        }
        problems
    }

    /// The totals and the problems, for the status.
    pub fn summary(&self, messages: &mut MessageTable) -> BalanceSummary {
        let state = lock(&self.state);
        let problems = messages.add_all(&self.problems(&state));
        let mut summary = BalanceSummary { problems, ..BalanceSummary::default() };
        for (plan, service) in state.services.iter().zip(&self.config.services) {
            for (server, weight) in plan.servers.iter().zip(plan.weights(service)) {
                summary.servers += 1;
                summary.available += u32::from(weight > 0);
                summary.down += u32::from(is_down(server));
                summary.drained += u32::from(server.state() == RealServerState::Drained);
            }
        }
        summary
    }

    /// Every service and server. The counters are up to a second old.
    pub fn report(&self) -> BalanceReport {
        let (peers, mut messages) = (*lock(&self.peers), MessageTable::default());
        let state = lock(&self.state);
        let services = state.services.iter().zip(&self.config.services).map(|(plan, service)| {
            let director = state.groups[plan.group].applied == DirectorRole::Director;
            let worse = self.names(&self.worse_nodes(&state, plan.group));
            service_report((plan, service), director, worse, &mut messages)
        });
        let services = services.collect();
        let digest = state.drains.digest();
        let behind = peers::running(&peers).filter(|(_, note)| note.drains_digest != digest);
        let is_directed = state.services.iter().all(|it| state.directed >> it.group & 1 == 1);
        let elsewhere =
            peers::running(&peers).map(|(_, note)| note.draining).fold(0, u32::saturating_add);
        let obstacles = state.groups.iter().filter_map(|group| group.obstacle.as_ref());
        BalanceReport {
            ok: true,
            schema: latido_api::report::SCHEMA,
            node: self.nodes[self.me].clone(),
            services,
            sync: self.config.sync.as_ref().map(|sync| sync.interface.clone()),
            sync_confirmed: state.sync_confirmed,
            unconfirmed: behind.filter_map(|(node, _)| self.nodes.get(node).cloned()).collect(),
            draining_elsewhere: is_directed.then_some(elsewhere),
            problems: messages.add_all(obstacles.chain(&self.problems(&state))),
            messages,
        }
    }
}

fn service_report(
    (plan, service): (&ServicePlan, &VirtualService),
    director: bool,
    worse_nodes: Vec<String>,
    messages: &mut MessageTable,
) -> VirtualServiceReport {
    let mut is_listed = vec![false; plan.kernel.len()];
    let mut servers = Vec::new();
    for (index, entry) in plan.entries(service).into_iter().enumerate() {
        let at = position(&plan.kernel, entry.rule().address).inspect(|at| is_listed[*at] = true);
        // A director reports the kernel's weights. A standby reports the weights that it would set.
        let weight = if director { 0 } else { entry.rule().weight };
        let absent = (IpvsServer { weight, ..entry.rule() }, TrafficCounts::default());
        let mut report =
            server_report(plan, at.map_or(absent, |at| plan.kernel[at]), RealServerState::Fallback);
        if let Some(known) = plan.servers.get(index) {
            (report.state, report.healthy) = (known.state().into(), known.healthy());
            report.why = messages.add(&known.why());
        }
        servers.push(report);
    }
    let removed = plan.kernel.iter().zip(is_listed).filter(|(_, is_listed)| !is_listed);
    servers.extend(removed.map(|(entry, _)| server_report(plan, *entry, RealServerState::Removed)));
    VirtualServiceReport {
        name: service.rule.key.to_string(),
        group: service.group.clone(),
        scheduler: service.rule.scheduler.clone(),
        director,
        worse_nodes,
        available: plan.weights(service).into_iter().map(|weight| u32::from(weight > 0)).sum(),
        servers,
    }
}

fn server_report(
    plan: &ServicePlan,
    (rule, counts): (IpvsServer, TrafficCounts),
    state: RealServerState,
) -> RealServerReport {
    let TrafficCounts { active, inactive, connections, bytes_in, bytes_out } = counts;
    RealServerReport {
        address: rule.address.to_string(),
        method: rule.method.word().to_owned(),
        state: state.into(),
        healthy: None,
        why: String::new(),
        weight: rule.weight,
        active,
        inactive,
        finishing: plan.is_finishing(rule.address),
        connections,
        bytes_in,
        bytes_out,
    }
}
