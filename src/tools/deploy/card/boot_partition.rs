//! `latido image add` with a node's folder, which needs only the card's boot partition.
use super::disk_image::DiskImage;
use super::folders::checksum_line;
use super::{CardSteps, hook, refuse_faults, remarks, write};
use latido_config::{KEYS_FILE, LATIDO_TOML};
use latido_inspect::board::Profile;
use latido_inspect::card::{BootFiles, CardView, FOLDER, NODE_FILE, NodeFolder, files_in, judge};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Room for the directories, and for what the first boot writes.
const SPARE_BYTES: u64 = 1 << 20;

/// Which folder goes on a card.
pub struct FolderChoice<'a> {
    /// The node's folder; by default the one in the current directory with the card's host name.
    pub node: Option<&'a Path>,
    /// The board, if it is known already.
    pub profile: Option<&'a Profile>,
}

enum BootPartition<'a> {
    Mounted(&'a Path),
    Image(Box<DiskImage>),
}

impl BootPartition<'_> {
    fn settings(&self) -> Option<BootFiles> {
        match self {
            BootPartition::Mounted(dir) => BootFiles::in_directory(dir),
            BootPartition::Image(it) => BootFiles::read(|name| it.read(name), |name| it.has(name)),
        }
    }

    /// The room for a new folder, which replaces an earlier one.
    fn room(&self, names: &[&PathBuf]) -> io::Result<u64> {
        let old = names.iter().map(|name| Path::new(FOLDER).join(name));
        Ok(match self {
            BootPartition::Mounted(dir) => {
                let stats = rustix::fs::statvfs(*dir)?;
                let sizes = old.filter_map(|name| Some(dir.join(name).metadata().ok()?.len()));
                stats.f_bavail * stats.f_frsize + sizes.sum::<u64>()
            }
            BootPartition::Image(image) => {
                let sizes = old.filter_map(|name| Some(image.read(name.to_str()?)?.len() as u64));
                image.free_bytes()? + sizes.sum::<u64>()
            }
        })
    }

    fn remove_folder(&self) -> io::Result<()> {
        match self {
            BootPartition::Mounted(dir) if !dir.join(FOLDER).exists() => Ok(()),
            BootPartition::Mounted(dir) => fs::remove_dir_all(dir.join(FOLDER)),
            BootPartition::Image(image) => image.empty(FOLDER),
        }
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> Result<(), String> {
        match self {
            BootPartition::Mounted(dir) => write(bytes, &dir.join(path), None).map(drop),
            BootPartition::Image(image) => {
                image.write(path, bytes).map_err(|error| format!("{}: {error}", path.display()))
            }
        }
    }
}

/// Makes the tests of `install.sh`, which must be there itself.
fn check_parts(folder: &NodeFolder, files: &BTreeMap<PathBuf, Vec<u8>>) -> Result<(), String> {
    let part = |name: &str| {
        let bytes = files.get(Path::new(name)).map(|bytes| String::from_utf8_lossy(bytes));
        bytes.ok_or_else(|| format!("{name} is missing: copy the whole folder again"))
    };
    let (sums, _) = (part("SHA256SUMS")?, part("install.sh")?);
    match folder.programs.iter().find(|(name, bytes)| !sums.contains(&checksum_line(name, bytes))) {
        Some((name, _)) => Err(format!("{name} is damaged: copy the folder again")),
        None => Ok(()),
    }
}

/// Compares a folder with the other node's, if that is still beside it. Another key is an error,
/// and another configuration gives a warning.
fn compare_with_other(source: &Path, own: &NodeFolder) -> Result<Option<String>, String> {
    let file = |folder: &NodeFolder, path: &str| folder.files.get(Path::new(path)).cloned();
    let config = String::from_utf8_lossy(&file(own, LATIDO_TOML).unwrap_or_default()).into_owned();
    let beside = fs::read_dir(source.join("../..")).into_iter().flatten().flatten();
    let is_peer =
        |name: &str| Some(name) != own.node.as_deref() && config.contains(&format!("\"{name}\""));
    let beside = beside.filter(|entry| entry.file_name().to_str().is_some_and(is_peer));
    let mut others = beside.filter_map(|entry| NodeFolder::read(&entry.path().join(FOLDER)).ok());
    let Some(other) = others.find(NodeFolder::has_key) else { return Ok(None) };
    let node = other.node.as_deref().unwrap_or_default();
    if file(&other, KEYS_FILE) != file(own, KEYS_FILE) {
        return Err(format!(
            "the folder of {node} has another key, so the nodes would not hear each other. Remove \
             both folders, and run `latido image new` again"
        ));
    }
    let differs = file(&other, LATIDO_TOML) != file(own, LATIDO_TOML);
    Ok(differs.then(|| {
        format!("warning: the folder of {node} has another latido.toml; make each change in both")
    }))
}

/// Puts a node's folder on a mounted boot partition or into an image file, and makes the first
/// boot install it.
///
/// # Errors
/// The card would not join, and nothing was written; or a write has failed.
pub fn add_folder(place: &Path, choice: &FolderChoice<'_>) -> Result<CardSteps, String> {
    let describe = |error: io::Error| format!("{}: {error}", place.display());
    let unchanged = |why: String| format!("{why}\nNothing was written");
    let partition = match place.is_dir() {
        true => BootPartition::Mounted(place),
        false => BootPartition::Image(Box::new(DiskImage::open(place).map_err(describe)?)),
    };
    let boot = partition.settings().ok_or_else(|| {
        format!("{} has no config.txt: name the card's first partition, bootfs", place.display())
    })?;
    let source = choice.node.map(Path::to_owned).or(boot.host_name().map(PathBuf::from));
    let source = source.ok_or_else(|| {
        let imager = boot.imager_advice().map(|it| format!("{it}, or ")).unwrap_or_default();
        format!("the card has no host name: {imager}name its node's folder with --node")
    })?;
    let source = if source.join(NODE_FILE).exists() { source } else { source.join(FOLDER) };
    let folder = NodeFolder::read(&source).map_err(unchanged)?;
    let (profile, additions) = (choice.profile, Some(&folder));
    let findings =
        judge(&CardView { profile, boot: Some(&boot), root: None, additions, config: None });
    refuse_faults(&findings).map_err(unchanged)?;
    let mismatch = compare_with_other(&source, &folder).map_err(unchanged)?;
    let edits = hook::edits(&boot).map_err(unchanged)?;
    let files = files_in(&source).map_err(|error| format!("{}: {error}", source.display()))?;
    check_parts(&folder, &files)
        .map_err(|why| unchanged(format!("{}: {why}", source.display())))?;
    let size = files.values().map(|bytes| bytes.len() as u64).sum::<u64>() + SPARE_BYTES;
    if partition.room(&Vec::from_iter(files.keys())).map_err(describe)? < size {
        return Err(unchanged(format!("{} needs {} MiB free", place.display(), size >> 20)));
    }
    partition.remove_folder().map_err(describe)?;
    // The node's name comes last: without it, a boot leaves an incomplete folder alone.
    let (last, first): (Vec<_>, Vec<_>) = files.iter().partition(|it| it.0.ends_with(NODE_FILE));
    for (path, bytes) in first.into_iter().chain(last) {
        partition.write(&Path::new(FOLDER).join(path), bytes)?;
    }
    let mut done = vec![format!("{} copied to {}", source.display(), place.display())];
    for (name, text) in edits {
        partition.write(Path::new(&name), text.as_bytes())?;
        done.push(format!("{name} starts the installation at the first boot"));
    }
    if let BootPartition::Image(image) = partition {
        image.close().map_err(describe)?;
    }
    done.extend(remarks(&findings).into_iter().chain(mismatch));
    done.push(format!(
        "Boot it and the other node. Then {FOLDER}/result.txt there says what has happened."
    ));
    Ok(done)
}
