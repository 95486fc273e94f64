//! Test messages on the path of connection sync.
//!
//! A probe is a sync message without connections, so switches and firewalls treat it like the
//! others, and a backup daemon skips its body.
use super::connections::{SYNC_GROUP, sync_message};
use crate::filter;
use latido_core::limits::VOTERS_MAX;
use socket2::{Domain, Socket, Type};
use std::io;
use std::net::{SocketAddr, UdpSocket};

/// The start of a probe's body, and its offset in the message.
const MARK: [u8; 4] = *b"Lati";
const MARK_AT: u32 = 8;
/// The most datagrams that one call reads, so that a flood cannot hold up the caller.
const BATCH: usize = 256;

/// The content of a probe. Nodes are identified by hashes. It is not authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncProbe {
    /// The node that sent the probe.
    pub sender: u32,
    /// The nodes whose probes reach the sender.
    pub hears: Vec<u32>,
}

/// A non-blocking socket that shares the port of the kernel's backup daemon.
pub struct SyncProbeSocket {
    socket: UdpSocket,
    id: u8,
}

impl SyncProbeSocket {
    /// Opens it for the daemons with this interface and ID. It does not join the multicast group,
    /// so it receives only while the backup daemon is a member.
    ///
    /// # Errors
    /// The interface does not exist, or another program has the port to itself.
    pub fn open(interface: &str, id: u8) -> io::Result<SyncProbeSocket> {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM.nonblocking(), None)?;
        filter::require_word(&socket, MARK_AT, MARK)?;
        socket.set_reuse_address(true)?;
        socket.set_multicast_loop_v4(false)?;
        socket.bind_device(Some(interface.as_bytes()))?;
        socket.bind(&SocketAddr::from(SYNC_GROUP).into())?;
        Ok(SyncProbeSocket { socket: socket.into(), id })
    }

    /// Sends a probe to the other machines.
    ///
    /// # Errors
    /// The interface is down, or a firewall rejects the message.
    pub fn send(&self, probe: &SyncProbe) -> io::Result<()> {
        let nodes = [&probe.sender].into_iter().chain(&probe.hears).flat_map(|it| it.to_be_bytes());
        let body = Vec::from_iter(MARK.into_iter().chain(nodes));
        self.socket.send_to(&sync_message(self.id, 0, &body), SYNC_GROUP).map(drop)
    }

    /// The probes that have arrived with an ID that the backup daemon accepts.
    pub fn receive(&self) -> Vec<SyncProbe> {
        let (mut buffer, mut probes) = ([0; 16 + 4 * VOTERS_MAX], Vec::new());
        for _ in 0..BATCH {
            let Ok(length) = self.socket.recv(&mut buffer) else { break };
            if let [[_, id, ..], _, MARK, sender, hears @ ..] = buffer[..length].as_chunks::<4>().0
                && [0, *id].contains(&self.id)
            {
                let hears = hears.iter().map(|it| u32::from_be_bytes(*it)).collect();
                probes.push(SyncProbe { sender: u32::from_be_bytes(*sender), hears });
            }
        }
        probes
    }
}
