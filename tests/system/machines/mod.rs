//! Emulated machines, for what namespaces cannot test: watchdog resets, other architectures and
//! stopped clocks.
//!
//! These tests take minutes and need Debian packages, so they are ignored by default. Run them with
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

/// The time limit for a boot, which takes seconds on an idle host and minutes on a busy one.
const START: Duration = Duration::from_secs(300);

/// A test's directory, which is kept if the test fails.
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
