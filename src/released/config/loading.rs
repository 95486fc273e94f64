//! The released entry points that read a configuration.
use super::{ConfigSource, Diagnostic, NewKey, NodeConfig, Severity};
use latido_config::about;
use std::path::Path;

/// The result of reading a configuration.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The configuration; `None` if there are errors.
    pub config: Option<NodeConfig>,
    /// All errors and warnings, sorted by file, then errors first, then by line.
    pub diagnostics: Vec<Diagnostic>,
}

impl Loaded {
    /// Validates the result as a replacement for `active`. A node starts despite an unusable
    /// `ldirectord.cf`, but a reload must not end load balancing because of one.
    #[must_use]
    pub fn for_reload(self, active: &NodeConfig) -> Loaded {
        latido_import::for_reload(self.into(), &active.inner()).into()
    }
}

impl From<Loaded> for latido_config::Loaded {
    fn from(loaded: Loaded) -> Self {
        Self { config: loaded.config.map(Into::into), diagnostics: loaded.diagnostics }
    }
}

/// A key that the released types cannot hold becomes an error among the diagnostics.
impl From<latido_config::Loaded> for Loaded {
    fn from(loaded: latido_config::Loaded) -> Self {
        let latido_config::Loaded { config, mut diagnostics } = loaded;
        let Some(config) = config else { return Loaded { config: None, diagnostics } };
        let source = config.source.clone();
        let config = NodeConfig::try_from(config);
        if let Err(new) = &config {
            let refusal = about(&source, new.key, Severity::Error, &new.to_string(), NewKey::CURE);
            diagnostics.insert(0, refusal);
        }
        Loaded { config: config.ok(), diagnostics }
    }
}

/// Reads and validates a configuration, continuing after errors to report them all. A key for which
/// [`NodeConfig`] has no field is an error, even if the `latido` program accepts it.
pub fn load(source: &ConfigSource) -> Loaded {
    latido_import::load(source).into()
}

/// Reads and validates another machine's `latido.toml`. `keys` replaces the configured key file;
/// with `None`, no keys are read.
pub fn load_for_another(path: &Path, keys: Option<&Path>) -> Loaded {
    latido_config::load_for_another(path, keys).into()
}
