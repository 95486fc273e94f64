//! The runtime directory (`/run/latido`): state that survives an engine restart, but not a reboot.
//!
//! | file | content |
//! |---|---|
//! | `lock` | held by the running engine: one daemon for each directory |
//! | `control.sock` | the socket for `latido` commands |
//! | `memory` | the core's memory ([`MemoryFile`]) |
//! | `vouch` | deadlines that survive SIGKILL ([`SharedDeadlines`]) |
//! | `supervisor` | process and start time of the engine's supervisor ([`supervisor`]) |
//! | `not-stopped` | what the last engine left running ([`not_stopped`]) |
//! | `uncopied-GROUP` | which files a group's last stop left behind |
//! | `generation-GROUP` | the generation record of a group's files |
//! | `addresses` | what the supervisor removes when the engine cannot be restarted |
//! | `services` | what the supervisor kills when a lease expires and the engine hangs |
//! | `last-good.toml`, `last-good.keys` | the active configuration |
//! | `leftover.toml` | running resources that are no longer configured, until stopped |
//! | `renamed` | groups renamed by the last reload |
//! | `output` | the tail of services' output after their scripts have exited |
//! | `agents` | OCF agent attributes and group locations |
//! | `gaps` | how long the peers were silent between two heartbeats ([`Gaps`]) |
mod adoption;
mod gaps;
pub mod last_good;
mod memory;
mod notes;
mod other_daemons;
mod services;

pub use adoption::{Adoption, OFFER_LASTS};
pub use gaps::Gaps;
pub use memory::{MEMORY_FILE_MAX, MemoryFile};
pub use notes::{not_stopped, supervisor};
pub use notes::{take_uncopied, uncopied_file};
pub use other_daemons::{RunningDaemon, occupied, others, rival, running};
pub use services::{NotedService, ProcessOwner, noted_services};

use latido_api::socket_path;
use latido_core::id::Incarnation;
use latido_platform::clock;
use latido_platform::mapped_words::MappedWords;
use rustix::fs::{FlockOperation, Mode, OFlags};
use rustix::rand::{GetRandomFlags, getrandom};
use std::net::IpAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fmt, io};

/// The default runtime directory.
pub const DEFAULT_DIR: &str = "/run/latido";

pub use latido_config::node_name::STATE_DIR;

/// The lock that `pair`, `adopt` and `apply` hold on each machine while they change it.
pub const AGENT_LOCK: &str = "/run/latido-agent.lock";

/// In the state directory: while it exists, the peer may be running the old daemon.
pub const AWAITING_PEER: &str = "awaiting-peer";
/// In the state directory: the groups that a replacement node has not run yet, one on each line.
/// `latido pair` writes it.
pub const REPLACEMENT_FILE: &str = "replacement";
/// In the runtime directory: a link to the program that the engine is to run after SIGUSR2.
pub const NEXT_PROGRAM: &str = "next-program";

/// How long to wait for an exiting engine to release the lock.
const LOCK_TIMEOUT: Duration = Duration::from_millis(300);

/// The identifier of a boot: [`clock::boot`], as a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BootId(pub [u8; 16]);

impl BootId {
    /// The id of the current boot.
    ///
    /// # Errors
    /// `/proc` is not mounted, or the boot ID is malformed.
    pub fn current() -> Result<BootId, RunDirError> {
        let path = Path::new(clock::BOOT_ID);
        let text = clock::boot().map_err(|error| RunDirError::new(path, error, "mount /proc"))?;
        BootId::parse(&text).ok_or_else(|| {
            let error = io::Error::new(io::ErrorKind::InvalidData, "not a boot id");
            RunDirError::new(path, error, "mount the real /proc")
        })
    }

    fn parse(text: &str) -> Option<BootId> {
        let hex: Vec<u8> = text.trim().bytes().filter(|byte| *byte != b'-').collect();
        let hex = std::str::from_utf8(&hex).ok()?;
        u128::from_str_radix(hex, 16)
            .ok()
            .filter(|_| hex.len() == 32)
            .map(|value| BootId(value.to_be_bytes()))
    }
}

/// An error in accessing the runtime directory. Nothing was started.
#[derive(Debug)]
pub struct RunDirError {
    path: PathBuf,
    error: io::Error,
    fix: String,
}

impl RunDirError {
    fn new(path: &Path, error: io::Error, fix: impl Into<String>) -> RunDirError {
        let fix = match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                "the file system is full: free some space (`df`), or choose another directory \
                 with --runtime-dir"
                    .to_owned()
            }
            _ => fix.into(),
        };
        RunDirError { path: path.to_owned(), error, fix }
    }

    /// Whether another daemon is using the directory.
    pub fn busy(&self) -> bool {
        self.error.kind() == io::ErrorKind::WouldBlock
    }
}

impl fmt::Display for RunDirError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.busy() {
            let path = self.path.parent().unwrap_or(&self.path).display();
            return write!(f, "another latido is using {path}: {}", self.fix);
        }
        write!(f, "{}: {}: {}", self.path.display(), self.error, self.fix)
    }
}

impl std::error::Error for RunDirError {}

/// A runtime directory that this process has locked exclusively.
#[derive(Debug)]
pub struct RuntimeDir {
    path: PathBuf,
    boot: BootId,
    // The lock is released with the descriptor, however the process exits.
    _lock: rustix::fd::OwnedFd,
}

impl RuntimeDir {
    /// Creates the directory (mode 0755) if needed, and locks it.
    ///
    /// # Errors
    /// It cannot be created or written, or another daemon holds it ([`RunDirError::busy`]).
    pub fn open(path: &Path) -> Result<RuntimeDir, RunDirError> {
        let fix = "run as root, or choose a writable directory with --runtime-dir";
        std::fs::DirBuilder::new()
            .recursive(true)
            .mode(0o755)
            .create(path)
            .map_err(|error| RunDirError::new(path, error, fix))?;
        let lock_path = path.join("lock");
        let lock = create(&lock_path).map_err(|error| RunDirError::new(&lock_path, error, fix))?;
        lock_within(&lock, LOCK_TIMEOUT).map_err(|error| {
            let fix = "stop it first (`latido stop`), or give this one its own --runtime-dir";
            RunDirError::new(&lock_path, error, fix)
        })?;
        Ok(RuntimeDir { path: path.to_owned(), boot: BootId::current()?, _lock: lock })
    }

    /// Returns a handle for another thread that shares the directory and its lock.
    ///
    /// # Errors
    /// The descriptor cannot be duplicated.
    pub fn share(&self) -> io::Result<RuntimeDir> {
        let lock = rustix::io::fcntl_dupfd_cloexec(&self._lock, 3)?;
        Ok(RuntimeDir { path: self.path.clone(), boot: self.boot, _lock: lock })
    }

    /// Recreates the directory and the lock file if they were removed. Returns whether they were
    /// recreated.
    ///
    /// # Errors
    /// Those of [`RuntimeDir::open`]; [`RunDirError::busy`]: another daemon has the lock.
    pub fn restore(&mut self) -> Result<bool, RunDirError> {
        let mine = rustix::fs::fstat(&self._lock);
        let there = rustix::fs::stat(self.path.join("lock"));
        if let (Ok(mine), Ok(there)) = (mine, there)
            && (mine.st_dev, mine.st_ino) == (there.st_dev, there.st_ino)
        {
            return Ok(false);
        }
        *self = RuntimeDir::open(&self.path)?;
        Ok(true)
    }

    /// The directory's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of the control socket.
    pub fn socket(&self) -> PathBuf {
        socket_path(&self.path)
    }

    /// Opens the memory file. Also returns the content saved by the previous engine of this boot,
    /// if any.
    ///
    /// # Errors
    /// The file cannot be created or read.
    pub fn memory(&self) -> Result<(MemoryFile, Option<Vec<u8>>), RunDirError> {
        let path = self.path.join("memory");
        create(&path)
            .and_then(|file| MemoryFile::open(file, self.boot))
            .map_err(|error| RunDirError::new(&path, error, "make the runtime directory writable"))
    }

    /// Opens the shared deadlines, and clears them if they are from another boot.
    ///
    /// # Errors
    /// The file cannot be created or mapped.
    pub fn vouch(&self) -> Result<SharedDeadlines, RunDirError> {
        let path = self.path.join("vouch");
        create(&path)
            .and_then(|file| SharedDeadlines::open(&file, self.boot))
            .map_err(|error| RunDirError::new(&path, error, "make the runtime directory writable"))
    }

    /// Saves the addresses of all groups, for [`noted_addresses`]. Not for the real-time loop.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn note_addresses(&self, addresses: &[NotedAddress]) -> Result<(), RunDirError> {
        let file = notes::note(&self.path, "addresses");
        let text: String = addresses
            .iter()
            .map(|noted| {
                format!("{} {}\n", noted.address, noted.interface.as_deref().unwrap_or("-"))
            })
            .collect();
        if file.load().is_some_and(|noted| noted == text) {
            return Ok(());
        }
        file.write(&text).map_err(|error| {
            RunDirError::new(file.path(), error, "make the runtime directory writable")
        })
    }
}

/// An address that belongs to a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotedAddress {
    /// The address.
    pub address: IpAddr,
    /// The configured interface. If `None`, all interfaces are searched for the address.
    pub interface: Option<String>,
}

/// The addresses saved by the last engine in this directory, if any.
pub fn noted_addresses(dir: &Path) -> Vec<NotedAddress> {
    let text = notes::note(dir, "addresses").load().unwrap_or_default();
    text.lines()
        .filter_map(|line| {
            let (address, interface) = line.split_once(' ')?;
            let interface = (interface != "-").then(|| interface.to_owned());
            Some(NotedAddress { address: address.parse().ok()?, interface })
        })
        .collect()
}

/// Whether an engine currently holds the directory's lock.
pub fn is_locked(dir: &Path) -> bool {
    let flags = OFlags::RDONLY | OFlags::CLOEXEC;
    let Ok(file) = rustix::fs::open(dir.join("lock"), flags, Mode::empty()) else { return false };
    rustix::fs::flock(&file, FlockOperation::NonBlockingLockShared).is_err()
}

/// Generates a random incarnation; never 0, which means "none".
///
/// # Errors
/// `getrandom(2)` fails.
pub fn draw_incarnation() -> io::Result<Incarnation> {
    loop {
        let mut bytes = [0u8; 8];
        let drawn = getrandom(&mut bytes, GetRandomFlags::empty())?;
        let number = u64::from_le_bytes(bytes);
        if drawn == bytes.len() && number != 0 {
            return Ok(Incarnation(number));
        }
    }
}

/// 32 memory-mapped words that outlive the engine, even if it is killed. A store takes one
/// instruction.
#[derive(Debug)]
pub struct SharedDeadlines {
    words: MappedWords,
}

impl SharedDeadlines {
    /// The number of words.
    pub const WORDS: usize = 32;
    /// Header size in words; it holds the boot id.
    const HEADER: usize = 2;

    fn open(file: &rustix::fd::OwnedFd, boot: BootId) -> io::Result<SharedDeadlines> {
        let words = MappedWords::map(file, Self::HEADER + Self::WORDS)?;
        let boot = u128::from_be_bytes(boot.0);
        let halves = [boot as u64, (boot >> 64) as u64];
        if [words.get(0), words.get(1)] != halves {
            // Write the boot id last, so that an interrupted clearing is repeated next time.
            words.set(0, 0);
            words.set(1, 0);
            (Self::HEADER..Self::HEADER + Self::WORDS).for_each(|index| words.set(index, 0));
            words.set(1, halves[1]);
            words.set(0, halves[0]);
        }
        Ok(SharedDeadlines { words })
    }

    /// Opens the deadlines in this runtime directory; `None` if there are none from this boot.
    pub fn of(dir: &Path) -> Option<SharedDeadlines> {
        let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::NOFOLLOW;
        let file = rustix::fs::open(dir.join("vouch"), flags, Mode::empty()).ok()?;
        let boot = u128::from_be_bytes(BootId::current().ok()?.0);
        let words = MappedWords::map(&file, Self::HEADER + Self::WORDS).ok()?;
        let same = [words.get(0), words.get(1)] == [boot as u64, (boot >> 64) as u64];
        same.then_some(SharedDeadlines { words })
    }

    /// Returns the word at `index`, or 0 if `index` is [`SharedDeadlines::WORDS`] or more.
    pub fn get(&self, index: usize) -> u64 {
        if index < Self::WORDS { self.words.get(Self::HEADER + index) } else { 0 }
    }

    /// Stores a word; an `index` of [`SharedDeadlines::WORDS`] or more is ignored.
    pub fn set(&self, index: usize, value: u64) {
        if index < Self::WORDS {
            self.words.set(Self::HEADER + index, value);
        }
    }
}

fn create(path: &Path) -> io::Result<rustix::fd::OwnedFd> {
    // Use NOFOLLOW, because another user with write access to the directory could plant a symlink.
    let flags = OFlags::RDWR | OFlags::CREATE | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    Ok(rustix::fs::open(path, flags, Mode::RUSR | Mode::WUSR)?)
}

fn lock_within(file: &rustix::fd::OwnedFd, timeout: Duration) -> io::Result<()> {
    let until = Instant::now() + timeout;
    loop {
        match rustix::fs::flock(file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => return Ok(()),
            // Retry: a just-killed engine, or its half-started child, may still hold the lock.
            Err(rustix::io::Errno::WOULDBLOCK) if Instant::now() < until => {
                std::thread::sleep(Duration::from_millis(2));
            }
            Err(error) => return Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests;
