//! The state of load balancing on one node: `latido balance status --json`.
use super::states::StateWord;
use latido_messages::MessageTable;
use serde::{Deserialize, Serialize};

/// Every virtual service with its servers. It can be large, so it is not part of the status.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct BalanceReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// [`SCHEMA`](crate::report::SCHEMA).
    pub schema: u32,
    /// This node.
    pub node: String,
    /// The virtual services, in configuration order.
    pub services: Vec<VirtualServiceReport>,
    /// The interface on which connections are synchronised; none if they are not.
    pub sync: Option<String>,
    /// Whether at least one peer is running and connection sync works both ways with every running
    /// peer; `None` if sync is not configured.
    pub sync_confirmed: Option<bool>,
    /// Running nodes that have not confirmed the current set of drained servers.
    pub unconfirmed: Vec<String>,
    /// Open connections to drained servers through other nodes; `None` if any virtual service has
    /// no known director.
    pub draining_elsewhere: Option<u32>,
    /// What needs attention. The status has these too.
    pub problems: Vec<String>,
    /// The message id and arguments of each English text in this report, for translation.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// A virtual service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VirtualServiceReport {
    /// `tcp 192.168.0.20:80`, `udp [2001:db8::20]:53`, `fwmark 7` or `fwmark6 7`.
    pub name: String,
    /// Its group.
    pub group: String,
    /// Its scheduler.
    pub scheduler: String,
    /// This node is its director. Other nodes check the servers, but count no traffic.
    pub director: bool,
    /// The nodes that could serve fewer of the group's services than its director does.
    pub worse_nodes: Vec<String>,
    /// The number of servers that accept new connections, without the fallback.
    pub available: u32,
    /// The configured servers, then the fallback, then removed servers that still have connections.
    pub servers: Vec<RealServerReport>,
}

/// A real server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RealServerReport {
    /// Its address and port.
    pub address: String,
    /// direct, nat or tunnel.
    pub method: String,
    /// up, down, unchecked, drained, removed or fallback.
    pub state: StateWord<RealServerState>,
    /// Whether its checks pass, even if it is drained; none: unknown.
    pub healthy: Option<bool>,
    /// The result of its check, or another reason for the state.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// Its current weight; 0: it gets no new connections.
    pub weight: u32,
    /// Opening and established TCP connections.
    pub active: u32,
    /// Closing and closed TCP connections, and UDP flows.
    pub inactive: u32,
    /// It has no active connection, but a half-closed one may still be carrying data.
    pub finishing: bool,
    /// Connections since it was added to the kernel's table.
    pub connections: u64,
    /// Bytes from clients since then.
    pub bytes_in: u64,
    /// Bytes to clients since then; only with NAT.
    pub bytes_out: u64,
}

/// The state of a real server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RealServerState {
    /// Its checks pass.
    Up,
    /// A check fails, or it is a node of this cluster that is dead.
    Down,
    /// Its checks have no result. It is used only while no server is up.
    Unchecked,
    /// An administrator has taken it out. Open connections continue.
    Drained,
    /// It is no longer configured. Open connections continue.
    Removed,
    /// It is the fallback server; its weight shows whether it is in use.
    Fallback,
}

/// The part of [`BalanceReport`] that is in the status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BalanceSummary {
    /// Configured servers, counted once for each virtual service.
    pub servers: u32,
    /// The number of servers that accept new connections.
    pub available: u32,
    /// The number of servers that are down.
    pub down: u32,
    /// The number of servers that are drained.
    pub drained: u32,
    /// What needs attention.
    pub problems: Vec<String>,
}
