//! The result of a scan of the owner's files. It is stored on disk, so that even a million files
//! need no memory.
use super::rsync::{RsyncItem, item};
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, BufWriter, Seek, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// A list of differences that is being written.
pub(super) struct DiffListWriter {
    file: BufWriter<File>,
    /// The number of differing files, and the bytes to fetch.
    pub(super) files: u64,
    pub(super) bytes: u64,
    failed: Option<io::Error>,
}

/// A list of differences that is being read.
pub(super) struct DiffListReader {
    file: BufReader<File>,
    pub(super) files: u64,
    pub(super) bytes: u64,
}

impl DiffListWriter {
    /// Creates an unlinked temporary file in this directory.
    pub(super) fn new(place: &Path) -> io::Result<DiffListWriter> {
        fs::create_dir_all(place)?;
        let path = place.join(format!("survey-{:?}", std::thread::current().id()));
        let mut options = OpenOptions::new();
        let file = options.read(true).write(true).create(true).truncate(true).mode(0o600);
        let file = BufWriter::new(file.open(&path)?);
        fs::remove_file(&path)?;
        Ok(DiffListWriter { file, files: 0, bytes: 0, failed: None })
    }

    /// Appends a line of rsync's output, which must not contain a line feed.
    pub(super) fn add(&mut self, line: &[u8], bytes: u64) {
        self.files += 1;
        self.bytes += bytes;
        let done = self.file.write_all(line).and_then(|()| self.file.write_all(b"\n"));
        self.failed = self.failed.take().or(done.err());
    }

    /// Finishes writing and returns a reader at the start of the list.
    ///
    /// # Errors
    /// The list could not be written completely.
    pub(super) fn read(self) -> io::Result<DiffListReader> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        let mut file = self.file.into_inner().map_err(io::IntoInnerError::into_error)?;
        file.rewind()?;
        let (files, bytes) = (self.files, self.bytes);
        Ok(DiffListReader { file: BufReader::new(file), files, bytes })
    }
}

impl DiffListReader {
    /// The next items, up to these limits; none at the end.
    pub(super) fn next(&mut self, most: usize, bytes: u64) -> io::Result<Vec<RsyncItem>> {
        let mut items = Vec::new();
        let mut line = Vec::new();
        let mut sum = 0;
        while items.len() < most && sum < bytes.max(1) {
            line.clear();
            if self.file.read_until(b'\n', &mut line)? == 0 {
                break;
            }
            items.extend(
                item(line.strip_suffix(b"\n").unwrap_or(&line)).inspect(|it| sum += it.bytes),
            );
        }
        Ok(items)
    }
}
