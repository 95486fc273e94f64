//! The verification of DNS records. What this node has noted of a name may be out of date after a
//! restart, and while another node, which may update it too, cannot be reached.
use super::super::resolve;
use super::super::state::WebState;
use super::address::is_public;
use super::{DdnsTable, cloudflare, name_server, note};
use latido_config::{Ddns, DdnsProvider};
use latido_messages::msg;
use latido_platform::thread::lock;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// A node whose web companion has been silent for so long may have updated names unseen.
const MISSING: Duration = Duration::from_secs(10);
/// Longest time between two verifications while in doubt: the records' TTL.
const INTERVAL: Duration = Duration::from_secs(60);
/// Longest time for one name: by this machine's resolver, and at the provider.
const RESOLVER_TIMEOUT: Duration = Duration::from_secs(4);
const PROVIDER_TIMEOUT: Duration = Duration::from_secs(15);

/// The verifications of one `[[ddns]]` while this node owns its group.
#[derive(Default)]
pub(super) struct RecordVerifier {
    last: Option<f64>,
}

impl RecordVerifier {
    /// Verifies the names that are in doubt, if it is time, and makes wrong ones due for an update.
    pub(super) async fn run(&mut self, desk: &WebState, table: &DdnsTable, wanted: &[IpAddr]) {
        let (names, alone) = (&desk.names, is_any_node_missing(desk));
        let mut doubted = Vec::new();
        for name in &table.names {
            doubted.extend(lock(&names.book).is_in_doubt(name, wanted, alone).then_some(name));
        }
        let interval = table.ddns.every.min(INTERVAL).as_secs_f64();
        // The others get a moment to confirm what was read from the disk.
        let is_early = names.clock.elapsed() < MISSING.as_secs_f64();
        if doubted.is_empty() || is_early || self.last.is_some_and(|at| names.now() - at < interval)
        {
            return;
        }
        let mut answers = true;
        for name in doubted {
            let is_refused = lock(&names.book).is_refused(name);
            let found = match answers {
                true => look_up(&table.ddns, &name.name, wanted, is_refused).await,
                false => None,
            };
            // One timeout is enough for all names.
            answers = found.is_some();
            let addresses = found.unwrap_or_default();
            if lock(&names.book).verified(name, &addresses, names.now()) {
                let text = msg!(ddns_differs, name = name.name, addresses);
                note(desk, Some(&table.ddns.group), "differs", text).await;
            }
        }
        self.last = Some(names.now());
    }
}

fn is_any_node_missing(desk: &WebState) -> bool {
    let mut others = desk.known.nodes.iter().filter(|node| *node != desk.node());
    others.any(|node| {
        let silence = desk.with_other(node, |other| Some(other.said.as_ref()?.1.elapsed()));
        silence.flatten().is_none_or(|silence| silence > MISSING)
    })
}

/// The addresses of a name; none if they cannot be found out, `None` after a timeout. A provider
/// that has refused is not asked.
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
    // Any label stands for a wildcard. The dot keeps the search domains out of it.
    let name = format!("{}.", name.replace('*', "latido-wildcard"));
    let found = tokio::time::timeout(RESOLVER_TIMEOUT, resolve::addresses(&name, 0)).await.ok()?;
    // A private address is the LAN's own view of the name, and says nothing about the record.
    Some(found.iter().flatten().map(SocketAddr::ip).filter(|it| is_public(*it)).collect())
}
