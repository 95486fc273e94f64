//! Stopping and starting of local resources when the configuration changes.
//!
//! Resources in both files keep running. Removed ones are stopped in reverse start order and new
//! ones are started, while this engine still owns the group, so no peer takes it over. The reload
//! is refused if a peer runs a new resource in another group. If a stop or start fails, everything
//! is rolled back and the old configuration stays active. The next engine corrects any remaining
//! differences, such as an address whose interface has changed.
use super::{conflicts, removed_groups};
use latido_api::report::{GroupReport, Report};
use latido_api::{ControlReply, Order};
use latido_config::{GroupConfig, NodeConfig, Resource, Rule, shown_identity};
use latido_core::io::Phase;
use latido_driver::state::EngineHandle;
use latido_messages::msg;
use latido_node::run_dir::RuntimeDir;
use latido_node::run_dir::last_good;
use latido_resource::{GroupChange, GroupChanger, Leftovers, is_same};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Polling interval while a group is stopping.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The maximum time for all scripts to report their status or time out.
const PROBE_TIMEOUT: Duration = Duration::from_secs(120);

/// The maximum time to detect that a peer has loaded a new configuration: a fixed duration plus a
/// number of heartbeat intervals.
const NOTICED: (Duration, u32) = (Duration::from_millis(300), 2);
/// Like `NOTICED`, but for receiving the contents of that configuration, one chunk per heartbeat.
const KNOWN: (Duration, u32) = (Duration::from_secs(2), 10);

/// A configuration change in progress.
pub(crate) struct ConfigChange {
    pub(crate) old: NodeConfig,
    pub(crate) new: NodeConfig,
    pub(crate) place: Arc<RuntimeDir>,
    pub(crate) engine: EngineHandle,
    pub(crate) parts: GroupChanger,
    /// Records the resources started before their configuration is active.
    pub(crate) leftovers: Arc<Leftovers>,
}

impl ConfigChange {
    /// Applies the change to the running resources, and saves the new configuration for the next
    /// engine. Blocks while resource scripts run.
    pub(crate) fn carry_out(&self) -> ControlReply {
        if let Some(refusal) = self.wait_for_probes().or_else(|| self.taken()) {
            return refusal;
        }
        self.new.secrets().register();
        let steps: Vec<GroupChange> =
            self.old.groups.iter().map(|group| self.step(group)).collect();
        let begun = self.begun(&steps);
        let mut new = begun.iter().flat_map(|group| &group.resources);
        if let Some(resource) = new.find(|resource| self.leftovers.has(resource)) {
            let what = shown_identity(resource);
            return ControlReply::no(
                format!(
                    "nothing was changed: {what}, which was left running here, is being stopped"
                ),
                "reload again in a moment; `latido status` shows if the stop fails",
            );
        }
        if let Err(error) = self.leftovers.begin(begun) {
            let (why, fix) = self.no_room(&error);
            return ControlReply::no(why, fix);
        }
        let dismissed = match self.dismiss() {
            Ok(dismissed) => dismissed,
            Err(failed) => {
                self.leftovers.settle();
                return ControlReply::no(
                    format!("nothing was changed: {failed}"),
                    "stop it manually, then reload again",
                );
            }
        };
        // Wait for unchanged groups too: the engine's exit must not interrupt a start.
        let mut stopped = match self.parts.change(steps) {
            Ok(stopped) => stopped,
            Err(failed) => {
                let why = format!("nothing was changed: {failed}");
                let fix = "fix it (`latido check`), then reload again";
                return self.take_back(&dismissed, &why, fix);
            }
        };
        if let Err(error) = last_good::replace(&self.new, &self.renamed(), &self.place) {
            let (why, fix) = self.no_room(&error);
            return self.take_back(&dismissed, &why, fix);
        }
        self.leftovers.settle();
        stopped.extend(dismissed.iter().map(|name| format!("group {name}")));
        let groups = self.outgrown_leases();
        let stopped = (!stopped.is_empty()).then(|| stopped.join(", "));
        let note = match stopped {
            _ if !groups.is_empty() => msg!(reload_longer_lease, groups, stopped),
            Some(stopped) => msg!(reload_stopped, stopped),
            None => "the engine is restarting; resources keep running".into(),
        };
        ControlReply { restarts: true, ..ControlReply::noted(&note) }
    }

    /// The local groups that now take longer to stop. The next engine restarts them unless the rest
    /// of their present lease covers that time.
    fn outgrown_leases(&self) -> Vec<&String> {
        let stop_time = |group: &GroupConfig| group.kill_times().0 + group.kill_times().1;
        let has_grown = |old: &&GroupConfig| {
            twin(old, &self.old, &self.new).is_some_and(|new| stop_time(new) > stop_time(old))
        };
        let runs_here = |name: &&String| {
            let status = self.engine.status().unwrap_or_default();
            status.groups.iter().any(|it| it.name == **name && it.local == Phase::Running)
        };
        let leased = self.old.groups.iter().filter(|_| self.old.rule == Rule::Majority);
        leased.filter(has_grown).map(|group| &group.name).filter(runs_here).collect()
    }

    /// Returns the error message and remedy for a failure to save the configuration.
    fn no_room(&self, error: &std::io::Error) -> (String, &'static str) {
        let path = self.place.path().display();
        let why = format!("nothing was changed: cannot save the configuration in {path}: {error}");
        (why, "free disk space there (`df`), then reload again")
    }

    /// Waits until the engine has probed its resources, so that the workers know what to stop.
    /// Returns a refusal on timeout.
    fn wait_for_probes(&self) -> Option<ControlReply> {
        let asked = Instant::now();
        loop {
            // An unresponsive engine is exiting; the next steps detect that too.
            let status = self.engine.status()?;
            let group = status.groups.iter().find(|group| group.local == Phase::Unknown)?;
            if asked.elapsed() > PROBE_TIMEOUT {
                let name = &group.name;
                return Some(ControlReply::no(
                    format!("nothing was changed: the state of {name} is still unknown"),
                    format!("the status action of a script in {name} hangs: see the log"),
                ));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// The resources that will be started while the old configuration is still active.
    fn begun(&self, steps: &[GroupChange]) -> Vec<GroupConfig> {
        let ours = || self.old.groups.iter().flat_map(|group| &group.resources);
        let new = |(group, step): (&GroupConfig, &GroupChange)| {
            let new = step.next.resources.iter().zip(&step.new).filter(|(_, new)| **new);
            let new = new.map(|(resource, _)| resource);
            let new = new.filter(|new| !ours().any(|ours| is_same(ours, new)));
            GroupConfig { resources: new.cloned().collect(), ..group.clone() }
        };
        let groups = self.old.groups.iter().zip(steps).map(new);
        groups.filter(|group| !group.resources.is_empty()).collect()
    }

    /// The renamed groups: old name, new name.
    fn renamed(&self) -> Vec<(&str, &str)> {
        let names = |group: &'_ GroupConfig| {
            let twin = twin(group, &self.old, &self.new)?;
            (twin.name != group.name).then_some(twin.name.as_str())
        };
        let old = self.old.groups.iter();
        old.filter_map(|group| Some((group.name.as_str(), names(group)?))).collect()
    }

    /// Refuses the reload if a local group would gain a resource that a peer is running.
    fn taken(&self) -> Option<ControlReply> {
        let asked = Instant::now();
        loop {
            // An unresponsive engine is exiting; the next steps detect that too.
            let status = self.engine.status()?;
            let refusal = self.old.groups.iter().find_map(|group| self.taken_of(group, &status))?;
            // A peer that has also just reloaded may not have reported the release yet.
            let differs = status.nodes.iter().any(|node| node.config_differs);
            let (least, beats) = if differs { KNOWN } else { NOTICED };
            if asked.elapsed() > least + self.old.timing.interval * beats {
                return Some(refusal);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn taken_of(&self, group: &GroupConfig, status: &Report) -> Option<ControlReply> {
        let known = status.groups.iter().find(|known| known.name == group.name)?;
        let twin = twin(group, &self.old, &self.new).filter(|_| known.local != Phase::Stopped)?;
        let added = twin.resources.iter().zip(missing(&twin.resources, &group.resources));
        added.filter(|(it, new)| *new && it.is_exclusive()).find_map(|(resource, _)| {
            let (node, other) = conflicts::holder(resource, group, &self.old, status)?;
            let (what, name) = (shown_identity(resource), &twin.name);
            let together = format!("run `latido takeover --group {other}`, then reload again");
            let known = self.old.groups.iter().find(|known| known.name == other);
            let fix = match known.map(|known| self.gets_ours(known, status)) {
                // The peer would refuse this file too, because it would gain a resource that runs
                // here.
                Some(true) => together,
                Some(false) => format!("reload {node} with the same file first; or {together}"),
                None => format!("reload {node} with the same file first"),
            };
            let why = format!("{name} would get {what}, which {node} runs in {other}");
            Some(ControlReply::no(format!("nothing was changed: {why}"), fix))
        })
    }

    /// Whether `group`, which runs elsewhere, gains a resource that runs here.
    fn gets_ours(&self, group: &GroupConfig, status: &Report) -> bool {
        let Some(twin) = twin(group, &self.old, &self.new) else { return false };
        let runs_here = |one: &&GroupConfig| {
            let here = status.groups.iter().find(|known| known.name == one.name);
            one.name != group.name && here.is_some_and(|known| known.local != Phase::Stopped)
        };
        let mut ours = self.old.groups.iter().filter(runs_here).flat_map(|one| &one.resources);
        ours.any(|ours| {
            ours.is_exclusive() && twin.resources.iter().any(|gets| is_same(ours, gets))
        })
    }

    /// Stops removed groups as `latido stop --group` does, because a node with the old file would
    /// start them once they are released. Returns their names.
    fn dismiss(&self) -> Result<Vec<String>, String> {
        let status = self.engine.status().ok_or_else(EngineHandle::silence)?;
        let is_removed = |group: &&GroupConfig| {
            let here = status.groups.iter().find(|known| known.name == group.name);
            let runs =
                here.is_some_and(|known| known.local != Phase::Stopped && !known.stopped_by_hand);
            runs && twin(group, &self.old, &self.new).is_none()
        };
        let gone: Vec<String> =
            self.old.groups.iter().filter(is_removed).map(|group| group.name.clone()).collect();
        if gone.is_empty() {
            return Ok(Vec::new());
        }
        removed_groups::note(&gone, self.place.path()).map_err(|error| error.to_string())?;
        // A refused order does not stop the reload.
        if self.engine.order(Order::StopGroup, &gone).is_err() {
            return Ok(Vec::new());
        }
        loop {
            let status = self.engine.status().ok_or_else(EngineHandle::silence)?;
            let known = || status.groups.iter().filter(|group| gone.contains(&group.name));
            let stuck = |group: &&GroupReport| {
                group.local == Phase::Blocked || group.may_still_run_on.contains(&status.node)
            };
            if let Some(group) = known().find(stuck) {
                let why = format!("group {} could not be stopped; see the log", group.name);
                if self.engine.order(Order::StartGroup, &gone).is_ok() {
                    removed_groups::forget(&gone, self.place.path());
                }
                return Err(why);
            }
            if let Some(group) = known().find(|group| !group.stopped_by_hand) {
                return Err(format!("group {} was started again during the reload", group.name));
            }
            if known().all(|group| group.local == Phase::Stopped) {
                return Ok(gone);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Rolls the change back. The reply names anything that could not be restored.
    fn take_back(&self, dismissed: &[String], why: &str, fix: &str) -> ControlReply {
        if !dismissed.is_empty() {
            // An unresponsive engine is exiting, and the next engine will restart the groups.
            if self.engine.order(Order::StartGroup, dismissed).is_ok() {
                removed_groups::forget(dismissed, self.place.path());
            }
        }
        match self.parts.take_back() {
            Ok(()) => {
                self.leftovers.settle();
                ControlReply::no(why, fix)
            }
            // The next engine retries, and releases the groups that it cannot start.
            Err(failed) => ControlReply {
                restarts: true,
                ..ControlReply::no(
                    format!("{why}; the rollback also failed: {failed}"),
                    format!("see `latido status`; {fix}"),
                )
            },
        }
    }

    /// The changes to apply to `group` if it is running on this node.
    fn step(&self, group: &GroupConfig) -> GroupChange {
        let Some(twin) = twin(group, &self.old, &self.new) else {
            let next = GroupConfig { resources: Vec::new(), ..group.clone() };
            return GroupChange { gone: vec![true; group.resources.len()], next, new: Vec::new() };
        };
        GroupChange {
            gone: missing(&group.resources, &twin.resources),
            next: twin.clone(),
            new: missing(&twin.resources, &group.resources),
        }
    }
}

/// For each resource in `from`, whether it is missing from `within`.
fn missing(from: &[Resource], within: &[Resource]) -> Vec<bool> {
    let has = |one: &Resource| within.iter().any(|other| is_same(one, other));
    from.iter().map(|one| !has(one)).collect()
}

/// Returns the successor of `group` in the new configuration, or `None` if the group is removed.
/// The successor is the group of the same name, or else the new group that shares the most
/// resources with `group`, unless another removed group matches that new group better.
pub(super) fn twin<'a>(
    group: &GroupConfig,
    old: &NodeConfig,
    new: &'a NodeConfig,
) -> Option<&'a GroupConfig> {
    if let Some(named) = new.groups.iter().find(|twin| twin.name == group.name) {
        return Some(named);
    }
    let successor = closest(group, &new.groups, &old.groups)?;
    let origin = closest(successor, &old.groups, &new.groups)?;
    (origin.name == group.name).then_some(successor)
}

/// Finds the entry of `groups` that shares the most resources with `group`, skipping names that
/// occur in `others`. Returns the first in a tie.
fn closest<'a>(
    group: &GroupConfig,
    groups: &'a [GroupConfig],
    others: &[GroupConfig],
) -> Option<&'a GroupConfig> {
    let shared = |one: &GroupConfig| {
        let missing = missing(&group.resources, &one.resources);
        group.resources.iter().zip(missing).filter(|(it, gone)| !gone && it.is_exclusive()).count()
    };
    let free = |one: &&GroupConfig| others.iter().all(|other| other.name != one.name);
    let alike = groups.iter().filter(free).filter(|one| shared(one) > 0);
    // Reverse to get the first of a tie: `max_by_key` returns the last.
    alike.rev().max_by_key(|one| shared(one))
}
