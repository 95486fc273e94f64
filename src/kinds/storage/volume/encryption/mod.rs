//! The keeper's thread that agrees on keys with the peer's, and switches encryption on and off.
mod exchange;
mod kernel;

pub use kernel::try_encryption;

use super::comparison::CopyMark;
use super::{KeeperInput, KeeperTask, VolumeLock, VolumeRecord};
use exchange::{EspChange, InstalledKeys, KeyExchange, KeyNote};
use kernel::{PROBE_PORT, VolumeIpsec};
use latido_config::keys::esp_key;
use latido_messages::{Message, msg};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::seal::{self, SealKeys};
use latido_platform::thread::lock;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The interval of notes while something is unsettled, and of looks at the kernel.
const TICK: Duration = Duration::from_secs(1);
/// A volume in cleartext is a problem once the peers have had this long to agree.
const GRACE: Duration = Duration::from_secs(10);

/// What the thread shares with the keeper's main thread.
#[derive(Default)]
pub(super) struct EncryptionState {
    /// From the main thread: since when DRBD is connected.
    pub(super) connected_since: Option<Instant>,
    pub(super) problem: Option<Message>,
}

/// The conversation with the peer at one pair of addresses.
struct KeySession {
    socket: UdpSocket,
    ends: [SocketAddr; 2],
    /// It is on a direct cable, and the peer has not asked for keys.
    is_passive: bool,
    exchange: KeyExchange,
    sent: KeyNote,
    is_proven: bool,
}

/// Binds a sealed note to its direction.
fn purpose(from: &str, to: &str) -> Vec<u8> {
    format!("latido volume note v1 {from} {to}").into_bytes()
}

fn installed(ipsec: &mut VolumeIpsec) -> Result<InstalledKeys, Message> {
    let outbound = ipsec.associations(true)?.first().map(|it| it.spi);
    Ok(InstalledKeys { outbound, inbound: ipsec.associations(false)? })
}

impl KeySession {
    fn open(record: &VolumeRecord, cables: &[String]) -> Result<KeySession, Message> {
        let ends = [record.own.address, record.peer.address];
        let open = || -> std::io::Result<_> {
            let (socket, mut netlink) = (UdpSocket::bind(ends[0])?, NetlinkSocket::open()?);
            let own = netlink.addresses()?.into_iter().find(|it| it.address == ends[0].ip());
            let is_on = |name: &String| {
                let index = netlink.link(name).ok().flatten().map(|it| it.index);
                index.is_some() && index == own.as_ref().map(|it| it.index)
            };
            Ok((socket, cables.iter().any(is_on)))
        };
        let (socket, is_direct) =
            open().map_err(|error| msg!(volume_no_key_port, address = ends[0], error))?;
        let (exchange, sent) = Default::default();
        let is_passive = is_direct && !record.is_encrypted;
        Ok(KeySession { socket, ends, is_passive, exchange, sent, is_proven: false })
    }

    /// Waits for a note, and whether it asks for an answer. Authentication precedes parsing.
    fn receive(
        &self,
        record: &VolumeRecord,
        keys: &SealKeys,
        until: Instant,
    ) -> Option<(KeyNote, bool)> {
        let (purpose, mut buffer) = (purpose(&record.peer.node, &record.own.node), [0; 1400]);
        loop {
            let left = until.checked_duration_since(Instant::now())?;
            self.socket.set_read_timeout(Some(left)).ok()?;
            let length = self.socket.recv(&mut buffer).ok()?;
            if let Some(text) = seal::open(keys, &purpose, &buffer[..length]) {
                return serde_json::from_slice(&text).ok();
            }
        }
    }

    /// Takes a note, or with `None` the passing of a tick.
    fn advance(
        &mut self,
        ipsec: &mut VolumeIpsec,
        keys: &SealKeys,
        heard: Option<(KeyNote, bool)>,
        is_connected: bool,
    ) -> Result<(), Message> {
        ipsec.enforce()?;
        let (is_tick, is_asked) = (heard.is_none(), matches!(heard, Some((_, true))));
        let mut now = installed(ipsec)?;
        if let Some((note, _)) = heard {
            for change in self.exchange.hear(note, keys, &now) {
                match change {
                    EspChange::SendWith(key) => ipsec.send_with(&key)?,
                    EspChange::Accept(key, sending) => {
                        ipsec.accept_only(|it| it.is_used || Some(it.spi) == sending)?;
                        ipsec.accept(&key)?;
                    }
                    EspChange::AcceptOnly(spi) => ipsec.accept_only(|it| it.spi == spi)?,
                }
            }
            now = installed(ipsec)?;
        }
        let note = self.exchange.note(keys, &now);
        self.is_proven = self.exchange.is_proven(&now);
        let asks = is_tick && !(self.is_proven && is_connected);
        if asks || is_asked || note != self.sent {
            let VolumeRecord { own, peer, .. } = &ipsec.record;
            let text = serde_json::to_vec(&(&note, asks)).unwrap_or_default();
            let sealed = seal::seal(keys, &purpose(&own.node, &peer.node), &text);
            // Ignore errors: the next tick sends again. Both nodes send both datagrams, which
            // opens a firewall that lets in replies.
            let _ = self.socket.send_to(&[0], (peer.address.ip(), PROBE_PORT));
            let _ = self.socket.send_to(&sealed, peer.address);
            self.sent = note;
        }
        Ok(())
    }
}

/// Changes over to ESP. The peer does so at the same moment, so this waits for no lock or disk.
fn begin_encryption(record: &VolumeRecord) -> Result<(), Message> {
    record.set_mark(CopyMark::Encrypted, true)?;
    println!("replication is now encrypted");
    record.protect()
}

/// Changes back to cleartext.
fn end_encryption(name: &str, why: &str) -> Result<(), Message> {
    let _lock = VolumeLock::take(name)?;
    let record = VolumeRecord { is_encrypted: false, ..VolumeRecord::read(name)? };
    record.save()?;
    println!("replication is no longer encrypted, because {why}");
    record.protect()
}

/// Makes a changeover last beyond the next boot.
fn save_mark(record: &VolumeRecord) -> Result<(), Message> {
    let lock = record.is(CopyMark::Encrypted).then(|| VolumeLock::try_take(&record.name));
    lock.flatten().map_or(Ok(()), |_lock| VolumeRecord::read(&record.name)?.save())
}

/// The state of the thread.
struct EncryptionKeeper<'a> {
    task: &'a KeeperTask,
    session: Option<KeySession>,
}

impl EncryptionKeeper<'_> {
    /// Runs for one tick. The error is the volume's problem.
    fn tick(
        &mut self,
        input: &KeeperInput,
        connected_since: Option<Instant>,
        until: Instant,
    ) -> Result<(), Message> {
        let name = &self.task.volume.name;
        // The main thread reports a missing record.
        let Ok(record) = VolumeRecord::read(name) else { return Ok(()) };
        let (peer, is_connected) = (&record.peer.node, connected_since.is_some());
        if !self.task.volume.encrypt {
            let why = "of `encrypt = false`";
            return if record.is_encrypted { end_encryption(name, why) } else { Ok(()) };
        }
        if input.is_peer_too_old && record.is_encrypted && !is_connected {
            end_encryption(name, &format!("{peer} has gone back to 0.4.0"))?;
        }
        self.session.take_if(|it| it.ends != [record.own.address, record.peer.address]);
        let session = match &mut self.session {
            Some(session) => session,
            // While the address is missing, the main thread reports that.
            None if !record.has_address() => return Ok(()),
            none => none.insert(KeySession::open(&record, &self.task.cables)?),
        };
        // The volume's secret keeps the keys private in a cluster without a key.
        let own_key = |(number, key): &(u8, _)| (*number, esp_key(key, record.secret.as_bytes()));
        let keys: Vec<(u8, [u8; 32])> = Vec::from_iter(input.keys.iter().map(own_key));
        let (mut heard, mut is_encrypted) = (None, record.is_encrypted);
        loop {
            session.is_passive &= heard.is_none() && !is_encrypted;
            if !session.is_passive {
                session.advance(&mut VolumeIpsec::open(name)?, &keys, heard, is_connected)?;
            }
            if session.is_proven && !is_encrypted && !input.is_peer_too_old {
                begin_encryption(&record)?;
                is_encrypted = true;
            }
            heard = session.receive(&record, &keys, until);
            if heard.is_none() {
                break;
            }
        }
        save_mark(&record)?;
        match connected_since.filter(|since| since.elapsed() > GRACE) {
            Some(_) if is_encrypted || session.is_passive => Ok(()),
            Some(_) if input.is_peer_too_old => Err(msg!(volume_cleartext_peer, peer)),
            Some(_) => {
                try_encryption()?;
                Err(msg!(volume_cleartext_probe, peer, port = record.own.address.port()))
            }
            None => Ok(()),
        }
    }
}

/// The thread's body.
pub(super) fn keep_forever(
    task: &KeeperTask,
    input: &Mutex<KeeperInput>,
    state: &Mutex<EncryptionState>,
) {
    let mut keeper = EncryptionKeeper { task, session: None };
    loop {
        let (until, input) = (Instant::now() + TICK, lock(input).clone());
        let connected_since = lock(state).connected_since;
        let problem = keeper.tick(&input, connected_since, until).err();
        lock(state).problem = problem;
        std::thread::sleep(until.saturating_duration_since(Instant::now()));
    }
}
