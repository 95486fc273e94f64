//! The file systems mounted below given directories, from proc_pid_mountinfo(5).
use super::has;
use crate::mount_table::{MountTable, OWN_TABLE, unescape};
use rustix::event::PollFlags;
use std::collections::BTreeSet;
use std::fs::File;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The open mount table, polled for changes.
pub(super) struct Mounts(Option<File>);

impl Mounts {
    /// Opens the mount table. Without /proc, no mounts are reported.
    pub(super) fn open() -> Mounts {
        Mounts(File::open(OWN_TABLE).ok())
    }

    /// Whether something was mounted or unmounted since the last call.
    pub(super) fn changed(&mut self) -> bool {
        self.0.as_ref().is_some_and(|table| has(table.as_fd(), PollFlags::PRI, Duration::ZERO))
    }
}

/// The mount points below `roots`, as paths that start with the root as given.
pub(super) fn below<'a>(roots: impl Iterator<Item = &'a Path>) -> BTreeSet<PathBuf> {
    let points = points();
    let mut found = BTreeSet::new();
    for root in roots {
        let Ok(real) = std::fs::canonicalize(root) else { continue };
        let inside = points.iter().filter_map(|point| point.strip_prefix(&real).ok());
        found.extend(inside.filter(|rest| !rest.as_os_str().is_empty()).map(|p| root.join(p)));
    }
    found
}

/// The mount point that contains `path`, which need not exist; `None` if it is unknown.
pub fn mount_of(path: &Path) -> Option<PathBuf> {
    let real = path.ancestors().find_map(|above| {
        let real = std::fs::canonicalize(above).ok()?;
        Some(path.strip_prefix(above).map_or(real.clone(), |rest| real.join(rest)))
    })?;
    points()
        .into_iter()
        .filter(|point| real.starts_with(point))
        .max_by_key(|point| point.as_os_str().len())
}

/// The canonical mount points below `path`, except FUSE mounts, which users add and remove freely.
pub fn disks_below(path: &Path) -> BTreeSet<PathBuf> {
    let Ok(real) = std::fs::canonicalize(path) else { return BTreeSet::new() };
    disks_in(&MountTable::read().unwrap_or_default(), &real)
}

fn disks_in(table: &MountTable, real: &Path) -> BTreeSet<PathBuf> {
    let places = table.iter().filter(|one| !one.fs.starts_with("fuse.")).map(|one| &one.directory);
    places.filter(|place| *place != real && place.starts_with(real)).cloned().collect()
}

/// A mount point from fstab(5) above or below `path` that is not mounted. One below `path` counts
/// only if its directory exists.
pub fn missing_mount(path: &Path) -> Option<PathBuf> {
    let table = std::fs::read("/etc/fstab").ok()?;
    missing_in(&table, path, &points())
}

fn missing_in(table: &[u8], path: &Path, mounted: &[PathBuf]) -> Option<PathBuf> {
    let wanted = table.split(|byte| *byte == b'\n').filter_map(|line| {
        let mut words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
        let (device, place, _, options) =
            (words.next()?, words.next()?, words.next()?, words.next());
        let is_noauto =
            options.unwrap_or_default().split(|byte| *byte == b',').any(|it| it == b"noauto");
        (!device.starts_with(b"#") && place.starts_with(b"/") && !is_noauto)
            .then(|| unescape(place))
    });
    let below = wanted.map(|place| place.components().collect::<PathBuf>());
    let concerned =
        |place: &PathBuf| path.starts_with(place) || (place.starts_with(path) && place.is_dir());
    let mut missing = below.filter(|place| concerned(place) && !mounted.contains(place));
    missing.find(|place| place != Path::new("/"))
}

/// All mount points.
fn points() -> Vec<PathBuf> {
    MountTable::read().unwrap_or_default().iter().map(|one| one.directory.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_that_is_not_mounted_is_named() {
        let table = b"# device place type\nUUID=1 / ext4 defaults 0 1\n\
            /dev/sdb1\t/srv/my\\040disk/ xfs\n/dev/sdc1 /srv/usb ext4 noauto,user\n\
            UUID=2 none swap sw 0 0\n#/dev/sdd /srv/old ext4\n/x";
        let missing = |path: &str, mounted: &[&str]| {
            let mounted: Vec<PathBuf> = mounted.iter().map(PathBuf::from).collect();
            missing_in(table, Path::new(path), &mounted)
        };
        let disk = Some(PathBuf::from("/srv/my disk"));
        assert_eq!(missing("/srv/my disk/www", &["/"]), disk);
        assert_eq!(missing("/srv/my disk", &[]), disk);
        assert_eq!(missing("/srv/my disk/www", &["/", "/srv/my disk"]), None);
        for path in ["/srv/my", "/srv/usb/x", "/srv/old", "/"] {
            assert_eq!(missing(path, &["/"]), None, "{path}");
        }
    }

    #[test]
    fn disks_below_a_directory_exclude_fuse_mounts() {
        let table =
            b"1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 8:2 / /srv rw shared:1 - xfs /dev/b rw\n\
            3 2 8:3 / /srv/my\\040disk rw,noatime shared:2 master:1 - ext4 /dev/c rw\n\
            4 2 0:9 / /srv/ana rw - fuse.sshfs ana@host: rw\n5 1 8:4 / /srv2 rw - ext4 /dev/d rw\n";
        let found = disks_in(&MountTable::parse(table), Path::new("/srv"));
        assert_eq!(found, BTreeSet::from([PathBuf::from("/srv/my disk")]));
        let mounted = |places: &[&str]| {
            let mounted: Vec<PathBuf> = places.iter().map(PathBuf::from).collect();
            missing_in(
                b"/dev/x /proc/self ext4\n/dev/y /proc/none ext4",
                "/proc".as_ref(),
                &mounted,
            )
        };
        assert_eq!(mounted(&["/"]), Some(PathBuf::from("/proc/self")));
        assert_eq!(mounted(&["/proc/self"]), None, "a directory that is not there needs no disk");
    }

    #[test]
    fn a_missing_path_has_a_mount_point() {
        assert_eq!(mount_of(Path::new("/no/such/place")), Some(PathBuf::from("/")));
        assert_eq!(mount_of(Path::new("/proc/self/status")), Some(PathBuf::from("/proc")));
    }
}
