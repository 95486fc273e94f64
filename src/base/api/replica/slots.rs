//! A fixed-size file with two slots, which are written alternately.
//!
//! The file is overwritten in place, so it can be updated even when the disk is full, and an update
//! costs only one write to an SD card. A power cut can corrupt only the newer slot, in which case
//! the older slot is used. A slot is a line `latido generation 1 NUMBER CRC` and a line of JSON.
//! The CRC-32C covers the number and the JSON.
use crc::{CRC_32_ISCSI, Crc};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

const CRC: Crc<u32> = Crc::<u32>::new(&CRC_32_ISCSI);
const FORMAT: &str = "latido generation 1";
/// The size of each slot, in bytes.
const SLOT: usize = 32 << 10;

#[derive(Debug)]
pub(super) struct SlotFile(PathBuf);

impl SlotFile {
    pub(super) fn new(path: PathBuf) -> SlotFile {
        SlotFile(path)
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// The sequence number and contents of the newest intact slot.
    pub(super) fn read<T: DeserializeOwned>(&self) -> Option<(u64, T)> {
        let bytes = fs::read(&self.0).ok()?;
        let (number, json) = bytes.chunks(SLOT).take(2).filter_map(parse_slot).max()?;
        Some((number, serde_json::from_slice(json).ok()?))
    }

    /// Writes slot `number % 2`, and syncs it to disk if `durably` is set.
    ///
    /// # Errors
    /// The data is too large or cannot be written. The other slot is unaffected.
    pub(super) fn write(
        &self,
        number: u64,
        what: &impl Serialize,
        durably: bool,
    ) -> io::Result<()> {
        let json = serde_json::to_vec(what)?;
        let head = format!("{FORMAT} {number} {:08x}\n", checksum(number, &json));
        let slot = [head.as_bytes(), &json, b"\n"].concat();
        if slot.len() > SLOT {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        let dir = self.0.parent().unwrap_or(Path::new("/"));
        fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        let file = self.open()?;
        let length = usize::try_from(file.metadata()?.len()).unwrap_or(usize::MAX);
        let missing = (2 * SLOT).saturating_sub(length);
        file.write_all_at(&vec![b'\n'; missing], length as u64)?;
        file.write_all_at(&slot, number % 2 * SLOT as u64)?;
        if durably {
            file.sync_data()?;
            if missing > 0 {
                File::open(dir)?.sync_all()?;
            }
        }
        Ok(())
    }

    /// Locks the file against changes by other processes, until the result is dropped.
    pub(super) fn lock(&self) -> Option<File> {
        self.open().ok().filter(|file| file.lock().is_ok())
    }

    fn open(&self) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(&self.0)
    }
}

/// Returns a slot's sequence number and JSON, or `None` if the slot is corrupt.
fn parse_slot(slot: &[u8]) -> Option<(u64, &[u8])> {
    let mut lines = slot.split(|byte| *byte == b'\n');
    let head = std::str::from_utf8(lines.next()?).ok()?.strip_prefix(FORMAT)?;
    let (number, crc) = head.trim().split_once(' ')?;
    let (number, json) = (number.parse().ok()?, lines.next()?);
    (u32::from_str_radix(crc, 16).ok()? == checksum(number, json)).then_some((number, json))
}

fn checksum(number: u64, json: &[u8]) -> u32 {
    let mut digest = CRC.digest();
    digest.update(&number.to_le_bytes());
    digest.update(json);
    digest.finalize()
}
