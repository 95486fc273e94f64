//! `[[uplink]]`: connections to the Internet, best first. The companion `uplink` tests them and
//! chooses.
use super::write::entry;
use serde::{Deserialize, Serialize};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// The condition that is bad on a node without any way out.
pub const UPLINK_CONDITION: &str = "uplink";

/// A way out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uplink {
    /// Its name.
    pub name: String,
    /// The interface that leads there.
    pub interface: String,
    /// The router; `None`: the one that the interface's own default route names.
    pub gateway: Option<Ipv4Addr>,
    /// The router for IPv6; `None`: the one that has announced itself on the interface.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway6: Option<Ipv6Addr>,
    /// The address at which its router finds a group, and that group: it is one of its resources.
    pub address: Option<(Ipv4Addr, u8)>,
    /// The group that has this address, and needs a way out.
    pub group: Option<String>,
    /// The nodes that have it; empty: all.
    pub nodes: Vec<String>,
    /// Machines beyond the router: one that answers is enough.
    pub targets: Vec<Ipv4Addr>,
    /// Name servers: one that answers is enough; empty: none is asked.
    pub dns: Vec<Ipv4Addr>,
    /// The name that they are asked for.
    pub dns_name: String,
    /// A page that must answer, too.
    pub http: Option<String>,
    /// What must stand in that page.
    #[serde(default)]
    pub http_contains: Option<String>,
    /// How often it is asked.
    pub every: Duration,
    /// How long an answer may take.
    pub timeout: Duration,
    /// So many good rounds in a row and it counts as up again.
    pub rise: u32,
    /// So many bad rounds in a row and it counts as down.
    pub fall: u32,
    /// It must have been up for so long before a worse one is left for it.
    pub hold: Duration,
    /// What was asked by this way is answered by it.
    pub policy: bool,
}

impl Uplink {
    /// A way of which nothing else is said.
    pub fn new(name: impl Into<String>, interface: impl Into<String>) -> Uplink {
        // Each is a name server, and answers echo requests.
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

    /// The table as `latido.toml` has it.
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
