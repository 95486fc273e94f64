//! Detection of storage that forgets: writes succeed, but the next boot undoes them.
use crate::mount_table::{MountTable, Mounted};
use std::fs;
use std::path::{Component, Path, PathBuf};

/// The file systems that exist only in memory.
const IN_MEMORY: [&str; 4] = ["tmpfs", "ramfs", "rootfs", "devtmpfs"];
/// The file systems, by the start of their type, in which a look-up can wait for a server.
const REMOTE: [&str; 7] = ["nfs", "cifs", "smb", "fuse", "autofs", "ceph", "9p"];
/// The starts of kernel arguments with which an initramfs puts the root's upper layer in memory.
const VOLATILE_ROOT: [&str; 4] =
    ["overlayroot=tmpfs", "boot=overlay", "systemd.volatile=overlay", "overlaytmpfs"];
/// The directories of container engines. A container sees its host's kernel arguments, which say
/// nothing about its own root.
const CONTAINER_STORES: [&str; 4] = ["docker", "containerd", "containers", "lxc"];
/// The major numbers of RAM disks and of loop devices.
const RAM_DISK: u32 = 1;
const LOOP: u32 = 7;
/// The kernel's limit for the symbolic links in one path.
const LINKS_MAX: usize = 40;
/// How many overlays and loop devices are followed.
const LAYERS_MAX: usize = 4;

/// Why the changes to a path do not survive a boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forgetful {
    /// The mount point of the file system that has the path.
    pub mount: PathBuf,
    /// The type of that file system, such as `overlay` or `tmpfs`.
    pub fs: String,
    /// Whether the path is a file that is known to have been written since the boot.
    pub is_changed: bool,
}

/// The file systems of a machine.
pub struct FileSystems {
    root: PathBuf,
    mounts: MountTable,
}

impl FileSystems {
    /// Reads the mounts of the system at `root`, normally `/`. Without /proc there are none.
    pub fn at(root: &Path) -> FileSystems {
        let table = fs::read(root.join("proc/self/mountinfo")).unwrap_or_default();
        FileSystems { root: root.to_owned(), mounts: MountTable::parse(&table) }
    }

    /// Why a boot would undo a change to `path`, which need not exist. `None` if it would not, or
    /// if nothing shows that it would. It never waits for a file server.
    pub fn forgets(&self, path: &Path) -> Option<Forgetful> {
        let (path, mount) = self.resolve(&std::path::absolute(path).ok()?)?;
        let is_changed = || {
            let inside = mount.root.join(path.strip_prefix(&mount.directory).ok()?);
            let copy = mount.path_option("upperdir")?.join(inside.strip_prefix("/").ok()?);
            Some(self.real(&copy).is_file())
        };
        self.is_in_memory(mount, LAYERS_MAX).then(|| Forgetful {
            mount: mount.directory.clone(),
            fs: mount.fs.clone(),
            is_changed: is_changed() == Some(true),
        })
    }

    fn real(&self, path: &Path) -> PathBuf {
        self.root.join(path.strip_prefix("/").unwrap_or(path))
    }

    /// Follows the symbolic links in a path, and finds its mount unless that is remote.
    fn resolve(&self, path: &Path) -> Option<(PathBuf, &Mounted)> {
        let (mut done, mut rest, mut links) = (PathBuf::new(), path.to_owned(), 0);
        loop {
            let mut parts = rest.components();
            match parts.next() {
                None => return self.mounts.holder(&done).map(|mount| (done, mount)),
                Some(Component::ParentDir) => _ = done.pop(),
                Some(part) => done.push(part),
            }
            rest = parts.as_path().to_owned();
            let is_remote = |it: &Mounted| REMOTE.iter().any(|kind| it.fs.starts_with(kind));
            if links > LINKS_MAX || self.mounts.holder(&done).is_some_and(is_remote) {
                return None;
            }
            if let Ok(target) = fs::read_link(self.real(&done)) {
                done.pop();
                (rest, links) = (target.join(rest), links + 1);
            }
        }
    }

    fn is_in_memory(&self, mount: &Mounted, layers: usize) -> bool {
        // The kernel shows the path that was given at the time of the mount. In a container, or
        // after the initramfs has gone, that path is missing or means something else.
        let visible = |path: &Path| {
            let (path, below) = self.resolve(path)?;
            (layers > 0 && below.id != mount.id && self.real(&path).exists()).then_some(below)
        };
        let (major, minor) = mount.disk;
        if let Some(upper) = mount.path_option("upperdir") {
            return match visible(&upper) {
                Some(below) => self.is_in_memory(below, layers - 1),
                None => self.is_volatile_root(mount, &upper),
            };
        }
        if major == LOOP {
            let name = format!("sys/dev/block/{major}:{minor}/loop/backing_file");
            let file = fs::read_to_string(self.root.join(name)).unwrap_or_default();
            return visible(file.trim_end().as_ref())
                .is_some_and(|below| self.is_in_memory(below, layers - 1));
        }
        IN_MEMORY.contains(&&*mount.fs)
            || major == RAM_DISK
            || mount.source.starts_with("/dev/zram")
    }

    /// Whether an overlay is the root, and the kernel's arguments put its upper layer in memory.
    fn is_volatile_root(&self, mount: &Mounted, upper: &Path) -> bool {
        let arguments = fs::read_to_string(self.root.join("proc/cmdline")).unwrap_or_default();
        let asks_for_it = |word: &str| VOLATILE_ROOT.iter().any(|start| word.starts_with(start));
        mount.root == Path::new("/")
            && mount.directory == Path::new("/")
            && !upper.iter().any(|part| CONTAINER_STORES.iter().any(|store| part == *store))
            && arguments.replace('"', "").split_whitespace().any(asks_for_it)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    const DISK: &str = "20 1 179:2 / / rw - ext4 /dev/mmcblk0p2 rw\n";
    /// As after `raspi-config`: the layers were mounted before the root, and then moved into it.
    const PI: &str = "21 23 179:2 / /media/root-ro ro - ext4 /dev/mmcblk0p2 ro
22 23 0:20 / /media/root-rw rw - tmpfs tmpfs-root rw
23 1 0:21 / / rw - overlay overlayroot rw,lowerdir=/media/root-ro,upperdir=/media/root-rw/overlay
24 23 179:3 /state /var/lib/latido rw - ext4 /dev/mmcblk0p3 rw\n";

    /// A machine with these mounts. A file whose text starts with `->` is a symbolic link.
    fn machine(mounts: &str, files: &[(&str, &str)]) -> TempDir {
        let root = TempDir::new();
        for (path, text) in [("proc/self/mountinfo", mounts)].iter().chain(files) {
            let path = root.join(path);
            fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
            match text.strip_prefix("->") {
                Some(target) => std::os::unix::fs::symlink(target, path).expect("a link"),
                None => fs::write(path, text).expect("a file"),
            }
        }
        root
    }

    fn mount_of(root: &TempDir, path: &str) -> Option<String> {
        Some(FileSystems::at(root).forgets(path.as_ref())?.mount.display().to_string())
    }

    #[test]
    fn an_overlay_root_forgets_all_but_what_is_mounted_from_a_disk() {
        let pi = machine(PI, &[("media/root-rw/overlay/etc/latido/keys", "")]);
        let is_changed =
            |path: &str| FileSystems::at(&pi).forgets(path.as_ref()).map(|it| it.is_changed);
        assert_eq!(is_changed("/etc/latido/keys"), Some(true));
        assert_eq!(is_changed("/etc/latido/latido.toml"), Some(false));
        assert_eq!(is_changed("/var/lib/latido/voters"), None);
        assert_eq!(is_changed("/var/lib/latido-volumes"), Some(false));
    }

    #[test]
    fn an_overlay_whose_upper_layer_is_out_of_sight_forgets_only_if_the_kernel_says_so() {
        for (upper, arguments, forgets) in [
            ("/upper/data", "quiet boot=overlay", true),
            ("/run/systemd/overlay-sysroot/upper", "systemd.volatile=overlay", true),
            ("/gone", "overlayroot=\"tmpfs:recurse=0\"", true),
            ("/gone", "overlayroot=device:dev=/dev/sda2", false),
            // The container's own /tmp is not its host's.
            ("/tmp/machine/upper", "quiet", false),
            ("/var/lib/docker/overlay2/1/diff", "overlayroot=tmpfs", false),
        ] {
            let mounts = format!(
                "20 1 0:21 / / rw - overlay overlay rw,lowerdir=/l,upperdir={upper}\n\
                 21 20 0:22 / /tmp rw - tmpfs tmpfs rw\n"
            );
            let root = machine(&mounts, &[("proc/cmdline", arguments)]);
            assert_eq!(mount_of(&root, "/etc/latido").is_some(), forgets, "{upper}, {arguments}");
        }
    }

    #[test]
    fn the_mount_that_has_a_path_decides() {
        let files = [
            ("data/upper/file", ""),
            ("run/a b/file", ""),
            ("run/image", ""),
            ("sys/dev/block/7:0/loop/backing_file", "/run/image\n"),
            ("sys/dev/block/7:1/loop/backing_file", "/data/upper/file\n"),
            ("opt/state", "->../run/state"),
            ("opt/circle", "->circle"),
            ("run/kept", "->/data"),
        ];
        let var = "/var rw - tmpfs tmpfs rw";
        for (more, path, expected) in [
            (format!("0:9 / {var}"), "/var/lib/latido", Some("/var")),
            (format!("0:9 / {var}"), "/variable", None),
            (format!("0:9 / {var}\n31 30 8:1 / /var/lib rw - ext4 sda rw"), "/var/lib/x", None),
            // A later mount hides an earlier one below it.
            (format!("8:1 / /var/x rw - xfs a rw\n31 20 0:9 / {var}"), "/var/x", Some("/var")),
            (format!("0:9 / {var}\n31 30 8:1 / /var rw - ext4 sda rw"), "/var/lib", None),
            ("254:0 / /var rw - ext4 /dev/zram1 rw".into(), "/var/lib", Some("/var")),
            ("7:0 / /srv rw - ext4 /dev/loop0 rw".into(), "/srv", Some("/srv")),
            ("7:1 / /srv rw - ext4 /dev/loop1 rw".into(), "/srv", None),
            ("0:9 / /etc rw - overlay o upperdir=/run/a\\040b".into(), "/etc/x", Some("/etc")),
            ("0:9 / /etc rw - overlay o upperdir=/data/upper".into(), "/etc/x", None),
            ("0:9 / /etc ro - overlay o lowerdir=/run:/data".into(), "/etc/x", None),
            (format!("0:9 / {var}\n31 30 0:8 / /var/nas rw - nfs4 a rw"), "/var/nas/x", None),
            (String::new(), "/opt/state/new", Some("/run")),
            (String::new(), "/opt/circle", None),
            (String::new(), "/run/kept/x", None),
        ] {
            let mounts = format!("{DISK}21 20 0:5 / /run rw - tmpfs tmpfs rw\n30 20 {more}\n");
            let root = machine(&mounts, &files);
            assert_eq!(mount_of(&root, path).as_deref(), expected, "{path} with {more}");
        }
    }
}
