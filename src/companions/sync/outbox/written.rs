//! The paths of a receiver's backlog that have new contents.
//!
//! rsync skips a file with the same size and modification time, and some programs restore that time
//! after a write. Comparing every changed file by content would read all data after a `chown -R`.
use super::backlog::{NoticedChange, PATHS_MAX};
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::ops::Bound::{Included, Unbounded};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Written files, and new directories, which stand for everything in them.
#[derive(Debug, Default)]
pub(super) struct WrittenPaths(BTreeSet<Arc<Path>>);

impl WrittenPaths {
    /// Adds the `changes` that are among `written`, and follows the renames.
    pub(super) fn note(&mut self, changes: &[NoticedChange], written: &BTreeSet<PathBuf>) {
        for NoticedChange { path, from, .. } in changes {
            if self.0.len() >= PATHS_MAX {
                return;
            }
            if written.contains(&**path) || from.as_ref().is_some_and(|it| self.covers(it)) {
                self.0.insert(path.clone());
            } else if let Some(from) = from.as_deref() {
                let later = self.0.range::<Path, _>((Included(from), Unbounded));
                let below = later.map_while(|it| it.strip_prefix(from).ok());
                let renamed = Vec::from_iter(below.map(|name| Arc::from(path.join(name))));
                self.0.extend(renamed);
            }
        }
    }

    fn covers(&self, path: &Path) -> bool {
        path.ancestors().any(|it| self.0.contains(it))
    }

    /// Whether a file was written, and its modification time may not show that.
    pub(super) fn hides_write(&self, path: &Path, meta: &Metadata) -> bool {
        let is_set = (meta.mtime(), meta.mtime_nsec()) != (meta.ctime(), meta.ctime_nsec());
        meta.is_file() && is_set && self.covers(path)
    }

    /// Forgets the paths that are no longer pending.
    pub(super) fn retain(&mut self, is_pending: impl Fn(&Path) -> bool) {
        self.0.retain(|path| path.ancestors().any(&is_pending));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_is_followed_through_renames_and_nothing_else_counts() {
        let change = |path: &str, from: Option<&str>| NoticedChange {
            path: Path::new(path).into(),
            tree: false,
            from: from.map(|it| Path::new(it).into()),
            amount: Default::default(),
        };
        let changes = [
            change("/a/tmp", None),
            change("/a/chowned", None),
            change("/a/song", Some("/a/tmp")),
            change("/b", Some("/a")),
        ];
        let mut paths = WrittenPaths::default();
        paths.note(&changes, &["/a/tmp".into()].into());
        assert!(paths.covers("/b/song".as_ref()) && !paths.covers("/b/chowned".as_ref()));
        paths.retain(|_| false);
        assert!(!paths.covers("/b/song".as_ref()));
    }
}
