//! Metrics of virtual services and their real servers.
use super::MetricKind::{self, Counter, Gauge};
use super::{MetricsWriter, flag};
use latido_api::balance::{RealServerReport, RealServerState, VirtualServiceReport};

/// Name, kind, help text and value.
type ServerMetric = (&'static str, MetricKind, &'static str, fn(&RealServerReport) -> Option<f64>);

/// Reported by every node.
const STATES: [ServerMetric; 3] = [
    ("latido_balance_server_up", Gauge, "Whether a real server is healthy.", |it| {
        match it.state.known()? {
            RealServerState::Up => Some(1.0),
            RealServerState::Down => Some(0.0),
            RealServerState::Drained => it.healthy.map(flag),
            _ => None,
        }
    }),
    ("latido_balance_server_drained", Gauge, "Whether a real server is drained.", |it| {
        Some(flag(it.state == RealServerState::Drained))
    }),
    ("latido_balance_server_weight", Gauge, "The current weight of a real server.", |it| {
        Some(it.weight.into())
    }),
];
/// Reported only by the director.
const TRAFFIC: [ServerMetric; 5] = [
    ("latido_balance_server_active_connections", Gauge, "Open TCP connections.", |it| {
        Some(it.active.into())
    }),
    ("latido_balance_server_inactive_connections", Gauge, "Other connections and flows.", |it| {
        Some(it.inactive.into())
    }),
    ("latido_balance_server_connections_total", Counter, "Connections scheduled.", |it| {
        Some(it.connections as f64)
    }),
    ("latido_balance_server_in_bytes_total", Counter, "Bytes from clients.", |it| {
        Some(it.bytes_in as f64)
    }),
    ("latido_balance_server_out_bytes_total", Counter, "Bytes to clients; only with NAT.", |it| {
        Some(it.bytes_out as f64)
    }),
];

pub(super) fn write(out: &mut MetricsWriter, services: &[VirtualServiceReport]) {
    let name = "latido_balance_available_servers";
    out.family(name, Gauge, "Real servers that accept new connections, without the fallback.");
    for it in services {
        out.put(name, &[("group", &it.group), ("service", &it.name)], it.available.into());
    }
    for (number, (name, kind, help, value)) in STATES.iter().chain(&TRAFFIC).enumerate() {
        out.family(name, *kind, help);
        for it in services.iter().filter(|it| it.director || number < STATES.len()) {
            for server in &it.servers {
                let labels =
                    [("group", &*it.group), ("service", &it.name), ("server", &server.address)];
                value(server).into_iter().for_each(|value| out.put(name, &labels, value));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_director_reports_traffic() {
        let values = |director: bool, state: &str| {
            let server = json!({ "state": state, "healthy": true, "weight": 2, "active": 3,
                "inactive": 4, "connections": 5, "bytes_in": 6, "bytes_out": 7 });
            let service = json!({ "director": director, "available": 9, "servers": [server] });
            let mut out = MetricsWriter::default();
            write(&mut out, &[serde_json::from_value(service).expect("a service")]);
            String::from_iter(out.text.lines().filter_map(|it| Some(it.split_once('}')?.1)))
        };
        assert_eq!(values(true, "up"), " 9 1 0 2 3 4 5 6 7");
        assert_eq!(values(false, "down"), " 9 0 0 2");
        assert_eq!(values(false, "drained"), " 9 1 1 2");
        assert_eq!(values(false, "unchecked"), " 9 0 2");
    }
}
