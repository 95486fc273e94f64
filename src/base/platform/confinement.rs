//! Hiding all but a few files from a thread: with landlock(7) or, in a kernel without it such as
//! Raspberry Pi OS's, with a mount namespace.
use landlock::{
    ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus,
    path_beneath_rules,
};
use rustix::mount::{self, MountFlags, MountPropagationFlags, UnmountFlags};
use std::path::Path;
use std::{fs, io};

/// Where the new root is put together. No file that is needed can be there.
const STAGE: &str = "/proc";

/// Restricts the calling thread, and any program that it executes, to reading these files and
/// directories. Missing paths are ignored.
///
/// # Errors
/// The kernel has no Landlock, and the thread may not make a mount namespace.
pub fn confine(paths: &[&Path]) -> io::Result<()> {
    // Kernels before 6.2 cannot forbid truncation, so the library omits that restriction on them.
    let status = Ruleset::default()
        .handle_access(AccessFs::from_all(ABI::V1) | AccessFs::Truncate)
        .and_then(Ruleset::create)
        .and_then(|rules| rules.add_rules(path_beneath_rules(paths, AccessFs::from_read(ABI::V1))))
        .and_then(|rules| rules.restrict_self())
        .map_err(io::Error::other)?;
    match status.ruleset {
        RulesetStatus::NotEnforced => change_root(paths),
        RulesetStatus::PartiallyEnforced | RulesetStatus::FullyEnforced => Ok(()),
    }
}

/// Whether [`confine`] needs no mount namespace.
pub fn has_landlock() -> bool {
    let restrict =
        || Ruleset::default().handle_access(AccessFs::Execute)?.create()?.restrict_self();
    // On a thread of its own, which ends with the restriction.
    let status = std::thread::scope(|scope| scope.spawn(restrict).join());
    matches!(status, Ok(Ok(status)) if status.ruleset != RulesetStatus::NotEnforced)
}

/// Gives the thread an empty root in which only `paths` are mounted.
fn change_root(paths: &[&Path]) -> io::Result<()> {
    crate::namespace::new_mounts()?;
    mount::mount_change("/", MountPropagationFlags::DOWNSTREAM | MountPropagationFlags::REC)?;
    mount::mount("none", STAGE, "tmpfs", MountFlags::empty(), c"mode=755")?;
    let staged = |path: &Path| Path::new(STAGE).join(path.strip_prefix("/").unwrap_or(path));
    let make_parent = |path: &Path| fs::create_dir_all(path.parent().unwrap_or(path));
    for (path, real) in paths.iter().filter_map(|path| Some((path, path.canonicalize().ok()?))) {
        let (link, place) = (staged(path), staged(&real));
        if !place.exists() {
            make_parent(&place)?;
            if real.is_dir() { fs::create_dir(&place) } else { fs::write(&place, "") }?;
        }
        mount::mount_bind_recursive(&real, &place)?;
        // These flags have the same values for both calls, and may be locked.
        let locked = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC;
        let flags = rustix::fs::statvfs(&place)?.f_flag.bits() as u32; // the low bits
        let flags = MountFlags::from_bits_truncate(flags) & locked;
        mount::mount_remount(&place, flags | MountFlags::BIND | MountFlags::RDONLY, "")?;
        if link.symlink_metadata().is_err() {
            make_parent(&link)?;
            std::os::unix::fs::symlink(&real, link)?;
        }
    }
    // Unlike chroot, this lets go of the other mounts, which could else not be released.
    std::env::set_current_dir(STAGE)?;
    rustix::process::pivot_root(".", ".")?;
    mount::unmount(".", UnmountFlags::DETACH)?;
    std::env::set_current_dir("/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::os::unix::fs::symlink;

    /// What a confined thread can do: read, list, follow a link that leads out, and write. The
    /// directory is named by a link.
    pub(super) fn abilities(confine: fn(&[&Path]) -> io::Result<()>) -> [bool; 4] {
        let dir = TempDir::new();
        let (inside, outside) = (dir.join("current"), dir.join("outside"));
        fs::create_dir(dir.join("release")).expect("a directory");
        symlink("release", &inside).expect("a link");
        fs::write(&outside, "secret").expect("written");
        fs::write(inside.join("page"), "hello").expect("written");
        symlink(&outside, inside.join("link")).expect("a link");
        let confined = move || {
            confine(&[&inside, Path::new("/none"), Path::new("/dev/null")]).expect("confined");
            assert!(fs::read(outside).is_err() && fs::read("/dev/null").is_ok());
            [
                fs::read(inside.join("page")).is_ok(),
                fs::read_dir(&inside).is_ok(),
                fs::read(inside.join("link")).is_ok(),
                fs::write(inside.join("page"), "changed").is_ok(),
            ]
        };
        std::thread::spawn(confined).join().expect("no panic")
    }

    #[test]
    fn what_is_not_named_cannot_be_opened_even_through_a_link() {
        assert!(has_landlock(), "this test needs Linux 5.13, and `landlock` in `lsm=`");
        assert_eq!(abilities(confine), [true, true, false, false]);
    }
}

#[cfg(test)]
mod as_root {
    #[test]
    fn a_kernel_without_landlock_hides_the_same_files() {
        assert_eq!(super::tests::abilities(super::change_root), [true, true, false, false]);
    }
}
