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
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

/// Until a machine has started and played the first part of its script: seconds where nothing else
/// runs, minutes beside ten compilers.
const START: Duration = Duration::from_secs(300);

/// Where the files of one scene are. They are kept when it fails.
struct Folder(PathBuf);

impl Folder {
    fn new() -> Folder {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let name = format!("latido-machines-{}-{number}", std::process::id());
        let path = std::env::temp_dir().join(name);
        std::fs::create_dir_all(&path).expect("a directory");
        Folder(path)
    }

    fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the machines' files are kept: {}", self.0.display());
        } else {
            let _ = std::fs::remove_dir_all(&self.0);
        }
    }
}
