//! The lease gate, which makes the kernel drop an address's traffic when its group's deadline
//! expires.
//!
//! A killed, stopped or hung daemon cannot remove its address, so the kernel silences it: a BPF
//! program on every Ethernet-like interface drops its traffic once the deadline expires (see
//! `program`). Renewal is one store into shared memory. The programs outlive the engine and
//! supervisor, and a gate starts closed. The next engine adopts them: unexpired deadlines are kept,
//! and each interface's program is replaced atomically.
//!
//! Requires Linux 5.8 with `CONFIG_BPF_SYSCALL`, and either tcx (6.6) or `CONFIG_NET_CLS_BPF` and
//! `CONFIG_NET_SCH_INGRESS`. The process needs CAP_BPF and CAP_NET_ADMIN in the initial user
//! namespace. Using tcx and inheriting deadlines also need CAP_SYS_ADMIN; without it, the old gate
//! is removed and the new one starts closed. The gate covers the network namespace of the thread
//! that calls [`Gate::open`].
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod assembler;
mod attach;
mod attach_wait;
mod deadline;
mod other_gates;
mod program;
mod program_ids;

pub use attach::Tag;
pub use attach_wait::Cover;
pub use other_gates::{Others, look_after_others};

use super::bpf::{BpfDirection, BpfProgram, Map, SharedWords};
use super::clock;
use super::netlink::{self, NetlinkMonitor, NetlinkSocket};
use super::process::{Wake, wait_readable};
use crate::threads;
use attach::{AttachMethod, Attacher};
use latido_core::id::GroupSet;
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use latido_messages::{Message, msg};
use program_ids::ProgramIdFile;
use std::net::IpAddr;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use std::{fmt, io};

/// The minimum capacity of the address map.
const ADDRESSES_MIN: usize = 256;
/// The index of the loopback interface in every namespace.
const LOOPBACK: u32 = 1;
/// The size of the deadline map: two words per group.
const WORDS: usize = 2 * GROUPS_MAX;
const BYTES: usize = WORDS * 4;
const GROUPS_MAP: &str = "latido_groups";
const DEADLINES_MAP: &str = "latido_due";
/// Interval for auditing the interfaces even without events: a program may have been detached.
const AUDIT: Duration = Duration::from_secs(10);

/// A user-facing explanation of why the gate is unavailable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unavailable(Message);

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Unavailable {}

impl Unavailable {
    /// The reason, and the fix.
    pub fn message(&self) -> &Message {
        &self.0
    }

    fn new(what: Message, error: &io::Error, verifier: &str) -> Self {
        let fix = match error.raw_os_error() {
            Some(libc::EPERM | libc::EACCES) if verifier.is_empty() => {
                msg!(gate_needs_rights)
            }
            Some(libc::EINVAL | libc::ENOSYS | libc::EOPNOTSUPP | libc::ENOENT) => {
                msg!(gate_needs_kernel)
            }
            _ => Message::default(),
        };
        let parts = [msg!(labelled, label = what, text = error), verifier.into(), fix];
        Unavailable(Message::join(parts.iter().filter(|part| !part.is_empty()), "; "))
    }
}

/// A handle to the lease gate. If it is dropped, the gate stays in the kernel and closes as each
/// deadline expires.
pub struct Gate {
    deadlines: SharedWords,
    addresses: Vec<IpAddr>,
    tag: Tag,
    quit: Arc<Quit>,
    cover: Cover,
    thread: Option<JoinHandle<()>>,
    ungated: Ungated,
    others: Arc<other_gates::GateScanner>,
    /// Nanoseconds by which our clock is ahead of the kernel's.
    clock_ahead: i64,
}

/// A continuously updated list of the interfaces that are not gated, each with the reason.
#[derive(Clone, Debug, Default)]
pub struct Ungated(Arc<Mutex<Vec<Message>>>);

impl Ungated {
    /// The interfaces that are not gated now, each with the reason.
    pub fn list(&self) -> Vec<String> {
        self.places().into_iter().map(String::from).collect()
    }

    /// Like [`Self::list`], as translatable messages.
    pub fn places(&self) -> Vec<Message> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Replaces the list, and returns the entries that are new.
    fn set(&self, places: Vec<Message>) -> Vec<Message> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let new = places.iter().filter(|place| !known.contains(place)).cloned().collect();
        *known = places;
        new
    }
}

struct Quit {
    wanted: AtomicBool,
    wake: Wake,
}

impl Gate {
    /// Installs the gate for each group's addresses. It replaces an existing gate with the same
    /// `tag` and inherits its deadlines; otherwise it starts closed.
    ///
    /// # Errors
    /// The kernel refuses the gate. No gate then remains, not even a predecessor's.
    pub fn open(tag: Tag, groups: &[Vec<IpAddr>]) -> Result<Gate, Unavailable> {
        Gate::open_by(
            AttachMethod::of_this_kernel(),
            (tag, &ProgramIdFile::default()),
            groups,
            Default::default(),
        )
    }

    /// Like [`Gate::open`], for a runtime directory. Saves the program ids there, so that a less
    /// privileged engine can remove them later.
    ///
    /// # Errors
    /// As [`Gate::open`].
    pub fn open_in(dir: &Path, groups: &[Vec<IpAddr>]) -> Result<Gate, Unavailable> {
        Gate::open_for(dir, groups, Default::default())
    }

    /// Like [`Gate::open_in`], but the groups in `open` start open until the given deadline.
    ///
    /// # Errors
    /// As [`Gate::open`].
    pub fn open_for(
        dir: &Path,
        groups: &[Vec<IpAddr>],
        open: (GroupSet, Instant),
    ) -> Result<Gate, Unavailable> {
        let identity = (Tag::of_directory(dir), &ProgramIdFile::of_directory(dir));
        Gate::open_by(AttachMethod::of_this_kernel(), identity, groups, open)
    }

    fn open_by(
        method: AttachMethod,
        identity: (Tag, &ProgramIdFile),
        groups: &[Vec<IpAddr>],
        open: (GroupSet, Instant),
    ) -> Result<Gate, Unavailable> {
        Gate::install(method, identity, groups, open).inspect_err(|_| {
            // Remove the predecessor's gate: nothing renews its deadlines, so it would block the
            // addresses.
            let _ = sweep_with_ids(identity.0, identity.1);
        })
    }

    fn install(
        method: AttachMethod,
        (tag, id_file): (Tag, &ProgramIdFile),
        groups: &[Vec<IpAddr>],
        open: (GroupSet, Instant),
    ) -> Result<Gate, Unavailable> {
        let failed = |what: Message| move |error| Unavailable::new(what, &error, "");
        if groups.len() > GROUPS_MAX {
            return Err(Unavailable(msg!(
                gate_too_many_groups,
                groups_max = GROUPS_MAX,
                count = groups.len()
            )));
        }
        let (maps, deadlines) = make_maps(groups).map_err(failed(msg!(gate_cannot_make_maps)))?;
        let mut socket = NetlinkSocket::open().map_err(failed(msg!(gate_cannot_open_netlink)))?;
        let mut exempt =
            ExemptAddresses { groups: groups.to_vec(), map: maps.groups, held: Vec::new() };
        exempt.refresh(&mut socket).map_err(failed(msg!(gate_cannot_list_loopback)))?;
        let old = attach::predecessor(&mut socket, tag)
            .map_err(failed(msg!(gate_cannot_find_previous)))?;
        if let Some(old) = old {
            inherit_deadlines(&old, groups, &deadlines)
                .map_err(failed(msg!(gate_cannot_read_previous)))?;
        }
        let monitor =
            NetlinkMonitor::links_only().map_err(failed(msg!(gate_cannot_watch_interfaces)))?;
        let clock_ahead = deadline::clock_ahead();
        let before = clock::now();
        for group in open.0.iter() {
            let (lower, upper) = deadline::words(open.1, before, clock_ahead);
            deadlines.set(2 * group.index() + 1, upper);
            deadlines.set(2 * group.index(), lower);
        }
        let ingress = load(tag, BpfDirection::Ingress, &exempt.map, &maps.deadlines)?;
        let loaded = ingress.loaded_at().map_err(failed(msg!(gate_cannot_inspect)))?;
        check_clock(before, loaded.saturating_add_signed(clock_ahead), clock::now())?;
        let egress = load(tag, BpfDirection::Egress, &exempt.map, &maps.deadlines)?;
        let previous_ids = id_file.read();
        let mut attacher = Attacher { tag, method, ingress, egress, socket, previous_ids };
        // Save the IDs before attaching: this process may be killed at any moment.
        let ids = attacher.ids_to_save().map_err(failed(msg!(gate_cannot_inspect)))?;
        let both = [&attacher.previous_ids[..], &ids[..]].concat();
        id_file.write(&both).map_err(failed(msg!(gate_cannot_save_ids)))?;
        let ungated = Ungated::default();
        let errors = attacher.attach();
        if errors.is_empty() {
            // The predecessor's programs are gone, so keep only our own IDs.
            id_file.write(&ids).map_err(failed(msg!(gate_cannot_save_ids)))?;
        }
        ungated.set(errors);
        let others = Arc::new(other_gates::GateScanner::new(tag, groups));
        let wake = Wake::new().map_err(failed(msg!(gate_cannot_make_event)))?;
        let quit = Arc::new(Quit { wanted: AtomicBool::new(false), wake });
        let cover = Cover::new(Arc::clone(&quit));
        let thread = threads::GATE
            .start({
                let (cover, ungated) = (cover.clone(), ungated.clone());
                let others = Arc::clone(&others);
                move || watch((attacher, monitor), exempt, &cover, &ungated, &others)
            })
            .map_err(failed(msg!(gate_cannot_start_thread)))?;
        let addresses = groups.iter().flatten().copied().collect();
        let thread = Some(thread);
        Ok(Gate { deadlines, addresses, tag, quit, cover, thread, ungated, others, clock_ahead })
    }

    /// The interfaces that could not be gated. Failures after installation are also logged.
    pub fn ungated(&self) -> &Ungated {
        &self.ungated
    }

    /// Starts monitoring [other gates](look_after_others) in a separate thread. Reports the result
    /// immediately and on every change.
    pub fn watch_others(&self, report: impl Fn(Others) + Send + Sync + 'static) {
        self.others.begin(Box::new(report));
        self.quit.wake.set();
    }

    /// Returns a handle with which threads that add addresses can wait until the gate is attached
    /// to a new interface.
    pub fn cover(&self) -> Cover {
        self.cover.clone()
    }

    /// Allows a group's traffic up to the deadline `until`. The deadline is at most 4.6 minutes
    /// from now and must be renewed. This takes a few instructions and no system call, and may be
    /// called from any thread.
    pub fn vouch(&self, group: usize, until: Instant) {
        self.store(group, deadline::words(until, clock::now(), self.clock_ahead));
    }

    /// Immediately blocks the traffic of a group's addresses.
    pub fn close(&self, group: usize) {
        self.store(group, deadline::CLOSED);
    }

    fn store(&self, group: usize, (lower, upper): (u32, u32)) {
        let at = 2 * group;
        if self.deadlines.get(at + 1) != upper {
            self.deadlines.set(at + 1, upper);
        }
        self.deadlines.set(at, lower);
    }

    /// Removes the gate, as after a clean stop.
    ///
    /// # Errors
    /// Detaching fails, or an address is still assigned. In the latter case the gate stays in
    /// place, closed, to keep the address silent.
    pub fn remove(mut self) -> io::Result<()> {
        self.stop_watching();
        let mut socket = NetlinkSocket::open()?;
        let mut present = socket.addresses()?;
        present.retain(|left| !is_exempt(left));
        if let Some(left) = present.iter().find(|left| self.addresses.contains(&left.address)) {
            (0..GROUPS_MAX).for_each(|group| self.close(group));
            return Err(io::Error::other(format!(
                "{} is still on this machine: the lease gate stays and keeps it silent",
                left.address
            )));
        }
        attach::sweep(&mut socket, self.tag, &[])
    }

    fn stop_watching(&mut self) {
        self.quit.wanted.store(true, Ordering::Release);
        self.quit.wake.set();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

impl Drop for Gate {
    fn drop(&mut self) {
        self.stop_watching();
    }
}

/// Tests whether this process can use a gate, by loading its programs without attaching them.
///
/// # Errors
/// The reason why the gate is unavailable.
pub fn try_out() -> Result<(), Unavailable> {
    let failed = |error| Unavailable::new(msg!(gate_cannot_make_maps), &error, "");
    let (maps, _words) = make_maps(&[]).map_err(failed)?;
    let clock_ahead = deadline::clock_ahead();
    let before = clock::now();
    let ingress = load(Tag::of(b"try"), BpfDirection::Ingress, &maps.groups, &maps.deadlines)?;
    let cannot_inspect = |error| Unavailable::new(msg!(gate_cannot_inspect), &error, "");
    let loaded = ingress.loaded_at().map_err(cannot_inspect)?;
    check_clock(before, loaded.saturating_add_signed(clock_ahead), clock::now())?;
    load(Tag::of(b"try"), BpfDirection::Egress, &maps.groups, &maps.deadlines).map(|_| ())
}

/// Removes the gate left by an engine with this tag. Remove its addresses first.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub fn sweep(tag: Tag) -> io::Result<()> {
    sweep_with_ids(tag, &ProgramIdFile::default())
}

/// Like [`sweep`], for a runtime directory. Also removes the gate of a more privileged engine.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub fn sweep_directory(dir: &Path) -> io::Result<()> {
    sweep_with_ids(Tag::of_directory(dir), &ProgramIdFile::of_directory(dir))
}

fn sweep_with_ids(tag: Tag, id_file: &ProgramIdFile) -> io::Result<()> {
    attach::sweep(&mut NetlinkSocket::open()?, tag, &id_file.read())?;
    id_file.write(&[])
}

/// Lists the gates of other runtime directories. A gate whose daemon has exited blocks its
/// addresses permanently.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub fn strangers(tag: Tag) -> io::Result<Vec<String>> {
    let found = attach::strangers(&mut NetlinkSocket::open()?, tag)?;
    Ok(found.iter().map(|it| format!("{} ({})", it.interface, it.tag)).collect())
}

/// The interfaces to which this runtime directory's gate is attached.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub fn places(tag: Tag) -> io::Result<Vec<String>> {
    // Exclude only the empty name, which no gate has, to list all gates.
    let all = attach::strangers(&mut NetlinkSocket::open()?, Tag::of(b""))?;
    Ok(all.into_iter().filter(|it| it.tag == tag).map(|it| it.interface).collect())
}

/// Attaches to new interfaces, and reattaches detached programs.
fn watch(
    (mut attacher, mut monitor): (Attacher, NetlinkMonitor),
    mut exempt: ExemptAddresses,
    cover: &Cover,
    ungated: &Ungated,
    others: &other_gates::GateScanner,
) {
    use rustix::fd::AsFd;
    let quit = cover.quit();
    while !quit.wanted.load(Ordering::Acquire) {
        wait_readable(&[Some(quit.wake.as_fd()), Some(monitor.fd())], Some(AUDIT));
        quit.wake.clear();
        while monitor.next().is_some() {}
        if quit.wanted.load(Ordering::Acquire) {
            return;
        }
        let round = cover.begin();
        for place in ungated.set(attacher.attach()) {
            log::error!(
                "lease gate: not attached to {place}. If the daemon hangs or is killed, its \
                 addresses answer there for about a second longer. Fix the cause; Latido keeps \
                 retrying"
            );
        }
        cover.done(round);
        if let Err(error) = exempt.refresh(&mut attacher.socket) {
            log::warn!("lease gate: cannot list loopback addresses: {error}");
        }
        others.scan_if_due();
    }
}

/// Gated addresses that the administrator also assigned to the loopback interface. A real server
/// behind LVS with direct routing must be able to reply from them.
struct ExemptAddresses {
    groups: Vec<Vec<IpAddr>>,
    map: Map,
    held: Vec<IpAddr>,
}

/// Whether the address is on the loopback interface and was not added by Latido.
fn is_exempt(address: &netlink::IfAddress) -> bool {
    address.index == LOOPBACK && address.is_the_machines()
}

impl ExemptAddresses {
    /// Updates the programs' map.
    fn refresh(&mut self, socket: &mut NetlinkSocket) -> io::Result<()> {
        let held = socket.addresses()?;
        let held: Vec<IpAddr> =
            held.iter().filter(|it| is_exempt(it)).map(|it| it.address).collect();
        for (group, addresses) in (0u32..).zip(&self.groups) {
            for address in addresses {
                let is = held.contains(address);
                if is != self.held.contains(address) {
                    let flag = if is { program::HELD } else { 0 };
                    self.map.insert(&key(*address), group | flag)?;
                }
            }
        }
        self.held = held;
        Ok(())
    }
}

/// Checks that our clock agrees with the BPF programs', or traffic could pass after its deadline.
/// `loaded` is a program's load time in nanoseconds, and must lie between `before` and `after`.
fn check_clock(before: Instant, loaded: u64, after: Instant) -> Result<(), Unavailable> {
    if (before.micros()..=after.micros()).contains(&(loaded / 1000)) {
        return Ok(());
    }
    let seconds = |micros: u64| (micros as f64 / 1e6).to_string();
    Err(Unavailable(msg!(
        gate_foreign_clock,
        from = seconds(before.micros()),
        to = seconds(after.micros()),
        at = seconds(loaded / 1000)
    )))
}

struct GateMaps {
    groups: Map,
    deadlines: Map,
}

fn make_maps(groups: &[Vec<IpAddr>]) -> io::Result<(GateMaps, SharedWords)> {
    let entries = groups.iter().map(Vec::len).sum::<usize>().max(ADDRESSES_MIN);
    let entries = u32::try_from(entries).map_err(io::Error::other)?;
    let maps = GateMaps {
        groups: Map::hash(GROUPS_MAP, entries)?,
        deadlines: Map::shared(DEADLINES_MAP, BYTES as u32)?,
    };
    for (group, addresses) in (0u32..).zip(groups) {
        for address in addresses {
            maps.groups.insert(&key(*address), group)?;
        }
    }
    let words = maps.deadlines.words(WORDS)?;
    Ok((maps, words))
}

/// Converts an address to the BPF program's map key.
fn key(address: IpAddr) -> [u8; 16] {
    match address {
        IpAddr::V4(v4) => v4.to_ipv6_mapped().octets(),
        IpAddr::V6(v6) => v6.octets(),
    }
}

fn load(
    tag: Tag,
    direction: BpfDirection,
    groups: &Map,
    deadlines: &Map,
) -> Result<BpfProgram, Unavailable> {
    use rustix::fd::AsFd;

    let maps = program::ProgramMaps { groups: groups.as_fd(), deadlines: deadlines.as_fd() };
    let code = program::program(direction, maps).ok_or_else(|| Unavailable(msg!(gate_bad_jump)))?;
    BpfProgram::load(&tag.program_name(), &code, program::LICENCE)
        .map_err(|refused| Unavailable::new(msg!(gate_cannot_load), &refused.error, &refused.log))
}

/// Inherits the predecessor's deadlines. A group gets the earliest deadline of its addresses. An
/// address that was not gated counts as closed.
fn inherit_deadlines(
    old: &BpfProgram,
    groups: &[Vec<IpAddr>],
    deadlines: &SharedWords,
) -> io::Result<()> {
    let (mut numbers, mut dues) = (None, None);
    for map in old.maps()? {
        match map.name()?.as_str() {
            GROUPS_MAP => numbers = Some(map),
            DEADLINES_MAP => dues = Some(map.read::<BYTES>()),
            _ => {}
        }
    }
    let (Some(numbers), Some(Ok(dues))) = (numbers, dues) else {
        return Ok(()); // another version: closed until renewed
    };
    let word = |at: usize| {
        let bytes = dues.get(4 * at..)?.first_chunk::<4>()?;
        Some(u32::from_ne_bytes(*bytes))
    };
    for (group, addresses) in groups.iter().enumerate() {
        let mut nearest = None;
        for address in addresses {
            let number = |word: u32| (word & !program::HELD) as usize;
            let old = numbers.get(&key(*address))?.map_or(GROUPS_MAX, number);
            let due = word(2 * old).zip(word(2 * old + 1)).unwrap_or(deadline::CLOSED);
            let nearer = nearest.is_none_or(|nearest| deadline::nearer(due, nearest));
            nearest = if nearer { Some(due) } else { nearest };
        }
        let (lower, upper) = nearest.unwrap_or(deadline::CLOSED);
        deadlines.set(2 * group + 1, upper);
        deadlines.set(2 * group, lower);
    }
    Ok(())
}

#[cfg(test)]
mod tests;
