//! The entry points that read and validate `latido.toml`.
use super::{Diagnostic, NodeConfig, diagnostic, keys, latido};
use std::path::Path;

/// Which key file to read.
#[derive(Clone, Copy, Debug)]
pub enum KeyRing<'a> {
    /// The one that the configuration names.
    Named,
    /// This one, which will be installed at the configured path.
    Is(&'a Path),
    /// None: the keys are not needed, or are on another machine.
    Elsewhere,
}

/// The result of reading a configuration.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The configuration; `None` if there are errors.
    pub config: Option<NodeConfig>,
    /// All errors and warnings, sorted by file, then severity (errors first), then line.
    pub diagnostics: Vec<Diagnostic>,
}

/// Reads and validates another machine's `latido.toml`. `keys` replaces the configured key file;
/// with `None`, no keys are read.
pub fn load_for_another(path: &Path, keys: Option<&Path>) -> Loaded {
    load_toml(path, None, keys.map_or(KeyRing::Elsewhere, KeyRing::Is))
}

/// Validates a key file without a configuration.
pub fn check_keys(path: &Path) -> Vec<Diagnostic> {
    let mut report = diagnostic::Diagnostics::default();
    let _ = keys::read(&mut report, path);
    report.finish()
}

/// Reads and validates a draft `latido.toml` for `node`. Neither the draft nor its key file has to
/// be installed yet.
pub fn load_draft(path: &Path, node: &str) -> Loaded {
    load_toml(path, Some(node), KeyRing::Elsewhere)
}

/// Reads and validates a `latido.toml` with the per-node values of `node`; `None` is this machine.
pub fn load_toml(path: &Path, node: Option<&str>, ring: KeyRing<'_>) -> Loaded {
    let mut report = diagnostic::Diagnostics::default();
    let config = latido::load(path, node, ring, &mut report);
    Loaded { config, diagnostics: report.finish() }
}
