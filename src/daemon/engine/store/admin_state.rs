//! Administrative state that must survive a reboot: whether this node is in standby, which groups
//! must stay stopped, and where switchovers have sent them.
use super::state_writer::{StateWriters, WriteQueue};
use latido_api::Level;
use latido_config::{Durability, NodeConfig, StateFile};
use latido_core::Wishes;
use latido_messages::msg;
use latido_node::logging::Logger;
use std::io;
use std::path::{Path, PathBuf};

/// Maximum size of the encoded state, in bytes.
const NOTE_MAX: usize = 1024;
/// The file's header. Files in a later format are not read.
const FORMAT: &str = "latido wishes 1\n";

/// The file that holds the state.
pub(crate) struct AdminStopFile {
    file: StateFile<Wishes>,
}

/// The engine's handle to the writer thread.
pub(crate) struct AdminStopWriter {
    orders: WriteQueue<Wishes>,
    /// The state that was queued last.
    noted: Wishes,
    /// The queue was full at the last attempt.
    pub(crate) waits: bool,
}

impl AdminStopFile {
    pub(crate) fn new(config: &NodeConfig, state: &Path, me: usize) -> AdminStopFile {
        let node = config.nodes.get(me).map_or("", String::as_str);
        let path = state.join(format!("wishes-{}-{node}", config.cluster));
        AdminStopFile { file: file(path) }
    }

    /// Reads the saved state, which is empty if the file is missing. An unreadable file is logged
    /// and does not prevent the start.
    pub(crate) fn read(&self, logger: &Logger) -> Wishes {
        let path = self.file.path().display();
        let why = match self.file.read() {
            Ok(wishes) => return wishes.unwrap_or_default(),
            Err(error) => error,
        };
        let lost = "this node's standby state and manual group stops are lost: run `latido \
             standby` or `latido stop --group NAME` again if needed";
        logger.say(Level::Warning, format!("cannot read {path} ({why}): {lost}"));
        Wishes::default()
    }

    /// Starts a writer thread, so that the engine never waits for the disk.
    pub(crate) fn start_writer(
        self,
        noted: Wishes,
        writers: StateWriters<'_>,
    ) -> io::Result<AdminStopWriter> {
        let write = move |wishes: &Wishes| {
            self.write(wishes)
                .map_err(|error| msg!(standby_unsaved, path = self.file.path().display(), error))
        };
        let orders = writers.add(("wishes", Level::Warning), write)?;
        Ok(AdminStopWriter { orders, noted, waits: false })
    }

    fn write(&self, wishes: &Wishes) -> io::Result<()> {
        if wishes.is_empty() { self.file.remove() } else { self.file.write(wishes) }
    }
}

fn file(path: PathBuf) -> StateFile<Wishes> {
    let encode = |wishes: &Wishes| {
        let mut encoded = [0; NOTE_MAX];
        let len = wishes.encode(&mut encoded)?;
        Some([FORMAT.as_bytes(), encoded.get(..len)?].concat())
    };
    let decode = |bytes: &[u8]| Wishes::decode(bytes.strip_prefix(FORMAT.as_bytes())?);
    StateFile::new(path, 0o644, Durability::PowerCut, encode, decode).creating_directory()
}

impl AdminStopWriter {
    /// Queues the state if it has changed. Never blocks: if the queue is full, `waits` is set and
    /// the next loop iteration retries.
    pub(crate) fn note(&mut self, wishes: Wishes) {
        self.waits = self.noted != wishes && !self.orders.put(wishes.clone());
        if !self.waits {
            self.noted = wishes;
        }
    }
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn a_standby_is_read_back_and_an_unreadable_file_is_ignored() {
        let dir = TempDir::new();
        let note = AdminStopFile { file: file(dir.join("wishes-c-a")) };
        let settings = latido_node::logging::LogSettings::new(latido_config::Log::default());
        let (logger, _) = latido_node::logging::start(settings, Default::default()).expect("a log");
        let mut standby = Wishes::default();
        standby.standby = true;
        note.write(&standby).expect("written");
        assert_eq!(note.read(&logger), standby);
        std::fs::write(note.file.path(), "something else").expect("written");
        assert!(note.read(&logger).is_empty());
    }
}
