//! `latido image`: the preparation of SD cards, and their first boot.
//!
//! [`new_folders`] writes a folder for each node of a new pair, [`replacement_folder`] one for a
//! dead node, and [`add_folder`] puts one on a boot partition.
//! There `install.sh` picks the program, which then runs [`install_folder`]. [`add`] installs on
//! both partitions of a mounted card instead. All of them ask [`latido_inspect::card::judge`].
mod boot_partition;
mod both_partitions;
mod disk_image;
mod first_boot;
mod folders;
mod hook;
mod invitation;
mod joining;
mod new_key;
mod token;
mod uart;

pub use boot_partition::{FolderChoice, add_folder};
pub use both_partitions::{CardContents, add};
pub use first_boot::install_folder;
pub use folders::{FolderOptions, new_folders, replacement_folder};
pub use token::admit;

use latido_config::{Durability, NewFile};
use latido_inspect::{Finding, FindingLevel};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{fs, io};

/// A description of each completed step.
pub type CardSteps = Vec<String>;

/// The findings that a person should read, one on each line with its fix.
fn remarks(findings: &[Finding]) -> Vec<String> {
    let line = |found: &Finding| match (found.level, &*found.fix) {
        (FindingLevel::Note, "") => found.what.to_string(),
        (level, fix) => format!("{}: {}; {fix}", level.word(), found.what),
    };
    findings.iter().filter(|it| it.level > FindingLevel::Good).map(line).collect()
}

/// The error for the faults among `findings`, if there are any.
fn refuse_faults(findings: &[Finding]) -> Result<(), String> {
    let faults = findings.iter().filter(|it| it.level == FindingLevel::Fault);
    let faults = Vec::from_iter(faults.map(|it| format!("{}; {}", it.what, it.fix)));
    if faults.is_empty() { Ok(()) } else { Err(faults.join("\n")) }
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    fs::read(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Overwrites a file on a FAT partition. There a power cut after a rename can leave it empty, so
/// it stays in its clusters. A shorter text is padded until it is on the disk.
fn overwrite(bytes: &[u8], place: &Path) -> io::Result<()> {
    let mut file = fs::File::options().write(true).create(true).truncate(false).open(place)?;
    let rest = file.metadata()?.len().saturating_sub(bytes.len() as u64);
    io::copy(&mut bytes.chain(io::repeat(b' ').take(rest)), &mut file)?;
    file.sync_all()?;
    file.set_len(bytes.len() as u64)?;
    file.sync_all()?;
    fs::File::open(latido_config::directory(place))?.sync_all()
}

/// Writes a file, unless the content is unchanged. `mode` is `None` on a boot partition.
fn write(bytes: &[u8], place: &Path, mode: Option<u32>) -> Result<String, String> {
    let describe = |error: io::Error| format!("{}: {error}", place.display());
    if fs::read(place).is_ok_and(|there| there == bytes) {
        let now = fs::metadata(place).map_err(describe)?.permissions().mode() & 0o777;
        let Some(mode) = mode.filter(|mode| *mode != now) else {
            return Ok(format!("{} is already up to date", place.display()));
        };
        fs::set_permissions(place, fs::Permissions::from_mode(mode)).map_err(describe)?;
        return Ok(format!("{} already exists; mode changed to {mode:o}", place.display()));
    }
    if let Some(dir) = place.parent() {
        fs::create_dir_all(dir).map_err(describe)?;
    }
    match mode {
        None => overwrite(bytes, place).map_err(describe)?,
        Some(mode) => {
            let new = NewFile::write(place, bytes, mode).map_err(describe)?;
            new.set_mode(mode)
                .and_then(|()| new.replace(Durability::PowerCut))
                .map_err(describe)?;
        }
    }
    Ok(format!("{} written", place.display()))
}
