//! The renewal of a standby's persistence entries after clients were moved to other servers.
//!
//! Sync messages only extend a persistence entry's lifetime, and never change its server. When a
//! server is taken out of use or returns, the standby therefore expires that server's entries, and
//! the director then resends its own entries.
use super::connection_sync::ResendFor;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// The standby repeats the expiry after this time, because the kernel's messages come late.
const SECOND_EXPIRY: Duration = Duration::from_secs(4);
/// The delay before the director resends its entries; the standby's have expired by then.
const RESEND: Duration = Duration::from_secs(8);

#[derive(Default)]
pub(super) struct PersistenceRenewal {
    unused: Vec<SocketAddr>,
    /// The servers recently taken into or out of use, and the time of the last change.
    changed: Option<(Vec<SocketAddr>, Instant)>,
}

impl PersistenceRenewal {
    /// Returns what to send now. `unused` lists the servers of persistent services that get no
    /// clients.
    pub(super) fn update(
        &mut self,
        unused: Vec<SocketAddr>,
        is_standby: bool,
    ) -> Option<ResendFor> {
        if unused != self.unused {
            let mut servers = self.changed.take().map(|it| it.0).unwrap_or_default();
            for server in self.unused.iter().chain(&unused) {
                servers.extend((!servers.contains(server)).then_some(server));
            }
            (self.unused, self.changed) = (unused, Some((servers.clone(), Instant::now())));
            return is_standby.then_some(ResendFor::Expiry(servers));
        }
        let delay = if is_standby { SECOND_EXPIRY } else { RESEND };
        let (servers, _) = self.changed.take_if(|(_, at)| at.elapsed() >= delay)?;
        Some(if is_standby { ResendFor::Expiry(servers) } else { ResendFor::Peers })
    }
}
