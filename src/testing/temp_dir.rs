//! A temporary directory that is removed with the test.
use std::fs::{self, Permissions};
use std::ops::Deref;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// An empty directory that every user may read. Its path has no symbolic link in it.
#[derive(Debug)]
pub struct TempDir(tempfile::TempDir);

impl TempDir {
    /// Makes one in the system's directory for temporary files.
    #[expect(clippy::new_without_default, reason = "it changes the file system")]
    pub fn new() -> TempDir {
        TempDir::new_in(std::env::temp_dir())
    }

    /// Makes one in `parent`.
    pub fn new_in(parent: impl AsRef<Path>) -> TempDir {
        let parent = fs::canonicalize(parent).expect("the parent directory exists");
        let mut builder = tempfile::Builder::new();
        builder.prefix("latido-test-").permissions(Permissions::from_mode(0o755));
        TempDir(builder.tempdir_in(parent).expect("a temporary directory"))
    }

    /// A path in it.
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
