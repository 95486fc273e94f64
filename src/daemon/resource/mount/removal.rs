//! Unmounting of a file system and its submounts, and termination of the processes that use them.
use super::holders::{self, MountHolder};
use super::{MountTarget, RESERVE, share};
use latido_config::VOLUMES_RUN_DIR;
use latido_driver::{ActionDeadline, NativeResult};
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::fs_freeze;
use latido_platform::mount_table::{MountTable, Mounted};
use latido_platform::namespace::in_mounts_of;
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;
use std::time::{Duration, Instant};

/// Time allowed for processes to exit after SIGTERM.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
/// Back-off between attempts.
const PAUSES: Backoff = Backoff::millis(5, 250);

/// An unmount in progress.
pub(super) struct Removal<'a> {
    place: MountTarget<'a>,
    /// The disk, all of whose mounts must be removed because another node may own it next.
    disk: Option<Mounted>,
    /// When the remaining processes are killed.
    kill: Instant,
    end: Instant,
    asked: BTreeSet<i32>,
    killed: BTreeSet<i32>,
}

impl<'a> Removal<'a> {
    pub(super) fn new(
        place: MountTarget<'a>,
        disk: Option<Mounted>,
        limit: ActionDeadline,
    ) -> Removal<'a> {
        let (now, left) = (Instant::now(), limit.left());
        let (kill, end) = (now + GRACE_PERIOD.min(left / 2), now + left - RESERVE.min(left / 4));
        Removal { place, disk, kill, end, asked: BTreeSet::new(), killed: BTreeSet::new() }
    }

    pub(super) fn run(mut self) -> NativeResult {
        let mut pause = PAUSES.first;
        let is_silent = self.is_silent_share()?;
        self.thaw()?;
        loop {
            let mut table = MountTable::read()?;
            let mut mounts = self.mounts(&table);
            let mut space = None;
            if mounts.is_empty() {
                // A container can also hold the disk, in a mount visible only to its processes.
                let Some(disk) = &self.disk else { return Ok(()) };
                let is_it = |one: &Mounted| one.is_same_disk(disk);
                let Some((pid, other)) = holders::elsewhere(is_it) else { return Ok(()) };
                (table, space) = (other, Some(pid));
                mounts = table.with_all_above(is_it);
            }
            let holders = match unmount_one(&mounts, &table, space, is_silent) {
                Ok(()) => continue,
                Err(Errno::BUSY) => holders::of(&mounts),
                // The mount or its namespace has just disappeared.
                Err(Errno::INVAL | Errno::NOENT) => Vec::new(),
                Err(errno) => {
                    let there = self.place.directory.display();
                    let error = std::io::Error::from(errno);
                    return Err(msg!(mount_not_unmounted, there, error));
                }
            };
            if Instant::now() >= self.end {
                return Err(stays_busy(&self.place.directory, &holders));
            }
            self.end_holders(&holders);
            std::thread::sleep(pause);
            pause = PAUSES.after(pause);
        }
    }

    /// Ends a forgotten `fsfreeze` of the group's disk. Its writers could not be killed, and it
    /// would stay in use after the unmount.
    fn thaw(&self) -> NativeResult {
        let table = MountTable::read()?;
        let is_volume = Path::new(&self.place.wanted.device).starts_with(VOLUMES_RUN_DIR);
        if let Some(one) = self.place.find(&table).filter(|_| is_volume || self.disk.is_some())
            && !share::is_share(one)
            && File::open(&one.directory).and_then(|root| fs_freeze::thaw(&root)).is_ok()
        {
            println!("{} was frozen by `fsfreeze`: thawed it", one.directory.display());
        }
        Ok(())
    }

    /// Whether it is a network share whose server does not respond before the `kill` deadline.
    fn is_silent_share(&self) -> Result<bool, Message> {
        let table = MountTable::read()?;
        let Some(one) = self.place.find(&table).filter(|one| share::is_share(one)) else {
            return Ok(false);
        };
        let timeout = self.kill.saturating_duration_since(Instant::now());
        let is_silent = !share::answers(&one.directory, timeout);
        if is_silent {
            println!("{} is not responding: discarding unwritten data", one.source);
        }
        Ok(is_silent)
    }

    /// The mounts to remove.
    fn mounts<'t>(&self, table: &'t MountTable) -> Vec<&'t Mounted> {
        let of_disk = |one: &Mounted| self.disk.as_ref().is_some_and(|disk| disk.is_same_disk(one));
        table.with_all_above(|one| of_disk(one) || self.place.is_it(one, table))
    }

    /// Logs the processes that keep the mount busy, sends them SIGTERM, and kills them after the
    /// timeout.
    fn end_holders(&mut self, holders: &[MountHolder]) {
        let kill = Instant::now() >= self.kill;
        let (signal, known, what) = match kill {
            true => (Signal::KILL, &mut self.killed, "killed"),
            false => (Signal::TERM, &mut self.asked, "sent SIGTERM"),
        };
        let new = |holder: &&MountHolder| !holder.spared && known.insert(holder.pid);
        let new: Vec<&MountHolder> = holders.iter().filter(new).collect();
        if !new.is_empty() {
            println!("{} is busy; {what}: {}", self.place.directory.display(), list(&new));
        }
        new.iter().for_each(|holder| holder.signal(signal));
    }
}

fn list(holders: &[&MountHolder]) -> Message {
    const NAMED: usize = 8;
    let mut names: Vec<Message> = holders.iter().take(NAMED).map(|one| one.message()).collect();
    if holders.len() > NAMED {
        names.push(msg!(mount_more_holders, count = holders.len() - NAMED));
    }
    Message::join(names, ", ")
}

/// Unmounts one of `mounts` that has no submounts, in the namespace of process `space` or else in
/// ours.
fn unmount_one(
    mounts: &[&Mounted],
    table: &MountTable,
    space: Option<i32>,
    is_silent: bool,
) -> Result<(), Errno> {
    let unmount_last = || {
        // Pick a mount that is topmost on its directory, because unmounting goes by path.
        let is_there = |one: &&&Mounted| {
            table.is_bare(one) && holders::mount_of(&one.directory).is_none_or(|id| id == one.id)
        };
        let one = mounts.iter().rev().find(is_there).ok_or(Errno::INVAL)?;
        match is_silent && share::is_share(one) {
            true => share::unmount_by_force(&one.directory)?,
            false => unmount(&one.directory, UnmountFlags::NOFOLLOW)?,
        }
        println!("unmounted {}", one.directory.display());
        Ok(())
    };
    match space {
        None => unmount_last(),
        Some(pid) => in_mounts_of(pid, unmount_last).unwrap_or(Err(Errno::NOENT)),
    }
}

fn stays_busy(directory: &Path, holders: &[MountHolder]) -> Message {
    let there = directory.display();
    let all: Vec<&MountHolder> = holders.iter().collect();
    if holders.is_empty() {
        return msg!(mount_busy_unknown, there);
    }
    let why = match holders.iter().all(|holder| holder.spared) {
        true => msg!(mount_holders_spared),
        false => msg!(mount_holders_stay),
    };
    msg!(mount_busy, there, holders = list(&all), why)
}
