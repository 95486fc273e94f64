//! Lookup of the configuration's location and of the local node.
use super::{ConfigSource, NodeConfig, files};
use crate::node_name::machine_name;
use std::path::{Path, PathBuf};

/// The default configuration file.
pub const LATIDO_TOML: &str = "/etc/latido/latido.toml";
/// Heartbeat's default directory, read when there is no [`LATIDO_TOML`].
pub const HA_DIR: &str = "/etc/ha.d";

impl ConfigSource {
    /// The given path, otherwise `/etc/latido/latido.toml`, otherwise `/etc/ha.d`.
    ///
    /// The error suggests a fix.
    pub fn find(config: Option<PathBuf>, ha_dir: Option<PathBuf>) -> Result<ConfigSource, String> {
        match (config, ha_dir) {
            (Some(_), Some(_)) => Err("use either --config or --ha-dir".to_string()),
            (Some(path), None) if path.is_dir() => Err(format!(
                "{} is a directory: specify a file, or use --ha-dir for Heartbeat's files",
                path.display()
            )),
            (Some(path), None) => Ok(ConfigSource::Latido(path)),
            (None, Some(dir)) => Ok(ConfigSource::Heartbeat(dir)),
            (None, None) if Path::new(LATIDO_TOML).exists() => {
                Ok(ConfigSource::Latido(PathBuf::from(LATIDO_TOML)))
            }
            (None, None) if Path::new(HA_DIR).join("ha.cf").exists() => {
                Ok(ConfigSource::Heartbeat(PathBuf::from(HA_DIR)))
            }
            (None, None) => Err(format!(
                "no configuration: neither {LATIDO_TOML} nor {HA_DIR}/ha.cf exists. Create one \
                 with `latido init --peer NAME --address ADDRESS/BITS`, or specify one with \
                 --config FILE or --ha-dir DIR"
            )),
        }
    }

    /// If `preferred`, makes a Heartbeat directory use its scripts instead of Latido's built-in
    /// replacements.
    #[must_use]
    pub fn with_scripts(self, preferred: bool) -> ConfigSource {
        match self {
            ConfigSource::Heartbeat(dir) if preferred => ConfigSource::HeartbeatScripts(dir),
            other => other,
        }
    }

    /// Whether scripts are run even if Latido has a built-in replacement.
    pub fn prefers_scripts(&self) -> bool {
        matches!(self, ConfigSource::HeartbeatScripts(_))
    }

    /// The path of the configuration file or directory.
    pub fn path(&self) -> &Path {
        match self {
            ConfigSource::Latido(path)
            | ConfigSource::Heartbeat(path)
            | ConfigSource::HeartbeatScripts(path) => path,
        }
    }
}

impl NodeConfig {
    /// Which node this machine is: an index into [`NodeConfig::nodes`].
    ///
    /// The machine's name is `name` if given, otherwise the first line of Heartbeat's `nodeinfo`
    /// file, otherwise [`machine_name`]. Either it or the node's name may omit the domain. The
    /// error lists the configured nodes.
    pub fn local_node(&self, name: Option<&str>) -> Result<usize, String> {
        self.find_node(name).map_err(|who| {
            format!(
                "this machine is {who}, which is not a node in {}: the nodes are {}; select one \
                 with --node, or correct the configuration",
                self.source.path().display(),
                self.nodes.join(", ")
            )
        })
    }

    /// Like [`NodeConfig::local_node`], but the error contains only the machine's name and the
    /// source of that name.
    pub fn find_node(&self, name: Option<&str>) -> Result<usize, String> {
        let (name, from) = match name {
            Some(name) => (name.to_string(), "--node".to_string()),
            None => match self.nodeinfo() {
                Some(found) => found,
                None => (machine_name(&self.nodes), "`uname -n`".to_string()),
            },
        };
        let lower = name.trim().to_ascii_lowercase();
        position_of(&self.nodes, &lower).ok_or_else(|| format!("{lower} ({from})"))
    }

    /// Returns the node name from Heartbeat's `nodeinfo` file, if any, and the file's path.
    fn nodeinfo(&self) -> Option<(String, String)> {
        let path = self.source.is_heartbeat().then(|| self.source.path().join("nodeinfo"))?;
        let content = files::read(&path).ok()?;
        let text = String::from_utf8_lossy(&content.bytes).into_owned();
        let name = text.lines().next()?.trim();
        (!name.is_empty()).then(|| (name.to_string(), path.display().to_string()))
    }
}

/// The index of the node with this name. Either name may have a domain that the other lacks.
pub fn position_of(nodes: &[String], name: &str) -> Option<usize> {
    let lower = name.trim().to_ascii_lowercase();
    let place = |wanted: &str| nodes.iter().position(|node| node == wanted);
    let short = lower.split('.').next().unwrap_or("");
    // A short name that exists in two domains is ambiguous.
    let mut long = nodes.iter().enumerate().filter(|(_, node)| {
        !lower.contains('.') && node.split_once('.').is_some_and(|(host, _)| host == lower)
    });
    let long = long.next().filter(|_| long.next().is_none()).map(|(place, _)| place);
    place(&lower).or_else(|| place(short)).or(long)
}
