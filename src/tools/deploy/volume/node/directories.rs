//! The moves of data between plain directories and a volume. Each can be repeated from any point.
use latido_config::{VOLUMES_RUN_DIR, within_volume};
use latido_messages::Message;
use latido_storage::drbd::{self, run};
use latido_storage::volume::{VolumeRecord, VolumeStage, about};
use rustix::fs::IFlags;
use rustix::mount::{MountFlags, UnmountFlags};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The ext4 features. They are fixed, because the peer's kernel and e2fsck may not support this
/// node's defaults.
const FEATURES: &str = "none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,\
                        flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,\
                        metadata_csum";
/// Options that make mkfs zero everything at once. Later zeroing by the kernel would punch holes
/// into the preallocated file.
const EXTENDED: &str = "nodiscard,lazy_itable_init=0,lazy_journal_init=0";
const BLOCK: u64 = 4096;

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

/// The first of `suffix`, `suffix.2`, `suffix.3` … that none of the paths exists with.
pub(super) fn unused_suffix(paths: &[PathBuf], suffix: &str) -> String {
    let mut all = [suffix.to_owned()].into_iter().chain((2..).map(|n| format!("{suffix}.{n}")));
    all.find(|it| !paths.iter().any(|path| exists(&with_suffix(path, it)))).unwrap_or_default()
}

fn exists(path: &Path) -> bool {
    path.symlink_metadata().is_ok()
}

/// Writes everything on the file system of `path` to its disk.
pub(super) fn flush(path: &Path) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(path)?)?)
}

/// Sets or clears the immutable flag. Where it is unsupported, only the directory's permissions
/// keep a wrongly started service from writing.
fn set_immutable(path: &Path, immutable: bool) {
    if let Ok(directory) = File::open(path)
        && let Ok(mut flags) = rustix::fs::ioctl_getflags(&directory)
    {
        flags.set(IFlags::IMMUTABLE, immutable);
        let _ = rustix::fs::ioctl_setflags(&directory, flags);
    }
}

/// Renames the directories, and leaves empty mount points, immutable where that is supported.
pub(super) fn cover(record: &VolumeRecord) -> Result<(), Message> {
    let cover = |path: &Path| {
        let saved = with_suffix(path, &record.suffix);
        fs::create_dir_all(path)?;
        if !exists(&saved) {
            set_immutable(path, false);
            fs::rename(path, saved)?;
            fs::create_dir(path)?;
        }
        set_immutable(path, true);
        flush(path)
    };
    record.paths.iter().try_for_each(|path| cover(path).map_err(about(path)))
}

/// Puts the directory with this suffix, if there is one, in the place of an empty mount point.
fn replace_mount_point(path: &Path, suffix: &str) -> Result<(), Message> {
    let from = with_suffix(path, suffix);
    if !exists(&from) {
        return Ok(());
    }
    set_immutable(path, false);
    fs::rename(from, path).and_then(|()| flush(path)).map_err(about(path))
}

/// Undoes [`cover`].
pub(super) fn uncover(record: &VolumeRecord) -> Result<(), Message> {
    record.paths.iter().try_for_each(|path| replace_mount_point(path, &record.suffix))
}

fn work_dir(record: &VolumeRecord) -> PathBuf {
    format!("{VOLUMES_RUN_DIR}/{}.copy", record.name).into()
}

/// Removes the mount of a step that was killed, if there is one.
pub(super) fn unmount_leftover(record: &VolumeRecord) {
    let _ = rustix::mount::unmount(work_dir(record), UnmountFlags::empty());
}

/// Mounts DRBD's backing disk directly while DRBD is down, so that nothing can freeze or demote it.
fn with_mount(
    record: &VolumeRecord,
    flags: MountFlags,
    work: impl FnOnce(&Path) -> Result<(), Message>,
) -> Result<(), Message> {
    let (root, disk) = (work_dir(record), record.disk());
    unmount_leftover(record);
    fs::create_dir_all(&root).map_err(about(&root))?;
    rustix::mount::mount(&disk, &root, "ext4", flags, c"").map_err(about(&disk))?;
    let done = work(&root);
    done.and(rustix::mount::unmount(&root, UnmountFlags::empty()).map_err(about(&root)))
}

fn copy_tree(from: &Path, to: &Path) -> Result<(), Message> {
    fs::create_dir_all(to).map_err(about(to))?;
    run("cp", &["-aT", "--", &from.to_string_lossy(), &to.to_string_lossy()])?;
    flush(to).map_err(about(to))
}

/// The size that DRBD has agreed on with the peer, in blocks.
fn agreed_blocks(record: &VolumeRecord) -> Result<u64, Message> {
    let is_connected = drbd::picture()?.of(&record.name).is_some_and(|it| it.is_connected());
    let blocks = Some(super::disk::drbd_size(record) / BLOCK).filter(|it| is_connected && *it > 0);
    blocks.ok_or("DRBD has lost its connection".into())
}

/// Moves the directories into the volume. They are renamed first: after a power cut, a service that
/// starts at boot could otherwise write to files that have already been copied.
pub(super) fn fill(record: &mut VolumeRecord) -> Result<(), Message> {
    let blocks = agreed_blocks(record)?.to_string();
    record.advance(VolumeStage::Filling)?;
    let copy = || {
        cover(record)?;
        record.take_down()?;
        let (disk, block) = (record.disk(), BLOCK.to_string());
        let options = ["-qF", "-b", &block, "-I256", "-m0", "-O", FEATURES, "-E", EXTENDED];
        run("mkfs.ext4", &[&options[..], &[&disk.to_string_lossy(), &blocks]].concat())?;
        with_mount(record, MountFlags::NOATIME, |root| {
            record.paths.iter().try_for_each(|path| {
                copy_tree(&with_suffix(path, &record.suffix), &within_volume(root, path))
            })
        })?;
        super::disk::reserve_space(record)
    };
    if let Err(why) = copy() {
        uncover(record)?;
        record.advance(VolumeStage::Empty)?;
        return Err(format!("{why}. The directories are as they were").into());
    }
    record.advance(VolumeStage::Filled)?;
    record.attach()
}

/// Copies the volume's directories to the places of their mount points.
pub(super) fn extract(record: &mut VolumeRecord) -> Result<(), Message> {
    // Only this function makes a directory of such a name, so it may delete an incomplete one.
    let suffix = format!(".from-volume-{}.partial", record.name);
    record.take_down()?;
    record.prepare()?;
    with_mount(record, MountFlags::RDONLY, |root| {
        let is_mount_point =
            |path: &&PathBuf| fs::read_dir(path).map_or(true, |mut it| it.next().is_none());
        for path in record.paths.iter().filter(is_mount_point) {
            let partial = with_suffix(path, &suffix);
            if exists(&partial) {
                fs::remove_dir_all(&partial).map_err(about(&partial))?;
            }
            copy_tree(&within_volume(root, path), &partial)?;
            replace_mount_point(path, &suffix)?;
        }
        Ok(())
    })?;
    record.advance(VolumeStage::Removed)
}

/// Renames mount points in which something has written, so that [`extract`] can tell them from the
/// directories that it has finished.
pub(super) fn clear_mount_points(record: &VolumeRecord) -> Result<(), Message> {
    let mut paths = record.paths.clone();
    paths.retain(|path| fs::read_dir(path).is_ok_and(|mut it| it.next().is_some()));
    let suffix = unused_suffix(&paths, ".under-volume");
    cover(&VolumeRecord { paths, suffix, ..record.clone() })
}
