//! The peer's addresses, saved on disk.
//!
//! After a power failure one node may boot alone. It must know whether a reference is the peer
//! without hearing from it, or it would wait forever for a reply.
use latido_config::{Durability, StateFile};
use std::net::IpAddr;
use std::path::PathBuf;

/// The state file and the addresses saved in it.
#[derive(Clone, Debug, Default)]
pub(super) struct ReferenceNotes {
    file: Option<StateFile<Vec<IpAddr>>>,
    noted: Vec<IpAddr>,
}

impl ReferenceNotes {
    /// Reads the saved addresses; an unreadable file counts as empty.
    pub(super) fn read(path: Option<PathBuf>) -> ReferenceNotes {
        // Do not sync the file: the pinger thread must not wait for the disk.
        let file = path.map(|path| StateFile::lines(path, 0o644, Durability::Process));
        ReferenceNotes { noted: file.as_ref().and_then(StateFile::load).unwrap_or_default(), file }
    }

    pub(super) fn addresses(&self) -> &[IpAddr] {
        &self.noted
    }

    /// Replaces the saved addresses, unless the new list is empty.
    pub(super) fn note(&mut self, addresses: Vec<IpAddr>) {
        let Some(file) = &self.file else { return };
        if addresses.is_empty() || addresses == self.noted {
            return;
        }
        if let Err(error) = file.write(&addresses) {
            let path = file.path().display();
            log::debug!(target: "reference", "cannot save the peer's addresses in {path}: {error}");
        }
        self.noted = addresses;
    }
}

#[cfg(test)]
mod stored;
