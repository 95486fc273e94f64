//! A temporary directory that is removed at the end of the test.
use std::fs::{self, Permissions};
use std::ops::Deref;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// An empty directory that every user may read. Its path has no symbolic link in it.
#[derive(Debug)]
pub struct TempDir(tempfile::TempDir);

impl TempDir {
    /// Creates a directory in the system's temporary directory.
    #[expect(clippy::new_without_default, reason = "it changes the file system")]
    pub fn new() -> TempDir {
        TempDir::new_in(std::env::temp_dir())
    }

    /// Creates a temporary directory in `parent`.
    pub fn new_in(parent: impl AsRef<Path>) -> TempDir {
        let parent = fs::canonicalize(parent).expect("the parent directory exists");
        let mut builder = tempfile::Builder::new();
        builder.prefix("latido-test-").permissions(Permissions::from_mode(0o755));
        TempDir(builder.tempdir_in(parent).expect("a temporary directory"))
    }

    /// Returns the path of `name` in this directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.join(name)
    }
}

impl Deref for TempDir {
    type Target = Path;

    fn deref(&self) -> &Path {
        self.0.path()
    }
}

impl AsRef<Path> for TempDir {
    fn as_ref(&self) -> &Path {
        self
    }
}
