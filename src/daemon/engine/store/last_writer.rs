//! The record of the groups whose data this node is the last to write (rule 20). It lets the node
//! serve them alone after a boot, so it must be off the disk before a peer counts as in sync.
//!
//! An image of the card has the record too. The file therefore notes what suggests an image: the
//! card's serial number, and how the daemon last stopped.
use super::state_writer::{StateWriters, WriteQueue};
use latido_api::Level;
use latido_config::{Durability, NodeConfig, StateFile};
use latido_core::Cluster;
use latido_core::group_input::GroupInput;
use latido_core::id::{GroupId, GroupSet};
use latido_core::proofs::{RecordHistory, WriterRecord};
use latido_driver::state::SensorEvent;
use latido_messages::{Message, msg};
use latido_node::logging::Logger;
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A peer that has been gone for this many seconds has not been switched off for an image.
const LONG_ALONE: u64 = 3_600;
/// The files by which NUT and apcupsd mark a shutdown on battery.
const UPS_FLAGS: [&str; 4] =
    ["/etc/killpower", "/run/nut/killpower", "/run/killpower", "/etc/apcupsd/powerfail"];

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct SavedWriter {
    groups: Vec<String>,
    /// The serial number of the disk, if it has one.
    card: String,
    /// The boot in which it was written.
    boot: String,
    /// When its newest group was added, in seconds since that boot; negative if before it.
    since: i64,
    /// If the daemon has stopped since: for how many seconds the newest group had been in it.
    alone_for: Option<u64>,
    /// That stop was neither for a reboot nor on a UPS's battery.
    is_stopped_by_hand: bool,
}

/// The file, and what this process knows to be in it.
pub(crate) struct WriterFile {
    file: StateFile<SavedWriter>,
    saved: SavedWriter,
    /// The names of all groups.
    names: Vec<String>,
}

/// The event loop's handle to the thread that writes the file.
pub(crate) struct WriterRecorder {
    queue: WriteQueue<WriterRecord>,
    queued: WriterRecord,
    /// `None` once the stop has been noted, which no queued write may undo.
    file: Arc<Mutex<Option<WriterFile>>>,
}

impl WriterRecorder {
    /// Queues the record if it has changed. Never blocks: the next loop iteration retries.
    pub(crate) fn note(&mut self, record: WriterRecord) {
        if record != self.queued && self.queue.put(record) {
            self.queued = record;
        }
    }

    /// Notes an orderly stop of the daemon, and waits for the disk. `kept`: the core's last record.
    pub(crate) fn end(&self, kept: GroupSet, logger: &Logger) {
        if let Some(file) = lock(&self.file).take() {
            file.end(kept, logger);
        }
    }
}

impl WriterFile {
    pub(crate) fn open(config: &NodeConfig, state_dir: &Path, me: usize) -> WriterFile {
        let node = config.nodes.get(me).map_or("", String::as_str);
        let name = format!("last-writer-{}-{node}", config.cluster).replace('/', "_");
        let names = config.groups.iter().map(|group| group.name.clone()).collect();
        WriterFile::at(state_dir.join(name), names)
    }

    fn at(path: PathBuf, names: Vec<String>) -> WriterFile {
        let file = StateFile::json(path, 0o644, Durability::PowerCut).creating_directory();
        WriterFile { saved: file.load().unwrap_or_default(), file, names }
    }

    /// Passes the record to the core unless it may be from an image, and starts the writer.
    /// `is_first`: the daemon has just started.
    pub(crate) fn begin(
        self,
        (cluster, is_first): (&mut Cluster, bool),
        events: Sender<SensorEvent>,
        writers: StateWriters<'_>,
    ) -> io::Result<WriterRecorder> {
        let kept = self.recall(&ThisMachine::now(self.file.path()), writers.logger);
        cluster.recall_writer_record(kept, is_first);
        let queued = cluster.writer_record();
        let has_file = self.file.path().exists();
        let file = Arc::new(Mutex::new(Some(self)));
        let shared = file.clone();
        let write = move |record: &WriterRecord| {
            let Some(file) = &mut *lock(&shared) else { return Ok(()) };
            file.keep(record.kept)?;
            for id in record.withdrawn.iter() {
                events.put(SensorEvent::Group(id, GroupInput::Withdrawn(record.round)));
            }
            Ok(())
        };
        let queue = writers.add(("last-writer", Level::Warning), write)?;
        if has_file {
            // This removes a void record, and the marks of the last stop from a valid one.
            queue.put(queued);
        }
        Ok(WriterRecorder { queue, queued, file })
    }

    fn recall(&self, machine: &ThisMachine, logger: &Logger) -> GroupSet {
        if !self.saved.groups.is_empty() && self.history(machine).suggests_image() {
            let groups = self.saved.groups.join(", ");
            let text = format!(
                "{groups}: this node was the last to write, but it was switched off by hand or \
                 has another disk, so this may be an old image: it waits for its peer"
            );
            logger.say(Level::Notice, text);
            return GroupSet::EMPTY;
        }
        let named = GroupId::all().zip(&self.names);
        let kept = named.filter(|(_, name)| self.saved.groups.contains(name));
        kept.fold(GroupSet::EMPTY, |all, (id, _)| all.with(id))
    }

    fn history(&self, machine: &ThisMachine) -> RecordHistory {
        let SavedWriter { card, boot, alone_for, is_stopped_by_hand, .. } = &self.saved;
        RecordHistory {
            is_same_card: *card == machine.card,
            was_switched_off: *is_stopped_by_hand && *boot != machine.boot,
            was_long_alone: alone_for.is_some_and(|seconds| seconds > LONG_ALONE),
        }
    }

    /// The record with these groups, as it is while the daemon runs.
    fn running(&self, groups: Vec<String>, machine: ThisMachine) -> SavedWriter {
        let old = &self.saved;
        let since = match groups.iter().all(|name| old.groups.contains(name)) {
            false => machine.uptime,
            true if old.boot == machine.boot => old.since,
            true => 0_i64.saturating_sub_unsigned(old.alone_for.unwrap_or_default()),
        };
        let ThisMachine { card, boot, .. } = machine;
        SavedWriter { groups, card, boot, since, ..SavedWriter::default() }
    }

    /// Writes the record with these groups. A failure matters only if the file has others.
    fn keep(&mut self, groups: GroupSet) -> Result<(), Message> {
        let named = GroupId::all().zip(&self.names).filter(|(id, _)| groups.contains(*id));
        let groups = named.map(|(_, name)| name.clone()).collect();
        let wanted = self.running(groups, ThisMachine::now(self.file.path()));
        let written = match &wanted.groups[..] {
            _ if wanted == self.saved => Ok(()),
            [] if !self.file.path().exists() => Ok(()),
            [] => self.file.remove(),
            _ => self.file.write(&wanted),
        };
        let Err(error) = written else {
            self.saved = wanted;
            return Ok(());
        };
        let why = msg!(last_writer_unsaved, path = self.file.path().display(), error);
        self.saved = self.file.load().unwrap_or_default();
        if self.saved.groups.iter().any(|name| !wanted.groups.contains(name)) {
            return Err(why);
        }
        // Do not retry: that would hold up the next withdrawal, and with it the peer.
        log::warn!("{why}");
        Ok(())
    }

    fn end(mut self, kept: GroupSet, logger: &Logger) {
        if let Err(why) = self.keep(kept) {
            logger.say(Level::Warning, why);
        }
        if self.saved.groups.is_empty() {
            return;
        }
        let is_on_battery = UPS_FLAGS.iter().any(|flag| Path::new(flag).exists());
        let is_by_hand = !is_on_battery && !latido_platform::systemd_jobs::is_rebooting();
        let stopped = self.stopped(&ThisMachine::now(self.file.path()), is_by_hand);
        if let Err(error) = self.file.write(&stopped) {
            let why = msg!(last_writer_unsaved, path = self.file.path().display(), error);
            logger.say(Level::Warning, why);
        }
    }

    fn stopped(&self, machine: &ThisMachine, is_stopped_by_hand: bool) -> SavedWriter {
        let alone_for = u64::try_from(machine.uptime.saturating_sub(self.saved.since)).ok();
        SavedWriter { alone_for, is_stopped_by_hand, ..self.saved.clone() }
    }
}

/// What the record is compared with.
#[derive(Clone)]
struct ThisMachine {
    card: String,
    boot: String,
    /// In seconds. A Pi has no clock that could date the record.
    uptime: i64,
}

impl ThisMachine {
    fn now(file: &Path) -> ThisMachine {
        ThisMachine {
            card: latido_platform::disk_serial::disk_serial(file),
            boot: clock::boot().unwrap_or_default(),
            uptime: i64::try_from(clock::now().micros() / 1_000_000).unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    fn machine(card: &str, boot: &str, uptime: i64) -> ThisMachine {
        ThisMachine { card: card.into(), boot: boot.into(), uptime }
    }

    #[test]
    fn only_a_stop_by_hand_before_a_boot_or_another_card_voids_the_record() {
        let dir = TempDir::new();
        let mut file = WriterFile::at(dir.join("last-writer"), vec!["web".into()]);
        let running = file.running(vec!["web".into()], machine("a", "1", 100));
        // The stop, with its time and whether it is by hand, and the next start.
        for (case, stop, start, is_void) in [
            ("a power cut", None, machine("a", "2", 20), false),
            ("another card", None, machine("b", "2", 20), true),
            ("a reboot", Some((200, false)), machine("a", "2", 20), false),
            ("a power-off", Some((200, true)), machine("a", "2", 20), true),
            ("a restart of the daemon", Some((200, true)), machine("a", "1", 210), false),
            ("a power-off after two hours", Some((7_300, true)), machine("a", "2", 20), false),
        ] {
            file.saved = running.clone();
            if let Some((at, is_by_hand)) = stop {
                file.saved = file.stopped(&machine("a", "1", at), is_by_hand);
            }
            assert_eq!(file.history(&start).suggests_image(), is_void, "{case}");
        }
        file.saved = file.running(vec!["web".into()], machine("a", "2", 20));
        file.saved = file.stopped(&machine("a", "2", 30), true);
        assert!(!file.history(&machine("a", "3", 20)).suggests_image(), "the hours add up");
    }

    #[test]
    fn a_withdrawn_group_is_not_on_the_disk() {
        let dir = TempDir::new();
        let open = || WriterFile::at(dir.join("last-writer"), vec!["web".into(), "db".into()]);
        let mut file = open();
        file.keep(GroupSet::first(2)).expect("written");
        assert_eq!(open().saved.groups, ["web", "db"]);
        file.keep(GroupSet::first(1)).expect("written");
        assert_eq!(open().saved.groups, ["web"]);
        file.keep(GroupSet::EMPTY).expect("removed");
        assert!(!dir.join("last-writer").exists());
    }
}
