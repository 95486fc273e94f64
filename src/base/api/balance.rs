//! The state of load balancing on one node: `latido balance status --json`.
use super::states::{StateWord, words};
use latido_messages::MessageTable;
use serde::{Deserialize, Serialize};

/// All virtual services and their real servers. This report can be large, so it is not part of the
/// status.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct BalanceReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The version of the report format: [`SCHEMA`](crate::report::SCHEMA).
    pub schema: u32,
    /// This node's name.
    pub node: String,
    /// The virtual services, in configuration order.
    pub services: Vec<VirtualServiceReport>,
    /// The interface used for connection sync; `None` if connections are not synchronised.
    pub sync: Option<String>,
    /// Whether at least one peer is running and connection sync works both ways with every running
    /// peer; `None` if sync is not configured.
    pub sync_confirmed: Option<bool>,
    /// Running nodes that have not confirmed the current set of drained servers.
    pub unconfirmed: Vec<String>,
    /// Open connections to drained servers through other nodes; `None` if any virtual service has
    /// no known director.
    pub draining_elsewhere: Option<u32>,
    /// Problems that need attention. They also appear in the status.
    pub problems: Vec<String>,
    /// The message id and arguments of each English text in this report, for translation.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// A virtual service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VirtualServiceReport {
    /// The service's name, such as `tcp 192.168.0.20:80`, `udp [2001:db8::20]:53`, `fwmark 7` or
    /// `fwmark6 7`.
    pub name: String,
    /// The group that the service belongs to.
    pub group: String,
    /// The IPVS scheduler.
    pub scheduler: String,
    /// Whether this node is the service's director. Other nodes check the servers, but count no
    /// traffic.
    pub director: bool,
    /// The running nodes that have healthy servers for fewer of the group's services than the
    /// director has.
    pub worse_nodes: Vec<String>,
    /// The number of servers that accept new connections, excluding the fallback server.
    pub available: u32,
    /// The configured servers, then the fallback, then removed servers that still have connections.
    pub servers: Vec<RealServerReport>,
}

/// A real server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RealServerReport {
    /// The server's address and port.
    pub address: String,
    /// The forwarding method: direct, nat or tunnel.
    pub method: String,
    /// The server's state: up, down, unchecked, drained, removed or fallback.
    pub state: StateWord<RealServerState>,
    /// Whether the server's checks pass, even if it is drained; `None` if unknown.
    pub healthy: Option<bool>,
    /// The result of the server's check, or another reason for its state.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// The current weight. A server with weight 0 gets no new connections.
    pub weight: u32,
    /// The number of TCP connections that are opening or established.
    pub active: u32,
    /// The number of closing or closed TCP connections, plus UDP flows.
    pub inactive: u32,
    /// It has no active connection, but a half-closed one may still be carrying data.
    pub finishing: bool,
    /// The number of connections since the server was added to the kernel's table.
    pub connections: u64,
    /// Bytes received from clients since the server was added.
    pub bytes_in: u64,
    /// Bytes sent to clients since the server was added. Counted only with NAT.
    pub bytes_out: u64,
}

/// The state of a real server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RealServerState {
    /// The server's checks pass.
    Up,
    /// A check fails, or the server is a dead node of this cluster.
    Down,
    /// The checks have no result. The server is used only while no server is up.
    Unchecked,
    /// An administrator has taken the server out of service. Open connections continue.
    Drained,
    /// The server is no longer configured. Open connections continue.
    Removed,
    /// The fallback server. Its weight shows whether it is in use.
    Fallback,
}

words!(RealServerState {
    Up => "up",
    Down => "down",
    Unchecked => "unchecked",
    Drained => "drained",
    Removed => "removed",
    Fallback => "fallback",
});

/// The part of [`BalanceReport`] that is in the status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BalanceSummary {
    /// The number of configured servers, counted once per virtual service.
    pub servers: u32,
    /// The number of servers that accept new connections.
    pub available: u32,
    /// The number of servers that are down.
    pub down: u32,
    /// The number of servers that are drained.
    pub drained: u32,
    /// Problems that need attention.
    pub problems: Vec<String>,
}

impl RealServerReport {
    /// Whether it is listed in `servers` in the configuration.
    pub fn is_configured(&self) -> bool {
        !matches!(self.state.known(), Some(RealServerState::Fallback | RealServerState::Removed))
    }
}
