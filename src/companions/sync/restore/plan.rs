//! The plan of a restore: one step for each file.
use crate::conflict_store::place_in;
use crate::databases::{database_of, journals_of};
use crate::differences::{ChangedSide, FileDifference};
use crate::protocol::WirePath;
use crate::requests::{RestoreScope, RestoreStep, SavedFile};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A file as the owner has it now.
#[derive(Clone, Copy)]
pub(super) struct ServedFile {
    pub(super) version: u64,
    pub(super) is_database: bool,
}

/// The action for each path, and the version to restore.
type RestorePlan<'a> = BTreeMap<PathBuf, (RestoreStep, Option<&'a SavedFile>)>;

/// Plans the restore of the files that another node has saved. `now` returns this node's current
/// version of a file.
pub(super) fn plan<'a>(
    (saved, differences): (&'a [SavedFile], &'a [FileDifference]),
    which: &RestoreScope,
    now: &dyn Fn(&Path) -> Option<ServedFile>,
) -> RestorePlan<'a> {
    let version = |path: &Path| now(path).map(|file| file.version);
    let named = |file: &SavedFile| match which {
        RestoreScope::Below(WirePath(path)) => {
            let is_unit = || now(database_of(&file.path.0)).is_none_or(|it| it.is_database);
            let is_below = |it: &Path| {
                it.starts_with(path) || database_of(it) == database_of(path) && is_unit()
            };
            is_below(&file.path.0) || is_below(&place_in(&file.batch.0, &file.path.0))
        }
        RestoreScope::All | RestoreScope::Merge | RestoreScope::Created => !file.reviewed,
    };
    // Prefer unreviewed copies: reviewed ones may be files that an earlier restore replaced.
    let any_new = saved.iter().any(|file| named(file) && !file.undo && !file.reviewed);
    let wanted = |file: &&SavedFile| named(file) && !(any_new && file.reviewed);
    // The saved files are ordered oldest first, so the last version of each wins.
    let last = |undo: bool| -> BTreeMap<&Path, &SavedFile> {
        let files = saved.iter().filter(|file| file.undo == undo).filter(wanted);
        files.map(|file| (file.path.0.as_path(), file)).collect()
    };
    let (conflicts, undo, mut plan) = (last(false), last(true), RestorePlan::new());
    let sides: BTreeMap<&Path, &FileDifference> =
        differences.iter().map(|one| (one.path.0.as_path(), one)).collect();
    for (path, file) in conflicts {
        let here = version(path);
        if *which == RestoreScope::Created {
            let is_new = sides.get(path).is_some_and(|it| it.side == ChangedSide::CreatedHere);
            plan.extend(
                (is_new && here.is_none())
                    .then(|| (path.to_owned(), (RestoreStep::Restore, Some(file)))),
            );
            continue;
        }
        let one_sided = sides.get(path).is_some_and(|it| {
            // A copy that was not whole may be the stale one, such as under a lost mount.
            let is_lost = it.side == ChangedSide::LostThere && !file.partial;
            (it.side == ChangedSide::Here || is_lost) && it.version == here
        });
        let restored = *which != RestoreScope::Merge || here.is_none() || one_sided;
        plan.insert(
            path.to_owned(),
            (if restored { RestoreStep::Restore } else { RestoreStep::Both }, Some(file)),
        );
    }
    for (&path, difference) in &sides {
        let (here, file) = (version(path), undo.get(path).copied());
        let step = match (difference.side, which) {
            (_, RestoreScope::Below(_) | RestoreScope::Created)
            | (ChangedSide::Here | ChangedSide::CreatedHere | ChangedSide::LostThere, _) => {
                continue;
            }
            (ChangedSide::DeletedHere | ChangedSide::CreatedThere, _) if here.is_none() => continue,
            (ChangedSide::DeletedHere, RestoreScope::Merge) if here != difference.version => {
                RestoreStep::Both
            }
            (ChangedSide::DeletedHere, _) | (ChangedSide::CreatedThere, RestoreScope::All) => {
                RestoreStep::Delete
            }
            (ChangedSide::There, RestoreScope::All) if file.is_some() => RestoreStep::Restore,
            (ChangedSide::There, RestoreScope::All) => RestoreStep::Unsaved,
            (ChangedSide::There | ChangedSide::CreatedThere, RestoreScope::Merge) => continue,
        };
        plan.entry(path.to_owned()).or_insert((step, file));
    }
    let changed = plan.iter().filter(|(_, (step, _))| is_change(*step));
    for database in changed.map(|(path, _)| database_of(path).to_owned()).collect::<BTreeSet<_>>() {
        keep_together(&mut plan, &database, which, now, undo.get(&*database).copied());
    }
    plan
}

/// Whether a step changes the served files.
pub(super) fn is_change(step: RestoreStep) -> bool {
    matches!(step, RestoreStep::Restore | RestoreStep::Delete)
}

/// Makes a plan take an SQLite database and its journals from one side. SQLite would apply a
/// journal to another version of its database, and corrupt it.
///
/// `base`: the other side's database, if that has no conflict copy.
fn keep_together<'a>(
    plan: &mut RestorePlan<'a>,
    database: &Path,
    which: &RestoreScope,
    now: &dyn Fn(&Path) -> Option<ServedFile>,
    base: Option<&'a SavedFile>,
) {
    let mut journals = journals_of(database).to_vec();
    journals.retain(|it| plan.contains_key(it) || now(it).is_some());
    if journals.is_empty() || !now(database).is_some_and(|it| it.is_database) {
        return;
    }
    let changes = |path: &Path| plan.get(path).map(|(step, _)| is_change(*step));
    let is_whole = changes(database).unwrap_or(base.is_some())
        && journals.iter().all(|it| changes(it).unwrap_or(true));
    if is_whole && !matches!(which, RestoreScope::Merge | RestoreScope::Created) {
        plan.entry(database.to_owned()).or_insert((RestoreStep::Restore, base));
        for journal in journals {
            plan.entry(journal).or_insert((RestoreStep::Delete, None));
        }
    } else {
        for path in journals.into_iter().chain([database.to_owned()]) {
            plan.entry(path).and_modify(|(step, _)| *step = RestoreStep::Both);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(name: &str) -> WirePath {
        WirePath(Path::new("/www").join(name))
    }

    fn saved(file: &str, undo: bool) -> SavedFile {
        let (path, batch) = (name(file), WirePath("/kept/1".into()));
        SavedFile {
            path,
            batch,
            at: 100.0,
            bytes: 1,
            why: String::new(),
            reviewed: false,
            undo,
            partial: false,
        }
    }

    fn describe(plan: &RestorePlan<'_>) -> String {
        let steps = plan.iter().map(|(path, (step, _))| format!("{step:?} {}", path.display()));
        steps.collect::<Vec<_>>().join(", ").replace("/www/", "")
    }

    #[test]
    fn a_database_and_its_journals_come_from_one_side() {
        use RestoreScope::{All, Below, Merge};
        for (which, copies, served, expected) in [
            (All, "db db-wal", "db db-wal", "Restore db, Restore db-wal"),
            (All, "db", "db db-shm db-wal", "Restore db, Delete db-shm, Delete db-wal"),
            (Below(name("db")), "db db-wal x", "db", "Restore db, Restore db-wal"),
            (Below(name("db-wal")), "db db-wal", "db", "Restore db, Restore db-wal"),
            // A journal alone needs the database that both sides had: `+` marks that copy.
            (Below(name("db-wal")), "+db db-wal", "db", "Restore db, Restore db-wal"),
            (All, "db-wal", "db", "Both db-wal"),
            (Merge, "db db-journal x", "db", "Both db, Both db-journal, Restore x"),
            (Merge, "db db-wal", "", "Restore db, Restore db-wal"),
        ] {
            let files: Vec<_> = copies
                .split(' ')
                .map(|it| saved(it.trim_matches('+'), it.starts_with('+')))
                .collect();
            let file = ServedFile { version: 1, is_database: true };
            let now = |path: &Path| served.split(' ').any(|it| name(it).0 == path).then_some(file);
            assert_eq!(describe(&plan((&files, &[]), &which, &now)), expected, "{which:?}");
        }
    }

    #[test]
    fn a_merge_does_not_revert_a_file_to_the_version_of_a_damaged_copy() {
        let lost =
            [FileDifference { path: name("page"), side: ChangedSide::LostThere, version: Some(1) }];
        let now = |_: &Path| Some(ServedFile { version: 1, is_database: false });
        for (partial, expected) in [(false, "Restore page"), (true, "Both page")] {
            let files = [SavedFile { partial, ..saved("page", false) }];
            assert_eq!(describe(&plan((&files, &lost), &RestoreScope::Merge, &now)), expected);
        }
    }

    #[test]
    fn a_merge_takes_what_one_side_changed_and_keeping_a_node_takes_all_of_it() {
        let mut files =
            ["new", "edited", "both", "edited since"].map(|it| saved(it, false)).to_vec();
        files.push(saved("theirs", true));
        let differences = [
            ("edited", ChangedSide::Here, 1),
            ("edited since", ChangedSide::Here, 2),
            ("deleted", ChangedSide::DeletedHere, 1),
            ("theirs", ChangedSide::There, 1),
            ("too big", ChangedSide::There, 1),
            ("created", ChangedSide::CreatedThere, 1),
        ]
        .map(|(file, side, version)| FileDifference {
            path: name(file),
            side,
            version: Some(version),
        });
        let file = ServedFile { version: 1, is_database: false };
        let now = |path: &Path| (!path.ends_with("new")).then_some(file);
        let steps = |which: RestoreScope| describe(&plan((&files, &differences), &which, &now));
        assert_eq!(
            steps(RestoreScope::Merge),
            "Both both, Delete deleted, Restore edited, Both edited since, Restore new"
        );
        assert_eq!(
            steps(RestoreScope::All),
            "Restore both, Delete created, Delete deleted, Restore edited, Restore edited since, \
             Restore new, Restore theirs, Unsaved too big"
        );
    }
}
