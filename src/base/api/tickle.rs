//! The settings and news of the companion `tickle`, which wakes waiting clients after a move.
use latido_platform::netlink::TranslatedTcp;
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};

/// The most connections that a node lists for its standbys.
pub const CONNECTIONS_MAX: usize = 20_000;

/// The companion's settings. Only the keys change while an engine runs.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TickleSettings {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// This node's name.
    pub node: String,
    /// The other nodes.
    pub peers: Vec<String>,
    /// The floating addresses whose clients are woken, each with the name of its group.
    pub addresses: Vec<(IpAddr, String)>,
    /// The floating addresses of all groups.
    pub floating: Vec<IpAddr>,
    /// The balanced services whose connections survive a move. Port 0 stands for every port.
    pub surviving: Vec<SocketAddr>,
    /// The keys of these companions, the active one first.
    pub keys: Vec<(u8, [u8; 32])>,
}

/// What has happened since the companion last asked.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TickleNews {
    /// Always true.
    pub ok: bool,
    /// The number of reloads so far. Each may have changed the keys.
    pub reloads: u64,
    /// The connections that the engine has deleted from conntrack, because their address has left.
    pub ended: Vec<TranslatedTcp>,
}
