//! The agent's part in copying services' files: it lists, reads and replaces them.
use super::ConfigDraft;
use super::agent::output_of;
use latido_config::{Durability, NewFile, NodeConfig, StateFile};
use latido_node::run_dir::STATE_DIR;
use latido_platform::user::User;
use latido_resource::service_files::{
    CONTENTS_MAX, FileBaseline, FileRoot, FileScan, FileScanner, RootSearch,
};
use rustix::fs::{Mode, OFlags};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Where a node keeps the version that was last replaced, under the file's own path.
pub(crate) const PREVIOUS_FILES: &str = "/var/lib/latido/previous-files";

/// A file's path, and the root that it was found under. Links are followed only up to the root.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RootedPath {
    pub(crate) root: String,
    pub(crate) path: String,
}

/// What is at a path.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum CarriedState {
    /// No file, and this many of the directories above it do not exist either.
    Absent(usize),
    Present(CarriedFile),
}

impl CarriedState {
    pub(crate) fn file(&self) -> Option<&CarriedFile> {
        match self {
            CarriedState::Absent(_) => None,
            CarriedState::Present(file) => Some(file),
        }
    }
}

/// A file as it travels.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct CarriedFile {
    /// The contents, or the target of a link.
    bytes: Vec<u8>,
    is_link: bool,
    access: FileAccess,
    /// Those of the directories above it, the nearest first, for a node that lacks them.
    directories: Vec<FileAccess>,
}

/// A mode and an owner.
#[derive(Clone, Serialize, Deserialize)]
struct FileAccess {
    mode: u32,
    ids: (u32, u32),
    /// The user and the group, if both have a name. The IDs then do not count.
    names: Option<(String, String)>,
}

impl CarriedFile {
    /// The names of its user and its group.
    pub(crate) fn owner(&self) -> Option<&(String, String)> {
        self.access.names.as_ref().filter(|_| !self.is_link)
    }

    /// Whether every user of its machine may read it.
    fn is_public(&self) -> bool {
        self.access.mode & 0o004 != 0 && self.directories.iter().all(|it| it.mode & 0o001 != 0)
    }

    /// Its text, unless that may be secret.
    pub(crate) fn public_text(&self) -> Option<String> {
        String::from_utf8(self.bytes.clone()).ok().filter(|_| self.is_public())
    }
}

impl FileAccess {
    fn of(metadata: &Metadata) -> FileAccess {
        let ids = (metadata.uid(), metadata.gid());
        let name = |database, id: u32| match id {
            0 => Some("root".to_owned()),
            _ => Some(
                output_of(&["getent", database, &id.to_string()]).ok()?.split(':').next()?.into(),
            ),
        };
        let names = name("passwd", ids.0).zip(name("group", ids.1));
        FileAccess { mode: metadata.mode() & 0o7777, ids, names }
    }

    fn give_to(&self, file: &File) -> io::Result<()> {
        let local = |(user, group): &(String, String)| User::find(user, Some(group));
        let user = self.names.as_ref().map(local).transpose().map_err(io::Error::other)?;
        let (uid, gid) = user.map_or(self.ids, |user| (user.uid, user.gid));
        std::os::unix::fs::fchown(file, Some(uid), Some(gid))?;
        file.set_permissions(fs::Permissions::from_mode(self.mode))
    }
}

/// This machine's files under a configuration, and their baseline. `offered` are another node's
/// roots.
pub(super) fn list(
    draft: &ConfigDraft,
    offered: Vec<FileRoot>,
) -> Result<(FileScan, FileBaseline), String> {
    let (config, me) = draft.load()?;
    let roots = RootSearch::default().roots(&config, me, offered);
    let scan = FileScanner::default().scan(&config, roots);
    let mut baseline = baseline_file(&config, me).load().unwrap_or_default();
    baseline.adopt(&scan);
    Ok((scan, baseline))
}

/// Makes these checksums the baseline of their files.
pub(super) fn settle(draft: &ConfigDraft, files: &[(String, u32)]) -> Result<(), String> {
    let ((config, me), (_, mut baseline)) = (draft.load()?, list(draft, Vec::new())?);
    files.iter().for_each(|(path, checksum)| baseline.settle(path, *checksum));
    let file = baseline_file(&config, me);
    if file.load().as_ref() == Some(&baseline) {
        return Ok(());
    }
    let path = file.path().display();
    file.write(&baseline).map_err(|error| format!("cannot write {path}: {error}"))
}

fn baseline_file(config: &NodeConfig, me: usize) -> StateFile<FileBaseline> {
    FileBaseline::file(STATE_DIR.as_ref(), &config.cluster, &config.nodes[me])
}

fn within(dir: &File) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", dir.as_raw_fd()))
}

/// The way from `/` to a file, which passes no link.
struct OpenWay {
    /// The directories that exist.
    dirs: Vec<File>,
    /// The name of the next entry in each directory, also of those that do not exist.
    names: Vec<OsString>,
}

impl OpenWay {
    fn entry(&self, depth: usize) -> PathBuf {
        within(&self.dirs[depth]).join(&self.names[depth])
    }

    /// The number of directories that do not exist.
    fn missing(&self) -> usize {
        self.names.len() - self.dirs.len()
    }

    /// The file, or else the first directory that does not exist.
    fn end(&self) -> PathBuf {
        self.entry(self.dirs.len() - 1)
    }

    /// Creates the directories that `file` has above it.
    fn complete(&mut self, file: &CarriedFile) -> io::Result<()> {
        while let Some(above) = self.missing().checked_sub(1) {
            let (path, access) = (self.end(), file.directories.get(above));
            fs::DirBuilder::new().mode(0o700).create(&path)?;
            let dir = open(&path, OFlags::DIRECTORY)?;
            let given = access.map_or(Ok(()), |access| access.give_to(&dir));
            given.inspect_err(|_| _ = fs::remove_dir(&path))?;
            self.dirs.push(dir);
        }
        Ok(())
    }

    fn read(&self) -> io::Result<CarriedState> {
        let (path, mut bytes) = (self.end(), Vec::new());
        let mut metadata = match fs::symlink_metadata(&path) {
            Ok(found) if self.missing() == 0 && !found.is_dir() => found,
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => return Ok(CarriedState::Absent(self.missing())),
        };
        if metadata.is_symlink() {
            bytes = fs::read_link(&path)?.into_os_string().into_vec();
        } else {
            let file = open(&path, OFlags::NONBLOCK)?;
            metadata = file.metadata()?;
            if !metadata.is_file() || metadata.len() > CONTENTS_MAX {
                let kib = CONTENTS_MAX >> 10;
                return Err(io::Error::other(format!("not a file of at most {kib} KiB")));
            }
            file.take(CONTENTS_MAX).read_to_end(&mut bytes)?;
        }
        let directories = self.dirs.iter().rev().map(|dir| Ok(FileAccess::of(&dir.metadata()?)));
        Ok(CarriedState::Present(CarriedFile {
            bytes,
            is_link: metadata.is_symlink(),
            access: FileAccess::of(&metadata),
            directories: directories.collect::<io::Result<_>>()?,
        }))
    }

    /// Removes the file, and up to `above` of its directories if they are then empty.
    fn remove(&self, above: usize) -> io::Result<()> {
        if self.missing() > 0 {
            return Ok(());
        }
        if fs::symlink_metadata(self.end()).is_ok_and(|it| !it.is_dir()) {
            fs::remove_file(self.end())?;
        }
        let mut depths = (0..self.dirs.len() - 1).rev().take(above);
        depths.find(|depth| fs::remove_dir(self.entry(*depth)).is_err());
        Ok(())
    }

    fn write(&mut self, file: &CarriedFile) -> io::Result<()> {
        self.complete(file)?;
        let path = self.end();
        // An empty directory makes room.
        let _ = fs::remove_dir(&path);
        if file.is_link {
            let new = path.with_added_extension(format!("{}.new", std::process::id()));
            std::os::unix::fs::symlink(OsString::from_vec(file.bytes.clone()), &new)?;
            return fs::rename(&new, &path).inspect_err(|_| _ = fs::remove_file(&new));
        }
        let is_open = |dir: &File| dir.metadata().is_ok_and(|it| it.mode() & 0o001 != 0);
        if file.access.mode & 0o004 != 0 && self.dirs.iter().all(is_open) && !file.is_public() {
            let why = "every user could read it here: `chmod o-x` its directory";
            return Err(io::Error::other(why));
        }
        let new = NewFile::write(&path, &file.bytes, 0o600)?;
        file.access.give_to(new.file())?;
        new.replace(Durability::PowerCut)
    }
}

impl RootedPath {
    fn way(&self) -> io::Result<OpenWay> {
        let root = Path::new(&self.root);
        if self.path == self.root && root.is_symlink() {
            let why = "it is a link; list the directory that has both it and its target in `add`";
            return Err(io::Error::other(why));
        }
        let below = Path::new(&self.path).strip_prefix(root).map_err(io::Error::other)?;
        let whole = latido_driver::resolved(root).join(below);
        let names = Vec::from_iter(whole.iter().skip(1).map(OsString::from));
        if names.is_empty() {
            return Err(ErrorKind::InvalidInput.into());
        }
        let mut way = OpenWay { dirs: vec![File::open("/")?], names };
        while way.missing() > 0 {
            match open(&way.end(), OFlags::DIRECTORY) {
                Ok(dir) => way.dirs.push(dir),
                Err(error) if fs::symlink_metadata(way.end()).is_ok_and(|it| it.is_dir()) => {
                    return Err(error);
                }
                Err(_) => break,
            }
        }
        Ok(way)
    }

    pub(super) fn read(&self) -> Result<CarriedState, String> {
        let state = self.way().and_then(|way| way.read());
        state.map_err(|error| format!("cannot read {}: {error}", self.path))
    }

    /// Replaces the file atomically, or removes it.
    pub(super) fn replace(&self, state: &CarriedState) -> Result<(), String> {
        let replace = |mut way: OpenWay| {
            match state {
                CarriedState::Absent(above) => way.remove(*above)?,
                CarriedState::Present(file) => way.write(file)?,
            }
            // A read-only file system above it may refuse this.
            way.dirs.iter().for_each(|dir| _ = dir.sync_all());
            Ok(())
        };
        self.way().and_then(replace).map_err(|error| format!("cannot write {}: {error}", self.path))
    }

    /// Saves the file's version in [`PREVIOUS_FILES`], in place of whatever is in its way there.
    pub(super) fn keep(&self, file: &CarriedFile) -> Result<(), String> {
        let path = PathBuf::from(format!("{PREVIOUS_FILES}{}", self.path));
        let keep = || {
            let above = path.ancestors().skip(1).take_while(|it| it.starts_with(PREVIOUS_FILES));
            above.filter(|it| it.is_file()).try_for_each(fs::remove_file)?;
            let _ = fs::remove_dir_all(&path);
            fs::create_dir_all(STATE_DIR)?;
            let mut private = fs::DirBuilder::new();
            private.recursive(true).mode(0o700).create(latido_config::directory(&path))?;
            NewFile::write(&path, &file.bytes, 0o600)?.replace(Durability::PowerCut)
        };
        keep().map_err(|error| format!("cannot write {}: {error}", path.display()))
    }
}

/// Opens a path that is not a link.
fn open(path: &Path, flags: OFlags) -> io::Result<File> {
    let flags = flags | OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    Ok(rustix::fs::open(path, flags, Mode::empty())?.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn nothing_is_read_or_written_through_a_link_below_the_root() {
        let dir = TempDir::new();
        let at = |path: &str| RootedPath {
            root: dir.join("root").display().to_string(),
            path: dir.join(path).display().to_string(),
        };
        fs::create_dir_all(dir.join("root/real")).expect("created");
        fs::create_dir(dir.join("outside")).expect("created");
        fs::write(dir.join("root/real/file"), "ours").expect("written");
        fs::write(dir.join("outside/file"), "secret").expect("written");
        std::os::unix::fs::symlink("../outside", dir.join("root/link")).expect("linked");

        let file = at("root/real/file").read().expect("read");
        assert!(at("root/link/file").read().expect("read").file().is_none());
        assert!(at("root/link/file").replace(&file).is_err());
        at("root/link/file").replace(&CarriedState::Absent(1)).expect("nothing to do");
        assert_eq!(fs::read(dir.join("outside/file")).expect("kept"), b"secret");
        let link = at("root/link").read().expect("read");
        assert_eq!(link.file().expect("a link").bytes, b"../outside");

        let before = at("root/new/deep/file").read().expect("read");
        at("root/new/deep/file").replace(&file).expect("written");
        assert_eq!(fs::read(dir.join("root/new/deep/file")).expect("there"), b"ours");
        at("root/new/deep/file").replace(&before).expect("taken back");
        assert!(!dir.join("root/new").exists() && dir.join("root").exists());
    }

    #[test]
    fn a_file_in_a_private_directory_stays_private() {
        let dir = TempDir::new();
        let at = |path: &str| {
            let path = dir.join(path).display().to_string();
            RootedPath { root: path.clone(), path }
        };
        let chmod = |path: &str, mode| {
            fs::set_permissions(dir.join(path), fs::Permissions::from_mode(mode)).expect("changed");
        };
        fs::create_dir_all(dir.join("home/stack")).expect("created");
        fs::write(dir.join("home/stack/.env"), "PASSWORD=x").expect("written");
        [("", 0o755), ("home", 0o700), ("home/stack", 0o755), ("home/stack/.env", 0o644)]
            .into_iter()
            .for_each(|(path, mode)| chmod(path, mode));
        let file = at("home/stack/.env").read().expect("read");
        assert_eq!(file.file().expect("there").public_text(), None);
        at("new/stack/.env").replace(&file).expect("written");
        assert_eq!(dir.join("new").metadata().expect("there").mode() & 0o777, 0o700);
        chmod("new", 0o755);
        let is_open = dir.ancestors().all(|it| it.metadata().is_ok_and(|it| it.mode() & 1 != 0));
        assert_eq!(at("new/stack/.env").replace(&file).is_err(), is_open);

        std::os::unix::fs::symlink("home/stack/.env", dir.join("live")).expect("linked");
        assert!(at("live").replace(&file).is_err(), "a named link is not written through");
    }
}
