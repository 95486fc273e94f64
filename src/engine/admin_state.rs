//! Administrative state that must outlive a reboot, noted on disk: that this node is in standby,
//! and which groups are to stay stopped. Not a standby that this machine has given itself because
//! it was not fit: nobody would end that.
use crate::control::Defects;
use latido_api::Level;
use latido_config::{Durability, NodeConfig, StateFile};
use latido_core::Wishes;
use latido_messages::msg;
use latido_node::logging::Logger;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::SyncSender;

/// Bytes of the largest note.
const NOTE_MAX: usize = 512;
/// What the file begins with: others of later versions are not read.
const FORMAT: &str = "latido wishes 1\n";

/// Where it is noted.
pub(super) struct AdminStopFile {
    file: StateFile<Wishes>,
    /// Is there while a standby is the machine's own.
    unfit: PathBuf,
}

/// The engine's end.
pub(super) struct AdminStopWriter {
    orders: SyncSender<Wishes>,
    /// What was ordered last.
    noted: Wishes,
    /// There was no room for the latest order.
    pub(super) waits: bool,
}

impl AdminStopFile {
    pub(super) fn new(
        config: &NodeConfig,
        (state, runtime): (&Path, &Path),
        me: usize,
    ) -> AdminStopFile {
        let node = config.nodes.get(me).map_or("", String::as_str);
        let path = state.join(format!("wishes-{}-{node}", config.cluster));
        AdminStopFile { file: file(path), unfit: runtime.join(super::health::NOTE) }
    }

    /// What was noted; nothing if there is no note. One that cannot be read is no reason to stay
    /// down: it is told.
    pub(super) fn read(&self, teller: &Logger) -> Wishes {
        let path = self.file.path().display();
        let why = match self.file.read() {
            Ok(wishes) => return wishes.unwrap_or_default(),
            Err(error) => error,
        };
        let lost = "this node's standby, and which groups were stopped by hand, are forgotten: \
                    repeat `latido standby` or `latido stop --group NAME` if you still want that";
        teller.say(Level::Warning, format!("{path} cannot be read ({why}): {lost}"));
        Wishes::default()
    }

    /// A thread that notes what the engine orders: the engine waits for no disk.
    pub(super) fn clerk(
        self,
        noted: Wishes,
        teller: Logger,
        defects: Defects,
    ) -> io::Result<AdminStopWriter> {
        let write = move |wishes: &Wishes| {
            self.write(wishes)
                .map_err(|error| msg!(standby_unsaved, path = self.file.path().display(), error))
        };
        let orders =
            super::state_writer::start(("wishes", Level::Warning), teller, defects, write)?;
        Ok(AdminStopWriter { orders, noted, waits: false })
    }

    fn write(&self, wishes: &Wishes) -> io::Result<()> {
        let mut wishes = wishes.clone();
        wishes.standby &= !self.unfit.exists();
        if wishes.is_empty() { self.file.remove() } else { self.file.write(&wishes) }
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
    /// Has them noted if they have changed. Never blocks: where there is no room `waits` is true,
    /// and the next turn of the loop tries again.
    pub(super) fn note(&mut self, wishes: Wishes) {
        self.waits = self.noted != wishes && self.orders.try_send(wishes.clone()).is_err();
        if !self.waits {
            self.noted = wishes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn what_people_said_is_read_back_and_what_the_machine_said_is_not() {
        let dir = TempDir::new();
        let note = AdminStopFile { file: file(dir.join("wishes-c-a")), unfit: dir.join("unfit") };
        let settings = latido_node::logging::LogSettings::new(latido_config::Log::default());
        let (teller, _) = latido_node::logging::start(settings, Default::default()).expect("a log");
        let mut standby = Wishes::default();
        standby.standby = true;
        note.write(&standby).expect("written");
        assert_eq!(note.read(&teller), standby);
        std::fs::write(&note.unfit, "").expect("written");
        note.write(&standby).expect("written");
        assert!(note.read(&teller).is_empty(), "it would stay in standby for ever");
        std::fs::write(note.file.path(), "something else").expect("written");
        assert!(note.read(&teller).is_empty());
    }
}
