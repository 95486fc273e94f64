//! Settings of load balancing: `[[balance]]` and `[ipvs]`.
pub mod validate;
mod write;

use super::{Check, CheckKind, Protocol};
use latido_platform::ipvs::{IpvsServer, IpvsService, ServiceKey};
use std::path::PathBuf;
use std::time::Duration;

/// Maximum number of real servers in all services.
pub const SERVERS_MAX: usize = 2000;
/// Maximum number of virtual services.
pub const SERVICES_MAX: usize = 256;
/// The keys of [`BalanceConfig::timeouts`] in `[ipvs]`.
pub const TIMEOUT_KEYS: [&str; 3] = ["tcp_timeout", "tcp_fin_timeout", "udp_timeout"];
/// The longest of these timeouts, in seconds. The kernel counts its ticks in 31 bits.
pub const TIMEOUT_MAX_S: u32 = 24 * 86_400;
/// The default scheduler.
pub(super) const SCHEDULER: &str = "wlc";
/// The default interval and timeout of a real server's check. It is short, because clients are sent
/// to a failed server until its check fails.
const CHECK_TIME: Duration = Duration::from_secs(2);

/// A node's load balancing configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BalanceConfig {
    /// The virtual services, in file order.
    pub services: Vec<VirtualService>,
    /// Connection sync; `None`: the standby does not learn of open connections.
    pub sync: Option<ConnectionSync>,
    /// The directory of maintenance files: a file named after a server drains that server.
    pub maintenance_dir: Option<PathBuf>,
    /// The seconds after which the kernel forgets an idle TCP connection, a half-closed one, and a
    /// UDP flow; `None`: unchanged.
    pub timeouts: [Option<u32>; 3],
}

/// Settings of the kernel's connection sync daemons.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectionSync {
    /// The interface for the sync daemons' multicast messages.
    pub interface: String,
    /// The sync ID, which distinguishes clusters on one network. With 0, messages from all clusters
    /// are accepted.
    pub id: u8,
}

/// A load-balanced service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VirtualService {
    /// The group whose owner acts as the load balancer (director).
    pub group: String,
    /// The service's entry in the kernel's IPVS table.
    pub rule: IpvsService,
    /// The real servers, in file order.
    pub servers: Vec<RealServer>,
    /// The server that receives connections while no real server is available.
    pub fallback: Option<IpvsServer>,
    /// The checks that each server must pass, with placeholders for [`Check::for_host`].
    pub checks: Vec<Check>,
    /// A failed server gets weight 0 and keeps its connections, instead of being removed.
    pub quiescent: bool,
}

/// A server behind a virtual service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RealServer {
    /// The server's entry in the kernel's IPVS table while the server is healthy.
    pub rule: IpvsServer,
    /// Checks that override the service's checks for this server.
    pub checks: Option<Vec<Check>>,
}

/// The part of load balancing that a resource stands for. The settings are in [`BalanceConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpvsPart {
    /// The group's virtual services. The resource fails while any service has no available server.
    Table,
    /// Heartbeat's `LVSSyncDaemonSwap`. It has no actions: both sync daemons always run.
    Sync,
}

impl IpvsPart {
    /// The keyword for this part, as in `{ ipvs = "table" }`.
    pub(super) fn word(self) -> &'static str {
        match self {
            IpvsPart::Table => "table",
            IpvsPart::Sync => "sync",
        }
    }
}

impl BalanceConfig {
    /// Whether this node uses IPVS.
    pub fn is_used(&self) -> bool {
        !self.services.is_empty() || self.sync.is_some()
    }

    /// The name of the condition that is bad on a node that cannot reach the group's real servers
    /// while a peer can.
    pub fn condition(group: &str) -> String {
        // Check the name: unlike group names, condition names must be short and have no spaces.
        let name = format!("servers:{group}");
        match super::is_condition(&name) {
            true => name,
            false => format!("servers:{:08x}", super::name_hash(group)),
        }
    }

    /// The table with all servers healthy, as `ipvsadm -Sn` prints it.
    pub fn rules(&self) -> String {
        let mut text = String::new();
        for VirtualService { rule, servers, fallback, .. } in &self.services {
            text += &rule.line();
            let fallback = fallback.filter(|_| servers.iter().all(|it| it.rule.weight == 0));
            let servers = servers.iter().map(|server| server.rule).chain(fallback);
            text.extend(servers.map(|server| server.line(rule.key)));
        }
        text
    }

    /// Every check in use, with its placeholders.
    pub fn checks(&self) -> impl Iterator<Item = &Check> {
        self.services.iter().flat_map(|service| {
            let own = service.servers.iter().flat_map(|server| server.checks.iter().flatten());
            service.checks.iter().chain(own)
        })
    }
}

impl VirtualService {
    /// The checks of `server`, with their placeholders unexpanded.
    pub fn check_templates<'a>(&'a self, server: &'a RealServer) -> &'a [Check] {
        server.checks.as_ref().unwrap_or(&self.checks)
    }

    /// The checks of `server`, with its host and port filled in.
    pub fn checks_of(&self, server: &RealServer) -> Vec<Check> {
        let (host, port) = (server.rule.address.ip().to_string(), server.rule.address.port());
        self.check_templates(server).iter().map(|check| check.for_host(&host, Some(port))).collect()
    }
}

/// Creates a real server's check with the default interval and timeout.
pub(super) fn server_check(kind: CheckKind) -> Check {
    let is_smtp = matches!(kind, CheckKind::Service { protocol: Protocol::Smtp, .. });
    let usual = Check::new(kind);
    Check { every: CHECK_TIME, timeout: if is_smtp { usual.timeout } else { CHECK_TIME }, ..usual }
}

/// The default check: a TCP connect if the service has a TCP port, otherwise a ping.
pub(super) fn default_check(key: ServiceKey) -> Check {
    let host = super::monitor::EACH_HOST.to_owned();
    server_check(match key {
        ServiceKey::Tcp(listen) if listen.port() != 0 => {
            CheckKind::Service { protocol: Protocol::Tcp, host, port: 0 }
        }
        _ => CheckKind::Icmp { host },
    })
}
