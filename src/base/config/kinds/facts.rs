//! The answers that each kind of resource gives about itself. Latido asks nothing else.
use super::ResourceSpec;
use crate::diagnostic::Diagnostics;
use crate::latido::announcing::RawAnnouncing;
use crate::latido::table::TomlTable;
use crate::write::{TomlEntries, entry};
use crate::{Monitoring, VolumeConfig};
use latido_messages::Message;

/// How `latido.toml` declares resources of a kind.
pub(crate) struct KindEntry {
    /// The key that selects the kind.
    pub(crate) key: &'static str,
    /// Its name in messages, with an article.
    pub(crate) title: &'static str,
    /// Its other keys.
    pub(crate) keys: &'static [&'static str],
    /// Whether [`KindFacts::identity`] never holds a secret.
    pub(crate) is_public: bool,
    /// Reads a resource that has `key`, and reports what is wrong with it.
    pub(crate) read: fn(&TomlTable, &mut GroupDraft, &mut Diagnostics) -> Option<ResourceSpec>,
}

/// The group whose resources are being read.
pub(crate) struct GroupDraft<'a> {
    pub(crate) cluster: &'a str,
    pub(crate) name: &'a str,
    /// The number of nodes that may own it.
    pub(crate) owners: usize,
    pub(crate) announced: RawAnnouncing,
    pub(crate) monitoring: &'a Monitoring,
    /// The volumes of all groups so far.
    pub(crate) volumes: &'a mut Vec<VolumeConfig>,
}

/// What a running resource consists of. It decides the default timeouts, and what happens to the
/// resource when its group's lease expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Footprint {
    /// A setting of the network. It is made at once, and serves nobody without the addresses.
    Network,
    /// Processes, so that a kill stops it completely.
    Processes,
    /// A block device.
    Device,
    /// A mounted file system.
    FileSystem,
    /// Anything else: only its stop action undoes it.
    Lasting,
}

/// The description of one resource.
pub struct KindFacts<'a> {
    /// The key that selects its kind.
    pub key: &'static str,
    /// The value of that key, by which a finding is located in the file.
    pub value: String,
    /// Its name in the status and in commands.
    pub name: String,
    /// The text for `latido check`, without secrets.
    pub(crate) description: String,
    /// What identifies it on all nodes. Releases compare its hash, so it must never change.
    pub(crate) identity: String,
    /// What must be equal on all nodes, which may be more. It must never change either.
    pub(crate) digest: String,
    /// Its keys as `latido migrate` writes them.
    pub(crate) toml: TomlEntries,
    /// What it consists of.
    pub footprint: Footprint,
    /// `None` if the daemon runs this kind itself, because it needs the daemon's state or threads.
    pub actions: Option<&'a dyn KindActions>,
}

impl KindFacts<'_> {
    /// The facts of `{ KEY = "VALUE" }`, whose texts are all `KEY VALUE`. A kind with more keys
    /// replaces at least `toml` and `digest`, as in `mount.rs`.
    pub(super) fn of(kind: &KindEntry, value: impl ToString, footprint: Footprint) -> Self {
        let (key, value) = (kind.key, value.to_string());
        let text = format!("{key} {value}");
        KindFacts {
            key,
            toml: entry(key, &value),
            value,
            name: text.clone(),
            description: text.clone(),
            identity: text.clone(),
            digest: text,
            footprint,
            actions: None,
        }
    }
}

/// The actions of a kind that keeps no state. Each runs as root in a process of its own, which is
/// killed at the timeout; what it prints is logged. An error gives the cause and the fix.
pub trait KindActions {
    /// Starts the resource. It is no error if it runs already.
    fn start(&self) -> Result<(), Message>;

    /// Stops it. It is no error if it does not run.
    fn stop(&self) -> Result<(), Message>;

    /// Whether it runs. Asked at the daemon's start, and for monitoring.
    fn is_running(&self) -> Result<bool, Message>;

    /// What would keep it from starting here. Unlike the others, it runs in the daemon of a standby
    /// and in `latido check`, unless an earlier resource could provide what is missing.
    fn obstacle(&self) -> Option<Message> {
        None
    }
}
