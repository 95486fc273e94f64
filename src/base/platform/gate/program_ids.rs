//! The file in the runtime directory that records the ids of a gate's programs.
//!
//! Reading the names of tcx programs needs CAP_SYS_ADMIN, which hardening.conf removes. Without
//! this file, a hardened daemon could not find a killed daemon's gate, which would silence the
//! addresses permanently.
use crate::clock;
use std::io;
use std::path::{Path, PathBuf};

const FILE: &str = "gate";

/// The file's path; `None` if ids are not saved.
#[derive(Clone, Debug, Default)]
pub(super) struct ProgramIdFile(Option<PathBuf>);

impl ProgramIdFile {
    pub(super) fn of_directory(dir: &Path) -> ProgramIdFile {
        ProgramIdFile(Some(dir.join(FILE)))
    }

    /// The saved ids. Ids from an earlier boot are ignored, because they now belong to other
    /// programs.
    pub(super) fn read(&self) -> Vec<u32> {
        let text = self.0.as_ref().and_then(|path| std::fs::read_to_string(path).ok());
        let text = text.unwrap_or_default();
        let mut words = text.split_whitespace();
        if words.next() != clock::boot().ok().as_deref() {
            return Vec::new();
        }
        words.filter_map(|word| word.parse().ok()).collect()
    }

    /// Saves `ids`, or removes the file if there are none.
    pub(super) fn write(&self, ids: &[u32]) -> io::Result<()> {
        let Some(path) = &self.0 else { return Ok(()) };
        if ids.is_empty() {
            return match std::fs::remove_file(path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
                _ => Ok(()),
            };
        }
        let ids: Vec<String> = ids.iter().map(u32::to_string).collect();
        std::fs::write(path, format!("{} {}\n", clock::boot()?, ids.join(" ")))
    }
}
