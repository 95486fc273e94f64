//! The table of the kinds of resource.
//!
//! Each kind has a file with its settings, their reader and its [`KindFacts`]. A new kind also
//! needs a variant, a row and an arm here, and its keys in `latido/keys.toml`. `route.rs` is a
//! complete example, with [`KindActions`].
pub(crate) mod address;
pub(crate) mod compose;
pub(crate) mod drbd;
mod facts;
mod ipvs;
pub(crate) mod mount;
pub(crate) mod ocf;
pub(crate) mod route;
pub(crate) mod run;
mod script;
mod source;

pub use facts::{Footprint, KindActions, KindFacts};
pub(crate) use facts::{GroupDraft, KindEntry};

use crate::IpvsPart;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::PathBuf;

/// A resource's kind and settings. It is serialised for the process that runs a built-in action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResourceSpec {
    /// An IP address on an interface.
    #[serde(skip)]
    Address(address::AddressConfig),
    /// A named service: a systemd unit, or a script in `resource.d` or `/etc/init.d`.
    #[serde(skip)]
    Service {
        /// Unit or script name, without `.service`.
        name: String,
        /// Directories in which a script called `name` takes precedence over the unit, as in
        /// Heartbeat.
        script_dirs: Vec<PathBuf>,
    },
    /// A script called as `script args… start|stop|status`.
    #[serde(skip)]
    Script {
        /// A path, or a name to be found in `script_dirs`.
        script: PathBuf,
        /// The arguments that precede `start`, `stop` or `status`.
        args: Vec<String>,
        /// Directories searched for a bare name.
        script_dirs: Vec<PathBuf>,
    },
    /// A program that Latido runs in the foreground.
    #[serde(skip)]
    Run(run::RunSpec),
    /// An OCF resource agent.
    #[serde(skip)]
    Ocf(ocf::Ocf),
    /// A file system.
    Mount(mount::Mount),
    /// A DRBD resource, by name; it is primary on the group's owner.
    Drbd(String),
    /// A route.
    Route(route::Route),
    /// The source address of this machine's outgoing packets (Heartbeat's IPsrcaddr).
    Source(IpAddr),
    /// Load balancing. A group with a `[[balance]]` gets this resource automatically.
    #[serde(skip)]
    Ipvs(IpvsPart),
    /// The containers of a Compose file.
    Compose(compose::Compose),
}

/// All that `latido.toml` can declare.
pub(crate) const KINDS: &[KindEntry] = &[
    address::KIND,
    script::SERVICE,
    script::SCRIPT,
    compose::KIND,
    run::KIND,
    mount::KIND,
    drbd::KIND,
    drbd::VOLUME,
    route::KIND,
    source::KIND,
    ipvs::KIND,
    ocf::KIND,
];

/// See [`KindEntry::is_public`]. False for a kind that only a later release knows.
pub(crate) fn is_public(key: &str) -> bool {
    KINDS.iter().any(|kind| kind.key == key && kind.is_public)
}

impl ResourceSpec {
    /// What its kind says about it.
    pub fn facts(&self) -> KindFacts<'_> {
        match self {
            ResourceSpec::Address(it) => it.facts(),
            ResourceSpec::Service { name, script_dirs } => script::service_facts(name, script_dirs),
            ResourceSpec::Script { script, args, script_dirs } => {
                script::facts(script, args, script_dirs)
            }
            ResourceSpec::Run(it) => it.facts(),
            ResourceSpec::Ocf(it) => it.facts(),
            ResourceSpec::Mount(it) => it.facts(),
            ResourceSpec::Drbd(name) => KindFacts::of(&drbd::KIND, name, Footprint::Device),
            ResourceSpec::Route(it) => it.facts(),
            ResourceSpec::Source(it) => KindFacts::of(&source::KIND, it, Footprint::Network),
            ResourceSpec::Ipvs(part) => ipvs::facts(*part),
            ResourceSpec::Compose(it) => it.facts(),
        }
    }
}
