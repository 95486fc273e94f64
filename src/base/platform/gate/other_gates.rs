//! Gates of other runtime directories.
//!
//! A gate stays in the kernel and closes when its daemon dies. A second daemon that was started
//! manually and killed would thus silence the real service's addresses permanently. Every daemon
//! therefore removes orphaned gates. The kernel shows whether a daemon has exited;
//! the deadline does not, because it is always expired on a node that owns nothing.
use super::{AUDIT, GROUPS_MAP, Tag, attach, key};
use crate::netlink::NetlinkSocket;
use crate::other_daemons;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Instant;

/// The result of a scan for other gates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Others {
    /// Orphaned gates that were removed, as `INTERFACE (NAME)`.
    pub removed: Vec<String>,
    /// Running daemons whose gates can silence our addresses.
    pub in_the_way: Vec<RivalDaemon>,
}

/// A running daemon that shares one of our addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RivalDaemon {
    /// The address.
    pub address: IpAddr,
    /// The daemon's PID, if it is visible to this process.
    pub pid: Option<u32>,
    /// The daemon's runtime directory, if known.
    pub dir: Option<PathBuf>,
}

/// Removes orphaned gates of other runtime directories, and reports the remaining ones that cover
/// any of `addresses`.
///
/// # Errors
/// A netlink or bpf(2) call fails.
pub fn look_after_others(tag: Tag, addresses: &[IpAddr]) -> io::Result<Others> {
    let mut socket = NetlinkSocket::open()?;
    let mut others = Others::default();
    let strangers = attach::strangers(&mut socket, tag)?;
    let mut seen: Vec<Tag> = Vec::new();
    for gate in &strangers {
        let theirs = gate.tag;
        if seen.contains(&theirs) {
            continue;
        }
        seen.push(theirs);
        if !other_daemons::is_there(theirs) {
            attach::sweep(&mut socket, theirs, &[])?;
            let places = strangers.iter().filter(|it| it.tag == theirs);
            let places = places.map(|it| format!("{} ({theirs})", it.interface));
            others.removed.extend(places);
            continue;
        }
        let Some(address) = shared(gate, addresses)? else { continue };
        let dirs = other_daemons::directories();
        others.in_the_way.push(RivalDaemon {
            address,
            pid: other_daemons::of(theirs).and_then(|process| process.pid),
            dir: dirs.into_iter().find(|dir| Tag::of_directory(dir) == theirs),
        });
    }
    Ok(others)
}

/// The first of `addresses` that the other gate covers, if that gate can be inspected.
fn shared(gate: &attach::ForeignProgram, addresses: &[IpAddr]) -> io::Result<Option<IpAddr>> {
    let maps = gate.program.as_ref().and_then(|program| program.maps().ok());
    for map in maps.unwrap_or_default() {
        if map.name()? != GROUPS_MAP {
            continue;
        }
        for address in addresses {
            if map.get(&key(*address))?.is_some() {
                return Ok(Some(*address));
            }
        }
    }
    Ok(None)
}

type OthersFn = Box<dyn Fn(Others) + Send + Sync>;

/// Periodically scans for the gates of other runtime directories.
pub(super) struct GateScanner {
    tag: Tag,
    addresses: Vec<IpAddr>,
    report: OnceLock<OthersFn>,
    /// The time of the last scan, and the conflicts it found.
    last: Mutex<(Option<Instant>, Vec<RivalDaemon>)>,
}

impl GateScanner {
    pub(super) fn new(tag: Tag, groups: &[Vec<IpAddr>]) -> GateScanner {
        let addresses = groups.iter().flatten().copied().collect();
        GateScanner { tag, addresses, report: OnceLock::new(), last: Mutex::default() }
    }

    pub(super) fn begin(&self, report: OthersFn) {
        // Only the first callback is kept.
        let _ = self.report.set(report);
    }

    /// Scans if a scan is due.
    pub(super) fn scan_if_due(&self) {
        let Some(report) = self.report.get() else { return };
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if last.0.is_some_and(|at| at.elapsed() < AUDIT) {
            return;
        }
        match look_after_others(self.tag, &self.addresses) {
            Ok(others) => {
                let changed = last.1 != others.in_the_way;
                *last = (Some(Instant::now()), others.in_the_way.clone());
                if changed || !others.removed.is_empty() {
                    report(others);
                }
            }
            Err(error) => {
                last.0 = Some(Instant::now());
                log::warn!("lease gate: cannot list other daemons' gates: {error}");
            }
        }
    }
}
