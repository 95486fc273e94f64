//! The scanner of the services' files. One thread compares them with the peers', and another
//! records them in trials.
use latido_config::{NodeConfig, name_hash};
use latido_resource::service_files::{FileRoot, FileScan, FileScanner};
use std::collections::BTreeSet;
use std::path::Path;

/// The scanner, and what its last scan has found.
#[derive(Debug, Default)]
pub(crate) struct SharedScanner {
    scanner: FileScanner,
    /// Each root, with a hash of its files.
    roots: Vec<(FileRoot, u32)>,
}

impl SharedScanner {
    pub(crate) fn scan(&mut self, config: &NodeConfig, roots: Vec<FileRoot>) -> FileScan {
        let scan = self.scanner.scan(config, roots);
        let with_hash = |root: &FileRoot| {
            let below = scan.files.iter().filter(|it| Path::new(it.0).starts_with(&root.path));
            (root.clone(), name_hash(&format!("{:?}", Vec::from_iter(below))))
        };
        self.roots = scan.roots.iter().map(with_hash).collect();
        scan
    }

    /// Scans the same roots again, if `group` has any.
    pub(crate) fn refresh(&mut self, config: &NodeConfig, group: &str) {
        if self.of(group).next().is_some() {
            self.scan(config, self.roots.iter().map(|it| it.0.clone()).collect());
        }
    }

    pub(crate) fn of(&self, group: &str) -> impl Iterator<Item = &(FileRoot, u32)> {
        self.roots.iter().filter(move |it| it.0.groups.contains(group))
    }

    /// The packages of a group's services, each with its upstream version.
    pub(crate) fn releases(&self, group: &str) -> BTreeSet<String> {
        self.of(group).filter_map(|it| it.0.release.clone()).collect()
    }
}
