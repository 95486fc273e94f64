//! The steps that change a volume's files, its device or DRBD's state.
use super::directories::{flush, unmount_leftover, unused_suffix, with_suffix};
use super::usage::check_room;
use latido_config::{VOLUMES_DIR, VolumeBacking, VolumeSize};
use latido_messages::Message;
use latido_storage::drbd::{self, DrbdResource, run};
use latido_storage::volume::{VolumeRecord, VolumeStage, about};
use rustix::fs::{FallocateFlags, OFlags};
use std::fs::{self, File};
use std::io::{Seek, SeekFrom};
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The size of the metadata file: enough for the bitmap of the largest [`VolumeSize`].
pub(super) const METADATA_BYTES: u64 = 40 << 20;
/// blkid's exit code if it finds no signature.
const NO_SIGNATURE: i32 = 2;

/// What an unused device holds, such as `ext4`; `None`: nothing that can be recognised.
fn signature(device: &Path) -> Result<Option<String>, Message> {
    // An exclusive open fails while the device is mounted or part of another.
    let exclusive = OFlags::EXCL.bits().cast_signed();
    let opened = File::options().read(true).custom_flags(exclusive).open(device);
    let found = opened.and_then(|file| file.metadata()).map_err(about(device))?;
    if !found.file_type().is_block_device() {
        return Err(
            format!("{} is no block device: for a file, set `size`", device.display()).into()
        );
    }
    let mut command = Command::new("blkid");
    command.args(["--probe", "--no-part-details", "-sTYPE", "-sPTTYPE", "-ovalue"]).arg(device);
    let output = latido_platform::permissions::admit(&mut command).and_then(|()| command.output());
    let output = output.map_err(about(Path::new("blkid")))?;
    let kind = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    let is_blank = kind.is_empty() && matches!(output.status.code(), Some(0 | NO_SIGNATURE));
    Ok((!is_blank).then_some(kind))
}

/// Whether the record's copy has data, or is about to.
pub(super) fn holds_data(record: &VolumeRecord) -> bool {
    record.stage > VolumeStage::Empty
        && record.data().exists()
        && record.metadata().map_or_else(|| signature(&record.data()) != Ok(None), |it| it.exists())
}

/// Whether the data file is this record's. Its metadata file is created first and deleted last.
fn owns_files(record: &VolumeRecord) -> bool {
    record.metadata().is_none_or(|file| file.exists())
}

fn delete_unused_files(record: &VolumeRecord) {
    if record.stage <= VolumeStage::Empty && owns_files(record) {
        let _ = record.files().iter().rev().filter(|it| it.exists()).try_for_each(fs::remove_file);
    }
}

/// The size of a file or device; 0 if it cannot be opened.
pub(super) fn size_of(path: &Path) -> u64 {
    File::open(path).and_then(|mut file| file.seek(SeekFrom::End(0))).unwrap_or(0)
}

/// The size of the DRBD device in bytes; 0 while it is down.
pub(super) fn drbd_size(record: &VolumeRecord) -> u64 {
    let sectors = fs::read_to_string(format!("/sys/block/drbd{}/size", record.minor));
    sectors.unwrap_or_default().trim().parse().unwrap_or(0) * 512
}

/// Fails if a new copy in this place would overwrite something, or would not be safe.
pub(super) fn check_place(name: &str, backing: &VolumeBacking) -> Result<(), Message> {
    let data = VolumeRecord::data_of(name, backing);
    let earlier = VolumeRecord::read(name).ok();
    let is_ours = earlier
        .is_some_and(|it| it.stage <= VolumeStage::Empty && it.data() == data && owns_files(&it));
    let shown = data.display();
    let VolumeBacking::File { store, .. } = backing else {
        if is_ours && drbd::picture()?.of(name).is_some() {
            return Ok(());
        }
        return match signature(&data)?.filter(|kind| !(is_ours && kind == "drbd")) {
            None => Ok(()),
            Some(kind) => Err(format!(
                "{shown} is not empty ({kind}). If you do not need its data: `wipefs -a {shown}`"
            )
            .into()),
        };
    };
    if data.exists() && !is_ours {
        return Err(format!("{shown} exists, and may hold data: rename or delete it").into());
    }
    let store = existing_store(store);
    let kind = rustix::fs::statfs(store).map_err(about(store))?.f_type;
    // Accept only ext4 and XFS: other file systems may need new blocks to overwrite a file.
    if ![0xef53, 0x5846_5342].contains(&kind) {
        let fix = "set `store` to a directory that is, or use a `device`";
        return Err(format!("{} is not on ext4 or XFS: {fix}", store.display()).into());
    }
    Ok(())
}

/// The store, or its parent if it is the default one and not created yet. Other stores are never
/// created: a missing one may be an unmounted disk.
pub(super) fn existing_store(store: &Path) -> &Path {
    let is_new = store == Path::new(VOLUMES_DIR) && !store.exists();
    store.parent().filter(|_| is_new).unwrap_or(store)
}

/// Fails unless the store has room for the files of this size.
pub(super) fn check_space(name: &str, backing: &VolumeBacking) -> Result<(), Message> {
    let VolumeBacking::File { store, size } = backing else { return Ok(()) };
    let data = VolumeRecord::data_of(name, backing);
    let present = data.metadata().map_or(0, |it| it.blocks() * 512 + METADATA_BYTES);
    check_room(existing_store(store), (size.bytes() + METADATA_BYTES).saturating_sub(present))
}

/// Allocates every block of the files, so that a full card cannot fail a write.
pub(super) fn reserve_space(record: &VolumeRecord) -> Result<(), Message> {
    let VolumeBacking::File { size, .. } = &record.backing else { return Ok(()) };
    for (path, bytes) in record.files().iter().zip([METADATA_BYTES, size.bytes()]) {
        let reserve = || {
            let file = File::options().append(true).create(true).mode(0o600).open(path)?;
            rustix::fs::fallocate(&file, FallocateFlags::empty(), 0, bytes)?;
            flush(path)
        };
        reserve().map_err(about(path))?;
    }
    Ok(())
}

pub(super) fn allocate(mut record: VolumeRecord) -> Result<(), Message> {
    record.suffix = unused_suffix(&record.paths, ".before-volume");
    if VolumeRecord::exists(&record.name) {
        let earlier = VolumeRecord::read(&record.name)?;
        if holds_data(&earlier) {
            return Err("it has a copy of this volume already; nothing was done".into());
        }
        earlier.detach()?;
        delete_unused_files(&earlier);
        // Keep the earlier suffix: the directories may have been renamed already.
        if earlier.paths == record.paths {
            record.suffix = earlier.suffix;
        }
    }
    check_place(&record.name, &record.backing)?;
    check_space(&record.name, &record.backing)?;
    record.advance(VolumeStage::Allocating)?;
    reserve_space(&record)?;
    record.prepare()?;
    record.make_blank()?;
    record.advance(VolumeStage::Empty)
}

fn state(record: &VolumeRecord) -> Result<DrbdResource, Message> {
    drbd::picture()?.of(&record.name).ok_or("it is not attached: see `latido status`".into())
}

/// Makes DRBD treat the filled copy as current. The peer has never had data, so the forced
/// promotion cannot cause a split brain.
pub(super) fn activate(record: &mut VolumeRecord) -> Result<(), Message> {
    if !state(record)?.is_complete() {
        record.drbdadm(&["primary", "--force"])?;
    }
    // Retry the demotion: udev opens the device for a moment after a promotion.
    let mut demote = || Ok(record.drbdadm(&["secondary"]).err().map(String::from));
    crate::remote::wait_until(20, &mut demote)?;
    record.advance(VolumeStage::Starting)
}

/// Changes the size in `record`, without saving it. Fails if the store has no room for it.
pub(super) fn set_size(record: &mut VolumeRecord, wanted: VolumeSize) -> Result<(), Message> {
    let VolumeBacking::File { size, .. } = &mut record.backing else { return Ok(()) };
    *size = wanted.max(*size);
    check_space(&record.name, &record.backing)
}

pub(super) fn enlarge(record: &mut VolumeRecord, wanted: VolumeSize) -> Result<(), Message> {
    set_size(record, wanted)?;
    // Save the record first, so that a replacement for the peer is never smaller than this file.
    record.save()?;
    reserve_space(record)?;
    run("losetup", &["--set-capacity", &record.disk().to_string_lossy()]).map(drop)
}

pub(super) fn resize(record: &VolumeRecord) -> Result<(), Message> {
    // Skip the resync for files: their new space is identical on both nodes, unlike that of
    // devices.
    let is_file = record.metadata().is_some();
    record.drbdadm(if is_file { &["--", "--assume-clean", "resize"] } else { &["resize"] })?;
    run("resize2fs", &[&format!("/dev/drbd{}", record.minor)]).map(drop)
}

pub(super) fn connect(record: &VolumeRecord) -> Result<(), Message> {
    if drbd::picture()?.of(&record.name).is_none() {
        record.attach()?;
    }
    record.connect()
}

/// Saves this copy, and lets the peer's overwrite it. Returns the file. `refill`: DRBD's record of
/// the differences is wrong, because one of the copies has gone back in time.
pub(super) fn give_way(
    record: &VolumeRecord,
    to: Option<PathBuf>,
    refill: bool,
) -> Result<PathBuf, Message> {
    if state(record)?.primary {
        return Err("it is still in use there: see `latido status`".into());
    }
    let store = record.metadata().and_then(|file| Some(file.parent()?.to_owned()));
    let base = to.or(store).unwrap_or(VOLUMES_DIR.into()).join(&record.name);
    let saved = with_suffix(&base, &unused_suffix(std::slice::from_ref(&base), ".conflict"));
    let partial = with_suffix(&saved, ".partial");
    // While DRBD is down, nothing can write to the copy.
    record.take_down()?;
    let save = || {
        let _ = fs::remove_file(&partial);
        let created = File::options().write(true).create_new(true).mode(0o600).open(&partial);
        created.map_err(about(&partial))?;
        let (from, to) = (record.disk(), partial.to_string_lossy());
        run("cp", &["--sparse=always", "--", &from.to_string_lossy(), &to])?;
        let named = flush(&partial).and_then(|()| fs::rename(&partial, &saved));
        named.and_then(|()| flush(&saved)).map_err(about(&saved))
    };
    if let Err(why) = save() {
        let _ = fs::remove_file(&partial);
        let fix = "name a directory with enough space in --save-to";
        return Err(format!("cannot save its copy, which is unchanged: {why}; {fix}").into());
    }
    if refill {
        record.make_blank()?;
        record.attach()?;
    } else {
        record.attach()?;
        record.drbdadm(&["connect", "--discard-my-data"])?;
    }
    Ok(saved)
}

/// Deletes a copy that was never used, and restores the original directories.
pub(super) fn discard(record: &mut VolumeRecord) -> Result<(), Message> {
    unmount_leftover(record);
    record.detach()?;
    // Once the directories are back they can change, so this copy must not count as filled.
    if record.stage == VolumeStage::Filled {
        record.advance(VolumeStage::Filling)?;
    }
    super::directories::uncover(record)?;
    record.advance(VolumeStage::Allocating)?;
    delete_unused_files(record);
    Ok(())
}

pub(super) fn forget(record: &VolumeRecord) -> Result<Vec<PathBuf>, Message> {
    record.detach()?;
    let mut kept = Vec::from_iter(record.paths.iter().map(|it| with_suffix(it, &record.suffix)));
    let data = record.data();
    if let Some(metadata) = record.metadata().filter(|it| it.exists() && data.exists()) {
        let _ = fs::remove_file(metadata);
        let renamed = with_suffix(&data, &unused_suffix(std::slice::from_ref(&data), ".removed"));
        fs::rename(&data, &renamed).map_err(about(&data))?;
        kept.push(renamed);
    }
    let _ = fs::remove_file(record.resource_file());
    record.delete()?;
    flush(VOLUMES_DIR.as_ref()).map_err(about(VOLUMES_DIR.as_ref()))?;
    Ok(kept.into_iter().filter(|path| path.exists()).collect())
}
