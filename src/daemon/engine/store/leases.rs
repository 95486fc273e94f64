//! The longest leases, saved on disk: how long a voter must wait after losing its state.
//!
//! The runtime directory does not survive a power cut, and configured leases may be shortened, so
//! only this file shows how long earlier grants may last. Short leases are not saved, because every
//! voter waits at least that long anyway.
use super::state_writer::{StateWriters, WriteQueue};
use latido_api::Level;
use latido_api::problems::ProblemKind;
use latido_config::{Durability, NodeConfig, Rule, StateFile};
use latido_core::Cluster;
use latido_core::id::{GroupId, JobId};
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Duration;
use latido_messages::{Message, msg};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

/// The contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct NotedLeases {
    /// Digest of the configuration that was active when the file was written.
    digest: u32,
    /// The longest lease of each group, in µs.
    leases: BTreeMap<String, u64>,
}

/// The file that stores the longest lease of each group.
#[derive(Clone, Debug)]
pub(crate) struct LeaseNote {
    file: StateFile<NotedLeases>,
    digest: u32,
    groups: Vec<String>,
    matters: bool,
    known: NotedLeases,
}

/// The channel to the writer thread, and the number of the last completed write.
pub(crate) type LeaseWriter = (WriteQueue<LeaseWrite>, Arc<AtomicU32>);

/// A write request from the engine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaseWrite {
    number: JobId,
    leases: [Duration; GROUPS_MAX],
    settled: bool,
}

impl LeaseWrite {
    /// Creates a write request from the core's current longest leases.
    pub(crate) fn of(cluster: &Cluster, number: JobId) -> LeaseWrite {
        let mut leases = [Duration::ZERO; GROUPS_MAX];
        for (lease, group) in leases.iter_mut().zip(GroupId::all()) {
            *lease = cluster.longest_lease(group);
        }
        LeaseWrite { number, leases, settled: cluster.leases_settled() }
    }
}

impl LeaseNote {
    /// Reads the file in `dir` for `config`.
    ///
    /// # Errors
    /// The file cannot be read; the message includes the remedy.
    pub(crate) fn read(config: &NodeConfig, dir: &Path, me: usize) -> Result<LeaseNote, String> {
        let node = config.nodes.get(me).map_or("", String::as_str);
        let mut note = LeaseNote {
            file: file(dir.join(format!("leases-{}-{node}", config.cluster))),
            digest: config.digest(),
            groups: config.groups.iter().map(|group| group.name.clone()).collect(),
            matters: config.rule == Rule::Majority,
            known: NotedLeases { digest: config.digest(), leases: BTreeMap::new() },
        };
        if note.matters {
            note.check()?;
        }
        Ok(note)
    }

    fn check(&mut self) -> Result<(), String> {
        let path = self.file.path().display();
        let noted = self.file.read().map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => format!(
                "{path} is damaged, so the length of the leases this node may have granted is \
                 unknown: remove it once Latido has been stopped on every node for longer than \
                 the longest lease, including those of earlier configurations (`latido check` \
                 shows only the current ones)"
            ),
            _ => format!("cannot read the lease file {path}: {error}"),
        })?;
        if let Some(noted) = noted {
            self.known = noted;
        }
        Ok(())
    }

    /// Passes the saved leases to the core and starts the writer thread.
    pub(crate) fn begin(
        mut self,
        cluster: &mut Cluster,
        waited: Duration,
        writers: StateWriters<'_>,
    ) -> io::Result<LeaseWriter> {
        if let Err(problem) = self.recall(cluster, waited) {
            writers.logger.say(Level::Warning, problem.clone());
            writers.defects.set((ProblemKind::StateDir, "leases"), problem);
        }
        self.start_writer(writers)
    }

    /// Passes the saved leases to the core, and saves longer ones before anything is granted.
    /// `waited` is the minimum time that every voter without saved state waits.
    ///
    /// # Errors
    /// The file cannot be written. This must be reported, but is not fatal.
    fn recall(&mut self, cluster: &mut Cluster, waited: Duration) -> Result<(), Message> {
        if !self.matters {
            return Ok(());
        }
        let mut noted = [Duration::ZERO; GROUPS_MAX];
        for (noted, name) in noted.iter_mut().zip(&self.groups) {
            *noted = Duration::from_micros(self.known.leases.get(name).copied().unwrap_or(0));
        }
        cluster.recall_leases(&noted, self.known.digest == self.digest);
        let before = self.known.clone();
        self.take(&LeaseWrite::of(cluster, JobId(0)));
        let longer = self.known.leases.values().any(|lease| *lease > waited.micros());
        if self.known == before || !longer && before.leases.is_empty() {
            return Ok(());
        }
        self.write()
    }

    /// Updates the known leases from a write request.
    fn take(&mut self, order: &LeaseWrite) {
        if order.settled && self.known.digest != self.digest {
            // No group of an earlier configuration remains.
            self.known = NotedLeases { digest: self.digest, leases: BTreeMap::new() };
        }
        for (name, lease) in self.groups.iter().zip(order.leases) {
            self.known.leases.insert(name.clone(), lease.micros());
        }
    }

    /// Starts the writer thread, which publishes the number of the last completed write.
    fn start_writer(mut self, writers: StateWriters<'_>) -> io::Result<LeaseWriter> {
        let done: Arc<AtomicU32> = Arc::default();
        let notify = done.clone();
        let write = move |order: &LeaseWrite| {
            self.take(order);
            self.write().map(|()| notify.store(order.number.0, Ordering::Release))
        };
        let sender = writers.add(("leases", Level::Error), write)?;
        Ok((sender, done))
    }

    fn problem(&self, error: &io::Error) -> Message {
        msg!(leases_unsaved, path = self.file.path().display(), error)
    }

    fn write(&self) -> Result<(), Message> {
        self.file.write(&self.known).map_err(|error| self.problem(&error))
    }
}

fn file(path: PathBuf) -> StateFile<NotedLeases> {
    StateFile::new(path, 0o644, Durability::PowerCut, encode, decode).creating_directory()
}

fn encode(noted: &NotedLeases) -> Option<Vec<u8>> {
    let mut text = format!("configuration {:08x}\n", noted.digest);
    for (name, lease) in &noted.leases {
        text += &format!("{lease} {name}\n");
    }
    Some(text.into_bytes())
}

fn decode(bytes: &[u8]) -> Option<NotedLeases> {
    let mut lines = str::from_utf8(bytes).ok()?.lines();
    let digest = u32::from_str_radix(lines.next()?.strip_prefix("configuration ")?, 16).ok()?;
    let lease = |line: &str| {
        let (lease, name) = line.split_once(' ')?;
        Some((name.to_owned(), lease.parse().ok()?))
    };
    Some(NotedLeases { digest, leases: lines.map(lease).collect::<Option<_>>()? })
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::fs;

    #[test]
    fn what_is_written_is_read() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        let note = |digest| LeaseNote {
            file: file(dir.join("leases-c-a")),
            digest,
            groups: vec!["web".into(), "db".into()],
            matters: true,
            known: NotedLeases { digest, leases: BTreeMap::new() },
        };
        let mut leases = [Duration::ZERO; GROUPS_MAX];
        leases[1] = Duration::from_millis(61_000);
        let mut first = note(7);
        first.take(&LeaseWrite { number: JobId(1), leases, settled: true });
        first.write().expect("written");
        let written = fs::read(first.file.path()).expect("there");
        assert_eq!(written, b"configuration 00000007\n61000000 db\n0 web\n");
        let mut next = note(8);
        next.check().expect("read");
        assert_eq!((next.known.digest, next.known.leases["db"]), (7, 61_000_000));
        // The old digest stays while the old configuration may still be in use.
        next.take(&LeaseWrite { number: JobId(2), leases, settled: false });
        assert_eq!(next.known.digest, 7);
        next.take(&LeaseWrite {
            number: JobId(3),
            leases: [Duration::ZERO; GROUPS_MAX],
            settled: true,
        });
        assert_eq!((next.known.digest, next.known.leases["db"]), (8, 0));
        fs::write(next.file.path(), "configuration 00000007\nlong db\n").expect("written");
        assert!(next.check().expect_err("no number").contains("remove it"));
    }
}
