//! Ingress and egress programs on an interface: `clsact` and its `bpf` filters (tc-bpf(8)).
//!
//! These filters are used on kernels without tcx (before Linux 6.6). A filter belongs to the
//! interface and outlives the process that added it.
use super::codec::{NetlinkRequest, attributes, text, u32_at};
use super::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NetlinkResult, NetlinkSocket};
use latido_messages::{Message, msg};
use rustix::fd::{AsFd, AsRawFd};
use rustix::io::Errno;

const RTM_NEWQDISC: u16 = 36;
const RTM_DELQDISC: u16 = 37;
const RTM_NEWTFILTER: u16 = 44;
const RTM_DELTFILTER: u16 = 45;
const RTM_GETTFILTER: u16 = 46;
const TCA_KIND: u16 = 1;
const TCA_OPTIONS: u16 = 2;
const TCA_BPF_FD: u16 = 6;
const TCA_BPF_NAME: u16 = 7;
const TCA_BPF_FLAGS: u16 = 8;
const TCA_BPF_ID: u16 = 11;
const TCA_BPF_FLAG_ACT_DIRECT: u32 = 1;
const TC_H_CLSACT: u32 = 0xffff_fff1;
const CLSACT_HANDLE: u32 = 0xffff_0000;
const ETH_P_ALL: u16 = 3;
/// The size of `struct tcmsg`.
const TCMSG: usize = 20;

/// The ingress or egress hook of an interface's `clsact` qdisc.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hook {
    /// Index of the interface.
    pub index: u32,
    /// True for egress, false for ingress.
    pub egress: bool,
}

/// A filter on a [`Hook`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TcFilter {
    /// The priority. Filters with lower values run first.
    pub priority: u16,
    /// Whether the filter applies to all protocols.
    pub all_protocols: bool,
    /// The classifier type, such as `bpf` or `flower`.
    pub kind: String,
    /// Identifies the filter among those of the same priority.
    pub handle: u32,
    /// The program's name in the filter.
    pub name: String,
    /// The program's id.
    pub program: Option<u32>,
}

impl Hook {
    fn parent(self) -> u32 {
        if self.egress { 0xffff_fff3 } else { 0xffff_fff2 }
    }

    fn name(self) -> Message {
        msg!(
            netlink_hook,
            direction = if self.egress { "egress" } else { "ingress" },
            index = self.index
        )
    }
}

impl NetlinkSocket {
    /// Adds a `clsact` qdisc to an interface. Returns false if the interface already has one.
    ///
    /// # Errors
    /// For example `NOENT` or `NOTSUP` without `CONFIG_NET_SCH_INGRESS`.
    pub fn add_clsact(&mut self, index: u32) -> NetlinkResult<bool> {
        let flags = NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL;
        let mut request = NetlinkRequest::new(RTM_NEWQDISC, flags);
        request.put(&header(index, CLSACT_HANDLE, TC_H_CLSACT, 0));
        request.text(TCA_KIND, "clsact");
        match self.exchange(&mut request, |_, _| ()) {
            Ok(_) => Ok(true),
            Err(failure) if failure.errno == Errno::EXIST => Ok(false),
            Err(failure) => Err(failure.of(msg!(netlink_add_clsact, index))),
        }
    }

    /// Removes an interface's `clsact` and all its filters.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_clsact(&mut self, index: u32) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_DELQDISC, NLM_F_ACK);
        request.put(&header(index, CLSACT_HANDLE, TC_H_CLSACT, 0));
        request.text(TCA_KIND, "clsact");
        self.command(request, || msg!(netlink_remove_clsact, index))
    }

    /// The filters on a hook in execution order. Empty if the interface has no `clsact`.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn filters(&mut self, hook: Hook) -> NetlinkResult<Vec<TcFilter>> {
        let what = || msg!(netlink_list_filters);
        let header = header(hook.index, 0, hook.parent(), 0);
        let mut found = match self.dump(RTM_GETTFILTER, &header, what, parse) {
            Err(error) if matches!(error.errno(), Errno::INVAL | Errno::NODEV) => Vec::new(),
            found => found?,
        };
        // The dump has a header entry with handle 0 for each priority.
        found.retain(|filter| filter.handle != 0);
        Ok(found)
    }

    /// Attaches a program to a hook, atomically replacing any with this priority and handle.
    ///
    /// # Errors
    /// For example `INVAL` or `NOENT` if the priority is taken by another kind of filter.
    pub fn put_filter(
        &mut self,
        hook: Hook,
        (priority, handle): (u16, u32),
        name: &str,
        program: impl AsFd,
    ) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_NEWTFILTER, NLM_F_ACK | NLM_F_CREATE);
        request.put(&header(hook.index, handle, hook.parent(), info(priority)));
        request.text(TCA_KIND, "bpf");
        let options = request.nest(TCA_OPTIONS);
        request.number(TCA_BPF_FD, program.as_fd().as_raw_fd() as u32); // never negative
        request.text(TCA_BPF_NAME, name);
        request.number(TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
        request.end(options);
        self.command(request, || msg!(netlink_attach, hook = hook.name()))
    }

    /// Removes a `bpf` filter. A missing filter is not an error.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_filter(&mut self, hook: Hook, priority: u16, handle: u32) -> NetlinkResult<()> {
        let mut request = NetlinkRequest::new(RTM_DELTFILTER, NLM_F_ACK);
        request.put(&header(hook.index, handle, hook.parent(), info(priority)));
        request.text(TCA_KIND, "bpf");
        match self.exchange(&mut request, |_, _| ()) {
            Err(failure) if !matches!(failure.errno, Errno::NOENT | Errno::NODEV) => {
                Err(failure.of(msg!(netlink_detach, hook = hook.name())))
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }
}

/// `tcm_info` of a filter for all protocols.
fn info(priority: u16) -> u32 {
    u32::from(priority) << 16 | u32::from(ETH_P_ALL.to_be())
}

/// A `struct tcmsg`.
fn header(index: u32, handle: u32, parent: u32, info: u32) -> [u8; TCMSG] {
    let mut bytes = [0; TCMSG];
    bytes[4..8].copy_from_slice(&index.to_ne_bytes());
    bytes[8..12].copy_from_slice(&handle.to_ne_bytes());
    bytes[12..16].copy_from_slice(&parent.to_ne_bytes());
    bytes[16..20].copy_from_slice(&info.to_ne_bytes());
    bytes
}

fn parse(kind: u16, payload: &[u8]) -> Option<TcFilter> {
    if kind != RTM_NEWTFILTER {
        return None;
    }
    let info = u32_at(payload, 16)?;
    let mut filter = TcFilter {
        priority: (info >> 16) as u16, // the upper half
        all_protocols: info as u16 == ETH_P_ALL.to_be(),
        kind: String::new(),
        handle: u32_at(payload, 8)?,
        name: String::new(),
        program: None,
    };
    for (kind, value) in attributes(payload.get(TCMSG..)?) {
        match kind {
            TCA_KIND => filter.kind = text(value),
            TCA_OPTIONS if filter.kind == "bpf" => {
                for (kind, value) in attributes(value) {
                    match kind {
                        TCA_BPF_NAME => filter.name = text(value),
                        TCA_BPF_ID => filter.program = u32_at(value, 0),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    Some(filter)
}
