//! A small file that holds one value, which is read and replaced as a whole.
use crate::{Durability, directory, replace_file};
use latido_messages::msg;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// A state file's path, format, permissions and durability. It must have only one writer.
#[derive(Clone, Debug)]
pub struct StateFile<T> {
    path: PathBuf,
    mode: u32,
    durability: Durability,
    encode: fn(&T) -> Option<Vec<u8>>,
    decode: fn(&[u8]) -> Option<T>,
    limit: u64,
    creates_directory: bool,
}

impl<T> StateFile<T> {
    /// A file in a custom format; `decode` returns `None` for damaged content.
    pub fn new(
        path: PathBuf,
        mode: u32,
        durability: Durability,
        encode: fn(&T) -> Option<Vec<u8>>,
        decode: fn(&[u8]) -> Option<T>,
    ) -> Self {
        let (limit, creates_directory) = (u64::MAX, false);
        StateFile { path, mode, durability, encode, decode, limit, creates_directory }
    }

    /// Limits reads to `limit` bytes.
    pub fn at_most(self, limit: u64) -> Self {
        StateFile { limit, ..self }
    }

    /// Creates missing directories before each write.
    pub fn creating_directory(self) -> Self {
        StateFile { creates_directory: true, ..self }
    }

    /// The file's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads the value. Returns `None` if the file is missing.
    ///
    /// # Errors
    /// The file cannot be read or is corrupt ([`ErrorKind::InvalidData`]).
    pub fn read(&self) -> io::Result<Option<T>> {
        let mut bytes = Vec::new();
        match File::open(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file?.take(self.limit).read_to_end(&mut bytes)?,
        };
        let why = msg!(state_file_damaged);
        (self.decode)(&bytes).map(Some).ok_or_else(|| io::Error::new(ErrorKind::InvalidData, why))
    }

    /// Reads the value. Returns `None` if the file is missing, unreadable or corrupt.
    pub fn load(&self) -> Option<T> {
        self.read().ok()?
    }

    /// Replaces the file, as [`replace_file`] does.
    ///
    /// # Errors
    /// An I/O error or an encoding failure; the file is never partly written.
    pub fn write(&self, value: &T) -> io::Result<()> {
        let bytes = (self.encode)(value).ok_or(ErrorKind::InvalidData)?;
        if self.creates_directory {
            fs::create_dir_all(directory(&self.path))?;
        }
        replace_file(&self.path, &bytes, self.mode, self.durability)
    }

    /// Removes the file, if it exists.
    ///
    /// # Errors
    /// Any error from `unlink(2)` other than a missing file.
    pub fn remove(&self) -> io::Result<()> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}

impl<T: Serialize + DeserializeOwned> StateFile<T> {
    /// A state file in JSON format.
    pub fn json(path: PathBuf, mode: u32, durability: Durability) -> Self {
        let encode = |value: &T| serde_json::to_vec(value).ok();
        StateFile::new(path, mode, durability, encode, |bytes| serde_json::from_slice(bytes).ok())
    }
}

impl StateFile<String> {
    /// A file of UTF-8 text.
    pub fn text(path: PathBuf, mode: u32, durability: Durability) -> Self {
        let decode = |bytes: &[u8]| str::from_utf8(bytes).ok().map(str::to_owned);
        StateFile::new(path, mode, durability, |text| Some(text.clone().into_bytes()), decode)
    }
}

impl<T: Display + FromStr> StateFile<Vec<T>> {
    /// A file with a line for each item. Lines that cannot be parsed are skipped.
    pub fn lines(path: PathBuf, mode: u32, durability: Durability) -> Self {
        let encode = |items: &Vec<T>| {
            Some(items.iter().flat_map(|item| format!("{item}\n").into_bytes()).collect())
        };
        StateFile::new(path, mode, durability, encode, |bytes| {
            Some(str::from_utf8(bytes).ok()?.lines().filter_map(|line| line.parse().ok()).collect())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_missing_file_differs_from_a_damaged_one() {
        let dir = latido_testing::TempDir::new();
        let file = StateFile::json(dir.path("new/state"), 0o600, Durability::PowerCut);
        file.write(&vec![1, 2]).expect_err("no directory");
        let file = file.creating_directory();
        file.write(&vec![1, 2]).expect("written");
        assert_eq!(file.load(), Some(vec![1, 2]));
        assert_eq!(fs::metadata(file.path()).expect("there").permissions().mode() & 0o777, 0o600);
        let file = file.at_most(4);
        assert_eq!(file.read().expect_err("cut off").kind(), ErrorKind::InvalidData);
        assert_eq!(file.load(), None);
        file.remove().and_then(|()| file.remove()).expect("removed");
        assert_eq!(file.read().expect("missing"), None);
    }

    #[test]
    fn a_damaged_line_is_skipped() {
        let dir = latido_testing::TempDir::new();
        let file = StateFile::lines(dir.path("state"), 0o644, Durability::Process);
        file.write(&vec![1, 2]).expect("written");
        assert_eq!(fs::read(file.path()).expect("there"), b"1\n2\n");
        fs::write(file.path(), "1\nx\n3").expect("written");
        assert_eq!(file.load(), Some(vec![1, 3]));
    }
}
