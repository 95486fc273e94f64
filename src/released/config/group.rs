//! The released shapes of a group and its resources.
use super::{AddressConfig, Check, Failback, Monitoring, Mount, NewKey, Ocf, Route, RunSpec};
use latido_config::{IpvsPart, NotifyProgram, ResourceSpec as InnerSpec, Track};
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

/// Resources that move together.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupConfig {
    /// The group's unique name.
    pub name: String,
    /// Nodes that may own it, in order of preference: indices into `NodeConfig::nodes`.
    pub prefer: Vec<usize>,
    /// Whether the group returns to the preferred node automatically.
    pub failback: Failback,
    /// The resources, which are started in order and stopped in reverse order.
    pub resources: Vec<Resource>,
    /// Conditions that the group's owner must meet, provided that some node meets them.
    pub needs: Vec<String>,
    /// Checks that run on every node and decide where the group runs.
    pub tracks: Vec<Track>,
    /// Programs that are called when a node's role changes.
    pub notify: Vec<NotifyProgram>,
    /// The availability objective as a fraction, such as 0.999.
    pub objective: Option<f64>,
}

conversions! {
    GroupConfig = latido_config::GroupConfig {
        name, prefer, failback, needs, tracks, notify, objective
    }
    lists { resources }
    new { ignore_ports: "[[group]]" "ignore_ports" }
    new { tickle: "[[group]]" "tickle" }
}

impl GroupConfig {
    pub(crate) fn inner(&self) -> latido_config::GroupConfig {
        self.clone().into()
    }

    forward! {
        /// Whether the group has a floating address.
        fn has_address(&self) -> bool;
        /// Time allowed for stopping the group when its lease expires: for killing all processes,
        /// and for stopping the resources that a kill does not stop.
        fn kill_times(&self) -> (Duration, Duration);
        /// The conditions that the owner must meet, provided that some node meets them.
        fn conditions(&self) -> Vec<String>;
    }
}

/// A resource that is started and stopped with its group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Resource {
    /// Display name: `192.168.0.20/24`, `vsftpd`, `Filesystem::/dev/drbd0::/data`.
    pub name: String,
    /// The resource's type and type-specific settings.
    pub kind: ResourceSpec,
    /// Timeout for starting.
    pub start_timeout: Duration,
    /// Timeout for stopping, across all attempts.
    pub stop_timeout: Duration,
    /// How the resource is monitored.
    pub monitoring: Monitoring,
    /// Health checks that apply while the resource is running.
    pub checks: Vec<Check>,
    /// The Heartbeat script that this resource replaces, with arguments. A node that runs the
    /// script treats the two as the same resource.
    pub replaces: Option<String>,
}

impl Resource {
    /// A resource with default settings.
    pub fn new(kind: ResourceSpec) -> Resource {
        Resource::with_kind(latido_config::Resource::new(kind.clone().into()), kind)
    }

    fn with_kind(inner: latido_config::Resource, kind: ResourceSpec) -> Resource {
        let latido_config::Resource {
            name,
            kind: _,
            start_timeout,
            stop_timeout,
            monitoring,
            checks,
            replaces,
        } = inner;
        Resource { name, kind, start_timeout, stop_timeout, monitoring, checks, replaces }
    }

    pub(crate) fn inner(&self) -> latido_config::Resource {
        self.clone().into()
    }

    /// Returns the address settings, or `None` for other kinds of resources.
    pub fn address(&self) -> Option<&AddressConfig> {
        match &self.kind {
            ResourceSpec::Address(address) => Some(address),
            _ => None,
        }
    }

    forward! {
        /// Whether the resource is an IP address.
        fn is_address(&self) -> bool;
        /// Whether it is a load-balancing resource.
        fn is_ipvs(&self) -> bool;
        /// Whether it keeps working if the daemon hangs.
        fn outlasts_daemon(&self) -> bool;
        /// Whether killing its processes stops it completely.
        fn ends_by_kill(&self) -> bool;
        /// Time allowed for stopping it when the group's lease expires. `None`: it expires by
        /// itself, or may remain.
        fn kill_timeout(&self) -> Option<Duration>;
    }
}

impl From<Resource> for latido_config::Resource {
    fn from(copy: Resource) -> Self {
        let Resource { name, kind, start_timeout, stop_timeout, monitoring, checks, replaces } =
            copy;
        Self { name, kind: kind.into(), start_timeout, stop_timeout, monitoring, checks, replaces }
    }
}

impl TryFrom<latido_config::Resource> for Resource {
    type Error = NewKey;

    fn try_from(inner: latido_config::Resource) -> Result<Self, NewKey> {
        let kind = inner.kind.clone().try_into()?;
        Ok(Resource::with_kind(inner, kind))
    }
}

/// The kinds of resources.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResourceSpec {
    /// An IP address on an interface.
    Address(AddressConfig),
    /// A service identified by name: a systemd unit, or a script in `resource.d` or `/etc/init.d`.
    Service {
        /// Unit or script name, without `.service`.
        name: String,
        /// Directories searched for a script of that name before the unit (Heartbeat's order).
        script_dirs: Vec<PathBuf>,
    },
    /// A script called as `script args… start|stop|status`.
    Script {
        /// A path, or a name to be found in `script_dirs`.
        script: PathBuf,
        /// Arguments before the action.
        args: Vec<String>,
        /// Directories searched for a bare name.
        script_dirs: Vec<PathBuf>,
    },
    /// A program that runs in the foreground.
    Run(RunSpec),
    /// An OCF resource agent.
    Ocf(Ocf),
    /// A file system.
    Mount(Mount),
    /// A DRBD resource, by name; it is primary on the group's owner.
    Drbd(String),
    /// A route.
    Route(Route),
    /// The source address of this machine's outgoing packets (Heartbeat's IPsrcaddr).
    Source(IpAddr),
    /// Load balancing. A group with a `[[balance]]` gets this resource automatically.
    Ipvs(IpvsPart),
}

impl From<ResourceSpec> for InnerSpec {
    fn from(copy: ResourceSpec) -> Self {
        match copy {
            ResourceSpec::Address(it) => Self::Address(it),
            ResourceSpec::Run(it) => Self::Run(it),
            ResourceSpec::Ocf(it) => Self::Ocf(it),
            ResourceSpec::Mount(it) => Self::Mount(it),
            ResourceSpec::Drbd(it) => Self::Drbd(it),
            ResourceSpec::Route(it) => Self::Route(it),
            ResourceSpec::Source(it) => Self::Source(it),
            ResourceSpec::Ipvs(it) => Self::Ipvs(it),
            ResourceSpec::Service { name, script_dirs } => Self::Service { name, script_dirs },
            ResourceSpec::Script { script, args, script_dirs } => {
                Self::Script { script, args, script_dirs }
            }
        }
    }
}

impl TryFrom<InnerSpec> for ResourceSpec {
    type Error = NewKey;

    fn try_from(inner: InnerSpec) -> Result<Self, NewKey> {
        Ok(match inner {
            InnerSpec::Address(it) => Self::Address(it),
            InnerSpec::Run(it) => Self::Run(it),
            InnerSpec::Ocf(it) => Self::Ocf(it),
            InnerSpec::Mount(it) => Self::Mount(it),
            InnerSpec::Drbd(it) => Self::Drbd(it),
            InnerSpec::Route(it) => Self::Route(it),
            InnerSpec::Source(it) => Self::Source(it),
            InnerSpec::Ipvs(it) => Self::Ipvs(it),
            InnerSpec::Service { name, script_dirs } => Self::Service { name, script_dirs },
            InnerSpec::Script { script, args, script_dirs } => {
                Self::Script { script, args, script_dirs }
            }
            InnerSpec::Compose(_) => return Err(NewKey { table: "a resource", key: "compose" }),
        })
    }
}
