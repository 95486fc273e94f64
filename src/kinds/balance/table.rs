//! Reconciliation of one virtual service with the kernel's table.
use super::plan::{KernelServers, WantedEntry, can_drain, position};
use latido_platform::ipvs::{IpvsServer, IpvsService, ServiceKey, TrafficCounts};
use latido_platform::netlink::{IpvsSocket, NetlinkResult, TableEdit};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// A half-closed connection counts as ended after this long without traffic. The kernel lists it as
/// inactive, so only the traffic counters, updated about every two seconds, reveal it.
const QUIET: Duration = Duration::from_secs(5);

/// The director's state for a service, kept between updates.
#[derive(Default)]
pub(super) struct ServiceTable {
    /// The entries of the last complete update.
    installed: Option<Vec<WantedEntry>>,
    /// Each server's last counters, and when they last showed that it was in use.
    usage: BTreeMap<SocketAddr, (TrafficCounts, Instant)>,
}

/// The result of an update.
#[derive(Default)]
pub(super) struct TableUpdate {
    pub(super) servers: KernelServers,
    /// The servers with only half-closed connections that may be in use, sorted.
    pub(super) finishing: Vec<SocketAddr>,
    /// Another program had changed the service.
    pub(super) repaired: bool,
}

impl ServiceTable {
    /// Reads the service from the kernel without changing it.
    pub(super) fn unchanged(
        &mut self,
        socket: &mut IpvsSocket,
        key: ServiceKey,
    ) -> NetlinkResult<TableUpdate> {
        let servers = read(socket, key)?;
        Ok(TableUpdate { finishing: self.finishing(&servers), servers, repaired: false })
    }

    /// Makes the kernel's service match `rule` and `wanted`. Servers not in `wanted` are drained
    /// before deletion, unless they are in `failed`.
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
        let finishing = self.finishing(&servers);
        for ((old, counts), _) in servers.iter().zip(is_configured).filter(|(_, known)| !known) {
            differs |= old.weight > 0;
            let drains = can_drain(rule.key) && !failed.contains(&old.address);
            if !drains || (counts.active == 0 && finishing.binary_search(&old.address).is_err()) {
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
        Ok(TableUpdate { servers, finishing, repaired: is_settled && differs })
    }

    /// Records the counters, and returns [`TableUpdate::finishing`].
    fn finishing(&mut self, servers: &KernelServers) -> Vec<SocketAddr> {
        let (before, mut finishing) = (std::mem::take(&mut self.usage), Vec::new());
        for (IpvsServer { address, .. }, counts) in servers {
            let idle = before.get(address).filter(|(old, _)| {
                old.bytes_in == counts.bytes_in && old.inactive >= counts.inactive
            });
            let used = idle.map_or_else(Instant::now, |it| it.1);
            self.usage.insert(*address, (*counts, used));
            if counts.active == 0 && counts.inactive > 0 && used.elapsed() < QUIET {
                finishing.push(*address);
            }
        }
        finishing
    }
}

fn read(socket: &mut IpvsSocket, key: ServiceKey) -> NetlinkResult<KernelServers> {
    let mut servers = socket.servers(key)?;
    servers.sort_by_key(|(rule, _)| rule.address);
    Ok(servers)
}
