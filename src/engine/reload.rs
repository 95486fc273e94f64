//! SIGHUP and `latido reload`: reads the configuration again, and takes over all of it or nothing.
//!
//! What is different takes effect by a restart of the engine, which adopts what runs and starts
//! what is new. Before that this engine stops what the new file does not have any more, by the
//! definition that it was started by ([`super::change`]). Keys alone change without a restart: not
//! even a heartbeat is missed.
use super::EngineOptions;
use super::keys::{KeyChange, KeyHandle};
use super::resource_changes::ConfigChange;
use crate::control::Reloaded;
use crate::control::facts::Facts;
use latido_api::ControlReply;
use latido_config::lease::Silencer;
use latido_config::{NodeConfig, Rule};
use latido_core::id::NodeId;
use latido_node::logging::systemd::SdNotify;
use latido_node::resource::{GroupChanger, Leftovers};
use latido_node::run_dir::RuntimeDir;
use std::sync::{Arc, Mutex};

/// What the control socket's thread needs for a reload.
pub(super) struct Reload {
    options: EngineOptions,
    config: NodeConfig,
    /// What is in force since with other keys.
    next: Arc<Mutex<Option<NodeConfig>>>,
    me: usize,
    facts: Facts,
    clerk: KeyHandle,
    /// Where the configuration in force is kept.
    place: Arc<RuntimeDir>,
    /// Stops what goes.
    parts: GroupChanger,
    /// What runs here and is not in force.
    leftovers: Arc<Leftovers>,
}

impl Reload {
    pub(super) fn new(
        (options, config, me): (&EngineOptions, &NodeConfig, usize),
        facts: Facts,
        (clerk, place): (KeyHandle, RuntimeDir),
        (parts, leftovers): (GroupChanger, Arc<Leftovers>),
    ) -> Reload {
        let (options, config, place) = (options.clone(), config.clone(), Arc::new(place));
        let next = Arc::default();
        Reload { options, config, next, me, facts, clerk, place, parts, leftovers }
    }

    #[allow(clippy::type_complexity)]
    pub(super) fn hook(mut self) -> Box<dyn FnMut(bool) -> Result<Reloaded, ControlReply> + Send> {
        // For `systemctl status`: the file is being read. If the engine is started anew by it, the
        // next one says when it is ready.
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
        let loaded = latido_config::load(&self.options.source);
        latido_config::log_all(&loaded.diagnostics);
        let Some(new) = loaded.config else {
            let error = |found: &&latido_config::Diagnostic| {
                found.severity == latido_config::Severity::Error
            };
            let first = loaded.diagnostics.iter().find(error);
            let why = first.map_or_else(|| "it has errors".to_owned(), ToString::to_string);
            return Err(ControlReply::no(
                format!("the configuration is not valid; nothing was changed: {why}"),
                "run `latido check`, mend it, and reload again",
            ));
        };
        if new == self.config {
            let note = match new.monitor.settings.text("mon_cf") {
                Some(file) => format!("nothing in it has changed; {file} is being read again"),
                None => "nothing in it has changed".to_owned(),
            };
            let answer = ControlReply::done(Some(note));
            return Ok(Reloaded::Done(Box::new(self.facts.clone()), answer));
        }
        let me = new.local_node(self.options.node.as_deref()).map_err(|error| {
            ControlReply::no(format!("nothing was changed: {error}"), "keep this node in the list")
        })?;
        if me != self.me || !new.voters().eq(self.config.voters()) {
            let one_by_one = "the list may change by one voter at a time: add one first, then \
                              remove another; for each, stop Latido on all nodes, change the list \
                              everywhere, and start it again";
            let at_once = "if this file is wrong, mend it; else stop Latido on all nodes, change \
                           the list everywhere, and start it again";
            // Two lists that are both counted by could each have a majority.
            let counted = [&self.config, &new].iter().all(|it| it.rule == Rule::Majority);
            let apart = self.config.voters_apart(&new);
            return Err(ControlReply::no(
                "nothing was changed: the list of voters is another one",
                if counted && apart > 1 { one_by_one } else { at_once },
            ));
        }
        // A node that has not heard any other has no connection that the new file could cut.
        let wary = self.peers().any(|(node, _)| self.clerk.key_of(node).is_some());
        if wary {
            self.peers_are_reached(&new)?;
            self.keys_reach_the_peer(&new)?;
        }
        let change =
            match (NodeConfig { keys: self.config.keys.clone(), ..new.clone() }) == self.config {
                true => None,
                false => Some(self.change(new.clone())?),
            };
        if wary
            && !sure
            && let Err(_) = self.keys().peers_have(&new.keys)
        {
            // What is not known yet they are asked, which takes some heartbeats.
            let (keys, next) = (self.keys(), self.next.clone());
            return Ok(Reloaded::Rest(Box::new(move || match keys.ask(&new.keys) {
                Err(refusal) => refusal,
                Ok(()) => change.map_or_else(|| keys.put(new, &next), |change| change.carry_out()),
            })));
        }
        match change {
            Some(change) => Ok(Reloaded::Rest(Box::new(move || change.carry_out()))),
            None => {
                let answer = self.keys().put(new, &self.next);
                Ok(Reloaded::Done(Box::new(self.facts.clone()), answer))
            }
        }
    }

    /// What is to be done for more than other keys.
    fn change(&self, new: NodeConfig) -> Result<ConfigChange, ControlReply> {
        latido_config::settings(&new, self.me, false, Silencer::Lifetime)
            .and_then(|_| latido_node::resource::refuse_own(&new))
            .map_err(|error| {
                ControlReply::no(format!("nothing was changed: {error}"), "mend it")
            })?;
        Ok(ConfigChange {
            new,
            old: self.config.clone(),
            place: self.place.clone(),
            parts: self.parts.clone(),
            leftovers: self.leftovers.clone(),
        })
    }

    /// What parts this node from those who still have the old file would make two owners of a
    /// healthy pair.
    fn peers_are_reached(&self, new: &NodeConfig) -> Result<(), ControlReply> {
        let old = &self.config;
        if new.cluster != old.cluster {
            return Err(ControlReply::no(
                "nothing was changed: no other node knows the cluster by its new name",
                "stop Latido on all nodes, change the name everywhere, and start it again",
            ));
        }
        if !new.links.iter().any(|link| old.links.iter().any(|known| known.medium == link.medium)) {
            return Err(ControlReply::no(
                "nothing was changed: no link is as it was, so the other nodes would not be heard",
                "add the new link beside an old one, on all nodes, and reload each; then remove \
                 the old one",
            ));
        }
        // The released version counts by its own times alone.
        let older = |node: NodeId| {
            self.clerk.key_of(node).is_some() && !self.clerk.waits_by_our_times(node)
        };
        if new.timing.interval * 2 > old.timing.dead && self.peers().any(|(node, _)| older(node)) {
            return Err(ControlReply::no(
                "nothing was changed: with so few heartbeats this node would count as dead on a \
                 node with an older version",
                "upgrade that one first; or raise `dead` first, on all nodes, and reload each; \
                 then `interval`",
            ));
        }
        Ok(())
    }

    /// A key that the peer has not seen yet would make two lonely nodes of a healthy pair.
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
            "nothing was changed: the other node could not open our frames, or we not its own, \
             with these keys",
            "first add the new key on all nodes, the old one still in use, and reload each; then \
             change `use` (in authkeys `auth`) on all and reload each; remove the old key last",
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
            clerk: self.clerk.clone(),
            place: self.place.clone(),
            peers: self.peers().collect(),
            used: self.config.keys.active,
            interval: self.config.timing.interval,
        }
    }
}
