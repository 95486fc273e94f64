//! A size-limited record file that stays readable after a power cut.
//!
//! Each record is one line, prefixed with a checksum. A full file is renamed to `NAME.old`, so
//! between one and two times the limit is kept.
use super::Record;
use crc::{CRC_32_ISO_HDLC, Crc};
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

const CRC: Crc<u32> = Crc::<u32>::new(&CRC_32_ISO_HDLC);
/// The maximum length of a valid line, in bytes.
const LINE_MAX: u64 = 16 << 10;

/// A rotating log of records: the current file and the previous file.
#[derive(Clone, Debug)]
pub struct Ring {
    path: PathBuf,
    limit: u64,
}

impl Ring {
    /// The ring at `path`, with `limit` bytes per file.
    pub fn new(path: PathBuf, limit: u64) -> Ring {
        Ring { path, limit }
    }

    fn older(&self) -> PathBuf {
        let mut name = self.path.as_os_str().to_owned();
        name.push(".old");
        name.into()
    }

    /// Appends records and syncs them to disk.
    ///
    /// # Errors
    /// The file cannot be written. Previously stored records are preserved.
    pub fn append(&self, records: &[Record]) -> io::Result<()> {
        let mut text = Vec::new();
        for record in records {
            let json = serde_json::to_vec(record)?;
            text.extend_from_slice(format!("{:08x} ", CRC.checksum(&json)).as_bytes());
            text.extend_from_slice(&json);
            text.push(b'\n');
        }
        let dir = self.path.parent().unwrap_or(Path::new("."));
        let (mut file, len) = match self.open()? {
            (_, len) if len > 0 && len + text.len() as u64 > self.limit => {
                fs::rename(&self.path, self.older())?;
                self.open()?
            }
            opened => opened,
        };
        if len > 0 && !ends_with_newline(&mut file)? {
            // Terminate a line that was torn by a power cut or a full disk.
            text.insert(0, b'\n');
        }
        file.write_all(&text)?;
        file.sync_data()?;
        // A new file's directory entry must be synced too.
        if len == 0 { File::open(dir)?.sync_all() } else { Ok(()) }
    }

    fn open(&self) -> io::Result<(File, u64)> {
        let mut options = OpenOptions::new();
        options.read(true).append(true).create(true).mode(0o640);
        let file = options.open(&self.path)?;
        let len = file.metadata()?.len();
        Ok((file, len))
    }

    /// The number of the last record, and whether the last run ended cleanly. Reads only the file's
    /// tail, to keep engine restarts fast.
    pub fn last(&self) -> Option<(u64, bool)> {
        let last = |path: &Path| {
            let mut file = File::open(path).ok()?;
            let len = file.metadata().ok()?.len();
            file.seek(SeekFrom::Start(len.saturating_sub(2 * LINE_MAX))).ok()?;
            let (mut reader, mut line, mut last) = (BufReader::new(file), Vec::new(), None);
            let mut ended = false;
            while next_line(&mut reader, &mut line) {
                let Some(record) = decode(&line) else { continue };
                ended = record.event == "ending" || ended && record.event != "started";
                last = Some(last.unwrap_or(0).max(record.number));
            }
            last.map(|number| (number, ended))
        };
        last(&self.path).or_else(|| last(&self.older()))
    }

    /// Returns all readable records, oldest first.
    pub fn read(&self) -> Vec<Record> {
        let mut records = Vec::new();
        self.each(|record| records.push(record));
        records
    }

    /// Calls `take` for each record, oldest first; only one is in memory at a time.
    pub fn each(&self, take: impl FnMut(Record)) {
        self.each_of_last(u64::MAX, take);
    }

    /// Like [`Self::each`], for the records in the last `bytes`. Returns whether those are all.
    pub fn each_of_last(&self, bytes: u64, mut take: impl FnMut(Record)) -> bool {
        let open = |path| File::open(path).and_then(|file| Ok((file.metadata()?.len(), file))).ok();
        let files = Vec::from_iter([self.older(), self.path.clone()].into_iter().filter_map(open));
        let mut skipped = files.iter().map(|(len, _)| len).sum::<u64>().saturating_sub(bytes);
        let (is_whole, mut line) = (skipped == 0, Vec::new());
        for (len, mut file) in files {
            // The rest of a line has no valid checksum.
            let _ = file.seek(SeekFrom::Start(skipped.min(len)));
            skipped = skipped.saturating_sub(len);
            let mut reader = BufReader::new(file);
            while next_line(&mut reader, &mut line) {
                decode(&line).into_iter().for_each(&mut take);
            }
        }
        is_whole
    }
}

/// Reads a line, which may lack its newline. Returns false at the end of the file.
fn next_line(reader: &mut impl BufRead, line: &mut Vec<u8>) -> bool {
    line.clear();
    matches!(reader.by_ref().take(LINE_MAX).read_until(b'\n', line), Ok(1..))
}

fn decode(line: &[u8]) -> Option<Record> {
    let line = line.strip_suffix(b"\n")?;
    let (sum, json) = line.split_at_checked(9)?;
    let sum = u32::from_str_radix(std::str::from_utf8(sum).ok()?.strip_suffix(' ')?, 16).ok()?;
    (CRC.checksum(json) == sum).then(|| serde_json::from_slice(json).ok())?
}

fn ends_with_newline(file: &mut File) -> io::Result<bool> {
    let mut last = [0];
    file.seek(SeekFrom::End(-1))?;
    file.read_exact(&mut last)?;
    Ok(last == *b"\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use proptest::prelude::*;

    fn record(number: u64) -> Record {
        Record { number, ..Record::new("takeover", "notice", "a line\nof <two>") }
    }

    fn numbers(ring: &Ring) -> Vec<u64> {
        ring.read().iter().map(|record| record.number).collect()
    }

    #[test]
    fn the_newest_are_kept_and_the_files_stay_small() {
        let scratch = TempDir::new();
        let ring = Ring::new(scratch.join("groups"), 2000);
        for number in 1..=100 {
            ring.append(&[record(number)]).expect("written");
            let bytes: u64 = fs::read_dir(&scratch)
                .expect("readable")
                .map(|entry| entry.expect("there").metadata().expect("known").len())
                .sum();
            assert!(bytes <= 4000, "{bytes}");
        }
        let kept = numbers(&ring);
        assert_eq!((kept.last(), ring.last()), (Some(&100), Some((100, false))));
        assert!(kept.len() >= 10 && kept.windows(2).all(|two| two[0] + 1 == two[1]), "{kept:?}");
        let mut tail = Vec::new();
        assert!(!ring.each_of_last(600, |record| tail.push(record.number)));
        assert!(tail.len() >= 3 && tail.len() < kept.len() && kept.ends_with(&tail), "{tail:?}");
        assert_eq!(ring.read()[0].text, "a line\nof <two>");
    }

    proptest! {
        /// A torn or garbled write affects neither earlier nor later records.
        #[test]
        fn a_power_cut_costs_the_last_record_at_most(
            cut in 1usize..200,
            garbage in prop::collection::vec(any::<u8>(), 0..20),
        ) {
            let scratch = TempDir::new();
            let ring = Ring::new(scratch.join("groups"), 1 << 20);
            ring.append(&[record(1), record(2)]).expect("written");
            let whole = fs::metadata(&ring.path).expect("there").len() as usize;
            ring.append(&[record(3)]).expect("written");
            let mut bytes = fs::read(&ring.path).expect("readable");
            let all = bytes.len();
            bytes.truncate((whole + cut).min(all));
            bytes.extend(&garbage);
            fs::write(&ring.path, &bytes).expect("written");
            ring.append(&[record(4)]).expect("written");
            let mut kept = numbers(&ring);
            kept.retain(|number| *number != 3);
            prop_assert_eq!(kept, vec![1, 2, 4]);
        }
    }
}
