//! The needs of a group: what it uses of its owner's machine, and a standby's must offer too.
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// One thing that a group needs. Bulletins number these by their order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MachineNeed {
    /// No other program listens there.
    Port(SocketAddr),
    Forwarding4,
    Forwarding6,
    Module(String),
    FirewallChains,
}

/// A need that a standby does not meet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StandbyLack {
    pub(crate) need: MachineNeed,
    /// For a port: the name of the program that has it, if that is known.
    pub(crate) holder: Option<String>,
}

impl MachineNeed {
    /// The kernel's setting that must be on, below `/proc/sys`.
    pub(crate) fn setting(&self) -> Option<&'static str> {
        match self {
            MachineNeed::Forwarding4 => Some("net/ipv4/ip_forward"),
            MachineNeed::Forwarding6 => Some("net/ipv6/conf/all/forwarding"),
            _ => None,
        }
    }
}

impl StandbyLack {
    pub(crate) fn message(&self, group: &str, node: &str) -> Message {
        let what = match &self.need {
            MachineNeed::Port(port) => {
                let (port, holder) = (port.port().to_string(), self.holder.as_deref());
                msg!(lack_port, port, holder)
            }
            MachineNeed::Module(name) => msg!(lack_module, name),
            MachineNeed::FirewallChains => msg!(lack_chains),
            need => msg!(lack_setting, name = need.setting().unwrap_or_default().replace('/', ".")),
        };
        msg!(problem_lack, group, node, what)
    }
}

/// Whether a listener at `holder` keeps a service from binding to `wanted`.
pub(crate) fn collides(holder: SocketAddr, wanted: SocketAddr) -> bool {
    let (theirs, ours) = (holder.ip(), wanted.ip());
    // A wildcard of IPv6 usually takes IPv4 too.
    let is_same_family = theirs.is_ipv4() == ours.is_ipv4();
    holder.port() == wanted.port()
        && (theirs == ours
            || theirs.is_unspecified() && (theirs.is_ipv6() || is_same_family)
            || ours.is_unspecified() && is_same_family)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_taken_only_where_the_addresses_overlap() {
        for (holder, wanted, expected) in [
            ("0.0.0.0:80", "0.0.0.0:80", true),
            ("0.0.0.0:81", "0.0.0.0:80", false),
            ("[::]:80", "192.0.2.20:80", true),
            ("127.0.0.53:53", "0.0.0.0:53", true),
            ("127.0.0.53:53", "127.0.0.1:53", false),
            ("0.0.0.0:80", "[2001:db8::20]:80", false),
            ("[::1]:25", "0.0.0.0:25", false),
        ] {
            let [a, b] = [holder, wanted].map(|it| it.parse().expect("valid"));
            assert_eq!(collides(a, b), expected, "{holder} and {wanted}");
        }
    }
}
