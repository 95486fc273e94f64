//! The state directories of the companions that do not run as root.
use latido_platform::role::CompanionRole;
use rustix::fd::{AsFd, BorrowedFd};
use rustix::fs::{AtFlags, Dir, FileType, Gid, Mode, OFlags, Uid};
use std::fs::{DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::Path;

/// No companion makes deeper directories.
const DEPTH_MAX: usize = 4;

/// Makes a companion's directory, and gives it to the role's user with all that is in it: an
/// earlier version, or this one before the account was made, has written it as another user.
///
/// # Errors
/// It cannot be made, or handed over.
pub(super) fn prepare(path: &Path, role: CompanionRole) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o755).create(path)?;
    // That user has to pass the state directory, which a service manager may have made for root
    // alone. What else is in it has permissions of its own.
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
        // The former user is locked out first, and the new one comes in last: so a hand-over that
        // is interrupted is repeated.
        std::os::unix::fs::chown(path, Some(0), Some(0))?;
        set_mode(0o700)?;
        let ids = (Uid::from_raw(owner.uid), Gid::from_raw(owner.gid));
        hand_over(File::open(path)?.as_fd(), ids, DEPTH_MAX)?;
    }
    // The page asks the watcher through a socket in that one's directory.
    std::os::unix::fs::chown(path, Some(owner.uid), Some(page.gid))?;
    set_mode(if role == CompanionRole::Web { 0o700 } else { 0o750 })
}

/// Changes the owner of what is in a directory. Other programs have run as the former owner, so it
/// follows no link, and leaves alone a file that has another name elsewhere.
fn hand_over(dir: BorrowedFd<'_>, (uid, gid): (Uid, Gid), depth: usize) -> io::Result<()> {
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
                // Under hardening.conf root cannot read the directories of others.
                give(Uid::ROOT)?;
                let flags = OFlags::DIRECTORY | OFlags::CLOEXEC;
                let inner = rustix::fs::openat(&file, c".", flags, Mode::empty())?;
                hand_over(inner.as_fd(), (uid, gid), depth - 1)?;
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
        use super::super::*;
        use latido_testing::TempDir;

        #[test]
        fn the_files_of_the_former_user_are_handed_over_but_nothing_that_a_link_leads_to() {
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
