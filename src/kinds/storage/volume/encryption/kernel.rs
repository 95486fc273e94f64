//! A volume's IPsec policies and security associations in the kernel. They outlive its keeper.
use crate::volume::{VolumeLock, VolumeRecord};
use latido_messages::{Message, msg};
use latido_platform::backoff::poll_pause;
use latido_platform::netlink::{EspAssociation, EspKey, EspPolicy, EspSocket, NetlinkError};
use latido_platform::netlink::{TcpEnds, unfinished_tcp};
use latido_platform::seal::random;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

/// The upper half of a request ID. The lower one is the volume's port.
const REQUEST_IDS: u32 = 0x4c54_0000;
/// Probes go to the discard service. That they were decrypted is all that counts.
pub(super) const PROBE_PORT: u16 = 9;
/// How long a connection may take to close.
const CLOSING: Duration = Duration::from_secs(3);
const TCP: u8 = 6;
const UDP: u8 = 17;

fn unable(why: Message) -> Message {
    msg!(volume_cannot_encrypt, why)
}

fn refused(error: NetlinkError) -> Message {
    unable(error.message())
}

fn socket(port: u16) -> Result<EspSocket, Message> {
    EspSocket::open(REQUEST_IDS | u32::from(port)).map_err(|error| unable(Message::from(&error)))
}

/// Tries whether this kernel can encrypt.
///
/// # Errors
/// The modules that it needs, and the key that accepts cleartext.
pub fn try_encryption() -> Result<(), Message> {
    let (mut socket, key, here) = (socket(0)?, EspKey(random()), Ipv4Addr::LOCALHOST.into());
    socket.add_association([here; 2], &key).map_err(refused)?;
    socket.delete_association(here, key.spi()).map_err(refused)
}

/// The exclusive right to change a volume's policies and associations.
pub(super) struct VolumeIpsec {
    socket: EspSocket,
    /// As it was once the lock was held.
    pub(super) record: VolumeRecord,
    _lock: VolumeLock,
}

impl VolumeIpsec {
    pub(super) fn open(name: &str) -> Result<VolumeIpsec, Message> {
        // The volume's own lock may be held for minutes, and keys cannot wait for that.
        let lock = VolumeLock::take(&format!("{name}.ipsec"))?;
        let record = VolumeRecord::read(name)?;
        Ok(VolumeIpsec { socket: socket(record.own.address.port())?, record, _lock: lock })
    }

    /// The sender and the receiver.
    fn ends(&self, is_outbound: bool) -> [IpAddr; 2] {
        let [own, peer] = self.record.addresses();
        if is_outbound { [own, peer] } else { [peer, own] }
    }

    /// Sets the policies: for probes, and for DRBD if the record says so.
    pub(super) fn enforce(&mut self) -> Result<(), Message> {
        let policy = |is_outbound, protocol, [from_port, to_port]: [u16; 2]| {
            let [from, to] = self.ends(is_outbound);
            let (from, to) = (SocketAddr::new(from, from_port), SocketAddr::new(to, to_port));
            EspPolicy { from, to, protocol, is_outbound }
        };
        let port = self.record.own.address.port();
        let mut wanted = vec![policy(true, UDP, [port, PROBE_PORT])];
        if self.record.is_encrypted {
            // Each node connects to the other.
            for ports in [[port, 0], [0, port]] {
                wanted.extend([true, false].map(|is_outbound| policy(is_outbound, TCP, ports)));
            }
        }
        let in_cleartext = (!self.record.is_encrypted).then(|| self.ends(true));
        self.set_policies(wanted, in_cleartext).map(drop)
    }

    /// Also keeps each policy under which a closed connection may still send its last data again,
    /// unless it is for the addresses `in_cleartext`. Returns whether it has kept one.
    fn set_policies(
        &mut self,
        mut wanted: Vec<EspPolicy>,
        in_cleartext: Option<[IpAddr; 2]>,
    ) -> Result<bool, Message> {
        let mut kept = self.socket.policies().map_err(refused)?;
        kept.retain(|it| {
            let is = |rule: SocketAddr, end: SocketAddr| {
                rule.ip() == end.ip() && [0, end.port()].contains(&rule.port())
            };
            let covers = |ends: &TcpEnds| is(it.from, ends.local) && is(it.to, ends.remote);
            it.protocol == TCP
                && !wanted.contains(it)
                && in_cleartext != Some([it.from.ip(), it.to.ip()])
                && unfinished_tcp(covers).is_ok_and(|found| !found.is_empty())
        });
        wanted.extend(&kept);
        self.socket.set_policies(&wanted).map(|()| !kept.is_empty()).map_err(refused)
    }

    /// The associations of one direction between the record's addresses.
    pub(super) fn associations(
        &mut self,
        is_outbound: bool,
    ) -> Result<Vec<EspAssociation>, Message> {
        let (ends, mut all) =
            (self.ends(is_outbound), self.socket.associations().map_err(refused)?);
        all.retain(|it| [it.from, it.to] == ends);
        Ok(all)
    }

    fn delete(&mut self, is_doomed: impl Fn(&EspAssociation) -> bool) -> Result<(), Message> {
        let all = self.socket.associations().map_err(refused)?;
        let mut doomed = all.into_iter().filter(is_doomed);
        doomed.try_for_each(|it| self.socket.delete_association(it.to, it.spi)).map_err(refused)
    }

    /// Sends with this key from now on. Also deletes the keys of earlier addresses.
    pub(super) fn send_with(&mut self, key: &EspKey) -> Result<(), Message> {
        self.socket.add_association(self.ends(true), key).map_err(refused)?;
        let inbound = self.ends(false);
        self.delete(|it| it.spi != key.spi() && [it.from, it.to] != inbound)
    }

    /// Accepts this key too.
    pub(super) fn accept(&mut self, key: &EspKey) -> Result<(), Message> {
        self.socket.add_association(self.ends(false), key).map_err(refused)
    }

    /// Stops accepting the keys that are not `kept`.
    pub(super) fn accept_only(
        &mut self,
        is_kept: impl Fn(&EspAssociation) -> bool,
    ) -> Result<(), Message> {
        let inbound = self.ends(false);
        self.delete(|it| [it.from, it.to] == inbound && !is_kept(it))
    }

    /// Removes everything. DRBD must be disconnected, unless cleartext is wanted.
    fn clear(&mut self) -> Result<(), Message> {
        let in_cleartext = (!self.record.is_encrypted).then(|| self.ends(true));
        let begun = Instant::now();
        while self.set_policies(Vec::new(), in_cleartext)? && begun.elapsed() < CLOSING {
            std::thread::sleep(poll_pause(begun.elapsed()));
        }
        self.delete(|_| true)
    }
}

impl VolumeRecord {
    /// Makes the kernel let this volume's packets pass as its saved record says.
    ///
    /// # Errors
    /// DRBD must not connect, because it would send cleartext.
    pub fn protect(&self) -> Result<(), Message> {
        match VolumeIpsec::open(&self.name) {
            Ok(mut ipsec) if ipsec.record.is_encrypted => ipsec.enforce(),
            Ok(mut ipsec) => ipsec.clear(),
            Err(why) if self.is_encrypted => Err(why),
            // A kernel without IPsec has no policies.
            Err(_) => Ok(()),
        }
    }

    /// Removes the policies and keys. A kernel without IPsec has none.
    pub(in crate::volume) fn unprotect(&self) {
        let _ = VolumeIpsec::open(&self.name).and_then(|mut ipsec| ipsec.clear());
    }

    /// Installs the keys of a volume that has no keepers yet. They replace them when they start.
    pub fn install_keys(&self, outbound: &EspKey, inbound: &EspKey) -> Result<(), Message> {
        let mut ipsec = VolumeIpsec::open(&self.name)?;
        ipsec.accept(inbound)?;
        ipsec.send_with(outbound)
    }

    /// Disconnects an unused volume and removes its policies, until a keeper starts. The next
    /// program may be one that could not renew the keys.
    pub(in crate::volume) fn suspend_encryption(&self) -> Result<(), Message> {
        if self.is_encrypted {
            match crate::drbd::picture()?.of(&self.name) {
                Some(data) if data.primary => return Ok(()),
                Some(data) if !data.is_alone() => drop(self.drbdadm(&["disconnect"])?),
                _ => {}
            }
        }
        if let Ok(mut ipsec) = VolumeIpsec::open(&self.name) {
            ipsec.clear()?;
            // Held until this process exits, or the keeper would put them back.
            std::mem::forget(ipsec);
        }
        Ok(())
    }
}
