//! Support for the tests of all crates: temporary directories, private mounts and the path of the
//! repository.
mod mounts;
mod temp_dir;
mod time_zone;

pub use mounts::{on_own_disk, with_own_mounts};
pub use temp_dir::TempDir;
pub use time_zone::is_in_central_europe;

use std::path::{Path, PathBuf};

/// A path in the repository, such as `docs/protocol.md`.
pub fn repository(path: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    root.expect("this crate is src/testing").join(path)
}
