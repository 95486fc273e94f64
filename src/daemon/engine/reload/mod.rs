//! Configuration reloads (SIGHUP and `latido reload`), applied completely or not at all.
//!
//! Changes take effect through a restart of the engine, which adopts running resources and starts
//! new ones. First this engine stops removed resources, using their old definitions
//! (`resource_changes.rs`). A change of keys alone needs no restart and misses no heartbeat.
mod conflicts;
pub(crate) mod keys;
pub(crate) mod leftovers;
pub(crate) mod removed_groups;
mod resource_changes;
mod trial;

use crate::state::facts::Facts;
use crate::state::options::EngineOptions;
use keys::{KeyChange, KeyHandle};
use latido_api::ControlReply;
use latido_config::NodeConfig;
use latido_config::lease::Silencer;
use latido_config::membership::{membership_refusal, other_voters};
use latido_core::id::NodeId;
use latido_messages::msg;
use latido_node::logging::systemd::SdNotify;
use latido_node::run_dir::RuntimeDir;
use latido_resource::{GroupChanger, Leftovers};
use resource_changes::ConfigChange;
use std::sync::{Arc, Mutex};

/// The result of the first stage of a reload.
pub enum Reloaded {
    /// The new configuration is active, or nothing has changed. Contains the current facts and the
    /// reply.
    Done(Box<Facts>, ControlReply),
    /// Resources must be stopped or started first, so the server calls this on a separate thread.
    /// The engine restarts afterwards if the reply requests it.
    Rest(Box<dyn FnOnce() -> ControlReply + Send>),
}

/// The state that the control socket's thread needs for a reload.
pub(crate) struct Reload {
    options: EngineOptions,
    config: NodeConfig,
    /// The active configuration after a key change.
    next: Arc<Mutex<Option<NodeConfig>>>,
    me: usize,
    facts: Facts,
    key_handle: KeyHandle,
    /// Where the active configuration is saved.
    place: Arc<RuntimeDir>,
    /// Stops removed resources.
    parts: GroupChanger,
    /// Running resources that are not in the active configuration.
    leftovers: Arc<Leftovers>,
}

impl Reload {
    pub(crate) fn new(
        (options, config, me): (&EngineOptions, &NodeConfig, usize),
        facts: Facts,
        (key_handle, place): (KeyHandle, RuntimeDir),
        (parts, leftovers): (GroupChanger, Arc<Leftovers>),
    ) -> Reload {
        let (options, config, place) = (options.clone(), config.clone(), Arc::new(place));
        let next = Arc::default();
        Reload { options, config, next, me, facts, key_handle, place, parts, leftovers }
    }

    #[allow(clippy::type_complexity)]
    pub(crate) fn hook(mut self) -> Box<dyn FnMut(bool) -> Result<Reloaded, ControlReply> + Send> {
        // Show the reload in `systemctl status`. If it restarts the engine, the next one reports
        // readiness.
        let notify = SdNotify::from_env();
        Box::new(move |sure| {
            notify.reloading();
            let reloaded = self.reload(sure);
            notify.ready();
            reloaded
        })
    }

    fn reload(&mut self, sure: bool) -> Result<Reloaded, ControlReply> {
        if let Some(now) = self.next.lock().ok().and_then(|mut next| next.take()) {
            self.config = now;
        }
        let new = self.load()?;
        if new == self.config {
            latido_node::run_dir::last_good::keep_file(&new.source, self.place.path());
            let note = match new.monitor.settings.text("mon_cf") {
                Some(file) => format!("no changes; rereading {file}"),
                None => "no changes".to_owned(),
            };
            let answer = ControlReply::done(Some(note));
            return Ok(Reloaded::Done(Box::new(self.facts.clone()), answer));
        }
        let me = new.local_node(self.options.node.as_deref()).map_err(|error| {
            ControlReply::no(format!("nothing was changed: {error}"), "keep this node in the list")
        })?;
        // Check reachability only if a peer was heard: otherwise there is no connection to cut.
        let wary = self.peers().any(|(node, _)| self.key_handle.key_of(node).is_some());
        // After a change of the host name, this machine would be another voter.
        let is_other = || (me != self.me).then(|| other_voters(&self.config, &new));
        if let Some((what, fix)) = membership_refusal(&self.config, &new, wary).or_else(is_other) {
            return Err(ControlReply::refused(msg!(guard_unchanged, what), fix));
        }
        if wary {
            self.peers_are_reached(&new)?;
            self.keys_reach_the_peer(&new)?;
        }
        let is_forced = self.facts.obstacles.take_reload_forced();
        // A rollback is both. It returns to a file that was in use, whatever the volumes are now.
        let is_tried = !(is_forced && sure);
        let place = self.place.clone();
        let trial = move || match is_tried {
            true => trial::run(place.path(), is_forced),
            false => Ok(None),
        };
        let is_same = (NodeConfig { keys: self.config.keys.clone(), ..new.clone() }) == self.config;
        let change = match (!is_same).then(|| self.change(new.clone())).transpose() {
            // Run the trial anyway: it may find the cause, such as another daemon with a new
            // address.
            Err(refusal) if !is_forced => {
                return Ok(Reloaded::Rest(Box::new(move || trial().err().unwrap_or(refusal))));
            }
            change => change?,
        };
        let apply = move |change: ConfigChange| match trial() {
            Ok(warnings) => match change.carry_out() {
                reply if reply.ok => ControlReply { fix: warnings, ..reply },
                refusal => refusal,
            },
            Err(refusal) => refusal,
        };
        if wary
            && !sure
            && let Err(_) = self.keys().peers_have(&new.keys)
        {
            // Test the key with the peers, which takes a few heartbeats.
            let (keys, next) = (self.keys(), self.next.clone());
            return Ok(Reloaded::Rest(Box::new(move || match keys.ask(&new.keys) {
                Err(refusal) => refusal,
                Ok(()) => change.map_or_else(|| keys.put(new, &next), apply),
            })));
        }
        match change {
            Some(change) => Ok(Reloaded::Rest(Box::new(move || apply(change)))),
            None => {
                let answer = self.keys().put(new, &self.next);
                Ok(Reloaded::Done(Box::new(self.facts.clone()), answer))
            }
        }
    }

    /// Reads the configuration on disk, and logs its errors and warnings.
    fn load(&self) -> Result<NodeConfig, ControlReply> {
        let loaded = latido_import::load_as(&self.options.source, self.options.node.as_deref());
        let loaded = latido_import::for_reload(loaded, &self.config);
        latido_config::log_all(&loaded.diagnostics);
        let Some(new) = loaded.config else {
            let error = |found: &&latido_config::Diagnostic| {
                found.severity == latido_config::Severity::Error
            };
            let first = loaded.diagnostics.iter().find(error);
            let why = first.map_or_else(|| "it has errors".to_owned(), ToString::to_string);
            return Err(ControlReply::no(
                format!("the configuration is invalid; nothing was changed: {why}"),
                "run `latido check`, fix the file and reload again",
            ));
        };
        Ok(new)
    }

    /// Prepares a change that affects more than the keys.
    fn change(&self, new: NodeConfig) -> Result<ConfigChange, ControlReply> {
        latido_config::settings(&new, self.me, false, Silencer::Lifetime)
            .and_then(|_| latido_resource::refuse_own(&new))
            .map_err(|error| {
                ControlReply::no(format!("nothing was changed: {error}"), "fix the file")
            })?;
        for kind in latido_resource::kinds::KINDS {
            kind.check_reload((&self.config, &new, self.me), &self.facts.kinds)?;
        }
        Ok(ConfigChange {
            new,
            old: self.config.clone(),
            place: self.place.clone(),
            engine: self.facts.engine.clone(),
            parts: self.parts.clone(),
            leftovers: self.leftovers.clone(),
        })
    }

    /// Refuses changes that would cut this node off from peers with the old file, causing a split
    /// brain.
    fn peers_are_reached(&self, new: &NodeConfig) -> Result<(), ControlReply> {
        let old = &self.config;
        if !new.links.iter().any(|link| old.links.iter().any(|known| known.medium == link.medium)) {
            return Err(ControlReply::no(
                "nothing was changed: every link differs, so the peers would be unreachable",
                "add the new link alongside an old one on all nodes and reload each; then remove \
                 the old one",
            ));
        }
        Ok(())
    }

    /// Refuses a key that the peer does not have yet, which would partition a healthy pair.
    fn keys_reach_the_peer(&self, new: &NodeConfig) -> Result<(), ControlReply> {
        let key = |keys: &latido_config::ClusterKeys, number: u8| {
            keys.keys.iter().find(|key| key.0 == number).map(|key| key.1)
        };
        let (old, new) = (&self.config.keys, &new.keys);
        let still_opens = key(old, old.active) == key(new, old.active);
        let known_before = key(new, new.active) == key(old, new.active);
        if still_opens && known_before {
            return Ok(());
        }
        Err(ControlReply::no(
            "nothing was changed: with these keys, this node or its peer could not decrypt the \
             other's frames",
            "first add the new key on all nodes, keeping the old one active, and reload each; \
             then change `use` (`auth` in authkeys) on all and reload each; remove the old key \
             last",
        ))
    }

    /// The other nodes and the witnesses.
    fn peers(&self) -> impl Iterator<Item = (NodeId, String)> {
        let nodes = (0..self.config.nodes.len()).filter(|index| *index != self.me);
        let witnesses = (0..self.config.witnesses.len()).filter_map(latido_core::Config::witness);
        let all = nodes.filter_map(NodeId::new).chain(witnesses);
        all.map(|node| (node, self.facts.names.node(node).to_owned()))
    }

    fn keys(&self) -> KeyChange {
        KeyChange {
            key_handle: self.key_handle.clone(),
            place: self.place.clone(),
            engine: self.facts.engine.clone(),
            peers: self.peers().collect(),
            used: self.config.keys.active,
            interval: self.config.timing.interval,
        }
    }
}
