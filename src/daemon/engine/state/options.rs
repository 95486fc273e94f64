//! The options of an engine, and its exit code for a restart.
use crate::supervisor;
use latido_config::ConfigSource;
use std::path::PathBuf;

/// Exit code of an engine that requests an immediate restart with its saved state.
pub const EXIT_AGAIN: u8 = supervisor::EXIT_AGAIN;

/// The options of `latido run`.
#[derive(Clone, Debug)]
pub struct EngineOptions {
    /// Where to read the configuration from.
    pub source: ConfigSource,
    /// This node's name. Defaults to `uname -n`.
    pub node: Option<String>,
    /// The runtime directory.
    pub runtime_dir: PathBuf,
    /// The directory for persistent state, such as the active voter list.
    pub state_dir: PathBuf,
}
