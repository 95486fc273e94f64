//! Replication of open connections to the standby.
//!
//! Both of the kernel's sync daemons run on every node, so they need no reconfiguration at a
//! takeover. [`resend`] covers three remaining gaps. At a switchover, the newest connections have
//! not been sent yet. A node that starts late receives no existing connections. A standby has no
//! table, so it cannot link connections to their servers. Unlinked connections are not counted,
//! lose their persistence, and stay with a failed server.
use super::Balancer;
use latido_config::ConnectionSync;
use latido_messages::{Message, msg};
use latido_platform::ipvs::{ConnectionSender, IpvsConnection, ServiceKey};
use latido_platform::netlink::{IpvsSocket, NetlinkSocket, SyncDaemon};
use latido_platform::thread::lock;
use latido_platform::threads;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::Duration;

/// The kernel's sync daemons.
pub(super) struct SyncDaemons {
    /// Whether Latido started the daemons, and may therefore stop them.
    pub(super) ours: bool,
    /// The index of the daemons' interface. They stop working if the interface is removed and
    /// recreated.
    pub(super) index: Option<u32>,
}

impl SyncDaemons {
    /// Starts, restarts or stops the daemons.
    pub(super) fn update(
        &mut self,
        socket: &mut IpvsSocket,
        sync: Option<&ConnectionSync>,
    ) -> Result<(), Message> {
        let wanted = sync.map(|sync| (sync.interface.clone(), u32::from(sync.id)));
        let index =
            sync.and_then(|it| Some(NetlinkSocket::open().ok()?.link(&it.interface).ok()??.index));
        let is_stale =
            std::mem::replace(&mut self.index, index).is_some_and(|it| Some(it) != index);
        let interface = sync.map_or("", |sync| &sync.interface);
        let failed = |error| msg!(balance_sync_failed, interface, error = format!("{error}"));
        for role in [SyncDaemon::Backup, SyncDaemon::Master] {
            match socket.daemon(role).map_err(failed)? {
                found if found == wanted && !is_stale => continue,
                None => {}
                Some(_) if self.ours => socket.set_daemon(role, None).map_err(failed)?,
                Some(_) if sync.is_none() => {}
                Some((interface, id)) => return Err(msg!(balance_sync_foreign, interface, id)),
            }
            if let Some(sync) = sync {
                socket.set_daemon(role, Some((interface, sync.id))).map_err(failed)?;
                self.ours = true;
            }
        }
        self.ours &= sync.is_some();
        Ok(())
    }
}

/// Why connections are sent again.
#[derive(PartialEq, Eq)]
pub(super) enum ResendFor {
    /// Sends all connections to the peers.
    Peers,
    /// Sends the previous director's connections, so that this kernel links them to their servers.
    Takeover,
    /// Sends these servers' persistence entries to this kernel, to make them expire. Otherwise it
    /// would keep them after the director has moved their clients to another server.
    Expiry(Vec<SocketAddr>),
}

/// A [`resend`] in progress.
pub(super) struct Resending(Receiver<()>);

impl Resending {
    /// Waits for at most `limit`, and returns whether the resend has finished.
    pub(super) fn wait(&self, limit: Duration) -> bool {
        self.0.recv_timeout(limit) != Err(RecvTimeoutError::Timeout)
    }
}

/// Sends a group's connections on a separate thread: the kernel lists a large table slowly.
pub(super) fn resend(balancer: &Arc<Balancer>, group: usize, purpose: ResendFor) -> Resending {
    let (balancer, (running, finished)) = (balancer.clone(), sync_channel(0));
    let failed = |error: io::Error| log::warn!("cannot send the IPVS connections: {error}");
    let work = move || {
        send(&balancer, group, &purpose).unwrap_or_else(failed);
        drop(running);
        // Send twice after a takeover: the kernel's list can skip connections while it is changing,
        // and those would stay unlinked.
        if purpose == ResendFor::Takeover {
            send(&balancer, group, &purpose).unwrap_or_else(failed);
        }
    };
    threads::IPVS_SYNC.start(work).map_or_else(failed, drop);
    Resending(finished)
}

fn send(balancer: &Balancer, group: usize, purpose: &ResendFor) -> io::Result<()> {
    let Some(sync) = &balancer.config.sync else { return Ok(()) };
    let state = lock(&balancer.state);
    let (name, addresses) =
        (state.groups[group].name.clone(), state.groups[group].addresses.clone());
    drop(state);
    let services = balancer.config.services.iter().filter(|service| service.group == name);
    let is_takeover = *purpose == ResendFor::Takeover;
    let mut sender = ConnectionSender::open(&sync.interface, sync.id, is_takeover)?;
    if let ResendFor::Expiry(_) = purpose {
        sender.expire_locally()?;
    }
    let is_wanted = |entry: &IpvsConnection| match purpose {
        ResendFor::Peers => true,
        ResendFor::Takeover => entry.synced,
        ResendFor::Expiry(servers) => {
            entry.is_persistence()
                && servers.iter().any(|it| {
                    it.ip() == entry.server.ip() && [0, it.port()].contains(&entry.server.port())
                })
        }
    };
    for entry in IpvsConnection::all()?.filter(is_wanted) {
        let to = entry.service.listen().map(|listen| listen.ip());
        let exact = services.clone().filter(|it| it.rule.key == entry.service);
        // The kernel lists neither a connection's mark nor whether it matched a port 0 service.
        let wide = services.clone().filter(|it| match it.rule.key {
            ServiceKey::Tcp(all) | ServiceKey::Udp(all) => all.port() == 0 && Some(all.ip()) == to,
            ServiceKey::Mark(_) | ServiceKey::Mark6(_) => {
                to.is_some_and(|to| addresses.contains(&to))
            }
        });
        let is_it = |server: SocketAddr| server.ip() == entry.server.ip();
        let found = exact.chain(wide).find_map(|service| {
            let mut servers = service.servers.iter().map(|it| &it.rule).chain(&service.fallback);
            Some((&service.rule, servers.find(|it| is_it(it.address))?.method))
        });
        found.map_or(Ok(()), |(service, method)| sender.add(&entry, service, method))?;
    }
    sender.flush()
}
