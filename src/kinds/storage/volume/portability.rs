//! The differences between two machines that would break a volume's data after a takeover.
use latido_config::{GroupConfig, ResourceSpec};
use latido_messages::{Message, msg};
use latido_platform::process::printed_by;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(10);
/// Maximum number of entries that a breadth-first search examines, per directory and in total.
const PER_DIRECTORY: usize = 200;
const ENTRIES_MAX: usize = 5000;
/// Upper bound on the size of PostgreSQL's list of databases, in bytes.
const CATALOGUE_MAX: u64 = 1 << 20;

/// The properties of a machine on which stored data can depend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MachineTraits {
    /// The processor, with the word size of the installed programs.
    architecture: String,
    libc: String,
    /// The installed locales, as `locale -a` lists them.
    locales: BTreeSet<String>,
    users: BTreeMap<String, u32>,
    groups: BTreeMap<String, u32>,
}

/// What the data on a volume needs of a machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DataNeeds {
    has_postgresql: bool,
    locales: BTreeSet<String>,
    /// The IDs that own files.
    users: BTreeSet<u32>,
    groups: BTreeSet<u32>,
}

/// Whether a group runs programs of the machine itself. A container brings its own users, locales
/// and C library.
pub fn uses_host_system(group: &GroupConfig) -> bool {
    use ResourceSpec::{Ocf, Run, Script, Service};
    let mut kinds = group.resources.iter().map(|resource| &resource.kind);
    kinds.any(|kind| matches!(kind, Service { .. } | Script { .. } | Run(_) | Ocf(_)))
}

impl MachineTraits {
    /// Reads this machine's traits.
    pub fn read() -> MachineTraits {
        let printed = |program: &str, argument: &str| {
            let mut command = Command::new(program);
            command.arg(argument);
            printed_by(command, LIMIT).map(|text| text.trim().to_owned())
        };
        let ids = |file: &str| {
            let entry = |line: &str| {
                let mut fields = line.split(':');
                Some((fields.next()?.to_owned(), fields.nth(1)?.parse().ok()?))
            };
            fs::read_to_string(file).unwrap_or_default().lines().filter_map(entry).collect()
        };
        // Check the programs' word size too: 32-bit Raspberry Pi OS runs on a 64-bit kernel.
        let machine = rustix::system::uname().machine().to_string_lossy().into_owned();
        let is_32_bit = printed("getconf", "LONG_BIT").is_some_and(|bits| bits == "32");
        let architecture = match machine.as_str() {
            "aarch64" | "armv6l" | "armv7l" | "armv8l" if is_32_bit => "32-bit ARM".to_owned(),
            "x86_64" if is_32_bit => "i686".to_owned(),
            _ => machine,
        };
        MachineTraits {
            architecture,
            libc: printed("getconf", "GNU_LIBC_VERSION").unwrap_or("not glibc".to_owned()),
            locales: printed("locale", "-a").unwrap_or_default().lines().map(Into::into).collect(),
            users: ids("/etc/passwd"),
            groups: ids("/etc/group"),
        }
    }
}

impl DataNeeds {
    /// Searches these directories. Also returns an SQLite database in WAL mode, if there is one.
    pub fn of(paths: &[PathBuf], machines: &[&MachineTraits]) -> (DataNeeds, Option<PathBuf>) {
        let (mut needs, mut wal) = (DataNeeds::default(), None);
        let mut queue: VecDeque<PathBuf> = paths.iter().cloned().collect();
        for _ in 0..ENTRIES_MAX {
            let Some(path) = queue.pop_front() else { break };
            let Ok(found) = path.symlink_metadata() else { continue };
            needs.users.insert(found.uid());
            needs.groups.insert(found.gid());
            if found.is_dir() && path.join("global/pg_control").exists() {
                needs.has_postgresql = true;
                needs.find_locales(&path.join("global"), machines);
            } else if found.is_dir() && queue.len() < ENTRIES_MAX {
                queue.extend(entries(&path).map(|entry| entry.path()));
            } else if wal.is_none() && found.is_file() && is_wal_database(&path) {
                wal = Some(path);
            }
        }
        (needs, wal)
    }

    /// Finds the locales of PostgreSQL's databases by searching the files in `global` for their
    /// names. The catalogue that holds them has no fixed file name.
    fn find_locales(&mut self, global: &Path, machines: &[&MachineTraits]) {
        let normalised = |text: &str| text.to_ascii_lowercase().replace('-', "");
        for entry in entries(global) {
            let text = String::from_utf8_lossy(&head(&entry.path(), CATALOGUE_MAX)).into_owned();
            let words = text.split(|c: char| !c.is_ascii_graphic()).filter(|it| it.contains('_'));
            let words: Vec<String> = words.map(normalised).collect();
            let known = machines.iter().flat_map(|machine| &machine.locales);
            let used = known.filter(|locale| words.contains(&normalised(locale)));
            self.locales.extend(used.cloned());
        }
    }

    /// Why the data would not work on both machines, each given with its node's name.
    pub fn conflicts(
        &self,
        machines: [(&str, &MachineTraits); 2],
        uses_host_system: bool,
    ) -> Vec<Message> {
        let differing = |of: fn(&MachineTraits) -> &String| {
            let differs = self.has_postgresql && of(machines[0].1) != of(machines[1].1);
            differs.then(|| machines.map(|(node, it)| msg!(volume_value_on, value = of(it), node)))
        };
        let mut found = Vec::new();
        if let Some([first, second]) = differing(|it| &it.architecture) {
            found.push(msg!(volume_unlike_architecture, first, second));
        }
        if !uses_host_system {
            return found;
        }
        // The C library matters only if a locale is used: the C locale sorts by bytes everywhere.
        if let Some([first, second]) = differing(|it| &it.libc).filter(|_| !self.locales.is_empty())
        {
            found.push(msg!(volume_unlike_libc, first, second));
        }
        for (node, machine) in machines {
            let missing = self.locales.difference(&machine.locales);
            found.extend(missing.map(|locale| msg!(volume_unlike_locale, locale, node)));
        }
        let [(_, first), (node, second)] = machines;
        for (group, used, ours, theirs) in [
            (false, &self.users, &first.users, &second.users),
            (true, &self.groups, &first.groups, &second.groups),
        ] {
            // An account that the peer lacks matters only if it is a system account.
            let differs = |(name, id): &(&String, &u32)| {
                used.contains(id) && theirs.get(*name).map_or(**id < 1000, |other| other != *id)
            };
            found.extend(ours.iter().find(differs).map(|(name, id)| {
                msg!(volume_unlike_id, group, name, id, other = theirs.get(name), node)
            }));
        }
        found
    }
}

fn entries(directory: &Path) -> impl Iterator<Item = fs::DirEntry> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().take(PER_DIRECTORY)
}

/// The first bytes of a file; empty unless it is a regular file.
fn head(path: &Path, count: u64) -> Vec<u8> {
    use std::io::Read;
    use std::os::unix::fs::OpenOptionsExt;
    let (mut bytes, flags) = (Vec::new(), libc::O_NOFOLLOW | libc::O_NONBLOCK);
    if path.symlink_metadata().is_ok_and(|it| it.is_file())
        && let Ok(file) = fs::File::options().read(true).custom_flags(flags).open(path)
    {
        let _ = file.take(count).read_to_end(&mut bytes);
    }
    bytes
}

/// Whether it is an SQLite database in WAL mode: byte 18 is 2 (sqlite.org/fileformat.html).
fn is_wal_database(path: &Path) -> bool {
    let name = path.to_string_lossy();
    ["db", "sqlite", "sqlite3"].iter().any(|end| name.ends_with(end)) && {
        let header = head(path, 19);
        header.starts_with(b"SQLite format 3\0") && header.get(18) == Some(&2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_differences_that_the_data_depends_on_are_reported() {
        let machine = |architecture: &str, libc: &str, locale: &str, id| MachineTraits {
            architecture: architecture.into(),
            libc: libc.into(),
            locales: [locale.into()].into(),
            users: [("postgres".into(), id), (format!("user{id}"), 1000)].into(),
            groups: BTreeMap::new(),
        };
        let laptop = machine("x86_64", "glibc 2.36", "es_ES.utf8", 105);
        let pi = machine("aarch64", "glibc 2.41", "en_GB.utf8", 110);
        let conflicts = |needs: &DataNeeds, other, uses_host| {
            needs.conflicts([("laptop", &laptop), ("pi", other)], uses_host)
        };
        let sqlite = DataNeeds { users: [0, 1000].into(), ..DataNeeds::default() };
        assert!(conflicts(&sqlite, &pi, true).is_empty());

        let dir = latido_testing::TempDir::new();
        fs::create_dir_all(dir.path("15/main/global")).unwrap();
        fs::write(dir.path("15/main/global/pg_control"), "").unwrap();
        fs::write(dir.path("15/main/global/1262"), b"shop\0\x19es_ES.UTF-8\x19es_ES.UTF-8")
            .unwrap();
        let found = DataNeeds::of(&[dir.path("15")], &[&laptop, &pi]).0;
        let postgresql = DataNeeds { users: [105].into(), ..found };
        assert!(conflicts(&postgresql, &laptop, true).is_empty());
        let all = conflicts(&postgresql, &pi, true);
        let expected = ["aarch64 on pi", "2.41 on pi", "es_ES.utf8, which pi", "ID 110 on pi"];
        assert_eq!(all.len(), expected.len(), "{all:?}");
        all.iter().zip(expected).for_each(|(why, words)| assert!(why.contains(words), "{why}"));
        assert_eq!(conflicts(&postgresql, &pi, false), all[..1], "in a container");
    }
}
