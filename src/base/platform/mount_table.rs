//! The mount table: the lines of proc_pid_mountinfo(5).
use latido_messages::{Message, msg};
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// The path of the calling thread's mount table.
pub(super) const OWN_TABLE: &str = "/proc/thread-self/mountinfo";

/// A mounted file system, or a part of one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mounted {
    /// The mount id, unique across all namespaces.
    pub id: u64,
    /// The id of the parent mount.
    parent: u64,
    /// The major and minor device number. Some file systems (btrfs, NFS) have an anonymous one.
    pub disk: (u32, u32),
    /// The directory of the file system that is mounted; `/` for all of it.
    pub root: PathBuf,
    /// The mount point.
    pub directory: PathBuf,
    /// The type of the file system.
    pub fs: String,
    /// The device or server, as it was given to mount(2).
    pub source: String,
    /// The mount options, followed by the superblock options.
    options: String,
}

impl Mounted {
    fn parse(line: &[u8]) -> Option<Mounted> {
        let mut words = line.split(|byte| *byte == b' ');
        let text = |word: &[u8]| String::from_utf8_lossy(word).into_owned();
        let (id, parent) = (text(words.next()?).parse().ok()?, text(words.next()?).parse().ok()?);
        let disk = text(words.next()?);
        let (major, minor) = disk.split_once(':')?;
        let disk = (major.parse().ok()?, minor.parse().ok()?);
        let (root, directory) = (unescape(words.next()?), unescape(words.next()?));
        let options = text(words.next()?);
        words.find(|word| *word == b"-")?;
        let (fs, source) = (text(words.next()?), unescape(words.next()?));
        let source = source.to_string_lossy().into_owned();
        let options = format!("{options},{}", text(words.next().unwrap_or_default()));
        Some(Mounted { id, parent, disk, root, directory, fs, source, options })
    }

    /// Whether `other` is its parent mount.
    pub fn is_on(&self, other: &Mounted) -> bool {
        self.parent == other.id
    }

    /// Whether its device number is anonymous, rather than that of a block device.
    pub fn is_anonymous(&self) -> bool {
        self.disk.0 == 0
    }

    /// Whether both mounts show the same file system. Anonymous device numbers are reused, so for
    /// those the type and source must match too.
    pub fn is_same_disk(&self, other: &Mounted) -> bool {
        let alike = (&self.fs, &self.source) == (&other.fs, &other.source);
        self.disk == other.disk && (alike || !self.is_anonymous())
    }

    /// Whether the mount options include `option`.
    pub fn has(&self, option: &str) -> bool {
        self.options.split(',').any(|one| one == option)
    }

    /// The value of an option that is a path, such as an overlay's `upperdir`.
    pub(super) fn path_option(&self, name: &str) -> Option<PathBuf> {
        let value = self.options.split(',').find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
        value.map(|value| unescape(value.as_bytes()))
    }
}

/// Decodes a field's octal escapes, such as `\040` for a space.
pub(super) fn unescape(field: &[u8]) -> PathBuf {
    let mut bytes = Vec::with_capacity(field.len());
    let mut rest = field;
    while let Some((first, more)) = rest.split_first() {
        let octal = more.get(..3).and_then(|digits| std::str::from_utf8(digits).ok());
        match octal.and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            Some(byte) if *first == b'\\' => {
                bytes.push(byte);
                rest = &more[3..];
            }
            _ => {
                bytes.push(*first);
                rest = more;
            }
        }
    }
    OsString::from_vec(bytes).into()
}

/// Everything that is mounted in one mount namespace.
#[derive(Clone, Debug, Default)]
pub struct MountTable(Vec<Mounted>);

impl MountTable {
    /// Reads the calling thread's mount table.
    ///
    /// # Errors
    /// /proc is not mounted.
    pub fn read() -> Result<MountTable, Message> {
        Self::from(OWN_TABLE).ok_or_else(|| msg!(mount_table_unreadable))
    }

    /// Reads another process's mount table.
    pub fn of(pid: i32) -> Option<MountTable> {
        Self::from(&format!("/proc/{pid}/mountinfo"))
    }

    fn from(path: &str) -> Option<MountTable> {
        std::fs::read(path).ok().map(|text| Self::parse(&text))
    }

    pub(super) fn parse(text: &[u8]) -> MountTable {
        MountTable(text.split(|byte| *byte == b'\n').filter_map(Mounted::parse).collect())
    }

    /// All mounts, in the kernel's order.
    pub fn iter(&self) -> impl Iterator<Item = &Mounted> {
        self.0.iter()
    }

    /// The path of `directory` as the table would list it, with symbolic links resolved.
    pub fn name(&self, directory: &Path) -> PathBuf {
        let plain: PathBuf = directory.components().collect();
        // Do not resolve a listed mount point: a hung file server would block the call.
        if self.0.iter().any(|one| one.directory == plain) {
            return plain;
        }
        std::fs::canonicalize(&plain).unwrap_or(plain)
    }

    /// The mounts on `directory`. Several can be stacked.
    pub fn at<'a>(&'a self, directory: &'a Path) -> impl Iterator<Item = &'a Mounted> {
        self.0.iter().filter(move |one| one.directory == directory)
    }

    /// The mount that has `path`, which must be absolute and free of symbolic links. A mount that
    /// is hidden under a later one has no path.
    pub(super) fn holder(&self, path: &Path) -> Option<&Mounted> {
        let is_child = |one: &Mounted, of: &Mounted| one.is_on(of) && one.id != of.id;
        let mut holder = None;
        for directory in Vec::from_iter(path.ancestors()).into_iter().rev() {
            while let Some(next) = self.0.iter().rfind(|one| {
                one.directory == directory
                    && match holder {
                        Some(holder) => is_child(one, holder),
                        None => !self.0.iter().any(|other| is_child(one, other)),
                    }
            }) {
                holder = Some(next);
            }
        }
        holder
    }

    /// The mounts that match `first`, and all their descendants.
    pub fn with_all_above(&self, first: impl Fn(&Mounted) -> bool) -> Vec<&Mounted> {
        let mut found: Vec<&Mounted> = self.0.iter().filter(|one| first(one)).collect();
        let mut next = 0;
        while let Some(id) = found.get(next).map(|one| one.id) {
            for one in self.0.iter().filter(|one| one.parent == id && one.id != id) {
                if !found.iter().any(|known| known.id == one.id) {
                    found.push(one);
                }
            }
            next += 1;
        }
        found
    }

    fn has_aborted(&self, disk: (u32, u32)) -> bool {
        self.0.iter().any(|one| one.disk == disk && ABORTED.iter().any(|option| one.has(option)))
    }

    /// Whether it has no child mounts.
    pub fn is_bare(&self, mounted: &Mounted) -> bool {
        !self.0.iter().any(|one| one.parent == mounted.id && one.id != mounted.id)
    }
}

/// The options of an ext4 file system that refuses writes after an error. Recent kernels still list
/// it as `rw`.
pub const ABORTED: [&str; 2] = ["emergency_ro", "shutdown"];

/// Whether `path` exists on a file system that is mounted read-only, or has become so.
pub fn is_read_only(path: &Path) -> bool {
    use rustix::fs::{StatVfsMountFlags, major, minor, stat, statvfs};
    let has_aborted = |disk| MountTable::read().is_ok_and(|table| table.has_aborted(disk));
    statvfs(path).is_ok_and(|it| it.f_flag.contains(StatVfsMountFlags::RDONLY))
        || stat(path).is_ok_and(|it| has_aborted((major(it.st_dev), minor(it.st_dev))))
}

/// Whether a writable file system is out of blocks or inodes. A total of zero means unlimited.
pub fn is_full(disk: &Path) -> bool {
    rustix::fs::statvfs(disk).is_ok_and(|it| {
        let used_up = (it.f_blocks > 0 && it.f_bavail == 0) || (it.f_files > 0 && it.f_favail == 0);
        used_up && !is_read_only(disk)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_aborted_file_system_is_recognised_although_it_is_listed_as_writable() {
        let table = MountTable::parse(
            b"20 1 8:1 / / rw - ext4 /dev/sda1 rw,errors=remount-ro,emergency_ro\n\
              21 20 8:2 / /srv rw - ext4 /dev/sda2 rw,errors=remount-ro\n",
        );
        assert_eq!([(8, 1), (8, 2)].map(|disk| table.has_aborted(disk)), [true, false]);
    }

    #[test]
    fn a_line_is_read_with_its_escapes_and_without_counting_its_optional_fields() {
        let line = b"36 35 98:0 /a\\134b /mnt\\0402 rw,noatime master:1 shared:2 - ext3 /dev/root \
            ro,errors=continue";
        let found = Mounted::parse(line).expect("a mount");
        assert_eq!((found.id, found.parent, found.disk), (36, 35, (98, 0)));
        assert_eq!((found.root, found.directory), ("/a\\b".into(), "/mnt 2".into()));
        assert_eq!((&*found.fs, &*found.source), ("ext3", "/dev/root"));
        let line = b"37 35 0:9 / /x rw - tmpfs none rw";
        assert_eq!(Mounted::parse(line).map(|one| one.source), Some("none".into()));
        assert_eq!(Mounted::parse(b"37 35 0:9 / /x"), None);
        assert_eq!(Mounted::parse(b""), None);
    }
}
