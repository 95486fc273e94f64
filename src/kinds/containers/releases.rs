//! The record of the container releases that last ran, which keeps a node from starting an older
//! release on a newer database.
//!
//! Every node saves and sends the newest notes that it knows. So one that has missed a deployment
//! learns of it even while the group is stopped.
use crate::image_note::ImageNote;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_config::{Durability, StateFile};
use latido_driver::state::Defects;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The newest note for each service. The entry that has changed longest ago is first.
#[derive(Debug, Default)]
pub(crate) struct LastReleases(Vec<ImageNote>);

impl LastReleases {
    pub(crate) fn new(saved: &[ImageNote], capacity: usize) -> LastReleases {
        let mut all = Vec::with_capacity(capacity);
        all.extend(saved.iter().take(capacity));
        LastReleases(all)
    }

    pub(crate) fn all(&self) -> &[ImageNote] {
        &self.0
    }

    pub(crate) fn of(&self, key: u32) -> Option<ImageNote> {
        self.0.iter().find(|known| known.key == key).copied()
    }

    /// Stores a note if it is newer, and returns whether it was. Never allocates.
    pub(crate) fn learn(&mut self, note: ImageNote) -> bool {
        // The marks break a tie, so that all nodes settle on one note.
        let age = |it: ImageNote| (it.generation, it.marks);
        if self.0.capacity() == 0 || self.of(note.key).map(age) >= Some(age(note)) {
            return false;
        }
        self.0.retain(|known| known.key != note.key);
        if self.0.len() == self.0.capacity() {
            self.0.remove(0);
        }
        self.0.push(ImageNote { is_running: false, ..note });
        true
    }

    /// Records what runs on this node, and returns the note for the peers.
    pub(crate) fn run(&mut self, note: ImageNote) -> ImageNote {
        let last = self.of(note.key).unwrap_or_default();
        let generation = last.generation.saturating_add((last.marks != note.marks).into());
        let note = ImageNote { generation, is_running: true, ..note };
        self.learn(note);
        note
    }
}

/// What this node knows about its own images.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct LocalReleases {
    /// For each service, the latest release that both ran on some node and was present here.
    received: Vec<ImageNote>,
    /// The releases that were started here in place of one that this node never received.
    missed: Vec<ImageNote>,
}

impl LocalReleases {
    /// Records that this node has an image, or runs it.
    pub(crate) fn note_present(&mut self, own: &ImageNote, last: &LastReleases) {
        let Some(last) = last.of(own.key).filter(|last| last.matches(own)) else { return };
        match self.received.iter_mut().find(|known| known.key == own.key) {
            Some(known) => *known = last,
            None => self.received.push(last),
        }
    }

    /// Records that `running` has followed `before`. That is a deployment if this node had the
    /// earlier release. Otherwise it has missed one, and has probably gone back.
    pub(crate) fn note_start(&mut self, running: ImageNote, before: ImageNote) {
        let was_received = |known: &ImageNote| known.key == before.key && known.matches(&before);
        if !running.matches(&before) && !self.received.iter().any(was_received) {
            self.missed.push(running);
        }
    }

    /// Forgets the missed deployments that a later one has put right, and unknown services.
    pub(crate) fn forget_outdated(&mut self, last: &LastReleases) {
        self.missed.retain(|note| last.of(note.key).is_some_and(|last| last.matches(note)));
        self.received.retain(|note| last.of(note.key).is_some());
    }

    pub(crate) fn has_missed(&self, key: u32) -> bool {
        self.missed.iter().any(|note| note.key == key)
    }

    /// An administrator has accepted the release that this service runs.
    pub(crate) fn accept(&mut self, key: u32) {
        self.missed.retain(|note| note.key != key);
    }
}

/// The contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct KnownReleases {
    /// For each service, the image that its group last ran on any node.
    pub(crate) images: Vec<ImageNote>,
    /// The groups whose images on this node differ from those.
    pub(crate) differing: Vec<String>,
    pub(crate) local: LocalReleases,
}

/// The file, and what was last written to it.
pub(crate) struct ReleasesFile {
    file: StateFile<KnownReleases>,
    saved: KnownReleases,
    node: String,
}

impl ReleasesFile {
    /// Reads the file. A damaged one is logged, and replaced by what the peers know.
    pub(crate) fn open(state_dir: &Path, cluster: &str, node: &str) -> ReleasesFile {
        let path = state_dir.join(format!("releases-{}-{node}", cluster.replace('/', "_")));
        let file = StateFile::json(path.clone(), 0o644, Durability::PowerCut).creating_directory();
        let saved = file.read().unwrap_or_else(|error| {
            log_event(Level::Warning, node, &msg!(releases_unreadable, path, error));
            None
        });
        ReleasesFile { saved: saved.unwrap_or_default(), file, node: node.to_owned() }
    }

    pub(crate) fn saved(&self) -> &KnownReleases {
        &self.saved
    }

    /// Writes the file if something has changed. A failure is a defect until a later call succeeds.
    pub(crate) fn save(&mut self, mut known: KnownReleases, defects: &Defects) {
        const DEFECT: (ProblemKind, &str) = (ProblemKind::StateDir, "releases");
        known.images.sort_unstable_by_key(|note| note.key);
        if known != self.saved
            && let Err(error) = self.file.write(&known)
        {
            let problem = msg!(releases_unsaved, path = self.file.path().display(), error);
            if defects.set(DEFECT, problem.clone()) {
                log_event(Level::Warning, &self.node, &problem);
            }
            return;
        }
        self.saved = known;
        defects.clear(DEFECT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release(mark: u32) -> ImageNote {
        ImageNote { key: 7, marks: [mark, 0, 0, 0], ..ImageNote::default() }
    }

    /// Two nodes exchange their notes. Returns the release that each then knows.
    fn meet(one: &mut LastReleases, other: &mut LastReleases) -> [u32; 2] {
        let sent = one.all()[0];
        one.learn(other.all()[0]);
        other.learn(sent);
        [one, other].map(|node| node.all()[0].marks[0])
    }

    #[test]
    fn the_nodes_agree_on_the_release_that_ran_last() {
        let [mut pi, mut laptop] = [(); 2].map(|()| LastReleases::new(&[], 4));
        laptop.learn(pi.run(release(9)));
        laptop.run(release(5));
        assert_eq!(meet(&mut pi, &mut laptop), [5, 5], "the former owner has missed it");
        let mut reinstalled = LastReleases::new(&[], 4);
        reinstalled.run(release(3));
        meet(&mut reinstalled, &mut laptop);
        let note = reinstalled.run(release(3));
        assert_eq!(meet(&mut reinstalled, &mut laptop), [3, 3], "an owner overtakes any note");
        assert_eq!(reinstalled.run(release(3)), note, "the steady state writes nothing");
        pi.run(release(4));
        assert_eq!(meet(&mut pi, &mut laptop), [4, 4], "a tie");
    }

    #[test]
    fn only_a_node_that_never_had_the_last_release_has_missed_a_deployment() {
        for (present, has_missed) in [(2, false), (1, true)] {
            let (mut last, mut local) = (LastReleases::new(&[], 4), LocalReleases::default());
            let before = last.run(release(2));
            local.note_present(&release(present), &last);
            local.note_start(last.run(release(1)), before);
            local.forget_outdated(&last);
            assert_eq!(local.has_missed(7), has_missed);
            last.run(release(2));
            local.forget_outdated(&last);
            assert!(!local.has_missed(7), "the right release runs again");
        }
    }

    #[test]
    fn a_failed_write_is_a_problem_until_one_succeeds() {
        let (dir, defects) = (latido_testing::TempDir::new(), Defects::default());
        let state = dir.path("state");
        std::fs::write(&state, "in the way").expect("written");
        let mut file = ReleasesFile::open(&state, "home", "pi");
        let known = KnownReleases { images: vec![release(1)], ..KnownReleases::default() };
        file.save(known.clone(), &defects);
        let found = defects.problems();
        assert!(found.iter().any(|it| it.message.contains("releases-home-pi")), "{found:?}");
        std::fs::remove_file(&state).expect("removed");
        file.save(known.clone(), &defects);
        assert!(defects.problems().is_empty());
        assert_eq!(ReleasesFile::open(&state, "home", "pi").saved(), &known);
    }
}
