//! The file `ipvs` in the runtime directory, which records what this daemon has added to the
//! kernel, and the servers' health. It preserves the servers' states across a reload, and allows
//! clean-up after a crash.
use latido_config::{Durability, StateFile};
use latido_platform::ipvs::ServiceKey;
use latido_platform::netlink::{IpvsSocket, SyncDaemon, TableEdit};
use std::io;
use std::net::SocketAddr;
use std::path::Path;

#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct IpvsRecord {
    /// The services that may be in the table. Each is recorded before it is added.
    pub(super) services: Vec<ServiceKey>,
    /// This daemon started the sync daemons.
    pub(super) daemons: bool,
    /// Whether each checked server is healthy.
    pub(super) health: Vec<(ServiceKey, SocketAddr, bool)>,
    /// As in [`PeerExchange`](super::peers::PeerExchange).
    pub(super) dead_servers: Vec<(usize, u32)>,
    /// The groups that this node gave up because it cannot reach their servers.
    pub(super) resigned: Vec<String>,
}

impl IpvsRecord {
    pub(super) fn file(runtime: &Path) -> StateFile<IpvsRecord> {
        let decode = |bytes: &[u8]| {
            let mut record = IpvsRecord::default();
            // Skip unknown lines, which a later release may have written.
            std::str::from_utf8(bytes).ok()?.lines().for_each(|line| _ = record.read_line(line));
            Some(record)
        };
        let encode = |record: &IpvsRecord| Some(record.text().into_bytes());
        StateFile::new(runtime.join("ipvs"), 0o600, Durability::Process, encode, decode)
    }

    fn text(&self) -> String {
        let mut text = format!("daemons {}\n", self.daemons);
        text.extend(self.services.iter().map(|key| format!("service {key}\n")));
        text.extend(self.dead_servers.iter().map(|(node, hash)| format!("dead {node} {hash}\n")));
        text.extend(self.resigned.iter().map(|group| format!("resigned {group}\n")));
        for (key, server, healthy) in &self.health {
            text += &format!("{} {server} {key}\n", if *healthy { "up" } else { "down" });
        }
        text
    }

    fn read_line(&mut self, line: &str) -> Option<()> {
        let (word, rest) = line.split_once(' ')?;
        let (first, second) = rest.split_once(' ').unwrap_or_default();
        match word {
            "daemons" => self.daemons = rest == "true",
            "service" => self.services.push(ServiceKey::parse(rest)?),
            "dead" => self.dead_servers.push((first.parse().ok()?, second.parse().ok()?)),
            "resigned" => self.resigned.push(rest.to_owned()),
            "up" | "down" => {
                self.health.push((ServiceKey::parse(second)?, first.parse().ok()?, word == "up"))
            }
            _ => {}
        }
        Some(())
    }
}

/// Records the kernel entries that another daemon has created for these services as our own. A
/// server that the other daemon has taken out of use counts as failed until it passes its checks.
///
/// # Errors
/// The table cannot be read, or the record cannot be written.
pub(super) fn record_kernel(
    config: &latido_config::BalanceConfig,
    runtime: &Path,
) -> io::Result<()> {
    if !config.is_used() {
        return Ok(());
    }
    let mut socket = IpvsSocket::open()?;
    let mut record = IpvsRecord { daemons: true, ..IpvsRecord::default() };
    for key in socket.services()?.iter().map(|rule| rule.key) {
        let Some(service) = config.services.iter().find(|it| it.rule.key == key) else { continue };
        let found = socket.servers(key)?;
        record.services.push(key);
        for address in service.servers.iter().map(|server| server.rule.address) {
            let is_up = found.iter().any(|(it, _)| it.address == address && it.weight > 0);
            record.health.push((key, address, is_up));
        }
    }
    IpvsRecord::file(runtime).write(&record)
}

/// Removes the virtual services and sync daemons that the daemon of this runtime directory created.
///
/// # Errors
/// The kernel rejects a request. The record is then kept for another attempt.
pub(super) fn remove_recorded(runtime: &Path) -> io::Result<()> {
    let file = IpvsRecord::file(runtime);
    let Some(record) = file.load() else { return Ok(()) };
    if record.daemons || !record.services.is_empty() {
        let mut socket = IpvsSocket::open()?;
        for rule in socket.services()?.iter().filter(|it| record.services.contains(&it.key)) {
            socket.edit_service(TableEdit::Delete, rule)?;
        }
        for role in [SyncDaemon::Master, SyncDaemon::Backup] {
            if record.daemons && socket.daemon(role)?.is_some() {
                socket.set_daemon(role, None)?;
            }
        }
    }
    file.remove()
}
