//! Lookup of users and groups, and switching to a user.
use super::process::printed_by;
use super::user_program;
use latido_messages::{Message, msg};
use std::ffi::CString;
use std::io;
use std::process::Command;
use std::time::Duration;

/// An account that a program can run as.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The user name.
    pub name: String,
    /// Its UID.
    pub uid: u32,
    /// Its primary group.
    pub gid: u32,
    /// The ids of all the user's groups.
    pub groups: Vec<u32>,
    /// Its home directory.
    pub home: String,
}

/// The system calls for 32-bit ids. On 32-bit ARM and x86, the unsuffixed ones take 16 bits.
#[cfg(any(target_arch = "arm", target_arch = "x86"))]
const SET_GROUPS: libc::c_long = libc::SYS_setgroups32;
#[cfg(any(target_arch = "arm", target_arch = "x86"))]
const SET_GROUP: libc::c_long = libc::SYS_setresgid32;
#[cfg(any(target_arch = "arm", target_arch = "x86"))]
const SET_USER: libc::c_long = libc::SYS_setresuid32;
#[cfg(not(any(target_arch = "arm", target_arch = "x86")))]
const SET_GROUPS: libc::c_long = libc::SYS_setgroups;
#[cfg(not(any(target_arch = "arm", target_arch = "x86")))]
const SET_GROUP: libc::c_long = libc::SYS_setresgid;
#[cfg(not(any(target_arch = "arm", target_arch = "x86")))]
const SET_USER: libc::c_long = libc::SYS_setresuid;

/// Maximum number of groups per user.
const GROUPS_MAX: usize = 1024;
/// The account that the package creates for external programs.
pub(super) const PROGRAMS: &str = "latido-exec";
/// The timeout for `getent`, which may query a server.
const GETENT: Duration = Duration::from_secs(3);

impl User {
    /// Looks a user up by name, or else by UID. `group` overrides the primary group.
    ///
    /// # Errors
    /// The user or the group does not exist. The message names the missing one.
    pub fn lookup(name: &str, group: Option<&str>) -> Result<User, Message> {
        let gid = group.map(group_of).transpose();
        let known = gid.as_ref().ok().copied().flatten();
        let user = User::by_library(name, known).or_else(|| User::by_getent(name, known));
        let user = user.ok_or_else(|| msg!(user_unknown, name))?;
        gid.map(|_| user)
    }

    /// Like [`User::lookup`], but starts no process, so the static binary finds only the users in
    /// /etc/passwd.
    pub fn local(name: &str) -> Option<User> {
        User::by_library(name, None)
    }

    /// Looks a user up with `getent`. musl ignores nsswitch.conf(5), so it cannot find the users of
    /// LDAP, sssd or systemd itself.
    fn by_getent(name: &str, gid: Option<u32>) -> Option<User> {
        let entry = getent("passwd", name)?;
        let [name, _, uid, own, _, home, ..] = entry.split(':').collect::<Vec<_>>()[..] else {
            return None;
        };
        let (uid, gid) = (uid.parse().ok()?, gid.or(own.parse().ok())?);
        // The output is the user's name, followed by its supplementary GIDs.
        let others = getent("initgroups", name).unwrap_or_default();
        let others = others.split_whitespace().skip(1).flat_map(str::parse).filter(|it| *it != gid);
        let groups = [gid].into_iter().chain(others).take(GROUPS_MAX).collect();
        Some(User { name: name.to_owned(), uid, gid, groups, home: home.to_owned() })
    }

    #[allow(unsafe_code)]
    fn by_library(name: &str, gid: Option<u32>) -> Option<User> {
        let c_name = CString::new(name).ok()?;
        let mut buffer = vec![0; 16 << 10];
        // SAFETY: `passwd` is plain data, valid when zeroed. The call below fills it in.
        let mut entry: libc::passwd = unsafe { std::mem::zeroed() };
        let mut found = std::ptr::null_mut();
        // SAFETY: all pointers are valid, and `len` is the buffer's length.
        unsafe {
            let (at, len) = (buffer.as_mut_ptr(), buffer.len());
            libc::getpwnam_r(c_name.as_ptr(), &mut entry, at, len, &mut found);
            if found.is_null()
                && let Ok(uid) = name.parse()
            {
                libc::getpwuid_r(uid, &mut entry, at, len, &mut found);
            }
        }
        if found.is_null() {
            return None;
        }
        // SAFETY: the call succeeded, so the fields point to NUL-terminated strings in `buffer`.
        let text = |text: *const libc::c_char| unsafe {
            std::ffi::CStr::from_ptr(text).to_string_lossy().into_owned()
        };
        let (name, home) = (text(entry.pw_name), text(entry.pw_dir));
        let gid = gid.unwrap_or(entry.pw_gid);
        let mut groups = vec![0; GROUPS_MAX];
        let mut count = GROUPS_MAX as libc::c_int;
        // SAFETY: there is room for `count` groups.
        unsafe { libc::getgrouplist(entry.pw_name, gid, groups.as_mut_ptr(), &mut count) };
        groups.truncate(usize::try_from(count).unwrap_or(0).min(GROUPS_MAX));
        Some(User { name, uid: entry.pw_uid, gid, groups, home })
    }

    /// The default user for external programs: the first of `latido`, `latido-exec` and `nobody`
    /// that exists. No process with secrets runs as this user.
    ///
    /// # Errors
    /// None of these users exists.
    pub fn unprivileged() -> Result<User, Message> {
        let own = User::local("latido").or_else(|| User::local(PROGRAMS));
        own.map_or_else(|| User::lookup("nobody", None), Ok)
    }

    /// [`User::lookup`] with its error in English.
    pub fn find(name: &str, group: Option<&str>) -> Result<User, String> {
        Ok(User::lookup(name, group)?)
    }

    /// [`User::unprivileged`] with its error in English.
    pub fn without_rights() -> Result<User, String> {
        Ok(User::unprivileged()?)
    }

    /// The environment variables for a program that runs as this user.
    pub fn environment(&self) -> [(&str, &str); 3] {
        [("USER", &self.name), ("LOGNAME", &self.name), ("HOME", &self.home)]
    }

    /// Runs `work` on a temporary thread that has only this user's privileges.
    ///
    /// # Errors
    /// The user cannot be changed, or `work` fails.
    pub fn does(&self, work: &(dyn Fn() -> io::Result<()> + Sync)) -> io::Result<()> {
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().stack_size(128 << 10);
            let thread = thread.spawn_scoped(scope, || self.switch_to().and_then(|()| work()))?;
            thread.join().unwrap_or_else(|_| Err(io::ErrorKind::Other.into()))
        })
    }

    /// Permanently switches all threads to this user.
    ///
    /// # Errors
    /// The process is not permitted to switch to this user.
    #[allow(unsafe_code)]
    pub(super) fn switch_all_threads_to(&self) -> io::Result<()> {
        // SAFETY: the length matches the list; the other calls take no pointers.
        let failed = unsafe {
            libc::setgroups(self.groups.len(), self.groups.as_ptr()) != 0
                || libc::setresgid(self.gid, self.gid, self.gid) != 0
                || libc::setresuid(self.uid, self.uid, self.uid) != 0
        };
        if failed { Err(io::Error::last_os_error()) } else { Ok(()) }
    }

    /// Permanently switches the calling thread to this user. Safe to call between fork and exec.
    ///
    /// # Errors
    /// The process is not permitted to switch to this user.
    #[allow(unsafe_code)]
    pub(super) fn switch_to(&self) -> io::Result<()> {
        let done = |result: libc::c_long| match result {
            0 => Ok(()),
            _ => Err(io::Error::last_os_error()),
        };
        // SAFETY: the length matches the list. These are raw system calls, because libc's wrappers
        // try to change all threads.
        unsafe {
            done(libc::syscall(SET_GROUPS, self.groups.len(), self.groups.as_ptr()))?;
            done(libc::syscall(SET_GROUP, self.gid, self.gid, self.gid))?;
            done(libc::syscall(SET_USER, self.uid, self.uid, self.uid))
        }
    }
}

/// The login name of a Unix socket's peer, even after `sudo` or `su` (`loginuid`, proc(5)).
pub fn behind(connection: &impl rustix::fd::AsFd) -> Option<String> {
    let peer = rustix::net::sockopt::socket_peercred(connection).ok()?;
    let path = format!("/proc/{}/loginuid", peer.pid.as_raw_nonzero());
    let login = std::fs::read_to_string(path).ok()?.trim().parse().ok();
    // Services and cron jobs have no login UID.
    let uid = login.filter(|uid| *uid != u32::MAX).unwrap_or(peer.uid.as_raw());
    User::local(&uid.to_string()).map(|user| user.name)
}

/// Whether `id` is in use as a UID or GID on this machine.
pub(super) fn is_taken(id: u32) -> bool {
    let id = id.to_string();
    let groups = std::fs::read_to_string("/etc/group").unwrap_or_default();
    User::lookup(&id, None).is_ok()
        || groups.lines().any(|line| line.split(':').nth(2) == Some(&id))
        || getent("group", &id).is_some()
}

/// Looks up `key` in an nsswitch.conf(5) database by running `getent`.
fn getent(database: &str, key: &str) -> Option<String> {
    // Reject an empty key, which lists everything, and one that looks like an option.
    if key.is_empty() || key.starts_with('-') {
        return None;
    }
    let mut command = Command::new(user_program::find("getent".as_ref(), &["/usr/bin", "/bin"])?);
    command.args([database, key]);
    // Take the last line, because NSS modules may print warnings first.
    Some(printed_by(command, GETENT)?.lines().next_back()?.to_owned())
}

#[allow(unsafe_code)]
fn group_of(name: &str) -> Result<u32, Message> {
    let none = || msg!(user_group_unknown, name);
    let c_name = CString::new(name).map_err(|_| none())?;
    let mut buffer = vec![0; 64 << 10];
    // SAFETY: `group` is plain data, valid when zeroed. The call below fills it in.
    let mut entry: libc::group = unsafe { std::mem::zeroed() };
    let mut found = std::ptr::null_mut();
    // SAFETY: all pointers are valid, and `len` is the buffer's length.
    unsafe {
        let (at, len) = (buffer.as_mut_ptr(), buffer.len());
        libc::getgrnam_r(c_name.as_ptr(), &mut entry, at, len, &mut found);
    }
    if !found.is_null() {
        return Ok(entry.gr_gid);
    }
    let listed = || getent("group", name)?.split(':').nth(2)?.parse().ok();
    name.parse().ok().or_else(listed).ok_or_else(none)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_are_found_by_name_and_by_number() {
        let root = User::find("root", None).expect("everywhere");
        assert_eq!((root.uid, root.gid, root.home.as_str()), (0, 0, "/root"));
        assert_eq!(User::find("0", None).expect("the same").name, "root");
        let other = User::find("root", Some("daemon")).expect("a group of every system");
        assert!(other.gid > 0 && other.groups.contains(&other.gid));
        let why = User::find("nobody-of-that-name", None).expect_err("none");
        assert!(why.contains("nobody-of-that-name"), "{why}");
    }

    #[test]
    fn getent_finds_what_the_library_finds() {
        for (name, gid) in [("daemon", None), ("0", None), ("nobody", Some(1))] {
            let found = User::by_getent(name, gid).expect("a user of every system");
            assert_eq!(Some(found), User::by_library(name, gid));
        }
        for name in ["", "--help", "nobody-of-that-name"] {
            assert_eq!(User::by_getent(name, None), None);
        }
        assert!(is_taken(0) && !is_taken(3_999_999_999));
    }
}
