//! The table of threads: the crates that run in the engine's process start none that it lacks.
use crate::source::{rest, words};
use crate::{Complaints, read_sources};
use latido_testing::repository;

/// The code that runs in the engine's process.
const ENGINE: [&str; 2] = ["src/daemon/", "src/kinds/"];
/// These run in processes of their own.
const OTHER_PROCESSES: [&str; 5] = [
    "src/daemon/witness/",
    "src/daemon/engine/supervisor/",
    "src/daemon/resource/mount.rs",
    "src/kinds/storage/drbd/release.rs",
    "src/kinds/storage/volume/keeper.rs",
];

#[test]
fn every_thread_of_the_engine_is_in_the_table() {
    let (mut complaints, mut listed) = (Complaints::new(), 0);
    for source in read_sources(&repository("")) {
        let is_engine = ENGINE.iter().any(|it| source.path.starts_with(it))
            && !OTHER_PROCESSES.iter().any(|it| source.path.starts_with(it));
        let words = words(&source.code).into_iter().filter(|(_, word)| word.starts_with("thread"));
        for (at, _) in words.filter(|(at, _)| is_engine && !source.is_test(*at)) {
            let starts = |text: &str| rest(&source.code, at, text.len()) == text;
            listed += usize::from(starts("threads::"));
            if ["thread::start", "thread::spawn", "thread::Builder"].into_iter().any(starts) {
                source.complain(&mut complaints, at, "add a row to src/base/platform/threads.rs");
            }
        }
    }
    assert!(listed > 0 && complaints.is_empty(), "{complaints:#?}");
}
