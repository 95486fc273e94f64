//! Verification of DNS records. The saved state of a name may be stale after a restart, or while a
//! peer that might also update it is unreachable.
use super::address::is_public;
use super::{DdnsTable, cloudflare, name_server, note};
use crate::resolve;
use crate::state::WebState;
use latido_config::{Ddns, DdnsProvider};
use latido_messages::msg;
use latido_platform::thread::lock;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// After this much silence from a peer's web companion, it may have updated names unnoticed.
const MISSING: Duration = Duration::from_secs(10);
/// Maximum interval between verifications of a record that may be stale. Equal to the records' TTL.
const INTERVAL: Duration = Duration::from_secs(60);
/// Timeouts per name, for the system resolver and for the provider.
const RESOLVER_TIMEOUT: Duration = Duration::from_secs(4);
const PROVIDER_TIMEOUT: Duration = Duration::from_secs(15);

/// The verifications of one `[[ddns]]` while this node owns its group.
#[derive(Default)]
pub(super) struct RecordVerifier {
    last: Option<f64>,
}

impl RecordVerifier {
    /// Looks up the names that may be stale, if a verification is due, and schedules an update for
    /// the wrong ones.
    pub(super) async fn run(&mut self, web: &WebState, table: &DdnsTable, wanted: &[IpAddr]) {
        let (names, alone) = (&web.names, is_any_node_missing(web));
        let mut doubted = Vec::new();
        for name in &table.names {
            doubted.extend(lock(&names.ledger).is_in_doubt(name, wanted, alone).then_some(name));
        }
        let interval = table.ddns.every.min(INTERVAL).as_secs_f64();
        // Give the peers time to confirm the state loaded from disk.
        let is_early = names.clock.elapsed() < MISSING.as_secs_f64();
        if doubted.is_empty() || is_early || self.last.is_some_and(|at| names.now() - at < interval)
        {
            return;
        }
        let mut answers = true;
        for name in doubted {
            let is_refused = lock(&names.ledger).is_refused(name);
            let found = match answers {
                true => look_up(&table.ddns, &name.name, wanted, is_refused).await,
                false => None,
            };
            // After one timeout, skip the remaining lookups.
            answers = found.is_some();
            let addresses = found.unwrap_or_default();
            if lock(&names.ledger).apply_lookup(name, &addresses, names.now()) {
                let text = msg!(ddns_differs, name = name.name, addresses);
                note(web, Some(&table.ddns.group), "differs", text).await;
            }
        }
        self.last = Some(names.now());
    }
}

fn is_any_node_missing(web: &WebState) -> bool {
    let mut others = web.settings.nodes.iter().filter(|node| *node != web.node());
    others.any(|node| {
        let silence = web.with_peer(node, |other| Some(other.last_update.as_ref()?.1.elapsed()));
        silence.flatten().is_none_or(|silence| silence > MISSING)
    })
}

/// The addresses of a name: empty after an error, and `None` after a timeout. A provider that has
/// refused an update is not queried.
async fn look_up(
    ddns: &Ddns,
    name: &str,
    wanted: &[IpAddr],
    is_refused: bool,
) -> Option<Vec<IpAddr>> {
    let at_provider = async {
        match ddns.provider {
            DdnsProvider::Cloudflare => cloudflare::look_up(ddns, name, wanted).await,
            _ => name_server::look_up(ddns, name, wanted).await,
        }
    };
    if matches!(ddns.provider, DdnsProvider::Cloudflare | DdnsProvider::NameServer) && !is_refused {
        return Some(
            tokio::time::timeout(PROVIDER_TIMEOUT, at_provider).await.ok()?.unwrap_or_default(),
        );
    }
    // Any label matches a wildcard. The final dot disables search domains.
    let name = format!("{}.", name.replace('*', "latido-wildcard"));
    let found = tokio::time::timeout(RESOLVER_TIMEOUT, resolve::addresses(&name, 0)).await.ok()?;
    // Ignore private addresses: they come from split-horizon DNS, not from the public record.
    Some(found.iter().flatten().map(SocketAddr::ip).filter(|it| is_public(*it)).collect())
}
