//! The checks of users and groups. rsync matches owners by name where both nodes know the name, and
//! otherwise keeps the ID.
use super::protocol::{AccountKind, UsedAccount};
use latido_messages::{Message, msg};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::path::Path;

const PASSWD: &str = "/etc/passwd";
const GROUP: &str = "/etc/group";
/// The IDs of people's accounts (login.defs(5)). All others are the system's.
const REGULAR: Range<u32> = 1000..60_000;
/// The account files, each with the fields that must not change for a system account. The dates in
/// `shadow` differ between any two machines.
const PROTECTED: [(&str, AccountKind, &[usize]); 4] = [
    (PASSWD, AccountKind::User, &[1, 2, 3, 5, 6]),
    ("/etc/shadow", AccountKind::User, &[1]),
    (GROUP, AccountKind::Group, &[2]),
    ("/etc/gshadow", AccountKind::Group, &[1]),
];

/// Whether this file defines the machine's users or groups.
pub fn is_account_file(path: &Path) -> bool {
    PROTECTED.iter().any(|(file, ..)| path == Path::new(file))
}

fn read(path: impl AsRef<Path>) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}

/// The fields of each line, by its first one.
fn records(text: &str) -> BTreeMap<&str, Vec<&str>> {
    // Read backwards, so that the first of two lines with the same name wins.
    let lines = text.lines().rev().map(|line| line.split(':').collect::<Vec<_>>());
    lines.map(|fields| (fields[0], fields)).collect()
}

fn parse_ids(text: &str) -> BTreeMap<String, u32> {
    let id = |(name, fields): (&str, Vec<&str>)| Some((name.into(), fields.get(2)?.parse().ok()?));
    records(text).into_iter().filter_map(id).collect()
}

/// The ID of each local name.
pub(super) fn ids(kind: AccountKind) -> BTreeMap<String, u32> {
    parse_ids(&read(if kind == AccountKind::User { PASSWD } else { GROUP }))
}

/// The first of the owner's accounts whose files would belong to somebody else here.
pub(super) fn mismatch(used: &[UsedAccount], owner: &str, is_numeric: bool) -> Option<Message> {
    [AccountKind::User, AccountKind::Group].into_iter().find_map(|kind| {
        let mut used = used.iter().filter(|it| it.kind == kind).peekable();
        let local = used.peek().map(|_| ids(kind))?;
        used.find_map(|UsedAccount { name, id, example, .. }| {
            let (theirs, path) = (id.to_string(), &example.0);
            let Some(ours) = local.get(name) else {
                let (other, _) = local.iter().find(|it| it.1 == id).filter(|_| !is_numeric)?;
                let add = if kind == AccountKind::User { "useradd" } else { "groupadd" };
                return Some(msg!(sync_unknown_account, name, owner, other, path, add));
            };
            let ours = (is_numeric && ours != id).then(|| ours.to_string())?;
            Some(match kind {
                AccountKind::User => msg!(sync_other_uid, name, theirs, owner, ours, path),
                AccountKind::Group => msg!(sync_other_gid, name, theirs, owner, ours, path),
            })
        })
    })
}

/// Refuses to replace or delete an account file if that would change the system accounts.
pub(super) fn check_replacement(path: &Path, new: Option<&Path>) -> Result<(), Message> {
    let Some((file, kind, fields)) = PROTECTED.iter().find(|it| path == Path::new(it.0)) else {
        return Ok(());
    };
    let new = new.map(read).unwrap_or_default();
    let added = if [PASSWD, GROUP].contains(file) { parse_ids(&new) } else { BTreeMap::new() };
    let system = ids(*kind).into_iter().chain(added).filter(|(_, id)| !REGULAR.contains(id));
    let names = changed(system.map(|(name, _)| name).collect(), [&read(path), &new], fields);
    if names.is_empty() { Ok(()) } else { Err(msg!(sync_system_accounts, path, names)) }
}

/// The `names` whose `fields` differ between two versions of an account file.
fn changed(names: BTreeSet<String>, versions: [&str; 2], fields: &[usize]) -> Vec<String> {
    let [old, new] = versions.map(records);
    let differs = |name: &String| match (old.get(&**name), new.get(&**name)) {
        (Some(old), Some(new)) => fields.iter().any(|field| old.get(*field) != new.get(*field)),
        (old, new) => old != new,
    };
    names.into_iter().filter(differs).collect()
}

#[test]
fn only_the_essentials_of_system_accounts_count() {
    let old = "root:hash:19000\nsshd:!:19000\nana:hash:19000";
    for (new, expected) in [
        ("sshd:!:19500\nroot:hash:19500\nana:other:19500\nluis:hash:19500", &[][..]),
        ("root:other:19000\nroot:hash:19000\nsshd:!:19000", &["root"]),
        ("", &["root", "sshd"]),
    ] {
        assert_eq!(changed(["root".into(), "sshd".into()].into(), [old, new], &[1]), expected);
    }
}
