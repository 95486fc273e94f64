//! Lookup of a disk by its name, identification of its contents, and its file system check.
use latido_config::Mount;
use latido_messages::{Message, msg};
use latido_platform::process::printed_by;
use std::fs::File;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// Timeout of `findfs`.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
/// The `KEY=` prefixes of device names, each with udev's directory for such names.
const NAMES: [(&str, &str); 4] = [
    ("UUID=", "by-uuid"),
    ("LABEL=", "by-label"),
    ("PARTUUID=", "by-partuuid"),
    ("PARTLABEL=", "by-partlabel"),
];
/// File system signatures: offset, magic bytes and type. The ext4 driver also mounts ext2 and ext3.
const KNOWN: [(u64, &[u8], &str); 5] = [
    (EXT + 0x38, b"\x53\xef", "ext4"),
    (0, b"XFSB", "xfs"),
    (BTRFS + 0x40, b"_BHRfS_M", "btrfs"),
    (1024, b"\x10\x20\xf5\xf2", "f2fs"),
    (0, b"hsqs", "squashfs"),
];
/// The offsets of the ext and btrfs superblocks.
const EXT: u64 = 1024;
const BTRFS: u64 = 65536;

/// A resolved device name.
pub(crate) enum MountSource {
    Disk(PathBuf),
    /// A disk image.
    File(PathBuf),
    Directory(PathBuf),
    /// No local device: the name refers to a server or a virtual file system.
    Elsewhere,
}

/// Resolves the device name; `None` if it names a disk that does not exist.
pub(crate) fn find(it: &Mount) -> Option<MountSource> {
    let name = it.device.as_str();
    // `//server/share`, unless it is a local path with a doubled slash.
    let is_smb = matches!(it.fs.as_deref(), Some("cifs" | "smb3"));
    if name.starts_with("//") && (is_smb || !Path::new(name).exists()) {
        return Some(MountSource::Elsewhere);
    }
    let path = match NAMES.iter().find_map(|(key, list)| Some((name.strip_prefix(key)?, list))) {
        Some((value, list)) => by_name(name, value.trim_matches('"'), list)?,
        None if name.starts_with('/') => PathBuf::from(name),
        None => return Some(MountSource::Elsewhere),
    };
    let kind = path.metadata().ok()?.file_type();
    Some(match () {
        () if kind.is_block_device() => MountSource::Disk(path),
        () if kind.is_dir() => MountSource::Directory(path),
        () => MountSource::File(path),
    })
}

fn by_name(name: &str, value: &str, list: &str) -> Option<PathBuf> {
    let path = Path::new("/dev/disk").join(list).join(escaped(value));
    std::fs::canonicalize(path).ok().or_else(|| {
        // Fall back to `findfs`: udev may be missing, or may not have seen the disk yet.
        let mut command = Command::new("findfs");
        command.arg(name);
        let found = printed_by(command, LOOKUP_TIMEOUT)?;
        Some(found.trim()).filter(|path| path.starts_with('/')).map(PathBuf::from)
    })
}

/// Escapes a name as udev does in paths.
fn escaped(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "#+-.:=@_".contains(c) || !c.is_ascii();
    let write = |c: char| if plain(c) { c.to_string() } else { format!("\\x{:02x}", c as u32) };
    name.chars().map(write).collect()
}

/// The major and minor number of a disk.
pub(crate) fn number(path: &Path) -> Option<(u32, u32)> {
    let meta = path.metadata().ok().filter(|meta| meta.file_type().is_block_device())?;
    Some((rustix::fs::major(meta.rdev()), rustix::fs::minor(meta.rdev())))
}

/// Whether two disks belong to the same file system. A btrfs file system can span several disks.
pub(super) fn are_one(one: &Path, other: &Path) -> bool {
    let id = |path| {
        let disk = File::open(path).ok()?;
        if type_on(&disk)? == "btrfs" { part::<16>(&disk, BTRFS + 0x20) } else { None }
    };
    let id_of_one = id(one);
    id_of_one.is_some() && id_of_one == id(other)
}

fn part<const LENGTH: usize>(disk: &File, place: u64) -> Option<[u8; LENGTH]> {
    let mut bytes = [0; LENGTH];
    disk.read_exact_at(&mut bytes, place).ok()?;
    Some(bytes)
}

fn type_on(disk: &File) -> Option<&'static str> {
    let is = |(place, mark, _): &&(u64, &[u8], &str)| {
        part::<8>(disk, *place).is_some_and(|bytes| bytes.starts_with(mark))
    };
    KNOWN.iter().find(is).map(|(.., fs)| *fs)
}

/// Detects the file system type of a disk. Only common types are recognized.
pub(super) fn type_of(path: &Path) -> std::io::Result<Option<&'static str>> {
    Ok(type_on(&File::open(path)?))
}

/// Whether a file system of the ext family is marked as damaged.
pub(super) fn is_damaged(path: &Path) -> bool {
    const ERRORS: u8 = 2;
    let Ok(disk) = File::open(path) else { return false };
    type_on(&disk) == Some("ext4")
        && part::<1>(&disk, EXT + 0x3a).is_some_and(|[state]| state & ERRORS != 0)
}

/// Runs fsck with automatic repairs only.
pub(super) fn check(path: &Path, fs: Option<&str>) -> Result<(), Message> {
    // The exit code of fsck(8) is a bit mask.
    const LEFT: i32 = 4;
    let disk = path.display();
    let mut command = Command::new("fsck");
    command.args(["-T", "-a"]);
    // Force the check: replaying the journal can erase the kernel's record of the errors.
    command.args(is_damaged(path).then_some("-f"));
    if let Some(fs) = fs {
        command.args(["-t", fs]);
    }
    let status = latido_platform::permissions::admit(command.arg(path));
    let status =
        status.and_then(|()| command.status()).map_err(|error| msg!(mount_no_fsck, disk, error))?;
    match status.code() {
        Some(code) if code < LEFT => Ok(()),
        Some(code) if code & LEFT != 0 => Err(msg!(mount_damaged, disk)),
        code => Err(msg!(mount_fsck_failed, disk, code)),
    }
}
