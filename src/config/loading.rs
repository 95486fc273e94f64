//! The entry points that read and validate a configuration.
use super::{ConfigSource, Diagnostic, NodeConfig, check, diagnostic, heartbeat, keys, latido};
use std::path::Path;

/// Which key file counts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum KeyRing<'a> {
    /// The one that is named.
    Named,
    /// This one, which will stand where that is named.
    Is(&'a Path),
    /// None: it is not here.
    Elsewhere,
}

/// What came of reading a configuration.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The configuration; `None` if there are errors.
    pub config: Option<NodeConfig>,
    /// All errors and warnings: file by file, errors first, in the order of the lines.
    pub diagnostics: Vec<Diagnostic>,
}

/// Reads and checks a `latido.toml` that is meant for another machine: with `keys` as the key file
/// that it names, or without one.
pub fn load_for_another(path: &Path, keys: Option<&Path>) -> Loaded {
    load_with(
        &ConfigSource::Latido(path.to_owned()),
        None,
        keys.map_or(KeyRing::Elsewhere, KeyRing::Is),
    )
}

/// Reads and checks a configuration without its keys, for who does not need them.
pub fn load_without_keys(source: &ConfigSource) -> Loaded {
    load_with(source, None, KeyRing::Elsewhere)
}

/// Checks a key file alone.
pub fn check_keys(path: &Path) -> Vec<Diagnostic> {
    let mut report = diagnostic::Diagnostics::default();
    let _ = keys::read(&mut report, path);
    report.finish()
}

/// Reads and checks a configuration: all of it, whatever is wrong with a part.
pub fn load(source: &ConfigSource) -> Loaded {
    load_with(source, None, KeyRing::Named)
}

/// As [`load`], with the per-node values of `node`; `None` is this machine.
pub fn load_as(source: &ConfigSource, node: Option<&str>) -> Loaded {
    load_with(source, node, KeyRing::Named)
}

/// Reads and validates a `latido.toml` for `node` before it and its key file are installed.
pub fn load_draft(path: &Path, node: &str) -> Loaded {
    load_with(&ConfigSource::Latido(path.to_owned()), Some(node), KeyRing::Elsewhere)
}

fn load_with(source: &ConfigSource, node: Option<&str>, ring: KeyRing<'_>) -> Loaded {
    let mut report = diagnostic::Diagnostics::default();
    let config = match source {
        ConfigSource::Latido(path) => latido::load(path, node, ring, &mut report),
        ConfigSource::Heartbeat(_) | ConfigSource::HeartbeatScripts(_) => {
            heartbeat::read(source, ring, &mut report)
                .and_then(|raw| check::check(raw, &mut report))
        }
    };
    Loaded { config, diagnostics: report.finish() }
}
