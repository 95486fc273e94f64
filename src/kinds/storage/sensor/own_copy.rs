//! The facts about this node's copy of a disk beyond DRBD's state: how it has been used since the
//! connection was lost, and the core's doubt about it.
//!
//! A state file keeps that through a reboot. It exists only while the copies are not connected.
use super::client_writes::ClientWrites;
use crate::drbd::DrbdResource;
use latido_config::{Durability, NodeConfig, StateFile};
use latido_core::id::NodeId;
use latido_core::outdating::{CopyDoubt, CopyInput, CopyState, DiskCopy, Stamp};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::Path;

/// The content of the state file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct SavedCopy {
    doubt: Option<CopyDoubt>,
    was_in_use: bool,
    has_client_writes: bool,
}

pub(super) struct OwnCopy {
    file: StateFile<SavedCopy>,
    saved: SavedCopy,
    /// What the core was last given; `None` before the first report.
    reported: Option<DiskCopy>,
    /// The addresses of the groups that use it.
    addresses: Vec<IpAddr>,
    writes: Option<ClientWrites>,
    pub(super) is_volume: bool,
}

impl OwnCopy {
    /// Reads what an earlier engine has saved.
    pub(super) fn load(
        (config, me): (&NodeConfig, usize),
        name: &str,
        addresses: Vec<IpAddr>,
        state_dir: &Path,
    ) -> OwnCopy {
        let node = config.nodes.get(me).map_or("", String::as_str);
        let path =
            state_dir.join(format!("disk-{}-{node}-{name}", config.cluster).replace('/', "_"));
        let file = StateFile::json(path, 0o644, Durability::PowerCut).creating_directory();
        let is_volume = config.volumes.iter().any(|volume| volume.name == name);
        OwnCopy {
            saved: file.load().unwrap_or_default(),
            file,
            reported: None,
            addresses,
            writes: None,
            is_volume,
        }
    }

    /// The first inputs for the core.
    pub(super) fn begin(&self, peer: NodeId) -> impl Iterator<Item = CopyInput> + use<> {
        let stamp = (!self.is_volume).then_some(CopyInput::Stamp(Stamp::Unavailable));
        [CopyInput::Begin(peer, self.saved.doubt)].into_iter().chain(stamp)
    }

    /// Follows DRBD's state, which is `None` while it is down. Returns the input for the core.
    pub(super) fn follow(&mut self, data: Option<&DrbdResource>) -> Option<CopyInput> {
        let state = data.map_or(CopyState::Missing, DrbdResource::copy_state);
        let is_in_use = data.is_some_and(|data| data.primary);
        let (was_in_use, has_client_writes) = match (state, self.reported) {
            (CopyState::Connected | CopyState::Current, _) => (is_in_use, false),
            (_, Some(last)) => (last.was_in_use, last.has_client_writes),
            (_, None) => (self.saved.was_in_use, self.saved.has_client_writes),
        };
        let is_watched = state == CopyState::Ahead && is_in_use && !has_client_writes;
        self.writes = data.filter(|_| is_watched).map(|data| {
            self.writes.take().unwrap_or_else(|| ClientWrites::watch(data, &self.addresses))
        });
        self.report(DiskCopy { state, is_in_use, was_in_use, has_client_writes })
    }

    /// Whether [`look_for_writes`](Self::look_for_writes) has something to do.
    pub(super) fn awaits_writes(&self) -> bool {
        self.writes.is_some()
    }

    pub(super) fn look_for_writes(&mut self) -> Option<CopyInput> {
        self.writes.take_if(ClientWrites::are_seen)?;
        self.report(DiskCopy { has_client_writes: true, ..self.reported? })
    }

    fn report(&mut self, copy: DiskCopy) -> Option<CopyInput> {
        (self.reported.replace(copy) != Some(copy)).then_some(CopyInput::Copy(copy))
    }

    /// Saves the core's doubt and the use of the copy, if they have changed.
    ///
    /// # Errors
    /// What cannot be written; the next call tries again.
    pub(super) fn save(&mut self, doubt: Option<CopyDoubt>) -> Result<(), String> {
        let Some(DiskCopy { state, was_in_use, has_client_writes, .. }) = self.reported else {
            return Ok(());
        };
        let wanted = match state {
            CopyState::Connected => SavedCopy::default(),
            CopyState::Ahead => SavedCopy { doubt, was_in_use, has_client_writes },
            _ => SavedCopy { doubt, ..self.saved },
        };
        if wanted != self.saved {
            let is_empty = wanted == SavedCopy::default();
            let written = if is_empty { self.file.remove() } else { self.file.write(&wanted) };
            written.map_err(|error| format!("{}: {error}", self.file.path().display()))?;
            self.saved = wanted;
        }
        Ok(())
    }
}

#[cfg(test)]
mod stored;
