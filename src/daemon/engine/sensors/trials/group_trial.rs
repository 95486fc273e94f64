//! One group on this node: whether it has served here, with what, and why it has failed in a drill.
use super::arrival::GroupArrival;
use super::fingerprint::{FileHashes, GroupFingerprint, TrialAge};
use super::listeners::PortRules;
use super::needs::{NeedsContext, NeedsWatch};
use super::port_watch::{PortContext, PortWatch};
use super::records::GroupRecord;
use crate::state::facts::Facts;
use crate::state::trials::board::KnownTrials;
use crate::state::trials::bulletin::{GroupBulletin, QuotedSource, TrialDetails};
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::health::HealthState;
use latido_api::placement::rank_of;
use latido_api::report::GroupReport;
use latido_api::trials::NodeTrial;
use latido_config::{GroupConfig, NodeConfig, ResourceSpec, name_hash};
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::Phase;
use latido_core::observations::Observation;
use latido_driver::state::Observer;
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::thread::lock;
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
    Returning,
    Arriving,
}

/// What a turn uses to look at this machine.
type TrialTools<'a, 'b> = (&'a NodeConfig, &'b mut FileHashes, &'a Facts);

/// The trial of a group that this node may run.
pub(super) struct GroupTrial {
    pub(super) index: usize,
    pub(super) config: GroupConfig,
    pub(super) record: GroupRecord,
    configuration: u32,
    rules: PortRules,
    pub(super) has_data: bool,
    /// Something is configured that shows whether its services work.
    has_judge: bool,
    definitions: Vec<ResourceDefinition>,
    packages: Vec<(String, String)>,
    releases: Option<u32>,
    now: GroupFingerprint,
    /// The term in which the group runs somewhere, and since when this node has known of it.
    term: Option<((u32, String), Instant)>,
    /// The last owner and when it was last seen, if that is another node.
    origin: Option<(String, latido_core::time::Instant)>,
    arrival: Option<GroupArrival>,
    /// The group has served here, and has not stopped since.
    has_run: bool,
    needs: NeedsWatch,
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
}

impl GroupTrial {
    pub(super) fn new(config: &NodeConfig, index: usize, mut record: GroupRecord) -> GroupTrial {
        let group = config.groups[index].clone();
        let configuration = config.fingerprint(&group);
        if std::mem::replace(&mut record.learnt_with, configuration) != configuration {
            record.learnt.ports.clear();
            record.needs.clear();
        }
        let is_storage = |kind: &ResourceSpec| {
            matches!(kind, ResourceSpec::Mount(_))
                || latido_resource::kinds::of(kind).is_some_and(|it| it.holds_data())
        };
        GroupTrial {
            index,
            has_judge: !group.tracks.is_empty()
                || group.resources.iter().any(|it| !it.checks.is_empty())
                || group.notify.is_empty() && !group.resources.iter().any(|it| it.ends_by_kill()),
            has_data: config.syncs.iter().any(|sync| sync.group == group.name)
                || group.resources.iter().any(|resource| is_storage(&resource.kind)),
            rules: PortRules::of(&group),
            config: group,
            record,
            configuration,
            definitions: Vec::new(),
            packages: Vec::new(),
            releases: None,
            now: GroupFingerprint::default(),
            term: None,
            origin: None,
            arrival: None,
            has_run: false,
            needs: NeedsWatch::default(),
            ports: PortWatch::new(),
            recorded_runs: None,
            undrilled_at: clock::now(),
            drilled_at: None,
            is_target: false,
            arrived_at: None,
            complaint: None,
            quoted_at: [None; 2],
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
        let (scanner, name) = (lock(&facts.trials.scanner), &*self.config.name);
        files.add_services(&mut self.now, (&scanner, name));
        let releases = scanner.releases(name);
        self.releases = (!releases.is_empty()).then(|| name_hash(&format!("{releases:?}")));
        if self.record.served_at.is_some() {
            self.record.served_with.complete(&self.now);
        }
    }

    /// Like [`Self::inspect`], with the services' files as they are now.
    fn inspect_all(&mut self, (config, files, facts): TrialTools<'_, '_>) {
        lock(&facts.trials.scanner).refresh(config, &self.config.name);
        self.inspect(files, facts);
    }

    /// Holds back a failback until the first status, if this machine seems to lack something.
    pub(super) fn hold_failback(&self, facts: &Facts) {
        let cx = NeedsContext { index: self.index, group: &self.config, definitions: &[], facts };
        cx.hold_failback(&self.record.needs);
    }

    /// Learns what the group needs, or compares this machine with that.
    fn follow_needs(&mut self, group: &GroupReport, known: &KnownTrials, facts: &Facts) {
        let (index, definitions, needs) = (self.index, &self.definitions, &mut self.record.needs);
        let cx = NeedsContext { index, group: &self.config, definitions, facts };
        let owner = group.owner.as_ref().filter(|it| **it != facts.node);
        if let Some(theirs) = owner.and_then(|it| known.of(it, &group.name)) {
            needs.clone_from(&theirs.details.needs);
        } else if self.recorded_runs.is_some() && group.health.state == HealthState::Serving {
            self.needs.as_owner(cx, needs);
        }
        if is_about_to_return(group, facts) {
            self.needs.hurry();
        }
        self.needs.compare(cx, Some(&*needs).filter(|_| group.local == Phase::Stopped));
    }

    /// Judges the group while it has only just come from another node. Returns why it has failed.
    fn follow_arrival(&mut self, group: &GroupReport, facts: &Facts) -> Option<Message> {
        let is_here = self.term.as_ref().is_some_and(|((_, owner), _)| *owner == facts.node);
        if !is_here {
            let owner = group.owner.clone().filter(|it| *it != facts.node);
            self.origin = owner.map(|it| (it, clock::now())).or(self.origin.take());
            self.arrival = None;
        } else if let Some((origin, at)) = self.origin.take() {
            self.arrival = Some(GroupArrival::new(origin, at));
        }
        self.arrival.take_if(|it| it.has_passed(self.recorded_runs.is_some()));
        self.arrival.as_ref()?.failure((&self.config, group), &facts.resource_board.of(self.index))
    }

    /// Follows the group's state in the status. `delay`: how long a peer's bulletin travels.
    pub(super) fn follow(
        &mut self,
        group: &GroupReport,
        (known, delay): (&KnownTrials, Duration),
        (config, files, facts): TrialTools<'_, '_>,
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
        let mut failures = self.ports.failures.clone();
        failures.extend(self.follow_arrival(group, facts));
        // The probes take time, and a late failure would count against the next owner.
        if facts.resource_board.has_stopped(self.index) {
            (self.ports.failures, failures) = Default::default();
        }
        let is_proven = is_proven && failures.is_empty();
        self.publish(facts, failures, warning);
        self.follow_drill(group, facts);
        self.follow_service(group, (is_here, is_proven), (config, files, facts));
        self.follow_needs(group, known, facts);
        let is_learning = is_here && self.ports.open().is_none();
        let is_open = !has_ports || is_here && self.recorded_runs.is_none() || is_learning;
        match &self.term {
            Some((_, since)) if is_open && since.elapsed() < ARRIVAL => TrialPace::Arriving,
            _ if group.health.drill.is_some() => TrialPace::Arriving,
            _ if is_about_to_return(group, facts) && !self.record.needs.is_empty() => {
                TrialPace::Returning
            }
            _ if is_open || self.drilled_at.is_some() || self.arrival.is_some() => {
                TrialPace::Waiting
            }
            _ => TrialPace::Settled,
        }
    }

    fn publish(&self, facts: &Facts, failures: Vec<Message>, warning: Option<Message>) {
        let what = Observation::FailsFromOutside;
        if facts.obstacles.by(self.index, what, Observer::Ports) != failures {
            failures.iter().for_each(|why| log_event(Level::Warning, &self.config.name, why));
            facts.obstacles.set(self.index, (what, Observer::Ports), failures);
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
        (config, files, facts): TrialTools<'_, '_>,
    ) {
        if group.local == Phase::Stopped && std::mem::take(&mut self.has_run) {
            self.record.served_with.forget_files();
            self.inspect_all((config, files, facts));
        }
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
            self.inspect_all((config, files, facts));
            self.needs.note_start();
            (self.has_run, self.record.is_only_started) = (true, !self.has_judge);
            let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
            // The time also tells one record from the last, whatever the clock says.
            let is_same = self.record.served_at == Some(now);
            self.record.served_at = Some(now + u64::from(is_same));
            (self.record.served_with, self.recorded_runs) = (self.now.clone(), Some(runs));
        }
        if self.recorded_runs.is_some() {
            self.record.is_only_started &= self.record.learnt.ports.is_empty();
        }
    }

    /// Keeps the latest reason why the group does not serve here, during a drill.
    fn follow_drill(&mut self, group: &GroupReport, facts: &Facts) {
        let is_target = group.health.drill.as_ref() == Some(&facts.node);
        let was_target = std::mem::replace(&mut self.is_target, is_target);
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
        let failed = resources().filter_map(|(name, it)| Some((it.last.as_ref()?, name, it)));
        let failed = failed.filter(|((at, _), ..)| *at >= since && Some(*at) > self.quoted_at[1]);
        let failed = failed.max_by_key(|(last, name, _)| (*last, *name));
        self.quoted_at[0] = self.quoted_at[0].max(failed.map(|((at, _), ..)| *at));
        let failed =
            failed.map(|((_, why), label, it)| msg!(labelled, label, text = it.messages.get(why)));
        let check = || {
            resources().find_map(|(label, it)| {
                let (_, status) = it.checks.iter().zip(&it.check_details).find(|it| !it.0.1)?;
                Some(msg!(labelled, label, text = status.message))
            })
        };
        let outside = || {
            let own = [Observation::FailsFromOutside, Observation::NotifyFailed]
                .map(|what| facts.obstacles.of(self.index, what));
            let warning = facts.trials.known().warnings.get(&self.index).cloned();
            let is_here = group.local == Phase::Running;
            let present = own.concat().into_iter().chain(warning).find(|_| is_here);
            let past = || facts.obstacles.failure_since(self.index, self.arrived_at?);
            present.or_else(past)
        };
        if let Some(text) = failed.or_else(outside).or_else(check) {
            let (text, source) = QuotedSource::of(text);
            (self.complaint, self.record.quoted) = (Some(text), source);
        }
    }

    /// This node's entry, without the failures of its drills.
    pub(super) fn entry(&self, group: Option<&GroupReport>, facts: &Facts) -> GroupBulletin {
        let GroupRecord { served_at, served_with, learnt, .. } = &self.record;
        // The reason would only delay the confirmation of a start that may still succeed.
        let is_over = |it: &&GroupReport| it.health.drill.as_ref() != Some(&facts.node);
        let age = served_at.map(|_| self.now.age_of(served_with, self.has_run));
        let term = group.filter(is_over).map(|group| group.term.count);
        let has_failed = |it: &NodeTrial| it.node == facts.node && it.drill_failure.is_some();
        let is_quoted = group.is_none_or(|group| {
            is_over(&group) && (self.complaint.is_some() || group.trials.iter().any(has_failed))
        });
        GroupBulletin {
            name: name_hash(&self.config.name),
            served_at: *served_at,
            is_tried: age == Some(TrialAge::Current),
            cannot_restart: self.recorded_runs.is_some()
                && (self.now.has_lost_files(served_with)
                    || facts.kinds.findings(self.index).would_not_start),
            learnt: learnt.clone(),
            open: self.ports.open().cloned(),
            packages: self.packages.clone(),
            complaint: term.zip(self.complaint.clone()),
            failures: Vec::new(),
            details: TrialDetails {
                has_booted: age == Some(TrialAge::BeforeBoot),
                is_only_started: self.record.is_only_started,
                releases: self.releases,
                needs: self.record.needs.clone(),
                lack: self.needs.lack.clone(),
                quoted: self.record.quoted.clone().filter(|_| is_quoted),
            },
        }
    }
}

/// Whether the group is about to move here. After a boot, other programs are still starting then.
fn is_about_to_return(group: &GroupReport, facts: &Facts) -> bool {
    rank_of(group, &facts.node).is_some_and(|it| it.why_not.as_deref() == Some("soon"))
}
