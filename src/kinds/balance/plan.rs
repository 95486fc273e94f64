//! The state of each real server, and the table entries that follow from it. There is no I/O here.
use super::drains::server_hashes;
use latido_api::balance::RealServerState;
use latido_api::checks::CheckFinding;
use latido_config::{RealServer, VirtualService};
use latido_messages::{Message, msg};
use latido_platform::ipvs::{IpvsServer, IpvsService, ServiceKey, TrafficCounts};
use std::net::SocketAddr;

/// The last result of one check.
#[derive(Clone, Default)]
struct ServerVerdict {
    /// The result after applying `rise` and `fall`; `None`: the check has not run.
    passes: Option<bool>,
    /// The check could not be run the last time.
    not_run: bool,
    message: Message,
}

/// A reason, other than failed checks, to send no new connections to a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Exclusion {
    Drained,
    /// The server has a file in `maintenance_dir`.
    Maintenance,
    /// The server is a dead node, which may still have a table and would send the packets back.
    NodeDead {
        name: String,
        had_table: bool,
    },
}

/// A configured server.
pub(super) struct ServerPlan {
    /// The hashes of `ADDRESS` and `ADDRESS:PORT`.
    pub(super) hashes: [u32; 2],
    verdicts: Vec<ServerVerdict>,
    pub(super) exclusion: Option<Exclusion>,
    /// Whether the server was last logged as down.
    pub(super) logged_down: bool,
    /// None of the server's recent connections was established.
    pub(super) only_half_open: bool,
    /// The server has reached `max_connections`, and has not yet fallen below `resume_connections`.
    pub(super) is_full: bool,
}

impl ServerPlan {
    /// Whether all of the server's checks pass. Returns `None` if none fails but some have not run
    /// yet.
    pub(super) fn healthy(&self) -> Option<bool> {
        let any = |passes| self.verdicts.iter().any(|verdict| verdict.passes == passes);
        if any(Some(false)) { Some(false) } else { (!any(None)).then_some(true) }
    }

    /// Initialises the check results from the health that the previous engine recorded.
    pub(super) fn inherit(&mut self, healthy: bool) {
        self.verdicts.iter_mut().for_each(|verdict| verdict.passes = Some(healthy));
        self.logged_down = self.healthy() == Some(false);
    }

    /// Records a result, and returns whether the check's state has changed.
    pub(super) fn record(
        &mut self,
        check: usize,
        finding: &CheckFinding,
        message: Message,
    ) -> bool {
        let Some(verdict) = self.verdicts.get_mut(check) else { return false };
        let not_run = !finding.passed && finding.bad_for_ms.is_none();
        let passes = match verdict.passes {
            before if not_run => before.filter(|passed| !passed),
            // The `fall` threshold applies only to a server that was passing.
            before => Some(!finding.failed && (finding.passed || before == Some(true))),
        };
        std::mem::replace(verdict, ServerVerdict { passes, not_run, message }).passes != passes
    }

    pub(super) fn state(&self) -> RealServerState {
        match (&self.exclusion, self.healthy()) {
            (Some(Exclusion::Drained | Exclusion::Maintenance), _) => RealServerState::Drained,
            (Some(Exclusion::NodeDead { .. }), _) | (_, Some(false)) => RealServerState::Down,
            (None, Some(true)) => RealServerState::Up,
            (None, None) => RealServerState::Unchecked,
        }
    }

    /// The reason for the server's state.
    pub(super) fn why(&self) -> Message {
        let rank = |it: &&ServerVerdict| (it.passes != Some(false), !it.not_run);
        match (&self.exclusion, self.verdicts.iter().min_by_key(rank)) {
            (Some(Exclusion::Maintenance), _) => msg!(balance_maintenance),
            (Some(Exclusion::NodeDead { name: node, .. }), _) => msg!(balance_node_dead, node),
            _ if self.fails_clients() => msg!(balance_half_open),
            (_, Some(it)) if it.passes != Some(true) && it.message.is_empty() => {
                msg!(balance_no_result)
            }
            (_, worst) => worst.map(|it| it.message.clone()).unwrap_or_default(),
        }
    }

    /// Whether the server is up, but its clients seem to get no response.
    pub(super) fn fails_clients(&self) -> bool {
        self.only_half_open && self.state() == RealServerState::Up
    }

    /// Whether one of the server's checks cannot be run.
    pub(super) fn has_broken_check(&self) -> bool {
        self.verdicts.iter().any(|verdict| verdict.not_run)
    }
}

/// A service's servers in the kernel's table, sorted by address.
pub(super) type KernelServers = Vec<(IpvsServer, TrafficCounts)>;

/// The desired table entry for a configured server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WantedEntry {
    Present(IpvsServer),
    /// Not in the table. Deleting a server ends its connections, so that clients reconnect to
    /// another one.
    Absent(IpvsServer),
}

impl WantedEntry {
    pub(super) fn rule(self) -> IpvsServer {
        let (WantedEntry::Present(rule) | WantedEntry::Absent(rule)) = self;
        rule
    }
}

/// A configured service.
pub(super) struct ServicePlan {
    /// The index of the service's group.
    pub(super) group: usize,
    pub(super) servers: Vec<ServerPlan>,
    /// Servers that had failed when a reload removed them. Their connections are not waited for.
    pub(super) failed_and_removed: Vec<SocketAddr>,
    pub(super) kernel: KernelServers,
    /// The servers with only half-closed connections that may be in use, sorted.
    finishing: Vec<SocketAddr>,
}

impl ServicePlan {
    pub(super) fn new(service: &VirtualService, group: usize) -> ServicePlan {
        let server = |server: &RealServer| ServerPlan {
            hashes: server_hashes(server.rule.address),
            verdicts: vec![ServerVerdict::default(); service.check_templates(server).len()],
            exclusion: None,
            logged_down: false,
            only_half_open: false,
            is_full: false,
        };
        let servers = service.servers.iter().map(server).collect();
        ServicePlan {
            group,
            servers,
            failed_and_removed: Vec::new(),
            kernel: Vec::new(),
            finishing: Vec::new(),
        }
    }

    /// Records the kernel's table.
    pub(super) fn observe(
        &mut self,
        service: &VirtualService,
        kernel: KernelServers,
        finishing: Vec<SocketAddr>,
    ) {
        for (plan, RealServer { rule, .. }) in self.servers.iter_mut().zip(&service.servers) {
            let counts = position(&kernel, rule.address).map(|at| kernel[at].1).unwrap_or_default();
            let limit = match (plan.is_full, rule.resume_connections) {
                (false, _) => rule.max_connections,
                (true, 0) => rule.max_connections - rule.max_connections / 4,
                (true, resume) => resume,
            };
            plan.is_full = limit > 0 && counts.active.saturating_add(counts.inactive) >= limit;
        }
        self.kernel = kernel;
        // Only for TCP services: elsewhere the traffic may come from UDP flows, which never end.
        self.finishing =
            if matches!(service.rule.key, ServiceKey::Tcp(_)) { finishing } else { Vec::new() };
    }

    pub(super) fn is_finishing(&self, address: SocketAddr) -> bool {
        self.finishing.binary_search(&address).is_ok()
    }

    /// The servers that are down or drained, and the fallback while a server is up.
    pub(super) fn unused(&self, service: &VirtualService) -> Vec<SocketAddr> {
        let is_out = |it: &ServerPlan| {
            matches!(it.state(), RealServerState::Down | RealServerState::Drained)
        };
        let out = self.servers.iter().zip(&service.servers).filter(|it| is_out(it.0));
        let is_spare = |it: &IpvsServer| {
            self.has_server_up(service)
                && service.servers.iter().all(|other| other.rule.address != it.address)
        };
        out.map(|it| it.1.rule)
            .chain(service.fallback.filter(is_spare))
            .map(|it| it.address)
            .collect()
    }

    /// Whether a server with a non-zero weight is up.
    pub(super) fn has_server_up(&self, service: &VirtualService) -> bool {
        let mut all = self.servers.iter().zip(&service.servers);
        all.any(|(plan, server)| plan.state() == RealServerState::Up && server.rule.weight > 0)
    }

    /// If no server is up, stops excluding those on dead nodes that were not directors, and relies
    /// on their checks instead.
    pub(super) fn use_last_resort(&mut self, service: &VirtualService) {
        if !self.has_server_up(service) {
            for server in self.servers.iter_mut().filter(|it| !it.verdicts.is_empty()) {
                server
                    .exclusion
                    .take_if(|it| matches!(it, Exclusion::NodeDead { had_table: false, .. }));
            }
        }
    }

    /// Whether the service sends clients to servers that have not been checked.
    pub(super) fn uses_unchecked(&self, service: &VirtualService) -> bool {
        !self.has_server_up(service) && self.weights(service).iter().any(|weight| *weight > 0)
    }

    /// The current weight of each server. Unchecked servers are used if no other is up.
    pub(super) fn weights(&self, service: &VirtualService) -> Vec<u32> {
        use RealServerState::{Unchecked, Up};
        let usable = if self.has_server_up(service) { Up } else { Unchecked };
        let all = self.servers.iter().zip(&service.servers);
        all.map(|(plan, it)| if plan.state() == usable { it.rule.weight } else { 0 }).collect()
    }

    /// Returns the table entries in configuration order, on which the `sh` scheduler depends.
    pub(super) fn entries(&self, service: &VirtualService) -> Vec<WantedEntry> {
        let (rule, weights) = (&service.rule, self.weights(service));
        // With `sh`, keep failed servers at weight 0: deleting one would rehash all clients.
        let keeps_failed = service.quiescent || rule.scheduler == "sh" && skips_weight_0(rule);
        let mut entries = Vec::new();
        for ((plan, server), weight) in self.servers.iter().zip(&service.servers).zip(&weights) {
            let is_busy = self.connections(server.rule.address) > 0;
            let stays = match plan.healthy() {
                _ if *weight > 0 || plan.state() == RealServerState::Up => true,
                _ if !can_drain(rule.key) => false,
                // Delete an idle, failed server of a firewall mark: it may have UDP flows, which
                // are not counted and would stay with it.
                Some(false)
                    if !is_busy && rule.key.listen().is_none() && rule.scheduler != "sh" =>
                {
                    false
                }
                // Keep a drained, busy server although its check fails: a graceful shutdown closes
                // the port before it finishes its requests.
                Some(false) => keeps_failed || is_busy && plan.state() == RealServerState::Drained,
                _ => skips_weight_0(rule) || is_busy,
            };
            let entry = if stays { WantedEntry::Present } else { WantedEntry::Absent };
            entries.push(entry(IpvsServer { weight: *weight, ..server.rule }));
        }
        let Some(fallback) = service.fallback else { return entries };
        let same = entries.iter().position(|it| it.rule().address == fallback.address);
        match (weights.iter().all(|weight| *weight == 0), same) {
            (true, Some(same)) => entries[same] = WantedEntry::Present(fallback),
            (true, None) => entries.push(WantedEntry::Present(fallback)),
            (false, None) => {
                entries.push(WantedEntry::Absent(IpvsServer { weight: 0, ..fallback }))
            }
            (false, Some(_)) => {}
        }
        entries
    }

    /// The number of open connections to the service's drained servers.
    pub(super) fn draining(&self, service: &VirtualService) -> u32 {
        let all = self.servers.iter().zip(&service.servers);
        let drained = all.filter(|(plan, _)| plan.state() == RealServerState::Drained);
        drained.map(|(_, server)| self.connections(server.rule.address)).sum()
    }

    fn connections(&self, address: SocketAddr) -> u32 {
        position(&self.kernel, address)
            .map_or(0, |at| self.kernel[at].1.active.max(self.is_finishing(address).into()))
    }
}

/// Returns the index of `address` in the kernel's server list.
pub(super) fn position(kernel: &KernelServers, address: SocketAddr) -> Option<usize> {
    kernel.binary_search_by_key(&address, |(rule, _)| rule.address).ok()
}

/// Whether the scheduler passes over servers of weight 0. A hash scheduler without a fallback flag
/// refuses their clients instead.
pub(super) fn skips_weight_0(rule: &IpvsService) -> bool {
    if rule.hashes_source() { rule.flags.0[0] } else { rule.scheduler != "dh" }
}

/// Whether weight 0 can drain this service's servers. A steady UDP flow never ends, so it would
/// stay with its server.
pub(super) fn can_drain(service: ServiceKey) -> bool {
    !matches!(service, ServiceKey::Udp(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The weights in the table, with `-` for an absent server. The results of each server are
    /// `+` passed, `?` one failure below `fall`, `!` failed, `n` not run, `d` drained, `c` in use.
    fn table(settings: &str, results: [&str; 2]) -> String {
        let text = format!(
            "[[balance]]\nlisten = '10.0.0.9:53'\nservers = ['10.0.0.1', '10.0.0.2']\n{settings}"
        );
        let service = &latido_config::virtual_services_of(&text).expect("valid")[0];
        let mut plan = ServicePlan::new(service, 0);
        let used = service.servers.iter().zip(results).filter(|(_, it)| it.contains('c'));
        plan.kernel = used
            .map(|(it, _)| (it.rule, TrafficCounts { active: 1, ..Default::default() }))
            .collect();
        for (server, results) in plan.servers.iter_mut().zip(results) {
            server.exclusion = results.contains('d').then_some(Exclusion::Drained);
            for result in results.chars().filter(|result| !"dc".contains(*result)) {
                let (passed, failed) = (result == '+', result == '!');
                let bad_for_ms = "?!".contains(result).then_some(0);
                let finding =
                    CheckFinding { passed, failed, bad_for_ms, ..CheckFinding::default() };
                server.record(0, &finding, Message::default());
            }
        }
        let shown = |entry| match entry {
            WantedEntry::Present(rule) => rule.weight.to_string(),
            WantedEntry::Absent(_) => "-".to_owned(),
        };
        plan.entries(service).into_iter().map(shown).collect()
    }

    #[test]
    fn a_dead_node_is_a_last_resort_only_if_it_is_checked() {
        for (check, weight) in [("", 1), ("check = false", 0)] {
            let text =
                format!("[[balance]]\nlisten = '10.0.0.9:80'\nservers = ['10.0.0.1']\n{check}");
            let service = &latido_config::virtual_services_of(&text).expect("valid")[0];
            let mut plan = ServicePlan::new(service, 0);
            plan.servers[0].inherit(true);
            plan.servers[0].exclusion =
                Some(Exclusion::NodeDead { name: "pi".into(), had_table: false });
            plan.use_last_resort(service);
            assert_eq!(plan.weights(service), [weight]);
        }
    }

    #[test]
    fn the_table_follows_checks_and_drains() {
        for (settings, results, expected) in [
            ("", ["", "n"], "11"),
            ("", ["+", ""], "10"),
            ("", ["+?", "?"], "1-"),
            ("", ["+n", "+!n"], "1-"),
            ("", ["+n", "+"], "01"),
            ("", ["+d", "!+"], "01"),
            ("", ["+cd!", "+c!"], "0-"),
            ("quiescent = true", ["+", "!"], "10"),
            ("quiescent = true\nprotocol = 'udp'", ["+d", "!"], "--"),
            ("scheduler = 'sh'", ["+", "!"], "10"),
            ("scheduler = 'dh'", ["+", "+d"], "1-"),
            ("fallback = '127.0.0.1'", ["+", "!"], "1--"),
            ("fallback = '127.0.0.1'", ["+d", "!"], "0-1"),
            ("fallback = '10.0.0.2'", ["!", "!"], "-1"),
        ] {
            assert_eq!(table(settings, results), expected, "{settings} {results:?}");
        }
    }
}
