//! A minimal wrapper of bpf(2): the programs and maps that the lease gate needs.
//!
//! Each command takes a `union bpf_attr` (`linux/bpf.h`), built here by byte offset, with the field
//! names in a comment. Old kernels accept a longer union if the excess is zero.
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use rustix::mm::{MapFlags, ProtFlags, mmap, munmap};
use std::io;
use std::ptr::NonNull;
use std::sync::atomic::{AtomicU32, Ordering};

const MAP_CREATE: i32 = 0;
const MAP_LOOKUP: i32 = 1;
const MAP_UPDATE: i32 = 2;
const PROG_LOAD: i32 = 5;
const PROG_ATTACH: i32 = 8;
const PROG_DETACH: i32 = 9;
const PROG_TEST_RUN: i32 = 10;
const PROG_BY_ID: i32 = 13;
const MAP_BY_ID: i32 = 14;
const INFO: i32 = 15;
const PROG_QUERY: i32 = 16;

const TYPE_HASH: u32 = 1;
const TYPE_ARRAY: u32 = 2;
const FLAG_MMAPABLE: u32 = 1 << 10;
const TYPE_SCHED_CLS: u32 = 3;
const ATTACH_BEFORE: u32 = 1 << 3;
const ATTACH_AFTER: u32 = 1 << 4;
const ATTACH_BY_ID: u32 = 1 << 5;
const ATTACH_REPLACE: u32 = 1 << 2;
/// The kernel's limit on programs per interface and direction.
const QUERY_MAX: usize = 64;
/// The maximum number of maps listed for a program.
const MAPS_MAX: usize = 8;
/// The size of an object's name, including the terminating NUL.
const NAME: usize = 16;
/// The size of the buffer for the verifier's log.
const LOG: usize = 64 * 1024;

/// `union bpf_attr`.
struct BpfAttr([u64; 16]);

impl BpfAttr {
    fn new() -> Self {
        BpfAttr([0; 16])
    }

    fn bytes(&mut self, at: usize, value: &[u8]) {
        for (index, byte) in value.iter().enumerate() {
            let (word, shift) = ((at + index) / 8, (at + index) % 8);
            let mut bytes = self.0[word].to_ne_bytes();
            bytes[shift] = *byte;
            self.0[word] = u64::from_ne_bytes(bytes);
        }
    }

    fn number(mut self, at: usize, value: u32) -> Self {
        self.bytes(at, &value.to_ne_bytes());
        self
    }

    fn fd(self, at: usize, fd: impl AsFd) -> Self {
        self.number(at, fd.as_fd().as_raw_fd() as u32) // an open one is never negative
    }

    fn pointer<T>(mut self, at: usize, to: *const T) -> Self {
        self.bytes(at, &(to.expose_provenance() as u64).to_ne_bytes());
        self
    }

    /// Writes `name` at offset `at`, truncated to 15 bytes.
    fn name(mut self, at: usize, name: &str) -> Self {
        let name = name.as_bytes();
        self.bytes(at, &name[..name.len().min(NAME - 1)]);
        self
    }

    fn read(&self, at: usize) -> u32 {
        let bytes = self.0[at / 8].to_ne_bytes();
        let [a, b, c, d] = [0, 1, 2, 3].map(|index| bytes[at % 8 + index]);
        u32::from_ne_bytes([a, b, c, d])
    }
}

/// Calls bpf(2).
///
/// # Safety
/// Every pointer in `attributes` must be valid for what `command` reads and writes there.
#[allow(unsafe_code)]
unsafe fn bpf(command: i32, attributes: &mut BpfAttr) -> io::Result<i32> {
    loop {
        // SAFETY: the size passed is that of `attributes`; the caller guarantees its pointers.
        let result = unsafe {
            libc::syscall(
                libc::SYS_bpf,
                command,
                attributes.0.as_mut_ptr(),
                size_of_val(&attributes.0),
            )
        };
        if result >= 0 {
            return Ok(result as i32); // a descriptor or 0
        }
        let error = io::Error::last_os_error();
        // EAGAIN: the verifier was interrupted by a signal.
        if !matches!(error.raw_os_error(), Some(libc::EINTR | libc::EAGAIN)) {
            return Err(error);
        }
    }
}

/// Like [`bpf`], for commands that return a new descriptor.
///
/// # Safety
/// As [`bpf`].
#[allow(unsafe_code)]
unsafe fn bpf_open(command: i32, attributes: &mut BpfAttr) -> io::Result<OwnedFd> {
    // SAFETY: guaranteed by the caller.
    let fd = unsafe { bpf(command, attributes)? };
    // SAFETY: these commands return a new close-on-exec descriptor that has no other owner.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) })
}

/// A BPF map: a table shared between BPF programs and user space.
pub struct Map(OwnedFd);

impl Map {
    /// Creates a hash map with 16-byte keys and 32-bit values.
    ///
    /// # Errors
    /// `EPERM` without CAP_BPF or, before Linux 5.11, if the locked-memory limit is too low.
    pub fn hash(name: &str, entries: u32) -> io::Result<Map> {
        Self::create(TYPE_HASH, 16, 4, entries, 0, name)
    }

    /// An array with a single value of `bytes` bytes that can be memory-mapped.
    ///
    /// # Errors
    /// bpf(2) fails, with `EINVAL` before Linux 5.5.
    pub fn shared(name: &str, bytes: u32) -> io::Result<Map> {
        Self::create(TYPE_ARRAY, 4, bytes, 1, FLAG_MMAPABLE, name)
    }

    #[allow(unsafe_code)]
    fn create(
        kind: u32,
        key: u32,
        value: u32,
        entries: u32,
        flags: u32,
        name: &str,
    ) -> io::Result<Map> {
        // map_type, key_size, value_size, max_entries, map_flags, map_name
        let mut attributes = BpfAttr::new()
            .number(0, kind)
            .number(4, key)
            .number(8, value)
            .number(12, entries)
            .number(16, flags)
            .name(28, name);
        // SAFETY: the attributes contain no pointers.
        unsafe { bpf_open(MAP_CREATE, &mut attributes) }.map(Map)
    }

    #[allow(unsafe_code)]
    fn by_id(id: u32) -> io::Result<Map> {
        let mut attributes = BpfAttr::new().number(0, id);
        // SAFETY: the attributes contain no pointers.
        unsafe { bpf_open(MAP_BY_ID, &mut attributes) }.map(Map)
    }

    /// Sets the value of a key in a [`hash`](Self::hash).
    ///
    /// # Errors
    /// bpf(2) fails, with `E2BIG` if the map is full.
    #[allow(unsafe_code)]
    pub fn insert(&self, key: &[u8; 16], value: u32) -> io::Result<()> {
        self.check_sizes(key.len(), size_of_val(&value))?;
        // map_fd, key, value, flags
        let mut attributes =
            BpfAttr::new().fd(0, &self.0).pointer(8, key).pointer(16, &raw const value);
        // SAFETY: the map has 16-byte keys and 4-byte values, and `key` and `value` outlive the
        // call.
        unsafe { bpf(MAP_UPDATE, &mut attributes) }.map(|_| ())
    }

    /// The value of a key in a [`hash`](Self::hash).
    ///
    /// # Errors
    /// bpf(2) fails. A missing key is not an error.
    pub fn get(&self, key: &[u8; 16]) -> io::Result<Option<u32>> {
        let mut value = [0; 4];
        Ok(self.look_up(key, &mut value)?.then(|| u32::from_ne_bytes(value)))
    }

    /// Copies the value of a [`shared`](Self::shared) map.
    ///
    /// # Errors
    /// bpf(2) fails, or the value's size is not `N`.
    pub fn read<const N: usize>(&self) -> io::Result<[u8; N]> {
        let mut value = [0; N];
        self.look_up(&[0; 4], &mut value)?;
        Ok(value)
    }

    /// Fails unless keys and values have these sizes. Another program may have created the map.
    fn check_sizes(&self, key: usize, value: usize) -> io::Result<()> {
        let info = self.info()?;
        let fits = (info.word(8) as usize, info.word(12) as usize) == (key, value);
        if fits { Ok(()) } else { Err(io::ErrorKind::InvalidInput.into()) }
    }

    /// Copies the value of `key`, if present.
    #[allow(unsafe_code)]
    fn look_up(&self, key: &[u8], value: &mut [u8]) -> io::Result<bool> {
        self.check_sizes(key.len(), value.len())?;
        let mut attributes =
            BpfAttr::new().fd(0, &self.0).pointer(8, key.as_ptr()).pointer(16, value.as_mut_ptr());
        // SAFETY: `key` and `value` have the sizes that the map expects (checked above), and
        // outlive the call.
        match unsafe { bpf(MAP_LOOKUP, &mut attributes) } {
            Ok(_) => Ok(true),
            Err(error) if error.raw_os_error() == Some(libc::ENOENT) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// The program's name.
    ///
    /// # Errors
    /// bpf(2) fails.
    pub fn name(&self) -> io::Result<String> {
        Ok(self.info()?.text(24))
    }

    fn info(&self) -> io::Result<BpfInfo> {
        BpfInfo::of(self.0.as_fd(), None)
    }

    /// Maps a [`shared`](Self::shared) value of `words` 32-bit words into this process.
    ///
    /// # Errors
    /// mmap(2) fails.
    pub fn words(&self, words: usize) -> io::Result<SharedWords> {
        SharedWords::map(&self.0, words)
    }
}

impl AsFd for Map {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// The first 128 bytes of `struct bpf_prog_info` or `struct bpf_map_info`.
struct BpfInfo([u64; 16]);

impl BpfInfo {
    /// Queries a program or map. `maps` receives the ids of a program's maps.
    #[allow(unsafe_code)]
    fn of(fd: BorrowedFd<'_>, maps: Option<&mut [u32; MAPS_MAX]>) -> io::Result<BpfInfo> {
        let mut info = BpfAttr::new();
        if let Some(maps) = maps {
            // Set the fields `nr_map_ids` and `map_ids`.
            info = info.number(52, MAPS_MAX as u32).pointer(56, maps.as_mut_ptr());
        }
        let mut info = BpfInfo(info.0);
        // bpf_fd, info_len, info
        let mut attributes = BpfAttr::new()
            .fd(0, fd)
            .number(4, size_of_val(&info.0) as u32)
            .pointer(8, info.0.as_mut_ptr());
        // SAFETY: `info_len` is the size of `info`. Its only non-null pointer, `map_ids`, has room
        // for `nr_map_ids` entries.
        unsafe { bpf(INFO, &mut attributes)? };
        Ok(info)
    }

    fn word(&self, at: usize) -> u32 {
        BpfAttr(self.0).read(at)
    }

    fn text(&self, at: usize) -> String {
        let bytes: Vec<u8> = self.0.iter().flat_map(|word| word.to_ne_bytes()).collect();
        let name = bytes.get(at..at + NAME).unwrap_or_default();
        let end = name.iter().position(|byte| *byte == 0).unwrap_or(name.len());
        String::from_utf8_lossy(&name[..end]).into_owned()
    }
}

/// 32-bit words shared with a BPF program. A store takes one instruction and no system call.
pub struct SharedWords {
    start: NonNull<AtomicU32>,
    words: usize,
}

#[allow(unsafe_code)]
// SAFETY: the words are only accessed atomically.
unsafe impl Send for SharedWords {}
#[allow(unsafe_code)]
// SAFETY: the words are only accessed atomically.
unsafe impl Sync for SharedWords {}

impl SharedWords {
    #[allow(unsafe_code)]
    fn map(fd: &OwnedFd, words: usize) -> io::Result<SharedWords> {
        let protection = ProtFlags::READ | ProtFlags::WRITE;
        // SAFETY: this creates a new shared mapping at an address that the kernel chooses. The
        // kernel rejects a length that exceeds the map's size.
        let start =
            unsafe { mmap(std::ptr::null_mut(), words * 4, protection, MapFlags::SHARED, fd, 0)? };
        let start = NonNull::new(start.cast()).ok_or(io::ErrorKind::OutOfMemory)?;
        Ok(SharedWords { start, words })
    }

    /// Stores `value` at `index`. Does nothing if `index` is out of bounds.
    #[allow(unsafe_code)]
    pub fn set(&self, index: usize, value: u32) {
        if index < self.words {
            // SAFETY: `index` is in bounds, and the mapping is page-aligned and lives as long as
            // `self`.
            unsafe { self.start.add(index).as_ref() }.store(value, Ordering::Release);
        }
    }

    /// Returns the word at `index`, or 0 if out of bounds.
    #[allow(unsafe_code)]
    pub fn get(&self, index: usize) -> u32 {
        if index >= self.words {
            return 0;
        }
        // SAFETY: `index` is in bounds, and the mapping is page-aligned and lives as long as
        // `self`.
        unsafe { self.start.add(index).as_ref() }.load(Ordering::Acquire)
    }
}

impl Drop for SharedWords {
    #[allow(unsafe_code)]
    fn drop(&mut self) {
        // SAFETY: this is exactly the range that `map` mapped, and no reference to it outlives
        // `self`.
        let _ = unsafe { munmap(self.start.as_ptr().cast(), self.words * 4) };
    }
}

/// The direction of the packets that a program sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BpfDirection {
    /// Incoming packets.
    Ingress,
    /// Outgoing packets.
    Egress,
}

impl BpfDirection {
    /// Both directions.
    pub const BOTH: [BpfDirection; 2] = [BpfDirection::Ingress, BpfDirection::Egress];

    /// The attach type: `BPF_TCX_INGRESS` or `BPF_TCX_EGRESS`.
    fn tcx(self) -> u32 {
        match self {
            BpfDirection::Ingress => 46,
            BpfDirection::Egress => 47,
        }
    }
}

/// A program that the kernel's verifier has accepted.
pub struct BpfProgram(OwnedFd);

/// Why a program was not loaded.
#[derive(Debug)]
pub struct LoadError {
    /// The kernel's error.
    pub error: io::Error,
    /// The last lines of the verifier's log.
    pub log: String,
}

impl BpfProgram {
    /// Loads a traffic classifier (`BPF_PROG_TYPE_SCHED_CLS`). `licence` decides which helpers it
    /// may call.
    ///
    /// # Errors
    /// `EPERM` without CAP_BPF and CAP_NET_ADMIN (CAP_SYS_ADMIN before Linux 5.8) in the initial
    /// user namespace; `EINVAL` or `EACCES` if the verifier rejects the program.
    #[allow(unsafe_code)]
    pub fn load(
        name: &str,
        code: &[[u8; 8]],
        licence: &std::ffi::CStr,
    ) -> Result<BpfProgram, LoadError> {
        // prog_type, insn_cnt, insns, license, prog_name
        let attributes = || {
            BpfAttr::new()
                .number(0, TYPE_SCHED_CLS)
                .number(4, u32::try_from(code.len()).unwrap_or(u32::MAX))
                .pointer(8, code.as_ptr())
                .pointer(16, licence.as_ptr())
                .name(48, name)
        };
        // SAFETY: `insn_cnt` matches `code`, `licence` is NUL-terminated, and both outlive the
        // call.
        let error = match unsafe { bpf_open(PROG_LOAD, &mut attributes()) } {
            Ok(program) => return Ok(BpfProgram(program)),
            Err(error) => error,
        };
        let mut log = vec![0u8; LOG];
        // log_level, log_size, log_buf
        let mut again =
            attributes().number(24, 1).number(28, LOG as u32).pointer(32, log.as_mut_ptr());
        // SAFETY: as above, and `log` has `log_size` bytes.
        if let Ok(program) = unsafe { bpf_open(PROG_LOAD, &mut again) } {
            return Ok(BpfProgram(program));
        }
        let end = log.iter().position(|byte| *byte == 0).unwrap_or(LOG);
        let text = String::from_utf8_lossy(&log[..end]);
        let lines: Vec<&str> = text.lines().collect();
        let log = lines[lines.len().saturating_sub(6)..].join(" | ");
        Err(LoadError { error, log })
    }

    #[allow(unsafe_code)]
    fn by_id(id: u32) -> io::Result<BpfProgram> {
        let mut attributes = BpfAttr::new().number(0, id);
        // SAFETY: the attributes contain no pointers.
        unsafe { bpf_open(PROG_BY_ID, &mut attributes) }.map(BpfProgram)
    }

    /// The program's id, unique on this machine while it is loaded.
    ///
    /// # Errors
    /// bpf(2) fails.
    pub fn id(&self) -> io::Result<u32> {
        Ok(BpfInfo::of(self.0.as_fd(), None)?.word(4))
    }

    /// The program's load time, in nanoseconds of the kernel's own `CLOCK_BOOTTIME`.
    ///
    /// # Errors
    /// bpf(2) fails.
    pub fn loaded_at(&self) -> io::Result<u64> {
        Ok(BpfInfo::of(self.0.as_fd(), None)?.0[40 / 8])
    }

    /// Opens the program with this id; `None` if it is no longer loaded.
    ///
    /// # Errors
    /// `PERM` without CAP_SYS_ADMIN.
    pub fn find(id: u32) -> io::Result<Option<BpfProgram>> {
        match BpfProgram::by_id(id) {
            Ok(program) => Ok(Some(program)),
            Err(error) if error.raw_os_error() == Some(libc::ENOENT) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The program's name.
    ///
    /// # Errors
    /// bpf(2) fails.
    pub fn name(&self) -> io::Result<String> {
        Ok(BpfInfo::of(self.0.as_fd(), None)?.text(64))
    }

    /// Returns up to eight of the maps that the program uses.
    ///
    /// # Errors
    /// bpf(2) fails, with `EPERM` without CAP_SYS_ADMIN.
    pub fn maps(&self) -> io::Result<Vec<Map>> {
        let mut ids = [0; MAPS_MAX];
        let info = BpfInfo::of(self.0.as_fd(), Some(&mut ids))?;
        let count = (info.word(52) as usize).min(MAPS_MAX);
        ids[..count].iter().map(|id| Map::by_id(*id)).collect()
    }

    /// Runs the program on `frame` `repeat` times. Returns its result and the nanoseconds per run.
    ///
    /// # Errors
    /// bpf(2) fails.
    #[allow(unsafe_code)]
    pub fn run(&self, frame: &[u8], repeat: u32) -> io::Result<(i32, u32)> {
        // prog_fd, retval, data_size_in, data_size_out, data_in, data_out, repeat, duration
        let mut attributes = BpfAttr::new()
            .fd(0, &self.0)
            .number(8, u32::try_from(frame.len()).unwrap_or(u32::MAX))
            .pointer(16, frame.as_ptr())
            .number(32, repeat);
        // SAFETY: `data_size_in` matches `frame`, which outlives the call; `data_out` is null.
        unsafe { bpf(PROG_TEST_RUN, &mut attributes)? };
        Ok((attributes.read(4) as i32, attributes.read(36)))
    }

    /// Attaches the program to an interface with tcx (Linux 6.6): atomically replacing `old`, or
    /// else at the head of the list. It stays attached after this process exits.
    ///
    /// # Errors
    /// bpf(2) fails, with `EEXIST` if the program is already attached.
    #[allow(unsafe_code)]
    pub fn attach(
        &self,
        index: u32,
        direction: BpfDirection,
        old: Option<&BpfProgram>,
    ) -> io::Result<()> {
        // target_ifindex, attach_bpf_fd, attach_type, attach_flags, replace_bpf_fd
        let mut attributes =
            BpfAttr::new().number(0, index).fd(4, &self.0).number(8, direction.tcx());
        attributes = match old {
            Some(old) => attributes.number(12, ATTACH_REPLACE).fd(16, &old.0),
            None => attributes.number(12, ATTACH_BEFORE),
        };
        // SAFETY: the attributes contain no pointers.
        unsafe { bpf(PROG_ATTACH, &mut attributes) }.map(|_| ())
    }

    /// Detaches the program from an interface (tcx). Succeeds if it was not attached.
    ///
    /// # Errors
    /// bpf(2) fails.
    #[allow(unsafe_code)]
    pub fn detach(&self, index: u32, direction: BpfDirection) -> io::Result<()> {
        let mut attributes =
            BpfAttr::new().number(0, index).fd(4, &self.0).number(8, direction.tcx());
        // SAFETY: the attributes contain no pointers.
        match unsafe { bpf(PROG_DETACH, &mut attributes) } {
            Err(error) if !matches!(error.raw_os_error(), Some(libc::ENOENT | libc::ENODEV)) => {
                Err(error)
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }
}

impl AsFd for BpfProgram {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// The ids of an interface's tcx programs for one direction, in execution order.
///
/// # Errors
/// bpf(2) fails, with `EINVAL` before Linux 6.6 or `ENODEV` if the interface is missing.
pub fn attached(index: u32, direction: BpfDirection) -> io::Result<Vec<u32>> {
    query(index, direction).map(|(ids, _)| ids)
}

/// Detaches the tcx program `id` by its position in the list, which needs no permission to open it.
/// Returns false if it was not attached.
///
/// # Errors
/// bpf(2) fails, with `ESTALE` if the list changed concurrently.
#[allow(unsafe_code)]
pub fn detach_by_id(index: u32, direction: BpfDirection, id: u32) -> io::Result<bool> {
    let (ids, revision) = query(index, direction)?;
    let Some(place) = ids.iter().position(|there| *there == id) else { return Ok(false) };
    // target_ifindex, attach_type, attach_flags, relative_id, expected_revision
    let attributes = BpfAttr::new().number(0, index).number(8, direction.tcx());
    let mut attributes = match place.checked_sub(1).and_then(|before| ids.get(before)) {
        Some(before) => attributes.number(12, ATTACH_AFTER | ATTACH_BY_ID).number(20, *before),
        // Without a relative program, `BPF_F_BEFORE` selects the head of the list.
        None => attributes.number(12, ATTACH_BEFORE),
    };
    attributes.0[3] = revision;
    // SAFETY: the attributes contain no pointers.
    unsafe { bpf(PROG_DETACH, &mut attributes) }.map(|_| true)
}

/// Returns the ids of the attached programs and the list's revision.
#[allow(unsafe_code)]
fn query(index: u32, direction: BpfDirection) -> io::Result<(Vec<u32>, u64)> {
    let mut ids = [0u32; QUERY_MAX];
    // target_ifindex, attach_type, prog_ids, count
    let mut attributes = BpfAttr::new()
        .number(0, index)
        .number(4, direction.tcx())
        .pointer(16, ids.as_mut_ptr())
        .number(24, QUERY_MAX as u32);
    // SAFETY: `ids` has room for `count` entries.
    match unsafe { bpf(PROG_QUERY, &mut attributes) } {
        Ok(_) => {
            let count = (attributes.read(24) as usize).min(QUERY_MAX);
            Ok((ids[..count].to_vec(), attributes.0[56 / 8]))
        }
        // No program was ever attached to this hook.
        Err(error) if error.raw_os_error() == Some(libc::ENOENT) => Ok((Vec::new(), 0)),
        Err(error) => Err(error),
    }
}
