//! The state directories of the companions that do not run as root.
use latido_platform::role::CompanionRole;
use rustix::fd::{AsFd, BorrowedFd};
use rustix::fs::{AtFlags, Dir, FileType, Gid, Mode, OFlags, Uid};
use std::fs::{DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::Path;

/// Recursion limit. No companion nests its directories deeper.
const DEPTH_MAX: usize = 4;

/// Creates a companion's directory, and makes the role's user its owner, recursively. The files may
/// have been written by another user before that account existed.
///
/// # Errors
/// It cannot be created, or its owner cannot be changed.
pub(crate) fn prepare(path: &Path, role: CompanionRole) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o755).create(path)?;
    // The user must be able to traverse the state directory, which a service manager may have made
    // private. The other files in it have their own permissions.
    if let Some(above) = path.parent()
        && let Ok(mode) = above.metadata().map(|known| known.mode())
        && mode & 0o001 == 0
    {
        std::fs::set_permissions(above, Permissions::from_mode(mode | 0o001))?;
    }
    let set_mode = |mode| std::fs::set_permissions(path, Permissions::from_mode(mode));
    if !rustix::process::geteuid().is_root() {
        return set_mode(0o700);
    }
    let user = |role: CompanionRole| role.user().map_err(|why| io::Error::other(why.to_string()));
    let (owner, page) = (user(role)?, user(CompanionRole::Web)?);
    if path.metadata()?.uid() != owner.uid {
        // Lock out the old owner first. Set the new one last, so that an interrupted run is
        // repeated.
        std::os::unix::fs::chown(path, Some(0), Some(0))?;
        set_mode(0o700)?;
        let ids = (Uid::from_raw(owner.uid), Gid::from_raw(owner.gid));
        chown_contents(File::open(path)?.as_fd(), ids, DEPTH_MAX)?;
    }
    // The web companion needs access to the socket in the watcher's directory.
    std::os::unix::fs::chown(path, Some(owner.uid), Some(page.gid))?;
    set_mode(if role == CompanionRole::Web { 0o700 } else { 0o750 })
}

/// Changes the owner of a directory's contents. Skips symbolic and hard links, which other programs
/// of the old owner may have planted.
fn chown_contents(dir: BorrowedFd<'_>, (uid, gid): (Uid, Gid), depth: usize) -> io::Result<()> {
    for entry in Dir::read_from(dir)? {
        let entry = entry?;
        if [c".", c".."].contains(&entry.file_name()) {
            continue;
        }
        let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let file = rustix::fs::openat(dir, entry.file_name(), flags, Mode::empty())?;
        let give = |uid| rustix::fs::chownat(&file, c"", Some(uid), Some(gid), AtFlags::EMPTY_PATH);
        let found = rustix::fs::fstat(&file)?;
        match FileType::from_raw_mode(found.st_mode) {
            FileType::Directory if depth > 0 => {
                // Give the directory to root first: under hardening.conf, root cannot read those of
                // others.
                give(Uid::ROOT)?;
                let flags = OFlags::DIRECTORY | OFlags::CLOEXEC;
                let inner = rustix::fs::openat(&file, c".", flags, Mode::empty())?;
                chown_contents(inner.as_fd(), (uid, gid), depth - 1)?;
                give(uid)?;
            }
            FileType::RegularFile if found.st_nlink == 1 => give(uid)?,
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    mod as_root {
        use crate::children::companion_dirs::*;
        use latido_testing::TempDir;

        #[test]
        fn files_change_owner_but_link_targets_do_not() {
            let dir = TempDir::new();
            let made = "mkdir -p desk/history outside; touch desk/history/ring outside/a outside/b
                        chown -R nobody desk; ln -s ../outside desk/dir; ln -s ../outside/a desk/a
                        ln outside/b desk/b";
            let mut shell = std::process::Command::new("sh");
            assert!(shell.args(["-ec", made]).current_dir(&dir).status().expect("sh").success());
            prepare(&dir.join("desk"), CompanionRole::Web).expect("handed over");
            let owner = |name| dir.join(name).metadata().expect(name).uid();
            let web = CompanionRole::Web.user().expect("a user").uid;
            assert_eq!(["desk", "desk/history", "desk/history/ring"].map(owner), [web; 3]);
            assert_eq!(["outside", "outside/a", "outside/b"].map(owner), [0; 3]);
        }
    }
}
