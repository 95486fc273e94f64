//! The other node's addresses, noted on disk.
//!
//! After a power failure one node may boot alone. If a reference is the other node, it must know so
//! without having heard it: else it waits for ever for an answer from the dead.
use latido_config::{Durability, replace_file};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The note, and what stands in it.
#[derive(Clone, Debug, Default)]
pub(super) struct ReferenceNotes {
    path: Option<PathBuf>,
    noted: Vec<IpAddr>,
}

impl ReferenceNotes {
    /// Reads what was noted; a note that cannot be read says nothing.
    pub(super) fn read(path: Option<PathBuf>) -> ReferenceNotes {
        let text = path.as_ref().and_then(|path| fs::read_to_string(path).ok()).unwrap_or_default();
        ReferenceNotes { path, noted: text.lines().filter_map(|line| line.parse().ok()).collect() }
    }

    pub(super) fn addresses(&self) -> &[IpAddr] {
        &self.noted
    }

    /// Notes these instead, if there are any.
    pub(super) fn note(&mut self, addresses: Vec<IpAddr>) {
        let Some(path) = &self.path else { return };
        if addresses.is_empty() || addresses == self.noted {
            return;
        }
        if let Err(error) = write(path, &addresses) {
            let path = path.display();
            log::debug!(target: "reference", "cannot note the peer's addresses in {path}: {error}");
        }
        self.noted = addresses;
    }
}

fn write(path: &Path, addresses: &[IpAddr]) -> io::Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    // The thread that asks the references must not wait for the disk.
    replace_file(path, text.as_bytes(), 0o644, Durability::Process)
}
