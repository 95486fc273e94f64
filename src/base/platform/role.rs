//! The users that Latido's own processes run as, and the dropping of privileges.
use super::user::{self, User};
use latido_messages::{Message, msg};
use rustix::process::{DumpableBehavior, geteuid, set_dumpable_behavior};
use rustix::thread::{CapabilitySet, CapabilitySets};
use std::io;

/// UIDs for roles without an account. Neither `useradd`, Debian nor systemd assigns this range, and
/// it fits into a container's usual 16 bits.
const SPARE_IDS: std::ops::Range<u32> = 61000..61180;
const ROLES: u32 = 5;

/// The role of an unprivileged process. Each has its own user (packaging/sysusers.d), so none can
/// read another's memory or files, or signal it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompanionRole {
    /// The status page, metrics, notifications and dynamic DNS.
    Web,
    /// Health checks of resources.
    Checks,
    /// Watches, traps and mon's clients.
    Monitor,
    /// Uplink selection.
    Uplink,
    /// The waking of waiting clients after a move.
    Tickle,
}

impl CompanionRole {
    fn account(self) -> &'static str {
        match self {
            CompanionRole::Web => "latido-web",
            CompanionRole::Checks => "latido-check",
            CompanionRole::Monitor => "latido-mon",
            CompanionRole::Uplink => "latido-uplink",
            CompanionRole::Tickle => "latido-tickle",
        }
    }

    fn capabilities(self) -> CapabilitySet {
        match self {
            CompanionRole::Web => CapabilitySet::empty(),
            CompanionRole::Checks | CompanionRole::Monitor => CapabilitySet::NET_RAW,
            CompanionRole::Uplink | CompanionRole::Tickle => {
                CapabilitySet::NET_RAW | CapabilitySet::NET_ADMIN
            }
        }
    }

    /// The role's account or, if that is missing, an unused UID and GID.
    ///
    /// # Errors
    /// There is no account and no unused id.
    pub fn user(self) -> Result<User, Message> {
        let name = self.account();
        User::local(name).map_or_else(|| self.without_account(&user::is_taken), Ok)
    }

    fn without_account(self, is_taken: &dyn Fn(u32) -> bool) -> Result<User, Message> {
        let name = self.account().to_owned();
        let mut ids = SPARE_IDS.filter(|id| id % ROLES == self as u32);
        let id = ids.find(|id| !is_taken(*id)).ok_or_else(|| msg!(user_unknown, name))?;
        Ok(User { name, uid: id, gid: id, groups: vec![id], home: "/".to_owned() })
    }

    /// Permanently switches to the role's user, keeping only the role's capabilities. A process
    /// that is not root keeps its user. Call it before starting any thread.
    ///
    /// # Errors
    /// There is no such user, or the kernel refuses.
    pub fn enter(self) -> Result<(), Message> {
        let user = geteuid().is_root().then(|| self.user()).transpose()?;
        let enter = || -> io::Result<()> {
            if let Some(user) = &user {
                rustix::thread::set_keep_capabilities(true)?;
                user.switch_all_threads_to()?;
                rustix::thread::set_keep_capabilities(false)?;
            }
            let kept = rustix::thread::capabilities(None)?.permitted & self.capabilities();
            let inheritable = CapabilitySet::empty();
            let sets = CapabilitySets { effective: kept, permitted: kept, inheritable };
            Ok(rustix::thread::set_capabilities(None, sets)?)
        };
        enter().map_err(|error| msg!(user_not_entered, name = self.account(), error))?;
        // Changing the user has reset the dumpable flag to `fs.suid_dumpable`.
        hide_memory();
        forbid_new_privileges();
        Ok(())
    }
}

/// Whether this user namespace has a single user, so that no role's can be entered. Outside of the
/// namespace, its root is an ordinary user.
pub fn has_only_one_user() -> bool {
    let map = std::fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
    matches!(Vec::from_iter(map.split_whitespace())[..], [_, outside, "1"] if outside != "0")
}

/// Disables core dumps, and lets only root trace this process or read its memory.
pub fn hide_memory() {
    // This cannot fail for a valid value.
    let _ = set_dumpable_behavior(DumpableBehavior::NotDumpable);
}

/// Disables set-user-ID bits and file capabilities for this thread and all that it starts.
pub fn forbid_new_privileges() {
    // This cannot fail since Linux 3.5.
    let _ = rustix::thread::set_no_new_privs(true);
}

#[cfg(test)]
mod tests {
    use super::*;
    use CompanionRole::{Checks, Monitor, Tickle, Uplink, Web};

    const ALL: [CompanionRole; ROLES as usize] = [Web, Checks, Monitor, Uplink, Tickle];

    #[test]
    fn without_accounts_each_role_has_a_number_that_nobody_else_has() {
        let ids = |is_taken: &dyn Fn(u32) -> bool| {
            ALL.map(|role| role.without_account(is_taken).expect("a number").uid)
        };
        assert_eq!(ids(&|_| false), [61000, 61001, 61002, 61003, 61004]);
        assert_eq!(ids(&|id| [61000, 61005].contains(&id)), [61010, 61001, 61002, 61003, 61004]);
        assert!(Web.without_account(&|_| true).is_err());
    }

    #[test]
    fn the_package_makes_each_account() {
        let file = latido_testing::repository("packaging/sysusers.d/latido.conf");
        let text = std::fs::read_to_string(file).expect("the file");
        for name in ALL.map(CompanionRole::account).into_iter().chain([user::PROGRAMS]) {
            assert!(text.contains(&format!("\nu {name} ")), "{name}");
        }
    }
}
