//! `[[uplink]]`: connections to the Internet, in order of preference. The uplink companion probes
//! them and selects one.
use super::write::entry;
use serde::{Deserialize, Serialize};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// The condition that is bad on a node without a working uplink.
pub const UPLINK_CONDITION: &str = "uplink";

/// A connection to the Internet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uplink {
    /// The uplink's name.
    pub name: String,
    /// The network interface.
    pub interface: String,
    /// The router; by default that of the interface's default route.
    pub gateway: Option<Ipv4Addr>,
    /// The IPv6 router; by default the one that advertises itself on the interface.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway6: Option<Ipv6Addr>,
    /// A floating address with its prefix length, at which the router reaches `group`. It becomes a
    /// resource of that group.
    pub address: Option<(Ipv4Addr, u8)>,
    /// The group that has this address and needs an uplink.
    pub group: Option<String>,
    /// The nodes that have this uplink. Empty means all nodes.
    pub nodes: Vec<String>,
    /// Hosts to ping beyond the router; one reply is enough.
    pub targets: Vec<Ipv4Addr>,
    /// Name servers to query; one reply is enough. Empty disables this test.
    pub dns: Vec<Ipv4Addr>,
    /// The name to look up.
    pub dns_name: String,
    /// A URL that must also respond.
    pub http: Option<String>,
    /// Text that its response must contain.
    #[serde(default)]
    pub http_contains: Option<String>,
    /// The probe interval.
    pub every: Duration,
    /// The probe timeout.
    pub timeout: Duration,
    /// Consecutive successful rounds after which it is up.
    pub rise: u32,
    /// Consecutive failed rounds after which it is down.
    pub fall: u32,
    /// How long it must be up before traffic fails back to it.
    pub hold: Duration,
    /// Replies to connections that arrive on this uplink also leave through it.
    pub policy: bool,
}

impl Uplink {
    /// An uplink with default settings.
    pub fn new(name: impl Into<String>, interface: impl Into<String>) -> Uplink {
        // Public DNS resolvers that also answer pings.
        let public = [[1; 4], [8; 4], [9; 4]].map(Ipv4Addr::from).to_vec();
        Uplink {
            name: name.into(),
            interface: interface.into(),
            gateway: None,
            gateway6: None,
            address: None,
            group: None,
            nodes: Vec::new(),
            targets: public.clone(),
            dns: public,
            dns_name: "example.com".to_owned(),
            http: None,
            http_contains: None,
            every: Duration::from_secs(5),
            timeout: Duration::from_secs(2),
            rise: 3,
            fall: 3,
            hold: Duration::from_secs(60),
            policy: true,
        }
    }

    /// Serialises the table for `latido.toml`.
    pub(super) fn table(&self) -> String {
        let usual = Uplink::new(&*self.name, &*self.interface);
        entry("name", &self.name)
            .put("interface", &self.interface)
            .optional("gateway", self.gateway)
            .optional("gateway6", self.gateway6.map(|gateway| gateway.to_string()))
            .optional("address", self.address.map(|(address, bits)| format!("{address}/{bits}")))
            .optional("group", self.group.as_ref())
            .list("nodes", &self.nodes)
            .changed("targets", &self.targets, &usual.targets)
            .changed("dns", &self.dns, &usual.dns)
            .changed("dns_name", &self.dns_name, &usual.dns_name)
            .optional("http", self.http.as_ref())
            .optional("http_contains", self.http_contains.as_ref())
            .changed("every", self.every, usual.every)
            .changed("timeout", self.timeout, usual.timeout)
            .changed("hold", self.hold, usual.hold)
            .changed("rise", self.rise, usual.rise)
            .changed("fall", self.fall, usual.fall)
            .changed("policy", self.policy, true)
            .under("[[uplink]]")
    }
}
