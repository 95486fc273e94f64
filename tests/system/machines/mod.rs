//! Emulated machines: what a container cannot show, such as a watchdog that really resets, another
//! processor, or clocks that stand still.
//!
//! They take minutes and packages from Debian, so they are ignored unless asked for:
//! `LATIDO_MACHINES=1 ./test`, or `cargo test --test system machines:: -- --ignored`.
mod archive;
mod board;
mod chip;
mod drbd;
mod drill;
mod lines;
mod machine;
mod network;
mod parts;
mod pins;
mod power;
mod site;
mod votes;
mod watchdog;

use crate::firmware::qemu;
use latido_testing::TempDir;
use std::path::Path;
use std::time::Duration;

/// Until a machine has started and played the first part of its script: seconds where nothing else
/// runs, minutes beside ten compilers.
const START: Duration = Duration::from_secs(300);

/// Where the files of one scene are. They are kept when it fails.
struct Folder(Option<TempDir>);

impl Folder {
    fn new() -> Folder {
        Folder(Some(TempDir::new()))
    }

    fn path(&self) -> &Path {
        self.0.as_ref().expect("it is taken only at the end")
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the machines' files are kept: {}", self.path().display());
            std::mem::forget(self.0.take());
        }
    }
}
