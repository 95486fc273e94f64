//! Lookups below one of the `paths`. They follow no symbolic link there, because a link may lead
//! anywhere.
use super::area::OWN;
use std::fs::{self, Metadata};
use std::path::{Component, Path, PathBuf};

/// The metadata of `name` below `root`.
pub(super) fn here(root: &Path, name: &Path) -> Option<Metadata> {
    let (mut path, mut meta) = (root.to_owned(), fs::metadata(root).ok()?);
    for part in name.components() {
        path.push(meta.is_dir().then_some(part)?);
        meta = fs::symlink_metadata(&path).ok()?;
    }
    Some(meta)
}

/// The metadata of a full path within one of `roots`.
pub(super) fn found_among(roots: &[PathBuf], path: &Path) -> Option<Metadata> {
    place_among(roots, path).and_then(|(index, name)| here(&roots[index], &name))
}

/// Validates a path from a peer. Returns the index of its root, and the path relative to that root.
pub(super) fn place_among(roots: &[PathBuf], path: &Path) -> Option<(usize, PathBuf)> {
    roots.iter().enumerate().find_map(|(index, root)| {
        let name = path.strip_prefix(root).ok()?;
        let is_plain = |part| matches!(part, Component::Normal(part) if part != OWN);
        name.components().all(is_plain).then(|| (index, name.components().collect()))
    })
}

/// Visits a path and all below it, parents first. False skips a directory's contents.
pub(super) fn visit(path: &Path, meta: &Metadata, each: &mut dyn FnMut(&Path, &Metadata) -> bool) {
    let mut open = Vec::from_iter((each(path, meta) && meta.is_dir()).then(|| path.to_owned()));
    while let Some(dir) = open.pop() {
        for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
            let (path, Ok(meta)) = (entry.path(), entry.metadata()) else { continue };
            if each(&path, &meta) && meta.is_dir() {
                open.push(path);
            }
        }
    }
}

/// Removes whatever is at a path.
pub(super) fn remove_all(path: &Path) {
    let _ = fs::remove_file(path).or_else(|_| fs::remove_dir_all(path));
}

/// Whether one of the `paths` is a single file.
pub(super) fn is_single_file(root: &Path) -> bool {
    fs::symlink_metadata(root).is_ok_and(|it| it.is_file())
}
