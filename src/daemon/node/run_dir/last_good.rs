//! The active configuration, saved in the runtime directory for a restarted engine. Edits to the
//! configuration file have no effect until a reload.
use super::RuntimeDir;
use latido_config::{ConfigSource, Durability, NodeConfig, StateFile};
use latido_core::wire::NameHash;
use latido_core::{MEMORY_MAX, rename_groups};
use latido_platform::threads;
use std::io;
use std::path::{Path, PathBuf};

const FILE: &str = "last-good.toml";
/// The file in the runtime directory that holds `latido.toml` exactly as it was loaded, for `latido
/// apply`.
pub const LOADED_FILE: &str = "loaded.toml";
/// The prefix of the line that stores the shared digest. The digest cannot be computed from the
/// copy, which has only this node's values.
const DIGEST_LINE: &str = "# shared digest: ";
const KEYS: &str = "last-good.keys";

fn paths(runtime: &RuntimeDir) -> (PathBuf, PathBuf) {
    (runtime.path().join(FILE), runtime.path().join(KEYS))
}

/// The file that lists the groups renamed by the last reload. The saved state still has their old
/// names when the next engine reads it.
fn names(runtime: &RuntimeDir) -> PathBuf {
    runtime.path().join("renamed")
}

/// Saves `config` and the list of renamed groups for the next engine.
pub fn replace(
    config: &NodeConfig,
    renamed: &[(&str, &str)],
    runtime: &RuntimeDir,
) -> io::Result<()> {
    let hash = latido_config::name_hash;
    let line = |(old, new): &(&str, &str)| format!("{} {}\n", hash(old), hash(new));
    text_file(names(runtime)).write(&renamed.iter().map(line).collect())?;
    keep(config, runtime)
}

/// The previous engine's saved state, with the current group names.
pub fn rename(memory: Option<Vec<u8>>, runtime: &RuntimeDir) -> Option<Vec<u8>> {
    let memory = memory?;
    let text = text_file(names(runtime)).load().unwrap_or_default();
    let name = |line: &str| {
        let (old, new) = line.split_once(' ')?;
        Some((NameHash(old.parse().ok()?), NameHash(new.parse().ok()?)))
    };
    let names: Vec<(NameHash, NameHash)> = text.lines().filter_map(name).collect();
    let mut renamed = vec![0; MEMORY_MAX];
    match rename_groups(&memory, &names, &mut renamed) {
        Some(len) => {
            renamed.truncate(len);
            Some(renamed)
        }
        None => Some(memory),
    }
}

/// Saves `config`. Must not be called from the real-time loop.
pub fn keep(config: &NodeConfig, runtime: &RuntimeDir) -> io::Result<()> {
    let (file, keys) = paths(runtime);
    text_file(keys).write(&latido_config::key_file(&config.keys))?;
    let kind = match config.source {
        ConfigSource::Latido(_) => "latido",
        ConfigSource::Heartbeat(_) => "heartbeat",
        ConfigSource::HeartbeatScripts(_) => "heartbeat-scripts",
    };
    text_file(origin(runtime.path()))
        .write(&format!("{kind} {}", config.source.path().display()))?;
    // A relative path: the key file is next to the copy, wherever the runtime directory is.
    let text = latido_config::migrate_with_keys(config, Path::new(KEYS));
    let digest = config.shared_digest.map(|digest| format!("{DIGEST_LINE}{digest}\n"));
    text_file(file).write(&(digest.unwrap_or_default() + &text))
}

/// Copies the configuration file to the runtime directory. The caller has just verified that the
/// file matches the active configuration.
pub fn keep_file(source: &ConfigSource, runtime_dir: &Path) {
    let copy = runtime_dir.join(LOADED_FILE);
    let write =
        |bytes: Vec<u8>| latido_config::replace_file(&copy, &bytes, 0o600, Durability::Process);
    if std::fs::read(source.path()).and_then(write).is_err() {
        // Remove the copy rather than leave it outdated. Heartbeat configurations have no copy.
        let _ = std::fs::remove_file(copy);
    }
}

/// The file that records the source of the active configuration.
fn origin(runtime_dir: &Path) -> PathBuf {
    runtime_dir.join("last-good.source")
}

/// The source of the active configuration, for an engine that starts while that file is being
/// replaced.
pub fn source(runtime_dir: &Path) -> Option<ConfigSource> {
    let text = text_file(origin(runtime_dir)).load()?;
    let (kind, path) = text.split_once(' ').filter(|_| is_kept(runtime_dir))?;
    match kind {
        "heartbeat" => Some(ConfigSource::Heartbeat(path.into())),
        "heartbeat-scripts" => Some(ConfigSource::HeartbeatScripts(path.into())),
        _ => Some(ConfigSource::Latido(path.into())),
    }
}

/// Whether a daemon has used this runtime directory and has not shut down cleanly.
pub fn is_kept(runtime_dir: &Path) -> bool {
    runtime_dir.join(FILE).exists()
}

/// The saved configuration, as if it had been read from `source`.
pub fn recall(source: &ConfigSource, runtime: &RuntimeDir) -> Option<NodeConfig> {
    active_config(source, runtime.path())
}

/// The configuration that the daemon with this runtime directory has loaded from `source`.
pub fn active_config(source: &ConfigSource, runtime_dir: &Path) -> Option<NodeConfig> {
    let file = runtime_dir.join(FILE);
    let text = text_file(file.clone()).load()?;
    let mut config = latido_import::load(&ConfigSource::Latido(file)).config?;
    config.shared_digest =
        text.strip_prefix(DIGEST_LINE).and_then(|rest| rest.lines().next()?.parse().ok());
    config.source = source.clone();
    Some(config)
}

/// Removes the saved copy, after a clean shutdown or a failed update.
pub fn forget(runtime: &RuntimeDir) {
    let (file, keys) = paths(runtime);
    for path in
        [file, keys, names(runtime), origin(runtime.path()), runtime.path().join(LOADED_FILE)]
    {
        // A missing file is fine.
        let _ = std::fs::remove_file(path);
    }
}

/// Logs a warning, in the background, if the file differs from the active configuration. An
/// administrator who sees the engine restart might assume that the file was read.
pub fn compare(config: &NodeConfig, me: usize, runtime_dir: &Path) -> io::Result<()> {
    let (config, runtime_dir) = (config.clone(), runtime_dir.to_owned());
    let poll = move || {
        let path = config.source.path().display();
        match latido_import::load_as(&config.source, config.nodes.get(me).map(String::as_str))
            .config
        {
            None => log::warn!(
                "{path} is invalid and was not loaded: using the last good configuration; run \
                 `latido check`, fix the file and reload"
            ),
            Some(file) if file != config => log::warn!(
                "{path} was edited but not reloaded: run `latido check`, then `latido reload`"
            ),
            Some(_) => keep_file(&config.source, &runtime_dir),
        }
    };
    threads::FILE.start(poll).map(drop)
}

/// A file of the runtime directory that only root may read.
pub fn text_file(path: PathBuf) -> StateFile<String> {
    StateFile::text(path, 0o600, Durability::Process)
}
