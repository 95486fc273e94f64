//! The TCP ports that a Compose file publishes. Without Docker's proxy they have no listener.
use super::needs::host_address;
use super::project::ComposeProject;
use super::tools::{items, text};
use serde_json::Value;
use std::net::{Ipv4Addr, SocketAddr};

/// The fixed ports of a project's active services. A range, or a port that Docker picks, is none.
pub(super) fn published_ports(project: &ComposeProject) -> Vec<SocketAddr> {
    let entries = project.services.iter().flat_map(|service| items(&service.settings["ports"]));
    entries.filter_map(published_port).collect()
}

fn published_port(entry: &Value) -> Option<SocketAddr> {
    let (short, protocol) = text(entry).split_once('/').unwrap_or((text(entry), "tcp"));
    let number = match &entry["published"] {
        Value::Null => short.rsplit(':').nth(1)?.parse().ok()?,
        given => given.to_string().trim_matches('"').parse().ok()?,
    };
    let address = host_address(entry).unwrap_or(Ipv4Addr::UNSPECIFIED.into());
    (entry["protocol"].as_str().unwrap_or(protocol) == "tcp").then(|| (address, number).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn fixed_tcp_ports_are_read_in_either_syntax() {
        let cases = [
            (json!("8080:80"), Some("0.0.0.0:8080")),
            (json!("192.0.2.20:443:8443/tcp"), Some("192.0.2.20:443")),
            (json!({ "published": "81", "target": "80" }), Some("0.0.0.0:81")),
            (json!({ "published": 81, "host_ip": "2001:db8::20" }), Some("[2001:db8::20]:81")),
            (json!("53:53/udp"), None),
            (json!({ "published": "53", "protocol": "udp" }), None),
            (json!("80"), None),
            (json!("9000-9002:9000-9002"), None),
        ];
        for (entry, expected) in cases {
            let port = published_port(&entry).map(|port| port.to_string());
            assert_eq!(port.as_deref(), expected, "{entry}");
        }
    }
}
