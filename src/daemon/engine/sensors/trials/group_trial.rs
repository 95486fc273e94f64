//! One group on this node: whether it has served here, with what, and why it has failed in a drill.
use super::fingerprint::{FileHashes, GroupFingerprint};
use super::hopeless::{LOADING, is_hopeless};
use super::listeners::PortRules;
use super::port_watch::{PortContext, PortWatch};
use super::records::GroupRecord;
use crate::state::facts::Facts;
use crate::state::trials::board::KnownTrials;
use crate::state::trials::bulletin::{GroupBulletin, shortened};
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::health::HealthState;
use latido_api::placement::rank_of;
use latido_api::report::GroupReport;
use latido_config::{GroupConfig, NodeConfig, ResourceSpec, name_hash};
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::Phase;
use latido_core::observations::Observation;
use latido_driver::state::Observer;
use latido_platform::clock;
use latido_resource::ResourceDefinition;
use std::time::{Duration, Instant, SystemTime};

/// How long a reason is announced after its drill.
const COMPLAINT_LASTS: Duration = Duration::from_secs(20);
/// How long after a move the status is read often, so that a short stay still counts.
const ARRIVAL: Duration = Duration::from_secs(12);
/// The reasons for a `failing` group that say nothing against this node's services.
const NOT_ITS_FAULT: [&str; 2] = ["address-conflict", "unreachable"];
const OFFLINE: Handicaps = Handicaps::of(&[Handicap::NoNetwork, Handicap::Isolated]);
/// Servers that never change the format of the files that they serve.
const STATELESS: [&str; 8] =
    ["apache2", "caddy", "haproxy", "lighttpd", "nginx", "openvpn", "vsftpd", "wireguard"];

/// How soon a group needs the status again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TrialPace {
    /// Only when something happens.
    Settled,
    Waiting,
    Arriving,
}

/// The trial of a group that this node may run.
pub(super) struct GroupTrial {
    pub(super) index: usize,
    pub(super) config: GroupConfig,
    pub(super) record: GroupRecord,
    configuration: u32,
    rules: PortRules,
    has_data: bool,
    definitions: Vec<ResourceDefinition>,
    packages: Vec<(String, String)>,
    now: GroupFingerprint,
    /// The term in which the group runs somewhere, and since when this node has known of it.
    term: Option<((u32, String), Instant)>,
    ports: PortWatch,
    /// The starts of its resources that `record` is about, during this term.
    recorded_runs: Option<Vec<u64>>,
    /// When this node last saw no drill, and when it last saw one.
    undrilled_at: latido_core::time::Instant,
    drilled_at: Option<Instant>,
    /// Whether a drill keeps the group here.
    is_target: bool,
    /// Since when the group has been running here in the present drill.
    arrived_at: Option<Instant>,
    complaint: Option<String>,
    /// The time of the last failure that was quoted, and the same before the present trial.
    quoted_at: [Option<latido_core::time::Instant>; 2],
    /// The drill need not wait any longer for the group to serve here.
    is_hopeless: bool,
}

impl GroupTrial {
    pub(super) fn new(config: &NodeConfig, index: usize, mut record: GroupRecord) -> GroupTrial {
        let group = config.groups[index].clone();
        let configuration = config.fingerprint(&group);
        if std::mem::replace(&mut record.learnt_with, configuration) != configuration {
            record.learnt.ports.clear();
        }
        let is_storage = |kind: &ResourceSpec| {
            matches!(kind, ResourceSpec::Mount(_))
                || latido_resource::kinds::of(kind).is_some_and(|it| it.holds_data())
        };
        GroupTrial {
            index,
            has_data: config.syncs.iter().any(|sync| sync.group == group.name)
                || group.resources.iter().any(|resource| is_storage(&resource.kind)),
            rules: PortRules::of(&group),
            config: group,
            record,
            configuration,
            definitions: Vec::new(),
            packages: Vec::new(),
            now: GroupFingerprint::default(),
            term: None,
            ports: PortWatch::new(),
            recorded_runs: None,
            undrilled_at: clock::now(),
            drilled_at: None,
            is_target: false,
            arrived_at: None,
            complaint: None,
            quoted_at: [None; 2],
            is_hopeless: false,
        }
    }

    pub(super) fn addresses(&self) -> &[std::net::IpAddr] {
        &self.rules.addresses
    }

    /// Looks for the group's units and scripts. May block for seconds.
    pub(super) fn locate(&mut self, all: &[GroupConfig], have_packages_changed: bool) {
        let found = latido_resource::definitions(&self.config, all);
        let is_new = std::mem::replace(&mut self.definitions, found) != self.definitions;
        if self.has_data && (is_new || have_packages_changed) {
            self.packages =
                self.definitions.iter().filter_map(ResourceDefinition::package).collect();
            self.packages.retain(|(name, _)| !STATELESS.iter().any(|it| name.starts_with(it)));
            self.packages.dedup();
        }
    }

    pub(super) fn inspect(&mut self, files: &mut FileHashes, facts: &Facts) {
        let images = facts.kinds.findings(self.index).parts;
        self.now = files.fingerprint(self.configuration, &self.definitions, &images);
    }

    /// Follows the group's state in the status. `delay`: how long a peer's bulletin travels.
    pub(super) fn follow(
        &mut self,
        group: &GroupReport,
        (known, delay): (&KnownTrials, Duration),
        (files, facts): (&mut FileHashes, &Facts),
    ) -> TrialPace {
        let owner = group.owner.as_deref().filter(|_| group.state == Phase::Running);
        let term = owner.map(|_| (group.term.count, group.term.node.clone()));
        if self.term.as_ref().map(|(term, _)| term) != term.as_ref() {
            self.term = term.map(|term| (term, Instant::now()));
            (self.ports, self.recorded_runs) = (PortWatch::new(), None);
        }
        let is_here = owner == Some(&facts.node);
        let cx = PortContext { index: self.index, group: &self.config, rules: &self.rules, facts };
        let learnt = &mut self.record.learnt;
        let is_explained = group.health.reason == "tracking";
        match owner {
            // A tracked check already says why no port answers.
            Some(owner) if is_here && is_explained && learnt.owner != name_hash(owner) => {
                self.ports = PortWatch::new();
            }
            Some(_) if is_here => {
                // That a standby without a LAN gets no answer says nothing about this node.
                let is_offline = |node: &str| {
                    rank_of(group, node).is_some_and(|it| it.heaviest_of(OFFLINE).is_some())
                };
                let others = group.prefer.iter().filter(|it| **it != facts.node && !is_offline(it));
                let standbys = others.filter_map(|node| Some(&known.of(node, &group.name)?.learnt));
                let is_serving = group.health.state == HealthState::Serving;
                self.ports.as_owner(cx, learnt, (&Vec::from_iter(standbys), delay), is_serving);
            }
            Some(owner) => self.ports.as_standby(cx, learnt, (owner, known.of(owner, &group.name))),
            None => {}
        }
        let has_ports = owner.is_none_or(|owner| learnt.owner == name_hash(owner));
        let warning = self.ports.warning(cx);
        let is_proven = has_ports && warning.is_none();
        // The probes take time, and a late failure would count against the next owner.
        if facts.resource_board.has_stopped(self.index) {
            self.ports.failures.clear();
        }
        self.publish(facts, warning);
        self.follow_drill(group, facts);
        self.follow_service(group, (is_here, is_proven), (files, facts));
        let is_learning = is_here && self.ports.open().is_none();
        let is_open = !has_ports || is_here && self.recorded_runs.is_none() || is_learning;
        match &self.term {
            Some((_, since)) if is_open && since.elapsed() < ARRIVAL => TrialPace::Arriving,
            _ if group.health.drill.is_some() => TrialPace::Arriving,
            _ if is_open || self.drilled_at.is_some() => TrialPace::Waiting,
            _ => TrialPace::Settled,
        }
    }

    fn publish(&self, facts: &Facts, warning: Option<latido_messages::Message>) {
        let (what, failures) = (Observation::FailsFromOutside, &self.ports.failures);
        if facts.obstacles.by(self.index, what, Observer::Ports) != *failures {
            failures.iter().for_each(|why| log_event(Level::Error, &self.config.name, why));
            facts.obstacles.set(self.index, (what, Observer::Ports), failures.clone());
        }
        let before = match warning.clone() {
            Some(warning) => facts.trials.known().warnings.insert(self.index, warning),
            None => facts.trials.known().warnings.remove(&self.index),
        };
        if let Some(warning) = warning.filter(|_| before.is_none()) {
            log_event(Level::Warning, &self.config.name, &warning);
        }
    }

    /// Records that the group serves here, or takes that back. `is_proven`: its ports answer.
    fn follow_service(
        &mut self,
        group: &GroupReport,
        (is_here, is_proven): (bool, bool),
        (files, facts): (&mut FileHashes, &Facts),
    ) {
        let health = &group.health;
        let is_failing = health.state == HealthState::Failing
            && !NOT_ITS_FAULT.contains(&health.reason.as_str());
        let outside = facts.outside.as_deref();
        let is_locked = outside.is_some_and(|it| it.is_contradicted(self.index, health));
        if is_here && (is_failing || is_locked) || group.failed_here && !is_here {
            (self.record.served_at, self.recorded_runs) = (None, None);
            return;
        }
        let is_served = health.state == HealthState::Serving
            && is_proven
            && !facts.owner_checks.is_pending(self.index, facts)
            && outside.is_none_or(|it| it.is_proven(self.index, health));
        let runs = Vec::from_iter(group.resources.iter().map(|resource| resource.run));
        if is_here && is_served && self.recorded_runs.as_ref() != Some(&runs) {
            self.inspect(files, facts);
            let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
            // The time also tells one record from the last, whatever the clock says.
            let is_same = self.record.served_at == Some(now);
            self.record.served_at = Some(now + u64::from(is_same));
            (self.record.served_with, self.recorded_runs) = (self.now.clone(), Some(runs));
        } else if self.recorded_runs.is_some() {
            self.record.served_with.complete(&self.now);
        }
    }

    /// Keeps the latest reason why the group does not serve here, during a drill.
    fn follow_drill(&mut self, group: &GroupReport, facts: &Facts) {
        let is_target = group.health.drill.as_ref() == Some(&facts.node);
        let was_target = std::mem::replace(&mut self.is_target, is_target);
        self.is_hopeless = false;
        if group.health.drill.is_none() {
            (self.undrilled_at, self.arrived_at) = (clock::now(), None);
            if self.drilled_at.take_if(|at| at.elapsed() >= COMPLAINT_LASTS).is_some() {
                self.complaint = None;
            }
            return;
        }
        self.drilled_at = Some(Instant::now());
        if is_target && !was_target {
            (self.complaint, self.quoted_at[1]) = (None, self.quoted_at[0]);
            self.arrived_at = None;
        }
        if group.local == Phase::Running {
            self.arrived_at.get_or_insert_with(Instant::now);
        }
        let known = facts.resource_board.of(self.index);
        let resources = || self.config.resources.iter().map(|it| &it.name).zip(&known);
        // The status may be a moment older than a failure.
        let since = self.undrilled_at - latido_core::time::Duration::from_millis(1_000);
        let failed = resources().filter_map(|(name, it)| Some((it.last.as_ref()?, name)));
        let failed =
            failed.filter(|((at, _), _)| *at >= since && Some(*at) > self.quoted_at[1]).max();
        self.quoted_at[0] = self.quoted_at[0].max(failed.map(|((at, _), _)| *at));
        let failed = failed.map(|((_, why), name)| format!("{name}: {why}"));
        let checks = resources().flat_map(|(name, it)| it.checks.iter().map(move |it| (name, it)));
        let check =
            || checks.filter(|it| !it.1.1).map(|(name, it)| format!("{name}: {}", it.0)).next();
        let outside = || {
            let own = [Observation::FailsFromOutside, Observation::NotifyFailed]
                .map(|what| facts.obstacles.of(self.index, what));
            let warning = facts.trials.known().warnings.get(&self.index).cloned();
            let is_here = group.local == Phase::Running;
            let present = own.concat().into_iter().chain(warning).find(|_| is_here);
            let past = || facts.obstacles.failure_since(self.index, self.arrived_at?);
            present.or_else(past).map(String::from)
        };
        if let Some(text) = failed.or_else(outside).or_else(check) {
            self.complaint = Some(shortened(&text));
        }
        let has_loaded = self.term.as_ref().is_some_and(|(_, since)| since.elapsed() >= LOADING);
        if has_loaded && group.local == Phase::Running && group.health.state != HealthState::Serving
        {
            let mut all = self.config.resources.iter().zip(&known).flat_map(|(resource, known)| {
                resource.checks.iter().zip(known.checks.iter().zip(&known.check_details))
            });
            self.is_hopeless =
                all.any(|(check, ((_, ok), it))| !ok && is_hopeless(check, &it.message));
        }
    }

    /// This node's entry, without the failures of its drills.
    pub(super) fn entry(&self, group: Option<&GroupReport>, facts: &Facts) -> GroupBulletin {
        let GroupRecord { served_at, served_with, learnt, .. } = &self.record;
        // The reason would only delay the confirmation of a start that may still succeed.
        let is_over =
            |it: &&GroupReport| self.is_hopeless || it.health.drill.as_ref() != Some(&facts.node);
        let term = group.filter(is_over).map(|group| group.term.count);
        GroupBulletin {
            name: name_hash(&self.config.name),
            served_at: *served_at,
            is_tried: served_at.is_some() && self.now.matches(served_with),
            cannot_restart: self.recorded_runs.is_some()
                && (self.now.has_lost_files(served_with)
                    || facts.kinds.findings(self.index).would_not_start),
            learnt: learnt.clone(),
            open: self.ports.open().cloned(),
            packages: self.packages.clone(),
            complaint: term.zip(self.complaint.clone()),
            failures: Vec::new(),
        }
    }
}
