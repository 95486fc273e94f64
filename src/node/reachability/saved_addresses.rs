//! The other node's addresses, noted on disk.
//!
//! After a power failure one node may boot alone. If a reference is the other node, it must know so
//! without having heard it: else it waits for ever for an answer from the dead.
use latido_config::{Durability, StateFile};
use std::net::IpAddr;
use std::path::PathBuf;

/// The note, and what stands in it.
#[derive(Clone, Debug, Default)]
pub(super) struct ReferenceNotes {
    file: Option<StateFile<Vec<IpAddr>>>,
    noted: Vec<IpAddr>,
}

impl ReferenceNotes {
    /// Reads what was noted; a note that cannot be read says nothing.
    pub(super) fn read(path: Option<PathBuf>) -> ReferenceNotes {
        // The thread that asks the references must not wait for the disk.
        let file = path.map(|path| StateFile::lines(path, 0o644, Durability::Process));
        ReferenceNotes { noted: file.as_ref().and_then(StateFile::load).unwrap_or_default(), file }
    }

    pub(super) fn addresses(&self) -> &[IpAddr] {
        &self.noted
    }

    /// Notes these instead, if there are any.
    pub(super) fn note(&mut self, addresses: Vec<IpAddr>) {
        let Some(file) = &self.file else { return };
        if addresses.is_empty() || addresses == self.noted {
            return;
        }
        if let Err(error) = file.write(&addresses) {
            let path = file.path().display();
            log::debug!(target: "reference", "cannot note the peer's addresses in {path}: {error}");
        }
        self.noted = addresses;
    }
}
