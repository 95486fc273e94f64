//! Attachment of the gate's programs to every Ethernet-like interface, beside the programs of
//! others.
//!
//! Two ways, of which neither needs a process or a file to hold the program. *tcx* (Linux 6.6):
//! a list of programs on each side of an interface; ours is put first. *clsact* before that: a
//! `bpf` filter with a handle of its own, as the first one if the place is free. A `clsact` that
//! we had to add is named so in our filter, and goes again when nothing else is in it.
//!
//! Ports of a bridge, bond or Open vSwitch are left alone: what is for this machine passes the
//! master as well, and what a bridge only carries for others is not our business.
use crate::bpf::{self, BpfDirection, BpfProgram};
use crate::netlink::{Hook, Interface, NetlinkSocket, TcFilter};
use latido_messages::{Message, msg};
use rustix::thread::CapabilitySet;
use std::{fmt, io};

/// Names of our filter in a `clsact` that was there, and in one that we added.
const GUEST: &str = "latido";
const OWNER: &str = "latido+clsact";
/// What our programs' names begin with.
const PREFIX: &str = "latido_";
/// Where a place for our filter is looked for.
const PRIORITIES: std::ops::RangeInclusive<u16> = 1..=1000;

/// How programs are attached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AttachMethod {
    /// Linux 6.6 and newer.
    Tcx,
    /// Older kernels.
    Clsact,
}

impl AttachMethod {
    /// The best one that this kernel has. Which of the programs in a tcx list is ours takes
    /// CAP_SYS_ADMIN to find out; without it the filters of clsact do, which have names.
    pub(super) fn of_this_kernel() -> AttachMethod {
        const LOOPBACK: u32 = 1;
        let set = rustix::thread::capabilities(None).map(|sets| sets.effective);
        let may_look = set.is_ok_and(|set| set.contains(CapabilitySet::SYS_ADMIN));
        if may_look && bpf::attached(LOOPBACK, BpfDirection::Ingress).is_ok() {
            AttachMethod::Tcx
        } else {
            AttachMethod::Clsact
        }
    }
}

/// Tells the programs of one runtime directory from those of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag(u32);

impl Tag {
    /// The tag that belongs to a name; the same name always has the same one.
    pub fn of(name: &[u8]) -> Tag {
        // FNV-1a, 32 bits. Handles of filters are positive.
        let hash = name.iter().fold(0x811c_9dc5_u32, |hash, byte| {
            (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193)
        });
        Tag((hash & 0x7fff_ffff).max(1))
    }

    /// The tag of those who work on this (runtime) directory.
    pub fn of_directory(path: &std::path::Path) -> Tag {
        let path = path.canonicalize().unwrap_or_else(|_| path.to_path_buf());
        Tag::of(path.as_os_str().as_encoded_bytes())
    }

    /// The tag in a program's name.
    fn parse(name: &str) -> Option<Tag> {
        let digits = name.strip_prefix(PREFIX).filter(|digits| digits.len() == 8)?;
        u32::from_str_radix(digits, 16).ok().map(Tag)
    }

    /// The programs' name.
    pub(super) fn program_name(self) -> String {
        format!("{self}")
    }
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{:08x}", self.0)
    }
}

/// Puts the programs where they belong, and keeps them there.
pub(super) struct Attacher {
    pub(super) tag: Tag,
    pub(super) way: AttachMethod,
    pub(super) ingress: BpfProgram,
    pub(super) egress: BpfProgram,
    pub(super) socket: NetlinkSocket,
    /// Programs that a predecessor has noted ([`super::noted`]).
    pub(super) left: Vec<u32>,
}

impl Attacher {
    fn program(&self, direction: BpfDirection) -> &BpfProgram {
        match direction {
            BpfDirection::Ingress => &self.ingress,
            BpfDirection::Egress => &self.egress,
        }
    }

    /// Makes it so on all interfaces of this namespace; says what did not work, and where.
    pub(super) fn attach(&mut self) -> Vec<Message> {
        let links = match self.socket.links() {
            Ok(links) => links,
            Err(error) => return vec![error.to_string().into()],
        };
        let mut trouble = Vec::new();
        for link in &links {
            let done = if is_gated(link, &links) {
                self.attach_to(link.index)
            } else {
                take_off(&mut self.socket, self.tag, &self.left, link.index)
            };
            if let Err(error) = done
                && self.socket.link_by_index(link.index).is_ok_and(|link| link.is_some())
            {
                trouble.push(msg!(labelled, label = link.name, text = error));
            }
        }
        trouble
    }

    /// What a predecessor with other rights has put there by the other way goes: both would have to
    /// let a packet pass, and nobody renews the old one.
    fn attach_to(&mut self, index: u32) -> io::Result<()> {
        match self.way {
            AttachMethod::Tcx => {
                for direction in BpfDirection::BOTH {
                    self.attach_tcx(index, direction)?;
                }
                take_off_filters(&mut self.socket, self.tag, index)
            }
            AttachMethod::Clsact => {
                self.attach_clsact(index)?;
                take_off_tcx(self.tag, &self.left, index)
            }
        }
    }

    /// The numbers that are noted for a successor that is not permitted to look at programs.
    pub(super) fn to_note(&self) -> io::Result<Vec<u32>> {
        match self.way {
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
        let inherited = old.iter().flatten().any(|filter| filter.name == OWNER);
        let added = self.socket.add_clsact(index)?;
        if added {
            present = Default::default();
        }
        let name = if added || inherited { OWNER } else { GUEST };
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

/// Linux answers for its addresses on every interface, whichever they were given to.
fn is_gated(link: &Interface, all: &[Interface]) -> bool {
    let master = link.master.and_then(|index| all.iter().find(|other| other.index == index));
    // A routing domain (VRF) is the one master whose members are interfaces of their own.
    let port = master.is_some_and(|master| master.kind.as_deref() != Some("vrf"));
    link.mac.is_some() && !link.loopback && !port
}

fn is_ours(filter: &TcFilter, tag: Tag) -> bool {
    filter.kind == "bpf" && filter.handle == tag.0 && (filter.name == GUEST || filter.name == OWNER)
}

/// The first priority where a `bpf` filter for all protocols may stand. In one that holds such
/// filters already the newest runs first.
fn free_priority(filters: &[TcFilter]) -> io::Result<u16> {
    let fits = |priority: &u16| {
        let mut there = filters.iter().filter(|filter| filter.priority == *priority);
        there.all(|filter| filter.kind == "bpf" && filter.all_protocols)
    };
    let mut priorities = PRIORITIES;
    priorities.find(fits).ok_or_else(|| io::Error::other(msg!(gate_no_priority)))
}

/// The first of these programs that has the tag's name; none if we may not look at them.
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

/// A program that a predecessor with the same tag left on an interface of this namespace; none
/// without CAP_SYS_ADMIN.
///
/// # Errors
/// The kernel's.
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

/// What a gate of another runtime directory has on one interface.
pub(super) struct ForeignProgram {
    pub(super) tag: Tag,
    pub(super) interface: String,
    /// If it may be looked at.
    pub(super) program: Option<BpfProgram>,
}

/// Gates of other runtime directories; without CAP_SYS_ADMIN only those that are filters.
///
/// # Errors
/// The kernel's.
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

/// Takes everything with this tag off all interfaces of this namespace, the programs that were
/// noted as `left`, and the `clsact`s that were added for it and are empty now.
///
/// # Errors
/// The kernel's; the other interfaces are done all the same.
pub(super) fn sweep(socket: &mut NetlinkSocket, tag: Tag, left: &[u32]) -> io::Result<()> {
    let mut result = Ok(());
    for link in socket.links()? {
        if let Err(error) = take_off(socket, tag, left, link.index) {
            result = Err(io::Error::new(error.kind(), format!("{}: {error}", link.name)));
        }
    }
    result
}

fn take_off(socket: &mut NetlinkSocket, tag: Tag, left: &[u32], index: u32) -> io::Result<()> {
    take_off_tcx(tag, left, index)?;
    take_off_filters(socket, tag, index)
}

fn take_off_tcx(tag: Tag, left: &[u32], index: u32) -> io::Result<()> {
    for direction in BpfDirection::BOTH {
        // An older kernel has none.
        let present = bpf::attached(index, direction).unwrap_or_default();
        if let Some(program) = named(&present, tag)? {
            program.detach(index, direction)?;
        }
        for id in left.iter().filter(|id| present.contains(id)) {
            bpf::detach_by_id(index, direction, *id)?;
        }
    }
    Ok(())
}

fn take_off_filters(socket: &mut NetlinkSocket, tag: Tag, index: u32) -> io::Result<()> {
    let hooks = [false, true].map(|egress| Hook { index, egress });
    let mut added_by_us = false;
    let mut others = false;
    for hook in hooks {
        for filter in socket.filters(hook)? {
            if is_ours(&filter, tag) {
                added_by_us |= filter.name == OWNER;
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
