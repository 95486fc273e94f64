//! The numbers of a gate's programs, in its runtime directory.
//!
//! The programs of a gate on tcx have names, but only a process with CAP_SYS_ADMIN may read them,
//! and hardening.conf takes that away. A daemon could then not find the gate that a killed daemon
//! has left, and that gate would silence the addresses for good. So each daemon notes the numbers
//! of its programs for the next one.
use crate::clock;
use std::io;
use std::path::{Path, PathBuf};

const FILE: &str = "gate";

/// Where they are noted, if anywhere.
#[derive(Clone, Debug, Default)]
pub(super) struct GateNote(Option<PathBuf>);

impl GateNote {
    pub(super) fn of_directory(dir: &Path) -> GateNote {
        GateNote(Some(dir.join(FILE)))
    }

    /// What a predecessor has noted. After another boot the numbers are other people's.
    pub(super) fn read(&self) -> Vec<u32> {
        let text = self.0.as_ref().and_then(|path| std::fs::read_to_string(path).ok());
        let text = text.unwrap_or_default();
        let mut words = text.split_whitespace();
        if words.next() != clock::boot().ok().as_deref() {
            return Vec::new();
        }
        words.filter_map(|word| word.parse().ok()).collect()
    }

    /// Notes the present ones; none: nothing needs to be known.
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
