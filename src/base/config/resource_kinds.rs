//! The kinds of resources besides addresses, services and scripts: the parameters of each, its
//! name, and how `latido.toml` writes it.
use super::write::{TomlEntries, entry, quoted_keys};
use super::{BalanceConfig, GroupConfig, IpvsPart, Redacted, ResourceSpec};
use latido_platform::netlink::DropRoute;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::PathBuf;

/// A program that Latido runs in the foreground, so that its exit is detected immediately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunSpec {
    /// The program's path and arguments.
    pub command: Vec<String>,
    /// The user to run as. Defaults to root.
    pub user: Option<String>,
    /// The Unix group to run as. Defaults to the user's group.
    pub group: Option<String>,
    /// Its working directory; `None`: `/`.
    pub directory: Option<PathBuf>,
    /// Additional environment variables.
    pub env: Vec<(String, String)>,
    /// Resource limits, named as in `ulimit` and systemd: `nofile`, `core`.
    pub limits: Vec<(String, u64)>,
}

/// An OCF resource agent of `/usr/lib/ocf/resource.d`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ocf {
    /// The provider directory, such as `heartbeat`.
    pub provider: String,
    /// The agent's name, such as `Filesystem`.
    pub agent: String,
    /// The parameter names and values, passed as `OCF_RESKEY_…` variables.
    pub params: Vec<(String, String)>,
    /// Whether the resource runs on every node and is promoted on the group's owner.
    pub promotable: bool,
}

/// A file system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mount {
    /// The mount point.
    pub directory: PathBuf,
    /// The source: a device, `UUID=…`, `LABEL=…` or `host:/path`.
    pub device: String,
    /// Its type; `None`: detected.
    pub fs: Option<String>,
    /// The options for `mount -o`; may be empty.
    pub options: String,
    /// Whether to run fsck before mounting.
    pub fsck: bool,
}

/// The containers of a Compose file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compose {
    /// The absolute path of the file.
    pub file: PathBuf,
    /// The container engine; `None`: whichever is installed, or Docker if both are.
    pub engine: Option<ContainerEngine>,
    /// The volumes and paths whose data need not move with the group.
    pub no_warn: Vec<String>,
}

/// A program that runs containers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ContainerEngine {
    /// Docker Engine.
    Docker,
    /// Podman, as root.
    Podman,
}

impl ContainerEngine {
    /// All container engines.
    pub const ALL: [ContainerEngine; 2] = [ContainerEngine::Docker, ContainerEngine::Podman];

    /// Its command, and its value in `latido.toml`.
    pub fn word(self) -> &'static str {
        match self {
            ContainerEngine::Docker => "docker",
            ContainerEngine::Podman => "podman",
        }
    }
}

impl Compose {
    /// The display name: the file's, or its directory's if the file has one of the default names.
    pub(super) fn name(&self) -> String {
        let is_default =
            self.file.file_stem().is_some_and(|it| it == "compose" || it == "docker-compose");
        let directory = self.file.parent().and_then(|it| it.file_name()).filter(|_| is_default);
        directory.or(self.file.file_name()).unwrap_or_default().to_string_lossy().into_owned()
    }

    /// The text that identifies the resource. It omits the container engine, which may vary by
    /// node.
    pub fn identity(&self) -> String {
        format!("compose {}", self.file.display())
    }

    pub(super) fn fields(&self) -> TomlEntries {
        entry("compose", &self.file)
            .optional("engine", self.engine.map(ContainerEngine::word))
            .put_if(!self.no_warn.is_empty(), "no_warn", &self.no_warn)
    }
}

/// A route that is installed on the group's owner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The destination; `None`: the default route.
    pub to: Option<(IpAddr, u8)>,
    /// The gateway.
    pub via: Option<IpAddr>,
    /// The interface.
    pub dev: Option<String>,
    /// The metric; the lowest wins.
    pub metric: Option<u32>,
    /// The preferred source address.
    pub src: Option<IpAddr>,
    /// The routing table; `None`: the main one.
    pub table: Option<u32>,
    /// How the route drops packets, or `None` if it forwards them.
    #[serde(default)]
    pub drops: Option<DropRoute>,
}

impl Route {
    /// The route in `ip route` syntax.
    pub fn text(&self) -> String {
        let mut text = match &self.to {
            Some((network, bits)) => format!("{network}/{bits}"),
            None => "default".to_owned(),
        };
        if let Some(drops) = self.drops {
            text = [drops.word(), &text].join(" ");
        }
        let mut add = |word: &str, value: Option<String>| {
            text.extend(value.map(|value| format!(" {word} {value}")));
        };
        add("via", self.via.map(|via| via.to_string()));
        add("dev", self.dev.clone());
        add("src", self.src.map(|src| src.to_string()));
        add("metric", self.metric.map(|metric| metric.to_string()));
        add("table", self.table.map(|table| table.to_string()));
        text
    }
}

/// The name of the condition for the state of a DRBD resource's data on a node.
pub fn drbd_condition(name: &str) -> String {
    format!("drbd:{name}")
}

impl GroupConfig {
    /// The conditions that the owner must meet, provided that some node meets them: `needs`,
    /// up-to-date DRBD data, and reachable real servers.
    pub fn conditions(&self) -> Vec<String> {
        let data = self.resources.iter().filter_map(|resource| match &resource.kind {
            ResourceSpec::Drbd(name) => Some(drbd_condition(name)),
            ResourceSpec::Ipvs(IpvsPart::Table) => Some(BalanceConfig::condition(&self.name)),
            _ => None,
        });
        self.needs.iter().cloned().chain(data).collect()
    }
}

impl RunSpec {
    /// The display name: the program's file name.
    pub(super) fn name(&self) -> String {
        let program = self.command.first().map_or("", String::as_str);
        program.rsplit('/').next().unwrap_or(program).to_owned()
    }

    pub(super) fn fields(&self) -> TomlEntries {
        let limits = TomlEntries::of(self.limits.iter().cloned());
        entry("run", &self.command)
            .optional("user", self.user.as_ref())
            .optional("group", self.group.as_ref())
            .optional("directory", self.directory.as_ref())
            .put_if(!self.env.is_empty(), "env", quoted_keys(&self.env))
            .put_if(!self.limits.is_empty(), "limits", limits)
    }
}

impl Ocf {
    /// The provider and the agent: `heartbeat:Filesystem`.
    pub fn title(&self) -> String {
        format!("{}:{}", self.provider, self.agent)
    }

    /// The title with the sorted parameters, which identifies the resource.
    pub(super) fn identity(&self) -> String {
        self.with_params(|name, value| format!(" {name}={value}"))
    }

    /// The same without secrets.
    pub(super) fn description(&self) -> String {
        self.with_params(|name, value| format!(" {}", Redacted::parameter(name, value)))
    }

    fn with_params(&self, write: fn(&str, &str) -> String) -> String {
        let mut params = Vec::from_iter(self.params.iter().map(|(name, it)| write(name, it)));
        params.sort();
        self.title() + &params.concat()
    }

    pub(super) fn fields(&self) -> TomlEntries {
        entry("ocf", self.title())
            .put_if(!self.params.is_empty(), "params", quoted_keys(&self.params))
            .changed("promotable", self.promotable, false)
    }
}

impl Mount {
    /// Whether the source is a disk, which only one node may write to.
    pub(super) fn is_disk(&self) -> bool {
        self.device.starts_with("/dev/") || self.device.contains('=')
    }

    pub(super) fn fields(&self) -> TomlEntries {
        entry("mount", &self.directory)
            .put("device", &self.device)
            .optional("type", self.fs.as_ref())
            .changed("options", &*self.options, "")
            .changed("fsck", self.fsck, false)
    }
}
