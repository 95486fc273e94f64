//! The search for files that cannot be copied faithfully: databases, mapped files, and files whose
//! user or group may have another ID on a peer.
use crate::pattern::Patterns;
use crate::protocol::{AccountKind, UsedAccount};
use crate::tree::visit;
use crate::{accounts, databases};
use latido_config::FileSync;
use latido_messages::{Message, ids, msg};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The most users and groups that are compared.
const ACCOUNTS_MAX: usize = 256;
/// The most entries that are searched while a command waits.
const ENTRIES_MAX: usize = 100_000;

/// What a search has found.
#[derive(Default)]
pub(super) struct FileHazards {
    pub(super) warnings: Vec<Message>,
    pub(super) accounts: Vec<UsedAccount>,
}

/// A message about a database among the files of `sync`. A very large tree is searched in part.
pub fn find_database(sync: &FileSync) -> Option<Message> {
    let found = FileHazards::search_some(sync, &BTreeSet::new(), ENTRIES_MAX).warnings.pop();
    found.filter(|it| it.is(ids::sync_database))
}

impl FileHazards {
    /// Searches the files of `sync`. `mapped`: the result of [`crate::open_files::mapped`].
    pub(super) fn search(sync: &FileSync, mapped: &BTreeSet<(u64, PathBuf)>) -> FileHazards {
        FileHazards::search_some(sync, mapped, usize::MAX)
    }

    fn search_some(
        sync: &FileSync,
        mapped: &BTreeSet<(u64, PathBuf)>,
        mut left: usize,
    ) -> FileHazards {
        let (roots, silenced) = (&sync.paths, Patterns::new(&sync.no_warn));
        let (mut found, mut maps, mut owners) = (BTreeSet::new(), BTreeSet::new(), BTreeMap::new());
        let patterns = Patterns::new(&sync.exclude);
        for root in roots {
            let Ok(top) = root.metadata() else { continue };
            let roots = std::slice::from_ref(root);
            visit(root, &top, &mut |path, meta| {
                left = left.saturating_sub(1);
                if left == 0 || !patterns.carry(roots, path, meta.is_dir()) {
                    return false;
                }
                let whole = databases::database_of(path);
                if silenced.names(roots, path, meta.is_dir()) || silenced.names(roots, whole, false)
                {
                    return true;
                }
                found.extend(databases::kind_of(path, meta).map(|kind| (path.to_owned(), kind)));
                if mapped.contains(&(meta.ino(), path.file_name().unwrap_or_default().into())) {
                    maps.insert(path.to_owned());
                }
                for id in [(AccountKind::User, meta.uid()), (AccountKind::Group, meta.gid())] {
                    owners.entry(id).or_insert_with(|| path.to_owned());
                }
                true
            });
        }
        let files: BTreeSet<&Path> = found.iter().map(|(path, _)| path.as_path()).collect();
        maps.retain(|path| !files.contains(databases::database_of(path)));
        // The pattern for a file with its journals.
        let pattern = |path: &Path| {
            format!("{}*", databases::database_of(path).file_name().unwrap_or_default().display())
        };
        let mut hazards = FileHazards::default();
        if let Some((path, kind)) = found.pop_first() {
            let name = match databases::directory_of(&path) {
                Some(dir) => format!("{}/", dir.file_name().unwrap_or_default().display()),
                None => pattern(&path),
            };
            hazards.warnings.push(msg!(sync_database, path, kind, name, more = found.len()));
        }
        hazards
            .warnings
            .extend(maps.first().map(|path| msg!(sync_mapped_file, path, name = pattern(path))));
        for kind in [AccountKind::User, AccountKind::Group] {
            let used = accounts::ids(kind).into_iter().filter_map(|(name, id)| {
                let example = owners.get(&(kind, id)).filter(|_| id != 0)?.as_path().into();
                Some(UsedAccount { kind, name, id, example })
            });
            hazards.accounts.extend(used.take(ACCOUNTS_MAX / 2));
        }
        hazards
    }
}
