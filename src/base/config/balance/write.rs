//! Serialisation of load balancing as `[[balance]]` and `[ipvs]`.
use super::{BalanceConfig, TIMEOUT_KEYS, VirtualService, server_check};
use crate::Check;
use crate::write::{OrFalse, RawToml, ToToml, TomlEntries, entry};
use latido_platform::ipvs::{Forwarding, IpvsServer, ServiceKey};
use std::time::Duration;

impl BalanceConfig {
    /// Formats the configuration as `latido.toml` tables.
    pub fn tables(&self) -> String {
        let sync = self.sync.as_ref();
        let mut ipvs = TomlEntries::default()
            .put_if(self.is_used(), "sync", OrFalse(sync.map(|sync| &sync.interface)))
            .optional("sync_id", sync.map(|sync| sync.id))
            .optional("maintenance_dir", self.maintenance_dir.as_ref());
        for (key, seconds) in TIMEOUT_KEYS.into_iter().zip(self.timeouts) {
            ipvs = ipvs.optional(key, seconds.map(|it| Duration::from_secs(it.into())));
        }
        let services: String = self.services.iter().map(VirtualService::table).collect();
        services + &ipvs.under_if_any("[ipvs]")
    }
}

impl VirtualService {
    /// Formats the service as a `[[balance]]` table.
    pub fn table(&self) -> String {
        let (rule, key) = (&self.rule, self.rule.key);
        let first = self.servers.first().map(|server| server.rule).or(self.fallback);
        let method = first.map_or(Forwarding::Direct, |server| server.method);
        let lines = self.servers.iter().map(|server| {
            let value = server_value(&server.rule, server.checks.as_deref(), key, Some(method));
            format!("  {},\n", value.0)
        });
        let seconds = rule.persistence.map(|it| Duration::from_secs(it.seconds.into()));
        let prefix = rule.persistence.map(|it| it.prefix).filter(|it| *it != key.address_bits());
        let flags = rule.flags.words(&rule.scheduler);
        match key {
            ServiceKey::Tcp(listen) => entry("listen", listen),
            ServiceKey::Udp(listen) => entry("listen", listen).put("protocol", "udp"),
            ServiceKey::Mark(mark) => entry("fwmark", mark),
            ServiceKey::Mark6(mark) => entry("fwmark6", mark),
        }
        .changed("group", &*self.group, "")
        .put("method", method.word())
        .put("scheduler", &rule.scheduler)
        .put_if(rule.hashes_source() || !flags.is_empty(), "scheduler_flags", flags)
        .optional("persistence", seconds)
        .optional("netmask", prefix)
        .changed("one_packet", rule.one_packet, false)
        .changed("quiescent", self.quiescent, false)
        .put("servers", RawToml(format!("[\n{}]", lines.collect::<String>())))
        .optional("fallback", self.fallback.map(|server| server_value(&server, None, key, None)))
        .put("check", checks_value(&self.checks))
        .under("[[balance]]")
    }
}

/// A server as a string, or as a table if it has its own settings. `method` is the service's
/// forwarding method.
fn server_value(
    server: &IpvsServer,
    checks: Option<&[Check]>,
    service: ServiceKey,
    method: Option<Forwarding>,
) -> RawToml {
    let address = match server.address {
        same if same.port() == service.port() => same.ip().to_string(),
        other => other.to_string(),
    };
    let is_usual = method == Some(server.method) && !server.address.ip().is_loopback();
    let settings = TomlEntries::default()
        .put_if(!is_usual, "method", server.method.word())
        .changed("weight", server.weight, 1)
        .changed("max_connections", server.max_connections, 0)
        .changed("resume_connections", server.resume_connections, 0)
        .optional("check", checks.map(checks_value));
    RawToml(match settings.lines().is_empty() {
        true => address.toml(),
        false => entry("address", address).and(settings).toml(),
    })
}

fn checks_value(checks: &[Check]) -> RawToml {
    let table = |check: &Check| check.changes_from(&server_check(check.kind.clone()));
    RawToml(match checks {
        [] => false.toml(),
        [check] => table(check).toml(),
        checks => Vec::from_iter(checks.iter().map(table)).toml(),
    })
}
