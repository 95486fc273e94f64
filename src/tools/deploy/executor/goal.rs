//! The demands on a node's status that a plan waits for.
use crate::console::{health_text, localized, problem_lines};
use crate::remote::{AgentSession, wait_until};
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, NodeReport, Report};
use latido_core::io::Phase;
use latido_messages::{Message, ids, msg};

/// One part of a [`Goal`]. Those about groups leave out a group that was stopped by hand.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Demand {
    /// The other nodes and the witnesses are heard.
    Heard,
    /// The links with these names work in both directions.
    LinksUp(Vec<String>),
    /// The groups run, whatever their checks say.
    Running,
    Serving,
    /// Groups that did not exist before count too.
    NewGroups,
    /// This many checks of each group have passed on its owner, since the reload.
    Checked(Vec<(String, usize)>),
    /// No group fails anew. If one does, the wait ends at once: it would only prolong an outage.
    Unharmed,
    /// The node votes.
    Votes,
    /// A group's nodes could take it.
    Ready,
    /// Files that were being copied are being copied again.
    Copied,
    NoProblem,
}

/// Demands on a node's status.
#[derive(Clone)]
pub(crate) struct Goal<'a> {
    /// The status before the change. What did not work then is not demanded.
    before: Option<&'a Report>,
    /// The machines that count; `None`: all.
    machines: Option<Vec<String>>,
    demands: Vec<Demand>,
}

impl<'a> Goal<'a> {
    pub(crate) fn new(demands: impl Into<Vec<Demand>>) -> Self {
        Goal { before: None, machines: None, demands: demands.into() }
    }

    pub(crate) fn compared_with(self, status: &'a Report) -> Self {
        Goal { before: Some(status), ..self }
    }

    pub(crate) fn among(self, machines: Vec<String>) -> Self {
        Goal { machines: Some(machines), ..self }
    }

    /// After a timeout, the error has the first unmet demand and the node's problems.
    pub(crate) fn wait(&self, machine: &AgentSession, seconds: u32) -> Result<(), String> {
        wait_until(seconds, &mut || {
            let status = machine.report()?;
            let missing = self.missing(&status).map_err(|why| machine.error(&why))?;
            let text = |what| format!("{}\n{}", localized(what), problem_lines(&status));
            Ok(missing.map(|what| machine.error(text(what).trim_end())))
        })
    }

    /// The first unmet demand.
    pub(crate) fn missing(&self, now: &Report) -> Result<Option<Message>, String> {
        let is_harmed = |(group, old): &(&GroupReport, Option<&GroupReport>)| {
            has_failed(group) && !old.is_some_and(has_failed)
                || group.health.state == HealthState::Failing
        };
        if self.demands.contains(&Demand::Unharmed)
            && let Some((group, _)) = self.groups(now).find(is_harmed)
        {
            return Err(describe(group, now));
        }
        Ok(self.demands.iter().find_map(|demand| match demand {
            Demand::Heard => {
                let silent = self.peers(now).find(|peer| !peer.is_heard());
                silent.map(|peer| msg!(deploy_not_heard, node = peer.name))
            }
            Demand::LinksUp(names) => self.peers(now).find_map(|peer| {
                let mut links = peer.links.iter().filter(|link| names.contains(&link.name));
                let down = links.find(|link| link.state.as_str() != "up")?;
                Some(msg!(problem_link_broken, link = down.name, node = peer.name, one_way = false))
            }),
            Demand::NoProblem => now.problems.first().map(|it| now.messages.get(it)),
            _ => self.groups(now).find_map(|(group, old)| self.unmet(demand, (group, old), now)),
        }))
    }

    fn counts(&self, name: &String) -> bool {
        self.machines.as_ref().is_none_or(|all| all.contains(name))
    }

    fn peers<'r>(&self, now: &'r Report) -> impl Iterator<Item = &'r NodeReport> {
        let was_heard = |name: &String| {
            self.before.is_none_or(|it| others(it).any(|it| it.name == *name && it.is_heard()))
        };
        others(now).filter(move |peer| self.counts(&peer.name) && was_heard(&peer.name))
    }

    /// The groups that count, each with its state before the change.
    fn groups<'r>(
        &self,
        now: &'r Report,
    ) -> impl Iterator<Item = (&'r GroupReport, Option<&'a GroupReport>)> {
        let takes_new = self.before.is_none() || self.demands.contains(&Demand::NewGroups);
        let all = now.groups.iter().filter(|group| !group.stopped_by_hand);
        all.map(|group| (group, self.before.and_then(|it| predecessor(group, it, now))))
            .filter(move |(_, old)| old.map_or(takes_new, is_serving))
    }

    fn unmet(
        &self,
        demand: &Demand,
        (group, old): (&GroupReport, Option<&GroupReport>),
        now: &Report,
    ) -> Option<Message> {
        let name = &group.name;
        match demand {
            Demand::Running => (group.state != Phase::Running).then(|| describe(group, now).into()),
            Demand::Serving => (!is_serving(group)).then(|| describe(group, now).into()),
            Demand::Checked(counts) => {
                let wanted = counts.iter().find(|(group, _)| group == name)?.1;
                let results = group.resources.iter().flat_map(|resource| &resource.checks);
                let is_pending = group.owner.as_ref() == Some(&now.node)
                    && (results.filter(|check| check.ok).count() < wanted
                        || awaits_tracked_check(group, now));
                is_pending.then(|| msg!(apply_checks_pending, health = describe(group, now)))
            }
            Demand::Votes => {
                (!now.ready || group.blind_left_ms.is_some()).then(|| msg!(upgrade_no_vote))
            }
            Demand::Ready => {
                let is_ready = |group: &GroupReport, node: &String| {
                    group.candidates.contains(node) && !group.health.not_ready.contains(node)
                };
                let mut wanted = group
                    .prefer
                    .iter()
                    .filter(|node| self.counts(node) && old.is_none_or(|old| is_ready(old, node)));
                let node = wanted.find(|node| !is_ready(group, node))?;
                Some(msg!(upgrade_not_ready, node, name))
            }
            Demand::Copied => {
                let is_copied = |status: &Report| {
                    let syncs = status.syncs.iter().filter(|sync| sync.group == *name);
                    syncs.flat_map(|sync| &sync.peers).any(|peer| peer.connected)
                };
                (self.before.is_some_and(is_copied) && !is_copied(now))
                    .then(|| msg!(upgrade_not_copied, name))
            }
            _ => None,
        }
    }
}

fn others(status: &Report) -> impl Iterator<Item = &NodeReport> {
    status.nodes.iter().chain(&status.witnesses).filter(|node| !node.me)
}

/// Whether a tracked check of `group` still has its result from before the reload.
fn awaits_tracked_check(group: &GroupReport, now: &Report) -> bool {
    let own = now.conditions.iter().filter(|it| it.needed_by.contains(&group.name));
    let mut answers = own.filter_map(|it| now.messages.get(&it.why).part("text"));
    answers.any(|answer| answer.is(ids::tracking_inherited))
}

/// Finds `group` in the report from before the change. Matches by name or, if the group ran on this
/// node and was renamed, by a shared resource.
fn predecessor<'a>(
    group: &GroupReport,
    before: &'a Report,
    now: &Report,
) -> Option<&'a GroupReport> {
    let was_renamed = |old: &&GroupReport| {
        old.owner.as_ref() == Some(&now.node)
            && now.groups.iter().all(|new| new.name != old.name)
            && old.resources.iter().any(|it| group.resources.iter().any(|new| new.name == it.name))
    };
    let same_name = before.groups.iter().find(|old| old.name == group.name);
    same_name.or_else(|| before.groups.iter().find(was_renamed))
}

pub(crate) fn is_serving(group: &GroupReport) -> bool {
    group.health.state == HealthState::Serving
}

pub(crate) fn has_failed(group: &GroupReport) -> bool {
    group.failed_here || group.failing
}

/// A group's health, with the failures of its resources.
pub(crate) fn describe(group: &GroupReport, status: &Report) -> String {
    let mut text = health_text(group, status);
    for resource in &group.resources {
        let check = resource.checks.iter().find(|check| !check.ok).map(|check| &check.text);
        if let Some(why) = check.or(resource.last_failure.as_ref().filter(|_| has_failed(group))) {
            text += &format!("; {}: {why}", resource.name);
        }
    }
    text
}
