//! This node's uplinks: the settings of the companion `uplink`, the manual selection, and the
//! clean-up at shutdown.
use super::file_sync::in_force;
use latido_api::{ControlReply, UplinkSettings};
use latido_config::{ConfigSource, Durability, NodeConfig, StateFile, Uplink};
use latido_node::run_dir::RuntimeDir;
use latido_platform::netlink::NetlinkSocket;
use latido_platform::process::{Child, ProcessGroup};
use latido_platform::uplink_routes;
use log::{info, warn};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// A marker file in the runtime directory. If it exists, the next engine may have rules and routes
/// to remove.
const NOTE: &str = "ways";
/// How long to wait for the killed companion to exit.
const GONE: Duration = Duration::from_secs(2);
/// Polling interval while waiting for the companion to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The uplinks of a node.
pub(crate) fn uplinks_of<'a>(
    config: &'a NodeConfig,
    node: &'a str,
) -> impl Iterator<Item = &'a Uplink> {
    let has =
        move |uplink: &&Uplink| uplink.nodes.is_empty() || uplink.nodes.iter().any(|it| it == node);
    config.uplinks.iter().filter(has)
}

/// The routing rules and routes set by the uplink companion. They last until this daemon exits.
pub(crate) struct UplinkRouting {
    /// This node has uplinks.
    has: bool,
    note: PathBuf,
    companion: ProcessGroup,
    over: AtomicBool,
}

impl UplinkRouting {
    /// Creates the handle. If this node has no uplinks, removes the rules and routes left by an
    /// earlier engine.
    pub(crate) fn new(config: &NodeConfig, node: &str, runtime: &Path) -> UplinkRouting {
        let has = uplinks_of(config, node).next().is_some();
        let (companion, over) = (ProcessGroup::default(), AtomicBool::new(false));
        let ways = UplinkRouting { has, note: runtime.join(NOTE), companion, over };
        match has {
            true => {
                if let Err(error) = std::fs::write(&ways.note, "") {
                    warn!("{}: {error}", ways.note.display());
                }
            }
            false if ways.note.exists() => ways.remove(),
            false => {}
        }
        ways
    }

    /// Registers the companion process.
    pub(crate) fn begun(&self, companion: &Child) {
        self.companion.set(companion);
    }

    /// Records the companion's exit. Returns `true` if the companion must not be restarted.
    pub(crate) fn ended(&self) -> bool {
        self.companion.clear();
        self.over.load(Ordering::Acquire)
    }

    /// Restores the machine's own routing at shutdown.
    pub(crate) fn end(&self) {
        if !self.has {
            return;
        }
        self.over.store(true, Ordering::Release);
        self.companion.cut_off();
        let end = Instant::now() + GONE;
        while self.companion.is_set() && Instant::now() < end {
            std::thread::sleep(POLL_INTERVAL);
        }
        self.remove();
    }

    fn remove(&self) {
        let removed =
            NetlinkSocket::open().and_then(|mut socket| Ok(uplink_routes::remove(&mut socket)?));
        match removed {
            Ok(false) => {}
            Ok(true) => info!(target: "uplink", "this machine's own routes apply again"),
            Err(error) => warn!(
                target: "uplink",
                "cannot remove the uplink rules and routes (`ip rule show protocol 76`): {error}"
            ),
        }
        let _ = std::fs::remove_file(&self.note);
    }
}

/// Removes the rules and routes left by a killed daemon. Returns `false` if there were none or the
/// removal failed.
pub fn remove_left(runtime: &Path) -> bool {
    let note = runtime.join(NOTE);
    let removed = note.exists()
        && NetlinkSocket::open()
            .is_ok_and(|mut it| uplink_routes::remove(&mut it).unwrap_or(false));
    if removed {
        let _ = std::fs::remove_file(note);
    }
    removed
}

/// The file that holds the manually selected uplink.
fn place(config: &NodeConfig, state_dir: &Path, node: &str) -> StateFile<String> {
    let path = state_dir.join(format!("uplink-{}-{node}", config.cluster.replace('/', "_")));
    StateFile::text(path, 0o600, Durability::PowerCut).creating_directory()
}

/// The hook that returns the settings of the companion `uplink`.
pub(crate) fn settings_hook(
    (source, state_dir): (ConfigSource, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> Result<UplinkSettings, ControlReply> + Send> {
    Box::new(move || {
        let config = in_force(&source, &runtime)?;
        let node = config.nodes.get(me).cloned().unwrap_or_default();
        let uplinks: Vec<Uplink> = uplinks_of(&config, &node).cloned().collect();
        let place = place(&config, &state_dir, &node);
        let wanted = place.load().map(|name| name.trim().to_owned());
        let is_there = |name: &String| uplinks.iter().any(|known| known.name == *name);
        let by_hand = wanted.clone().filter(is_there);
        if wanted.is_some() && by_hand.is_none() {
            // Remove the stale selection, or it would apply to a future uplink of this name.
            let _ = place.remove();
        }
        Ok(UplinkSettings { ok: true, node, uplinks, by_hand })
    })
}

/// Returns the hook that selects an uplink. Passing `None` to the hook selects the best working
/// uplink.
#[allow(clippy::type_complexity)]
pub(crate) fn selection_hook(
    (source, state_dir): (ConfigSource, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut(Option<&str>) -> Result<(), ControlReply> + Send> {
    Box::new(move |wanted| {
        let config = in_force(&source, &runtime)?;
        let node = config.nodes.get(me).cloned().unwrap_or_default();
        let known: Vec<&str> = uplinks_of(&config, &node).map(|uplink| &*uplink.name).collect();
        if known.is_empty() {
            let fix = "add [[uplink]] tables: see docs/uplink.md";
            return Err(ControlReply::no(format!("{node} has no uplinks to choose from"), fix));
        }
        if let Some(name) = wanted.filter(|name| !known.contains(name)) {
            let fix = format!("the uplinks of {node} are: {}", known.join(", "));
            return Err(ControlReply::no(format!("there is no uplink called {name}"), fix));
        }
        let place = place(&config, &state_dir, &node);
        let noted = wanted.map_or_else(|| place.remove(), |name| place.write(&format!("{name}\n")));
        noted.map_err(|error| {
            let why = format!("{}: {error}", place.path().display());
            ControlReply::no(why, "make it writable, or use --state-dir")
        })
    })
}

#[cfg(test)]
mod stored;
