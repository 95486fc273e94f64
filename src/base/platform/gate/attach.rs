//! Attachment of the gate's programs to every Ethernet-like interface.
//!
//! There are two methods. Both coexist with other programs, and need no process or pinned file.
//! *tcx* (Linux 6.6) has a list of programs per direction, and ours goes first. On older kernels,
//! *clsact* gets a `bpf` filter with its own handle, at the first usable priority. If we had to add
//! the `clsact` qdisc, the filter's name records that, so that the qdisc can be removed once it is
//! empty.
//!
//! Ports of a bridge, bond or Open vSwitch are skipped: local traffic also passes through the
//! master, and bridged traffic must not be filtered.
use crate::bpf::{self, BpfDirection, BpfProgram};
use crate::netlink::{Hook, Interface, NetlinkSocket, TcFilter};
use latido_messages::{Message, msg};
use rustix::thread::CapabilitySet;
use std::{fmt, io};

/// Our filter's name in an existing `clsact`, and in one that we added.
const FILTER_NAME: &str = "latido";
const FILTER_NAME_OWN_QDISC: &str = "latido+clsact";
/// The name prefix of Latido's programs.
const PREFIX: &str = "latido_";
/// The priorities that our filter may use.
const PRIORITIES: std::ops::RangeInclusive<u16> = 1..=1000;

/// How programs are attached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AttachMethod {
    /// Linux 6.6 and newer.
    Tcx,
    /// Kernels before Linux 6.6.
    Clsact,
}

impl AttachMethod {
    /// Chooses tcx if the kernel has it and this process has CAP_SYS_ADMIN, which it needs to
    /// recognize its own tcx programs. The names of clsact filters can be read without it.
    pub(super) fn of_this_kernel() -> AttachMethod {
        const LOOPBACK: u32 = 1;
        let set = rustix::thread::capabilities(None).map(|sets| sets.effective);
        let may_inspect = set.is_ok_and(|set| set.contains(CapabilitySet::SYS_ADMIN));
        if may_inspect && bpf::attached(LOOPBACK, BpfDirection::Ingress).is_ok() {
            AttachMethod::Tcx
        } else {
            AttachMethod::Clsact
        }
    }
}

/// Identifies the programs that belong to one runtime directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag(u32);

impl Tag {
    /// Derives a tag from a name with a stable hash.
    pub fn of(name: &[u8]) -> Tag {
        // Use 32-bit FNV-1a. The tag serves as a filter handle, so it must be positive.
        let hash = name.iter().fold(0x811c_9dc5_u32, |hash, byte| {
            (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193)
        });
        Tag((hash & 0x7fff_ffff).max(1))
    }

    /// The tag of a runtime directory.
    pub fn of_directory(path: &std::path::Path) -> Tag {
        let path = path.canonicalize().unwrap_or_else(|_| path.to_path_buf());
        Tag::of(path.as_os_str().as_encoded_bytes())
    }

    /// Extracts the tag from a program's name.
    fn parse(name: &str) -> Option<Tag> {
        let digits = name.strip_prefix(PREFIX).filter(|digits| digits.len() == 8)?;
        u32::from_str_radix(digits, 16).ok().map(Tag)
    }

    /// The name of the programs with this tag.
    pub(super) fn program_name(self) -> String {
        format!("{self}")
    }
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{:08x}", self.0)
    }
}

/// Attaches the programs, and reattaches them when necessary.
pub(super) struct Attacher {
    pub(super) tag: Tag,
    pub(super) method: AttachMethod,
    pub(super) ingress: BpfProgram,
    pub(super) egress: BpfProgram,
    pub(super) socket: NetlinkSocket,
    /// The program ids that the previous engine saved (see [`super::program_ids`]).
    pub(super) previous_ids: Vec<u32>,
}

impl Attacher {
    fn program(&self, direction: BpfDirection) -> &BpfProgram {
        match direction {
            BpfDirection::Ingress => &self.ingress,
            BpfDirection::Egress => &self.egress,
        }
    }

    /// Attaches to all eligible interfaces and detaches from the rest. Returns a message per
    /// failure.
    pub(super) fn attach(&mut self) -> Vec<Message> {
        let links = match self.socket.links() {
            Ok(links) => links,
            Err(error) => return vec![error.message()],
        };
        let mut errors = Vec::new();
        for link in &links {
            let done = if is_gated(link, &links) {
                self.attach_to(link.index)
            } else {
                detach(&mut self.socket, self.tag, &self.previous_ids, link.index)
            };
            if let Err(error) = done
                && self.socket.link_by_index(link.index).is_ok_and(|link| link.is_some())
            {
                errors.push(msg!(labelled, label = link.name, text = error));
            }
        }
        errors
    }

    /// Attaches to one interface, and removes a gate that the previous engine attached with the
    /// other method. That gate's deadlines are no longer renewed, so it would block traffic.
    fn attach_to(&mut self, index: u32) -> io::Result<()> {
        match self.method {
            AttachMethod::Tcx => {
                for direction in BpfDirection::BOTH {
                    self.attach_tcx(index, direction)?;
                }
                detach_filters(&mut self.socket, self.tag, index)
            }
            AttachMethod::Clsact => {
                self.attach_clsact(index)?;
                detach_tcx(self.tag, &self.previous_ids, index)
            }
        }
    }

    /// The program ids to save for a later engine that lacks permission to inspect programs.
    pub(super) fn ids_to_save(&self) -> io::Result<Vec<u32>> {
        match self.method {
            AttachMethod::Tcx => Ok(vec![self.ingress.id()?, self.egress.id()?]),
            AttachMethod::Clsact => Ok(Vec::new()),
        }
    }

    fn attach_tcx(&self, index: u32, direction: BpfDirection) -> io::Result<()> {
        let program = self.program(direction);
        let present = bpf::attached(index, direction)?;
        if present.contains(&program.id()?) {
            return Ok(());
        }
        let old = named(&present, self.tag)?;
        program.attach(index, direction, old.as_ref())
    }

    fn attach_clsact(&mut self, index: u32) -> io::Result<()> {
        let hooks = [false, true].map(|egress| Hook { index, egress });
        let mut present = [self.socket.filters(hooks[0])?, self.socket.filters(hooks[1])?];
        let ours = |filters: &[TcFilter]| filters.iter().find(|f| is_ours(f, self.tag)).cloned();
        let old = [ours(&present[0]), ours(&present[1])];
        let ids = [self.ingress.id()?, self.egress.id()?];
        if old.iter().zip(ids).all(|(f, id)| f.as_ref().is_some_and(|f| f.program == Some(id))) {
            return Ok(());
        }
        let inherited = old.iter().flatten().any(|filter| filter.name == FILTER_NAME_OWN_QDISC);
        let added = self.socket.add_clsact(index)?;
        if added {
            present = Default::default();
        }
        let name = if added || inherited { FILTER_NAME_OWN_QDISC } else { FILTER_NAME };
        for (side, hook) in hooks.into_iter().enumerate() {
            let priority = match &old[side] {
                Some(filter) if !added => filter.priority,
                _ => free_priority(&present[side])?,
            };
            let program = if hook.egress { &self.egress } else { &self.ingress };
            self.socket.put_filter(hook, (priority, self.tag.0), name, program)?;
        }
        Ok(())
    }
}

/// Whether an interface needs the gate. Linux answers for an address on every interface, not only
/// on the one that has it.
fn is_gated(link: &Interface, all: &[Interface]) -> bool {
    let master = link.master.and_then(|index| all.iter().find(|other| other.index == index));
    // Members of a VRF have a master but act as independent interfaces.
    let port = master.is_some_and(|master| master.kind.as_deref() != Some("vrf"));
    link.mac.is_some() && !link.loopback && !port
}

fn is_ours(filter: &TcFilter, tag: Tag) -> bool {
    filter.kind == "bpf"
        && filter.handle == tag.0
        && (filter.name == FILTER_NAME || filter.name == FILTER_NAME_OWN_QDISC)
}

/// The first priority that can hold a `bpf` filter for all protocols. Within a priority, the newest
/// filter runs first.
fn free_priority(filters: &[TcFilter]) -> io::Result<u16> {
    let fits = |priority: &u16| {
        let mut there = filters.iter().filter(|filter| filter.priority == *priority);
        there.all(|filter| filter.kind == "bpf" && filter.all_protocols)
    };
    let mut priorities = PRIORITIES;
    priorities.find(fits).ok_or_else(|| io::Error::other(msg!(gate_no_priority)))
}

/// The first of `ids` whose name matches `tag`; `None` if programs cannot be inspected.
fn named(ids: &[u32], tag: Tag) -> io::Result<Option<BpfProgram>> {
    for id in ids {
        let program = match BpfProgram::find(*id) {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(None),
            program => program?,
        };
        if let Some(program) = program
            && program.name()? == tag.program_name()
        {
            return Ok(Some(program));
        }
    }
    Ok(None)
}

/// Finds a program that an earlier daemon with the same tag left on an interface in this namespace.
/// Returns `None` without CAP_SYS_ADMIN.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub(super) fn predecessor(socket: &mut NetlinkSocket, tag: Tag) -> io::Result<Option<BpfProgram>> {
    for link in socket.links()? {
        for direction in BpfDirection::BOTH {
            let mut ids = bpf::attached(link.index, direction).unwrap_or_default();
            let hook = Hook { index: link.index, egress: direction == BpfDirection::Egress };
            let filters = socket.filters(hook)?;
            ids.extend(filters.iter().filter(|f| is_ours(f, tag)).filter_map(|f| f.program));
            if let Some(program) = named(&ids, tag)? {
                return Ok(Some(program));
            }
        }
    }
    Ok(None)
}

/// Another runtime directory's gate on one interface.
pub(super) struct ForeignProgram {
    pub(super) tag: Tag,
    pub(super) interface: String,
    /// `None` without permission to open it.
    pub(super) program: Option<BpfProgram>,
}

/// Lists the gates of other runtime directories. Without CAP_SYS_ADMIN, finds only clsact filters.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub(super) fn strangers(socket: &mut NetlinkSocket, tag: Tag) -> io::Result<Vec<ForeignProgram>> {
    let mut found: Vec<ForeignProgram> = Vec::new();
    for link in socket.links()? {
        for direction in BpfDirection::BOTH {
            let hook = Hook { index: link.index, egress: direction == BpfDirection::Egress };
            let named = bpf::attached(link.index, direction).unwrap_or_default();
            let named = named.into_iter().filter_map(|id| {
                let program = BpfProgram::find(id).ok()??;
                Some((Tag::parse(&program.name().ok()?)?, Some(program)))
            });
            let filters = socket.filters(hook)?;
            let filters = filters.iter().filter_map(|filter| {
                let theirs = Tag(filter.handle);
                let program = || BpfProgram::find(filter.program?).ok().flatten();
                is_ours(filter, theirs).then(|| (theirs, program()))
            });
            for (theirs, program) in named.chain(filters) {
                let known = |it: &ForeignProgram| it.tag == theirs && it.interface == link.name;
                if theirs != tag && !found.iter().any(known) {
                    found.push(ForeignProgram {
                        tag: theirs,
                        interface: link.name.clone(),
                        program,
                    });
                }
            }
        }
    }
    Ok(found)
}

/// Detaches the programs with this tag or with an id in `previous_ids` from all interfaces, and
/// removes the empty `clsact` qdiscs that were added for them.
///
/// # Errors
/// Detaching failed on an interface. The others are still processed.
pub(super) fn sweep(socket: &mut NetlinkSocket, tag: Tag, previous_ids: &[u32]) -> io::Result<()> {
    let mut result = Ok(());
    for link in socket.links()? {
        if let Err(error) = detach(socket, tag, previous_ids, link.index) {
            result = Err(io::Error::new(error.kind(), format!("{}: {error}", link.name)));
        }
    }
    result
}

fn detach(
    socket: &mut NetlinkSocket,
    tag: Tag,
    previous_ids: &[u32],
    index: u32,
) -> io::Result<()> {
    detach_tcx(tag, previous_ids, index)?;
    detach_filters(socket, tag, index)
}

fn detach_tcx(tag: Tag, previous_ids: &[u32], index: u32) -> io::Result<()> {
    for direction in BpfDirection::BOTH {
        // The query fails on kernels without tcx.
        let present = bpf::attached(index, direction).unwrap_or_default();
        if let Some(program) = named(&present, tag)? {
            program.detach(index, direction)?;
        }
        for id in previous_ids.iter().filter(|id| present.contains(id)) {
            bpf::detach_by_id(index, direction, *id)?;
        }
    }
    Ok(())
}

fn detach_filters(socket: &mut NetlinkSocket, tag: Tag, index: u32) -> io::Result<()> {
    let hooks = [false, true].map(|egress| Hook { index, egress });
    let mut added_by_us = false;
    let mut others = false;
    for hook in hooks {
        for filter in socket.filters(hook)? {
            if is_ours(&filter, tag) {
                added_by_us |= filter.name == FILTER_NAME_OWN_QDISC;
                socket.delete_filter(hook, filter.priority, filter.handle)?;
            } else {
                others = true;
            }
        }
    }
    if added_by_us && !others {
        socket.delete_clsact(index)?;
    }
    Ok(())
}
