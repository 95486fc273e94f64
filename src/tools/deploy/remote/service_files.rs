//! The agent's part in copying services' files: it lists, reads and replaces them.
use super::ConfigDraft;
use super::agent::output_of;
use latido_config::{Durability, NewFile, NodeConfig, StateFile};
use latido_node::run_dir::STATE_DIR;
use latido_platform::seal::{from_hex, to_hex};
use latido_platform::user::User;
use latido_resource::service_files::{
    CONTENTS_MAX, FileBaseline, FileScan, FileScanner, RootSearch,
};
use rustix::fs::{Mode, OFlags};
use serde::{Deserialize, Serialize};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// A file's path, and the root that it was found under. Links are followed only up to the root.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RootedPath {
    pub(crate) root: String,
    pub(crate) path: String,
}

/// A file as it travels.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct CarriedFile {
    /// The contents, or the target of a link, in hexadecimal.
    contents: String,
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
    pub(crate) fn bytes(&self) -> Vec<u8> {
        from_hex(&self.contents).unwrap_or_default()
    }

    /// Whether every user of its machine may read it.
    fn is_public(&self) -> bool {
        self.access.mode & 0o004 != 0 && self.directories.iter().all(|it| it.mode & 0o001 != 0)
    }

    /// Its text, unless that may be secret.
    pub(crate) fn public_text(&self) -> Option<String> {
        String::from_utf8(self.bytes()).ok().filter(|_| self.is_public())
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

/// This machine's files under a configuration, and their baseline.
pub(super) fn list(draft: &ConfigDraft) -> Result<(FileScan, FileBaseline), String> {
    let (config, me) = draft.load()?;
    let scan = FileScanner::default().scan(&config, RootSearch::default().roots(&config, me));
    let mut baseline = baseline_file(&config, me).load().unwrap_or_default();
    baseline.adopt(&scan);
    Ok((scan, baseline))
}

/// Makes these checksums the baseline of their files.
pub(super) fn settle(draft: &ConfigDraft, files: &[(String, u32)]) -> Result<(), String> {
    let ((config, me), (_, mut baseline)) = (draft.load()?, list(draft)?);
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

impl RootedPath {
    /// Opens the directories from `/` down to the file, and returns them with a path to it that
    /// passes no link. Creates those that are missing, if `create` describes them.
    fn descend(&self, create: &[FileAccess]) -> io::Result<(Vec<File>, PathBuf)> {
        let root = Path::new(&self.root);
        if self.path == self.root && root.is_symlink() {
            let why = "it is a link; list the directory that has both it and its target in `add`";
            return Err(io::Error::other(why));
        }
        let below = Path::new(&self.path).strip_prefix(root).map_err(io::Error::other)?;
        let whole = latido_driver::resolved(root).join(below);
        let mut names = Vec::from_iter(whole.iter().skip(1));
        let name = names.pop().ok_or(ErrorKind::InvalidInput)?;
        let within = |dir: &File| PathBuf::from(format!("/proc/self/fd/{}", dir.as_raw_fd()));
        let mut dirs = vec![File::open("/")?];
        for (depth, next) in names.iter().enumerate() {
            let path = within(&dirs[depth]).join(next);
            let access = create.get(names.len() - 1 - depth);
            let is_new = access.filter(|_| fs::DirBuilder::new().mode(0o700).create(&path).is_ok());
            let dir = open(&path, OFlags::DIRECTORY)?;
            if let Some(access) = is_new {
                access.give_to(&dir).inspect_err(|_| _ = fs::remove_dir(&path))?;
                dirs[depth].sync_all()?;
            }
            dirs.push(dir);
        }
        let path = within(&dirs[names.len()]).join(name);
        Ok((dirs, path))
    }

    /// `None`: the file does not exist.
    pub(super) fn read(&self) -> Result<Option<CarriedFile>, String> {
        let read = || -> io::Result<CarriedFile> {
            let (dirs, path) = self.descend(&[])?;
            let (mut bytes, mut metadata) = (Vec::new(), fs::symlink_metadata(&path)?);
            if metadata.is_symlink() {
                bytes = fs::read_link(&path)?.into_os_string().into_encoded_bytes();
            } else {
                let file = open(&path, OFlags::NONBLOCK)?;
                metadata = file.metadata()?;
                if !metadata.is_file() || metadata.len() > CONTENTS_MAX {
                    let kib = CONTENTS_MAX >> 10;
                    return Err(io::Error::other(format!("not a file of at most {kib} KiB")));
                }
                file.take(CONTENTS_MAX).read_to_end(&mut bytes)?;
            }
            let directories = dirs.iter().rev().map(|dir| Ok(FileAccess::of(&dir.metadata()?)));
            Ok(CarriedFile {
                contents: to_hex(&bytes),
                is_link: metadata.is_symlink(),
                access: FileAccess::of(&metadata),
                directories: directories.collect::<io::Result<_>>()?,
            })
        };
        match read() {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            file => file.map(Some).map_err(|error| format!("cannot read {}: {error}", self.path)),
        }
    }

    /// Replaces the file atomically, or removes it.
    pub(super) fn replace(&self, file: Option<&CarriedFile>) -> Result<(), String> {
        let replace = || -> io::Result<()> {
            let (dirs, path) = self.descend(file.map_or(&[], |it| &it.directories))?;
            match file {
                None => fs::remove_file(&path)?,
                Some(link) if link.is_link => {
                    let target: std::ffi::OsString =
                        std::os::unix::ffi::OsStringExt::from_vec(link.bytes());
                    let new = path.with_added_extension(format!("{}.new", std::process::id()));
                    std::os::unix::fs::symlink(target, &new)?;
                    fs::rename(new, &path)?;
                }
                Some(file) => {
                    let is_open = |dir: &File| dir.metadata().is_ok_and(|it| it.mode() & 1 != 0);
                    let is_readable = file.access.mode & 0o004 != 0 && dirs.iter().all(is_open);
                    if is_readable && !file.is_public() {
                        let why = "every user could read it here: `chmod o-x` its directory";
                        return Err(io::Error::other(why));
                    }
                    let new = NewFile::write(&path, &file.bytes(), 0o600)?;
                    file.access.give_to(new.file())?;
                    new.replace(Durability::PowerCut)?;
                }
            }
            dirs.last().map_or(Ok(()), File::sync_all)
        };
        match replace() {
            Err(error) if file.is_none() && error.kind() == ErrorKind::NotFound => Ok(()),
            done => done.map_err(|error| format!("cannot write {}: {error}", self.path)),
        }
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
        assert!(at("root/link/file").read().is_err());
        assert!(at("root/link/file").replace(file.as_ref()).is_err());
        assert!(at("root/link/file").replace(None).is_err());
        assert_eq!(fs::read(dir.join("outside/file")).expect("kept"), b"secret");
        assert_eq!(at("root/link").read().expect("read").expect("a link").bytes(), b"../outside");
        at("root/new/file").replace(file.as_ref()).expect("written");
        assert_eq!(fs::read(dir.join("root/new/file")).expect("there"), b"ours");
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
        let file = at("home/stack/.env").read().expect("read").expect("there");
        assert_eq!(file.public_text(), None);
        at("new/stack/.env").replace(Some(&file)).expect("written");
        assert_eq!(dir.join("new").metadata().expect("there").mode() & 0o777, 0o700);
        chmod("new", 0o755);
        let is_open = dir.ancestors().all(|it| it.metadata().is_ok_and(|it| it.mode() & 1 != 0));
        assert_eq!(at("new/stack/.env").replace(Some(&file)).is_err(), is_open);

        std::os::unix::fs::symlink("home/stack/.env", dir.join("live")).expect("linked");
        assert!(at("live").replace(Some(&file)).is_err(), "a named link is not written through");
    }
}
