//! Reachability evidence about a silent peer: references that are pinged by ICMP echo, and the
//! peer's addresses, which are probed on the LAN.
//!
//! Under `assume-dead` a group is taken over when its owner is silent. Two things are checked
//! first. If the reference hosts are also unreachable, this node has lost its own connection. If
//! the owner's kernel still answers for the group's addresses, only the heartbeats are lost.
//!
//! Two threads perform these checks, with sockets opened at startup. One pings the reference hosts
//! continuously. The other probes a group's addresses when the core requests it. Results reach the
//! engine through a mailbox.
mod address_conflicts;
mod diagnosis;
mod lan_router;
mod lan_sender;
mod peer_identity;
mod pinger;
mod probe_sockets;
mod prober;
mod resolver;
mod saved_addresses;
mod status;
mod symptoms;

#[cfg(test)]
mod tests;

pub use address_conflicts::Rival;
pub use diagnosis::{Diagnoser, Diagnoses, PeerDiagnosis, SilentPeer};
pub use peer_identity::Origin;
pub use status::{ReferenceState, ReferenceStatus};

use latido_config::{Medium, NodeConfig, References, Rule, micros};
use latido_core::id::{GroupId, GroupSet, LinkId};
use latido_core::limits::{GROUPS_MAX, LINKS_MAX};
use latido_core::time::{Duration, Instant};
use latido_platform::process::Wake;
use latido_platform::threads;
use latido_platform::{local_addresses, sched};
use peer_identity::PeerAddresses;
use pinger::Pinger;
use probe_sockets::ProbeSettings;
use prober::Prober;
use saved_addresses::ReferenceNotes;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::thread::JoinHandle;

/// Minimum probe interval, in microseconds.
const EVERY_MIN: u64 = 1_000;

const _: () = assert!(GROUPS_MAX <= u32::BITS as usize, "one bit for each group");

/// A probe result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GuardFinding {
    /// The number of reachable references.
    Reached(u8),
    /// Reachable and total references, excluding the two nodes.
    Apart(u8, u8),
    /// How many references, excluding the two nodes, have answered in this probe round.
    Confirmed(ProbeId, u8),
    /// Another machine on the LAN answers for an address of this group.
    Answered(GroupId),
    /// The peer's machine answers for its own address.
    PeerAnswered,
    /// A machine that may be the peer also has an address of this running group, and takes
    /// precedence.
    Contested(GroupId),
}

/// The ID of a probe round, which starts with [`Guards::ask`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProbeId(u16);

/// Owns the probe threads, and stops them when dropped.
pub struct Guards {
    shared: Arc<GuardsShared>,
    board: ReferenceStatus,
    threads: Vec<JoinHandle<()>>,
    asking: ProbeId,
    on: bool,
    /// The dead time. Set only under `assume-dead`, the only rule that needs the peer's addresses.
    dead: Option<u64>,
    /// When the peer was last heard, in microseconds.
    heard_at: u64,
    /// The recorded sources of the peer's frames (index 0), and of invalid frames that claim to be
    /// from the peer (index 1).
    origins: [[Origin; LINKS_MAX]; 2],
}

/// Requests from the engine to the threads. Lock-free, so that no thread can block the engine.
struct GuardsShared {
    /// The current request, as [`ProbeRequest::word`].
    asked: AtomicU64,
    /// Probe interval, in microseconds.
    every: AtomicU64,
    /// Groups that are not taken over because another machine answers for their addresses, one bit
    /// each. That machine is to be logged.
    held_back: AtomicU32,
    quit: AtomicBool,
    pinger: Wake,
    prober: Wake,
}

/// What to probe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct ProbeRequest {
    asking: ProbeId,
    on: bool,
    /// The groups whose addresses are probed, one bit each.
    groups: u32,
}

impl ProbeRequest {
    fn word(self) -> u64 {
        u64::from(self.groups) | u64::from(self.on) << 32 | u64::from(self.asking.0) << 33
    }

    fn of(word: u64) -> ProbeRequest {
        ProbeRequest {
            asking: ProbeId((word >> 33) as u16),
            on: word >> 32 & 1 != 0,
            groups: word as u32,
        }
    }
}

impl Guards {
    /// An instance without threads, which probes nothing.
    fn idle(references: &References, peer_addresses: PeerAddresses) -> io::Result<Guards> {
        let shared = Arc::new(GuardsShared {
            asked: AtomicU64::new(0),
            every: AtomicU64::new(0),
            held_back: AtomicU32::new(0),
            quit: AtomicBool::new(false),
            pinger: Wake::new()?,
            prober: Wake::new()?,
        });
        let board = ReferenceStatus::of(references, peer_addresses);
        let (asking, origins) = (ProbeId::default(), Default::default());
        Ok(Guards {
            shared,
            board,
            threads: Vec::new(),
            asking,
            on: false,
            dead: None,
            heard_at: 0,
            origins,
        })
    }

    /// Starts the guards. They save the peer's addresses in the file `notes`, for the next boot.
    ///
    /// # Errors
    /// A socket or a thread cannot be created.
    pub fn start(
        config: &NodeConfig,
        notes: Option<PathBuf>,
        notify: impl Fn(GuardFinding) + Send + Clone + 'static,
    ) -> io::Result<Guards> {
        let notes = ReferenceNotes::read(notes);
        let mut named = named(config);
        named.extend(notes.addresses());
        let macs = config.addresses().filter_map(|address| address.virtual_mac).collect();
        let mut guards = Guards::idle(&config.references, PeerAddresses::new(named, macs))?;
        guards.dead = (config.rule == Rule::AssumeDead).then(|| micros(config.timing.dead));
        let (shared, board) = (guards.shared.clone(), guards.board.clone());
        if !config.references.hosts.is_empty() {
            let references = &config.references;
            let known = (board.clone(), notes);
            let mut pinger = Pinger::new(references, shared.clone(), known, notify.clone())?;
            pinger.lan = lan_sender::LanSender::of(config);
            if config.rule == Rule::AssumeDead {
                pinger.router = lan_router::LanRouter::of(config);
            }
            guards.spawn(threads::REFERENCES, config.realtime, move || pinger.run())?;
        }
        if config.probe && config.addresses().next().is_some() {
            let mut prober = Prober::new(ProbeSettings::of(config), shared, board, notify)?;
            guards.spawn(threads::PROBES, config.realtime, move || prober.run())?;
        }
        Ok(guards)
    }

    fn spawn(
        &mut self,
        role: threads::ThreadRole,
        priority: Option<u8>,
        run: impl FnOnce() + Send + 'static,
    ) -> io::Result<()> {
        self.threads.push(role.start(move || {
            if let Some(Err(error)) = priority.map(sched::realtime) {
                log::warn!(target: "reference", "reference host threads: {error}");
            }
            run();
        })?);
        Ok(())
    }

    /// Starts or stops probing the addresses of `groups` and the references, depending on `on`.
    /// Probes are sent immediately and then at the interval `every`. Never blocks or allocates.
    pub fn ask(&mut self, on: bool, groups: GroupSet, every: Duration) {
        if on && !self.on {
            self.asking.0 = self.asking.0.wrapping_add(1);
        }
        self.on = on;
        let groups = groups.iter().fold(0, |bits, group| bits | 1 << group.index());
        let asked = ProbeRequest { asking: self.asking, on, groups };
        self.shared.every.store(every.micros(), Ordering::Relaxed);
        self.shared.asked.store(asked.word(), Ordering::Release);
        self.shared.prober.set();
        self.shared.pinger.set();
    }

    /// Records the source of a frame from the peer. `opened` is false for an invalid frame that
    /// claims to be from the peer. Never blocks or allocates.
    pub fn heard(&mut self, now: Instant, link: LinkId, origin: Origin, opened: bool) {
        let Some(dead) = self.dead else { return };
        let peer_addresses = &self.board.peer_addresses;
        let mut is_new = false;
        if opened {
            peer_addresses.heard(now.micros());
            let before = std::mem::replace(&mut self.heard_at, now.micros());
            is_new = now.micros() > before + dead;
            if is_new && before > 0 {
                self.note_reunion(now);
            }
        }
        let noted = &mut self.origins[usize::from(!opened)][link.index()];
        // The origin rarely changes.
        if *noted != origin && peer_addresses.note(link, origin, opened) {
            (*noted, is_new) = (origin, is_new || opened);
        }
        // Repeat the discovery: after a silence, the other node may have another network card.
        if is_new {
            peer_addresses.renew();
            self.shared.prober.set();
            self.shared.pinger.set();
        }
    }

    /// Records that the peer is back, and may have owned our groups. Never blocks or allocates.
    pub fn note_reunion(&self, now: Instant) {
        self.board.rivals.note_reunion(now);
    }

    /// Whether a finding belongs to the current probe round.
    pub fn is_present(&self, asking: ProbeId) -> bool {
        self.on && self.asking == asking
    }

    /// Requests a log line naming the host whose reply blocks the takeover. Never blocks or
    /// allocates.
    pub fn held_back(&self, group: GroupId) {
        self.shared.held_back.fetch_or(1 << group.index(), Ordering::AcqRel);
    }

    /// The status of each reference, for display.
    pub fn board(&self) -> ReferenceStatus {
        self.board.clone()
    }
}

impl Drop for Guards {
    fn drop(&mut self) {
        self.shared.quit.store(true, Ordering::Release);
        self.shared.prober.set();
        self.shared.pinger.set();
        for thread in self.threads.drain(..) {
            // A panic in the thread has already been printed.
            let _ = thread.join();
        }
    }
}

impl GuardsShared {
    fn asked(&self) -> ProbeRequest {
        ProbeRequest::of(self.asked.load(Ordering::Acquire))
    }

    /// The probe interval in microseconds: the core's value, but at least [`EVERY_MIN`].
    fn every(&self) -> u64 {
        self.every.load(Ordering::Relaxed).max(EVERY_MIN)
    }

    fn quits(&self) -> bool {
        self.quit.load(Ordering::Acquire)
    }
}

/// The nodes' addresses and the floating addresses, as far as the configuration lists them.
fn named(config: &NodeConfig) -> Vec<IpAddr> {
    let peers = config.links.iter().flat_map(|link| match &link.medium {
        Medium::Unicast { peers, .. } if config.nodes.len() == 2 => &peers[..],
        _ => &[],
    });
    let moving = config.addresses().map(|address| address.address);
    let listed = config.nodes.iter().flat_map(|node| local_addresses::listed(node));
    peers.filter_map(|peer| peer.parse().ok()).chain(listed).chain(moving).collect()
}
