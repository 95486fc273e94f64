//! Reconciliation of one virtual service with the kernel's table.
use super::plan::{KernelServers, WantedEntry, can_drain, position};
use latido_platform::ipvs::{IpvsServer, IpvsService, ServiceKey, TrafficCounts};
use latido_platform::netlink::{IpvsSocket, NetlinkResult, TableEdit};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// A removed server is deleted after this long without established connections and without packets:
/// the kernel counts half-closed connections as inactive.
const QUIET: Duration = Duration::from_secs(2);

/// What the director remembers of a service between two updates.
#[derive(Default)]
pub(super) struct ServiceTable {
    /// The entries of the last complete update.
    installed: Option<Vec<WantedEntry>>,
    /// Servers that are not configured, with their byte count and the time of its last change.
    leaving: Vec<(SocketAddr, u64, Instant)>,
}

/// The result of an update.
#[derive(Default)]
pub(super) struct TableUpdate {
    pub(super) servers: KernelServers,
    /// Another program had changed the service.
    pub(super) repaired: bool,
}

impl TableUpdate {
    /// Only reads the service.
    pub(super) fn unchanged(socket: &mut IpvsSocket, key: ServiceKey) -> NetlinkResult<Self> {
        Ok(TableUpdate { servers: read(socket, key)?, repaired: false })
    }
}

impl ServiceTable {
    /// Makes the kernel's service match `rule` and `wanted`. Other servers drain, unless `failed`.
    pub(super) fn update(
        &mut self,
        socket: &mut IpvsSocket,
        (rule, found): (&IpvsService, Option<&IpvsService>),
        wanted: Vec<WantedEntry>,
        failed: &[SocketAddr],
    ) -> NetlinkResult<TableUpdate> {
        let is_settled = self.installed.take().as_ref() == Some(&wanted);
        if found != Some(rule) {
            socket.edit_service(found.map_or(TableEdit::Add, |_| TableEdit::Change), rule)?;
        }
        let mut servers = read(socket, rule.key)?;
        let (mut edits, mut is_configured) = (Vec::new(), vec![false; servers.len()]);
        for entry in &wanted {
            let at =
                position(&servers, entry.rule().address).inspect(|at| is_configured[*at] = true);
            edits.extend(match (*entry, at.map(|at| servers[at].0)) {
                (WantedEntry::Present(new), None) => Some((TableEdit::Add, new)),
                (WantedEntry::Present(new), Some(old)) => {
                    (new != old).then_some((TableEdit::Change, new))
                }
                (WantedEntry::Absent(_), old) => old.map(|old| (TableEdit::Delete, old)),
            });
        }
        let mut differs = found != Some(rule) || !edits.is_empty();
        let before = std::mem::take(&mut self.leaving);
        for ((old, counts), _) in servers.iter().zip(is_configured).filter(|(_, known)| !known) {
            differs |= old.weight > 0;
            let drains = can_drain(rule.key) && !failed.contains(&old.address);
            if !drains || self.is_idle(old.address, counts, &before) {
                edits.push((TableEdit::Delete, *old));
            } else if old.weight > 0 {
                edits.push((TableEdit::Change, IpvsServer { weight: 0, ..*old }));
            }
        }
        // Add servers before removing others, so that the service is never empty.
        edits.sort_by_key(|(edit, it)| match edit {
            TableEdit::Add => false,
            TableEdit::Change => it.weight == 0,
            TableEdit::Delete => true,
        });
        // Continue after an error, so that the other servers are still updated.
        let mut outcome = Ok(());
        for (edit, server) in &edits {
            outcome = outcome.and(socket.edit_server(*edit, rule.key, server));
        }
        outcome?;
        if !edits.is_empty() {
            servers = read(socket, rule.key)?;
        }
        self.installed = Some(wanted);
        Ok(TableUpdate { servers, repaired: is_settled && differs })
    }

    fn is_idle(
        &mut self,
        address: SocketAddr,
        counts: &TrafficCounts,
        before: &[(SocketAddr, u64, Instant)],
    ) -> bool {
        let unchanged = before.iter().find(|it| (it.0, it.1) == (address, counts.bytes_in));
        let since = unchanged.map_or_else(Instant::now, |it| it.2);
        self.leaving.push((address, counts.bytes_in, since));
        counts.active == 0 && (counts.inactive == 0 || since.elapsed() >= QUIET)
    }
}

fn read(socket: &mut IpvsSocket, key: ServiceKey) -> NetlinkResult<KernelServers> {
    let mut servers = socket.servers(key)?;
    servers.sort_by_key(|(rule, _)| rule.address);
    Ok(servers)
}
