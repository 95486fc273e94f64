//! The checksums of the files below the roots.
use super::FileRoot;
use latido_config::{NodeConfig, ServiceFilesConfig, name_hash};
use latido_driver::group_provides;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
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
    /// The paths that are not compared: replicated, unreadable, ignored, or past [`FILES_MAX`].
    left_out: Vec<String>,
    /// The root in which [`FILES_MAX`] was reached.
    pub overflow: Option<String>,
    /// The patterns of `ignore`, which also match files that only a peer has.
    #[serde(skip)]
    settings: ServiceFilesConfig,
}

impl FileScan {
    /// The root of a path, if the path is compared.
    pub fn root_of(&self, path: &str) -> Option<&FileRoot> {
        let is_below = |dir: &String| Path::new(path).starts_with(dir);
        let root = self.roots.iter().find(|root| is_below(&root.path));
        root.filter(|_| {
            !self.left_out.iter().any(is_below) && !self.settings.ignores(path.as_ref())
        })
    }
}

/// A file's inode, length and time of change.
type InodeStamp = (u64, u64, i64, i64);

/// The reader of the files. It reads one again only if it has changed.
#[derive(Default)]
pub struct FileScanner(BTreeMap<String, (InodeStamp, u32)>);

impl FileScanner {
    /// Looks at all files. A root may be a link; below it, no link is followed.
    pub fn scan(&mut self, config: &NodeConfig, roots: Vec<FileRoot>) -> FileScan {
        let mut scan = FileScan { settings: config.service_files.clone(), ..FileScan::default() };
        let replicated = config.syncs.iter().flat_map(|sync| &sync.paths);
        scan.left_out.extend(replicated.map(|path| path.display().to_string()));
        scan.roots = roots;
        let mut budget = FILES_MAX;
        for root in Vec::from_iter(scan.roots.iter().map(|root| root.path.clone())) {
            let mut waiting = vec![root.clone()];
            while let Some(path) = waiting.pop() {
                if budget == 0 {
                    scan.overflow.get_or_insert_with(|| root.clone());
                    scan.left_out.push(root.clone());
                    break;
                }
                let is_root = path == root;
                budget -= 1;
                if self.visit(config, (&path, is_root), &mut scan, &mut waiting).is_none() {
                    scan.left_out.push(path);
                }
            }
        }
        self.0.retain(|path, _| scan.files.contains_key(path));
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
        scan.root_of(path).filter(|_| !OWN.iter().any(|own| path.starts_with(own)))?;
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
        } else if !scan.files.contains_key(path) {
            let checksum = self.checksum(path, &metadata, config.keys.authenticated)?;
            scan.files.insert(path.to_owned(), checksum);
        }
        Some(())
    }

    fn checksum(&mut self, path: &str, metadata: &Metadata, is_sealed: bool) -> Option<u32> {
        let stamp = (metadata.ino(), metadata.len(), metadata.ctime(), metadata.ctime_nsec());
        if let Some((_, checksum)) = self.0.get(path).filter(|(known, _)| *known == stamp) {
            return Some(*checksum);
        }
        let mut bytes = Vec::new();
        if metadata.is_symlink() {
            bytes = fs::read_link(path).ok()?.into_os_string().into_encoded_bytes();
        } else if !metadata.is_file() {
            return None;
        } else if metadata.len() <= CONTENTS_MAX && (is_sealed || metadata.mode() & 0o004 != 0) {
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
