//! Support for the tests of all crates: temporary directories, scripts, waits, private mounts,
//! generated pages and the path of the repository.
//!
//! A unit test that needs root, or a program that a minimal Debian with rsync lacks, belongs in a
//! module named `as_root`. `cargo test -p CRATE -- --skip as_root::` runs the others without root.
mod generated;
mod landlock;
mod mounts;
mod script;
mod stored_files;
mod temp_dir;
mod time_zone;
mod wait;

pub use generated::{assert_generated, assert_generated_file};
pub use landlock::remove_landlock;
pub use mounts::{on_own_disk, with_own_mounts};
pub use script::write_script;
pub use stored_files::{assert_keeps, dir_with};
pub use temp_dir::TempDir;
pub use time_zone::is_in_central_europe;
pub use wait::{wait_for, wait_until};

use std::path::PathBuf;

/// A path in the repository, such as `src/core/protocol.md`.
///
/// Cargo starts a test in its crate's directory. The path is not compiled in, so that another
/// checkout can reuse the build.
pub fn repository(path: &str) -> PathBuf {
    let here = std::env::current_dir().expect("a working directory");
    let root = here.ancestors().find(|dir| dir.join("Cross.toml").exists());
    root.expect("tests are started inside the repository").join(path)
}
