//! A snapshot of the health of the groups, as the engine sees it.
use super::NotifyChannel;
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine};
use super::ledger::IncidentLog;
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, NodeReport, PeerLinkReport, Report};
use latido_api::resources::expiring_certificates;
use latido_api::{Quality, config_differences};
use latido_core::io::{LinkState, NodeState};
use latido_messages::{Message, ids, msg};
use std::collections::BTreeMap;
use std::time::Duration;

/// The event key that marks a peer's incident as seen while this node was isolated.
pub(super) const CUT_OFF: &str = "cut-off";
/// The event key for a node that has been off for longer than [`REBOOT`] seconds.
pub(super) const STAYS_OFF: &str = "off";
const REBOOT: u32 = 180;
/// How often a missing node or an outage is repeated by default.
const DAILY: Duration = Duration::from_secs(86_400);

/// The current time and the state of the groups.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ServingSnapshot {
    /// Seconds on the companion's `LedgerClock`.
    pub(super) now: f64,
    /// Unix time minus `now`, or `None` if the system clock has not been set.
    pub(super) wall: Option<f64>,
    /// The local time in minutes after midnight.
    pub(super) minute: Option<u16>,
    /// This node, and whether it is cut off.
    pub(super) node: String,
    pub(super) cut_off: bool,
    /// This node is isolated under `majority`, so nothing is served if the peers are off.
    pub(super) no_quorum: bool,
    /// The voters that run for certain: this node, and those that it hears.
    pub(super) running: Vec<String>,
    /// The nodes whose engines answer through their companions, although they are not heard.
    pub(super) unheard: Vec<String>,
    /// The nodes whose heartbeats arrive, but which receive none.
    pub(super) deaf: Vec<String>,
    pub(super) groups: Vec<GroupService>,
    /// The failing watches that were acknowledged or disabled, and by whom.
    pub(super) silenced: BTreeMap<String, String>,
}

/// The state of one group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct GroupService {
    pub(super) name: String,
    pub(super) owner: Option<String>,
    pub(super) health: HealthState,
    /// Why it is not serving, as a keyword. `why` has the text.
    pub(super) reason: String,
    pub(super) why: Message,
    pub(super) planned: bool,
    /// Its owner is in maintenance.
    pub(super) is_paused: bool,
    /// A peer's configuration does not have it.
    pub(super) is_missing_on_a_peer: bool,
    /// Its conditions and tracked checks.
    pub(super) needs: Vec<String>,
}

impl GroupService {
    /// The node that serves the group.
    pub(super) fn server(&self) -> Option<&str> {
        self.owner.as_deref().filter(|_| self.health == HealthState::Serving)
    }

    /// Whether it should be serving but is not known to be.
    pub(super) fn is_unserved(&self) -> bool {
        !matches!(self.health, HealthState::Serving | HealthState::Stopped)
    }
}

/// Queries about incidents, answered from the engine's status.
#[derive(Clone, Copy)]
pub(super) struct StatusView<'a>(pub(super) &'a Report);

impl StatusView<'_> {
    fn node(&self, name: &str) -> Option<&NodeReport> {
        self.0.nodes.iter().chain(&self.0.witnesses).find(|node| node.name == name)
    }

    fn group(&self, name: &str) -> Option<&GroupReport> {
        self.0.groups.iter().find(|group| group.name == name)
    }

    /// The state of the link to a peer, from the name in an incident's subject.
    fn link(&self, name: &str) -> Option<&PeerLinkReport> {
        let (ends, link) = name.split_once('/')?;
        let other = ends.split(' ').find(|end| *end != self.0.node)?;
        self.node(other)?.links.iter().find(|one| one.name == link)
    }

    /// Whether the incident's subject is still configured.
    pub(super) fn is_configured(&self, incident: &Incident) -> bool {
        match incident.kind() {
            ("node", name) => self.node(name).is_some(),
            ("group", name) => self.group(name).is_some(),
            (super::real_servers::KIND, name) => {
                self.group(name).is_some() && self.0.balance.is_some()
            }
            ("watch", _) => self.0.config.watches,
            // Only this node's own links can be checked.
            ("link", name) if name.split([' ', '/']).any(|end| end == self.0.node) => {
                let own = name.split_once('/').map_or("", |(_, link)| link);
                self.0.links.iter().any(|link| link.name == own)
            }
            _ => true,
        }
    }

    /// Whether the status shows that the incident is over.
    pub(super) fn is_over(&self, incident: &Incident) -> bool {
        match incident.kind() {
            ("node", name) => self.node(name).is_some_and(|node| node.is_heard()),
            ("watch", name) => self.0.watches.as_ref().is_some_and(|watches| {
                let all_named = watches.failing == watches.first.len();
                all_named && !watches.first.iter().any(|failing| failing == name)
            }),
            ("link", name) => self.link(name).is_some_and(|link| link.state == LinkState::Up),
            _ => false,
        }
    }

    /// Why a group is not served, naming the checks or voters. `of_owner` is the owner's status.
    pub(super) fn exact_reason(
        &self,
        (group, cause): (&str, &str),
        owner: Option<&str>,
        of_owner: Option<&Report>,
    ) -> Option<Message> {
        let health = &self.group(group)?.health;
        let is_condition = cause == "unsuited";
        let tracked = |report: &Report| {
            let all = report.conditions.iter().filter(|it| it.required.is_some() != is_condition);
            Vec::from_iter(all.filter(|it| it.needed_by.iter().any(|it| it == group)).cloned())
        };
        let mut checks = tracked(of_owner.unwrap_or(self.0));
        if checks.len() > 1 {
            checks.retain(|it| of_owner.is_some() && it.state == Quality::Bad);
        }
        let checks: Vec<String> = checks.into_iter().map(|check| check.name).collect();
        match owner {
            Some(node) if is_condition => {
                (!checks.is_empty()).then(|| msg!(placement_conditions_bad, checks, node))
            }
            _ if health.reason == cause => Some(self.0.messages.get(&health.why)),
            Some(node) if cause == "tracking" && !checks.is_empty() => {
                Some(msg!(placement_checks_fail, checks, nodes = vec![node]))
            }
            _ => None,
        }
    }

    /// Adds events for peers that stay off, or for this node's isolation. Returns whether any is
    /// new.
    pub(super) fn note_absences(&self, ledger: &mut IncidentLog, now: f64) -> bool {
        let mut changed = false;
        for node in self.0.nodes.iter().filter(|node| !node.me && !node.is_heard()) {
            let subject = format!("node:{}", node.name);
            let index = match ledger.open(&subject) {
                Some(index) => index,
                None if self.0.uptime_s > REBOOT.into() => {
                    ledger.find_or_open(&subject, now - f64::from(REBOOT))
                }
                None => continue,
            };
            let incident = &mut ledger.incidents[index];
            let (key, weight) = match self.0.cut_off {
                // A peer that was stopped on purpose has taken the quorum with it.
                true if self.0.quorum.counts_majority() && !incident.needs_attention() => {
                    (CUT_OFF, EventWeight::Minor)
                }
                true => (CUT_OFF, EventWeight::OptIn),
                false if !incident.needs_attention() && now - incident.began >= REBOOT.into() => {
                    (STAYS_OFF, EventWeight::Minor)
                }
                false => continue,
            };
            let event = IncidentEvent::new(key, EventClass::Node, weight);
            changed |= incident.add(IncidentEvent { at: now, ..event });
        }
        changed
    }

    /// Adds events for checked certificates that expire soon. Returns whether any is new.
    pub(super) fn note_certificates(&self, ledger: &mut IncidentLog, now: f64) -> bool {
        let mut changed = false;
        for group in &self.0.groups {
            for (check, warning) in expiring_certificates(group) {
                let key = format!("expires:{}", check.certificate_expires.unwrap_or_default());
                let event = IncidentEvent::new(key, EventClass::Resource, EventWeight::Serious);
                let event = event.of(&Some(group.name.clone()));
                let subject = format!("certificate:{}", check.kind);
                let line = IncidentLine::new(&self.0.node, warning, now);
                changed |= ledger.add_one_off(&subject, event, line, now).is_some();
            }
        }
        changed
    }
}

impl ServingSnapshot {
    pub(super) fn set_time(&mut self, time: &super::NotifierTime) {
        (self.now, self.minute) = (time.now, time.minute);
        self.wall = time.unix.map(|unix| unix - time.now);
    }

    /// Updates the snapshot from the engine's status.
    pub(super) fn update(&mut self, report: &Report) {
        (self.node, self.cut_off) = (report.node.clone(), report.cut_off);
        self.no_quorum = report.cut_off && report.quorum.counts_majority();
        let running =
            report.nodes.iter().chain(&report.witnesses).filter(|it| it.me || it.is_heard());
        self.running = running.map(|node| node.name.clone()).collect();
        let deaf = report.nodes.iter().filter(|it| it.state == NodeState::Seen);
        self.deaf = deaf.map(|node| node.name.clone()).collect();
        self.groups = report.groups.iter().map(|group| service(group, report)).collect();
        self.silenced = report.watches.as_ref().map(|it| it.silenced.clone()).unwrap_or_default();
    }

    /// Who has acknowledged an incident, in whatever way.
    pub(super) fn acknowledged_by<'a>(&'a self, incident: &'a Incident) -> Option<&'a String> {
        let watch = incident.subject.strip_prefix("watch:");
        incident.acknowledged.as_ref().or_else(|| self.silenced.get(watch?))
    }

    /// The interval at which a channel repeats an incident, if it does.
    pub(super) fn repeat(&self, incident: &Incident, channel: &NotifyChannel) -> Option<Duration> {
        let is_grave = incident.outage.is_some() || incident.kind().0 == "node";
        let is_open = incident.ended.is_none() && incident.needs_attention();
        let every = channel.notify.repeat.or(is_grave.then_some(DAILY));
        every.filter(|it| !it.is_zero() && is_open && self.acknowledged_by(incident).is_none())
    }

    pub(super) fn group(&self, name: &str) -> Option<&GroupService> {
        self.groups.iter().find(|group| group.name == name)
    }

    /// The groups affected by an incident: the groups it names, and those of a dead node.
    pub(super) fn affected_groups(&self, incident: &Incident) -> Vec<&GroupService> {
        let (kind, name) = incident.kind();
        let named = |group: &GroupService| match kind {
            "group" => group.name == name,
            _ => incident.events.iter().any(|event| event.group.as_ref() == Some(&group.name)),
        };
        let lost = |group: &GroupService| {
            let is_reason =
                group.why.is(ids::health_owner_dead) || group.why.is(ids::health_silent);
            kind == "node" && incident.ended.is_none() && is_reason && group.why.mentions(name)
        };
        let kinds = ["node", "group"].contains(&kind);
        self.groups.iter().filter(|group| kinds && (named(group) || lost(group))).collect()
    }

    /// Whether every affected group has either a new owner or no prospect of one.
    pub(super) fn is_settled(&self, incident: &Incident) -> bool {
        let is_decided = |group: &&GroupService| match group.health {
            HealthState::Starting => false,
            HealthState::Down => group.reason != "node-dead" && !group.planned,
            HealthState::Unknown => {
                let held = format!("held:{}", group.name);
                self.cut_off || incident.events.iter().any(|event| event.key == held)
            }
            HealthState::Serving | HealthState::Failing | HealthState::Stopped => true,
        };
        incident.outage.is_some() || self.affected_groups(incident).iter().all(is_decided)
    }

    /// Whether the incident leaves clients without service, or endangers data.
    pub(super) fn is_urgent(&self, incident: &Incident) -> bool {
        let two = |key: &str| key.starts_with("two:");
        let is_unserved = self.no_quorum && incident.kind().0 == "node"
            || self.affected_groups(incident).iter().any(|it| it.is_unserved());
        incident.ended.is_none() && is_unserved
            || incident.events.iter().any(|event| two(&event.key))
    }

    /// The remaining seconds of the quiet hours, or `None` outside them.
    pub(super) fn quiet_seconds_left(&self, (from, to): (u16, u16)) -> Option<f64> {
        const DAY: u16 = 1440;
        let after = |at: u16, since: u16| (DAY + at - since) % DAY;
        let minute = self.minute?;
        let quiet = after(minute, from) < after(to, from);
        quiet.then(|| f64::from(after(to, minute)) * 60.0)
    }
}

fn service(group: &GroupReport, report: &Report) -> GroupService {
    let health = &group.health;
    let needs = report.conditions.iter().filter(|it| it.needed_by.contains(&group.name));
    GroupService {
        name: group.name.clone(),
        owner: group.owner.clone(),
        health: health.state.known().unwrap_or_default(),
        reason: health.reason.clone(),
        why: report.messages.get(&health.why),
        planned: health.planned,
        is_paused: report
            .nodes
            .iter()
            .any(|it| it.maintenance && group.owner.as_ref() == Some(&it.name)),
        is_missing_on_a_peer: report
            .nodes
            .iter()
            .any(|it| config_differences::lacks(it, &group.name)),
        needs: needs.map(|condition| condition.name.clone()).collect(),
    }
}
