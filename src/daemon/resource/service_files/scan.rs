//! The checksums of the files below the roots.
use super::FileRoot;
use latido_config::{NodeConfig, PathPatterns, name_hash};
use latido_driver::group_provides;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::Read;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;

/// The checksum of a file that does not exist.
pub const ABSENT: u32 = 0;
/// The most files and directories that are compared.
pub const FILES_MAX: usize = 2000;
/// A longer file is compared only by its length and mode, and is not copied.
pub const CONTENTS_MAX: u64 = 256 << 10;

/// The endings of what editors and package managers leave beside a file.
const LEFTOVERS: [&str; 10] = [
    "~",
    "#",
    ".swp",
    ".swo",
    ".save",
    ".dpkg-dist",
    ".dpkg-old",
    ".dpkg-new",
    ".ucf-dist",
    ".ucf-old",
];
/// The beginnings of the paths that have their own commands.
const OWN: [&str; 2] = ["/etc/latido/latido.toml", "/etc/latido/keys"];

/// A node's files at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileScan {
    /// Where they were looked for.
    pub roots: Vec<FileRoot>,
    /// The checksum of each file and link.
    pub files: BTreeMap<String, u32>,
    /// What is not compared, although it lies in a root.
    pub(super) left_out: LeftOutPaths,
    /// The root in which [`FILES_MAX`] was reached.
    pub overflow: Option<String>,
}

/// The paths that are not compared, with everything below them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LeftOutPaths {
    ignored: PathPatterns,
    /// Replicated, unreadable, or past [`FILES_MAX`].
    others: BTreeSet<String>,
}

impl LeftOutPaths {
    pub(super) fn cover(&self, path: &str) -> bool {
        self.others.iter().any(|dir| Path::new(path).starts_with(dir))
            || OWN.iter().any(|own| path.starts_with(own))
            || self.ignored.cover(path)
    }
}

impl FileScan {
    /// The root of a path, if the path is compared.
    pub fn root_of(&self, path: &str) -> Option<&FileRoot> {
        let root = self.roots.iter().find(|root| Path::new(path).starts_with(&root.path));
        root.filter(|_| !self.left_out.cover(path))
    }
}

/// A file's inode, length and time of change.
type InodeStamp = (u64, u64, i64, i64);

/// The reader of the files. It reads one again only if it has changed.
#[derive(Debug, Default)]
pub struct FileScanner(BTreeMap<String, (InodeStamp, u32)>);

impl FileScanner {
    /// Looks at all files. A root may be a link; below it, no link is followed.
    pub fn scan(&mut self, config: &NodeConfig, roots: Vec<FileRoot>) -> FileScan {
        let replicated = config.syncs.iter().flat_map(|sync| &sync.paths);
        let left_out = LeftOutPaths {
            ignored: config.service_files.ignore.clone(),
            others: replicated.map(|path| path.display().to_string()).collect(),
        };
        let (mut scan, mut budget) = (FileScan { left_out, ..FileScan::default() }, FILES_MAX);
        for FileRoot { path: root, .. } in &roots {
            let (mut waiting, before) = (vec![root.clone()], budget);
            while let Some(path) = waiting.pop() {
                if scan.left_out.cover(&path) {
                    continue;
                } else if budget == 0 {
                    // One large root must not keep the others from being compared.
                    scan.files.retain(|path, _| !Path::new(path).starts_with(root));
                    scan.overflow.get_or_insert_with(|| root.clone());
                    scan.left_out.others.insert(root.clone());
                    budget = before;
                    break;
                }
                budget -= 1;
                if self.visit(config, (&path, path == *root), &mut scan, &mut waiting).is_none() {
                    scan.left_out.others.insert(path);
                }
            }
        }
        scan.roots = roots;
        // The files of a root that is too large are remembered, or each scan would read them.
        if scan.overflow.is_none() || self.0.len() > 4 * FILES_MAX {
            self.0.retain(|path, _| scan.files.contains_key(path));
        }
        scan
    }

    /// Adds a file to the scan, or a directory's entries to `waiting`. `None`: it is not compared.
    fn visit(
        &mut self,
        config: &NodeConfig,
        (path, is_root): (&str, bool),
        scan: &mut FileScan,
        waiting: &mut Vec<String>,
    ) -> Option<()> {
        let is_moving = || group_provides(&[], &config.groups, path.as_ref());
        let metadata = match if is_root { fs::metadata(path) } else { fs::symlink_metadata(path) } {
            _ if is_root && is_moving() => return None,
            Err(error) => return (error.kind() == std::io::ErrorKind::NotFound).then_some(()),
            Ok(metadata) if metadata.is_dir() && is_moving() => return None,
            Ok(metadata) => metadata,
        };
        if metadata.is_dir() {
            let entries = fs::read_dir(path).ok()?.flatten();
            let paths = entries.filter_map(|it| it.path().into_os_string().into_string().ok());
            waiting.extend(paths.filter(|path| !LEFTOVERS.iter().any(|end| path.ends_with(end))));
        } else {
            scan.files.insert(path.to_owned(), self.checksum(path, &metadata)?);
        }
        Some(())
    }

    fn checksum(&mut self, path: &str, metadata: &Metadata) -> Option<u32> {
        let stamp = (metadata.ino(), metadata.len(), metadata.ctime(), metadata.ctime_nsec());
        if let Some((_, checksum)) = self.0.get(path).filter(|(known, _)| *known == stamp) {
            return Some(*checksum);
        }
        let mut bytes = Vec::new();
        if metadata.is_symlink() {
            bytes = fs::read_link(path).ok()?.into_os_string().into_encoded_bytes();
        } else if !metadata.is_file() {
            return None;
        } else if metadata.len() <= CONTENTS_MAX {
            // It may have become a FIFO meanwhile.
            let file = fs::File::options().read(true).custom_flags(libc::O_NONBLOCK).open(path);
            file.ok()?.take(CONTENTS_MAX).read_to_end(&mut bytes).ok()?;
        }
        let text = format!("{:o} {} {}", metadata.mode(), metadata.len(), bytes.escape_ascii());
        let checksum = name_hash(&text).max(ABSENT + 1);
        self.0.insert(path.to_owned(), (stamp, checksum));
        Some(checksum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service_files::{FileBaseline, RootSearch};
    use latido_testing::TempDir;

    /// Scans `dir` under a configuration with this `[service_files]`, in which `@` is `dir`.
    fn scan(dir: &TempDir, table: &str) -> FileScan {
        let text = "[cluster]\nname = 't'\nnodes = ['a', 'b']\n[quorum]\nrule = 'assume-dead'\n\
            [keys]\nauthenticated = false\n[[link]]\nudp = 'broadcast'\ninterface = 'eth0'\n\
            [[group]]\nname = 'web'\nresources = [{ address = '10.0.0.9/24' }]\n[service_files]\n";
        let (file, table) = (dir.join("toml"), table.replace('@', &dir.to_string_lossy()));
        fs::write(&file, [text, &table].concat()).expect("written");
        let loaded = latido_config::load_draft(&file, "a");
        let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
        FileScanner::default().scan(&config, RootSearch::default().roots(&config, 0, Vec::new()))
    }

    #[test]
    fn ignored_files_do_not_count_and_are_no_change_when_they_are_compared_again() {
        let dir = TempDir::new();
        fs::create_dir(dir.join("app")).expect("created");
        let write = |name: &str| fs::write(dir.join(name), name).expect("written");
        (0..FILES_MAX).for_each(|number| write(&format!("app/{number}.db")));
        ["app/conf", "app/own", "other"].into_iter().for_each(write);
        let add = "add = ['@/app', '@/other']\n";
        let full = scan(&dir, add);
        assert!(full.overflow.is_some_and(|it| it.ends_with("/app")) && full.files.len() == 1);

        let mut baseline = FileBaseline::default();
        let few = scan(&dir, &format!("{add}ignore = ['@/app/*.db', '@/app/own']"));
        assert_eq!((&few.overflow, few.files.len()), (&None, 2));
        baseline.adopt(&few);
        fs::write(dir.join("app/conf"), "edited").expect("written");
        let more = scan(&dir, &format!("{add}ignore = ['@/app/*.db']"));
        baseline.adopt(&more);
        let changed = Vec::from_iter(baseline.changes(&more).into_iter().map(|it| it.0));
        assert_eq!(changed, [dir.join("app/conf").to_string_lossy()]);
    }

    #[test]
    fn the_files_of_a_package_that_is_installed_later_are_no_change() {
        let (dir, mut baseline) = (TempDir::new(), FileBaseline::default());
        baseline.adopt(&scan(&dir, "add = ['@/stock']"));
        fs::write(dir.join("stock"), "as packaged").expect("written");
        let mut installed = scan(&dir, "add = ['@/stock']");
        assert_eq!(baseline.changes(&installed).len(), 1);
        installed.roots[0].release = Some("nginx 1.22".into());
        baseline.adopt(&installed);
        assert_eq!(baseline.changes(&installed), []);
    }

    #[test]
    fn a_named_link_in_a_compared_directory_counts_as_a_link() {
        let dir = TempDir::new();
        fs::create_dir(dir.join("certs")).expect("created");
        std::os::unix::fs::symlink("1.pem", dir.join("certs/live")).expect("linked");
        let found = scan(&dir, "add = ['@/certs']\n[page]\nusers = '@/certs/live'");
        let link = dir.join("certs/live").display().to_string();
        let root = found.root_of(&link).expect("compared");
        assert!(root.path.ends_with("/certs") && root.named.contains(&link));
        assert!(found.files.contains_key(&link), "although it leads nowhere");
    }
}
